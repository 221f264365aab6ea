//! The steps of one invocation, in order.

use anyhow::{Context as _, ensure};
use plumbline_core::platform::db::Db;
use plumbline_core::platform::secrets::Keyring;
use plumbline_core::platform::tasks::holds;
use plumbline_runtime::{Environment, RolePrefix, database_from, root_keyring, secrets_manager};
use serde::Serialize;

use crate::function_secrets::{FUNCTION_SECRETS, FunctionSecrets};
use crate::{
    ROLES_PASSWORD, ROOT_KEY_IDS, Report, aws_secrets, check_roots, deployed_keys, first_admin,
    migrate_and_grant, roles,
};

const PAUSE_REASON: &str = "PLUMBLINE_PAUSE_REASON";

/// The response of an invocation. A step that is not configured has no field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Deployment {
    /// Migrations and grants.
    #[serde(flatten)]
    pub report: Report,
    /// The functions whose secret changed, and which therefore need a restart.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub updated_functions: Option<Vec<&'static str>>,
    /// Whether this invocation created the first admin.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub admin_created: Option<bool>,
}

/// Runs [`deploy`] with this process's settings. They are loaded for each call: a warm process would otherwise use a
/// database password or root key that has been replaced.
pub async fn deploy_from_environment() -> anyhow::Result<Deployment> {
    let environment = aws_secrets::with_database_login(&Environment::load().await?).await?;
    Box::pin(deploy(&database_from(&environment)?, &environment)).await
}

/// Migrates, checks the root keys, and then runs the steps that the settings enable.
pub async fn deploy(db: &Db, environment: &Environment) -> anyhow::Result<Deployment> {
    let environment = &aws_secrets::with_root_key(db, environment).await?;
    let secrets = FunctionSecrets::from_environment(environment)?;
    let shared_password = roles::shared_password(environment)?;
    ensure!(
        secrets.is_none() || shared_password.is_none(),
        "set only one of {FUNCTION_SECRETS} and {ROLES_PASSWORD}"
    );
    let uses_keys =
        secrets.is_some() || shared_password.is_some() || environment.find(aws_secrets::ROOT_KEY).is_some();
    let keys = uses_keys.then(|| root_keyring(environment)).transpose()?;
    let prefix = RolePrefix::from_environment(environment)?;
    if secrets.is_some() || shared_password.is_some() {
        roles::require_own(db, environment, prefix, shared_password).await?;
    }
    let report = migrate_and_grant(db, prefix).await?;
    if let Some(reason) = environment.find(PAUSE_REASON) {
        holds::pause_for_deployment(db, reason)
            .await
            .with_context(|| format!("cannot pause for {PAUSE_REASON}"))?;
    }
    // Before any secret is written: functions must not lose a key that still encrypts values.
    let given = Vec::from_iter(keys.iter().flat_map(Keyring::key_ids));
    let key_ids: Vec<&str> = given.iter().copied().chain(environment.find(ROOT_KEY_IDS)).collect();
    check_roots(db, (!key_ids.is_empty()).then(|| key_ids.join(" ")).as_deref()).await?;
    deployed_keys::record(db, &given).await?;
    let mut updated_functions = None;
    if let Some(secrets) = &secrets {
        ensure!(report.grants_applied, "{FUNCTION_SECRETS} requires a database user with CREATEROLE");
        updated_functions = Some(secrets.write(db, prefix, &secrets_manager(environment).await?).await?);
    }
    if let Some(password) = shared_password {
        ensure!(report.grants_applied, "{ROLES_PASSWORD} requires a database user with CREATEROLE");
        roles::set_shared_password(db, prefix, password).await?;
    }
    let admin_created = first_admin::ensure(db, environment).await?;
    Ok(Deployment { report, updated_functions, admin_created })
}
