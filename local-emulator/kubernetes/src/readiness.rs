//! What a workload's status says once its pods would have had the time to start.
//!
//! No pod runs here. A workload is ready unless its pod template asks for something else, by an annotation or by the tag of
//! an image, so that charts need not be changed:
//!
//! | annotation of the template | image tag | what happens |
//! |---|---|---|
//! | `plumbline.test/never-ready: "true"` | `never-ready` | it stays unready; a Job stays active |
//! | `plumbline.test/fails: "true"` | `fails` | its deadline passes; a Job or Pod fails |
//! | `plumbline.test/ready-images: "web:1,web:2"` | | it is ready with these images alone |

use serde_json::{Value, json};

/// How pods end up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    Ready,
    Waiting,
    Failed,
}

impl Outcome {
    /// Reads it from the template of pods, or from a pod.
    fn of(template: &Value) -> Self {
        let annotation = |name: &str| template["metadata"]["annotations"][name].as_str();
        let containers = template["spec"]["containers"].as_array().map(Vec::as_slice).unwrap_or_default();
        let images: Vec<&str> =
            containers.iter().filter_map(|container| container["image"].as_str()).collect();
        let has_tag =
            |tag: &str| images.iter().any(|image| image.rsplit_once(':').is_some_and(|(_, own)| own == tag));
        let is_listed =
            |listed: &str| images.iter().all(|image| listed.split(',').any(|one| one.trim() == *image));
        if annotation("plumbline.test/fails") == Some("true") || has_tag("fails") {
            Self::Failed
        } else if annotation("plumbline.test/never-ready") == Some("true")
            || has_tag("never-ready")
            || annotation("plumbline.test/ready-images").is_some_and(|listed| !is_listed(listed))
        {
            Self::Waiting
        } else {
            Self::Ready
        }
    }
}

/// Whether the object's status says nothing yet about the object as it is.
pub(crate) fn is_due(object: &Value) -> bool {
    match object["kind"].as_str().unwrap_or_default() {
        "Deployment" | "StatefulSet" | "DaemonSet" | "ReplicaSet" => {
            object["status"]["observedGeneration"] != object["metadata"]["generation"]
        }
        "Job" | "Pod" | "PersistentVolumeClaim" | "CustomResourceDefinition" => object["status"].is_null(),
        "Service" => object["spec"]["type"] == "LoadBalancer" && object["status"].is_null(),
        _ => false,
    }
}

/// The status that a controller would write by now.
pub(crate) fn status(object: &Value, now: &str) -> Value {
    let spec = &object["spec"];
    let outcome = Outcome::of(if object["kind"] == "Pod" { object } else { &spec["template"] });
    let generation = &object["metadata"]["generation"];
    let replicas = spec["replicas"].as_u64().unwrap_or(1);
    let ready = if outcome == Outcome::Ready { replicas } else { 0 };
    match object["kind"].as_str().unwrap_or_default() {
        "Deployment" => json!({
            "observedGeneration": generation, "replicas": replicas, "updatedReplicas": replicas,
            "readyReplicas": ready, "availableReplicas": ready, "unavailableReplicas": replicas - ready,
            "conditions": deployment_conditions(outcome, now),
        }),
        "StatefulSet" => json!({
            "observedGeneration": generation, "replicas": replicas, "updatedReplicas": replicas,
            "currentReplicas": replicas, "readyReplicas": ready, "availableReplicas": ready,
            "currentRevision": generation.to_string(), "updateRevision": generation.to_string(),
        }),
        "ReplicaSet" => json!({
            "observedGeneration": generation, "replicas": replicas, "fullyLabeledReplicas": replicas,
            "readyReplicas": ready, "availableReplicas": ready,
        }),
        "DaemonSet" => {
            let ready = u64::from(outcome == Outcome::Ready);
            json!({
                "observedGeneration": generation, "desiredNumberScheduled": 1, "currentNumberScheduled": 1,
                "updatedNumberScheduled": 1, "numberMisscheduled": 0, "numberReady": ready, "numberAvailable": ready,
                "numberUnavailable": 1 - ready,
            })
        }
        "Job" => job(outcome, &spec["completions"], now),
        "Pod" => pod(outcome, spec["restartPolicy"] != "Always", now),
        "PersistentVolumeClaim" => json!({
            "phase": "Bound", "accessModes": spec["accessModes"], "capacity": spec["resources"]["requests"],
        }),
        "Service" => json!({ "loadBalancer": { "ingress": [{ "ip": "127.0.0.1" }] } }),
        "CustomResourceDefinition" => json!({
            "acceptedNames": spec["names"],
            "storedVersions": [],
            "conditions": [
                condition("NamesAccepted", true, "NoConflicts", now),
                condition("Established", true, "InitialNamesAccepted", now),
            ],
        }),
        _ => Value::Null,
    }
}

