//! Changes outside of Helm that are no drift: autoscaled replicas, expired Jobs and ignored fields.
//!
//! The plan's changes stay as they are, because the apply still reverts them. A change of the chart is never tolerated.

use std::collections::BTreeSet;

use serde_json::Value;

use super::changes::attribute_changes;
use super::generated::is_generated;
use super::ignored::IgnoredField;
use super::manifest::Manifest;
use super::model::{Action, Fact, ObjectChange, ReleasePlan};
use super::objects::ObjectKey;
use super::secrets::settled;

const TOLERATED: &str = "tolerated ";
const REPLICAS: &str = "spec.replicas";
const EXPIRED: &str = "the Job expired by its ttlSecondsAfterFinished; the apply runs it again";
const AUTOSCALED: &str =
    "an autoscaler changed the replicas; the apply resets them, unless the chart omits them";
const IGNORED: &str = "ignore_drift lists the changed fields; the apply reverts them";

impl ReleasePlan {
    /// The namespaces in which the apply would revert a replica count.
    pub fn rescaled_namespaces(&self) -> BTreeSet<&str> {
        let rescaled = self.changes.iter().filter(|change| change.reverted().contains(REPLICAS));
        rescaled.filter_map(|change| change.key.namespace.as_deref()).collect()
    }

    /// Adds a fact for each object of which the apply reverts only tolerated changes. `manifests` are the last and the
    /// wanted one. `autoscalers` are live objects; those of other kinds are skipped.
    pub fn tolerate(&mut self, manifests: [&Manifest; 2], autoscalers: &[&Value], ignored: &[IgnoredField]) {
        let reason = |change: &ObjectChange| {
            let (key, given) = (&change.key, change.given.as_ref()?);
            if change.before.is_none() {
                return can_expire(key, given).then(|| EXPIRED.to_owned());
            }
            let [last, next] =
                manifests.map(|manifest| manifest.resources().find(|object| object.key == *key).map(settled));
            let in_chart = attribute_changes(last.as_ref(), next.as_ref());
            let mut reasons = BTreeSet::new();
            for path in change.reverted() {
                if in_chart.iter().any(|field| field.path == path) {
                    return None;
                } else if is_autoscaled(change, &path, autoscalers) {
                    reasons.insert(AUTOSCALED);
                } else if ignored.iter().any(|field| field.covers(key, &path)) {
                    reasons.insert(IGNORED);
                } else {
                    return None;
                }
            }
            (!reasons.is_empty()).then(|| Vec::from_iter(reasons).join("; "))
        };
        self.facts.extend(self.changes.iter().filter_map(|change| {
            let text = Some(reason(change)?);
            Some(Fact { name: format!("{TOLERATED}{}", change.key), before: text.clone(), after: text })
        }));
    }

    /// Whether what happened to the object outside of Helm is tolerated.
    pub(super) fn is_tolerated(&self, change: &ObjectChange) -> bool {
        change.given.is_some() && {
            let name = format!("{TOLERATED}{}", change.key);
            self.facts.iter().any(|fact| fact.name == name)
        }
    }

    /// Whether the apply only reverts tolerated changes of the object, and generates values again.
    pub(super) fn only_reverts_tolerated(&self, change: &ObjectChange) -> bool {
        self.is_tolerated(change) && {
            let (reverted, before) = (change.reverted(), change.before.as_ref().or(change.given.as_ref()));
            (attribute_changes(before, change.after.as_ref()).iter())
                .all(|field| reverted.contains(&field.path) || is_generated(field.after, field.before))
        }
    }
}

impl ObjectChange {
    /// The paths that were changed outside of Helm and that the apply changes, other than by generating a value.
    pub(super) fn reverted(&self) -> BTreeSet<String> {
        if self.action != Action::Update || self.given.is_none() {
            return BTreeSet::new();
        }
        let outside = attribute_changes(self.given.as_ref(), self.before.as_ref());
        let planned = attribute_changes(self.before.as_ref(), self.after.as_ref()).into_iter();
        planned
            .filter(|field| !is_generated(field.after, field.before))
            .map(|field| field.path)
            .filter(|path| outside.iter().any(|field| field.path == *path))
            .collect()
    }
}

/// Whether the path is a replica count that one of the autoscalers manages.
pub(super) fn is_autoscaled(change: &ObjectChange, path: &str, autoscalers: &[&Value]) -> bool {
    let live = change.before.as_ref().filter(|_| path == REPLICAS);
    live.is_some_and(|live| autoscalers.iter().any(|one| scales(one, &change.key, live)))
}

/// A deleted Job leaves no trace of its result, so its manifest decides.
fn can_expire(key: &ObjectKey, job: &Value) -> bool {
    (key.group.as_str(), key.kind.as_str()) == ("batch", "Job")
        && job["spec"]["ttlSecondsAfterFinished"].is_number()
        && job["spec"]["suspend"] != true
}

/// Whether an autoscaler manages the replicas of a workload. Scaling it to 0 by hand turns most autoscalers off.
fn scales(autoscaler: &Value, key: &ObjectKey, workload: &Value) -> bool {
    let spec = &autoscaler["spec"];
    let can_stop = match autoscaler["kind"].as_str() {
        Some("HorizontalPodAutoscaler") => spec["minReplicas"] == 0,
        Some("ScaledObject") => {
            spec["minReplicaCount"].as_u64().unwrap_or(0) == 0
                || spec["idleReplicaCount"] == 0
                || autoscaler["metadata"]["annotations"]["autoscaling.keda.sh/paused-replicas"] == "0"
        }
        _ => return false,
    };
    let target = &spec["scaleTargetRef"];
    autoscaler["metadata"]["namespace"].as_str() == key.namespace.as_deref()
        && target["name"] == key.name
        && target["kind"].as_str().unwrap_or("Deployment") == key.kind
        && (can_stop || workload["spec"]["replicas"] != 0)
}
