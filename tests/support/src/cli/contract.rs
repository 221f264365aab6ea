//! Checks request bodies against the OpenAPI document.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock, Mutex};

use jsonschema::Validator;
use serde_json::Value;

/// Why a request body does not match its operation's schema in the OpenAPI document.
pub fn body_violation(method: &str, path: &str, body: &Value) -> Option<String> {
    static DOCUMENT: LazyLock<Value> =
        LazyLock::new(|| include_str!("../../../../docs/openapi.json").parse().expect("JSON"));
    /// By request schema. Compiling a validator reads every component of the document.
    static VALIDATORS: Mutex<BTreeMap<String, Arc<Validator>>> = Mutex::new(BTreeMap::new());
    let is_match = |template: &str| {
        template.split('/').count() == path.split('/').count()
            && template
                .split('/')
                .zip(path.split('/'))
                .all(|(part, given)| part == given || part.starts_with('{'))
    };
    let items = DOCUMENT["paths"].as_object()?.iter().filter(|(template, _)| is_match(template));
    let (_, item) = items.min_by_key(|(template, _)| template.matches('{').count())?;
    let schema = item[method.to_lowercase()]["requestBody"]["content"]["application/json"].get("schema")?;
    let compile = || {
        let mut schema = schema.clone();
        schema["components"] = DOCUMENT["components"].clone();
        Arc::new(jsonschema::validator_for(&schema).expect("a valid schema"))
    };
    let validator = Arc::clone(VALIDATORS.lock().unwrap().entry(schema.to_string()).or_insert_with(compile));
    // The CLI leaves it to the server to report an argument that is missing.
    let error =
        validator.iter_errors(body).find(|error| !error.schema_path().as_str().ends_with("/required"))?;
    Some(format!("{}: {error}", error.instance_path()))
}
