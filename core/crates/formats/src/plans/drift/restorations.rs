//! Whether a plan does nothing but restore drifted attributes in place.
//!
//! An attribute is restored if the plan gives it the value that the state had before the refresh. A changed variable, data
//! source, module or provider gives it another value, and so is never mistaken for a repair.
//!
//! The executor compares the values and reports only paths, because redaction hides differences from the server. An unknown
//! value never counts as restored: even `tags_all` can hide changed default tags.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::findings::{action_of, current};
use super::list;
use super::paths::{Path, describe, differences, has_mark};
use crate::digest::Sha256Digest;
use crate::plans::diff::paths::Step;
use crate::plans::summary::summarise_value;
use crate::plans::{PlanAction, PlanSummary, PlanUnreadable, Scrub, decode};
use crate::text::truncate;

/// Restored attributes of one plan. With the next two limits, a report fits in a request to `callback`.
const ATTRIBUTES_MAX: usize = 500;
const NAME_BYTES_MAX: usize = 512;
const OBJECTIONS_MAX: usize = 10;

/// What the plan of a drift repair does. It has addresses and attribute paths, never values.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Restoration {
    /// The plan that was examined.
    pub plan_json_sha256: Sha256Digest,
    /// The attributes that return to their values in the state.
    pub restored: Vec<RestoredAttribute>,
    /// The first other things that the plan does, each as a clause. If there is none, `restored` is the whole plan.
    pub objections: Vec<String>,
}

/// One drifted attribute that a plan restores.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RestoredAttribute {
    /// Resource address.
    pub address: String,
    /// Resource type.
    pub resource_type: String,
    /// Attribute path, as in a drift report. It ends before a map key that may be secret.
    pub path: String,
}

/// Examines the output of `terraform show -json <plan>`, which must not be redacted: masks hide differences.
pub fn find_restoration(json: &[u8], scrub: Scrub<'_>) -> Result<Restoration, PlanUnreadable> {
    let plan = decode::parse(json)?;
    let mut objections = other_effects(&summarise_value(&plan, &[])?);
    let (drifted, mut restored) = (current(&plan["resource_drift"]), Vec::new());
    for resource in list(&plan["resource_changes"]).iter().filter(|resource| resource["mode"] != "data") {
        let [address, kind] = ["address", "type"].map(|name| resource[name].as_str().unwrap_or_default());
        let shown = truncate(&scrub(address).unwrap_or_else(|| address.to_owned()), NAME_BYTES_MAX);
        let drift = drifted.get(address).map(|entry| &entry["change"]);
        let paths = match action_of(&resource["change"]) {
            PlanAction::NoOp | PlanAction::Read => continue,
            PlanAction::Update if address.len().max(kind.len()) <= NAME_BYTES_MAX => {
                restored_paths(&resource["change"], drift, scrub)
            }
            PlanAction::Create => Err("would be created".to_owned()),
            PlanAction::Delete => Err("would be destroyed".to_owned()),
            PlanAction::Replace | PlanAction::CreateAndForget => Err("would be replaced".to_owned()),
            PlanAction::Forget => Err("would be removed from the state".to_owned()),
            PlanAction::Update | PlanAction::Unknown => Err(UNREADABLE.to_owned()),
        };
        match paths {
            Ok(paths) => restored.extend(paths.into_iter().map(|path| RestoredAttribute {
                address: shown.clone(),
                resource_type: kind.to_owned(),
                path,
            })),
            Err(why) => objections.push(format!("{shown} {why}")),
        }
    }
    if restored.len() > ATTRIBUTES_MAX {
        restored.clear();
        objections.insert(0, format!("the plan changes more than {ATTRIBUTES_MAX} attributes"));
    }
    objections.truncate(OBJECTIONS_MAX);
    Ok(Restoration { plan_json_sha256: Sha256Digest::of(json), restored, objections })
}

const UNREADABLE: &str = "has a change that cannot be examined";
const UNKNOWN_DEPENDENT: &str = "has not drifted, but gets a value that is known only after the apply, \
                                 so the plan cannot show that it stays the same";

fn other_effects(plan: &PlanSummary) -> Vec<String> {
    let effects = [
        (plan.errored || !plan.complete || plan.deferred > 0, "is incomplete"),
        (plan.outputs > 0, "changes outputs"),
        (plan.import > 0, "imports resources"),
        (plan.moved > 0, "moves resources"),
        (plan.invoke > 0, "invokes actions"),
    ];
    effects.iter().filter(|(is_so, _)| *is_so).map(|(_, effect)| format!("the plan {effect}")).collect()
}

