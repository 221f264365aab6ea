//! Decides which of the arguments and environment variables that Terragrunt gives Terraform a run uses.

use std::collections::BTreeMap;

use plumbline_formats::variables::environment::{INPUT_PREFIX, check_name};

/// Set by whatever starts a program, or without an effect on the result.
const INCIDENTAL: &[&str] = &["PWD", "OLDPWD", "SHLVL", "_", "TRACEPARENT", "TF_PLUGIN_CACHE_DIR"];
/// The session of `iam_role`, which belongs to the plan.
const ROLE_KEYS: &[&str] =
    &["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN", "AWS_SECURITY_TOKEN"];

/// Options whose value may be the next argument.
const WITH_VALUE: [&str; 6] = ["var", "var-file", "backend-config", "lock-timeout", "parallelism", "out"];
/// Options that only change what is displayed, or that the run decides.
const DROPPED: [&str; 10] = [
    "no-color",
    "compact-warnings",
    "concise",
    "json",
    "input",
    "detailed-exitcode",
    "lock",
    "auto-approve",
    "reconfigure",
    "lockfile",
];

/// The arguments that a run takes over, each as `-name=value`.
#[derive(Default, PartialEq, Eq)]
pub(super) struct Arguments {
    /// `-var` and `-var-file`, in their order.
    pub(super) variables: Vec<String>,
    /// `-lock-timeout` and `-parallelism`.
    pub(super) limits: Vec<String>,
    /// The values of `-backend-config`.
    pub(super) backend_config: Vec<String>,
    /// The value of `-out`.
    pub(super) plan_file: Option<String>,
}

/// Sorts the arguments of a command. The error names one that would change the plan without approvers seeing it.
pub(super) fn sort(args: &[String], is_destroy: bool) -> Result<Arguments, String> {
    let (mut sorted, mut args) = (Arguments::default(), args.iter());
    while let Some(arg) = args.next() {
        let Some(option) = arg.strip_prefix('-') else {
            return Err("extra_arguments passes an argument that is not an option; remove it".into());
        };
        let option = option.trim_start_matches('-');
        let (name, value) = match option.split_once('=') {
            Some((name, value)) => (name, Some(value)),
            None if WITH_VALUE.contains(&option) => (option, args.next().map(String::as_str)),
            None => (option, None),
        };
        match (name, value) {
            ("var" | "var-file", Some(value)) => sorted.variables.push(format!("-{name}={value}")),
            ("lock-timeout" | "parallelism", Some(value)) => sorted.limits.push(format!("-{name}={value}")),
            ("backend-config", Some(value)) => sorted.backend_config.push(value.to_owned()),
            ("out", Some(value)) => sorted.plan_file = Some(value.to_owned()),
            ("refresh" | "get" | "backend", None | Some("true")) => {}
            ("destroy", None) if is_destroy => {}
            _ if DROPPED.contains(&name) => {}
            _ => {
                return Err(format!(
                    "Terragrunt passes -{name} to Terraform, which runs do not allow; remove it from extra_arguments, \
                     and use run options such as --target instead"
                ));
            }
        }
    }
    Ok(sorted)
}

/// The variables that Terragrunt added to the `given` ones, or changed.
pub(super) fn added_variables(
    given: &BTreeMap<String, String>,
    recorded: BTreeMap<String, String>,
    has_role: bool,
) -> Result<BTreeMap<String, String>, String> {
    let mut added = BTreeMap::new();
    for (name, value) in recorded {
        let is_ignored =
            INCIDENTAL.contains(&name.as_str()) || (has_role && ROLE_KEYS.contains(&name.as_str()));
        if is_ignored || given.get(&name) == Some(&value) {
            continue;
        }
        match check_name(&name) {
            Ok(()) => drop(added.insert(name, value)),
            // An input whose name no module can declare.
            Err(_) if name.starts_with(INPUT_PREFIX) => {}
            Err(reason) => return Err(format!("{reason}; remove it from env_vars in extra_arguments")),
        }
    }
    Ok(added)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sorted(line: &str) -> Result<Arguments, String> {
        sort(&Vec::from_iter(line.split(' ').map(String::from)), false)
    }

    #[test]
    fn variables_and_limits_are_kept_and_what_changes_the_scope_is_refused() {
        let kept =
            sorted("-var a=b=c -out plan --var-file=x -lock=false -lock-timeout=5m -backend-config=key=k");
        let kept = kept.unwrap();
        assert_eq!(kept.variables, ["-var=a=b=c", "-var-file=x"]);
        assert_eq!([kept.limits, kept.backend_config], [["-lock-timeout=5m"], ["key=k"]]);
        for refused in
            ["-target=a.b", "-replace a.b", "-refresh=false", "-destroy", "-state=x", "-var", "other"]
        {
            assert!(sorted(refused).is_err(), "{refused}");
        }
        assert!(sort(&["-destroy".into()], true) == Ok(Arguments::default()));
    }

    #[test]
    fn only_added_variables_are_kept_and_never_the_keys_of_a_role() {
        let map = |pairs: &[(&str, &str)]| -> BTreeMap<String, String> {
            pairs.iter().map(|(name, value)| ((*name).into(), (*value).into())).collect()
        };
        let given = map(&[("HOME", "/h"), ("AWS_ACCESS_KEY_ID", "own")]);
        let recorded = map(&[
            ("HOME", "/h"),
            ("PWD", "/p"),
            ("TF_PLUGIN_CACHE_DIR", "/c"),
            ("AWS_ACCESS_KEY_ID", "role"),
            ("TF_VAR_a", "1"),
        ]);
        assert_eq!(added_variables(&given, recorded, true), Ok(map(&[("TF_VAR_a", "1")])));
        for reserved in ["HOME", "TF_CLI_ARGS_plan", "LD_PRELOAD", "TF_HTTP_ADDRESS"] {
            assert!(added_variables(&given, map(&[(reserved, "x")]), false).is_err(), "{reserved}");
        }
    }
}
