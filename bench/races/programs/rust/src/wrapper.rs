//! Serves the operations of a workload for the wrappers of the Rust libraries.
use serde_json::Value;

/// `invoke` gets the name and the input of an operation. It returns the output, or None if the operation did not happen.
pub fn serve(invoke: impl Fn(&str, &Value) -> Option<Value> + Sync) {
    crate::http::listen(|_, body| {
        let operation: Value = serde_json::from_slice(body).unwrap();
        match invoke(operation["f"].as_str().unwrap(), &operation["value"]) {
            Some(output) => (200, output.to_string()),
            None => (409, String::new()),
        }
    });
}
