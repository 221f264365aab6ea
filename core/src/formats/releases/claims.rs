//! The PersistentVolumeClaims of a StatefulSet. They are in no manifest, but a release can delete them.

use serde_json::Value;

/// The claims that a StatefulSet creates or would use. A set without a namespace matches claims in any.
pub fn claims_of<'a>(stateful_set: &Value, claims: &'a [Value]) -> Vec<&'a Value> {
    claims.iter().filter(|claim| ordinal(stateful_set, claim).is_some()).collect()
}

/// Whether the set's retention policy deletes one of its claims when it becomes `after`, or is deleted.
pub(super) fn is_deleted(before: &Value, after: Option<&Value>, claim: &Value) -> bool {
    let policy =
        |set: &Value, when: &str| set["spec"]["persistentVolumeClaimRetentionPolicy"][when] == "Delete";
    let Some(after) = after else { return policy(before, "whenDeleted") };
    let has_pod = |set: &Value| {
        let start = set["spec"]["ordinals"]["start"].as_u64().unwrap_or(0);
        let pods = start..start + set["spec"]["replicas"].as_u64().unwrap_or(1);
        ordinal(set, claim).is_some_and(|ordinal| pods.contains(&ordinal))
    };
    policy(after, "whenScaled") && has_pod(before) && !has_pod(after)
}

/// A set's claims are named `<template>-<set>-<ordinal>`.
fn ordinal(set: &Value, claim: &Value) -> Option<u64> {
    let namespace = &set["metadata"]["namespace"];
    if !namespace.is_null() && *namespace != claim["metadata"]["namespace"] {
        return None;
    }
    let (prefix, ordinal) = claim["metadata"]["name"].as_str()?.rsplit_once('-')?;
    let template = prefix.strip_suffix(set["metadata"]["name"].as_str()?)?.strip_suffix('-')?;
    let templates = set["spec"]["volumeClaimTemplates"].as_array()?;
    templates.iter().any(|known| known["metadata"]["name"] == template).then(|| ordinal.parse().ok())?
}