fn condition(kind: &str, holds: bool, reason: &str, now: &str) -> Value {
    let status = if holds { "True" } else { "False" };
    json!({
        "type": kind, "status": status, "reason": reason, "message": reason,
        "lastTransitionTime": now, "lastUpdateTime": now,
    })
}

fn deployment_conditions(outcome: Outcome, now: &str) -> Value {
    let available = |holds, reason| condition("Available", holds, reason, now);
    let progressing = |holds, reason| condition("Progressing", holds, reason, now);
    match outcome {
        Outcome::Ready => {
            json!([available(true, "MinimumReplicasAvailable"), progressing(true, "NewReplicaSetAvailable")])
        }
        Outcome::Waiting => {
            json!([available(false, "MinimumReplicasUnavailable"), progressing(true, "ReplicaSetUpdated")])
        }
        Outcome::Failed => {
            json!([
                available(false, "MinimumReplicasUnavailable"),
                progressing(false, "ProgressDeadlineExceeded")
            ])
        }
    }
}

fn job(outcome: Outcome, completions: &Value, now: &str) -> Value {
    match outcome {
        Outcome::Ready => json!({
            "startTime": now, "completionTime": now, "succeeded": completions, "ready": 0,
            "conditions": [condition("Complete", true, "CompletionsReached", now)],
        }),
        Outcome::Waiting => json!({ "startTime": now, "active": 1, "ready": 0 }),
        Outcome::Failed => json!({
            "startTime": now, "failed": 1, "ready": 0,
            "conditions": [condition("Failed", true, "BackoffLimitExceeded", now)],
        }),
    }
}

fn pod(outcome: Outcome, ends: bool, now: &str) -> Value {
    let (phase, is_ready) = match outcome {
        Outcome::Ready if ends => ("Succeeded", false),
        Outcome::Ready => ("Running", true),
        Outcome::Waiting => ("Pending", false),
        Outcome::Failed => ("Failed", false),
    };
    let conditions = ["Initialized", "PodScheduled"].map(|kind| condition(kind, true, "", now));
    let of_pods = ["ContainersReady", "Ready"].map(|kind| condition(kind, is_ready, "", now));
    let conditions = [conditions, of_pods].concat();
    json!({ "phase": phase, "startTime": now, "conditions": conditions })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_template_says_by_annotation_or_tag_how_its_pods_end() {
        let template = |annotation: &str, value: &str, image: &str| json!({ "metadata": { "annotations": { annotation: value } }, "spec": { "containers": [{ "image": image }] } });
        let cases = [
            ("a", "b", "web:1", Outcome::Ready),
            ("plumbline.test/never-ready", "true", "web:1", Outcome::Waiting),
            ("plumbline.test/fails", "true", "web:1", Outcome::Failed),
            ("a", "b", "host:5000/web:never-ready", Outcome::Waiting),
            ("plumbline.test/ready-images", "web:1, web:2", "web:2", Outcome::Ready),
            ("plumbline.test/ready-images", "web:1, web:2", "web:3", Outcome::Waiting),
        ];
        for (annotation, value, image, outcome) in cases {
            assert_eq!(Outcome::of(&template(annotation, value, image)), outcome, "{annotation} {image}");
        }
    }
}
