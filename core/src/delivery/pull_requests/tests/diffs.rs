//! The diffs in the comment, from Terraform's plan to the rendered block.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::{open, row, run};
use crate::delivery::pull_requests::comment;
use crate::delivery::pull_requests::model::{Detail, Report, ReportRow};
use crate::delivery::runs::RunStatus;
use crate::formats::plans::{Known, read_plan};

fn planned(name: &str, change: &Value) -> ReportRow {
    let resource = json!({ "address": "terraform_data.a", "type": "terraform_data", "change": change });
    let plan = json!({ "format_version": "1.2", "resource_changes": [resource] });
    let book = read_plan(plan.to_string().as_bytes(), Known::NOTHING).unwrap().book;
    let page = book.index.page(None, None, 1);
    let mut row = row(name, Some(run(RunStatus::Planned)));
    row.changes = page.read(&book.bytes[page.range.start as usize..page.range.end as usize]).unwrap();
    row
}

fn update(before: impl Into<Value>, after: impl Into<Value>) -> Value {
    json!({ "actions": ["update"], "before": { "input": before.into() }, "after": { "input": after.into() } })
}

/// The blocks of the comment, and whether it is cut.
fn details(rows: Vec<ReportRow>) -> (String, bool) {
    let comment = comment::render(&Report { detail: Detail::Diffs, ..open(rows) });
    let text = &comment.text;
    (text[text.find("<details").unwrap()..text.rfind("</details>").unwrap()].to_owned(), comment.is_cut)
}

fn whole(rows: Vec<ReportRow>) -> String {
    let (text, is_cut) = details(rows);
    assert!(!is_cut, "{text}");
    text
}

fn ten(change: impl Fn(&str) -> Value) -> Vec<ReportRow> {
    (0..10).map(|at| format!("prod-app{at}")).map(|name| planned(&name, &change(&name))).collect()
}

#[test]
fn the_end_of_a_long_value_path_and_address_is_shown() {
    let ranges: String = (0..30).map(|at| format!("10.20.{at}.0/24,")).collect();
    let mut row = planned("net", &update(format!("{ranges}10.99.0.0/24"), format!("{ranges}0.0.0.0/0")));
    let text = whole(vec![row.clone()]);
    assert!(
        text.contains(",10.99.0.0/24\"\n+") && text.contains(",0.0.0.0/0\"") && text.len() < 400,
        "{text}"
    );

    (row.changes[0].address, row.changes[0].attributes[0].path) = (ranges.clone(), ranges.clone());
    assert_eq!(whole(vec![row]).matches(&ranges).count(), 3);
}

#[test]
fn a_new_document_is_shown_line_by_line_unless_it_is_sensitive() {
    let mut change = update(Value::Null, json!({ "Action": vec!["s3:GetObject"; 200] }).to_string());
    assert_eq!(whole(vec![planned("a", &change)]).matches("\n+           \"s3:GetObject\"").count(), 200);

    change["after_sensitive"] = json!({ "input": true });
    let text = whole(vec![planned("a", &change)]);
    assert!(text.contains("input = (sensitive value)") && !text.contains("s3"), "{text}");
}

#[test]
fn only_a_short_diff_is_unfolded() {
    for (lines, tag) in [(3, "<details open>"), (40, "<details>")] {
        let text = whole(vec![planned("a", &update(Value::Null, "line\n".repeat(lines)))]);
        assert!(text.starts_with(tag), "{text}");
    }
}

#[test]
fn escaping_keeps_different_texts_different() {
    let texts =
        ["", " ", "\t", "⇥", "\u{a0}", r"\u{a0}", "\u{200b}", "\u{200c}", "```", "'''", "<!--", "<! --"];
    let shown = whole(vec![planned("a", &update(Value::Null, texts.join("\n")))]);
    let lines =
        BTreeSet::from_iter(shown.lines().filter(|line| line.starts_with("+       ")).map(str::trim_end));
    assert_eq!((lines.len(), shown.matches("```").count()), (texts.len(), 2), "{shown}");
}

