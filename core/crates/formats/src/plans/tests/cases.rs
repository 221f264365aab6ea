//! Plans that were once misread. Each `plan.json` is the output of Terraform 1.11 for the `main.tf` beside it.

use super::{corpus, read, store};

fn case(name: &str) -> Vec<u8> {
    read(&corpus().join("../cases/files/plans").join(name))
}

#[test]
fn a_sensitive_output_named_after_is_hidden_beside_an_output_named_before() {
    let plan = store(&case("output-leak/plan.json")).unwrap();
    assert_eq!(plan.book.index.summary.outputs, 2);
    for view in [plan.redacted.to_string(), String::from_utf8(plan.book.bytes).unwrap()] {
        assert!(view.contains("\"old\"") && !view.contains("KEEP-ME-HIDDEN"), "{view}");
    }
}

#[test]
fn an_output_named_after_is_one_output() {
    let plan = store(&case("output-after/plan.json")).unwrap();
    assert_eq!(plan.book.index.summary.outputs, 1);
    assert_eq!(plan.redacted["output_changes"]["after"]["after"], 1);
}

#[test]
fn a_plan_that_is_closed_early_is_invalid_json() {
    let error = store(&case("closed-early.json")).err().unwrap();
    assert!(error.to_string().contains("invalid JSON"), "{error}");
}
