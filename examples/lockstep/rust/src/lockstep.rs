//! The lockstep protocol, version 1. Copy this file, implement `Node`, and call `run`.
//! It needs the crates serde (with `derive`) and serde_json.
#![allow(dead_code)]

use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::Value;
use std::backtrace::Backtrace;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::panic::{self, AssertUnwindSafe};

/// Keep all state in the node, because each `start` drops it and makes a new one in the same process.
pub trait Node {
    type Message: Serialize + DeserializeOwned;
    fn start(start: Start, step: &mut Step) -> Self;
    fn handle(&mut self, event: Event<Self::Message>, step: &mut Step);
}

#[derive(Deserialize)]
pub struct Start {
    pub version: u32,
    pub node: String,
    pub nodes: Vec<String>,
    pub seed: u64,
    pub workload: String,
    pub settings: BTreeMap<String, Value>,
    pub bug: Option<String>,
    pub files: BTreeMap<String, String>,
}

#[derive(Deserialize)]
#[serde(tag = "event", rename_all = "lowercase")]
pub enum Event<M> {
    Message { from: String, body: M },
    Timer { name: String },
    Synced { file: String, id: Option<u64>, error: Option<String> },
    Operation { id: String, f: String, value: Value },
}

#[derive(Serialize)]
#[serde(tag = "effect", rename_all = "lowercase", rename_all_fields = "camelCase")]
pub enum Effect<'a, M = ()> {
    Send { to: &'a str, body: M },
    Timer { name: &'a str, ms: u64 },
    Cancel { name: &'a str },
    Append { file: &'a str, data: &'a str },
    Write { file: &'a str, data: &'a str },
    Sync { file: &'a str, id: Option<u64> },
    Ok { id: &'a str, value: Value },
    Fail { id: &'a str, error: &'a str },
    Redirect { id: &'a str, to: Option<&'a str> },
    Unknown { id: &'a str, error: &'a str },
    Status(Status),
    Invariant { name: &'a str, kind: Kind, key: Value, value: Value, is_volatile: bool },
    Log { text: &'a str },
    Reached { situation: &'a str },
    Panic { text: &'a str },
}

#[derive(Serialize, Default)]
#[serde(rename_all = "camelCase")]
pub struct Status {
    pub role: String,
    pub primary: bool,
    pub term: Option<u64>,
    pub members: Option<Vec<String>>,
    pub log_length: Option<u64>,
    pub detail: Option<Value>,
}

#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    NeverChanges,
    NeverFalls,
    Agreed,
}

/// Has the node's clocks at one event, and collects its effects.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Step {
    pub monotonic_ns: u64,
    pub wall_ms: i64,
    event: String,
    #[serde(rename = "step")]
    number: u64,
    #[serde(skip)]
    effects: Vec<String>,
}

impl Step {
    pub fn emit(&mut self, effect: Effect) {
        self.effects.push(serde_json::to_string(&effect).unwrap());
    }

    pub fn send(&mut self, to: &str, body: impl Serialize) {
        self.effects.push(serde_json::to_string(&Effect::Send { to, body }).unwrap());
    }

    pub fn invariant(&mut self, name: &str, kind: Kind, key: impl Into<Value>, value: impl Into<Value>) {
        self.emit(Effect::Invariant { name, kind, key: key.into(), value: value.into(), is_volatile: false });
    }
}

/// Answers events until the input ends.
pub fn run<N: Node>() -> io::Result<()> {
    thread_local!(static PANIC: Cell<String> = Cell::default());
    panic::set_hook(Box::new(|info| PANIC.set(describe(info))));
    let mut node = None;
    let mut output = io::stdout().lock();
    for line in io::stdin().lines() {
        let line = line?;
        let mut step: Step = serde_json::from_str(&line)?;
        match panic::catch_unwind(AssertUnwindSafe(|| dispatch::<N>(&mut node, &line, &mut step))) {
            Ok(parsed) => parsed?,
            Err(_) => step.emit(Effect::Panic { text: &PANIC.take() }),
        }
        output.write_all(format!("{{\"step\":{},\"effects\":[{}]}}\n", step.number, step.effects.join(",")).as_bytes())?;
        output.flush()?;
    }
    Ok(())
}

fn dispatch<N: Node>(node: &mut Option<N>, line: &str, step: &mut Step) -> serde_json::Result<()> {
    if step.event == "start" {
        *node = None;
        let start: Start = serde_json::from_str(line)?;
        assert_eq!(start.version, 1, "unknown version of the lockstep protocol");
        *node = Some(N::start(start, step));
    } else {
        node.as_mut().expect("the first event must be start").handle(serde_json::from_str(line)?, step);
    }
    Ok(())
}

/// The message of a panic, its place, and the stack without the frames of Rust's runtime.
fn describe(info: &panic::PanicHookInfo) -> String {
    let (text, stack) = (info.to_string(), Backtrace::force_capture().to_string());
    let (place, message) = text.split_once(":\n").unwrap_or((&text, "panic"));
    let frames = stack.lines().skip_while(|line| !line.contains("__rust_end_short_backtrace")).skip(1);
    let frames = frames.take_while(|line| !line.contains("__rust_begin_short_backtrace"));
    [message, place].into_iter().chain(frames).collect::<Vec<_>>().join("\n")
}
