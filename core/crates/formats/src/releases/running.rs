//! What a release runs, and how that differs from what an operation left. Executors and the cluster scan read it alike.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::additions::has_edited_pod_spec;
pub use super::edited_pods::PodMeta;
use super::fields::{list, name, text};
use super::health::{degraded, outdated, pod_counts};
use super::manifest::Manifest;
use crate::digest::Sha256Digest;

/// A release at one time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Running {
    /// Its newest Helm revision.
    pub revision: u32,
    /// Known only to the operation that installed it.
    pub package: Option<ChartPackage>,
    /// By `Kind namespace/name`.
    workloads: BTreeMap<String, Workload>,
    /// Whether the autoscalers could not be listed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    may_be_autoscaled: bool,
}

/// The workloads that HorizontalPodAutoscalers scale.
#[derive(Debug, Default)]
pub struct Autoscaled {
    targets: BTreeSet<String>,
    /// Whether all autoscalers could be listed.
    pub is_complete: bool,
}

impl Autoscaled {
    /// Adds the target of a live autoscaler.
    pub fn add(&mut self, autoscaler: &Value) {
        let (target, namespace) =
            (&autoscaler["spec"]["scaleTargetRef"], &autoscaler["metadata"]["namespace"]);
        self.targets.insert(key(text(&target["kind"]), text(namespace), text(&target["name"])));
    }
}

/// A pod with an edited image, for each workload that has one.
#[derive(Debug, Default)]
pub struct EditedPods(BTreeMap<String, String>);

impl EditedPods {
    /// Adds a live pod, if it was edited.
    pub fn add(&mut self, pod: &PodMeta) {
        self.0.extend(
            pod.edited_workload().map(|(kind, name)| (key(kind, &pod.namespace, name), pod.name.clone())),
        );
    }
}

/// The content of a chart version.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChartPackage {
    /// Name and version, as `helm history` shows them.
    pub name: String,
    /// Of its files.
    pub digest: Sha256Digest,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Workload {
    images: Vec<String>,
    /// Without the template's metadata, which `kubectl rollout restart` changes.
    pod_spec: Sha256Digest,
    /// `None` if something other than the chart decides it.
    replicas: Option<i64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    outdated: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    degraded: Option<String>,
}

/// Each is the first of its kind, as text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Differences {
    /// Pods that keep an earlier template until a user replaces them.
    pub outdated: Option<String>,
    /// A change that no operation made.
    pub changed: Option<String>,
    /// A workload with some, but not all, of its pods ready.
    pub degraded: Option<String>,
}

impl Running {
    /// Adds a live object, if it is a workload. The items of a Kubernetes list do not include their `kind`.
    pub fn add(&mut self, kind: &str, object: &Value) {
        if !is_workload(kind, object) {
            return;
        }
        let workload = Workload {
            images: images(object),
            pod_spec: pod_spec(object),
            replicas: object["spec"]["replicas"].as_i64(),
            outdated: outdated(kind, object),
            degraded: degraded(kind, object),
        };
        self.workloads.insert(key_of(kind, object), workload);
    }

    /// Leaves the replicas of autoscaled workloads out of the comparison.
    pub fn ignore_autoscaled(&mut self, autoscaled: &Autoscaled) {
        self.may_be_autoscaled = !autoscaled.is_complete;
        let scaled = self.workloads.iter_mut().filter(|(key, _)| autoscaled.targets.contains(*key));
        scaled.for_each(|(_, one)| one.replicas = None);
    }

    /// Counts an edited pod as outdated, because only its replacement restores it.
    pub fn add_edited(&mut self, pods: &EditedPods) {
        for (key, workload) in &mut self.workloads {
            let edited = pods.0.get(key).map(|pod| {
                format!("{key}: the image of the pod {pod} was edited; delete that pod with kubectl")
            });
            workload.outdated = workload.outdated.take().or(edited);
        }
    }

    /// Leaves out the replicas that the chart does not set, because no upgrade would reset them.
    pub fn ignore_unset_replicas(&mut self, manifest: &Manifest) {
        self.edit(manifest, |_, workload, body| {
            workload.replicas = workload.replicas.filter(|_| body["spec"]["replicas"].is_number());
        });
    }

    /// What an operation left, for an instance that has no record of it. `live` has the objects of `self`.
    pub fn as_declared(&self, revision: u32, manifest: &Manifest, live: &[Value]) -> Self {
        let mut declared = Self { revision, ..self.clone() };
        declared.edit(manifest, |key, workload, body| {
            (workload.images, workload.replicas) = (images(body), body["spec"]["replicas"].as_i64());
            if live.iter().any(|one| key_of(text(&one["kind"]), one) == key && has_edited_pod_spec(one, body))
            {
                workload.pod_spec = pod_spec(body);
            }
        });
        declared
    }

    /// Without `left`, no change is found.
    pub fn compare(&self, left: Option<&Self>) -> Differences {
        Differences {
            outdated: self.workloads.values().find_map(|one| one.outdated.clone()),
            changed: left.and_then(|left| self.change_since(left)),
            degraded: self.workloads.values().find_map(|one| one.degraded.clone()),
        }
    }

    fn change_since(&self, left: &Self) -> Option<String> {
        if self.revision != left.revision {
            let (now, then) = (self.revision, left.revision);
            return Some(format!("Helm has revision {now}, but Plumbline installed revision {then}"));
        }
        left.workloads.iter().find_map(|(key, then)| {
            let Some(now) = self.workloads.get(key) else {
                return Some(format!("{key} was deleted, or has lost Helm's label"));
            };
            if now.images != then.images {
                return Some(format!("{key} has {}, not {}", now.images.join(", "), then.images.join(", ")));
            }
            match now.replicas.zip(then.replicas).filter(|(now, then)| now != then) {
                Some((now, then)) if self.may_be_autoscaled => Some(format!(
                    "{key} was scaled from {then} to {now}, or has an autoscaler that the cluster's credentials cannot list"
                )),
                Some((now, then)) => Some(format!("{key} was scaled from {then} to {now}")),
                None => (now.pod_spec != then.pod_spec).then(|| format!("the pod spec of {key} was edited")),
            }
        })
    }

