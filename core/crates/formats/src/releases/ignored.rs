//! The `ignore_drift` entries of a `helm:` block: fields whose changes outside of Helm are no drift.

use serde::Deserialize;

use super::objects::ObjectKey;
use crate::text::{is_line, matches_wildcard};

const ENTRIES_MAX: usize = 100;
const TEXT_CHARS_MAX: usize = 512;

/// A field of the objects of one kind, with everything below it.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct IgnoredField {
    kind: String,
    /// A pattern in which `*` stands for any characters. `None` matches every name.
    name: Option<String>,
    /// As plans print it, with the same wildcard in each step.
    path: String,
}

impl IgnoredField {
    /// Whether the entry is about this object.
    pub fn applies_to(&self, key: &ObjectKey) -> bool {
        self.kind == key.kind && self.name.as_ref().is_none_or(|name| matches_wildcard(name, &key.name))
    }

    /// Whether the entry ignores the field at a path of a plan.
    pub(super) fn covers(&self, key: &ObjectKey, path: &str) -> bool {
        self.applies_to(key)
            && steps(&self.path).zip(steps(path)).is_some_and(|(patterns, steps)| {
                patterns.len() <= steps.len()
                    && patterns.iter().zip(steps).all(|(pattern, step)| matches_wildcard(pattern, step))
            })
    }
}

impl std::fmt::Display for IgnoredField {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} {}", self.kind, self.name.as_deref().unwrap_or("*"))
    }
}

/// Rejects entries that could never match.
pub(super) fn check(entries: &[IgnoredField]) -> Result<(), String> {
    if entries.len() > ENTRIES_MAX {
        return Err(format!("must have at most {ENTRIES_MAX} entries"));
    }
    for (IgnoredField { kind, name, path }, number) in entries.iter().zip(1..) {
        let is_kind = kind.starts_with(|c: char| c.is_ascii_uppercase())
            && kind.bytes().all(|b| b.is_ascii_alphanumeric());
        let problem = if !is_kind {
            "kind must be a Kubernetes kind, such as Deployment"
        } else if name.as_ref().is_some_and(|name| !is_line(name, TEXT_CHARS_MAX) || name.contains('/')) {
            "name must be an object's name without its namespace, or a pattern such as web-*"
        } else if !is_line(path, TEXT_CHARS_MAX) || steps(path).is_none() {
            "path must be written as in a plan, such as spec.template.spec.containers[web].image or \
             metadata.annotations[\"example.com/owner\"]"
        } else {
            continue;
        };
        return Err(format!("entry {number}: {problem}"));
    }
    Ok(())
}

/// The fields and list items of a path such as `a.b[item]["c/d"]`. `None` if it is malformed.
fn steps(path: &str) -> Option<Vec<&str>> {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || matches!(c, '_' | '-' | '*');
    let (mut found, mut rest) = (Vec::new(), path);
    while !rest.is_empty() {
        let (step, after) = if let Some(quoted) = rest.strip_prefix("[\"") {
            quoted.split_once("\"]")?
        } else if let Some(item) = rest.strip_prefix('[') {
            item.split_once(']').filter(|(item, _)| !item.contains(['[', '"', '\'', '=']))?
        } else {
            let field = if found.is_empty() { rest } else { rest.strip_prefix('.')? };
            field.split_at(field.find(|c| !is_plain(c)).unwrap_or(field.len()))
        };
        if step.is_empty() {
            return None;
        }
        found.push(step);
        rest = after;
    }
    Some(found)
}
