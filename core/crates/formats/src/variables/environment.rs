//! Which environment variables a user may set. The API checks a name when it is stored, and the executor again before use.

use super::{KEY_CHARS_MAX, check_key};

/// Prefix of the environment variables that give a Terraform variable its value.
pub const INPUT_PREFIX: &str = "TF_VAR_";
/// Prefix of the environment variables that hold a registry's token.
pub const TOKEN_PREFIX: &str = "TF_TOKEN_";
/// Set in the runs that get the variables of HCP Terraform's run environment.
pub const HCP_WORKSPACE_NAME: &str = "TFC_WORKSPACE_NAME";

/// The login of an `http` backend. Only a workspace that keeps its own backend can run with them.
pub const HTTP_LOGIN: [&str; 2] = ["TF_HTTP_USERNAME", "TF_HTTP_PASSWORD"];

/// The client IDs for the plan and the apply in a keyless Azure subscription.
pub const AZURE_PHASE_IDENTITIES: [&str; 2] = ["ARM_PLAN_CLIENT_ID", "ARM_APPLY_CLIENT_ID"];
/// The service accounts for the plan and the apply in a keyless GCP project.
pub const GCP_PHASE_IDENTITIES: [&str; 2] = ["GOOGLE_PLAN_SERVICE_ACCOUNT", "GOOGLE_APPLY_SERVICE_ACCOUNT"];

/// Name patterns that cannot be set, with the reason.
const RESERVED: [(&[&str], &str); 11] = [
    (&["TF_HTTP_*"], "it configures the backend that connects Terraform to the workspace's state"),
    (
        &["TF_WORKSPACE", "TF_DATA_DIR"],
        "it selects the state and the data directory, which Plumbline manages",
    ),
    (
        &["TF_CLI_ARGS*"],
        "it adds arguments that approvers do not see; use run options such as --target and --parallelism",
    ),
    (
        &[
            "TF_CLI_CONFIG_FILE",
            "TERRAFORM_CONFIG",
            "TF_REATTACH_PROVIDERS",
            "TF_PLUGIN_*",
            "TF_DISABLE_PLUGIN_TLS",
        ],
        "it changes how providers are installed or started; ask the operator to configure a provider mirror",
    ),
    (
        &["TF_LOG_PATH*", "TF_TEMP_LOG_PATH", "TF_LOG_SDK_PROTO_DATA_DIR"],
        "it writes logs to files that are not redacted; set only TF_LOG, and read the run's log",
    ),
    (
        &["PLUMBLINE_*", "HOME", "TMPDIR", "TF_IN_AUTOMATION", "TF_INPUT", "CHECKPOINT_DISABLE"],
        "the executor sets it for every run",
    ),
    (&["PATH", "LD_*", "GCONV_PATH", "BASH_ENV"], "it changes which programs and libraries a run executes"),
    (&["GIT_*"], "the executor configures Git; store logins with `plumb git-credential`"),
    (
        &["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY"],
        "it reroutes the run's network traffic; ask the operator to set the proxy on the executor",
    ),
    (
        &["AWS_EC2_METADATA_*", "AWS_CONTAINER_*"],
        "it controls access to the executor's own credentials; link an AWS account to the workspace",
    ),
    (&["TF_CLOUD_*"], "it configures HCP Terraform as the backend, and Plumbline stores the state"),
];

/// Refuses a malformed or reserved name, with the reason.
pub fn check_name(name: &str) -> Result<(), String> {
    if !is_well_formed(name) {
        return Err("an environment variable name must be 1 to 255 ASCII letters, digits or underscores, and must not start with \
         a digit"
            .into());
    }
    match RESERVED.iter().find(|(patterns, _)| matches_any(name, patterns) && !HTTP_LOGIN.contains(&name)) {
        Some((_, reason)) => Err(format!("the environment variable {name} cannot be set: {reason}")),
        None => Ok(()),
    }
}

/// Whether a name matches one of the patterns, ignoring case: many programs read `https_proxy` as well as `HTTPS_PROXY`.
/// A pattern is an upper-case name, or a prefix followed by `*`.
pub fn matches_any(name: &str, patterns: &[&str]) -> bool {
    let name = name.to_ascii_uppercase();
    patterns.iter().any(|pattern| match pattern.strip_suffix('*') {
        Some(prefix) => name.starts_with(prefix),
        None => name == *pattern,
    })
}

/// Whether Terraform reads the token of `host` from the variable `name`, in which `__` is a hyphen and `_` a period.
pub fn is_token_for(name: &str, host: &str) -> bool {
    let encoded = name.strip_prefix(TOKEN_PREFIX);
    encoded.is_some_and(|encoded| encoded.replace("__", "-").replace('_', ".").eq_ignore_ascii_case(host))
}

/// A POSIX name, or one of Terraform's two prefixes followed by a variable's name or a host name.
fn is_well_formed(name: &str) -> bool {
    let is_posix = |c: char| c.is_ascii_alphanumeric() || c == '_';
    let is_valid = if let Some(variable) = name.strip_prefix(INPUT_PREFIX) {
        check_key(variable).is_ok()
    } else if let Some(host) = name.strip_prefix(TOKEN_PREFIX) {
        !host.is_empty() && host.chars().all(|c| is_posix(c) || c == '-' || c == '.')
    } else {
        name.starts_with(|c: char| !c.is_ascii_digit()) && name.chars().all(is_posix)
    };
    is_valid && name.chars().count() <= KEY_CHARS_MAX
}
