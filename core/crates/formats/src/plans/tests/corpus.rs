//! Counts and refusals, against Terraform's own line and a second counter.

use serde_json::{Value, json};

use super::{corpus, plans, read_json, store};
use crate::plans::{PlanSummary, summarise};

/// Plans that the corpus has at least, and how many of them are Terraform's own.
const PLANS_MIN: usize = 40;
const REAL_MIN: usize = 15;

/// The line that Terraform prints for such a plan.
fn line(summary: &PlanSummary) -> String {
    let import = if summary.import > 0 { format!("{} to import, ", summary.import) } else { String::new() };
    let PlanSummary { add, change, destroy, .. } = summary;
    format!("Plan: {import}{add} to add, {change} to change, {destroy} to destroy.")
}

#[test]
fn the_counts_are_those_of_terraforms_own_line() {
    let lines = read_json(&corpus().join("real/lines.json"));
    let real = plans("real");
    assert!(real.len() >= REAL_MIN, "{} plans", real.len());
    for (name, bytes) in real {
        let summary = summarise(&bytes).unwrap();
        match lines[name.trim_end_matches(".json")].as_str().unwrap() {
            // Terraform prints no line if only outputs change.
            "" => assert!(summary.outputs > 0, "{name}"),
            printed if printed.starts_with("No changes.") => assert!(!summary.has_changes(), "{name}"),
            printed => {
                assert_eq!(line(&summary), printed, "{name}");
                assert!(summary.has_changes(), "{name}");
            }
        }
    }
}

#[test]
fn a_second_counter_finds_the_same_and_everything_else_is_refused_by_what_it_is() {
    let expected = read_json(&corpus().join("made/counts.json"));
    let made = plans("made");
    assert_eq!(made.len(), expected.as_object().unwrap().len());
    let mut counted = 0;
    for (name, bytes) in made {
        match (&expected[&name], summarise(&bytes)) {
            (Value::String(word), Err(error)) => {
                assert!(error.to_string().contains(word), "{name}: {error}");
                assert_eq!(store(&bytes).err(), Some(error), "{name}");
            }
            (Value::Object(counts), Ok(summary)) => {
                let found = serde_json::to_value(&summary).unwrap();
                let found: Value = counts.keys().map(|key| (key.clone(), found[key].clone())).collect();
                assert_eq!(found, json!(counts), "{name}");
                counted += 1;
            }
            (expected, found) => panic!("{name}: expected {expected}, found {found:?}"),
        }
    }
    assert!(counted + plans("real").len() >= PLANS_MIN, "{counted} made plans");
}

#[test]
fn broken_json_is_refused_even_if_a_part_of_it_is_a_plan() {
    let empty = r#"{"format_version":"1.2","planned_values":{}}"#;
    let changes = r#""resource_changes":[{"address":"a_b.c","change":{"actions":["delete"]}}]"#;
    for broken in [
        format!("{empty},{changes}}}"),
        format!("{empty}\n  {changes}\n}}"),
        format!("{empty}}}"),
        format!("{empty}{}}}", &changes[1..]),
        format!("{empty}\n{{{changes}}}"),
        format!("{empty}\nwarning\n,{changes}}}"),
        format!("{empty}\n[1]"),
        format!("{empty} null"),
        format!("[{empty}"),
        format!("\"plan\":{empty}"),
        format!("{{{changes},\"variables\":\n{empty}"),
        format!("{empty}\n{{{changes}"),
        format!(r#"{{"format_version":"1.2",{changes},"resource_changes":[]}}"#),
    ] {
        assert!(summarise(broken.as_bytes()).is_err() && store(broken.as_bytes()).is_err(), "{broken}");
    }
}
