//! When two upgrades are alike.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::digest::Sha256Digest;

/// Lines of a shape that are spelled out.
const LINES_MAX: usize = 200;

/// Summary of an upgrade without values or instance-specific names: sorted lines such as `update Deployment
/// {namespace}/{release}: spec.replicas`. Empty if nothing changes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Shape(Vec<String>);

impl Shape {
    /// Of a plan in Terraform's JSON format, which those of releases have, too.
    pub fn of(plan: &Value, release: &str, namespace: Option<&str>) -> Self {
        let unnamed = |line: String| with_placeholders(&line, release, namespace);
        let resources = plan["resource_changes"].as_array().into_iter().flatten();
        let mut lines: Vec<String> = resources.flat_map(lines_of).map(unnamed).collect();
        lines.sort_unstable();
        if lines.len() > LINES_MAX {
            // What is not shown still tells shapes apart.
            let rest = lines.split_off(LINES_MAX);
            lines.push(format!("and {} more ({})", rest.len(), Sha256Digest::of(rest.join("\n").as_bytes())));
        }
        Self(lines)
    }

    /// Whether a person has seen the like of it. No change needs nobody, and an attempt after the first may find a part done.
    pub fn is_among(&self, seen: &[Self], attempt: i32) -> bool {
        let is_rest_of = |whole: &Self| self.0.iter().all(|line| whole.0.contains(line));
        self.0.is_empty() || seen.contains(self) || (attempt > 1 && seen.iter().any(is_rest_of))
    }

    /// Why an upgrade of this shape is not made.
    pub fn refusal(&self) -> String {
        format!(
            "the upgrade was not applied: preview these changes with `plumb catalog diff --fleet`: {}",
            self.0.join("; ")
        )
    }

    /// Its lines.
    pub fn lines(&self) -> &[String] {
        &self.0
    }
}

/// Replaces an instance's names with `{namespace}` and `{release}`, so that a line is the same for every instance.
pub fn with_placeholders(line: &str, release: &str, namespace: Option<&str>) -> String {
    // The namespace first: its name can contain the release's.
    let line = match namespace {
        Some(namespace) => line.replacen(&format!(" {namespace}/"), " {namespace}/", 1),
        None => line.to_owned(),
    };
    line.replace(release, "{release}")
}

fn lines_of(resource: &Value) -> Vec<String> {
    let (address, change) = (resource["address"].as_str().unwrap_or_default(), &resource["change"]);
    let actions: Vec<&str> =
        change["actions"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
    let mut places = Vec::new();
    match actions[..] {
        ["no-op" | "read"] => return Vec::new(),
        ["update"] => differences(&change["before"], &change["after"], "", &mut places),
        _ => {}
    }
    let what = format!("{} {address}", actions.join(" and "));
    if places.is_empty() {
        vec![what]
    } else {
        places.iter().map(|place| format!("{what}: {place}")).collect()
    }
}

/// Adds the places below `place` at which two values differ. Lists of one length are compared element by element.
pub fn differences(old: &Value, new: &Value, place: &str, found: &mut Vec<String>) {
    match (old, new) {
        (Value::Object(old), Value::Object(new)) => {
            let names: BTreeSet<&String> = old.keys().chain(new.keys()).collect();
            for name in names {
                let place = if place.is_empty() { name.clone() } else { format!("{place}.{name}") };
                let null = &Value::Null;
                differences(old.get(name).unwrap_or(null), new.get(name).unwrap_or(null), &place, found);
            }
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            for (index, (old, new)) in old.iter().zip(new).enumerate() {
                differences(old, new, &format!("{place}[{index}]"), found);
            }
        }
        _ if old != new => found.push(place.to_owned()),
        _ => {}
    }
}
