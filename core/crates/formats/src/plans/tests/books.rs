//! A book is read in pieces, and the pieces are all of it.

use std::ops::Range;

use serde_json::{Value, json};

use super::store;
use crate::plans::{INDEX_BYTES_MAX, PageRange, PlanBook, PlanChange, PlanIndex, RiskClass, RiskCount};

const CHANGES: usize = 1_234;

/// Changes of three classes, with long values.
fn long_plan() -> Value {
    let resource = |at: usize| {
        let actions = [["create"], ["update"], ["delete"]][at % 3];
        let value = json!({ "text": "x".repeat(if at == 2 { 21_000 } else { 1_000 }), "n": at });
        let after = json!({ "text": "y".repeat(1_000), "n": at + 1 });
        let change = match actions {
            ["create"] => json!({ "actions": actions, "after": after }),
            ["delete"] => json!({ "actions": actions, "before": value }),
            _ => json!({ "actions": actions, "before": value, "after": after }),
        };
        json!({ "address": format!("a.b[{at}]"), "type": "a", "change": change })
    };
    json!({ "format_version": "1.2", "resource_changes": (0..CHANGES).map(resource).collect::<Vec<_>>() })
}

/// A store that hands out ranges.
fn piece(book: &PlanBook, range: &Range<u64>) -> Vec<u8> {
    book.bytes[usize::try_from(range.start).unwrap()..usize::try_from(range.end).unwrap()].to_vec()
}

fn page(book: &PlanBook, page: &PageRange) -> Vec<PlanChange> {
    page.read(&piece(book, &page.range)).unwrap()
}

#[test]
fn pages_of_any_size_give_every_change_once_the_most_dangerous_first() {
    let book = store(&serde_json::to_vec(&long_plan()).unwrap()).unwrap().book;
    let index = PlanIndex::read(&book.bytes[..usize::try_from(INDEX_BYTES_MAX).unwrap()]).unwrap();
    assert_eq!(index, book.index);
    for limit in [1, 7, 50, 333, CHANGES, usize::MAX] {
        let (mut cursor, mut all) = (None, Vec::new());
        loop {
            let next = index.page(None, cursor, limit);
            all.extend(page(&book, &next));
            cursor = next.next_cursor;
            if cursor.is_none() {
                break;
            }
        }
        assert_eq!(all.len(), CHANGES);
        let order = |change: &PlanChange| {
            (std::cmp::Reverse(change.risk[0]), crate::plans::diff::paths::numeric_order(&change.address))
        };
        assert!(all.is_sorted_by_key(order), "limit {limit}");
    }
}

#[test]
fn one_class_is_paged_alone() {
    let book = store(&serde_json::to_vec(&long_plan()).unwrap()).unwrap().book;
    for RiskCount { risk, changes } in &book.index.counts {
        let first = book.index.page(Some(*risk), None, 100);
        let rest = book.index.page(Some(*risk), first.next_cursor, usize::MAX);
        let found = [page(&book, &first), page(&book, &rest)].concat();
        assert_eq!(found.len(), *changes);
        assert!(found.iter().all(|change| change.risk[0] == *risk));
    }
    let none = book.index.page(Some(RiskClass::IamWidening), None, 10);
    assert_eq!((page(&book, &none), none.next_cursor), (Vec::new(), None));
}

#[test]
fn a_long_plan_keeps_its_summary_and_long_values_say_that_they_were_cut() {
    let book = store(&serde_json::to_vec(&long_plan()).unwrap()).unwrap().book;
    let summary = PlanIndex::read(&book.bytes[..4_096]).unwrap().summary;
    assert_eq!(usize::try_from(summary.add + summary.change + summary.destroy).unwrap(), CHANGES);
    let changes = page(&book, &book.index.page(None, None, CHANGES));
    let longest = changes.iter().find(|change| change.address == "a.b[2]").unwrap();
    let text = longest.attributes.iter().find(|attribute| attribute.path == "text").unwrap();
    let shown = text.before.as_ref().unwrap().as_str().unwrap();
    assert!(shown.ends_with("… (cut: 21000 characters)") && shown.len() < 20_100, "{shown}");
}

