//! Which differences between two plans change their effect.

use serde_json::{Value, json};

use crate::digest::Sha256Digest;
use crate::plans::EffectBuilder;
use crate::protocol::Effect;

fn plan() -> Value {
    json!({
        "format_version": "1.2",
        "timestamp": "2026-01-01T00:00:00Z",
        "variables": { "size": { "value": 1 } },
        "configuration": { "root_module": {} },
        "resource_changes": [
            { "address": "a.changed", "change": { "actions": ["update"], "before": { "n": 1 }, "after": { "n": 2 } } },
            { "address": "a.idle", "change": { "actions": ["no-op"], "before": { "n": 1 }, "after": { "n": 1 } } },
        ],
        "output_changes": {
            "changed": { "actions": ["update"], "after": 2 },
            "idle": { "actions": ["no-op"], "after": 1 },
        },
    })
}

/// The plan with one member set.
fn plan_with(pointer: &str, value: Value) -> String {
    let (parent, name) = pointer.rsplit_once('/').unwrap();
    let mut plan = plan();
    plan.pointer_mut(parent).unwrap()[name] = value;
    plan.to_string()
}

fn effect_with(key: &str, plan: &str, is_refresh_only: bool) -> Effect {
    let mut builder = EffectBuilder::new(key);
    builder.add_plan(plan.as_bytes(), is_refresh_only).unwrap();
    builder.finish(&|_| None)
}

fn effect(plan: &str) -> Effect {
    effect_with("key", plan, false)
}

#[test]
fn every_change_alters_the_digest_and_only_the_parts_that_explain_it() {
    let changed: &[&str] = &["a.changed", "resource changes"];
    let idle: &[&str] = &["a.idle", "resource changes"];
    let general: &[&str] = &["resource changes"];
    let cases: [(&str, Value, &[&str]); 15] = [
        ("/resource_changes/0/change/actions", json!(["delete", "create"]), changed),
        ("/resource_changes/0/change/before/n", json!(0), changed),
        ("/resource_changes/0/change/after/n", json!("2"), changed),
        ("/resource_changes/0/change/after_unknown", json!({ "id": true }), changed),
        ("/resource_changes/0/change/after_sensitive", json!({ "n": true }), changed),
        ("/resource_changes/0/change/replace_paths", json!([["n"]]), changed),
        ("/resource_changes/0/deposed", json!("00000001"), changed),
        ("/resource_changes/1/change/importing", json!({ "id": "i-1" }), idle),
        ("/resource_changes/1/previous_address", json!("a.old"), idle),
        ("/deferred_changes", json!([{ "reason": "absent_prereq" }]), general),
        ("/action_invocations", json!([{ "address": "action.a.b" }]), general),
        ("/added_in_a_later_version", json!(true), general),
        ("/output_changes/changed/after", json!(3), &["outputs"]),
        ("/configuration/root_module/resources", json!([{ "provisioners": [] }]), &["configuration"]),
        ("/variables/size/value", json!(2), &["variables"]),
    ];
    let original = effect(&plan().to_string());
    for (pointer, value, expected) in cases {
        let other = effect(&plan_with(pointer, value));
        let differing =
            other.parts.iter().filter(|(name, digest)| original.parts.get(*name) != Some(*digest));
        assert_eq!(differing.map(|(name, _)| name.as_str()).collect::<Vec<_>>(), expected, "{pointer}");
        assert_ne!(other.digest, original.digest, "{pointer}");
    }
}

#[test]
fn timestamps_untouched_resources_and_formatting_do_not_count() {
    let original = effect(&plan().to_string());
    for pointer in [
        "/timestamp",
        "/prior_state",
        "/planned_values",
        "/resource_changes/1/change/before/n",
        "/output_changes/idle/after",
    ] {
        assert_eq!(effect(&plan_with(pointer, json!("other"))), original, "{pointer}");
    }
    assert_eq!(effect(&format!("{:#}", plan())), original);
}

#[test]
fn key_order_does_not_count_but_every_digit_and_bracket_does() {
    let digest = |text: &str| effect(&format!(r#"{{"format_version":"1.2","configuration":{text}}}"#)).digest;
    assert_eq!(digest(r#"{"a":1,"b":2}"#), digest(r#"{"b":2,"a":1}"#));
    assert_ne!(digest("100000000000000000000001"), digest("100000000000000000000002"));
    assert_ne!(digest("[[1],2]"), digest("[[1,2]]"));
    assert_ne!(digest("[1,2]"), digest("[2,1]"));
}

#[test]
fn drift_counts_only_in_a_refresh_only_plan() {
    let drift = json!([{ "address": "a.idle", "change": { "actions": ["update"] } }]);
    let (original, drifted) = (plan().to_string(), plan_with("/resource_drift", drift));
    assert_eq!(effect(&drifted), effect(&original));
    assert_ne!(effect_with("key", &drifted, true).digest, effect_with("key", &original, true).digest);
}

#[test]
fn every_digest_depends_on_the_key() {
    let (one, other) = (effect(&plan().to_string()), effect_with("other", &plan().to_string(), false));
    assert_ne!(one.digest, other.digest);
    assert!(one.parts.iter().all(|(name, digest)| digest.len() == 16 && other.parts[name] != *digest));
}

#[test]
fn values_cannot_shift_within_or_between_parts() {
    let digest = |values: [(&'static str, &str); 2]| {
        let mut builder = EffectBuilder::new("key");
        for (part, value) in values {
            builder.add(part, value);
        }
        builder.finish(&|_| None).digest
    };
    assert_ne!(digest([("files", "ab"), ("files", "c")]), digest([("files", "a"), ("files", "bc")]));
    assert_ne!(digest([("files", "a"), ("modules", "b")]), digest([("files", "b"), ("modules", "a")]));
}

#[test]
fn addresses_are_scrubbed_and_limited_while_the_digest_covers_all_of_them() {
    let effect = |last: &[u8]| {
        let mut builder = EffectBuilder::new("key");
        for number in 0..500 {
            builder.add_change(format!("a.n{number}[\"hunter2{}\"]", "é".repeat(200)), Sha256Digest::of(b""));
        }
        builder.add_change("z.last".into(), Sha256Digest::of(last));
        builder.finish(&|text| Some(text.replace("hunter2", "***")))
    };
    let (one, other) = (effect(b"one"), effect(b"other"));
    assert_eq!(one.parts.len(), 501);
    assert!(one.parts.keys().all(|name| name.chars().count() <= 200 && !name.contains("hunter2")));
    assert!(!one.parts.contains_key("z.last"));
    assert_ne!(one.digest, other.digest);
}
