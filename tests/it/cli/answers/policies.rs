//! The commands about policies.

use serde_json::{Value, json};

use super::Row;
use super::Scripts::{Get, Nothing};
use super::world::id;

pub(super) fn replies() -> Vec<(&'static str, u16, Value)> {
    let check = json!({ "status": "passed", "reason": null, "warnings": ["no plan has input.x"] });
    let applicability = json!({ "input": "scalr", "applies_to": "terraform", "is_overridden": true });
    let summary =
        json!({ "version": 2, "severity": "warn", "enabled": true, "check": check, "restored_from": 1 });
    let mut version = summary.clone();
    (version["rego"], version["applicability"]) = (json!("package main"), applicability);
    let mut policy = version.clone();
    policy["id"] = json!(id('L'));
    policy["name"] = json!("tags");
    policy["version_in_use"] = json!(1);
    let mut listed = policy.clone();
    listed.as_object_mut().unwrap().remove("rego");
    let started = json!({ "task_id": id('T') });
    vec![
        ("GET /policies", 200, json!({ "items": [listed] })),
        ("POST /policies", 201, policy.clone()),
        ("GET /policies/L", 200, policy.clone()),
        ("PUT /policies/L", 200, policy.clone()),
        ("DELETE /policies/L", 204, Value::Null),
        ("GET /policies/L/versions", 200, json!([summary])),
        ("GET /policies/L/versions/12", 200, version),
        ("POST /policies/L/versions/12/restore", 201, policy),
        ("POST /policies/test", 202, started.clone()),
        ("POST /policies/verify", 202, started),
    ]
}

const SAVED: &str = "Saved tags as version 2.\nInput: scalr. Applies to Terraform runs (overridden in METADATA).\n\
    Warning: no plan has input.x";

pub(super) fn rows() -> Vec<Row> {
    vec![
        (
            "policy list",
            "GET /policies",
            Get("GET /policies"),
            "ID NAME SEVERITY VERSION IN USE INPUT RUNS DESCRIPTION\nL tags warn 2 1 scalr terraform (overridden)",
        ),
        ("policy show tags", "GET /policies/L", Get("GET /policies/L"), "package main"),
        (
            "policy show L --version 12",
            "GET /policies/L/versions/12",
            Get("GET /policies/L/versions/12"),
            "package main",
        ),
        (
            // A file that is the same on every machine.
            "policy save other /proc/sys/kernel/ostype --severity info",
            r#"POST /policies {"name":"other","rego":"Linux\n","severity":"info"}"#,
            Get("POST /policies"),
            SAVED,
        ),
        (
            "policy save tags /proc/sys/kernel/ostype",
            r#"PUT /policies/L {"rego":"Linux\n"}"#,
            Get("PUT /policies/L"),
            SAVED,
        ),
        (
            "policy versions L",
            "GET /policies/L/versions",
            Get("GET /policies/L/versions"),
            "VERSION SAVED SEVERITY CHECK NOTE\n2 - warn passed restored from 1",
        ),
        (
            "policy restore L 12",
            "POST /policies/L/versions/12/restore",
            Get("POST /policies/L/versions/12/restore"),
            SAVED,
        ),
        ("policy delete tags --yes", "DELETE /policies/L", Nothing, "Deleted the policy tags."),
        (
            "policy test --run R --bundled",
            r#"POST /policies/test {"bundled":true,"run_id":"R"}"#,
            Get("GET /tasks/T"),
            "3 rules evaluated, no findings.",
        ),
        (
            "policy verify /proc/sys/kernel/ostype /proc/sys/kernel/ostype",
            r#"POST /policies/verify {"rego":"Linux\n","tests_rego":"Linux\n"}"#,
            Get("GET /tasks/T"),
            "passed test_tags",
        ),
    ]
}
