//! Faults that plan readers are known for, each made impossible.

use serde_json::{Value, json};

use super::store;
use crate::plans::{ChangeKind, PlanAction, PlanChange, PlanRisk, RiskClass, summarise};

fn plan(rest: &Value) -> Vec<u8> {
    let mut plan = json!({ "format_version": "1.2", "errored": false, "complete": true });
    plan.as_object_mut().unwrap().extend(rest.as_object().unwrap().clone());
    serde_json::to_vec(&plan).unwrap()
}

fn one(resource: &Value) -> Vec<u8> {
    plan(&json!({ "resource_changes": [resource] }))
}

fn changes(bytes: &[u8]) -> Vec<PlanChange> {
    let book = store(bytes).unwrap().book;
    let page = book.index.page(None, None, usize::MAX);
    page.read(&book.bytes[range(&page.range)]).unwrap()
}

fn range(range: &std::ops::Range<u64>) -> std::ops::Range<usize> {
    usize::try_from(range.start).unwrap()..usize::try_from(range.end).unwrap()
}

#[test]
fn each_action_is_counted_where_it_belongs() {
    let cases: [(&[&str], [u32; 6]); 7] = [
        (&["create"], [1, 0, 0, 0, 0, 0]),
        (&["update"], [0, 1, 0, 0, 0, 0]),
        (&["delete"], [0, 0, 1, 0, 0, 0]),
        (&["delete", "create"], [1, 0, 1, 1, 0, 0]),
        (&["create", "delete"], [1, 0, 1, 1, 0, 0]),
        (&["forget"], [0, 0, 0, 0, 1, 0]),
        (&["levitate"], [0, 0, 0, 0, 0, 1]),
    ];
    for (actions, [add, change, destroy, replace, forget, unknown]) in cases {
        let got = summarise(&one(
            &json!({ "address": "a.b", "mode": "managed", "change": { "actions": actions } }),
        ))
        .unwrap();
        let counts = [got.add, got.change, got.destroy, got.replace, got.forget, got.unknown];
        assert_eq!(counts, [add, change, destroy, replace, forget, unknown], "{actions:?}");
        assert!(got.has_changes(), "{actions:?}");
    }
}

#[test]
fn only_a_readable_plan_without_any_kind_of_change_has_no_changes() {
    let empty = json!({"resource_changes": [
        {"address": "a.b", "mode": "managed", "change": {"actions": ["no-op"]}},
        {"address": "data.c.d", "mode": "data", "change": {"actions": ["read"]}},
    ]});
    assert!(!summarise(&plan(&empty)).unwrap().has_changes());

    let changing = [
        json!({"output_changes": {"o": {"actions": ["update"]}}}),
        json!({"deferred_changes": [{}]}),
        json!({"errored": true}),
        json!({"complete": false}),
        json!({"resource_changes": [{"address": "a.b", "change": {"actions": ["no-op"], "importing": {"id": "x"}}}]}),
        json!({"resource_changes": [{"address": "a.b", "previous_address": "a.c", "change": {"actions": ["no-op"]}}]}),
    ];
    for case in changing {
        assert!(summarise(&plan(&case)).unwrap().has_changes(), "{case}");
    }
}

#[test]
fn changes_are_listed_without_those_that_stay() {
    let listed = changes(&plan(&json!({"resource_changes": [
        {"address": "a.stays", "change": {"actions": ["no-op"]}},
        {"address": "module.m.a.new", "module_address": "module.m", "change": {"actions": ["create"]}},
    ]})));
    assert_eq!(listed.len(), 1);
    assert_eq!(listed[0].module.as_deref(), Some("module.m"));
}

#[test]
fn no_refusal_repeats_a_value() {
    let cases = [
        json!({ "errored": "hunter2" }),
        json!({ "resource_changes": "hunter2" }),
        json!({ "resource_changes": [{ "change": { "actions": "hunter2" } }] }),
        json!({ "output_changes": { "o": { "actions": [{ "hunter2": 1 }] } } }),
    ];
    for case in cases {
        let bytes = plan(&case);
        for error in [summarise(&bytes).unwrap_err(), store(&bytes).err().unwrap()] {
            assert!(!error.to_string().contains("hunter2"), "{error}");
        }
    }
}

#[test]
fn reading_a_data_source_is_no_change() {
    let read = one(&json!({ "address": "data.a.b", "mode": "data", "change": { "actions": ["read"] } }));
    let summary = summarise(&read).unwrap();
    assert_eq!((summary.read, summary.has_changes()), (1, false));
    assert_eq!(store(&read).unwrap().book.index.risk, PlanRisk::of([RiskClass::NoOp]));
}

#[test]
fn import_move_and_forget_are_no_empty_plan() {
    let cases = [
        json!({ "address": "a.b", "change": { "actions": ["no-op"], "importing": { "id": "x" } } }),
        json!({ "address": "a.b", "previous_address": "a.c", "change": { "actions": ["no-op"] } }),
        json!({ "address": "a.b", "change": { "actions": ["forget"] } }),
    ];
    for case in cases {
        let bytes = one(&case);
        assert!(summarise(&bytes).unwrap().has_changes(), "{case}");
        assert_eq!(changes(&bytes).len(), 1, "{case}");
        assert!(store(&bytes).unwrap().book.index.risk.highest > RiskClass::NoOp, "{case}");
    }
}

#[test]
fn what_terraform_calls_no_change_has_none_whatever_its_values_say() {
    let resource = |action: &str, after: i32| json!({ "address": "a.b", "change": { "actions": [action], "before": { "n": 1 }, "after": { "n": after } } });
    assert!(!summarise(&one(&resource("no-op", 2))).unwrap().has_changes());
    assert_eq!(changes(&one(&resource("no-op", 2))), []);
    assert!(summarise(&one(&resource("update", 1))).unwrap().has_changes());
    assert_eq!(changes(&one(&resource("update", 1)))[0].action, PlanAction::Update);
}

#[test]
fn drift_without_an_address_is_shown_and_is_no_change() {
    let bytes = plan(&json!({ "resource_drift": [
        { "change": { "actions": ["update"], "before": { "a": 1 }, "after": { "a": 2 } } }, {}
    ] }));
    let summary = summarise(&bytes).unwrap();
    assert_eq!((summary.drift, summary.has_changes()), (2, false));
    let shown = changes(&bytes);
    assert!(shown.iter().all(|change| change.kind == ChangeKind::Drift && change.risk == [RiskClass::NoOp]));
    assert_eq!(shown.len(), 2);
}

#[test]
fn what_is_unknown_or_failed_weighs_as_much_as_the_worst() {
    let unknown = one(&json!({ "address": "a.b", "change": { "actions": ["levitate"] } }));
    assert_eq!(store(&unknown).unwrap().book.index.risk, PlanRisk::unknown());
    let errored = plan(&json!({ "errored": true }));
    assert_eq!(store(&errored).unwrap().book.index.risk, PlanRisk::unknown());
    assert!(RiskClass::ALL.is_sorted_by(|a, b| a > b));
    assert_eq!(PlanRisk::unknown().highest, RiskClass::ALL[0]);
}
