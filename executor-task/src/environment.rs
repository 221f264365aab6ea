//! Decides which programs of a run get the environment variables that users set.
//!
//! `plan` and `apply` get all of them. `init` holds the Git login, so it gets only names that Terraform itself reads. Hooks
//! get those that are not secret. `show` and `output` get `TF_VAR_` variables that are not secret.
//! Git, scanners and Helm runs get none. A reserved name, or one that
//! conflicts with a linked cloud account, fails the run: no variable is dropped or overridden silently.

use std::ffi::OsString;

use plumbline_formats::protocol::{Bundle, Variable};
use plumbline_formats::variables::environment::{
    AZURE_PHASE_IDENTITIES, GCP_PHASE_IDENTITIES, INPUT_PREFIX, check_name, matches_any,
};
use plumbline_formats::variables::hcl;
use plumbline_formats::workspaces::WorkspaceKind;

use crate::error::StepError;
use crate::secret_files;
use crate::session::Session;

type Environment = Vec<(OsString, OsString)>;

/// Read by `init`. OpenTofu also evaluates variables there.
const FOR_INIT: &[&str] =
    &["TF_TOKEN_*", "TF_LOG*", "TF_REGISTRY_*", "TF_PROVIDER_DOWNLOAD_RETRY", "TF_VAR_*"];
/// Inherited from the executor unless a user sets them.
const DEFAULTS: [&str; 5] = ["LANG", "TZ", "SSL_CERT_FILE", "SSL_CERT_DIR", "GOGC"];

/// Names that a linked account sets, or that would make a provider choose other credentials.
const AWS: &[&str] = &[
    "AWS_ACCESS_KEY*",
    "AWS_SECRET_ACCESS_KEY",
    "AWS_SECRET_KEY",
    "AWS_SESSION_TOKEN",
    "AWS_SECURITY_TOKEN",
    "AWS_PROFILE",
    "AWS_DEFAULT_PROFILE",
    "AWS_ROLE_ARN",
    "AWS_WEB_IDENTITY_TOKEN_FILE",
    "AWS_SHARED_CREDENTIALS_FILE",
    "AWS_CONFIG_FILE",
    "AWS_REGION",
    "AWS_DEFAULT_REGION",
    "AWS_CONTAINER_*",
];
const AZURE: &[&str] = &[
    "ARM_CLIENT_*",
    "ARM_TENANT_ID*",
    "ARM_SUBSCRIPTION_ID",
    "ARM_OIDC_*",
    "ARM_USE_OIDC",
    "ARM_USE_MSI",
    "ARM_USE_CLI",
    "ARM_USE_AKS_WORKLOAD_IDENTITY",
    "AZURE_FEDERATED_TOKEN_FILE",
    AZURE_PHASE_IDENTITIES[0],
    AZURE_PHASE_IDENTITIES[1],
];
const GCP: &[&str] = &[
    "GOOGLE_CREDENTIALS",
    "GOOGLE_APPLICATION_CREDENTIALS",
    "GOOGLE_CLOUD_KEYFILE_JSON",
    "GCLOUD_KEYFILE_JSON",
    "GOOGLE_OAUTH_ACCESS_TOKEN",
    "GOOGLE_IMPERSONATE_SERVICE_ACCOUNT",
    "GOOGLE_PROJECT",
    "GOOGLE_CLOUD_PROJECT",
    "GCLOUD_PROJECT",
    "CLOUDSDK_CORE_PROJECT",
    "GOOGLE_REGION",
    GCP_PHASE_IDENTITIES[0],
    GCP_PHASE_IDENTITIES[1],
];
const CLUSTER: &[&str] = &["KUBECONFIG", "KUBE_*"];

/// The variables of `plan` and `apply`.
pub(crate) fn for_providers(bundle: &Bundle) -> Result<Environment, StepError> {
    select(bundle, |_| true)
}

/// The variables of `init`.
pub(crate) fn for_init(bundle: &Bundle) -> Result<Environment, StepError> {
    select(bundle, |variable| matches_any(&variable.key, FOR_INIT))
}

/// The variables of the workspace's build command, which an admin has set. Secret files exist only during plan and apply.
pub(crate) fn for_build(bundle: &Bundle) -> Result<Environment, StepError> {
    select(bundle, |variable| !secret_files::is_path(bundle, variable))
}

/// The variables of hooks.
pub(crate) fn for_hooks(bundle: &Bundle) -> Result<Environment, StepError> {
    match bundle.kind {
        WorkspaceKind::Terraform => {
            select(bundle, |variable| !variable.is_secret && !secret_files::is_path(bundle, variable))
        }
        WorkspaceKind::Helm => Ok(Vec::new()),
    }
}

/// The variables that an agent's operator gives to plans and applies, unless the workspace has its own or links an account.
pub(crate) fn of_host(session: &Session) -> Environment {
    let Session { bundle, settings, .. } = session;
    let passed = settings.host.variables.iter();
    let passed =
        passed.filter(|(name, _)| !is_set(bundle, name) && conflicting_account(bundle, name).is_none());
    passed.map(|(name, value)| (name.into(), value.into())).collect()
}

/// Refuses the variable of an identity token if the run sets it otherwise.
pub(crate) fn check_token_variable(bundle: &Bundle, name: &str) -> Result<(), StepError> {
    match conflicting_account(bundle, name).or(is_set(bundle, name).then_some("environment variable")) {
        None => Ok(()),
        Some(other) => Err(StepError::Permanent(format!(
            "the identity token in {name} conflicts with the workspace's {other}: remove one of them"
        ))),
    }
}

