//! Registers with removals in a TreeIndex of scc, which documents its single operations as linearizable.
mod http;
mod wrapper;

use serde_json::{Value, json};

fn main() {
    let values = scc::TreeIndex::<String, Value>::new();
    wrapper::serve(|f, input| {
        let key = input["key"].to_string();
        match (f, &input["value"]) {
            ("read", _) => return Some(json!({ "value": values.peek_with(&key, |_, value| value.clone()) })),
            (_, Value::Null) => _ = values.remove_sync(&key),
            (_, value) => values.upsert_sync(key, value.clone()),
        }
        Some(json!({}))
    });
}
