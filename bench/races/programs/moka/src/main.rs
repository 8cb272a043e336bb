//! Consensus in a cache of moka that evicts nothing: `get_with` evaluates only one of the concurrent closures for a key.
mod http;
mod wrapper;

use serde_json::{Value, json};

fn main() {
    let decided = moka::sync::Cache::<String, Value>::builder().build();
    wrapper::serve(|f, input| {
        let key = input["key"].to_string();
        let value = match f {
            "propose" => Some(decided.get_with(key, || input["value"].clone())),
            _ => decided.get(&key),
        };
        Some(json!({ "decided": value }))
    });
}