fn is_set(bundle: &Bundle, name: &str) -> bool {
    bundle.environment_variables.iter().any(|variable| variable.key == name)
}

/// For calls that start no provider. Their heap is small, and collecting it less often saves a third of their time.
pub(crate) fn fast_start() -> Environment {
    std::env::var_os("GOGC").is_none().then(|| ("GOGC".into(), "400".into())).into_iter().collect()
}

/// The same saving for `plan` and `show`, if the state is known to be small, memory is plentiful, and nobody has tuned Go.
pub(crate) fn for_small_plan(session: &Session, command: &str) -> Environment {
    let is_tuned = std::env::var_os("GOGC").is_some();
    if is_tuned || !matches!(command, "plan" | "show") || session.bundle.external.is_some() {
        return Vec::new();
    }
    let state_bytes = session.bundle.state.as_ref().map_or(0, |state| state.size_bytes);
    let limit =
        heap_bytes_max(&session.bundle.environment_variables, state_bytes, crate::memory::free_bytes());
    let Some(limit) = limit else { return Vec::new() };
    [fast_start(), vec![("GOMEMLIMIT".into(), limit.to_string().into())]].concat()
}

/// Adds what every program gets. It comes last and so wins, except for [`DEFAULTS`].
pub(crate) fn complete(session: &Session, mut environment: Environment) -> Environment {
    let mut plain = session.plain_environment();
    plain.retain(|(name, _)| {
        !(DEFAULTS.iter().any(|default| name == default) && environment.iter().any(|(set, _)| set == name))
    });
    environment.extend(plain);
    environment.extend(crate::hcp_environment::variables(&session.bundle));
    environment
}

/// The `TF_VAR_` variables, each with the name of the Terraform variable that it sets.
pub(crate) fn inputs(bundle: &Bundle) -> impl Iterator<Item = (&str, &Variable)> {
    bundle.environment_variables.iter().filter_map(|one| Some((one.key.strip_prefix(INPUT_PREFIX)?, one)))
}

/// The values to redact. Terraform shows the strings of a list or map in a `TF_VAR_` variable one by one.
pub(crate) fn secrets(bundle: &Bundle) -> Vec<String> {
    let whole = bundle.environment_variables.iter().filter(|one| one.is_secret).map(|one| one.value.clone());
    let parts = inputs(bundle)
        .filter(|(_, one)| one.is_secret && one.value.trim_start().starts_with(['[', '{']))
        .flat_map(|(_, one)| hcl::quoted_strings(&one.value));
    whole.chain(parts).chain(crate::encryption::passphrases(bundle)).collect()
}

/// Checks every variable, so that a run fails at its first program, and returns the wanted ones.
fn select(bundle: &Bundle, is_wanted: impl Fn(&Variable) -> bool) -> Result<Environment, StepError> {
    for Variable { key, .. } in &bundle.environment_variables {
        check_name(key).map_err(StepError::Permanent)?;
        if let Some(account) = conflicting_account(bundle, key) {
            return Err(StepError::Permanent(format!(
                "the environment variable {key} conflicts with the {account} linked to this workspace: remove the \
                 variable (`plumb var effective` shows where it is set), or unlink the {account}"
            )));
        }
    }
    let wanted = bundle.environment_variables.iter().filter(|variable| is_wanted(variable));
    Ok(wanted.map(|variable| (variable.key.clone().into(), variable.value.clone().into())).collect())
}

fn conflicting_account(bundle: &Bundle, name: &str) -> Option<&'static str> {
    let accounts = [
        ("AWS account", bundle.aws.is_some(), AWS),
        ("Azure subscription", bundle.environment.contains_key("ARM_SUBSCRIPTION_ID"), AZURE),
        ("GCP project", bundle.environment.contains_key("GOOGLE_PROJECT"), GCP),
        ("cluster", bundle.cluster.is_some(), CLUSTER),
    ];
    let found = accounts.into_iter().find(|(_, is_linked, names)| *is_linked && matches_any(name, names));
    found.map(|(account, ..)| account)
}

/// A soft limit, because a plan can be large although its state is small. `None` if there is no memory to spare, or
/// the workspace tunes Go itself.
fn heap_bytes_max(variables: &[Variable], state_bytes: i64, free_bytes: Option<u64>) -> Option<u64> {
    const STATE_BYTES_MAX: i64 = 1 << 20;
    const FREE_BYTES_MIN: u64 = 4 << 30;
    if variables.iter().any(|variable| matches_any(&variable.key, &["GOGC", "GOMEMLIMIT"])) {
        return None;
    }
    free_bytes.filter(|free| state_bytes <= STATE_BYTES_MAX && *free >= FREE_BYTES_MIN).map(|free| free / 2)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_workspaces_own_go_setting_disables_the_tuning() {
        for (key, limit) in [("GOGC", None), ("GOMEMLIMIT", None), ("TZ", Some(2 << 30))] {
            let variable = Variable {
                key: key.into(),
                value: "100".into(),
                is_secret: false,
                is_hcl: false,
                warn_if_unused: false,
            };
            assert_eq!(heap_bytes_max(&[variable], 0, Some(4 << 30)), limit, "{key}");
        }
    }

    #[test]
    fn a_large_state_and_scarce_or_unknown_memory_keep_the_default_garbage_collection() {
        assert_eq!(heap_bytes_max(&[], 1 << 20, Some(4 << 30)), Some(2 << 30));
        for (state_bytes, free_bytes) in [(2 << 20, Some(64 << 30)), (0, Some(3 << 30)), (0, None)] {
            assert_eq!(heap_bytes_max(&[], state_bytes, free_bytes), None);
        }
    }
}
