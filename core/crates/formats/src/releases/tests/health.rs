use serde_json::{Value, json};

use crate::protocol::instance_checks::Health;
use crate::releases::{availability, failure, unready};

fn judged(kind: &str, spec: &Value, status: &Value) -> String {
    let object =
        json!({ "kind": kind, "metadata": { "name": "x", "generation": 2 }, "spec": spec, "status": status });
    let health = match availability(kind, &object) {
        Health::Unknown => "unknown",
        Health::Healthy => "healthy",
        Health::Down(_) => "down",
    };
    let progress = failure(&object).map(|_| "failed").or_else(|| unready(&[object]).map(|_| "waiting"));
    format!("{} {health}", progress.unwrap_or("ready"))
}

#[test]
fn conditions_count_unless_they_describe_an_earlier_generation() {
    for (kind, condition, status, generation, expected) in [
        ("Database", "Ready", "True", 2, "ready healthy"),
        ("Database", "Ready", "True", 1, "waiting healthy"),
        ("Database", "Ready", "False", 2, "waiting down"),
        ("Database", "Reconciling", "True", 2, "waiting unknown"),
        ("Database", "Stalled", "True", 2, "failed down"),
        ("Database", "Stalled", "True", 1, "waiting unknown"),
        ("Database", "Other", "False", 2, "ready unknown"),
        ("Job", "Complete", "True", 2, "ready unknown"),
        ("Job", "Failed", "True", 2, "failed down"),
        ("Job", "Failed", "False", 2, "waiting unknown"),
    ] {
        let status = json!({ "conditions": [{ "type": condition, "status": status, "observedGeneration": generation }] });
        assert_eq!(judged(kind, &json!({}), &status), expected, "{kind} {status}");
    }
}

#[test]
fn a_rollout_is_awaited_unless_the_spec_holds_it_back() {
    let status = json!({ "observedGeneration": 2, "replicas": 2, "readyReplicas": 2, "updatedReplicas": 1 });
    for (kind, spec, expected) in [
        ("Deployment", json!({}), "waiting healthy"),
        ("Deployment", json!({ "paused": true }), "ready healthy"),
        ("StatefulSet", json!({ "updateStrategy": { "type": "OnDelete" } }), "ready healthy"),
        (
            "StatefulSet",
            json!({ "updateStrategy": { "rollingUpdate": { "partition": 1 } } }),
            "ready healthy",
        ),
    ] {
        assert_eq!(judged(kind, &spec, &status), expected, "{spec}");
    }
    let late = json!({ "conditions": [{ "type": "Progressing", "status": "False", "reason": "ProgressDeadlineExceeded" }] });
    assert_eq!(judged("Deployment", &json!({}), &late), "failed down");
}
