// Registers on etcd's Raft library. This file has the loop that the library leaves to its caller: save, send, apply.
package main

import (
	"maps"
	"slices"
	"strconv"
)

const (
	tickMs        = 50
	electionTicks = 5
	keptEntries   = 5 // before a snapshot, for followers that are a little behind
)

type node struct {
	out     *Effects
	id      nodeID
	bug     string
	raft    library
	journal *Journal

	snapshotEvery uint64 // entries
	appliesSlowly bool

	role   string
	leader nodeID
	state  hardState

	registers  registers
	members    []nodeID
	applied    uint64
	snapshotAt uint64 // The next snapshot is due when this index is applied.

	waiting map[string]Arguments // The operations of this node's clients, by ID.
	reads   []readState          // Confirmed reads that wait until their index is applied.
	change  *ready               // A Ready that commits a change of members, until it is applied.
}

type event = Event[message, Arguments]

func main() { Serve(start) }

func start(s Start, out *Effects) func(*event) {
	n := &node{out: out, id: idOf(s.Node), bug: s.Bug, raft: newLibrary(), role: "follower", waiting: map[string]Arguments{}}
	n.snapshotEvery = must(strconv.ParseUint(s.Settings["snapshot-entries"].(string), 10, 64))
	n.appliesSlowly = s.Settings["apply-changes"] == "slowly"
	var records []record
	if n.journal, records = OpenJournal[record]("log", s, out); records == nil {
		first := snapshot{Term: 1, Index: 1, Members: each(s.Nodes, idOf), Data: encode(newRegisters())}
		records = []record{{State: hardState{Term: 1, Commit: 1}, Snapshot: &first}}
		n.journal.Replace(records[0])
	}
	for _, r := range records {
		n.load(r)
	}
	n.raft.start(s)
	n.journal.AfterSync(n.report)
	out.Timer("tick", tickMs)
	return n.handle
}

func (n *node) handle(e *event) {
	switch {
	case e.PassTo(n.journal):
	// The library takes the members of a snapshot at once, and the older change would then be applied to them.
	case e.Event == "message" && e.Body.Snapshot != nil && n.change != nil:
	case e.Event == "message":
		n.raft.step(e.Body, idOf(e.From))
	case e.Event == "operation":
		n.operate(e.ID.(string), e.F, e.Value)
	case e.Event == "timer" && e.Name == "tick":
		n.raft.Tick()
		n.out.Timer("tick", tickMs)
	case e.Event == "timer" && e.Name == "apply":
		n.finish(n.change)
	}
	for !n.journal.IsSyncing() && n.change == nil {
		switch {
		case n.applied >= n.snapshotAt:
			n.compact()
		case n.raft.HasReady():
			n.save(new(n.raft.ready()))
		default:
			return
		}
	}
}

// operate begins an operation. As in etcd, a follower serves its clients, and the library asks the leader.
func (n *node) operate(id, f string, a Arguments) {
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
func (n *node) save(r *ready) {
	if r.State == (hardState{}) {
		r.State = n.state
	}
	if slices.ContainsFunc(r.committed, entry.isChange) {
		n.change = r
	}
	// A commit index needs no sync, unless it commits a change: a restart must not bring back earlier members.
	mustSync := r.mustSync || n.change != nil
	if r.Snapshot != nil {
		n.journal.Replace(&r.record)
	} else if mustSync {
		n.journal.Append(&r.record)
	}
	if r.Snapshot != nil || mustSync && n.bug != "no-sync" {
		n.journal.AfterSync(func() { n.send(r) })
	} else {
		n.send(r)
	}
}

func (n *node) send(r *ready) {
	for i := range r.messages {
		n.out.Send(nameOf(r.messages[i].to), &r.messages[i])
	}
	if n.change != nil && n.appliesSlowly {
		n.out.Timer("apply", tickMs) // As in etcd, the library gets further messages meanwhile.
	} else {
		n.finish(r)
	}
}

// finish applies a Ready that is durable.
func (n *node) finish(r *ready) {
	n.change = nil
	state, role, leader, members := n.state, n.role, n.leader, n.members
	n.load(r.record)
	if r.role != "" {
		n.role, n.leader = r.role, r.leader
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
		n.applied, n.snapshotAt = s.Index, s.Index+n.snapshotEvery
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
	n.answer(r.id, n.registers.Values.Apply("read", n.waiting[r.id]))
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
	n.snapshotAt = n.applied + n.snapshotEvery
	n.registers.forgetExpired(n.applied)
	s, later := n.raft.compact(snapshot{Index: n.applied, Members: n.members, Data: encode(n.registers)})
	n.journal.Replace(record{n.state, &s, later})
	n.journal.Sync()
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
