//! Registers on TiKV's raft-rs. Writes go through the log, and reads use ReadIndex.
//! One `Ready` is synced at a time. The events that arrive meanwhile make up the next one.

mod lockstep;
mod replica;
mod store;
mod wire;

use lockstep::{Effect, Event, Kind, Node, Start, Status, Step};
use raft::{INVALID_ID, StateRole, prelude::*};
use replica::Journal;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::hash::{DefaultHasher, Hasher};
use store::Store;

const TICK: Effect = Effect::Timer { name: "tick", ms: 40 };
const ELECTION_TICKS: usize = 6;

fn main() -> std::io::Result<()> {
    lockstep::run::<Replica>()
}

struct Replica {
    raw: RawNode<Store>,
    journal: Journal,
    start: Start,
    random: DefaultHasher,
    /// The number of the `Ready` that is being synced, and the messages that wait for it.
    syncing: Option<(u64, Vec<Message>)>,
    must_compact: bool,
    snapshot_entries: u64,
    /// The operations that wait for an answer of this node, by their ids.
    writes: BTreeSet<String>,
    reads: BTreeMap<String, Read>,
    forwarded: BTreeSet<String>,
    reported: Option<(StateRole, u64, u64, ConfState)>,
}

struct Read {
    value: Value,
    /// The leader's commit index, once a quorum has confirmed it.
    index: Option<u64>,
}

impl Node for Replica {
    type Message = wire::Message;

    fn start(start: Start, step: &mut Step) -> Self {
        let id = start.id_of(&start.node);
        let (journal, records) = Journal::open("log", &start, step);
        let store = Store::recover(records, (1..=start.nodes.len() as u64).collect());
        let config = Config {
            election_tick: ELECTION_TICKS,
            heartbeat_tick: 1,
            applied: store.applied,
            pre_vote: start.is_on("pre-vote"),
            check_quorum: start.is_on("check-quorum"),
            batch_append: start.is_on("batch-append"),
            skip_bcast_commit: start.is_on("skip-bcast-commit"),
            max_size_per_msg: start.number("max-size-per-msg"),
            max_inflight_msgs: start.number("max-inflight-msgs") as usize,
            priority: if start.is_on("priorities") { id as _ } else { 0 },
            ..Config::new(id)
        };
        let mut replica = Self {
            raw: RawNode::new(&config, store, &slog::Logger::root(slog::Discard, slog::o!())).unwrap(),
            snapshot_entries: start.number("snapshot-entries"),
            journal,
            start,
            random: DefaultHasher::new(),
            syncing: None,
            must_compact: false,
            writes: BTreeSet::new(),
            reads: BTreeMap::new(),
            forwarded: BTreeSet::new(),
            reported: None,
        };
        step.emit(TICK);
        replica.journal.sync(step);
        replica
    }

    fn handle(&mut self, event: Event<wire::Message>, step: &mut Step) {
        // The library panics if an election begins before a received snapshot is synced.
        let is_installing = self.raw.raft.raft_log.applied < self.raw.store().compacted;
        match event {
            _ if self.journal.handle(&event, step) => {}
            Event::Message { body, .. } if body.r#type == "MsgPropose" && !self.is_first_copy(&body) => {}
            Event::Message { body, .. } if is_installing && body.r#type == "MsgTimeoutNow" => {}
            Event::Message { from, body } => {
                match self.raw.step(body.decode(self.start.id_of(&from), self.raw.raft.id)) {
                    Ok(()) | Err(raft::Error::StepPeerNotFound | raft::Error::ProposalDropped) => {}
                    Err(error) => panic!("{error}"),
                }
            }
            Event::Timer { .. } if is_installing => step.emit(TICK),
            Event::Timer { .. } => self.tick(step),
            Event::Synced { .. } => unreachable!("the journal is the only file"),
            Event::Operation { id, f, value } => self.operate(id, &f, value, step),
        }
        self.advance(step);
    }
}

impl Replica {
    /// The library draws election timeouts from `thread_rng`, which has no seed. So this replaces them before each use.
    fn tick(&mut self, step: &mut Step) {
        if self.raw.raft.election_elapsed == 0 {
            self.random.write_u64(self.start.seed + self.raw.raft.id);
        }
        self.raw.raft.set_randomized_election_timeout(ELECTION_TICKS + self.random.finish() as usize % ELECTION_TICKS);
        self.raw.tick();
        step.emit(TICK);
    }

