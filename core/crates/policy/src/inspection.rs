//! Looking at a policy before it is used. Runs in the worker.

use crate::syntax::Module;
use crate::{Checked, Policy, evaluation, modules, samples};

/// What a plan has, as terraform writes it, and the facts of Plumbline. Rendered charts have `manifests`.
const PLAN: [&str; 20] = [
    "format_version",
    "terraform_version",
    "variables",
    "planned_values",
    "resource_drift",
    "resource_changes",
    "deferred_changes",
    "deferred_action_invocations",
    "action_invocations",
    "output_changes",
    "prior_state",
    "configuration",
    "relevant_attributes",
    "checks",
    "timestamp",
    "applyable",
    "complete",
    "errored",
    "manifests",
    "plumbline",
];
const RESOURCE_CHANGE: [&str; 12] = [
    "address",
    "previous_address",
    "module_address",
    "mode",
    "type",
    "name",
    "index",
    "provider_name",
    "change",
    "action_reason",
    "deposed",
    "action_invocation_reason",
];
const CHANGE: [&str; 11] = [
    "actions",
    "before",
    "after",
    "after_unknown",
    "before_sensitive",
    "after_sensitive",
    "replace_paths",
    "importing",
    "generated_config",
    "before_identity",
    "after_identity",
];

/// Parses the policy, evaluates it over a small plan of every kind of change, and says what is odd about it.
pub(crate) fn check(policy: &Policy) -> Result<Checked, String> {
    let modules = modules::load(policy.files.iter().filter(|file| !file.is_test()))?;
    let rules = evaluation::judging(&modules.read)?;
    evaluation::evaluate(policy, &samples::input()?)?;
    let mut warnings: Vec<String> = modules.read.iter().flat_map(warnings).collect();
    warnings.dedup();
    Ok(Checked { rules: rules.into_iter().collect(), warnings })
}

fn warnings(module: &Module) -> Vec<String> {
    let strange = module.input_paths.iter().filter_map(|path| unknown_part(path));
    let mut warnings: Vec<String> =
        strange.map(|path| format!("{path} is not a plan field: rules that use it never match")).collect();
    if module.rules.iter().any(|rule| rule.name == "exception") {
        warnings.push("`exception` rules are ignored: create a waiver instead".into());
    }
    warnings
}

/// The path up to the first part that no plan has.
fn unknown_part(path: &[Option<String>]) -> Option<String> {
    let known = |at: usize, names: &[&str]| match path.get(at) {
        Some(Some(name)) => names.contains(&name.as_str()),
        Some(None) | None => true,
    };
    let is = |at: usize, name: &str| path.get(at).is_some_and(|part| part.as_deref() == Some(name));
    let unknown = if !known(0, &PLAN) {
        0
    } else if !(is(0, "resource_changes") || is(0, "resource_drift")) {
        return None;
    } else if !known(2, &RESOURCE_CHANGE) {
        2
    } else if is(2, "change") && !known(3, &CHANGE) {
        3
    } else {
        return None;
    };
    let parts = path[..=unknown].iter().map(|part| part.as_deref().unwrap_or("_"));
    Some(format!("input.{}", parts.collect::<Vec<_>>().join(".")))
}

#[cfg(test)]
mod tests {
    use super::unknown_part;

    fn path(text: &str) -> Vec<Option<String>> {
        text.split('.').map(|part| (part != "_").then(|| part.to_owned())).collect()
    }

    #[test]
    fn only_what_no_plan_has_is_strange() {
        for (wanted, strange) in [
            ("resource_changes._.change.after.tags.Owner", None),
            ("plumbline.allow_destroy", None),
            ("_.change", None),
            ("planned_values.root_module", None),
            ("resources._.type", Some("input.resources")),
            ("resource_changes._.values", Some("input.resource_changes._.values")),
            ("resource_changes._.change.new", Some("input.resource_changes._.change.new")),
        ] {
            assert_eq!(unknown_part(&path(wanted)).as_deref(), strange, "{wanted}");
        }
    }
}
