// Registers on etcd's Raft library. This file has the loop that the library leaves to its caller: save, send, apply.
package main

import (
	"maps"
	"slices"
	"strings"
)

const (
	tickMs        = 50
	electionTicks = 5
	snapshotEvery = 200 // entries
	keptEntries   = 5   // before a snapshot, for followers that are a little behind
	logFile       = "log"
)

type node struct {
	out  *Effects
	id   nodeID
	bug  string
	raft library

	role   string
	leader nodeID
	state  hardState

	registers  registers
	members    []nodeID
	applied    uint64
	snapshotAt uint64 // The next snapshot is due when this index is applied.

	waiting   map[string]arguments // The operations of this node's clients, by ID.
	reads     []readState          // Confirmed reads that wait until their index is applied.
	afterSync func()               // Not nil during a sync.
}

type event = Event[message, arguments]

func main() { Serve(start) }

func start(s Start, out *Effects) func(*event) {
	n := &node{out: out, id: idOf(s.Node), bug: s.Bug, raft: newLibrary(), role: "follower", waiting: map[string]arguments{}}
	// Each line is a record. A last line without its end is a torn append, which no message has acknowledged.
	text := s.Files[logFile]
	text = text[:strings.LastIndexByte(text, '\n')+1]
	if text == "" {
		first := snapshot{Term: 1, Index: 1, Members: each(s.Nodes, idOf), Data: encode(newRegisters())}
		text = record{State: hardState{Term: 1, Commit: 1}, Snapshot: &first}.line()
	}
	for line := range strings.Lines(text) {
		n.load(decode[record]([]byte(line)))
	}
	n.raft.start(s)
	// The file may hold records that a killed process has not synced, so the node is silent until they are durable.
	out.Write(logFile, text)
	n.sync(n.report)
	out.Timer("tick", tickMs)
	return n.handle
}

func (n *node) handle(e *event) {
	switch {
	case e.Event == "message":
		n.raft.step(e.Body, idOf(e.From))
	case e.Event == "operation":
		n.operate(e.ID.(string), e.F, e.Value)
	case e.Event == "timer" && e.Name == "tick":
		n.raft.Tick()
		n.out.Timer("tick", tickMs)
	case e.Event == "timer" && e.Name == "sync":
		n.sync(n.afterSync)
	case e.Event == "synced" && e.Error != nil:
		n.out.Timer("sync", tickMs)
	case e.Event == "synced":
		then := n.afterSync
		n.afterSync = nil
		then()
	}
	for n.afterSync == nil {
		switch {
		case n.applied >= n.snapshotAt:
			n.compact()
		case n.raft.HasReady():
			n.save(n.raft.ready())
		default:
			return
		}
	}
}

// operate begins an operation. As in etcd, a follower serves its clients, and the library asks the leader.
func (n *node) operate(id, f string, a arguments) {
	switch {
	case f == "snapshot":
		n.snapshotAt = 0
		n.out.OK(id, struct{}{})
	case n.leader == 0 || !slices.Contains(n.members, n.id):
		n.out.Redirect(id, "")
	case f == "read":
		n.waiting[id] = a
		n.raft.ReadIndex([]byte(id))
	case f == "write" || f == "cas":
		if n.raft.Propose(encode(command{id, f, a, n.applied + commandLifetime})) == nil {
			n.waiting[id] = a
		} else {
			n.out.Redirect(id, "")
		}
	case !n.raft.isLeader():
		n.out.Redirect(id, nameOf(n.leader))
	case f == "transfer":
		n.raft.TransferLeader(idOf(a.Node))
		n.out.OK(id, struct{}{})
	case f == "changeMembers":
		n.out.OK(id, map[string]bool{"done": n.changeMembers(each(a.Members, idOf))})
	default:
		panic("unknown operation " + f)
	}
}

// changeMembers proposes one change. The library drops it while another is under way, and the operator asks again.
func (n *node) changeMembers(wanted []nodeID) (done bool) {
	for _, id := range wanted {
		if !slices.Contains(n.members, id) {
			n.raft.proposeChange(entry{Add: id})
			return false
		}
	}
	for _, id := range n.members {
		if !slices.Contains(wanted, id) {
			n.raft.proposeChange(entry{Remove: id})
			return false
		}
	}
	return true
}

