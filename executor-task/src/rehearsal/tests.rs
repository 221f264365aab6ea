use plumbline_formats::plans::parse_comparable;
use plumbline_formats::protocol::rehearsals::Findings;
use serde_json::{Value, json};

use super::comparison::Comparison;
use super::plans::Plan;

fn change(actions: &[&str], before: Value, after: Value) -> Value {
    json!({ "actions": actions, "before": before, "after": after })
}

fn with(mut change: Value, key: &str, value: Value) -> Value {
    change[key] = value;
    change
}

fn plan(change: &Value) -> Plan {
    Plan(json!({ "resource_changes": [{ "address": "db.main", "type": "db", "change": change }] }))
}

fn lines(comparison: Comparison) -> Vec<String> {
    let mut findings = Findings::default();
    comparison.report(&mut findings);
    let lines = findings.finish(|_| None).into_iter().map(|one| format!("{} {}", one.kind, one.summary));
    lines.filter(|line| !line.starts_with("pending_changes")).map(|line| line.trim().to_owned()).collect()
}

#[test]
fn only_what_the_upgrade_adds_or_removes_is_reported() {
    let (old, tagged) =
        (json!({ "tags": { "a": "1" }, "open": true }), json!({ "tags": { "a": "2" }, "open": true }));
    let unchanged = change(&["no-op"], old.clone(), old.clone());
    let update = |after| change(&["update"], old.clone(), after);
    let create = |after| change(&["create"], Value::Null, after);
    let unknown = |change| with(change, "after_unknown", json!({ "open": true }));
    let replace = with(
        change(&["delete", "create"], old.clone(), tagged.clone()),
        "replace_paths",
        json!([["tags", "a"]]),
    );
    let regional = |tag| json!({ "tags": { "a": tag }, "open": true, "region": "eu", "new": null });
    for (current, upgraded, expected) in [
        (unchanged.clone(), change(&["no-op"], regional("1"), regional("1")), "no_new_changes"),
        (update(tagged.clone()), change(&["update"], regional("1"), regional("2")), "no_new_changes"),
        // A drifted tag must not hide a new default of the same resource.
        (update(tagged.clone()), update(json!({ "tags": { "a": "2" }, "open": false })), "changes db: open"),
        (update(tagged.clone()), update(json!({ "tags": { "a": "3" }, "open": true })), "changes db: tags.a"),
        (update(tagged.clone()), unchanged.clone(), "changes db: no-op instead of update"),
        (unchanged.clone(), update(old.clone()), "changes db: update instead of no-op"),
        (update(tagged.clone()), unknown(update(json!({ "tags": { "a": "2" } }))), "changes db: open"),
        (update(tagged.clone()), replace.clone(), "replaces db: tags"),
        (replace.clone(), replace.clone(), "no_new_changes"),
        (replace, change(&["delete"], old.clone(), Value::Null), "replaces db: deleted"),
        (create(old.clone()), create(regional("1")), "no_new_changes"),
        (
            with(create(old.clone()), "after_sensitive", json!({ "open": true })),
            create(old.clone()),
            "changes db: open",
        ),
        (create(json!({ "open": null })), create(json!({ "open": true })), "changes db: open"),
        (
            create(old.clone()),
            create(json!({ "tags": { "a": "1", "b": "" }, "open": true })),
            "changes db: tags.b",
        ),
        (
            create(json!({ "rule": [{ "a": 1 }] })),
            create(json!({ "rule": [{ "a": 1, "b": 1 }] })),
            "no_new_changes",
        ),
        (create(json!({ "rule": [] })), create(json!({ "rule": [{ "a": 1 }] })), "changes db: rule.a"),
        (
            with(unchanged.clone(), "importing", json!({ "id": "one" })),
            with(unchanged.clone(), "importing", json!({ "id": "two" })),
            "changes db: import ID",
        ),
        (
            unchanged.clone(),
            with(unchanged.clone(), "importing", json!({})),
            "changes db: import instead of no-op",
        ),
        (
            unchanged.clone(),
            with(update(tagged.clone()), "after_sensitive", json!({ "tags": true })),
            "changes db: tags",
        ),
    ] {
        assert_eq!(
            lines(Comparison::of(&plan(&current), &plan(&upgraded))),
            [expected],
            "{current} {upgraded}"
        );
    }
}

#[test]
fn a_timestamp_is_unstable_and_hides_nothing_else() {
    let stamped = |at: u32, open| {
        plan(&change(&["update"], json!({ "at": 0, "open": true }), json!({ "at": at, "open": open })))
    };
    for (open, expected) in [(true, "no_new_changes"), (false, "changes db: open")] {
        let mut comparison = Comparison::of(&stamped(1, true), &stamped(2, open));
        comparison.subtract(&Comparison::of(&stamped(1, true), &stamped(3, true)));
        assert_eq!(lines(comparison), [expected, "unstable db: at"]);
    }
}

