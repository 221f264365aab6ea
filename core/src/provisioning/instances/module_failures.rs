//! Why the run of a Terraform instance must not be applied, or has failed, in words that a tenant may read. Pure.

use serde_json::Value;

use super::ending::Ended;
use crate::delivery::runs::{EndReason, Run, RunStatus};
use crate::formats::catalog::{ID_VARIABLE, Module, NAME_VARIABLE};
use crate::formats::notices::{Notice, TERRAFORM_ERROR};
use crate::formats::protocol::RunCommand;

/// How Terraform and the provider SDKs begin the summary of an error in the code or its values. They have no error codes.
const INVALID_CODE: [&str; 10] = [
    "Invalid ",
    "Unsupported ",
    "Incorrect ",
    "Missing required ",
    "No value for required ",
    "Reference to ",
    "Duplicate ",
    "Conflicting ",
    "Error in function call",
    "expected ",
];

/// The values and outputs that Terraform's plan does not list as declared. Terraform would ignore them.
pub(super) fn undeclared(module: &Module, plan: &Value) -> Option<String> {
    let root = plan["configuration"].get("root_module")?;
    if let Some(name) =
        module.endpoint_output.as_ref().filter(|name| root["outputs"][name.as_str()]["sensitive"] == true)
    {
        return Some(format!("the endpoint output {name} is sensitive; list it under outputs instead"));
    }
    let values = module.values.keys().filter(|name| ![NAME_VARIABLE, ID_VARIABLE].contains(&name.as_str()));
    let values =
        values.filter(|name| root["variables"].get(name).is_none()).map(|name| format!("variable {name}"));
    let outputs = module.outputs.iter().chain(&module.endpoint_output);
    let outputs =
        outputs.filter(|name| root["outputs"].get(name).is_none()).map(|name| format!("output {name}"));
    let missing = Vec::from_iter(values.chain(outputs));
    (!missing.is_empty()).then(|| format!("the module does not declare {}", missing.join(", ")))
}

/// A plan error that the module's author intended, and that another run would repeat. It is matched by Terraform's summary.
fn refusal(module: &Module, notices: &[Notice]) -> Option<String> {
    notices.iter().filter(|notice| notice.is_error()).find_map(|notice| match notice.summary.as_str() {
        "Invalid value for variable" => {
            // Other variables are the operator's, and the message may quote their values.
            let name = notice
                .address
                .as_deref()?
                .strip_prefix("var.")
                .filter(|name| module.values.contains_key(*name))?;
            let (message, _) = notice.detail.as_deref()?.split_once("This was checked by")?;
            Some(format!(
                "invalid value for {name}: {}",
                Vec::from_iter(message.split_whitespace()).join(" ")
            ))
        }
        "Instance cannot be destroyed" | "Resource instance cannot be destroyed" => {
            Some("the module protects a resource with prevent_destroy".to_owned())
        }
        "Resource precondition failed" | "Module output value precondition failed" => {
            Some(format!("a precondition failed: {}", message(notice)?))
        }
        "Resource postcondition failed" => Some(format!("a postcondition failed: {}", message(notice)?)),
        _ => None,
    })
}

/// The `error_message` of a failed condition, without the code and values that follow it.
pub(super) fn message(notice: &Notice) -> Option<String> {
    // The quoted code is indented.
    let first = notice
        .detail
        .as_deref()?
        .split("\n\n")
        .next()
        .filter(|text| text.starts_with(|c: char| !c.is_whitespace()))?;
    Some(Vec::from_iter(first.split_whitespace()).join(" "))
}

