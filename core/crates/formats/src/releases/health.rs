//! Whether the objects of a release are ready, from their live status.
//!
//! [`unready`] follows the conventions of Kubernetes' kstatus and decides whether an operation succeeded. [`availability`]
//! is lenient, so that a rollout or one restarting pod does not count as an outage.

use serde_json::Value;

use super::fields::{condition, explanation, name, text};
use super::model::{ObjectChange, ReleasePlan};
use super::objects::ObjectKey;
use super::settings::ReleaseName;
use crate::protocol::instance_checks::Health;

const UNOBSERVED: &str = "its controller has not observed the latest generation";
/// An operator's message can be as long as a log.
const EXPLANATION_CHARS_MAX: usize = 300;

/// Whether a workload, a Job or a custom resource serves.
pub fn availability(kind: &str, object: &Value) -> Health {
    let is_down = |why| Health::Down(format!("{kind} {}: {why}", name(object)));
    match built_in(kind, object) {
        "Deployment" | "StatefulSet" | "DaemonSet" => {
            down(kind, object).map_or(Health::Healthy, Health::Down)
        }
        "Job" => why_failed(kind, object).map_or(Health::Unknown, is_down),
        // The cluster scan does not list pods.
        "Pod" => Health::Unknown,
        _ if condition(object, "Ready", "True").is_some() => Health::Healthy,
        _ => described(object, "Ready", "False")
            .or_else(|| why_failed(kind, object))
            .map_or(Health::Unknown, is_down),
    }
}

/// Why an object will not become ready by waiting.
pub fn failure(object: &Value) -> Option<String> {
    let kind = text(&object["kind"]);
    why_failed(kind, object).map(|why| format!("{kind} {}: {why}", name(object)))
}

impl ObjectKey {
    /// Whether its status can tell that it is not ready.
    pub fn reports_readiness(&self) -> bool {
        self.group == "apps" || self.only_runs() || self.is_custom()
    }
}

/// The first object that is not fully ready, and why. `None`: all are.
pub fn unready(objects: &[Value]) -> Option<String> {
    objects.iter().find_map(|object| {
        let kind = object["kind"].as_str().unwrap_or_default();
        why_unready(kind, object).map(|why| format!("{kind} {}: {why}", name(object)))
    })
}

/// Why a workload is down: it wants pods and none is ready. The items of a Kubernetes list do not include their `kind`.
pub fn down(kind: &str, workload: &Value) -> Option<String> {
    let (wanted, ready) = pod_counts(kind, workload)?;
    (wanted > 0 && ready == 0).then(|| format!("{kind} {}: 0 of {wanted} pods are ready", name(workload)))
}

/// Whether a rendered or live object is a workload that is not scaled to 0.
pub fn wants_pods(kind: &str, workload: &Value) -> bool {
    pod_counts(kind, workload).is_some() && workload["spec"]["replicas"] != 0
}

/// The release that manages a live object, according to Helm's ownership annotations.
pub fn release_of(object: &Value) -> Option<ReleaseName> {
    let annotation = |key: &str| object["metadata"]["annotations"][key].as_str().map(str::to_owned);
    Some(ReleaseName {
        namespace: annotation("meta.helm.sh/release-namespace")?,
        name: annotation("meta.helm.sh/release-name")?,
    })
}

/// Whether the controller has seen the object's latest spec. Until then, the status describes the previous one.
pub fn is_observed(object: &Value) -> bool {
    number(&object["status"]["observedGeneration"]) >= number(&object["metadata"]["generation"])
}