    fn edit(&mut self, manifest: &Manifest, edit: impl Fn(&str, &mut Workload, &Value)) {
        for object in manifest.resources() {
            let key =
                key(&object.key.kind, object.key.namespace.as_deref().unwrap_or_default(), &object.key.name);
            if let Some(workload) = self.workloads.get_mut(&key) {
                edit(&key, workload, &object.body);
            }
        }
    }
}

/// Whether an object is a Deployment, a StatefulSet or a DaemonSet.
pub fn is_workload(kind: &str, object: &Value) -> bool {
    pod_counts(kind, object).is_some() && !text(&object["apiVersion"]).contains('.')
}

fn key_of(kind: &str, live: &Value) -> String {
    key(kind, text(&live["metadata"]["namespace"]), name(live))
}

fn pod_spec(workload: &Value) -> Sha256Digest {
    Sha256Digest::of(workload["spec"]["template"]["spec"].to_string().as_bytes())
}

fn key(kind: &str, namespace: &str, name: &str) -> String {
    format!("{kind} {namespace}/{name}")
}

fn images(workload: &Value) -> Vec<String> {
    let containers = list(&workload["spec"]["template"]["spec"]["containers"]);
    containers.map(|container| text(&container["image"]).to_owned()).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn running(edits: &[(&str, Value)]) -> Running {
        let mut set = json!({
            "metadata": { "namespace": "shop", "name": "db", "generation": 1 },
            "spec": {
                "replicas": 3, "updateStrategy": { "type": "OnDelete" }, "selector": { "matchLabels": { "app": "db" } },
                "template": { "metadata": {}, "spec": { "containers": [{ "image": "db:1", "args": [] }] } },
            },
            "status": { "observedGeneration": 1, "replicas": 3, "readyReplicas": 3, "updatedReplicas": 3 },
        });
        for (pointer, value) in edits {
            *set.pointer_mut(pointer).unwrap() = value.clone();
        }
        let mut running = Running { revision: 2, ..Running::default() };
        running.add("StatefulSet", &set);
        running
    }

    #[test]
    fn a_pod_is_outdated_only_if_its_creator_has_lost_its_image() {
        let manager = |fields: Value| json!({ "fieldsV1": { "f:spec": { "f:containers": { r#"k:{"name":"db"}"#: fields } } } });
        let (both, name, image) =
            (json!({ "f:name": {}, "f:image": {} }), json!({ "f:name": {} }), json!({ "f:image": {} }));
        for (owner, managers, is_outdated) in [
            ("db", vec![manager(both.clone()), json!({ "fieldsV1": { "f:status": {} } })], false),
            ("db", vec![manager(name.clone()), manager(image.clone())], true),
            ("db", vec![manager(name.clone()), manager(both)], true),
            ("other", vec![manager(name), manager(image)], false),
        ] {
            let owners = json!([{ "kind": "StatefulSet", "name": owner }]);
            let pod = json!({ "namespace": "shop", "name": "db-0", "ownerReferences": owners, "managedFields": managers });
            let (mut edited, mut now) = (EditedPods::default(), running(&[]));
            edited.add(&serde_json::from_value(pod.clone()).unwrap());
            now.add_edited(&edited);
            assert_eq!(
                now.compare(None).outdated.is_some_and(|text| text.contains("pod db-0")),
                is_outdated,
                "{pod}"
            );
        }
    }

    #[test]
    fn each_difference_is_named_and_a_restart_is_none() {
        let left = running(&[]);
        let found = |now: Running| {
            let Differences { outdated, changed, degraded } = now.compare(Some(&left));
            Vec::from_iter([outdated, changed, degraded].into_iter().flatten()).join("; ")
        };
        let container = "/spec/template/spec/containers/0";
        for (pointer, value, expected) in [
            ("/spec/template/metadata", json!({ "annotations": { "restartedAt": "now" } }), ""),
            (&format!("{container}/image"), json!("db:2"), "StatefulSet shop/db has db:2, not db:1"),
            (&format!("{container}/args"), json!(["-v"]), "the pod spec of StatefulSet shop/db was edited"),
            ("/spec/replicas", json!(2), "StatefulSet shop/db was scaled from 3 to 2"),
            ("/status/readyReplicas", json!(1), "StatefulSet db: 1 of 3 pods are ready"),
            (
                "/status/updatedReplicas",
                json!(1),
                "StatefulSet shop/db: 2 of 3 pods have an earlier template, because its update strategy is OnDelete; \
                 delete them one at a time with kubectl",
            ),
        ] {
            assert_eq!(found(running(&[(pointer, value)])), expected);
        }
        assert!(found(Running { revision: 3, ..running(&[]) }).starts_with("Helm has revision 3"));

        let mut scaled = running(&[("/spec/replicas", json!(2))]);
        let target = json!({ "kind": "StatefulSet", "name": "db" });
        let autoscaler = json!({ "metadata": { "namespace": "shop" }, "spec": { "scaleTargetRef": target } });
        let mut autoscaled = Autoscaled::default();
        scaled.ignore_autoscaled(&autoscaled);
        assert!(found(scaled.clone()).ends_with("credentials cannot list"));
        autoscaled.add(&autoscaler);
        scaled.ignore_autoscaled(&autoscaled);
        assert_eq!(found(scaled), "");
    }
}
