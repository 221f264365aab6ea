//! Which errors the apply of an upstream workspace can resolve.

use crate::delivery::pull_requests::deferrals::Awaited;
use crate::formats::notices::{Notice, Notices, TERRAFORM_ERROR};

const OUTPUTS: &str = "data.terraform_remote_state.net.outputs";

fn error(summary: &str, detail: &str) -> Notice {
    Notice::error(TERRAFORM_ERROR, summary).detail(detail)
}

fn missing(object: &str, name: &str) -> Notice {
    let detail =
        format!("This object does not have an attribute named \"{name}\".\n\n    │ {object} is object");
    error("Unsupported attribute", &detail)
}

#[test]
fn only_outputs_that_an_upstream_plan_writes_are_awaited() {
    let awaited = Awaited { outputs: vec!["subnet".to_owned()], ..Awaited::default() };
    for (errors, expected) in [
        (vec![missing(OUTPUTS, "subnet")], true),
        (vec![missing("local.net", "subnet")], true),
        (vec![missing(&format!("{OUTPUTS}.subnet"), "id")], true),
        (vec![error("Invalid index", &format!("input = {OUTPUTS}[\"subnet\"]"))], true),
        (vec![missing(OUTPUTS, "subnets")], false),
        (vec![missing("var.net", "subnet")], false),
        (vec![missing(OUTPUTS, "subnet"), error("Invalid expression", "Expected a value.")], false),
        (vec![error("Unable to find remote state", "No stored state was found.")], false),
        (vec![], false),
    ] {
        assert_eq!(awaited.explains(&Notices::from_iter(errors.clone())), expected, "{errors:?}");
    }
}

#[test]
fn a_first_state_and_the_outputs_of_a_deferred_workspace_are_awaited() {
    let first = Awaited { has_first_state: true, ..Awaited::default() };
    assert!(first.explains(&Notices::from_iter([error("Unable to find remote state", "No stored state.")])));
    let unknown = Awaited { has_unknown_outputs: true, ..Awaited::default() };
    assert!(unknown.explains(&Notices::from_iter([missing(OUTPUTS, "subnet")])));
    assert!(!unknown.explains(&Notices::from_iter([missing("var.net", "subnet")])));
}
