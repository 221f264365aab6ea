//! Policies of several files.

use super::*;

#[test]
fn a_broken_file_fails_only_the_packages_that_depend_on_it() {
    let policy = repository(&[
        ("lib/old.rego", "package lib.old\nname(x) = y { y := upper(x) }"),
        ("lib/broken.rego", "package lib.broken\nf(x) := {"),
        (
            "good.rego",
            "package good\nimport data.lib.old\ndeny contains old.name(x) if some x in data.lists.names",
        ),
        ("user.rego", "package user\ndeny contains \"x\" if not data.lib.broken.f(1)"),
        ("good_test.rego", "not Rego"),
        ("lists/any.yaml", "names: [a]"),
        ("conftest.toml.json", "{\"namespace\": \"none\"}"),
    ]);
    let found = evaluate(&json!({}), &[policy]);
    assert_eq!((messages(&found), found.errors.len()), (vec!["A"], 1), "{found:?}");
    assert!(found.errors[0].reason.starts_with("lib/broken.rego:2: rego_parse_error"), "{found:?}");
}

#[test]
fn a_broken_or_misplaced_data_file_is_an_error() {
    for (path, reason, findings) in
        [("a/data.json", "a/data.json", 1), ("../data.json", "outside", 0), ("/data.json", "outside", 0)]
    {
        let found = evaluate(&json!({"bad": true}), &[repository(&[("main.rego", DENIES), (path, "{")])]);
        assert!(found.errors[0].reason.contains(reason), "{found:?}");
        assert_eq!(found.findings.len(), findings);
    }
}

#[test]
fn annotations_set_the_severity_of_packages_and_rules() {
    let rules = r#"# METADATA
# custom: {owner: me, severity: warn}
package a

deny contains "package"

# METADATA
# description: |
#   severity: info
# custom:
#   other:
#     severity: info
#   severity: "block" # Agreed.
deny contains rego.metadata.rule().custom.severity

# METADATA
# custom:
#   severity: info
deny contains "rule"

# METADATA
# custom:
#   severity: HIGH
deny_count contains sprintf("%d", [count(deny)])
"#;
    let old = "package b\n# METADATA\n# custom:\n#   severity: info\ndeny[\"info\"] { true }\ndeny[\"default\"] { true }";
    let found =
        evaluate(&json!({}), &[repository(&[("a.rego", rules), ("b.rego", old)]), policy("stored", old)]);
    assert_eq!(
        said(&found),
        [
            "repository/a.deny Block: block",
            "repository/a.deny Warn: package",
            "repository/a.deny Info: rule",
            "repository/a.deny_count Warn: 3",
            "repository/b.deny Block: default",
            "repository/b.deny Info: info",
            "stored/b.deny Block: default",
            "stored/b.deny Block: info",
        ]
    );
}
