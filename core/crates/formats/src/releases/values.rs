//! The values of a release: how variables combine with values files, and which installed values an upgrade drops.

use std::fmt::Write as _;

use serde_json::{Value, json};

use super::generated::Generated;
use super::manifest::Manifest;
use super::settings::ReleaseName;
use crate::actions::{Action, InstalledValue, RemedyVariable, Subject};
use crate::notices::{DROPPED_VALUES, Notice};
use crate::protocol::Variable;
use crate::text::abridge;
use crate::variables::helm::{PREFIX, Step, ValuePath, has_large_integer, is_value, parse_value};
use crate::yaml::{self, Dialect};

/// Keys that a notice's summary names. Its detail has the others.
const KEYS_MAX: usize = 10;

/// Values files, merged as Helm merges them. `None` if one cannot be parsed.
pub fn merge_files<'a>(files: impl IntoIterator<Item = &'a [u8]>) -> Option<Value> {
    let mut merged = json!({});
    for file in files {
        for document in &yaml::Reader::new(Dialect::Helm).documents(file).ok()? {
            let values = document.to_helm_json(Dialect::Helm).ok()?;
            if values.is_object() {
                merge(&mut merged, values);
            }
        }
    }
    Some(merged)
}

fn merge(base: &mut Value, later: Value) {
    match (base, later) {
        (Value::Object(base), Value::Object(later)) => {
            for (name, value) in later {
                merge(base.entry(name).or_insert(Value::Null), value);
            }
        }
        (base, later) => *base = later,
    }
}

/// A last values file with the Helm values among the variables; `None` if there are none. `files` is the result of
/// [`merge_files`]: a later file replaces a whole list, so a list with one item set is copied from there.
pub fn variables_file(variables: &[Variable], files: Option<&Value>) -> Result<Option<String>, String> {
    let mut variables: Vec<&Variable> = variables.iter().filter(|one| is_value(&one.key)).collect();
    // A longer path refines a shorter one.
    variables.sort_by(|one, other| one.key.cmp(&other.key));
    let mut values = json!({});
    for Variable { key, value, is_hcl, .. } in &variables {
        let invalid = |reason: &str| format!("the variable {key} cannot be used: {reason}");
        let path = ValuePath::of_key(key).map_err(invalid)?;
        if let Some(at) = path.0.iter().position(|step| matches!(step, Step::Index(_))) {
            let list = ValuePath(path.0[..at].to_vec());
            let files =
                files.ok_or_else(|| invalid("it sets a list item, and a values file is not valid YAML"))?;
            if let (None, Some(items)) = (list.find(&values), list.find(files)) {
                list.set(&mut values, items.clone());
            }
        }
        path.set(&mut values, parse_value(value, *is_hcl).map_err(invalid)?);
    }
    Ok((!variables.is_empty()).then(|| as_yaml(&values)))
}

/// JSON, with escapes for the characters that YAML rejects or takes for line breaks.
fn as_yaml(values: &Value) -> String {
    let mut text = String::new();
    for character in format!("{values:#}").chars() {
        match character {
            '\u{7f}'..='\u{9f}' | '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}' => {
                let _ = write!(text, "\\u{:04x}", u32::from(character));
            }
            other => text.push(other),
        }
    }
    text
}

/// The installed values that the wanted ones lack or leave empty, unless the chart's default is the same.
pub fn dropped<'a>(installed: &'a Value, wanted: &Value, defaults: &Value) -> Vec<(ValuePath, &'a Value)> {
    let mut found = Vec::new();
    collect_leaves(installed, &mut Vec::new(), &mut found);
    found.retain(|(path, value)| match path.find(wanted) {
        Some(new) => new != *value && (new.is_null() || *new == ""),
        // A list of the wanted values replaces that of the chart.
        None => {
            let list = path.0.iter().take_while(|step| matches!(step, Step::Key(_))).cloned().collect();
            ValuePath(list).find(wanted).is_some() || path.find(defaults).unwrap_or(&Value::Null) != *value
        }
    });
    found
}

fn collect_leaves<'a>(value: &'a Value, path: &mut Vec<Step>, found: &mut Vec<(ValuePath, &'a Value)>) {
    let children: Vec<(Step, &Value)> = match value {
        Value::Object(fields) => {
            fields.iter().map(|(name, inner)| (Step::Key(name.clone()), inner)).collect()
        }
        Value::Array(items) => items.iter().enumerate().map(|(at, item)| (Step::Index(at), item)).collect(),
        // Helm prints `null` for a release without values.
        _ if path.is_empty() => return,
        _ => return found.push((ValuePath(path.clone()), value)),
    };
    for (step, inner) in children {
        path.push(step);
        collect_leaves(inner, path, found);
        path.pop();
    }
}

/// Whether a Secret differs between two renders, so that a generated value may take the place of a dropped one.
pub fn generates_secret(first: &Manifest, second: &Manifest) -> bool {
    Generated::between(first, second).has_secret()
}

/// Names the dropped keys, with the commands that keep them in the workspace. It quotes no value.
pub fn dropped_notice(
    dropped: &[(ValuePath, &Value)],
    release: &ReleaseName,
    workspace: &str,
    is_secret: impl Fn(&ValuePath, &Value) -> bool,
) -> Option<Notice> {
    let action = |(path, value): &(ValuePath, &Value)| {
        let steps = path.0.iter().map(|step| match step {
            Step::Key(name) => json!(name),
            Step::Index(index) => json!(index),
        });
        let is_secret = is_secret(path, value);
        // Only a string keeps the digits of a number that was passed with `--set`.
        let is_text = value.is_string() || (is_secret && value.is_number()) || has_large_integer(value);
        let installed = Some(InstalledValue {
            release: release.name.to_string(),
            namespace: release.namespace.to_string(),
            filter: format!("getpath({})", steps.collect::<Value>()),
        });
        let name = format!("{PREFIX}{path}");
        let variable = RemedyVariable { name, is_hcl: !is_text, is_secret, installed, ..Default::default() };
        Action::SetVariable { variable }
    };
    let (first, subject) = (action(dropped.first()?), Subject::workspace(workspace));
    let keys = abridge(&Vec::from_iter(dropped.iter().map(|(path, _)| path.to_string())), KEYS_MAX);
    let summary =
        format!("An apply drops installed values of {release} that the workspace does not set: {keys}");
    let notice = Notice::warning(DROPPED_VALUES, summary)
        .resolved_by("To keep a value, add it to a values file or set it as a variable.", first)
        .about(&subject);
    let all = Vec::from_iter(dropped.iter().map(|one| action(one).command(&subject))).join("\n");
    Some(if dropped.len() > 1 { notice.detail(all) } else { notice })
}
