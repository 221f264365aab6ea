//! Terragrunt's settings that a run refuses: its environment variables, and configuration that Plumbline does not know.

use plumbline_formats::variables::environment::matches_any;
use serde_json::Value;

/// The second is deprecated, and missing from the help.
const PREFIXES: [&str; 2] = ["TG_", "TERRAGRUNT_"];
/// Hidden and renamed settings, which the help does not list.
const UNLISTED: &[&str] = &[
    "AUTO_INIT",
    "CTX_*",
    "DOWNLOAD",
    "ENGINE_*",
    "EXPERIMENTAL_*",
    "FETCH_DEPENDENCY_*",
    "IAM_*",
    "NO_*",
    "TELEMETRY_*",
    "TFPATH",
];
/// Feature flags are inputs of the configuration.
const ALLOWED: &str = "FEATURE";

const HOOK: &str = "commands execute if name on_errors run_on_error suppress_stdout working_dir";
/// The keys that a run handles, or that only affect what Terragrunt itself prepares. `*` stands for a block's label.
const KNOWN: [(&[&str], &str); 7] = [
    (
        &[],
        "catalog dependencies dependency dependent_modules download_dir errors exclude feature generate \
         iam_assume_role_duration iam_assume_role_session_name iam_role iam_web_identity_token inputs locals prevent_destroy \
         remote_state retry_max_attempts retry_sleep_interval_sec retryable_errors skip terraform terraform_binary \
         terraform_version_constraint terragrunt_version_constraint",
    ),
    (
        &["terraform"],
        "after_hook before_hook copy_terraform_lock_file error_hook exclude_from_copy extra_arguments include_in_copy \
         mutable source update_source_with_cas version",
    ),
    (&["terraform", "before_hook", "*"], HOOK),
    (&["terraform", "after_hook", "*"], HOOK),
    (
        &["terraform", "extra_arguments", "*"],
        "arguments commands env_vars name optional_var_files required_var_files",
    ),
    (
        &["dependency", "*"],
        "config_path enabled inputs mock_outputs mock_outputs_allowed_terraform_commands \
         mock_outputs_merge_strategy_with_state mock_outputs_merge_with_state name outputs skip",
    ),
    (&["exclude"], "actions exclude_dependencies if no_run"),
];

/// The name of an environment variable without Terragrunt's prefix, if it has one and may be reserved.
pub(super) fn unprefixed(name: &str) -> Option<&str> {
    PREFIXES.iter().find_map(|prefix| name.strip_prefix(prefix)).filter(|name| *name != ALLOWED)
}

/// Whether Terragrunt, which printed `help`, reads this environment variable.
pub(super) fn is_reserved(name: &str, help: &str) -> bool {
    let mut listed =
        help.split(|one: char| !(one.is_ascii_alphanumeric() || one == '_')).filter_map(unprefixed);
    unprefixed(name).is_some_and(|name| matches_any(name, UNLISTED) || listed.any(|one| one == name))
}

/// The first block or attribute of a rendered configuration that is set and not known.
pub(super) fn find_unknown(rendered: &Value) -> Option<String> {
    KNOWN.iter().find_map(|(path, known)| unknown_at(rendered, path, known))
}

fn unknown_at(value: &Value, path: &[&str], known: &str) -> Option<String> {
    let mut entries = value.as_object()?.iter();
    match path.split_first() {
        Some((step, rest)) => entries
            .filter(|(key, _)| *step == "*" || key == step)
            .find_map(|(key, inner)| Some(format!("{key}.{}", unknown_at(inner, rest, known)?))),
        None => entries
            .find(|(key, value)| is_set(value) && !known.split(' ').any(|one| one == *key))
            .map(|(key, _)| key.clone()),
    }
}

/// Terragrunt also renders what a configuration omits.
fn is_set(value: &Value) -> bool {
    match value {
        Value::Null | Value::Bool(false) => false,
        Value::Bool(true) | Value::Number(_) => true,
        Value::String(text) => !text.is_empty(),
        Value::Array(items) => !items.is_empty(),
        Value::Object(entries) => entries.values().any(is_set),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_terragrunts_own_variables_are_reserved() {
        let help = "--source value  Download from here. [$TG_SOURCE]\n--feature value [$TG_FEATURE]";
        for name in ["TG_SOURCE", "TERRAGRUNT_SOURCE", "TERRAGRUNT_TFPATH", "TG_NO_CAS"] {
            assert!(is_reserved(name, help), "{name}");
        }
        for name in ["TG_ENVIRONMENT", "TERRAGRUNT_ENV", "TG_SOURCE_BUCKET", "TG_FEATURE", "SOURCE"] {
            assert!(!is_reserved(name, help), "{name}");
        }
    }

    #[test]
    fn an_unknown_key_is_found_only_if_it_is_set() {
        let hook = |timeout| json!({ "terraform": { "before_hook": { "lint": { "if": true, "timeout": timeout } } } });
        assert_eq!(find_unknown(&hook(json!(5))).unwrap(), "terraform.before_hook.lint.timeout");
        assert_eq!(find_unknown(&hook(json!(null))), None);
        assert_eq!(
            find_unknown(&json!({ "inputs": { "any": 1 }, "engine": { "source": "x" } })).unwrap(),
            "engine"
        );
    }
}
