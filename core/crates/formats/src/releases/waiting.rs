//! Why an object that Helm waits for is not ready, from the live object and its pods.

use serde_json::Value;

use super::fields::{condition, explanation, list, name, text};
use super::health::why_unready;
use super::objects::{Object, Part};

/// Pods that are described for one workload.
const PODS_MAX: usize = 3;

impl Object {
    /// Whether `helm upgrade --wait` can time out on this object.
    pub fn is_awaited(&self) -> bool {
        match (&self.part, self.key.group.as_str(), self.key.kind.as_str()) {
            (Part::Hook { .. }, "batch", "Job")
            | (Part::Hook { .. }, "", "Pod")
            | (Part::Resource, "apps", "Deployment" | "StatefulSet" | "DaemonSet")
            | (Part::Resource, "", "Pod" | "PersistentVolumeClaim") => true,
            (Part::Resource, "", "Service") => self.body["spec"]["type"] == "LoadBalancer",
            _ => false,
        }
    }

    /// Why each live form of this object is not ready. `live` has the objects of its kind and the pods of its namespace.
    pub fn why_waiting(&self, live: &[Value]) -> Vec<String> {
        let is_same = |other: &&Value| {
            let field = if self.has_generated_name() { "generateName" } else { "name" };
            other["kind"] == self.key.kind && other["metadata"][field] == self.body["metadata"][field]
        };
        let describe = |object: &Value| {
            let why = why_waiting(&self.key.kind, object, live)?;
            Some(format!("{} {} ({why})", self.key.kind, name(object)))
        };
        live.iter().filter(is_same).filter_map(describe).collect()
    }
}

fn why_waiting(kind: &str, object: &Value, live: &[Value]) -> Option<String> {
    let status = &object["status"];
    let own = match kind {
        "Pod" => return pod_state(object),
        "PersistentVolumeClaim" => return (status["phase"] != "Bound").then(|| "not bound".into()),
        "Service" => {
            return status["loadBalancer"]["ingress"].is_null().then(|| "no load balancer address".into());
        }
        "Job" if ["Complete", "Failed"].iter().any(|end| condition(object, end, "True").is_some()) => {
            return None;
        }
        _ => why_unready(kind, object),
    };
    // Such as a quota that prevents new pods.
    let failure = condition(object, "ReplicaFailure", "True").and_then(explanation);
    let pods = live.iter().filter(|pod| pod["kind"] == "Pod" && is_owned_by(pod, object));
    let pods = pods.filter_map(|pod| Some(format!("pod {}: {}", name(pod), pod_state(pod)?)));
    let reasons: Vec<String> = own.into_iter().chain(failure).chain(pods.take(PODS_MAX)).collect();
    (!reasons.is_empty()).then(|| reasons.join("; "))
}

/// A Deployment owns its pods through a ReplicaSet, whose name ends with the hash of their template.
fn is_owned_by(pod: &Value, workload: &Value) -> bool {
    let hash = pod["metadata"]["labels"]["pod-template-hash"].as_str();
    let set =
        hash.filter(|_| workload["kind"] == "Deployment").map(|hash| format!("{}-{hash}", name(workload)));
    list(&pod["metadata"]["ownerReferences"]).any(|owner| match &set {
        Some(set) => owner["name"] == *set,
        None => owner["uid"] == workload["metadata"]["uid"],
    })
}

/// `None` if the pod is ready or has succeeded. A container's termination message is left out: it can be its log.
fn pod_state(pod: &Value) -> Option<String> {
    let status = &pod["status"];
    if status["phase"] == "Succeeded" || condition(pod, "Ready", "True").is_some() {
        return None;
    }
    let mut containers = list(&status["initContainerStatuses"]).chain(list(&status["containerStatuses"]));
    let container = containers.find_map(|container| {
        let state = &container["state"];
        let last_exit = [state, &container["lastState"]].into_iter().find_map(|state| {
            let ended = &state["terminated"];
            let code = ended["exitCode"].as_i64().filter(|code| *code != 0)?;
            Some(format!("exit code {code} ({})", ended["reason"].as_str().unwrap_or("Error")))
        });
        let reasons: Vec<String> = explanation(&state["waiting"]).into_iter().chain(last_exit).collect();
        let is_stuck = container["ready"] != true && !reasons.is_empty();
        is_stuck.then(|| format!("container {}: {}", text(&container["name"]), reasons.join(", ")))
    });
    let why = container.or_else(|| condition(pod, "PodScheduled", "False").and_then(explanation));
    let phase = status["phase"].as_str().unwrap_or("Pending");
    Some(format!("{phase}, {}", why.as_deref().unwrap_or("not ready")))
}
