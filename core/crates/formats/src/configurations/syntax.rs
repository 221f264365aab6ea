//! Converts the native HCL syntax to Terraform's JSON syntax, so that one reader serves both. An expression that is not a
//! literal becomes `null`.

use std::collections::BTreeMap;

use hcl_edit::expr::{Expression, ObjectKey};
use hcl_edit::structure::Body;
use serde_json::{Map, Value, json};

use crate::text_files::decode_lossy;

/// Parses a file that is not part of a module, such as a var file. A name that ends in `.json` selects the JSON syntax.
pub fn parse_literals(name: &str, bytes: &[u8]) -> Result<Value, String> {
    parse(&decode_lossy(bytes), name.ends_with(".json"))
}

/// The variables that a var file sets. Empty if it cannot be parsed.
pub fn assigned_names(name: &str, bytes: &[u8]) -> Vec<String> {
    match parse_literals(name, bytes) {
        Ok(Value::Object(members)) => members.into_iter().map(|(name, _)| name).collect(),
        _ => Vec::new(),
    }
}

/// Parses one file. The error gives the position and never quotes the text, which may hold credentials.
pub(super) fn parse(text: &str, is_json: bool) -> Result<Value, String> {
    if is_json {
        return serde_json::from_str(text).map_err(|error| format!("invalid JSON: {error}"));
    }
    parse_native(&text.replace("\r\n", "\n")).map(|parsed| body(&parsed, literal))
}

/// Parses the bytes of a file in the native syntax, with LF line endings.
pub(crate) fn parse_native_file(bytes: &[u8]) -> Result<Body, String> {
    parse_native(&decode_lossy(bytes).replace("\r\n", "\n"))
}

/// Parses the native syntax. Terraform accepts an object with a repeated key and the parser does not, so the repetition is
/// renamed; every position in the text stays the same.
pub(crate) fn parse_native(text: &str) -> Result<Body, String> {
    let (mut text, mut letters) = (text.to_owned(), ('A'..='Z').chain('a'..='z'));
    loop {
        let error = match super::parse_body(&text) {
            Ok(parsed) => return Ok(parsed),
            Err(error) => error,
        };
        let rest = text.get(error.offset..).unwrap_or_default().trim_start_matches([' ', '"']);
        let is_renamable = error.message.contains("redefined object key")
            && rest.starts_with(|c: char| c.is_ascii_alphanumeric());
        let Some(letter) = letters.next().filter(|_| is_renamable) else {
            return Err(format!("invalid HCL at line {}", error.line));
        };
        let at = text.len() - rest.len();
        text.replace_range(at..=at, &letter.to_string());
    }
}

/// A body in the JSON syntax, with each expression as `convert` returns it.
pub(super) fn body(parsed: &Body, convert: fn(&Expression) -> Value) -> Value {
    let mut members: Map<String, Value> =
        parsed.attributes().map(|one| (one.key.as_str().to_owned(), convert(&one.value))).collect();
    for block in parsed.blocks() {
        // Terraform's blocks have at most two labels; more would only nest the result without bound.
        let labels = block.labels.iter().take(2).rev();
        let value = labels.fold(body(&block.body, convert), |inner, label| json!({ label.as_str(): inner }));
        if let Some(blocks) = members.entry(block.ident.as_str()).or_insert(json!([])).as_array_mut() {
            blocks.push(value);
        }
    }
    members.into()
}

fn literal(expression: &Expression) -> Value {
    match expression {
        Expression::String(text) => text.as_str().into(),
        Expression::Bool(flag) => (*flag.value()).into(),
        Expression::Number(number) => number.value().to_string().into(),
        Expression::Object(object) => {
            let members = object.iter().filter_map(|(key, value)| {
                let key = match key {
                    ObjectKey::Ident(name) => name.as_str(),
                    ObjectKey::Expression(key) => key.as_str()?,
                };
                Some((key.to_owned(), literal(value.expr())))
            });
            members.collect::<Map<_, _>>().into()
        }
        _ => Value::Null,
    }
}

/// The bodies of a block type: the JSON syntax allows one object or a list of them.
pub(super) fn each(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice).iter().filter(|one| one.is_object())
}

/// The label and body of each block of a type with one label.
pub(super) fn labelled(value: &Value) -> impl Iterator<Item = (&str, &Value)> {
    let members = each(value).filter_map(Value::as_object).flatten();
    members.flat_map(|(label, bodies)| each(bodies).map(move |body| (label.as_str(), body)))
}

/// Collects the literal values of a body under dotted names.
pub(super) fn literals(prefix: &str, value: &Value, found: &mut BTreeMap<String, String>) {
    for (key, member) in each(value).filter_map(Value::as_object).flatten() {
        let name = format!("{prefix}{key}");
        match member {
            Value::Null => {}
            Value::Object(_) | Value::Array(_) => literals(&format!("{name}."), member, found),
            // In the JSON syntax every string is a template.
            Value::String(text) if text.contains("${") => {}
            Value::String(text) => drop(found.insert(name, text.clone())),
            Value::Bool(_) | Value::Number(_) => drop(found.insert(name, member.to_string())),
        }
    }
}

/// The backend kind of a file that does not parse, such as one in the syntax of Terraform 0.11.
pub(super) fn find_backend_kind(text: &str) -> Option<&str> {
    text.lines().find_map(|line| {
        let line = line.trim_start().trim_start_matches("terraform").trim_start_matches([' ', '{']);
        if line.strip_prefix("cloud").is_some_and(|rest| rest.trim_start().starts_with('{')) {
            return Some("cloud");
        }
        let kind = line.strip_prefix("backend")?.trim_start().strip_prefix('"')?.split_once('"')?.0;
        kind.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_').then_some(kind)
    })
}
