//! Which PersistentVolumeClaims a release uses, and which of them a plan deletes or abandons.
//!
//! A claim is in use if an object of the release mounts or owns it, directly or through a chain of owner references.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::claims::{expected_claims, ordinal, ordinals, template_of};
use super::fields::{list, mentions, name, text};
use super::manifest::Manifest;
use super::model::{Action, ObjectChange, Operation, ReleasePlan};
use super::objects::{CLAIM, Object, ObjectKey};
use super::plan::comparable;

/// A claim that a release uses.
#[derive(Clone, Debug)]
pub struct ClaimUse {
    /// Identifies the claim.
    pub key: ObjectKey,
    /// The live claim.
    pub claim: Value,
    /// The strongest mount in the pod templates of the release's own workloads.
    mount: Option<Mount>,
    /// The release's objects that use it without naming it in a pod template, such as custom resources.
    indirect_users: BTreeSet<ObjectKey>,
    /// The release's objects with which the garbage collector deletes it.
    owners: BTreeSet<ObjectKey>,
}

/// A backup Job or an init container that still mounts a claim does not make up for a server that no longer does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Mount {
    Auxiliary,
    Serving,
}

impl ClaimUse {
    /// `live` has the release's objects, and the claims, pods and their owners in its namespaces.
    pub fn find(installed: &Manifest, live: &[&Value]) -> Vec<Self> {
        let by_key: BTreeMap<ObjectKey, &Value> =
            live.iter().filter_map(|&body| Some((ObjectKey::of(body, "")?, body))).collect();
        // A workload that is missing will be created again, on the same claims.
        let roots = Vec::from_iter(installed.resources().map(|object| {
            let namespace = Some(object.key.namespace.clone().unwrap_or_default());
            let live = by_key.get(&ObjectKey { namespace, ..object.key.clone() });
            (&object.key, live.copied().unwrap_or(&object.body))
        }));
        let mut children: BTreeMap<&str, Vec<&Value>> = BTreeMap::new();
        for &body in by_key.values() {
            owners(body).for_each(|owner| children.entry(text(&owner["uid"])).or_default().push(body));
        }
        let trees =
            Vec::from_iter(roots.into_iter().map(|(key, body)| (key, body, descendants(body, &children))));
        // A pod's ephemeral volume is meant to be deleted with it.
        let claims = by_key.iter().filter(|(key, claim)| key.is_claim() && !is_owned_by(claim, "Pod"));
        claims.filter_map(|(key, claim)| Self::of(key, claim, &trees)).collect()
    }

    /// The claims that a workload names, for credentials that may not list claims.
    pub fn declared_claims(workload: &Object) -> Vec<Value> {
        let (volumes, created) =
            (list(&pod_spec(&workload.body)["volumes"]), expected_claims(&workload.body));
        let named = volumes.filter_map(|volume| volume["persistentVolumeClaim"]["claimName"].as_str());
        let claim = |name| {
            let metadata = json!({ "name": name, "namespace": workload.key.namespace });
            json!({ "apiVersion": "v1", "kind": CLAIM, "metadata": metadata })
        };
        named.chain(created.iter().map(name)).map(claim).collect()
    }

    fn of(key: &ObjectKey, claim: &Value, trees: &[(&ObjectKey, &Value, Vec<&Value>)]) -> Option<Self> {
        let (mut strongest, mut indirect_users, mut owners) = (None, BTreeSet::new(), BTreeSet::new());
        let mounts = |user: &&Value| {
            user["metadata"]["namespace"] == claim["metadata"]["namespace"]
                && current_mount(user, claim).is_some()
        };
        for (root, body, descendants) in trees {
            let own = current_mount(body, claim).filter(|_| root.namespace == key.namespace);
            let is_owner = descendants.iter().any(|one| uid(one) == uid(claim));
            // A StatefulSet also owns the claims of the pods that it has scaled away.
            let is_user = (is_owner && !is_owned_by(claim, "StatefulSet")) || descendants.iter().any(mounts);
            strongest = strongest.max(own);
            indirect_users.extend((is_user && own.is_none()).then(|| (*root).clone()));
            owners.extend(is_owner.then(|| (*root).clone()));
        }
        (strongest.is_some() || !indirect_users.is_empty()).then(|| Self {
            key: key.clone(),
            claim: claim.clone(),
            mount: strongest,
            indirect_users,
            owners,
        })
    }