/// The paths that an update restores, or the first reason why it does more.
fn restored_paths(change: &Value, drift: Option<&Value>, scrub: Scrub<'_>) -> Result<Vec<String>, String> {
    let Some(drift) = drift.filter(|drift| action_of(drift) == PlanAction::Update) else {
        let is_unknown = has_mark(&change["after_unknown"])
            && differences(change).iter().all(|difference| difference.after.is_none());
        let why = if is_unknown { UNKNOWN_DEPENDENT } else { "would change, but has not drifted" };
        return Err(why.to_owned());
    };
    // Old plan formats do not mark sensitive values.
    if change["before_sensitive"].is_null() || change["after_sensitive"].is_null() {
        return Err(UNREADABLE.to_owned());
    }
    let mut changed = Vec::new();
    let sides = [change.get("before"), change.get("after"), drift.get("before")];
    compare(&mut Vec::new(), sides, &change["after_unknown"], &mut changed);
    if changed.len() > ATTRIBUTES_MAX {
        return Err(format!("changes more than {ATTRIBUTES_MAX} attributes"));
    }
    let marks = [change, drift].map(|one| [&one["before_sensitive"], &one["after_sensitive"]]).concat();
    let mut paths = Vec::new();
    for Changed { path, sides, is_unknown } in changed {
        let text = describe(std::slice::from_ref(&path), &[change, drift], scrub).pop().ok_or(UNREADABLE)?;
        if is_unknown {
            return Err(format!("gets a value for {text} that is known only after the apply"));
        }
        if marks.iter().any(|mark| is_marked(mark, &path))
            || sides.into_iter().flatten().any(|side| has_secret(side, scrub))
        {
            return Err(format!("has a sensitive value in {text}"));
        }
        let [_, planned, recorded] = sides;
        if !is_same(planned, recorded) {
            return Err(format!("gets another value for {text} than the state had"));
        }
        paths.push(text);
    }
    paths.dedup();
    if paths.is_empty() { Err(UNREADABLE.to_owned()) } else { Ok(paths) }
}

/// A value in the cloud, in the plan, and in the state before the refresh. `None` is a missing key.
type Sides<'a> = [Option<&'a Value>; 3];

struct Changed<'a> {
    path: Path<'a>,
    sides: Sides<'a>,
    is_unknown: bool,
}

/// Stricter than the comparison of a drift report, which takes a map entry with an empty value for a missing one.
fn compare<'a>(path: &mut Path<'a>, sides: Sides<'a>, unknown: &'a Value, found: &mut Vec<Changed<'a>>) {
    let [live, planned, _] = sides;
    let is_unknown = has_mark(unknown);
    if !is_unknown && is_same(live, planned) {
        return;
    }
    let both = [live, planned].map(|side| side.unwrap_or(&Value::Null));
    let steps: Vec<Step<'a>> = match both {
        _ if is_unknown && !(unknown.is_object() || unknown.is_array()) => Vec::new(),
        [Value::Array(live), Value::Array(planned)] if live.len() == planned.len() => {
            (0..live.len().max(list(unknown).len())).map(Step::At).collect()
        }
        [Value::Object(_) | Value::Null, Value::Object(_) | Value::Null] if !unknown.is_array() => {
            keys(both.into_iter().chain([unknown])).into_iter().map(Step::Name).collect()
        }
        _ => Vec::new(),
    };
    let known = found.len();
    for step in steps {
        path.push(step);
        let inner = sides.map(|side| enter(side?, step));
        compare(path, inner, enter(unknown, step).unwrap_or(&Value::Null), found);
        path.pop();
    }
    if found.len() == known {
        found.push(Changed { path: path.clone(), sides, is_unknown });
    }
}

/// Providers write an unset attribute as `null` or as an empty value. But an empty text in a map is an entry.
fn is_same(one: Option<&Value>, other: Option<&Value>) -> bool {
    match [one, other].map(|side| side.unwrap_or(&Value::Null)) {
        [Value::Array(one), Value::Array(other)] => {
            one.len() == other.len() && one.iter().zip(other).all(|(a, b)| is_same(Some(a), Some(b)))
        }
        both @ [Value::Object(_) | Value::Null, Value::Object(_) | Value::Null] => {
            keys(both).into_iter().all(|key| is_same(both[0].get(key), both[1].get(key)))
        }
        [Value::Array(items), Value::Null] | [Value::Null, Value::Array(items)] => items.is_empty(),
        [Value::String(text), Value::Null] | [Value::Null, Value::String(text)] => {
            text.is_empty() && one.is_some() && other.is_some()
        }
        [one, other] => one == other,
    }
}

fn keys<'a>(values: impl IntoIterator<Item = &'a Value>) -> BTreeSet<&'a str> {
    values.into_iter().filter_map(Value::as_object).flat_map(|map| map.keys()).map(String::as_str).collect()
}

fn enter<'a>(value: &'a Value, step: Step<'_>) -> Option<&'a Value> {
    match step {
        Step::Name(name) => value.get(name),
        Step::At(at) => value.get(at),
    }
}

/// Whether the value at the path, a value around it or a value in it is marked as sensitive.
fn is_marked(marks: &Value, path: &[Step<'_>]) -> bool {
    match path.split_first() {
        Some((step, rest)) if *marks != true => {
            enter(marks, *step).is_some_and(|inner| is_marked(inner, rest))
        }
        _ => has_mark(marks),
    }
}

fn has_secret(value: &Value, scrub: Scrub<'_>) -> bool {
    match value {
        Value::String(text) => scrub(text).is_some(),
        Value::Array(items) => items.iter().any(|item| has_secret(item, scrub)),
        Value::Object(members) => members.values().any(|member| has_secret(member, scrub)),
        Value::Null | Value::Bool(_) | Value::Number(_) => false,
    }
}
