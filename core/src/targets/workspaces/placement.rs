//! Where the runs of a workspace execute: its agent pool, and the risks of choosing one.

use super::{InvalidField, Workspace, WorkspaceError, options_store};
use crate::formats::ids::{BusinessUnitId, PoolId};
use crate::formats::notices::{self, Notice};
use crate::formats::uploads::UploadMode;
use crate::platform::db::{DbError, Tx};
use crate::targets::pools::admission::{self, Untrusted};
use crate::targets::pools::{NONE, offline_warning};

/// The pool to store; `None` for the installation's own launcher.
pub(super) async fn check(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    name: &str,
) -> Result<Option<PoolId>, WorkspaceError> {
    if name == NONE {
        return Ok(None);
    }
    match admission::hold(tx, unit, name).await? {
        None => Err(InvalidField::new("pool", "is not an agent pool of this business unit").into()),
        found => Ok(found),
    }
}

/// What may not work as the admin expects, now that `after` is stored.
#[plumbline_macros::boxed]
pub(super) async fn warnings(
    tx: &Tx<'_>,
    before: &Workspace,
    after: &Workspace,
) -> Result<Vec<Notice>, DbError> {
    let mut warnings = Vec::new();
    let mut warn = |code, text: String| warnings.push(Notice::warning(code, text));
    if after.options.pool_id != before.options.pool_id {
        let runs = options_store::count_runs_elsewhere(tx, after.id, after.options.pool_id).await?;
        if runs > 0 {
            warn(
                notices::RUNS_KEEP_POOL,
                format!(
                    "unfinished runs ({runs}) keep the pool setting that they were created with, and still get the \
                 workspace's credentials; to move them, cancel them and start them again"
                ),
            );
        }
    }
    let Some(pool) = after.options.pool_id else { return Ok(warnings) };
    if after.options.pool_id != before.options.pool_id {
        let (name, agents_online) = admission::count_online(tx, pool).await?;
        offline_warning(&name, agents_online).into_iter().for_each(|text| warn(notices::POOL_OFFLINE, text));
    }
    for account in options_store::accounts_trusting_executor(tx, after.id).await? {
        warn(
            notices::AGENTS_NOT_TRUSTED,
            format!(
                "the AWS account {account} trusts the installation's executor role, which agents do not have; switch the \
             account to workload identity, or let it trust the agents' hosts and set PLUMBLINE_HOST_IDENTITY=on there"
            ),
        );
    }
    if let Some(profile) = &after.options.executor_profile
        && !admission::offers_profile(tx, pool, profile).await?
    {
        warn(
            notices::PROFILE_NOT_OFFERED,
            format!("no agent of the pool offers the executor profile {profile}; runs wait until one does"),
        );
    }
    if after.options.uploads != UploadMode::Off
        && let Some(text) = admission::refusal(tx, pool, Untrusted::Upload).await?
    {
        warn(notices::POOL_REFUSES_UPLOADS, text);
    }
    Ok(warnings)
}