    /// Whether an upgrade leaves the claim in the cluster, but stops using it.
    pub fn is_abandoned_by(&self, plan: &ReleasePlan) -> bool {
        let beside = plan.changes.iter().filter(|change| change.key.namespace == self.key.namespace);
        let next = beside.clone().filter_map(|change| mount(change.after.as_ref()?, &self.claim)).max();
        // In another directory of the same volume, a database starts empty too.
        let [old, new] = [false, true].map(|is_after| {
            let bodies =
                beside.clone().filter_map(|it| if is_after { it.after.as_ref() } else { it.before.as_ref() });
            let mounts = bodies.flat_map(|body| mounts_in(body, "containers", &self.claim));
            BTreeSet::from_iter(mounts.map(|mount| text(&mount["subPath"]).trim_matches('/')))
        });
        let is_moved = !old.is_empty() && !new.is_empty() && old.is_disjoint(&new);
        // What an operator does with a changed spec is unknown, unless the spec names the claim.
        let names_claim = |body: &Value| mentions(&body["spec"], &self.claim["metadata"]["name"]);
        let lets_go = |change: &ObjectChange| {
            let was_named = change.before.as_ref().is_some_and(names_claim);
            self.indirect_users.contains(&change.key)
                && change.after.as_ref().is_none_or(|after| was_named && !names_claim(after))
        };
        plan.operation != Operation::Uninstall
            && !plan.deletes(&self.key)
            && (is_moved
                || next < self.mount
                || (next != Some(Mount::Serving) && plan.changes.iter().any(lets_go)))
    }
}

impl ReleasePlan {
    /// Adds the deletion of each claim that the garbage collector deletes with an object of the release.
    pub fn add_collected_claims(&mut self, uses: &[ClaimUse]) {
        for ClaimUse { key, claim, owners, .. } in uses {
            if !self.deletes(key) && owners.iter().any(|owner| self.deletes(owner)) {
                self.changes.retain(|change| change.key != *key);
                self.changes.push(ObjectChange {
                    key: key.clone(),
                    action: Action::Delete,
                    template: None,
                    before: Some(comparable(key, claim.clone())),
                    after: None,
                    given: None,
                });
            }
        }
    }

    fn deletes(&self, key: &ObjectKey) -> bool {
        self.changes.iter().any(|change| change.action == Action::Delete && change.key == *key)
    }
}

/// Owner references can form a cycle, so each object is visited once.
fn descendants<'a>(root: &'a Value, children: &BTreeMap<&str, Vec<&'a Value>>) -> Vec<&'a Value> {
    let (mut found, mut pending) = (BTreeMap::new(), vec![root]);
    while let Some(owner) = pending.pop() {
        let owned = children.get(uid(owner)).into_iter().flatten().copied();
        pending.extend(owned.filter(|&child| found.insert(uid(child), child).is_none()));
    }
    found.into_values().collect()
}

/// A workload that is scaled to 0 still uses its claims. Ended pods, scaled-away ordinals and old ReplicaSets do not.
fn current_mount(object: &Value, claim: &Value) -> Option<Mount> {
    let pods = ordinals(object);
    let is_past = match text(&object["kind"]) {
        "Pod" => {
            matches!(text(&object["status"]["phase"]), "Succeeded" | "Failed")
                || !object["metadata"]["deletionTimestamp"].is_null()
        }
        "ReplicaSet" => is_owned_by(object, "Deployment"),
        _ => !pods.is_empty() && ordinal(object, claim).is_some_and(|ordinal| ordinal >= pods.end),
    };
    mount(object, claim).filter(|_| !is_past)
}

/// How a pod, or the pods of a workload at any scale, mount a claim of their namespace.
fn mount(object: &Value, claim: &Value) -> Option<Mount> {
    if !mounts_in(object, "containers", claim).is_empty() {
        let ends = matches!(text(&pod_spec(object)["restartPolicy"]), "Never" | "OnFailure");
        return Some(if ends { Mount::Auxiliary } else { Mount::Serving });
    }
    let is_kept =
        template_name(object, claim).is_some() || !mounts_in(object, "initContainers", claim).is_empty();
    is_kept.then_some(Mount::Auxiliary)
}

fn template_name<'a>(object: &'a Value, claim: &Value) -> Option<&'a str> {
    let (template, ordinal) = template_of(object, claim)?;
    (ordinal >= ordinals(object).start).then(|| name(template))
}

fn mounts_in<'a>(object: &'a Value, containers: &str, claim: &Value) -> Vec<&'a Value> {
    let pod = pod_spec(object);
    let volumes =
        list(&pod["volumes"]).filter(|volume| volume["persistentVolumeClaim"]["claimName"] == name(claim));
    let volumes =
        Vec::from_iter(volumes.map(|volume| text(&volume["name"])).chain(template_name(object, claim)));
    list(&pod[containers])
        .flat_map(|container| list(&container["volumeMounts"]).chain(list(&container["volumeDevices"])))
        .filter(|mount| volumes.contains(&text(&mount["name"])))
        .collect()
}

fn pod_spec(object: &Value) -> &Value {
    let spec = object["spec"].get("jobTemplate").map_or(&object["spec"], |job| &job["spec"]);
    spec.get("template").map_or(spec, |pod| &pod["spec"])
}

fn owners(object: &Value) -> impl Iterator<Item = &Value> {
    list(&object["metadata"]["ownerReferences"])
}

fn is_owned_by(object: &Value, kind: &str) -> bool {
    owners(object).any(|owner| owner["kind"] == kind)
}

fn uid(object: &Value) -> &str {
    text(&object["metadata"]["uid"])
}
