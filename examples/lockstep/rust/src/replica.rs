//! The optional part of the adapter: a journal, registers, and readers of `Start`. Copy it with lockstep.rs.
#![allow(dead_code)]

use crate::lockstep::{Effect, Event, Start, Step};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Value, json};
use std::collections::{BTreeMap, VecDeque};

const SYNC_RETRY_MS: u64 = 20;

type Output = Box<dyn FnOnce(&mut Step)>;

/// A file with one line of JSON for each record. A crash keeps a record whole, or not at all.
/// It uses the timer that has the name of its file.
pub struct Journal {
    file: &'static str,
    // These count writes: all, those whose sync has begun, and the durable ones.
    written: u64,
    asked: u64,
    synced: u64,
    held: VecDeque<(u64, Output)>,
}

impl Journal {
    /// Returns the records of the file, and cuts off a torn one. They count as not yet synced, because a killed process
    /// leaves its writes in the page cache.
    pub fn open<R: DeserializeOwned>(file: &'static str, start: &Start, step: &mut Step) -> (Self, Vec<R>) {
        let text = start.files.get(file).map_or("", |text| text);
        let whole = &text[..text.rfind('\n').map_or(0, |end| end + 1)];
        if whole.len() < text.len() {
            step.emit(Effect::Write { file, data: whole });
        }
        let records = whole.lines().map(|line| serde_json::from_str(line).expect("a record is damaged")).collect();
        (Self { file, written: 1, asked: 0, synced: 0, held: VecDeque::new() }, records)
    }

    pub fn append(&mut self, record: &impl Serialize, step: &mut Step) {
        step.emit(Effect::Append { file: self.file, data: &self.next_line(record) });
    }

    /// Atomically makes this record the only one.
    pub fn replace(&mut self, record: &impl Serialize, step: &mut Step) {
        step.emit(Effect::Write { file: self.file, data: &self.next_line(record) });
    }

    /// Begins to make all records durable.
    pub fn sync(&mut self, step: &mut Step) {
        if self.asked < self.written {
            self.asked = self.written;
            step.emit(Effect::Sync { file: self.file, id: Some(self.asked) });
        }
    }

    pub fn is_syncing(&self) -> bool {
        self.synced < self.asked
    }

    /// Syncs, and runs the output when all earlier records are durable. Outputs keep their order.
    pub fn after_sync(&mut self, step: &mut Step, output: impl FnOnce(&mut Step) + 'static) {
        self.sync(step);
        if self.is_syncing() { self.held.push_back((self.written, Box::new(output))) } else { output(step) }
    }

    /// Handles the event if it belongs to the journal. A failed sync is repeated, and the outputs keep waiting.
    pub fn handle<M>(&mut self, event: &Event<M>, step: &mut Step) -> bool {
        match event {
            Event::Timer { name } if name == self.file => step.emit(Effect::Sync { file: name, id: Some(self.asked) }),
            Event::Synced { file, error: Some(_), .. } if file == self.file => {
                step.emit(Effect::Timer { name: file, ms: SYNC_RETRY_MS })
            }
            Event::Synced { file, id: Some(id), .. } if file == self.file => {
                self.synced = self.synced.max(*id);
                let durable = self.held.partition_point(|(written, _)| *written <= self.synced);
                self.held.drain(..durable).for_each(|(_, output)| output(step));
            }
            _ => return false,
        }
        true
    }

    fn next_line(&mut self, record: &impl Serialize) -> String {
        self.written += 1;
        serde_json::to_string(record).unwrap() + "\n"
    }
}

/// The state machine of the workload `register`. Its JSON is a snapshot.
#[derive(Clone, Default, Serialize, Deserialize)]
pub struct Registers(BTreeMap<String, Value>);

impl Registers {
    /// Takes the fields of an operation, and returns the answer for `Effect::Ok`.
    pub fn apply(&mut self, f: &str, value: &Value) -> Value {
        let key = value["key"].to_string();
        let old = self.0.get(&key).unwrap_or(&Value::Null);
        let (new, answer) = match f {
            "read" => return json!({ "value": old }),
            "write" => (&value["value"], json!({})),
            "cas" if *old == value["from"] => (&value["to"], json!({ "applied": true })),
            "cas" => return json!({ "applied": false }),
            _ => panic!("unknown operation {f}"),
        };
        self.0.insert(key, new.clone());
        answer
    }
}

/// Most libraries number their nodes from 1. A setting with a list of values is a text.
impl Start {
    pub fn id_of(&self, name: &str) -> u64 {
        self.nodes.iter().position(|node| node == name).unwrap() as u64 + 1
    }

    pub fn name_of(&self, id: u64) -> &str {
        &self.nodes[id as usize - 1]
    }

    pub fn is_on(&self, setting: &str) -> bool {
        self.settings[setting] == "on"
    }

    pub fn number(&self, setting: &str) -> u64 {
        self.settings[setting].as_str().unwrap().parse().unwrap()
    }
}
