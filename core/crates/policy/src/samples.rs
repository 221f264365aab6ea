//! Plans to try policies on.

use serde_json::{Value, json};

/// One change of every kind, with the fields that terraform 1.x writes.
pub(crate) const PLAN: &str = include_str!("sample_plan.json");

/// The facts that go with [`PLAN`].
pub(crate) fn facts() -> Value {
    let (id, time, now_ns) =
        ("00000000-0000-0000-0000-000000000000", "2026-01-01T00:00:00Z", 1_767_225_600_000_000_000_i64);
    let workspace = json!({
        "id": id, "name": "sample", "created_at": time, "environment": "dev", "tags": {}, "working_directory": ".",
        "branch": "main", "repository": "example/sample", "tool_version": "1.11.4",
    });
    let run = json!({
        "id": id, "created_at": time, "message": "", "source": "api", "is_destroy": false, "is_speculative": false,
        "refresh": true, "refresh_only": false, "targets": [], "replaces": [], "variables": {}, "pull_request": null,
        "excludes": [], "invokes": [], "created_by": {"email": "sample@example.com", "name": "Sample User"},
    });
    let commit = json!({
        "sha": "0".repeat(40), "message": "Sample", "author_name": "Sample User",
        "author_email": "sample@example.com", "time_ns": now_ns,
    });
    let context = json!({
        "now_ns": now_ns, "business_unit": {"id": id, "slug": "sample"}, "workspace": workspace, "run": run,
        "commit": commit, "cost": {"currency": "USD", "before": 10.0, "after": 12.5, "delta": 2.5, "unpriced": 0},
    });
    json!({"allow_destroy": false, "required_tags": ["Owner"], "context": context})
}

/// A plan of at least so many bytes: many machines that are updated. As in plans of terraform, each stands in the changes, in
/// the planned values and in the state before. For measurements.
pub fn plan_of(bytes: usize) -> String {
    let sample: Value = serde_json::from_str(PLAN).expect("the sample is JSON: a test evaluates it");
    let changes = sample["resource_changes"].as_array().expect("the sample has changes");
    let machine = changes.iter().find(|change| change["type"] == "aws_instance").expect("it has a machine");
    let mut lists = [const { Vec::new() }; 3];
    let mut written = 0;
    for number in 0.. {
        let mut change = machine.clone();
        let address = format!("module.fleet.aws_instance.web[{number}]");
        change["address"] = json!(address);
        let resource = |values: &Value| {
            json!({ "address": address, "mode": "managed", "type": "aws_instance", "name": "web", "index": number,
                "schema_version": 1, "values": values, "sensitive_values": {} })
        };
        let planned = resource(&change["change"]["after"]);
        let prior = resource(&change["change"]["before"]);
        for (list, part) in lists.iter_mut().zip([change, planned, prior]) {
            let text = part.to_string();
            written += text.len() + 1;
            list.push(text);
        }
        if written >= bytes {
            break;
        }
    }
    let [changes, planned, prior] = lists.map(|list| list.join(","));
    format!(
        r#"{{"format_version":"1.2","resource_changes":[{changes}],
        "planned_values":{{"root_module":{{"resources":[{planned}]}}}},
        "prior_state":{{"values":{{"root_module":{{"resources":[{prior}]}}}}}}}}"#
    )
}
