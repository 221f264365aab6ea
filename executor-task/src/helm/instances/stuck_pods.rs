//! Replaces StatefulSet pods that are stuck on an outdated revision.
//!
//! A rolling update waits for a pod to become Ready before it replaces that pod, so neither a rollback nor a fixed version
//! reaches a pod that never starts. Kubernetes documents deleting the pod as the remedy ("forced rollback").

use std::collections::BTreeSet;

use plumbline_formats::releases::is_observed;
use serde_json::Value;

use super::{Attempt, is_terminating, name, owner_references};
use crate::error::StepError;

/// Watches the pods of the release's StatefulSets during one operation.
pub(super) struct StuckPods<'a> {
    attempt: Attempt<'a>,
    /// The pods that were not Ready at the first check.
    unready_at_start: Option<BTreeSet<String>>,
    /// Pod names with the generation of their set. The controller may recreate a pod on the old revision, and that
    /// pod must get time to start.
    replaced: BTreeSet<(String, Option<i64>)>,
}

impl<'a> StuckPods<'a> {
    pub(super) fn new(attempt: Attempt<'a>) -> Self {
        Self { attempt, unready_at_start: None, replaced: BTreeSet::new() }
    }

    /// Deletes the pods that are stuck now, and returns how many it has deleted so far. A failure is only logged: the
    /// upgrade may not need this.
    pub(super) async fn replace(&mut self) -> usize {
        if let Err(error) = self.try_replace().await {
            tracing::warn!(%error, "failed to replace stuck pods");
        }
        self.replaced.len()
    }

    async fn try_replace(&mut self) -> Result<(), StepError> {
        let attempt = self.attempt;
        let target = attempt.target("v1", "Pod");
        let sets = attempt.stateful_sets().await?;
        let mut unready: Vec<(&Value, Value)> = Vec::new();
        for set in &sets {
            let pods = attempt.api.list(target, &selector(set)).await?;
            unready.extend(pods.into_iter().filter(|pod| !is_ready(pod)).map(|pod| (set, pod)));
        }
        let at_start = self
            .unready_at_start
            .get_or_insert_with(|| unready.iter().map(|(_, pod)| name(pod).to_owned()).collect());
        for (set, pod) in &unready {
            let key = (name(pod).to_owned(), set["metadata"]["generation"].as_i64());
            if is_stuck(set, pod, at_start.contains(name(pod))) && !self.replaced.contains(&key) {
                tracing::info!(pod = name(pod), "deleting a pod that is stuck on an outdated revision");
                attempt.api.delete(target, name(pod)).await?;
                self.replaced.insert(key);
            }
        }
        Ok(())
    }
}

/// Selects at least the set's pods.
fn selector(set: &Value) -> String {
    let labels = set["spec"]["selector"]["matchLabels"].as_object().into_iter().flatten();
    let labels: Vec<String> =
        labels.map(|(key, value)| format!("{key}={}", value.as_str().unwrap_or_default())).collect();
    labels.join(",")
}

fn is_ready(pod: &Value) -> bool {
    let mut conditions = pod["status"]["conditions"].as_array().into_iter().flatten();
    conditions.any(|condition| condition["type"] == "Ready" && condition["status"] == "True")
}

/// Whether a pod that is not Ready blocks the rolling update of `set`.
fn is_stuck(set: &Value, pod: &Value, was_unready_at_start: bool) -> bool {
    let (spec, status) = (&set["spec"], &set["status"]);
    let revision = &pod["metadata"]["labels"]["controller-revision-hash"];
    let first_updated = spec["ordinals"]["start"].as_i64().unwrap_or(0)
        + spec["updateStrategy"]["rollingUpdate"]["partition"].as_i64().unwrap_or(0);
    let ordinal = name(pod).rsplit('-').next().and_then(|ordinal| ordinal.parse::<i64>().ok());
    let is_rolled = spec["updateStrategy"]["type"] == "RollingUpdate"
        && ordinal.is_some_and(|ordinal| ordinal >= first_updated)
        && owner_references(pod).iter().any(|owner| owner["uid"] == set["metadata"]["uid"]);
    let is_outdated = is_observed(set) && *revision != status["updateRevision"];
    // A pod of the last good revision may fail its probe while a peer restarts. Deleting it would spread a bad version.
    let may_recover = *revision == status["currentRevision"] && !was_unready_at_start;
    is_rolled && is_outdated && !may_recover && !is_terminating(pod)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_pod_that_blocks_a_rolling_update_is_stuck() {
        let set = json!({
            "metadata": { "uid": "u", "generation": 3 },
            "spec": { "updateStrategy": { "type": "RollingUpdate", "rollingUpdate": { "partition": 0 } } },
            "status": { "observedGeneration": 3, "currentRevision": "old", "updateRevision": "new" },
        });
        let pod = |revision: &str| {
            let labels = json!({ "controller-revision-hash": revision });
            json!({ "metadata": { "name": "db-1", "labels": labels, "ownerReferences": [{ "uid": "u" }] } })
        };
        assert!(is_stuck(&set, &pod("failed"), false) && is_stuck(&set, &pod("old"), true));
        assert!(!is_stuck(&set, &pod("new"), true) && !is_stuck(&set, &pod("old"), false));
        for (pointer, value) in [
            ("/metadata/uid", json!("another")),
            ("/metadata/generation", json!(4)),
            ("/spec/updateStrategy/type", json!("OnDelete")),
            ("/spec/updateStrategy/rollingUpdate/partition", json!(2)),
        ] {
            let mut set = set.clone();
            *set.pointer_mut(pointer).unwrap() = value;
            assert!(!is_stuck(&set, &pod("failed"), true), "{pointer}");
        }
    }
}
