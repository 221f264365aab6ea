//! What a unit's configuration does differently for `apply` or `destroy` than for `plan`. A run applies its saved plan, so it
//! cannot follow such a difference.

use std::collections::BTreeSet;

use serde_json::Value;

use super::arguments;
use super::rendered::Rendered;

/// What a saved plan fixes.
const PLANNED: [&str; 4] = ["/inputs", "/generate", "/remote_state", "/terraform/source"];

/// The paths of the values that differ between two renderings.
pub(super) fn differing_values(one: &Rendered, other: &Rendered) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for pointer in PLANNED {
        let [one, other] = [one, other].map(|rendered| rendered.all.pointer(pointer).unwrap_or(&Value::Null));
        add_differences(pointer[1..].replace('/', "."), one, other, &mut found);
    }
    found
}

fn add_differences(path: String, one: &Value, other: &Value, found: &mut BTreeSet<String>) {
    match (one, other) {
        _ if one == other => {}
        (Value::Object(ones), Value::Object(others)) => {
            for key in BTreeSet::from_iter(ones.keys().chain(others.keys())) {
                add_differences(format!("{path}.{key}"), &one[key], &other[key], found);
            }
        }
        _ => drop(found.insert(path)),
    }
}

/// The names of the `extra_arguments` blocks that give values to only one command.
#[derive(Debug, PartialEq)]
pub(super) struct OneSided {
    /// `terragrunt apply` has these only if it is given the saved plan.
    pub(super) plan: BTreeSet<String>,
    pub(super) apply: BTreeSet<String>,
}

/// Compares the `extra_arguments` of `plan` with those of `command`. `plan_file` is the value of `-out`.
pub(super) fn one_sided(
    plan: &Rendered,
    apply: &Rendered,
    command: &str,
    plan_file: Option<&str>,
) -> OneSided {
    let (planned, applied) = (values(plan, "plan", None), values(apply, command, plan_file));
    let only = |these: &[(&String, String)], those: &[(&String, String)]| {
        let own = these.iter().filter(|(_, value)| those.iter().all(|(_, other)| other != value));
        BTreeSet::from_iter(own.map(|(block, _)| (*block).clone()))
    };
    let mut given =
        apply.terraform.extra_arguments_for(command).flat_map(|(_, block)| block.arguments.iter().flatten());
    let is_saved = given.any(|argument| Some(argument.as_str()) == plan_file);
    OneSided {
        plan: if is_saved { BTreeSet::new() } else { only(&planned, &applied) },
        apply: only(&applied, &planned),
    }
}

/// Everything but limits and display options, each with the name of its block.
fn values<'r>(rendered: &'r Rendered, command: &str, plan_file: Option<&str>) -> Vec<(&'r String, String)> {
    let mut found = Vec::new();
    for (name, block) in rendered.terraform.extra_arguments_for(command) {
        let mut given = block.arguments.clone().unwrap_or_default();
        given.retain(|argument| Some(argument.as_str()) != plan_file);
        let mut values = arguments::sort(&given, false).map_or(given, |sorted| sorted.variables);
        let files = block.required_var_files.iter().chain(&block.optional_var_files).flatten();
        values.extend(files.map(|file| format!("-var-file={file}")));
        values.extend(block.env_vars.iter().flatten().map(|(key, value)| format!("{key}={value}")));
        found.extend(values.into_iter().map(|value| (name, value)));
    }
    found
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn arguments_are_one_sided_only_if_they_could_change_the_result() {
        for (setting, value, plan, apply) in [
            ("arguments", json!(["-parallelism=5", "-auto-approve", "-var-file", "a"]), 0, 0),
            ("required_var_files", json!(["a"]), 0, 0),
            ("arguments", json!(["saved"]), 0, 0),
            ("env_vars", json!(null), 1, 0),
            ("arguments", json!(["-var-file=a", "-var", "size=2"]), 0, 1),
            ("arguments", json!(["-target=a.b"]), 1, 1),
            ("optional_var_files", json!(["a", "b"]), 0, 1),
            ("env_vars", json!({ "AWS_REGION": "eu-west-1" }), 1, 1),
        ] {
            let blocks = json!({
                "early": { "commands": ["plan"], "arguments": ["-var-file=a", "-out=saved"] },
                "late": { "commands": ["apply"], setting: value },
            });
            let rendered =
                Rendered::parse(&json!({ "terraform": { "extra_arguments": blocks } }).to_string()).unwrap();
            let found = one_sided(&rendered, &rendered, "apply", Some("saved"));
            assert_eq!((found.plan.len(), found.apply.len()), (plan, apply), "{blocks}");
        }
    }

    #[test]
    fn values_are_compared_by_path_and_only_if_the_plan_fixes_them() {
        let rendered = |command: &str| {
            let all = json!({ "iam_role": command, "inputs": { "size": 1, "tags": { command: true } } });
            Rendered::parse(&all.to_string()).unwrap()
        };
        let found = differing_values(&rendered("plan"), &rendered("apply"));
        assert_eq!(Vec::from_iter(found), ["inputs.tags.apply", "inputs.tags.plan"]);
    }
}
