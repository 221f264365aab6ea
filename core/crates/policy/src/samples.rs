//! Plans to try policies on.

use serde_json::{Value, json};

/// One change of every kind, with the fields that terraform 1.x writes.
pub(crate) const PLAN: &str = include_str!("sample_plan.json");

/// The facts that go with [`PLAN`].
pub(crate) fn facts() -> Value {
    json!({"allow_destroy": false, "required_tags": ["Owner"]})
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
