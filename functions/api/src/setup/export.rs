//! Writes the business unit as YAML. Equal setups give equal text: it has no ID or time, and a fixed order.

use std::collections::HashMap;

use plumbline_core::Deps;
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::platform::access::Ctx;
use serde_json::{Value, json};

use super::client::Client;
use super::current::Current;
use super::entry::{Entry, items, pairs};
use super::kinds::{KINDS, children, has};
use super::{names, schema};
use crate::problem::Problem;

const FIRST_KEYS: [&str; 7] = ["name", "key", "url", "pattern", "team", "user", "environment"];

/// The file, and what it leaves out.
pub(crate) async fn export(deps: Deps, ctx: Ctx) -> Result<(String, Vec<String>), Problem> {
    let mut current = Current::read(&Client::new(deps, ctx), None).await?;
    current.entries.dedup_by_key(|entry| entry.address());
    let hidden = current.hidden.iter().map(|section| format!("`{section}` is left out: you cannot read it."));
    let mut warnings = Vec::from_iter(hidden.chain(current.warnings.iter().cloned()));
    for entry in current.entries.iter().filter(|entry| entry.view["variant"].is_object()) {
        warnings.push(
            entry.remark("", "its variant is left out; in another installation, import it before you apply."),
        );
    }
    let mut document = tree(&current.entries);
    let mut file = format!("business_unit: {}\n", scalar(&current.facts.slug));
    let mut skipped = current.hidden;
    for section in KINDS.iter().map(|kind| kind.root()).filter(|section| skipped.insert(*section)) {
        file.push_str(&format!("\n{section}:"));
        let value = document[section].take();
        write(&mut file, &if value.is_null() { json!([]) } else { value }, 2);
    }
    file.push_str(&format!(
        "\n# Keep this last: it shows that the file is complete.\nversion: {}\n",
        schema::VERSION
    ));
    Ok((file, warnings))
}

fn tree(entries: &[Entry]) -> Value {
    let short: HashMap<String, String> =
        names::short_names(entries).into_iter().filter_map(|(name, full)| Some((full?, name))).collect();
    let mut document = json!({});
    let mut positions: HashMap<(&str, &str), usize> = HashMap::new();
    let default_modes = super::apply_modes::defaults(entries, entries);
    for entry in entries {
        let kind = entry.kind;
        let mut fields = schema::shorten(&kind.schema, &entry.fields);
        if kind.section == "git" && default_modes.contains_key(&entry.parent) {
            fields["apply_mode"] = entry.fields["apply_mode"].clone();
        }
        names::visit(&mut fields, &mut |_, section, reference| {
            if let Some(name) = short.get(reference.as_str()).filter(|_| section == "workspaces") {
                reference.clone_from(name);
            }
        });
        for (field, _) in entry.secrets() {
            fields[field]["from_env"] = variable_name(entry, field).into();
        }
        let fields = Value::from_iter(pairs(&fields).map(|(name, value)| (kind.word(name), value.clone())));
        let owner = match positions.get(&(kind.parent, entry.parent.as_str())).copied() {
            Some(_) if fields == json!({}) => continue,
            Some(position) => &mut document[kind.parent][position],
            None if kind.parent.is_empty() => &mut document,
            None => &mut document[kind.parent],
        };
        if !children(kind.section).is_empty() {
            positions.insert((kind.section, entry.name.as_str()), items(&owner[kind.section]).len());
        }
        match &mut owner[kind.section] {
            Value::Array(list) => list.push(fields),
            slot => *slot = if kind.is_settings() { fields } else { json!([fields]) },
        }
    }
    document
}

/// Depends only on the secret's own identity. The digest separates secrets with the same words, such as `a-b` and `a_b`.
fn variable_name(entry: &Entry, field: &str) -> String {
    let Entry { kind, parent, name, .. } = entry;
    let identity = json!([kind.parent, kind.section, parent, name, field]).to_string();
    let digest = Sha256Digest::of(identity.as_bytes()).to_string();
    let field = if kind.noun == "variable" { "" } else { field };
    let words = format!("setup {parent} {name} {field} {}", &digest[..12]);
    let words = words.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    Vec::from_iter(words).join("_").to_ascii_uppercase()
}

/// Writes a value after its `key:` or `-`.
fn write(out: &mut String, value: &Value, indent: usize) {
    let margin = " ".repeat(indent);
    match value {
        Value::Object(map) if !map.is_empty() => {
            let mut fields = Vec::from_iter(pairs(value));
            fields.sort_by_key(|(name, value)| {
                let rank = FIRST_KEYS.iter().position(|first| *first == name.as_str()).unwrap_or(usize::MAX);
                (rank, value.is_object() || value.is_array())
            });
            let mut lead = if out.ends_with('-') { " ".to_owned() } else { format!("\n{margin}") };
            for (name, value) in fields {
                out.push_str(&format!("{lead}{}:", scalar(name)));
                write(out, value, indent + 2);
                lead.clone_from(&margin);
            }
        }
        Value::Array(list) if !list.is_empty() => {
            out.push('\n');
            for item in list {
                out.push_str(&format!("{margin}-"));
                write(out, item, indent + 2);
            }
        }
        Value::String(text) if fits_block(text) => {
            out.push_str(if text.ends_with('\n') { " |\n" } else { " |-\n" });
            for line in text.lines() {
                out.push_str(&format!("{}{line}\n", if line.is_empty() { "" } else { margin.as_str() }));
            }
        }
        Value::String(text) => out.push_str(&format!(" {}\n", scalar(text))),
        other => out.push_str(&format!(" {other}\n")),
    }
}

fn fits_block(text: &str) -> bool {
    text.contains('\n')
        && text.strip_suffix('\n').unwrap_or(text) == text.trim()
        && !text.starts_with('\n')
        && !text.contains(|c: char| needs_escape(c) && !matches!(c, '\n' | '\t'))
}

/// Unquoted only if every version of YAML reads it as this text.
fn scalar(text: &str) -> String {
    let is_plain = text.starts_with(|c: char| c.is_ascii_alphabetic())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || " _-./@:*,".contains(c))
        && !text.ends_with([' ', ':'])
        && !text.contains(": ")
        && !has("y n yes no on off true false null", &text.to_ascii_lowercase());
    if is_plain {
        return text.to_owned();
    }
    let escape = |c: char| if needs_escape(c) { format!("\\u{:04x}", u32::from(c)) } else { c.to_string() };
    Value::from(text).to_string().chars().map(escape).collect()
}

fn needs_escape(c: char) -> bool {
    c.is_control() || matches!(c, '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}')
}