// save makes a Ready durable before any of its messages is sent.
func (n *node) save(r ready) {
	if r.State == (hardState{}) {
		r.State = n.state
	}
	switch {
	case r.Snapshot != nil:
		n.out.Write(logFile, r.line())
	// A commit index needs no sync, unless it commits a change: a restart must not bring back earlier members.
	case r.mustSync || slices.ContainsFunc(r.committed, entry.isChange):
		n.out.Append(logFile, r.line())
		if n.bug == "no-sync" {
			n.finish(r)
			return
		}
	default:
		n.finish(r)
		return
	}
	n.sync(func() { n.finish(r) })
}

func (n *node) sync(then func()) {
	n.afterSync = then
	n.out.Sync(logFile, 0)
}

// finish handles a Ready that is durable.
func (n *node) finish(r ready) {
	state, role, leader, members := n.state, n.role, n.leader, n.members
	n.load(r.record)
	if r.role != "" {
		n.role, n.leader = r.role, r.leader
	}
	for i := range r.messages {
		n.out.Send(nameOf(r.messages[i].to), &r.messages[i])
	}
	for _, e := range r.committed {
		n.apply(e)
	}
	n.reads = slices.DeleteFunc(append(n.reads, r.reads...), n.tryRead)
	if n.leader != leader {
		n.releaseClients()
	}
	isElection := n.state.Term != state.Term || n.state.Vote != state.Vote || n.role != role
	if isElection || len(r.Entries) > 0 || r.Snapshot != nil || !slices.Equal(n.members, members) {
		n.report()
	}
	if isElection {
		n.assertElection()
	}
	n.raft.advance()
}

// load takes a record of the file into memory.
func (n *node) load(r record) {
	n.raft.store(r)
	n.state = r.State
	if s := r.Snapshot; s != nil {
		n.registers, n.members = decode[registers](s.Data), s.Members
		n.applied, n.snapshotAt = s.Index, s.Index+snapshotEvery
	}
}

func (n *node) apply(e entry) {
	n.applied = e.Index
	n.out.Invariant(Invariant{Name: "term of a committed entry", Kind: "agreed", Key: e.Index, Value: e.Term})
	switch {
	case e.isChange():
		n.members = n.raft.applyChange(e)
		n.snapshotAt = 0 // A new member refuses a snapshot that does not list it.
	case len(e.Data) > 0:
		c := decode[command](e.Data)
		if answer, ok := n.registers.apply(c, e.Index); ok {
			n.answer(c.ID, answer)
		}
	}
}

func (n *node) tryRead(r readState) (done bool) {
	if r.index > n.applied {
		return false
	}
	n.answer(r.id, n.registers.read(n.waiting[r.id].Key))
	return true
}

func (n *node) answer(id string, value any) {
	if _, ok := n.waiting[id]; ok {
		delete(n.waiting, id)
		n.out.OK(id, value)
	}
}

// releaseClients saves clients their timeout, because the library drops requests silently when the leader changes.
func (n *node) releaseClients() {
	// The order of a map is random, and a run must repeat.
	for _, id := range slices.Sorted(maps.Keys(n.waiting)) {
		n.out.Unknown(id, "the leader has changed")
	}
	clear(n.waiting)
}

// compact replaces the file with a snapshot and the entries after it.
func (n *node) compact() {
	n.snapshotAt = n.applied + snapshotEvery
	n.registers.forgetExpired(n.applied)
	s, later := n.raft.compact(snapshot{Index: n.applied, Members: n.members, Data: encode(n.registers)})
	n.out.Write(logFile, record{n.state, &s, later}.line())
	n.sync(func() {})
}

func (n *node) report() {
	n.out.Status(Status{
		Role: n.role, Primary: n.role == "leader", Term: n.state.Term,
		Members: each(n.members, nameOf), LogLength: must(n.raft.storage.LastIndex()),
	})
}

func (n *node) assertElection() {
	term := n.state.Term
	if n.state.Vote != 0 {
		n.out.Invariant(Invariant{Name: "vote in a term", Kind: "never-changes", Key: term, Value: nameOf(n.state.Vote)})
	}
	if n.role == "leader" {
		n.out.Invariant(Invariant{Name: "leader of a term", Kind: "agreed", Key: term, Value: nameOf(n.id)})
	}
}
