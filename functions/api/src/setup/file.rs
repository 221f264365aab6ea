//! Reads a setup file. The schema gives each scalar its type, so `1.10` and `no` stay text where text is expected.

use std::collections::HashMap;

use plumbline_core::formats::variables::helm;
use plumbline_core::formats::yaml::{self, Dialect, Node, YamlError};
use serde_json::{Value, json};

use super::entry::{Entry, invalid, items, pairs, remove, text};
use super::kinds::{Kind, children};
use super::schema::{self, GUESSED, VERSION};
use crate::problem::Problem;

/// The name of a file without one.
pub(super) const DEFAULT_NAME: &str = "default";
const NAME_CHARS_MAX: usize = 63;

pub(super) struct File {
    /// Identifies the file among those of its business unit.
    pub(super) name: String,
    pub(super) is_version_1: bool,
    pub(super) root: Node,
    /// In the order of their kinds.
    pub(super) entries: Vec<Entry>,
}

impl File {
    /// Fails if the file cannot be read at all. Adds other errors to `errors`, and marks their entries.
    pub(super) fn read(source: &str, errors: &mut Vec<Problem>) -> Result<Self, Problem> {
        let root = yaml::parse(source.as_bytes(), Dialect::Strict).map_err(|error| syntax(&error))?;
        let Some(version) = root.get("version") else {
            let message = format!(
                "`version: {VERSION}` is missing; an export ends with it, so the file may be truncated"
            );
            return Err(invalid(Some(source.lines().count().max(1)), &message));
        };
        let is_version_1 = version.text() == Some("1");
        if !is_version_1 && version.text() != Some(VERSION.to_string().as_str()) {
            return Err(wrong(version, "version", &format!("must be 1 or {VERSION}")));
        }
        if root.get("business_unit").and_then(Node::text).is_none() {
            errors.push(wrong(&root, "business_unit", "is required"));
        }
        let name = root.get("name").map_or(Ok(DEFAULT_NAME), read_name)?.to_owned();
        let mut entries = Vec::new();
        let mut known =
            [section_names(""), vec!["version", "business_unit", "name", "integrations"]].concat();
        known.extend(root.pairs().map(|(key, _)| key).filter(|key| key.starts_with("x-")));
        check_keys(&root, "setup", &known, errors);
        read_sections(&root, "", "", &mut entries, errors);
        if let Some(node) = root.get("integrations") {
            check_keys(node, "integrations", &section_names("integrations"), errors);
            read_sections(node, "integrations", "", &mut entries, errors);
        }
        super::apply_modes::inherit(&mut entries);
        entries.sort_by_key(|entry| entry.kind.rank);
        let mut lines = HashMap::new();
        entries.retain_mut(|entry| {
            // Its exports do not mark guesses, so version 1 cannot confirm one.
            if is_version_1 {
                remove(&mut entry.fields, GUESSED);
            }
            let first = lines.insert(entry.address(), entry.line("").unwrap_or_default());
            if let Some(first) = first.filter(|_| !entry.is_invalid && !entry.kind.is_settings()) {
                errors.push(entry.invalid("", &format!("is already defined on line {first}")));
            }
            first.is_none()
        });
        Ok(Self { name, is_version_1, root, entries })
    }

    pub(super) fn has_section(&self, section: &str) -> bool {
        self.root.get(section).is_some()
    }
}

fn read_name(node: &Node) -> Result<&str, Problem> {
    let is_allowed = |byte: u8| byte.is_ascii_lowercase() || byte.is_ascii_digit() || b"_.-".contains(&byte);
    let name =
        node.text().filter(|name| (1..=NAME_CHARS_MAX).contains(&name.len()) && name.bytes().all(is_allowed));
    name.ok_or_else(|| wrong(node, "name", "must be 1 to 63 lowercase letters, digits or _ . -"))
}

fn section_names(parent: &str) -> Vec<&'static str> {
    children(parent).iter().map(|kind| kind.section).collect()
}

