// Configures go.etcd.io/raft/v3 3.7, and converts its types. No other file depends on the version of the library.

package main

import (
	"cmp"
	cryptorand "crypto/rand"
	"encoding/binary"
	"io"
	"log"
	"math"
	"math/rand"
	"strconv"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

type library struct {
	*raft.RawNode
	id      nodeID
	storage *raft.MemoryStorage
	pending raft.Ready
}

func newLibrary() library { return library{storage: raft.NewMemoryStorage()} }

func (l *library) start(s Start) {
	cryptorand.Reader = rand.New(rand.NewSource(s.Seed)) // The library draws its election timeouts from it.
	raft.SetLogger(&raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)})
	l.id = idOf(s.Node)
	config := raft.Config{
		ID:                l.id,
		Storage:           l.storage,
		HeartbeatTick:     1,
		ElectionTick:      electionTicks,
		MaxSizePerMsg:     4096,
		MaxInflightMsgs:   64,
		PreVote:           s.Settings["pre-vote"] == "on",
		CheckQuorum:       s.Settings["check-quorum"] == "on",
		StepDownOnRemoval: true,
	}
	if s.Settings["batches"] == "small" {
		config.MaxSizePerMsg, config.MaxInflightMsgs = 256, 4
	}
	l.RawNode = must(raft.NewRawNode(&config))
}

func (l *library) isLeader() bool { return l.BasicStatus().RaftState == raft.StateLeader }

// step ignores errors, which say that the library has dropped the message, as the network may do.
func (l *library) step(m message, from nodeID) { _ = l.Step(l.raftMessage(m, from)) }

func (l *library) proposeChange(e entry)        { _ = l.ProposeConfChange(raftChange(e)) }
func (l *library) applyChange(e entry) []nodeID { return l.ApplyConfChange(raftChange(e)).Voters }

func (l *library) ready() ready {
	l.pending = l.Ready()
	p := &l.pending
	r := ready{
		record:    record{hardState{p.GetTerm(), p.GetVote(), p.GetCommit()}, plainSnapshot(p.Snapshot), each(p.Entries, plainEntry)},
		mustSync:  p.MustSync,
		messages:  each(p.Messages, l.plainMessage),
		committed: each(p.CommittedEntries, plainEntry),
		reads:     each(p.ReadStates, func(s raft.ReadState) readState { return readState{string(s.RequestCtx), s.Index} }),
	}
	if p.SoftState != nil {
		r.role, r.leader = roles[p.RaftState], p.Lead
	}
	return r
}

func (l *library) advance() {
	l.Advance(l.pending)
	for _, m := range l.pending.Messages {
		if m.GetType() == pb.MsgSnap {
			// Without a report, the leader would wait for ever for a lost snapshot. Now it probes the follower.
			l.ReportSnapshot(m.GetTo(), raft.SnapshotFinish)
		}
	}
}

func (l *library) store(r record) {
	if r.Snapshot != nil {
		check(l.storage.ApplySnapshot(raftSnapshot(r.Snapshot)))
	}
	check(l.storage.Append(each(r.Entries, raftEntry)))
	s := r.State
	check(l.storage.SetHardState(&pb.HardState{Term: &s.Term, Vote: &s.Vote, Commit: &s.Commit}))
}

// compact stores the snapshot. It returns it with its term, and the entries after it.
func (l *library) compact(s snapshot) (_ snapshot, later []entry) {
	s.Term = must(l.storage.Term(s.Index))
	if _, err := l.storage.CreateSnapshot(s.Index, &pb.ConfState{Voters: s.Members}, s.Data); err != raft.ErrSnapOutOfDate {
		check(err)
	}
	if s.Index >= must(l.storage.FirstIndex())+keptEntries {
		check(l.storage.Compact(s.Index - keptEntries))
	}
	if last := must(l.storage.LastIndex()); last > s.Index {
		later = each(must(l.storage.Entries(s.Index+1, last+1, math.MaxUint64)), plainEntry)
	}
	return s, later
}

