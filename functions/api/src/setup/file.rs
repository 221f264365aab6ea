//! Reads a setup file. The schema gives each scalar its type, so `1.10` and `no` stay text where text is expected.

use std::collections::HashMap;

use plumbline_core::formats::yaml::{self, Dialect, Node, YamlError};
use serde_json::{Value, json};

use super::entry::{Entry, invalid, items, pairs, text};
use super::kinds::{Kind, children};
use super::schema::{self, VERSION};
use crate::problem::Problem;

pub(super) struct File {
    pub(super) root: Node,
    /// In the order of their kinds.
    pub(super) entries: Vec<Entry>,
}

impl File {
    pub(super) fn read(source: &str) -> Result<Self, Problem> {
        let root = yaml::parse(source.as_bytes(), Dialect::Strict).map_err(|error| syntax(&error))?;
        let Some(version) = root.get("version") else {
            let message = format!(
                "`version: {VERSION}` is missing; an export ends with it, so the file may be truncated"
            );
            return Err(invalid(Some(source.lines().count().max(1)), &message));
        };
        if version.text() != Some(VERSION.to_string().as_str()) {
            return Err(wrong(version, "version", &format!("must be {VERSION}")));
        }
        if root.get("business_unit").and_then(Node::text).is_none() {
            return Err(wrong(&root, "business_unit", "is required"));
        }
        let mut entries = Vec::new();
        check_keys(
            &root,
            "setup",
            &[section_names(""), vec!["version", "business_unit", "integrations"]].concat(),
        )?;
        read_sections(&root, "", "", &mut entries)?;
        if let Some(node) = root.get("integrations") {
            check_keys(node, "integrations", &section_names("integrations"))?;
            read_sections(node, "integrations", "", &mut entries)?;
        }
        entries.sort_by_key(|entry| entry.kind.rank);
        let mut lines = HashMap::new();
        for entry in &entries {
            if let Some(first) = lines.insert(entry.address(), entry.line("").unwrap_or_default()) {
                return Err(entry.invalid("", &format!("is already defined on line {first}")));
            }
        }
        Ok(Self { root, entries })
    }

    /// A section that the file omits is neither changed nor pruned.
    pub(super) fn manages(&self, section: &str) -> bool {
        self.root.get(section).is_some()
    }
}

fn section_names(parent: &str) -> Vec<&'static str> {
    children(parent).iter().map(|kind| kind.section).collect()
}

fn read_sections(node: &Node, section: &str, parent: &str, entries: &mut Vec<Entry>) -> Result<(), Problem> {
    for kind in children(section) {
        match node.get(kind.section) {
            Some(settings) if kind.is_settings() => read_entry(kind, settings, parent, entries)?,
            Some(listed) => {
                for item in list(listed, kind.section)? {
                    read_entry(kind, item, parent, entries)?;
                }
            }
            None if kind.is_settings() && !parent.is_empty() => {
                let defaults = Entry::new(kind, parent, schema::project(&kind.schema, &json!({})));
                entries.push(Entry { node: Some(node.clone()), ..defaults });
            }
            None => {}
        }
    }
    Ok(())
}

fn read_entry(
    kind: &'static Kind,
    node: &Node,
    parent: &str,
    entries: &mut Vec<Entry>,
) -> Result<(), Problem> {
    let mut others = section_names(kind.section);
    others.extend(kind.is_renamable().then_some("renamed_from"));
    let fields = read_object(&kind.schema, node, kind.section, others)?;
    let entry = Entry { node: Some(node.clone()), ..Entry::new(kind, parent, fields) };
    let either = match kind.noun {
        "variable" => Some(["value", "secret"]),
        "grant" => Some(["team", "user"]),
        "directory rule" => Some(["workspace", "ignore"]),
        _ => None,
    };
    let is_set = |name: &str| !matches!(entry.fields[name], Value::Null | Value::Bool(false));
    if let Some([one, other]) = either.filter(|[one, other]| is_set(one) == is_set(other)) {
        return Err(entry.invalid("", &format!("set either `{one}` or `{other}`")));
    }
    if node.get("renamed_from").is_some_and(|name| name.text().is_none()) {
        return Err(entry.invalid("renamed_from", "`renamed_from` must be a name"));
    }
    read_sections(node, kind.section, &entry.name, entries)?;
    entries.push(entry);
    Ok(())
}

fn read_object<'a>(
    schema: &'a Value,
    node: &Node,
    name: &str,
    mut known: Vec<&'a str>,
) -> Result<Value, Problem> {
    known.extend(pairs(&schema["properties"]).map(|(name, _)| name.as_str()));
    check_keys(node, name, &known)?;
    let given: HashMap<&str, &Node> = node.pairs().collect();
    let mut object = json!({});
    for (name, field) in pairs(&schema["properties"]) {
        let is_required = schema::is_required(schema, name);
        let is_nullable =
            !is_required && (schema::is_secret(field) || field.get("default") == Some(&Value::Null));
        object[name] = match (given.get(name.as_str()), field.get("default")) {
            (Some(value), _) if value.is_null() && is_nullable => Value::Null,
            (Some(value), _) => read_value(field, value, name)?,
            (None, _) if is_required => return Err(wrong(node, name, "is required")),
            (None, Some(default)) => default.clone(),
            (None, None) => continue,
        };
    }
    Ok(object)
}

fn read_value(schema: &Value, node: &Node, name: &str) -> Result<Value, Problem> {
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
        "object" if schema["properties"].is_object() => read_object(schema, node, name, Vec::new()),
        "object" if !node.is_map() => Err(wrong(node, name, "must be a mapping")),
        "array" => list(node, name)?.iter().map(|item| read_value(&schema["items"], item, name)).collect(),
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
                map[key] = read_value(&schema["additionalProperties"], value, name)?;
            }
            Ok(map)
        }
        _ => read_untyped(node, name),
    }
}

/// A list or scalar in an instance's inputs or a session policy.
fn read_untyped(node: &Node, name: &str) -> Result<Value, Problem> {
    if !node.items().is_empty() {
        return node.items().iter().map(|item| read_value(&Value::Null, item, name)).collect();
    }
    let value: Value = node.read().map_err(|error| syntax(&error))?;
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

fn check_keys(node: &Node, name: &str, known: &[&str]) -> Result<(), Problem> {
    if !node.is_map() {
        return Err(wrong(node, name, "needs a mapping of keys to values here"));
    }
    node.unknown_keys(known).first().map_or(Ok(()), |error| Err(syntax(error)))
}

fn wrong(node: &Node, name: &str, reason: &str) -> Problem {
    invalid(Some(node.line()), &format!("`{name}` {reason}"))
}

fn syntax(error: &YamlError) -> Problem {
    invalid(error.line(), error.problem())
}