    /// The network can duplicate a forwarded proposal. Only the leader of its term takes it, and only once.
    fn is_first_copy(&mut self, proposal: &wire::Message) -> bool {
        (self.raw.raft.state, self.raw.raft.term) == (StateRole::Leader, proposal.term)
            && self.forwarded.insert(proposal.entries[0].data.clone())
    }

    fn operate(&mut self, id: String, f: &str, value: Value, step: &mut Step) {
        let raft = &self.raw.raft;
        let leader = (raft.leader_id != INVALID_ID).then(|| self.start.name_of(raft.leader_id));
        let is_leader = raft.state == StateRole::Leader;
        let serves = is_leader || (self.start.is_on("follower-reads") && leader.is_some() && raft.promotable());
        match f {
            "snapshot" => {
                self.must_compact = true;
                step.emit(Effect::Ok { id: &id, value: json!({}) });
            }
            // The library drops reads silently until the leader has committed an entry of its term.
            "read" if serves && !raft.commit_to_current_term() => step.emit(Effect::Redirect { id: &id, to: None }),
            "read" if serves => {
                self.raw.read_index(id.clone().into());
                self.reads.insert(id, Read { value, index: None });
            }
            // A follower that serves reads forwards writes, because a redirected client would stay with the leader.
            "write" | "cas" if serves => {
                match self.raw.propose(vec![], serde_json::to_vec(&(f, value, &id)).unwrap()) {
                    Ok(()) => _ = self.writes.insert(id),
                    Err(error) => step.emit(Effect::Fail { id: &id, error: &error.to_string() }),
                }
            }
            _ if !is_leader => step.emit(Effect::Redirect { id: &id, to: leader }),
            "transfer" => {
                self.raw.transfer_leader(self.start.id_of(value["node"].as_str().unwrap()));
                step.emit(Effect::Ok { id: &id, value: json!({}) });
            }
            "changeMembers" => match self.change_members(value["members"].as_array().unwrap()) {
                Ok(done) => step.emit(Effect::Ok { id: &id, value: json!({ "done": done }) }),
                Err(error) => step.emit(Effect::Fail { id: &id, error: &error.to_string() }),
            },
            _ => panic!("unknown operation {f}"),
        }
    }

    /// Returns whether these are the members already.
    fn change_members(&mut self, names: &[Value]) -> raft::Result<bool> {
        let members = &self.raw.store().members;
        if self.raw.raft.has_pending_conf() || !members.voters_outgoing.is_empty() {
            return Ok(false);
        }
        let old: BTreeSet<_> = members.voters.iter().copied().collect();
        let new: BTreeSet<_> = names.iter().map(|name| self.start.id_of(name.as_str().unwrap())).collect();
        if new != old {
            let change = wire::Change { add: Vec::from_iter(&new - &old), remove: Vec::from_iter(&old - &new) };
            self.raw.propose_conf_change(vec![], change.decode())?;
        }
        Ok(new == old)
    }

    fn advance(&mut self, step: &mut Step) {
        while !self.journal.is_syncing() {
            if let Some((number, messages)) = self.syncing.take() {
                self.raw.on_persist_ready(number);
                self.raw.advance_apply();
                self.send(messages, step);
            }
            if !self.raw.has_ready() && !self.must_compact {
                break;
            }
            self.begin_ready(step);
        }
        self.report(step);
    }

    fn begin_ready(&mut self, step: &mut Step) {
        let mut ready = self.raw.ready();
        let (messages, committed) = (ready.take_messages(), ready.take_committed_entries());
        let (read_states, has_new_leader) = (ready.take_read_states(), ready.ss().is_some());
        let must_sync = self.save(&ready, &committed, step);
        self.syncing = Some((ready.number(), ready.take_persisted_messages()));
        self.raw.advance_append_async(ready);
        self.send(messages, step);
        for entry in &committed {
            self.apply(wire::Entry::encode(entry), step);
        }
        self.answer_reads(read_states, has_new_leader, step);
        if must_sync && self.start.bug.as_deref() != Some("no-sync") {
            self.journal.sync(step);
        }
    }

