//! Registers in a quick_cache that is too large to evict anything. The loader gives a new key its default, null.
mod http;
mod wrapper;

use serde_json::{Value, json};

fn main() {
    let values = quick_cache::sync::Cache::<String, Value>::new(1_000_000);
    wrapper::serve(|f, input| {
        let key = input["key"].to_string();
        if f == "write" {
            values.insert(key, input["value"].clone());
            return Some(json!({}));
        }
        let Ok(value) = values.get_or_insert_with(&key, || Ok::<_, std::convert::Infallible>(Value::Null));
        Some(json!({ "value": value }))
    });
}