fn read_sections(
    node: &Node,
    section: &str,
    parent: &str,
    entries: &mut Vec<Entry>,
    errors: &mut Vec<Problem>,
) {
    for kind in children(section) {
        match node.get(kind.section) {
            Some(settings) if kind.is_settings() => read_entry(kind, settings, parent, entries, errors),
            Some(listed) => {
                for item in list(listed, kind.section).map_err(|error| errors.push(error)).unwrap_or_default()
                {
                    read_entry(kind, item, parent, entries, errors);
                }
            }
            None if kind.is_settings() && !parent.is_empty() => {
                let defaults = Entry::new(kind, parent, schema::project(&kind.schema, &json!({})));
                entries.push(Entry { node: Some(node.clone()), ..defaults });
            }
            None => {}
        }
    }
}

fn read_entry(
    kind: &'static Kind,
    node: &Node,
    parent: &str,
    entries: &mut Vec<Entry>,
    errors: &mut Vec<Problem>,
) {
    let mut others = section_names(kind.section);
    others.extend(kind.is_renamable().then_some("renamed_from"));
    let errors_before = errors.len();
    let fields = read_object(&kind.schema, node, kind.section, others, errors);
    let mut entry = Entry { node: Some(node.clone()), ..Entry::new(kind, parent, fields) };
    let either = match kind.noun {
        "variable" => Some(["value", "secret"]),
        "grant" => Some(["team", "user"]),
        "directory rule" => Some(["workspace", "ignore"]),
        _ => None,
    };
    let is_set = |name: &str| !matches!(entry.fields[name], Value::Null | Value::Bool(false));
    if let Some([one, other]) =
        either.filter(|[one, other]| is_set(one) == is_set(other) && errors.len() == errors_before)
    {
        errors.push(entry.invalid("", &format!("set either `{one}` or `{other}`")));
    }
    if node.get("renamed_from").is_some_and(|name| name.text().is_none()) {
        errors.push(entry.invalid("renamed_from", "`renamed_from` must be a name"));
    }
    errors.extend(encode_collection(&mut entry, node).err());
    entry.is_invalid = errors.len() > errors_before;
    read_sections(node, kind.section, &entry.name, entries, errors);
    entries.push(entry);
}

/// Turns a variable's list or mapping into an expression. JSON is valid HCL, except that HCL strings are templates.
fn encode_collection(entry: &mut Entry, node: &Node) -> Result<(), Problem> {
    let value = &entry.fields["value"];
    if !value.is_array() && !value.is_object() {
        return Ok(());
    }
    let mut encoded = value.to_string();
    if encoded.contains(r#""from_env":"#) {
        return Err(entry.invalid("value", "`value` cannot refer to an environment variable; use `secret`"));
    }
    let is_text = node.get("hcl").or(node.get("is_hcl")).is_some() && entry.fields["is_hcl"] == false;
    if is_text || entry.fields["category"] == "env" {
        return Err(entry.invalid("value", "`value` must be text; put it in quotes"));
    }
    if !text(&entry.fields["key"]).starts_with(helm::PREFIX) {
        encoded = encoded.replace("${", "$${").replace("%{", "%%{");
    }
    entry.fields["value"] = encoded.into();
    entry.fields["is_hcl"] = true.into();
    Ok(())
}

/// A field with an error is left out.
fn read_object<'a>(
    schema: &'a Value,
    node: &Node,
    name: &str,
    mut known: Vec<&'a str>,
    errors: &mut Vec<Problem>,
) -> Value {
    let given: HashMap<&str, &Node> = node.pairs().collect();
    let mut object = json!({});
    for (name, field) in pairs(&schema["properties"]).filter(|_| node.is_map()) {
        let word = field["x-word"].as_str().unwrap_or(name);
        let key = if given.contains_key(name.as_str()) { name.as_str() } else { word };
        known.extend([key, word]);
        let is_required = schema::is_required(schema, name);
        let is_nullable =
            !is_required && (schema::is_secret(field) || field.get("default") == Some(&Value::Null));
        let read = match (given.get(key), field.get("default")) {
            (Some(value), _) if key != word && given.contains_key(word) => {
                Err(wrong(value, key, &format!("is another name for `{word}`; remove it")))
            }
            (Some(value), _) if value.is_null() && is_nullable => Ok(Value::Null),
            (Some(value), _) => read_value(field, value, key, errors),
            (None, _) if is_required => Err(wrong(node, key, "is required")),
            (None, Some(default)) => Ok(default.clone()),
            (None, None) => continue,
        };
        match read {
            Ok(value) => object[name] = value,
            Err(error) => errors.push(error),
        }
    }
    check_keys(node, name, &known, errors);
    object
}