#[test]
fn the_graph_is_read_alone() {
    let book = store(&serde_json::to_vec(&long_plan()).unwrap()).unwrap().book;
    let graph = PlanIndex::read_graph(&piece(&book, &book.index.graph_range())).unwrap();
    assert_eq!((graph.nodes.len(), graph.truncated), (CHANGES, false));
}

#[test]
fn long_values_that_differ_only_near_their_end_show_the_difference() {
    let side = |account: &str| serde_json::json!({ "user_data": format!("{}{account}", "é".repeat(3_000)) });
    let change = serde_json::json!({ "actions": ["update"], "before": side("111"), "after": side("222") });
    let plan = serde_json::json!({ "format_version": "1.2", "resource_changes": [
        { "address": "aws_instance.web", "mode": "managed", "type": "aws_instance", "name": "web", "change": change },
    ] });

    let book = store(&serde_json::to_vec(&plan).unwrap()).unwrap().book;

    let attribute = &page(&book, &book.index.page(None, None, 1))[0].attributes[0];
    let shown = |account: &str| Some(format!("(2960 equal characters) …{}{account}", "é".repeat(40)).into());
    assert_eq!((&attribute.before, &attribute.after), (&shown("111"), &shown("222")));
}

#[test]
fn list_items_of_kubernetes_objects_are_paired_by_name_unless_they_were_reordered() {
    let paths = |containers: Value| {
        let pod = |containers: Value| json!({ "apiVersion": "v1", "kind": "Pod", "containers": containers });
        let before = pod(json!([{ "name": "web", "image": "v1" }, { "name": "proxy" }]));
        let change = json!({ "before": before, "after": pod(containers) });
        let found = crate::plans::diff::differences(&change).attributes;
        found.into_iter().map(|attribute| attribute.path).collect::<Vec<_>>()
    };
    assert_eq!(
        paths(json!([{ "name": "logs" }, { "name": "web", "image": "v2" }])),
        ["containers[logs].name", "containers[proxy].name", "containers[web].image"]
    );
    assert_eq!(paths(json!([{ "name": "proxy" }])), ["containers[web].image"]);
    assert_eq!(
        paths(json!([{ "name": "proxy" }, { "name": "web", "image": "v1" }])),
        ["containers[0].image", "containers[0].name", "containers[1].image", "containers[1].name"]
    );
}

#[test]
fn long_numbers_that_differ_in_their_last_digit_are_a_change_and_can_be_sensitive() {
    let plan = r#"{"format_version":"1.2","resource_changes":[{"address":"a.b","type":"a","change":{
        "actions":["update"],"before_sensitive":{"n":MARK},"after_sensitive":{"n":MARK},
        "before":{"text":"\"é\\","third":0.33333333333333333333,"n":OLD,"same":OLD},
        "after":{"text":"\"é\\","third":0.33333333333333333333,"n":NEW,"same":OLD}}}]}"#;
    for digits in ["12345678902234567890123", "-0.12345678902234567890123"] {
        let (old, new) = (format!("{digits}1"), format!("{digits}2"));
        let plan = plan.replace("OLD", &old).replace("NEW", &new);
        let [open, secret] =
            ["false", "true"].map(|mark| store(plan.replace("MARK", mark).as_bytes()).unwrap());
        let attributes = |book: &PlanBook| page(book, &book.index.page(None, None, 1)).remove(0).attributes;

        assert_eq!(json!(attributes(&open.book)), json!([{ "path": "n", "before": old, "after": new }]));
        assert!(open.redacted["resource_changes"][0]["change"]["after"]["third"].is_number());
        assert!(attributes(&secret.book)[0].sensitive);
        assert!(!secret.redacted.to_string().contains("23456789"));
    }
}
