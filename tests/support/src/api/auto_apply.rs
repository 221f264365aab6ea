//! The body of an auto-apply rule.

use serde_json::{Value, json};

/// A rule that applies additions in `dev`.
pub fn auto_apply_rule(name: &str) -> Value {
    json!({ "name": name, "selector": { "environments": ["dev"] }, "max_risk": "additive" })
}
