//! What applying a release does that the counts and risk classes of its plan do not show.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::model::{Action, Fact, ObjectChange, ReleasePlan};
use super::objects::ObjectKey;
use crate::effects::{ApplyCommand, HELM_HOOK};

const RBAC_GROUP: &str = "rbac.authorization.k8s.io";

/// The summary of a Helm plan's step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SideEffects {
    /// Hooks that the apply runs, whether or not they changed.
    pub hooks: u32,
    /// Roles and role bindings that the apply creates or changes.
    pub access_changes: u32,
}

impl SideEffects {
    /// The side effects of a plan.
    pub fn of(plan: &ReleasePlan) -> Self {
        let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        let grants = |change: &&ObjectChange| {
            change.key.group == RBAC_GROUP && change.action != Action::Keep && change.after.is_some()
        };
        Self {
            hooks: count(
                plan.facts.iter().filter(|fact| fact.name.starts_with(super::hooks::PREFIX)).count(),
            ),
            access_changes: count(plan.changes.iter().filter(grants).count()),
        }
    }
}

impl ReleasePlan {
    /// The hooks that the operation runs, with the images and commands of their containers.
    pub fn hook_commands(&self) -> Vec<ApplyCommand> {
        let command = |fact: &Fact| {
            let name = fact.name.strip_prefix(super::hooks::PREFIX)?;
            let key = name.split(" (").next().unwrap_or(name);
            let is_hook = |object: &&Value| {
                ObjectKey::of_hook(object, &self.release.namespace).is_some_and(|own| own.to_string() == key)
            };
            let lines: Vec<String> = self.objects.iter().filter(is_hook).flat_map(containers).collect();
            let events = fact.after.as_deref()?.lines().next()?;
            Some(ApplyCommand {
                resource_type: HELM_HOOK.to_owned(),
                attribute: None,
                source: format!("{key} ({events})"),
                text: (!lines.is_empty()).then(|| lines.join("\n")),
            })
        };
        self.facts.iter().filter_map(command).collect()
    }
}

/// The image, command and arguments of each container of a Job or a Pod.
fn containers(object: &Value) -> impl Iterator<Item = String> {
    let list = |value| Value::as_array(value).into_iter().flatten();
    let pod = object.pointer("/spec/template/spec").unwrap_or(&object["spec"]);
    list(&pod["initContainers"]).chain(list(&pod["containers"])).map(move |container| {
        let words = [&container["image"]]
            .into_iter()
            .chain(list(&container["command"]))
            .chain(list(&container["args"]));
        Vec::from_iter(words.filter_map(Value::as_str)).join(" ")
    })
}
