//! The commands that Terraform itself runs during an apply.

use serde_json::Value;

use crate::configurations::{Provisioner, Provisioners};
use crate::effects::{ApplyCommand, PROVISIONER};
use crate::plans::PlanAction;
use crate::plans::drift::list;
use crate::plans::drift::paths::has_mark;

/// Data sources that run a program or a function, and the attribute that names it.
const RUNNING_DATA_SOURCES: [(&str, &str); 4] = [
    ("local_command", "command"),
    ("external", "program"),
    ("aws_lambda_invocation", "function_name"),
    ("shell_script", "lifecycle_commands"),
];

/// The provisioners that an action runs. `block` is the resource's address without instance keys, and `declaration` its
/// entry in the plan's configuration.
pub(super) fn of_resource(
    kind: &str,
    block: &str,
    action: PlanAction,
    declaration: &Value,
    sources: &Provisioners,
) -> Vec<ApplyCommand> {
    let (creates, destroys) = match action {
        PlanAction::Create | PlanAction::CreateAndForget => (true, false),
        PlanAction::Delete => (false, true),
        PlanAction::Replace | PlanAction::Unknown => (true, true),
        PlanAction::NoOp | PlanAction::Read | PlanAction::Update | PlanAction::Forget => return Vec::new(),
    };
    let (planned, mut provisioners) = (list(&declaration["provisioners"]), sources.of(block).to_vec());
    if provisioners.len() < planned.len() {
        provisioners = Vec::from_iter(planned.iter().map(|one| {
            let kind = one["type"].as_str().unwrap_or_default();
            Provisioner::new(kind, None, |name| &one["expressions"][name]["constant_value"])
        }));
    }
    provisioners.retain(|one| {
        one.is_for_destroy.is_none_or(|is_for_destroy| if is_for_destroy { destroys } else { creates })
    });
    let command = |one: Provisioner| {
        let when = if one.is_for_destroy == Some(true) { ", on destroy" } else { "" };
        ApplyCommand {
            resource_type: kind.to_owned(),
            attribute: Some(PROVISIONER.to_owned()),
            source: format!("{block} ({}{when})", one.kind),
            text: one.text,
        }
    };
    provisioners.into_iter().map(command).collect()
}

/// The program of a data source that is read during the apply, if it runs one.
pub(super) fn of_data_source(resource: &Value) -> Option<ApplyCommand> {
    let (kind, name) = RUNNING_DATA_SOURCES.into_iter().find(|(kind, _)| resource["type"] == *kind)?;
    let change = &resource["change"];
    let program = &change["after"][name];
    let words = program.as_array().map_or(std::slice::from_ref(program), Vec::as_slice);
    let words: Option<Vec<&str>> = words.iter().map(Value::as_str).collect();
    let is_shown = change["after_sensitive"] != true && !has_mark(&change["after_sensitive"][name]);
    Some(ApplyCommand {
        resource_type: kind.to_owned(),
        attribute: None,
        source: format!("{} (read during the apply)", resource["address"].as_str().unwrap_or(kind)),
        text: words.filter(|_| is_shown).map(|words| words.join(" ")),
    })
}

/// An entry of `action_invocations`.
pub(super) fn of_action(invocation: &Value) -> ApplyCommand {
    let [resource_type, source] =
        ["type", "address"].map(|name| invocation[name].as_str().unwrap_or_default().to_owned());
    ApplyCommand { resource_type, attribute: None, source, text: None }
}
