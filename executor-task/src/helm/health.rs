//! Whether what a release has installed is ready.

use serde_json::Value;

/// The first object that is not ready, and why. `None`: all are.
pub(super) fn unready(objects: &[Value]) -> Option<String> {
    objects.iter().find_map(|object| {
        let kind = object["kind"].as_str().unwrap_or_default();
        let name = object["metadata"]["name"].as_str().unwrap_or_default();
        why_unready(kind, object).map(|why| format!("{kind} {name}: {why}"))
    })
}

fn why_unready(kind: &str, object: &Value) -> Option<String> {
    let (spec, status) = (&object["spec"], &object["status"]);
    let number = |value: &Value| value.as_i64().unwrap_or(0);
    // What the controller has not looked at yet has the numbers of what was there before.
    let is_seen = number(&status["observedGeneration"]) >= number(&object["metadata"]["generation"]);
    let (wanted, ready) = match kind {
        "Deployment" | "StatefulSet" => {
            (spec["replicas"].as_i64().unwrap_or(1), number(&status["readyReplicas"]))
        }
        "DaemonSet" => (number(&status["desiredNumberScheduled"]), number(&status["numberReady"])),
        "Job" => {
            let failed = number(&status["failed"]);
            return (failed > 0 && number(&status["succeeded"]) == 0)
                .then(|| format!("{failed} pods failed"));
        }
        _ => return None,
    };
    if !is_seen {
        return Some("its controller has not observed the latest generation".into());
    }
    (ready < wanted).then(|| format!("{ready} of {wanted} pods are ready"))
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
}