func (l *library) plainMessage(m *pb.Message) message {
	kind := m.GetType()
	plain := message{
		Type: pb.MessageType_name[int32(kind)], to: m.GetTo(),
		Term: m.GetTerm(), Index: m.GetIndex(), LogTerm: m.GetLogTerm(), Commit: m.GetCommit(),
		Reject: m.GetReject(), RejectHint: m.GetRejectHint(), Snapshot: plainSnapshot(m.Snapshot),
	}
	if m.GetFrom() != l.id {
		plain.Origin = m.GetFrom()
	}
	switch {
	case kind == pb.MsgReadIndex || kind == pb.MsgReadIndexResp: // The only entry is the ID of the read.
		plain.Context = string(m.Entries[0].Data)
	case (kind == pb.MsgHeartbeat || kind == pb.MsgHeartbeatResp) && len(m.Context) > 0: // The leader's count of reads.
		plain.Context = strconv.FormatUint(binary.LittleEndian.Uint64(m.Context), 10)
	default:
		plain.Context, plain.Entries = string(m.Context), each(m.Entries, plainEntry)
	}
	return plain
}

func (l *library) raftMessage(plain message, from nodeID) *pb.Message {
	kind := pb.MessageType(pb.MessageType_value[plain.Type])
	m := &pb.Message{
		Type: &kind, From: new(cmp.Or(plain.Origin, from)), To: new(l.id),
		Term: &plain.Term, Index: &plain.Index, LogTerm: &plain.LogTerm, Commit: &plain.Commit,
		Reject: &plain.Reject, RejectHint: &plain.RejectHint, Snapshot: raftSnapshot(plain.Snapshot),
	}
	switch {
	case kind == pb.MsgReadIndex || kind == pb.MsgReadIndexResp:
		m.Entries = []*pb.Entry{{Data: []byte(plain.Context)}}
	case (kind == pb.MsgHeartbeat || kind == pb.MsgHeartbeatResp) && plain.Context != "":
		m.Context = binary.LittleEndian.AppendUint64(nil, must(strconv.ParseUint(plain.Context, 10, 64)))
	default:
		m.Context, m.Entries = []byte(plain.Context), each(plain.Entries, raftEntry)
	}
	return m
}

func plainEntry(e *pb.Entry) entry {
	if e.GetType() == pb.EntryNormal {
		return entry{Term: e.GetTerm(), Index: e.GetIndex(), Data: e.Data}
	}
	var change pb.ConfChange
	check(proto.Unmarshal(e.Data, &change))
	if change.GetType() == pb.ConfChangeAddNode {
		return entry{Term: e.GetTerm(), Index: e.GetIndex(), Add: change.GetNodeId()}
	}
	return entry{Term: e.GetTerm(), Index: e.GetIndex(), Remove: change.GetNodeId()}
}

func raftEntry(e entry) *pb.Entry {
	if e.isChange() {
		return &pb.Entry{Term: &e.Term, Index: &e.Index, Type: pb.EntryConfChange.Enum(), Data: must(proto.Marshal(raftChange(e)))}
	}
	return &pb.Entry{Term: &e.Term, Index: &e.Index, Data: e.Data}
}

func raftChange(e entry) *pb.ConfChange {
	if e.Add != 0 {
		return &pb.ConfChange{Type: pb.ConfChangeAddNode.Enum(), NodeId: &e.Add}
	}
	return &pb.ConfChange{Type: pb.ConfChangeRemoveNode.Enum(), NodeId: &e.Remove}
}

func plainSnapshot(s *pb.Snapshot) *snapshot {
	if raft.IsEmptySnap(s) {
		return nil
	}
	return &snapshot{s.Metadata.GetTerm(), s.Metadata.GetIndex(), s.Metadata.ConfState.Voters, s.Data}
}

func raftSnapshot(s *snapshot) *pb.Snapshot {
	if s == nil {
		return nil
	}
	members := &pb.ConfState{Voters: s.Members}
	return &pb.Snapshot{Data: s.Data, Metadata: &pb.SnapshotMetadata{Term: &s.Term, Index: &s.Index, ConfState: members}}
}
