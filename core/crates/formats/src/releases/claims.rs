//! The PersistentVolumeClaims of a StatefulSet. They are in no manifest, but a release can delete them.

use std::ops::Range;

use serde_json::{Value, json};

/// What a StatefulSet's `persistentVolumeClaimRetentionPolicy` deletes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClaimDeletion {
    /// All claims, when the set is deleted.
    pub when_deleted: bool,
    /// The claims of the pods that a scale-down removes.
    pub when_scaled: bool,
}

impl ClaimDeletion {
    /// The policy of a rendered or live StatefulSet.
    pub fn of(stateful_set: &Value) -> Self {
        let policy = &stateful_set["spec"]["persistentVolumeClaimRetentionPolicy"];
        Self {
            when_deleted: policy["whenDeleted"] == "Delete",
            when_scaled: policy["whenScaled"] == "Delete",
        }
    }

    /// Whether either event deletes claims.
    pub fn is_possible(self) -> bool {
        self.when_deleted || self.when_scaled
    }
}

/// The claims that a StatefulSet creates or would use. A set without a namespace matches claims in any.
pub fn claims_of<'a>(stateful_set: &Value, claims: &'a [Value]) -> Vec<&'a Value> {
    claims.iter().filter(|claim| ordinal(stateful_set, claim).is_some()).collect()
}

/// The name and spec of each claim that a StatefulSet creates for its pods.
pub fn expected_claims(stateful_set: &Value) -> Vec<Value> {
    let claim = |template: &Value, ordinal: u64| {
        let name = format!("{}{ordinal}", name_prefix(stateful_set, template));
        json!({ "metadata": { "name": name }, "spec": template["spec"] })
    };
    templates(stateful_set)
        .flat_map(|template| ordinals(stateful_set).map(move |ordinal| claim(template, ordinal)))
        .collect()
}

/// Whether the set's retention policy deletes one of its claims when it becomes `after`, or is deleted.
pub(super) fn is_deleted(before: &Value, after: Option<&Value>, claim: &Value) -> bool {
    let Some(after) = after else { return ClaimDeletion::of(before).when_deleted };
    let has_pod = |set: &Value| ordinal(set, claim).is_some_and(|ordinal| ordinals(set).contains(&ordinal));
    ClaimDeletion::of(after).when_scaled && has_pod(before) && !has_pod(after)
}

pub(super) fn templates(set: &Value) -> impl Iterator<Item = &Value> {
    set["spec"]["volumeClaimTemplates"].as_array().into_iter().flatten()
}

pub(super) fn ordinals(set: &Value) -> Range<u64> {
    let start = set["spec"]["ordinals"]["start"].as_u64().unwrap_or(0);
    start..start.saturating_add(set["spec"]["replicas"].as_u64().unwrap_or(1))
}

/// A set's claims are named `<template>-<set>-<ordinal>`.
fn name_prefix(set: &Value, template: &Value) -> String {
    let [template, set] =
        [template, set].map(|object| object["metadata"]["name"].as_str().unwrap_or_default());
    format!("{template}-{set}-")
}

pub(super) fn ordinal(set: &Value, claim: &Value) -> Option<u64> {
    template_of(set, claim).map(|(_, ordinal)| ordinal)
}

/// The template from which a set creates a claim, and the ordinal of its pod.
pub(super) fn template_of<'a>(set: &'a Value, claim: &Value) -> Option<(&'a Value, u64)> {
    let namespace = &set["metadata"]["namespace"];
    if !namespace.is_null() && *namespace != claim["metadata"]["namespace"] {
        return None;
    }
    let name = claim["metadata"]["name"].as_str()?;
    templates(set)
        .find_map(|template| Some((template, name.strip_prefix(&name_prefix(set, template))?.parse().ok()?)))
}
