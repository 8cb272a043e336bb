//! The library's types as JSON, for messages and for the log file. Protobuf in Base64 would work too,
//! but explanations could not show its fields.

use protobuf::{Message as _, ProtobufEnum};
use raft::eraftpb as pb;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::LazyLock;

/// Declares a struct whose empty fields are left out of its JSON.
macro_rules! sparse {
    ($name:ident { $($field:ident: $type:ty,)* }) => {
        #[derive(Serialize, Deserialize, Default, PartialEq)]
        #[serde(default, rename_all = "camelCase")]
        pub struct $name { $(#[serde(skip_serializing_if = "is_empty")] pub $field: $type,)* }
    };
}

fn is_empty<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

pub fn text(bytes: &[u8]) -> String {
    String::from_utf8(bytes.to_vec()).unwrap()
}

sparse!(Message {
    r#type: String,
    term: u64,
    index: u64,
    log_term: u64,
    commit: u64,
    commit_term: u64,
    reject: bool,
    reject_hint: u64,
    request_snapshot: u64,
    priority: i64,
    context: String,
    entries: Vec<Entry>,
    snapshot: Option<Snapshot>,
    // The first sender of a message that was forwarded twice.
    origin: Option<u64>,
});

static TYPES: LazyLock<BTreeMap<String, pb::MessageType>> =
    LazyLock::new(|| pb::MessageType::values().iter().map(|&kind| (format!("{kind:?}"), kind)).collect());

impl Message {
    pub fn encode(message: &pb::Message, sender: u64) -> Self {
        Self {
            r#type: format!("{:?}", message.msg_type),
            term: message.term,
            index: message.index,
            log_term: message.log_term,
            commit: message.commit,
            commit_term: message.commit_term,
            reject: message.reject,
            reject_hint: message.reject_hint,
            request_snapshot: message.request_snapshot,
            priority: message.priority as _,
            context: text(&message.context),
            entries: message.entries.iter().map(Entry::encode).collect(),
            snapshot: message.snapshot.as_ref().map(Snapshot::encode),
            origin: (message.from != sender).then_some(message.from),
        }
    }

    pub fn decode(self, sender: u64, to: u64) -> pb::Message {
        pb::Message {
            msg_type: TYPES[&self.r#type],
            term: self.term,
            index: self.index,
            log_term: self.log_term,
            commit: self.commit,
            commit_term: self.commit_term,
            reject: self.reject,
            reject_hint: self.reject_hint,
            request_snapshot: self.request_snapshot,
            priority: self.priority as _,
            context: self.context.into(),
            entries: self.entries.into_iter().map(Entry::decode).collect(),
            snapshot: self.snapshot.map(Snapshot::decode).into(),
            from: self.origin.unwrap_or(sender),
            to,
            ..Default::default()
        }
    }
}

sparse!(Entry {
    index: u64,
    term: u64,
    data: String,
    change: Option<Change>,
});

impl Entry {
    pub fn encode(entry: &pb::Entry) -> Self {
        let (data, change) = match entry.entry_type {
            pb::EntryType::EntryNormal => (text(&entry.data), None),
            _ => (String::new(), Some(Change::encode(&pb::ConfChangeV2::parse_from_bytes(&entry.data).unwrap()))),
        };
        Self { index: entry.index, term: entry.term, data, change }
    }

    pub fn decode(self) -> pb::Entry {
        let (entry_type, data) = match self.change {
            None => (pb::EntryType::EntryNormal, self.data.into()),
            Some(change) => (pb::EntryType::EntryConfChangeV2, change.decode().write_to_bytes().unwrap().into()),
        };
        pb::Entry { entry_type, index: self.index, term: self.term, data, ..Default::default() }
    }
}

// A change of several members enters a joint configuration, and the empty change leaves it.
sparse!(Change {
    add: Vec<u64>,
    remove: Vec<u64>,
});

impl Change {
    fn encode(change: &pb::ConfChangeV2) -> Self {
        let ids = |kind| change.changes.iter().filter(|one| one.change_type == kind).map(|one| one.node_id).collect();
        Self { add: ids(pb::ConfChangeType::AddNode), remove: ids(pb::ConfChangeType::RemoveNode) }
    }

    pub fn decode(self) -> pb::ConfChangeV2 {
        let single = |change_type| move |node_id| pb::ConfChangeSingle { change_type, node_id, ..Default::default() };
        let added = self.add.into_iter().map(single(pb::ConfChangeType::AddNode));
        let removed = self.remove.into_iter().map(single(pb::ConfChangeType::RemoveNode));
        pb::ConfChangeV2 { changes: added.chain(removed).collect(), ..Default::default() }
    }
}

sparse!(Snapshot {
    index: u64,
    term: u64,
    voters: Vec<u64>,
    voters_outgoing: Vec<u64>,
    auto_leave: bool,
    data: String,
});

impl Snapshot {
    pub fn encode(snapshot: &pb::Snapshot) -> Self {
        let meta = snapshot.get_metadata();
        let pb::ConfState { voters, voters_outgoing, auto_leave, .. } = meta.get_conf_state().clone();
        Self { index: meta.index, term: meta.term, voters, voters_outgoing, auto_leave, data: text(&snapshot.data) }
    }

    pub fn decode(self) -> pb::Snapshot {
        let Self { index, term, voters, voters_outgoing, auto_leave, data } = self;
        let conf_state = Some(pb::ConfState { voters, voters_outgoing, auto_leave, ..Default::default() }).into();
        let metadata = Some(pb::SnapshotMetadata { index, term, conf_state, ..Default::default() }).into();
        pb::Snapshot { data: data.into(), metadata, ..Default::default() }
    }
}

// One line of the log file.
sparse!(Record {
    term: u64,
    vote: u64,
    commit: u64,
    snapshot: Option<Snapshot>,
    entries: Vec<Entry>,
});