fn read_value(schema: &Value, node: &Node, name: &str, errors: &mut Vec<Problem>) -> Result<Value, Problem> {
    let is_name = |text: &str| {
        !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
    };
    if schema::is_secret(schema) && !node.get("from_env").and_then(Node::text).is_some_and(is_name) {
        return Err(wrong(
            node,
            name,
            "is a secret; refer to an environment variable with `{ from_env: NAME }`",
        ));
    }
    match text(&schema["type"]) {
        "object" if schema["properties"].is_object() => {
            Ok(read_object(schema, node, name, Vec::new(), errors))
        }
        "object" if !node.is_map() => Err(wrong(node, name, "must be a mapping")),
        "array" => {
            list(node, name)?.iter().map(|item| read_value(&schema["items"], item, name, errors)).collect()
        }
        "boolean" => node.read().map(Value::Bool).map_err(|_| wrong(node, name, "must be true or false")),
        "integer" => {
            let number = node
                .text()
                .and_then(|text| text.parse::<i64>().ok().filter(|number| number.to_string() == text));
            number
                .map(Value::from)
                .ok_or_else(|| wrong(node, name, "must be a whole number without leading zeros"))
        }
        "string" => {
            let given = node.text().ok_or_else(|| wrong(node, name, "must be text; put it in quotes"))?;
            let words = Vec::from_iter(items(&schema["enum"]).iter().map(text));
            if !words.is_empty() && !words.contains(&given) {
                return Err(wrong(node, name, &format!("must be one of: {}", words.join(", "))));
            }
            Ok(given.into())
        }
        _ if node.is_map() => {
            let mut map = json!({});
            for (key, value) in node.pairs() {
                map[key] = read_value(&schema["additionalProperties"], value, name, errors)?;
            }
            Ok(map)
        }
        // A variable's scalar is text, as written.
        _ if schema["type"].is_array() && node.text().is_some() => Ok(node.text().into()),
        _ => read_untyped(node, name, errors),
    }
}

/// A list or scalar in a variable's value, an instance's inputs or a session policy.
fn read_untyped(node: &Node, name: &str, errors: &mut Vec<Problem>) -> Result<Value, Problem> {
    if !node.items().is_empty() {
        return node.items().iter().map(|item| read_value(&Value::Null, item, name, errors)).collect();
    }
    let value: Value = node.read().map_err(|error| syntax(&error))?;
    // Helm and Terraform's `yamldecode` read `no` as false.
    if name == "value"
        && value.is_string()
        && node.to_helm_json(Dialect::Strict).is_ok_and(|other| !other.is_string())
    {
        return Err(wrong(
            node,
            name,
            "has an ambiguous item; quote it as text, or write true, false or a plain number",
        ));
    }
    if value.is_number() && node.text() != Some(value.to_string().as_str()) {
        return Err(wrong(
            node,
            name,
            "has an ambiguous number; quote it as text, or write it in its shortest form",
        ));
    }
    Ok(value)
}

/// Null is not an empty list: a section that lost its entries must not prune them.
fn list<'a>(node: &'a Node, name: &str) -> Result<&'a [Node], Problem> {
    if node.is_null() || node.is_map() || node.text().is_some() {
        return Err(wrong(node, name, "must be a list; write `[]` for an empty one"));
    }
    Ok(node.items())
}

fn check_keys(node: &Node, name: &str, known: &[&str], errors: &mut Vec<Problem>) {
    if !node.is_map() {
        errors.push(wrong(node, name, "needs a mapping of keys to values here"));
    }
    errors.extend(node.unknown_keys(known).iter().map(syntax));
}

fn wrong(node: &Node, name: &str, reason: &str) -> Problem {
    invalid(Some(node.line()), &format!("`{name}` {reason}"))
}

fn syntax(error: &YamlError) -> Problem {
    invalid(error.line(), error.problem())
}
