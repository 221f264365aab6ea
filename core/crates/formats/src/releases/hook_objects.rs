//! What running hooks does to the objects that outlast an operation.
//!
//! Helm 3 and 4 delete a hook's object by name, according to `helm.sh/hook-delete-policy`. They check neither its owner nor
//! `helm.sh/resource-policy`, and never delete a CustomResourceDefinition. Jobs and Pods only run, so they are left out.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::fields::mentions;
use super::history::History;
use super::manifest::Manifest;
use super::model::{Action, Fact, ObjectChange, Operation, ReleasePlan};
use super::objects::{Object, ObjectKey, Part};
use super::secrets::settled;
use crate::plans::is_stateful;

const BEFORE_CREATION: &str = "before-hook-creation";
const SUCCEEDED: &str = "hook-succeeded";
const FAILED: &str = "hook-failed";

/// Metadata that a manifest need not have.
const SET_BY_SERVER: [&str; 6] =
    ["namespace", "uid", "resourceVersion", "generation", "creationTimestamp", "managedFields"];

const DELETES_DATA: &str = "a Helm hook deletes it with its data, even with a resource policy; \
    to keep it, change the hook's events (helm.sh/hook) or deletion policy";
const MAY_DELETE_DATA: &str = "if the operation fails, a Helm hook deletes it with its data; \
    to keep it, change the hook's events (helm.sh/hook) or deletion policy";

/// The hooks of one operation, without Jobs and Pods.
pub struct HookObjects<'a> {
    /// In the order of their events.
    running: Vec<&'a Object>,
    /// The hooks of the rollback or uninstall that follows a failure.
    undoing: Vec<&'a Object>,
    /// The manifest that has the running hooks.
    manifest: &'a Manifest,
}

/// What hooks do to one object.
pub(super) struct HookEffect<'a> {
    pub(super) hook: &'a Object,
    /// Whether the object exists afterwards.
    pub(super) remains: bool,
    /// Set if data is lost.
    pub(super) warning: Option<Fact>,
    /// Whether the object is created again as it is, and nothing depends on its identity.
    pub(super) is_restored: bool,
}

impl<'a> HookObjects<'a> {
    /// `wanted` is `None` for an uninstall, and `last` has the hooks of the installed release.
    pub fn of(wanted: Option<&'a Manifest>, last: &'a Manifest, history: &History) -> Self {
        let (running, undoing) = match (wanted, history.latest()) {
            (None, _) => (at(last, Operation::Uninstall.events()), Vec::new()),
            (Some(wanted), None) => {
                (at(wanted, Operation::Install.events()), at(wanted, Operation::Uninstall.events()))
            }
            (Some(wanted), Some(_)) => {
                (at(wanted, Operation::Upgrade.events()), at(last, ["pre-rollback", "post-rollback"]))
            }
        };
        Self { running, undoing, manifest: wanted.unwrap_or(last) }
    }

    /// The hooks whose live objects the plan needs. `rolls_back` is whether Helm undoes a failed operation.
    pub fn to_read(&self, rolls_back: bool) -> Vec<&'a Object> {
        self.running.iter().chain(self.undoing.iter().filter(|_| rolls_back)).copied().collect()
    }

    /// One effect per object that is created to last, or that exists and is deleted. A deletion that needs a failure counts
    /// only if it loses data.
    pub(super) fn effects(&self, live: &BTreeMap<ObjectKey, Value>) -> Vec<HookEffect<'a>> {
        let mut by_key: BTreeMap<&ObjectKey, [Vec<&'a Object>; 2]> = BTreeMap::new();
        for (position, hooks) in [&self.running, &self.undoing].into_iter().enumerate() {
            for &hook in hooks {
                by_key.entry(&hook.key).or_default()[position].push(hook);
            }
        }
        let effects = by_key
            .into_iter()
            .filter_map(|(key, [running, undoing])| effect(&running, &undoing, live.get(key), self.manifest));
        effects.collect()
    }
}

impl ReleasePlan {
    /// Whether a hook causes this creation or deletion.
    pub fn is_by_hook(&self, change: &ObjectChange) -> bool {
        let name = format!("hook {}", change.key);
        matches!(change.action, Action::Create | Action::Delete)
            && (self.facts.iter().any(|fact| fact.name == name) || self.data_warning(&change.key).is_some())
    }

    /// The warning that a hook deletes this object with its data.
    pub(super) fn data_warning(&self, key: &ObjectKey) -> Option<&'static str> {
        [DELETES_DATA, MAY_DELETE_DATA]
            .into_iter()
            .find(|text| self.facts.contains(&Fact::warning(key, text)))
    }

    /// Whether a hook deletes this object only if the operation fails.
    pub(super) fn is_deleted_on_failure(&self, key: &ObjectKey) -> bool {
        self.data_warning(key) == Some(MAY_DELETE_DATA)
    }
}

impl ObjectChange {
    /// Whether a hook deletes the object and creates it again.
    pub(super) fn is_replacement(&self) -> bool {
        self.action == Action::Delete && self.after.is_some()
    }
}

fn at<'a>(manifest: &'a Manifest, events: [&str; 2]) -> Vec<&'a Object> {
    let mut found = Vec::new();
    for event in events {
        found.extend(manifest.objects().iter().filter(|object| {
            !object.key.only_runs()
                && matches!(&object.part, Part::Hook { events } if events.iter().any(|one| one == event))
        }));
    }
    found
}

