//! Rules, versions of Rego, and errors.

use super::*;

#[test]
fn keywords_of_v1_are_ordinary_names_in_v0() {
    let rows = [
        "every(list, x) { list[0] == x }\ndeny[\"a\"] { every([1], 1) }",
        "every { input.bad }\ndeny[\"a\"] { every }",
        "in(x, list) { list[_] == x }\ndeny[\"a\"] { not in(2, [1]) }",
        "if(a, b) = b { a }\ndeny[msg] { msg := if(true, \"a\") }",
        "deny[contains] { contains := \"a\" }",
        "deny contains \"a\" if {\nevery i, x in [1] { x in {1}; i == 0 }\nall := contains(\"ab\", \"a\")\n}",
    ];
    let policies = rows.map(|rego| policy(rego, &format!("package main\n{rego}")));
    let found = evaluate(&json!({"bad": true}), &policies);
    assert_eq!((messages(&found), &found.errors), (vec!["a"; rows.len()], &Vec::new()));
}

#[test]
fn rules_are_found_in_every_package_and_both_versions() {
    let policies = [
        policy("new", "package a[\"b-c\"]\ndeny contains msg if { some msg in [\"new\"] }"),
        policy(
            "both",
            "package main\nimport rego.v1\nimport future.keywords.in\nviolation_x contains \"both\"",
        ),
        policy(
            "old",
            "package main\ndeny[msg] { in := input.bad; in; msg := \"old\" } warn[\"careful\"] { true }",
        ),
        policy("own", "package main\ncontains(list, x) { list[_] == x }\ndeny[\"own\"] { contains([1], 1) }"),
        policy("list", "package main\ndefault deny := []\ndeny := [\"one\", \"two\"] if input.bad"),
        policy("template", "package main\ndeny contains $\"is {input[\"bad\"]} {data.main.x}\"\nx := 1"),
        policy("shadow", "package main\ndeny[data] { data := \"shadow\" }"),
        policy(
            "chain",
            "package main\n# METADATA\n# title: t\ndeny contains concat(\".\", rego.metadata.chain()[0].path)",
        ),
        policy(
            "regex",
            "package main\ndeny contains \"regex\" if { not regex.match(`^a`, \"b\"); regex.match(`b`, \"b\") }\n\
            warn contains \"never\" if regex.match(`^a`, [\"b\", input.null][_])",
        ),
        Policy::new("light", Severity::Info, "package main\nwarn contains input.plumbline.required_tags[0]"),
    ];
    let found = evaluate(&json!({"bad": true, "null": null}), &policies);
    assert_eq!(
        said(&found),
        [
            "new/a.b-c.deny Block: new",
            "both/main.violation_x Block: both",
            "old/main.deny Block: old",
            "old/main.warn Warn: careful",
            "own/main.deny Block: own",
            "list/main.deny Block: one",
            "list/main.deny Block: two",
            "template/main.deny Block: is true 1",
            "shadow/main.deny Block: shadow",
            "chain/main.deny Block: main.deny",
            "regex/main.deny Block: regex",
            "light/main.warn Info: Owner",
        ]
    );
    assert_eq!(found.rules_evaluated, 12);
}

#[test]
fn a_message_may_be_an_object_with_more() {
    let rego = r#"package main
        deny contains {"msg": "open", "resource": "aws_s3_bucket.a", "guideline": "https://wiki/1", "team": ["x"]}"#;
    let found = evaluate(&json!({}), &[policy("p", rego)]);
    assert_eq!(said(&found), ["p/main.deny Block: open"]);
    let finding = &found.findings[0];
    assert_eq!(finding.resource.as_deref(), Some("aws_s3_bucket.a"));
    assert_eq!(finding.guideline.as_deref(), Some("https://wiki/1"));
    assert_eq!(Value::Object(finding.metadata.clone()), json!({"team": ["x"]}));
}

#[test]
fn a_policy_that_cannot_be_evaluated_is_an_error_and_leaves_the_others() {
    assert_each_fails(
        &engine(),
        &[
            ("package main\ndeny contains \"x\" if {", "policy.rego:2: rego_parse_error"),
            ("deny contains \"x\"", "policy.rego:1: rego_parse_error"),
            ("package main\nallow := true", "the policy has no rule named deny, violation or warn"),
            ("package main\ndeny := true", "main.deny returns no message"),
            ("package main\ndeny[\"x\"] if input.never", "write `deny contains"),
            ("package main\ndeny[x] := 1 if x := input.never", "write `deny contains"),
            ("package main\ndeny contains 7", "must return a string or an object"),
            ("package main\ndeny contains {\"message\": \"x\"}", "with no string `msg`"),
            (
                "package main\ndeny contains x\nx := \"a\" if input.bad\nx := \"b\" if input.bad",
                "eval_conflict_error",
            ),
            ("package main\ndeny contains \"x\" if deny[\"y\"]", "rule data.main.deny is recursive"),
            (
                "package main\ndeny contains \"x\" if stratswith(\"x\", \"x\")",
                "undefined function stratswith",
            ),
            (
                "package main\ndeny contains \"x\" if regex.match(input.pattern, \"\")",
                "invalid regular expression",
            ),
            ("package main\ndeny[\"x\"] { not re_match(`(?=a)`, \"\") }", "invalid regular expression"),
        ],
    );
}

#[test]
fn policies_neither_see_nor_switch_off_each_other() {
    let policies = [
        policy("first", "package main\nsecret := \"first\"\ndeny contains data.main.secret"),
        policy("second", "package main\nexception contains [\"\"]\ndeny contains \"excepted\""),
        policy("reader", "package other\ndeny contains data.main.secret\ndeny contains data[_].main.secret"),
        policy("static", "package other\ndeny contains data.main.secret"),
        policy(
            "intruder",
            "package plumbline.destroy\nexception contains [\"\"]\nwarn_x contains \"x\" if false",
        ),
        crate::bundled(Severity::Block).remove(1),
    ];
    let plan = json!({"resource_changes": [{"address": "a.b", "change": {"actions": ["delete"]}}]});
    let found = evaluate(&plan, &policies);
    let names: Vec<&str> = found.findings.iter().map(|finding| finding.policy.as_str()).collect();
    assert_eq!((names, &found.errors[..]), (vec!["first", "bundled/destroy"], &[][..]));
}

#[test]
fn an_unusable_input_is_an_error_about_all() {
    let one = [policy("p", DENIES)];
    for (input, policies, reason) in [
        ("", &one[..], "the input is not JSON"),
        ("[]", &one, "the input is not a JSON object"),
        (r#"{"n": 1e999}"#, &one, "the input cannot be evaluated"),
        ("{}", &[], "there are no policies to evaluate"),
    ] {
        let errors = report(&engine(), input, policies).evaluation.errors;
        assert!(errors[0].policy.is_none() && errors[0].reason.starts_with(reason), "{errors:?}");
    }
    let empty = tempfile::tempdir().unwrap();
    let missing = Request { input: &empty.path().join("plan.json"), facts: &json!({}), policies: &one };
    assert!(crate::evaluate(&missing, &Limits::default()).errors[0].reason.contains("No such file"));
}
