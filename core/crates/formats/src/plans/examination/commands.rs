//! The commands that Terraform itself runs during an apply.

use serde_json::Value;

use crate::configurations::{Provisioner, Provisioners};
use crate::effects::{ApplyCommand, PROVISIONER};
use crate::plans::PlanAction;
use crate::plans::drift::list;
use crate::plans::drift::paths::has_mark;

/// Data sources and actions that run a program or a function, and the attributes that name it.
const PROGRAMS: [(&str, &[&str]); 5] = [
    ("local_command", &["command", "arguments"]),
    ("external", &["program"]),
    ("aws_lambda_invocation", &["function_name"]),
    ("aws_lambda_invoke", &["function_name"]),
    ("shell_script", &["lifecycle_commands"]),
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
    let (kind, names) = PROGRAMS.into_iter().find(|(kind, _)| resource["type"] == *kind)?;
    let parts = ["after", "after_sensitive", "after_unknown"].map(|part| &resource["change"][part]);
    Some(ApplyCommand {
        resource_type: kind.to_owned(),
        attribute: None,
        source: format!("{} (read during the apply)", resource["address"].as_str().unwrap_or(kind)),
        text: program(names, parts),
    })
}

/// An entry of `action_invocations`.
pub(super) fn of_action(invocation: &Value) -> ApplyCommand {
    let [resource_type, source] =
        ["type", "address"].map(|name| invocation[name].as_str().unwrap_or_default().to_owned());
    let parts = ["config_values", "config_sensitive", "config_unknown"].map(|part| &invocation[part]);
    let known = PROGRAMS.into_iter().find(|(kind, _)| resource_type == *kind);
    ApplyCommand {
        resource_type,
        attribute: None,
        source,
        text: known.and_then(|(_, names)| program(names, parts)),
    }
}

/// The words of the named attributes. `None` if one of them is sensitive or unknown.
fn program(names: &[&str], [values, sensitive, unknown]: [&Value; 3]) -> Option<String> {
    let is_hidden = |marks: &Value| *marks == true || names.iter().any(|name| has_mark(&marks[name]));
    let set = names.iter().map(|name| &values[name]).filter(|value| !value.is_null());
    let words = set.flat_map(|value| value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice));
    let words: Vec<&str> = words.map(Value::as_str).collect::<Option<_>>()?;
    (!words.is_empty() && !is_hidden(sensitive) && !is_hidden(unknown)).then(|| words.join(" "))
}