#[test]
fn equal_changes_share_a_block_that_names_their_workspaces() {
    let text = whole(ten(|_| update("v1", "v2")));
    assert_eq!((text.matches("<code>prod-app").count(), text.matches("input").count()), (10, 2));
    assert!(text.contains(": 1 change each</summary>") && text.len() < 400, "{text}");
}

#[test]
fn values_that_differ_only_in_the_workspace_name_are_shown_once() {
    let text = whole(ten(|name| update(format!("{name}-v1"), format!("{name}-v2"))));
    assert!(
        text.contains("\"‹workspace name›-v1\"\n+     input = \"‹workspace name›-v2\"") && text.len() < 500,
        "{text}"
    );
}

#[test]
fn a_workspace_with_another_value_is_listed_with_it() {
    let text = whole(ten(|name| update("v1", if name == "prod-app7" { "v3" } else { "v2" })));
    assert!(text.contains("#   prod-app7:\n-     input = \"v1\"\n+     input = \"v3\"\n"), "{text}");
    assert!(text.contains("with different values") && text.matches("v2").count() == 1, "{text}");
}

#[test]
fn incomplete_changes_are_never_grouped_and_make_the_comment_cut() {
    let omissions: [fn(&mut ReportRow); 4] = [
        |row| row.changes_left_out = 1,
        |row| row.changes[0].attributes_left_out = 1,
        |row| row.changes[0].attributes[0].after = Some(json!("x… (cut: 2000 characters)")),
        |row| row.changes[0].attributes[0].lines = vec!["… (cut: 200 lines)".to_owned()],
    ];
    for omit in omissions {
        let mut rows = ten(|_| update("v1", "v2"));
        rows.iter_mut().for_each(omit);
        let (text, is_cut) = details(rows);
        assert!(is_cut && text.matches("</summary>").count() == 10, "{text}");
    }
}

#[test]
fn early_diffs_take_no_room_from_plans_and_never_make_the_comment_cut() {
    let plan = || planned("plan", &update("v1", "x".repeat(15_000)));
    let mut rows = ten(|name| update("v1", name.repeat(1_000)));
    for row in &mut rows {
        (row.is_preliminary, row.changes_left_out) = (true, 1);
    }
    rows.push(plan());

    let text = whole(rows);

    assert!(text.starts_with(&whole(vec![plan()])), "{text}");
    assert!(text.contains("2 preliminary changes") && text.len() < 60_000, "{text}");
}

#[test]
fn values_are_omitted_only_when_the_comment_is_full() {
    let mut rows = ten(|name| update(Value::Null, json!({ name: 1 })));
    rows[0] = planned("a", &update("v1", "x".repeat(15_000)));
    whole(rows);

    let (text, is_cut) = details(ten(|name| update("v1", name.repeat(1_000))));
    assert!(is_cut && text.contains("Some values are only shown in the run") && text.len() < 60_000);
}

#[test]
fn a_long_value_that_becomes_unknown_does_not_fill_the_comment() {
    let mut change = update("x".repeat(30_000), Value::Null);
    change["after_unknown"] = json!({ "input": true });
    let text = whole(vec![planned("a", &change)]);
    assert!(text.len() < 400 && text.contains("…\n+     input = (known after apply)"), "{text}");
}

#[test]
fn an_import_id_is_shown_like_a_value() {
    let mut change = json!({ "actions": ["no-op"], "importing": { "id": "vpc-0a1b2c3d4e5f" } });
    let row = planned("a", &change);
    assert!(whole(vec![row.clone()]).contains("(imported)\n#     import ID: vpc-0a1b2c3d4e5f\n"));
    assert!(!comment::render(&open(vec![row])).text.contains("vpc-"));

    change["after"] = json!({ "result": "vpc-0a1b2c3d4e5f" });
    change["after_sensitive"] = json!({ "result": true });
    assert!(!whole(vec![planned("a", &change)]).contains("vpc-"));
}