    /// Returns whether the file needs a sync.
    fn save(&mut self, ready: &Ready, committed: &[Entry], step: &mut Step) -> bool {
        let store = self.raw.mut_store();
        if !ready.snapshot().is_empty() {
            store.install(ready.snapshot());
            self.must_compact = true;
        }
        store.append(ready.entries().iter().cloned());
        if let Some(hard_state) = ready.hs() {
            store.hard_state = hard_state.clone();
        }
        if self.must_compact || store.applied - store.compacted >= self.snapshot_entries {
            self.must_compact = false;
            self.journal.replace(&store.compact(), step);
            return true;
        }
        // A commit index needs no record, unless it commits a change: a restart must not bring back earlier members.
        let must_sync = ready.must_sync() || committed.iter().any(|entry| entry.entry_type != EntryType::EntryNormal);
        if must_sync {
            self.journal.append(&store.record(None, ready.entries()), step);
        }
        must_sync
    }

    fn send(&mut self, messages: Vec<Message>, step: &mut Step) {
        for mut message in messages {
            if message.msg_type == MessageType::MsgPropose {
                message.term = self.raw.raft.term;
            }
            let to = self.start.name_of(message.to);
            step.send(to, wire::Message::encode(&message, self.raw.raft.id));
            match message.msg_type {
                // Without a report, the leader would wait for ever if the snapshot is lost.
                MessageType::MsgSnapshot => self.raw.report_snapshot(message.to, SnapshotStatus::Finish),
                MessageType::MsgRequestVoteResponse if !message.reject => {
                    step.invariant("vote of term", Kind::NeverChanges, message.term, to)
                }
                _ => {}
            }
        }
    }

    fn apply(&mut self, entry: wire::Entry, step: &mut Step) {
        step.invariant("applied entry", Kind::Agreed, entry.index, format!("term {} {}", entry.term, entry.data));
        if let Some(change) = entry.change {
            self.raw.mut_store().members = self.raw.apply_conf_change(&change.decode()).unwrap();
            // The library lets a removed leader go on: it refuses writes, and its heartbeats prevent an election.
            let raft = &mut self.raw.raft;
            if raft.state == StateRole::Leader && !raft.promotable() && self.start.is_on("step-down") {
                raft.become_follower(raft.term, INVALID_ID);
            }
        } else if !entry.data.is_empty() {
            let (f, value, id): (&str, Value, String) = serde_json::from_str(&entry.data).unwrap();
            let answer = self.raw.mut_store().registers.apply(f, &value);
            if self.writes.remove(&id) {
                step.emit(Effect::Ok { id: &id, value: answer });
            }
        }
        self.raw.mut_store().applied = entry.index;
    }

    fn answer_reads(&mut self, confirmed: Vec<ReadState>, has_new_leader: bool, step: &mut Step) {
        for ReadState { index, request_ctx } in confirmed {
            self.reads.entry(wire::text(&request_ctx)).and_modify(|read| read.index = Some(index));
        }
        let Store { applied, registers, .. } = self.raw.mut_store();
        self.reads.retain(|id, Read { value, index }| {
            step.emit(match *index {
                Some(index) if index <= *applied => Effect::Ok { id, value: registers.apply("read", value) },
                _ if has_new_leader => Effect::Redirect { id, to: None },
                _ => return true,
            });
            false
        });
    }

    fn report(&mut self, step: &mut Step) {
        let (role, term, members) = (self.raw.raft.state, self.raw.raft.term, &self.raw.store().members);
        let length = self.raw.raft.raft_log.last_index();
        if self.reported.as_ref().is_some_and(|old| (old.0, old.1, old.2, &old.3) == (role, term, length, members)) {
            return;
        }
        let old = self.reported.replace((role, term, length, members.clone()));
        let primary = role == StateRole::Leader;
        let voters: BTreeSet<_> = members.voters.iter().chain(&members.voters_outgoing).collect();
        step.emit(Effect::Status(Status {
            role: format!("{role:?}").to_lowercase(),
            primary,
            term: Some(term),
            members: Some(voters.into_iter().map(|&id| self.start.name_of(id).into()).collect()),
            log_length: Some(length),
            ..Status::default()
        }));
        if primary && old.is_none_or(|old| old.0 != role) {
            step.invariant("leader of term", Kind::Agreed, term, self.start.node.as_str());
        }
    }
}