#[test]
fn outputs_silent_state_changes_and_schema_versions_are_reported() {
    let plan = |script: &str, schema: u32, output: Value| {
        let resource = json!({
            "address": "module.a.vm.b", "mode": "managed", "type": "vm", "schema_version": schema,
            "values": { "script": script, "region": (schema > 0).then_some("eu") },
        });
        let root = json!({ "child_modules": [{ "resources": [resource] }] });
        Plan(
            json!({ "prior_state": { "values": { "root_module": root } }, "output_changes": { "script": output } }),
        )
    };
    let current = plan("hash", 0, change(&["no-op"], json!("hash"), json!("hash")));
    let upgraded = plan("text", 1, change(&["update"], json!("hash"), json!("text")));
    let expected = [
        "changes output: value",
        "irreversible vm: an apply raises its schema version",
        "state_only vm: script",
    ];
    assert_eq!(lines(Comparison::of(&current, &upgraded)), expected);
}

#[test]
fn a_deferred_failed_or_unknown_plan_is_incomplete() {
    let plain = json!({ "format_version": "1.2" });
    assert!(Plan(plain.clone()).is_complete());
    for (key, value) in [
        ("complete", json!(false)),
        ("errored", json!(true)),
        ("deferred_changes", json!([{}])),
        ("format_version", json!("2.0")),
    ] {
        assert!(!Plan(with(plain.clone(), key, value)).is_complete(), "{key}");
    }
}

#[test]
fn a_move_and_a_failed_check_are_changes_and_a_value_that_was_unknown_is_noted() {
    let known = change(&["create"], Value::Null, json!({ "name": "b" }));
    let unknown = with(change(&["create"], Value::Null, json!({})), "after_unknown", json!({ "name": true }));
    assert_eq!(
        lines(Comparison::of(&plan(&unknown), &plan(&known))),
        ["no_new_changes", "unstable db: name"]
    );

    let unchanged = change(&["no-op"], json!({}), json!({}));
    let mut upgraded = plan(&unchanged);
    upgraded.0["resource_changes"][0]["previous_address"] = json!("db.old");
    upgraded.0["checks"] = json!([{ "address": { "to_display": "db.main" }, "status": "fail" }]);
    let expected = ["changes check: fail instead of no-op", "changes db: move instead of no-op"];
    assert_eq!(lines(Comparison::of(&plan(&unchanged), &upgraded)), expected);
}

#[test]
fn a_check_that_already_fails_does_not_hide_its_second_failure() {
    let failing = |count| {
        let (address, problems) = (json!({ "to_display": "check.it" }), vec![json!({}); count]);
        let instance = json!({ "address": address, "status": "fail", "problems": problems });
        Plan(json!({ "checks": [{ "address": address, "status": "fail", "instances": [instance] }] }))
    };
    assert_eq!(lines(Comparison::of(&failing(1), &failing(1))), ["no_new_changes"]);
    assert_eq!(lines(Comparison::of(&failing(1), &failing(2))), ["changes check: fail instead of no-op"]);
}

#[test]
fn long_numbers_are_compared_exactly_and_ephemeral_resources_are_ignored() {
    let read = |number: &str, more: &[Value]| {
        let mut json = with(
            plan(&change(&["create"], Value::Null, json!({ "n": "N" }))).0,
            "format_version",
            json!("1.2"),
        );
        json["resource_changes"].as_array_mut().unwrap().extend_from_slice(more);
        Plan(parse_comparable(json.to_string().replace("\"N\"", number).as_bytes()).unwrap())
    };
    let opened =
        json!({ "address": "ephemeral.a.b", "mode": "ephemeral", "change": { "actions": ["open"] } });
    let current = read("100000000000000000001", &[]);
    assert_eq!(
        lines(Comparison::of(&current, &read("100000000000000000001", &[opened]))),
        ["no_new_changes"]
    );
    assert_eq!(lines(Comparison::of(&current, &read("100000000000000000002", &[]))), ["changes db: n"]);
}

#[test]
fn a_timestamp_in_an_instance_key_is_unstable() {
    let keyed = |key: &str| {
        let mut plan = plan(&change(&["create"], Value::Null, json!({ "name": key })));
        plan.0["resource_changes"][0]["address"] = json!(format!("db.main[\"{key}\"]"));
        plan
    };
    for (again, expected) in [("3", "no_new_changes"), ("1", "changes db: create instead of no-op")] {
        let mut comparison = Comparison::of(&keyed("1"), &keyed("2"));
        comparison.subtract(&Comparison::of(&keyed("1"), &keyed(again)));
        assert_eq!(lines(comparison)[0], expected);
    }
}
