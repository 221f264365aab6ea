//! No difference is lost without a mark.

use serde_json::{Value, json};

use super::differences;
use crate::plans::AttributeChange;

fn diff(before: impl Into<Value>, after: impl Into<Value>) -> Vec<AttributeChange> {
    differences(&json!({ "before": { "v": before.into() }, "after": { "v": after.into() } })).attributes
}

fn paths(found: &[AttributeChange]) -> Vec<&str> {
    found.iter().map(|attribute| attribute.path.as_str()).collect()
}

#[test]
fn every_difference_of_a_long_value_line_or_text_is_shown() {
    for (separator, prefix) in [(",", ""), (",", "first line\n"), ("\n", "")] {
        let old = Vec::from_iter((0..20_000).map(|at| format!("é-{at}")));
        let mut new = old.clone();
        for at in (0..20_000).step_by(500).chain([19_999]) {
            new[at] = format!("changed-{at}!");
        }
        new.remove(7_777);
        let [before, after] = [old, new].map(|items| prefix.to_owned() + &items.join(separator));

        let found = diff(before, after)[0].for_display();

        let shown = json!(found).to_string();
        assert!(!found.is_cut() && shown.len() < 15_000, "{shown}");
        assert_eq!((shown.matches("changed-").count(), shown.matches("é-7777").count()), (41, 1));
    }
}

#[test]
fn a_difference_that_is_too_large_is_marked_as_cut() {
    for unit in ["é", "line\n"] {
        assert!(diff(Value::Null, unit.repeat(30_000))[0].is_cut());
        assert!(diff("old", unit.repeat(30_000))[0].is_cut());
    }
    let context = "x".repeat(30_000);
    assert!(!diff(format!("{context}\na"), format!("{context}\nb"))[0].is_cut());
}

#[test]
fn large_values_do_not_displace_small_ones() {
    let large = "x".repeat(16_320);
    let change = json!({ "after": { "a": large, "b": large, "c": large, "public": true } });
    let found = differences(&change);
    assert_eq!((paths(&found.attributes), found.left_out), (vec!["a", "b", "public"], 1));
}

#[test]
fn new_and_removed_documents_are_shown_line_by_line_as_written() {
    let found = diff(Value::Null, r#"{"a":[1.10,{}],"a":"\u0041\",{ "}"#)[0].for_display();
    let expected = ["{", r#"  "a": ["#, "    1.10,", "    {}", "  ],", r#"  "a": "\u0041\",{ ""#, "}"];
    assert_eq!(found.lines, expected.map(|line| format!("+ {line}")));
    assert_eq!(diff("a\n".repeat(900), Value::Null)[0].for_display().lines, ["- a"; 900]);
}

#[test]
fn line_endings_are_shown_beside_other_differences() {
    let lines = &diff("a\nb\nc\n", "a\r\nb\nd")[0].lines;
    assert_eq!(lines, &["- a", "+ a␍", "  b", "- c", "+ d", "… (final newline removed)"]);
}

#[test]
fn empty_blocks_and_empty_members_of_documents_are_differences() {
    let found =
        diff(json!({ "allow": [], "block": [{}] }), json!({ "allow": [{}], "block": [], "tags": {} }));
    assert_eq!(paths(&found), ["v.allow[0]", "v.block[0]"]);
    assert_eq!(paths(&diff(r#"{"a":1}"#, r#"{"a":2,"b":{}}"#)), ["v.a", "v.b"]);
}

#[test]
fn indexes_sort_numerically() {
    let expected = Vec::from_iter((0..12).map(|at| format!("v[{at}]")));
    assert_eq!(paths(&diff(Value::Null, vec![1; 12])), expected);
}

#[test]
fn a_difference_that_parsing_a_document_would_lose_is_shown() {
    for (before, after, hidden) in [
        (r#"{"id":123456789022345678901,"n":2}"#, r#"{"id":123456789022345678902,"n":3}"#, "678902"),
        (r#"{"Effect":"Deny","n":2}"#, r#"{"Effect":"Allow","Effect":"Deny","n":3}"#, "Allow"),
    ] {
        assert!(json!(diff(before, after)).to_string().contains(hidden), "{after}");
    }
}