/// What a gate or a person has refused is not asked again, and a lost apply wants a person.
pub(super) fn failure_of(run: &Run, module: &Module, notices: &[Notice]) -> Ended {
    // A condition can fail in the middle of an apply.
    let is_approved = run.approved_at.is_some();
    let lasting = |why: String| if is_approved { Ended::permanent(&why) } else { Ended::Refused(why) };
    if let Some(why) = refusal(module, notices) {
        return lasting(why);
    }
    let first = notices.iter().find(|notice| notice.code == TERRAFORM_ERROR);
    let reason = run.status_reason.unwrap_or(EndReason::Error);
    // The log stays with the unit that runs the catalog: it speaks of that unit's accounts.
    let error = run.error.as_deref().unwrap_or(reason.as_str());
    // So does the tool's diagnostic, which follows the first colon.
    let error = error.split_once(": ").filter(|_| reason == EndReason::Error).map_or(error, |(what, _)| what);
    let place = first.map(place_and_code).unwrap_or_default();
    let why = format!("{error}{place}; contact a catalog operator about run {}", run.id);
    match reason {
        EndReason::Cancelled if run.status == RunStatus::Cancelled => {
            Ended::Refused(format!("{error} (run {})", run.id))
        }
        // A sweep repeats a failed deletion later.
        EndReason::Error if is_approved && run.command == RunCommand::Destroy => lasting(why),
        EndReason::Error if first.is_some_and(is_invalid_code) => lasting(why),
        EndReason::Expired if is_approved => Ended::retry(&why),
        EndReason::Rejected => Ended::Refused(format!("the plan was rejected: {why}")),
        EndReason::Expired | EndReason::GateClosed => Ended::Refused(why),
        EndReason::Cancelled | EndReason::Lost | EndReason::Superseded | EndReason::UnitArchived => {
            Ended::permanent(&why)
        }
        EndReason::Error
        | EndReason::TimedOut
        | EndReason::StalePlan
        | EndReason::WorkspaceLocked
        | EndReason::NoChanges => Ended::retry(&why),
    }
}

fn is_invalid_code(error: &Notice) -> bool {
    // The configuration of a provider also fails while its server is unavailable.
    error.file.is_some()
        && !error.summary.contains("provider")
        && INVALID_CODE.iter().any(|start| error.summary.starts_with(start))
}

/// The failing resource and the error code of a cloud API, such as `BucketNotEmpty`.
fn place_and_code(error: &Notice) -> String {
    let is_code = |word: &&str| {
        !["StatusCode", "RequestID", "HostID"].contains(word)
            && word.chars().all(|c| c.is_ascii_alphabetic() || c == '.')
            && word.starts_with(char::is_uppercase)
            && word
                .as_bytes()
                .windows(2)
                .any(|pair| pair[0].is_ascii_lowercase() && pair[1].is_ascii_uppercase())
    };
    let code = error.summary.split(' ').filter_map(|word| word.strip_suffix(':')).rfind(is_code);
    let resource = error.address.as_deref().filter(|address| !address.starts_with("provider["));
    let parts = [resource.map(|address| format!(" at {address}")), code.map(|code| format!(" with {code}"))];
    parts.into_iter().flatten().collect()
}

#[cfg(test)]
mod tests {
    use super::{Ended, Notice, failure_of};

    #[test]
    fn a_tenant_does_not_get_the_diagnostic_of_a_failed_run() {
        let id = uuid::Uuid::nil();
        let run = serde_json::json!({
            "id": id, "business_unit_id": id, "workspace_id": id, "command": "apply", "status": "failed",
            "status_reason": "error", "error": "terraform apply failed: denied in account 111111111111 (main.tf:3)",
            "branch": "main", "credentials": [], "trigger_source": "instance", "gates": [], "options": {},
            "cancel_requested": false, "auto_approve_if_no_changes": false, "auto_approve_skip_apply": false,
            "created_at": "2026-01-01T00:00:00Z",
        });
        let module = serde_json::from_str(r#"{"repo": "", "version": "v1"}"#).unwrap();
        let error = Notice::error(
            "terraform_error",
            "creating Queue (a): StatusCode: 403, api error AccessDenied: account 111111111111",
        )
        .address("aws_sqs_queue.a");
        let Ended::Failed(failure) = failure_of(&serde_json::from_value(run).unwrap(), &module, &[error])
        else {
            panic!("the attempt has failed");
        };
        assert_eq!(
            failure.why(),
            format!(
                "terraform apply failed at aws_sqs_queue.a with AccessDenied; contact a catalog operator about run {id}"
            )
        );
    }
}
