//! Which plans are outdated, and which are replaced.

use serde_json::{Value, json};

use crate::delivery::pull_requests::freshness::{Freshness, decide};

const ID: &str = "00000000-0000-7000-8000-000000000001";
const OTHER_ID: &str = "00000000-0000-7000-8000-000000000002";

fn after(changes: &Value) -> Freshness {
    let mut facts = json!({
        "pull_request_id": ID, "workspace_id": ID, "plan_run_id": ID, "has_failed": false, "is_fork": false,
        "is_active": true, "is_replan_requested": false, "fingerprint": "aa",
        "base_fingerprint": "aa", "is_state_managed": true, "has_other_serial": false, "is_reverting": false,
    });
    facts.as_object_mut().unwrap().extend(changes.as_object().unwrap().clone());
    decide(&serde_json::from_value(facts).unwrap())
}

#[test]
fn a_change_outdates_a_plan_and_replaces_it_once() {
    for (changes, is_outdated, is_replanned) in [
        (json!({}), false, false),
        (json!({ "is_replan_requested": true }), false, false),
        (json!({ "fingerprint": null }), false, false),
        (json!({ "fingerprint": "", "base_fingerprint": "" }), false, false),
        (json!({ "fingerprint": "bb" }), true, true),
        (json!({ "changed_inputs": "bb" }), true, true),
        (json!({ "changed_inputs": "bb", "has_failed": true }), false, false),
        (json!({ "upstream_run_id": ID }), true, true),
        (json!({ "variables_edited_at": "1.5" }), true, true),
        (json!({ "removed_variables": "cc" }), true, true),
        (json!({ "is_reverting": true }), true, true),
        (json!({ "state_version_id": ID }), false, false),
        (json!({ "has_other_serial": true }), true, true),
        (json!({ "has_other_serial": true, "is_state_managed": false }), false, false),
        (json!({ "has_other_serial": true, "is_state_managed": false, "state_version_id": ID }), true, true),
        (json!({ "has_failed": true, "has_other_serial": true, "is_reverting": true }), false, false),
        (json!({ "has_failed": true, "fingerprint": "bb" }), false, true),
        (json!({ "fingerprint": "bb", "is_fork": true }), true, false),
        (json!({ "fingerprint": "bb", "is_active": false }), true, false),
        (json!({ "fingerprint": "bb", "replanned_for": "\\xbb" }), true, false),
        (json!({ "fingerprint": "bb", "replanned_for": "\\xbb", "is_replan_requested": true }), true, true),
        (json!({ "fingerprint": "cc", "replanned_for": "\\xbb" }), true, true),
    ] {
        let found = after(&changes);
        assert_eq!(
            (found.is_outdated, found.replan_cause.is_some()),
            (is_outdated, is_replanned),
            "{changes}"
        );
    }
}

#[test]
fn a_cause_keeps_its_stored_format() {
    let changes = json!({
        "state_version_id": ID, "upstream_run_id": OTHER_ID, "variables_edited_at": "1.5", "removed_variables": "cc",
    });
    assert_eq!(after(&changes).replan_cause, Some(format!("\\xaa{ID}{OTHER_ID}1.5cc")));
}