pub(super) fn why_unready(kind: &str, object: &Value) -> Option<String> {
    let status = &object["status"];
    why_failed(kind, object).or_else(|| match built_in(kind, object) {
        "Deployment" | "StatefulSet" | "DaemonSet" => why_rolling(kind, object),
        "Job" if condition(object, "Complete", "True").is_some() || object["spec"]["suspend"] == true => None,
        "Job" if number(&status["failed"]) > 0 => Some(format!("{} pods failed", status["failed"])),
        "Job" => Some("not finished".into()),
        "Pod" if status["phase"] == "Succeeded" => None,
        "Pod" => condition(object, "Ready", "True").is_none().then(|| "not ready".into()),
        _ if is_stale(object, condition(object, "Ready", "True")) => Some(UNOBSERVED.into()),
        _ => [("Reconciling", "True"), ("Ready", "False"), ("Ready", "Unknown"), ("Stalled", "True")]
            .into_iter()
            .find_map(|(kind, status)| described(object, kind, status)),
    })
}

fn why_failed(kind: &str, object: &Value) -> Option<String> {
    let (kind, status) = match built_in(kind, object) {
        "Pod" => return (object["status"]["phase"] == "Failed").then(|| "failed".into()),
        "Job" => ("Failed", "True"),
        "Deployment"
            if condition(object, "Progressing", "False")?["reason"] == "ProgressDeadlineExceeded" =>
        {
            ("Progressing", "False")
        }
        _ => ("Stalled", "True"),
    };
    described(object, kind, status).filter(|_| !is_stale(object, condition(object, kind, status)))
}

fn why_rolling(kind: &str, workload: &Value) -> Option<String> {
    let spec = &workload["spec"];
    let (wanted, ready) = pod_counts(kind, workload)?;
    if !is_observed(workload) {
        return Some(UNOBSERVED.into());
    }
    if ready < wanted {
        return Some(format!("{ready} of {wanted} pods are ready"));
    }
    let (all, updated) = update_counts(kind, workload, wanted);
    let strategy = &spec["updateStrategy"];
    let is_manual = spec["paused"] == true || strategy["type"] == "OnDelete";
    let is_behind = updated + number(&strategy["rollingUpdate"]["partition"]) < all;
    (is_behind && !is_manual).then(|| format!("{updated} of {all} pods are updated"))
}

/// All pods of a workload, and those that have its current template.
fn update_counts(kind: &str, workload: &Value, wanted: i64) -> (i64, i64) {
    let status = &workload["status"];
    match kind {
        "DaemonSet" => (wanted, number(&status["updatedNumberScheduled"])),
        _ => (number(&status["replicas"]), number(&status["updatedReplicas"])),
    }
}

/// Why the controller of a workload does not replace all pods, and what a user must do.
fn manual_update(workload: &Value) -> Option<&'static str> {
    let (spec, strategy) = (&workload["spec"], &workload["spec"]["updateStrategy"]);
    if strategy["type"] == "OnDelete" {
        Some("its update strategy is OnDelete; delete them one at a time with kubectl")
    } else if number(&strategy["rollingUpdate"]["partition"]) > 0 {
        Some("its rolling update has a partition; lower it in the chart's values")
    } else {
        (spec["paused"] == true).then_some("it is paused; run `kubectl rollout resume`")
    }
}

/// The pods of a live workload that keep an earlier template until a user acts.
pub(super) fn outdated(kind: &str, workload: &Value) -> Option<String> {
    let why = manual_update(workload)?;
    let (all, updated) = update_counts(kind, workload, pod_counts(kind, workload)?.0);
    let (namespace, name) = (text(&workload["metadata"]["namespace"]), name(workload));
    (updated < all).then(|| {
        format!(
            "{kind} {namespace}/{name}: {} of {all} pods have an earlier template, because {why}",
            all - updated
        )
    })
}

/// Why a workload that is not [`down`] lacks pods.
pub(super) fn degraded(kind: &str, workload: &Value) -> Option<String> {
    let (wanted, ready) = pod_counts(kind, workload)?;
    (0 < ready && ready < wanted)
        .then(|| format!("{kind} {}: {ready} of {wanted} pods are ready", name(workload)))
}

