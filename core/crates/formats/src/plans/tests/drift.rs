//! Which differences between the state and the live objects count as drift.

use serde_json::{Value, json};

use super::{plans, store};
use crate::plans::{Known, find_drift, summarise};

/// The drift count of a plan in which a bucket went from `recorded` to `live`. The summary, the views and the
/// drift report must agree.
fn drift(recorded: &Value, live: &Value, rest: Value) -> u32 {
    let marks = json!({ "password": true });
    let mut plan = json!({ "format_version": "1.2", "resource_drift": [{ "address": "a.bucket", "change": {
        "actions": [if live.is_null() { "delete" } else { "update" }], "before": recorded, "after": live,
        "before_sensitive": marks, "after_sensitive": marks,
    } }] });
    let Value::Object(rest) = rest else { panic!("an object") };
    plan.as_object_mut().unwrap().extend(rest);
    let bytes = plan.to_string().into_bytes();
    let book = store(&bytes).unwrap().book;
    assert_eq!(summarise(&bytes).unwrap(), book.index.summary);
    let listed = String::from_utf8(book.bytes).unwrap().matches(r#""kind":"drift""#).count();
    assert_eq!(u32::try_from(listed).unwrap(), book.index.summary.drift);
    assert_eq!(reported(&bytes), book.index.summary.drift, "{plan}");
    book.index.summary.drift
}

fn reported(plan: &[u8]) -> u32 {
    let report = find_drift(plan, Known::NOTHING.scrub).unwrap();
    report.modified + report.deleted
}

fn planned(actions: &[&str], after: &Value, unknown: &Value) -> Value {
    let marks = json!({ "password": true });
    json!({ "resource_changes": [{ "address": "a.bucket", "change": {
        "actions": actions, "after": after, "after_unknown": unknown, "after_sensitive": marks,
    } }] })
}

#[test]
fn what_the_apply_itself_caused_is_not_drift_even_beside_a_pending_change() {
    let recorded = json!({ "tags": null, "versioning": [{ "enabled": false }] });
    let live = json!({ "tags": {}, "versioning": [{ "enabled": true }] });
    let tagged = json!({ "tags": { "team": "a" }, "versioning": [{ "enabled": true }] });
    for plan in [
        planned(&["no-op"], &live, &json!({})),
        planned(&["update"], &tagged, &json!({})),
        planned(&["delete", "create"], &json!({ "tags": null }), &json!({ "versioning": true })),
        planned(&["delete"], &Value::Null, &json!({})),
    ] {
        assert_eq!(drift(&recorded, &live, plan.clone()), 0, "{plan}");
    }
    assert_eq!(drift(&recorded, &live, json!({})), 1, "a refresh-only plan records every difference");
}

#[test]
fn an_outside_change_that_the_plan_acts_on_is_drift() {
    let none = json!({});
    for (recorded, live) in [
        (json!({ "tags": null }), json!({ "tags": { "by": "hand" } })),
        (json!({ "rules": [{ "port": 1 }] }), json!({ "rules": [{ "port": 2 }] })),
        (json!({ "rules": [1] }), json!({ "rules": [1, 2] })),
        (json!({ "password": "old" }), json!({ "password": "new" })),
    ] {
        for actions in [&["update"][..], &["delete", "create"]] {
            assert_eq!(drift(&recorded, &live, planned(actions, &recorded, &none)), 1, "{live} {actions:?}");
        }
    }
    let (recorded, live) = (json!({ "id": "a", "ip": "1" }), json!({ "id": "a", "ip": "2" }));
    assert_eq!(drift(&recorded, &Value::Null, planned(&["create"], &none, &none)), 1);
    assert_eq!(drift(&recorded, &live, planned(&["update"], &none, &json!({ "ip": true }))), 1);
    // The resource stays as it is, and the plan changes another resource that uses one of its attributes.
    for (attribute, expected) in [("ip", 1), ("id", 0)] {
        let mut plan = planned(&["no-op"], &live, &none);
        plan["relevant_attributes"] = json!([{ "resource": "a.bucket", "attribute": [attribute] }]);
        assert_eq!(drift(&recorded, &live, plan.clone()), 0, "no resource takes over the new value");
        plan["resource_changes"].as_array_mut().unwrap().push(json!({ "address": "a.dns", "change": {
            "actions": ["update"], "before": { "to": "1" }, "after": { "to": "2" },
        } }));
        assert_eq!(drift(&recorded, &live, plan), expected, "{attribute}");
    }
}

#[test]
fn a_replacement_counts_if_an_outside_change_forces_it() {
    let (recorded, live) = (json!({ "id": "a", "ip": "1" }), json!({ "id": "a", "ip": "2" }));
    for (attribute, expected) in [("ip", 1), ("id", 0)] {
        let mut plan = planned(&["delete", "create"], &json!({}), &json!({ "id": true, "ip": true }));
        plan["resource_changes"][0]["change"]["replace_paths"] = json!([[attribute]]);
        assert_eq!(drift(&recorded, &live, plan), expected, "{attribute}");
    }
}

#[test]
fn the_summary_counts_only_what_the_report_counts() {
    let (unset, empty) = (json!({ "tags": null, "ids": null }), json!({ "tags": {}, "ids": [] }));
    assert_eq!(drift(&unset, &empty, json!({})), 0, "an empty value in a refresh-only plan");
    let other = json!({ "resource_changes": [{ "address": "a.other", "change": { "actions": ["no-op"] } }] });
    assert_eq!(drift(&unset, &Value::Null, other), 0, "a deleted resource that left the configuration");
    for (name, bytes) in plans("drift") {
        assert_eq!(summarise(&bytes).unwrap().drift, reported(&bytes), "{name}");
    }
}

#[test]
fn a_refresh_only_plan_that_moves_a_resource_is_not_empty() {
    let same = json!({ "id": "a" });
    let moved = json!({ "resource_drift": [{ "address": "a.bucket", "previous_address": "a.old", "change": {
        "actions": ["no-op"], "before": same, "after": same,
    } }] });
    assert_eq!(drift(&same, &same, moved), 1);
}