/// The effect of all hooks with one key.
fn effect<'a>(
    running: &[&'a Object],
    undoing: &[&'a Object],
    live: Option<&Value>,
    manifest: &Manifest,
) -> Option<HookEffect<'a>> {
    let deletes = |hook: &Object| has_policy(hook, BEFORE_CREATION) || has_policy(hook, SUCCEEDED);
    let last = running.last().copied();
    let remains = last.is_some_and(|hook| !has_policy(hook, SUCCEEDED));
    let Some(live) = live.filter(|live| live["metadata"]["deletionTimestamp"].is_null()) else {
        return last.filter(|_| remains).map(|hook| HookEffect {
            hook,
            remains,
            warning: None,
            is_restored: false,
        });
    };
    if let Some(hook) = last.filter(|_| running.iter().any(|hook| deletes(hook))) {
        let warning = loses_data(hook, live, remains).then(|| Fact::warning(&hook.key, DELETES_DATA));
        let is_restored = remains && is_identical(hook, live) && has_no_identity(hook, manifest);
        return Some(HookEffect { hook, remains, warning, is_restored });
    }
    let mut on_failure = running.iter().chain(undoing).copied();
    let hook = on_failure.find(|hook| {
        (deletes(hook) || has_policy(hook, FAILED)) && loses_data(hook, live, !has_policy(hook, SUCCEEDED))
    })?;
    let warning = Some(Fact::warning(&hook.key, MAY_DELETE_DATA));
    Some(HookEffect { hook, remains: false, warning, is_restored: false })
}

/// Whether the live object has exactly the content of the hook's manifest.
fn is_identical(hook: &Object, live: &Value) -> bool {
    let [rendered, live] = [&hook.body, live].map(|body| {
        let mut body = body.clone();
        if let Some(metadata) = body.get_mut("metadata").and_then(Value::as_object_mut) {
            metadata.retain(|name, value| !SET_BY_SERVER.contains(&name.as_str()) && *value != json!({}));
        }
        body
    });
    rendered == live
}

/// Whether an identical copy serves as well as the object. A new ServiceAccount invalidates the tokens of running Pods, so
/// it must be one that only the chart's hook Jobs and Pods use.
fn has_no_identity(hook: &Object, manifest: &Manifest) -> bool {
    match (hook.key.group.as_str(), hook.key.kind.as_str()) {
        ("", "ConfigMap")
        | ("rbac.authorization.k8s.io", "Role" | "RoleBinding" | "ClusterRole" | "ClusterRoleBinding") => {
            true
        }
        ("", "ServiceAccount") => {
            let name = &hook.body["metadata"]["name"];
            let runs_as = |object: &Object| {
                let specs = [&object.body["spec"], &object.body["spec"]["template"]["spec"]];
                specs.iter().any(|spec| spec["serviceAccountName"] == *name)
            };
            *name != "default"
                && manifest.objects().iter().any(|object| object.key.only_runs() && runs_as(object))
                && !manifest.resources().any(|object| mentions(&object.body, name))
        }
        _ => false,
    }
}

impl Operation {
    /// Rejects a hook with a `generateName` at which Helm would fail in the middle of this operation.
    pub fn check_generated_names(self, manifest: &Manifest, applies_server_side: bool) -> Result<(), String> {
        let runs = |hook: &&Object| matches!(&hook.part, Part::Hook { events } if events.iter().any(|one| self.events().contains(&one.as_str())));
        for hook in manifest.objects().iter().filter(|hook| hook.has_generated_name()).filter(runs) {
            let why = if has_policy(hook, BEFORE_CREATION) || has_policy(hook, SUCCEEDED) {
                "Helm cannot delete it as its deletion policy requires; give it a name, or set helm.sh/hook-delete-policy to \
                 hook-failed"
            } else if applies_server_side {
                "Helm 4 cannot create it in an uninstall; set tool_version in plumbline.yaml to a version of Helm 3"
            } else {
                continue;
            };
            return Err(format!("the hook {} has a generateName, so {why}", hook.key));
        }
        Ok(())
    }
}

fn has_policy(hook: &Object, policy: &str) -> bool {
    let policies = hook.body["metadata"]["annotations"]["helm.sh/hook-delete-policy"].as_str();
    hook.key.kind != "CustomResourceDefinition"
        && policies.unwrap_or(BEFORE_CREATION).split(',').any(|one| one.trim().eq_ignore_ascii_case(policy))
}

/// Whether the live object holds something that the hook's manifest does not: a volume, a generated password, or a key that a
/// program has added. An object that does not remain is a leftover of an earlier run, whose generated values nothing uses.
fn loses_data(hook: &Object, live: &Value, remains: bool) -> bool {
    let (key, rendered) = (&hook.key, settled(hook));
    let mut entries = ["data", "binaryData"].into_iter().flat_map(|field| {
        let rendered = &rendered[field];
        live[field].as_object().into_iter().flatten().map(move |(name, value)| (value, &rendered[name]))
    });
    match (key.group.as_str(), key.kind.as_str()) {
        ("", "Secret") if remains => entries.any(|(live, rendered)| live != rendered),
        ("", "Secret" | "ConfigMap") => entries.any(|(_, rendered)| rendered.is_null()),
        _ => key.is_stateful_set() || is_stateful(&key.kind),
    }
}