impl ReleasePlan {
    /// One sentence for each workload whose pods will not run what the apply installs.
    pub fn unreplaced_pods(&self, live: &[Value]) -> Vec<String> {
        let sentence = |change: &ObjectChange| {
            let (key, (before, after)) = (&change.key, change.before.as_ref().zip(change.after.as_ref())?);
            let why =
                manual_update(after).filter(|_| key.group == "apps" && after["spec"]["replicas"] != 0)?;
            if before["spec"]["template"] != after["spec"]["template"] {
                return Some(format!("{key}: its pods keep the earlier template, because {why}"));
            }
            outdated(&key.kind, live.iter().find(|object| ObjectKey::of(object, "").as_ref() == Some(key))?)
        };
        self.changes.iter().filter_map(sentence).collect()
    }
}

/// Whether the status, or one condition, states that it describes an earlier spec.
fn is_stale(object: &Value, condition: Option<&Value>) -> bool {
    let observed =
        condition.into_iter().chain([&object["status"]]).filter_map(|one| one["observedGeneration"].as_i64());
    observed.max().is_some_and(|observed| observed < number(&object["metadata"]["generation"]))
}

fn described(object: &Value, kind: &str, status: &str) -> Option<String> {
    let why =
        explanation(condition(object, kind, status)?).map(|why| format!(" ({why:.EXPLANATION_CHARS_MAX$})"));
    Some(format!("{kind}={status}{}", why.unwrap_or_default()))
}

/// Empty for a custom resource, which may share its name with a built-in kind.
fn built_in<'a>(kind: &'a str, object: &Value) -> &'a str {
    if text(&object["apiVersion"]).contains('.') { "" } else { kind }
}

/// The wanted and the ready pods of a workload.
pub(super) fn pod_counts(kind: &str, object: &Value) -> Option<(i64, i64)> {
    let (spec, status) = (&object["spec"], &object["status"]);
    match kind {
        "Deployment" | "StatefulSet" => {
            Some((spec["replicas"].as_i64().unwrap_or(1), number(&status["readyReplicas"])))
        }
        "DaemonSet" => Some((number(&status["desiredNumberScheduled"]), number(&status["numberReady"]))),
        _ => None,
    }
}

fn number(value: &Value) -> i64 {
    value.as_i64().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn pods_and_jobs_are_counted_and_what_was_not_looked_at_is_not_ready() {
        let object = |kind: &str, spec: Value, status: Value| json!({ "kind": kind, "metadata": { "name": "web", "generation": 2 }, "spec": spec, "status": status });
        let seen = |ready: i64| json!({ "observedGeneration": 2, "readyReplicas": ready });
        for (object, why) in [
            (object("Deployment", json!({ "replicas": 2 }), seen(2)), None),
            (object("Deployment", json!({ "replicas": 0 }), json!({ "observedGeneration": 2 })), None),
            (object("StatefulSet", json!({}), seen(0)), Some("StatefulSet web: 0 of 1 pods are ready")),
            (
                object("Deployment", json!({}), json!({ "observedGeneration": 1, "readyReplicas": 1 })),
                Some("Deployment web: its controller has not observed the latest generation"),
            ),
            (object("Job", json!({}), json!({ "failed": 3 })), Some("Job web: 3 pods failed")),
            (object("Service", json!({}), json!({})), None),
        ] {
            assert_eq!(unready(&[object]).as_deref(), why);
        }
    }

    #[test]
    fn a_workload_is_down_only_if_it_wants_pods_and_has_none_ready() {
        let set = |wanted: i64, ready: i64| {
            let (spec, status) = (json!({ "replicas": wanted }), json!({ "readyReplicas": ready }));
            down("StatefulSet", &json!({ "metadata": { "name": "db" }, "spec": spec, "status": status }))
        };
        assert_eq!(set(3, 0).as_deref(), Some("StatefulSet db: 0 of 3 pods are ready"));
        assert_eq!([set(3, 1), set(0, 0)], [None, None]);
        let wants = |kind: &str, spec: Value| wants_pods(kind, &json!({ "spec": spec }));
        assert!(wants("Deployment", json!({})) && wants("DaemonSet", json!({})));
        assert!(!wants("Deployment", json!({ "replicas": 0 })) && !wants("Service", json!({})));
    }
}
