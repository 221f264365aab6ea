//! Comparing requested replacements and targets with a plan.

use serde_json::json;

use crate::plans::{UnmetRequests, unmet_requests};
use crate::runs::{RunOptions, RunSelection};

fn unmet(address: &str) -> UnmetRequests {
    unmet_with_target(address, address)
}

fn unmet_with_target(address: &str, target: &str) -> UnmetRequests {
    let change =
        |address: &str, actions: &[&str]| json!({ "address": address, "change": { "actions": actions } });
    let plan = json!({
        "format_version": "1.2",
        "planned_values": {},
        "resource_changes": [
            change(r#"a.each["1"]"#, &["delete", "create"]),
            change(r#"a.each["é \"].x"]"#, &["create", "delete"]),
            change(r#"module.m["k"].a.counted[1]"#, &["delete", "create"]),
            change("a.fresh", &["create"]),
            change("a.gone", &["delete"]),
            { "address": "a.new", "previous_address": "a.old", "change": { "actions": ["no-op"] } },
        ],
        "prior_state": { "values": { "root_module": {
            "child_modules": [{ "resources": [{ "address": "module.n.data.a.read" }] }],
        } } },
    });
    let options =
        RunOptions { replace: vec![address.into()], targets: vec![target.into()], ..RunOptions::default() };
    unmet_requests(plan.to_string().as_bytes(), &options, &RunSelection::default()).unwrap()
}

#[test]
fn an_address_that_is_replaced_or_created_is_met_in_any_spelling() {
    for address in [
        r#" a . each[ "1" ] "#,
        r#"a.each["\u00e9 \"].x"]"#,
        r#"module.m["k"].resource.a.counted[01]"#,
        "resource.a.fresh",
    ] {
        let unmet = unmet(address);
        assert!(unmet.failures.is_empty() && unmet.warnings.is_empty(), "{unmet:?}");
    }
}

#[test]
fn an_address_that_is_not_replaced_has_a_reason() {
    let missing = "the plan has no resource instance with this address and instance key";
    for (address, reason) in [
        ("a.each[1]", missing),
        ("a.each", missing),
        ("a.old", "it has moved to a.new"),
        ("a.gone", "the plan does not create it again"),
    ] {
        assert_eq!(unmet(address).failures, [format!("cannot replace {address}: {reason}")]);
    }
}

#[test]
fn a_replacement_outside_the_targets_is_not_called_a_wrong_address() {
    for (address, target, reason) in
        [("a.other", "a.fresh", "targets exclude it"), ("a.each[7]", "a.each", "no resource instance")]
    {
        let found = unmet_with_target(address, target).failures;
        assert!(found[0].contains(reason), "{found:?}");
    }
}

#[test]
fn a_target_that_contains_no_resource_puts_the_plan_in_doubt() {
    for target in ["a.each", "a.old", "a.gone", "module.m", r#"module.m["k"]"#, "module.n.data.a.read"] {
        assert!(unmet(target).warnings.is_empty(), "{target}");
    }
    for target in ["a.eac", "a.each[1]", r#"module.m["x"]"#, "module.m.a.counted"] {
        assert!(unmet(target).warnings[0].doubts_plan(), "{target}");
    }
}

#[test]
fn an_exclusion_must_be_declared_and_an_action_must_be_invoked() {
    let calls = json!({ "m": { "module": { "resources": [{ "address": "a.b" }] } } });
    let plan =
        json!({ "format_version": "1.2", "configuration": { "root_module": { "module_calls": calls } } });
    let unmet =
        |selection| unmet_requests(plan.to_string().as_bytes(), &RunOptions::default(), &selection).unwrap();
    for (address, warnings) in [
        ("module.m", 0),
        ("module.m.a.b", 0),
        ("module.m.a.b[1]", 1),
        ("module.m[0]", 1),
        ("module.m.a.c", 1),
        ("a.b", 1),
    ] {
        let selection = RunSelection { exclude: vec![address.into()], invoke: None };
        assert_eq!(unmet(selection).warnings.len(), warnings, "{address}");
    }
    assert_eq!(
        unmet(RunSelection { exclude: Vec::new(), invoke: Some("action.a.b".into()) }).failures.len(),
        1
    );
}
