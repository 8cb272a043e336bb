//! Registers with compare-and-set in the optimistic transactions of fjall. A small memtable makes its flushes frequent.
mod http;
mod wrapper;

use fjall::{KeyspaceCreateOptions, OptimisticTxDatabase, Readable, UserValue};
use serde_json::{Value, json};

fn parsed(stored: Option<UserValue>) -> Value {
    stored.map_or(Value::Null, |bytes| serde_json::from_slice(&bytes).unwrap())
}

fn main() {
    // With several workers, the first one spins while it passes a compaction on. The simulation cannot run that.
    let db = OptimisticTxDatabase::builder("data").worker_threads(1).open().unwrap();
    let values = db.keyspace("registers", || KeyspaceCreateOptions::default().max_memtable_size(4096)).unwrap();
    wrapper::serve(|f, input| {
        let key = input["key"].to_string();
        if f == "read" {
            return Some(json!({ "value": parsed(db.read_tx().get(&values, key).unwrap()) }));
        }
        let mut tx = db.write_tx().unwrap();
        let (value, output) = match f {
            "write" => (&input["value"], json!({})),
            _ if parsed(tx.get(&values, &key).unwrap()) == input["from"] => (&input["to"], json!({ "applied": true })),
            _ => return Some(json!({ "applied": false })),
        };
        tx.insert(&values, key, value.to_string());
        tx.commit().unwrap().ok().map(|()| output)
    });
}
