//! Starts a state check, stores its reports and cleans up after it.

use std::collections::BTreeMap;
use std::time::Duration;

use uuid::Uuid;

use super::{NewStateCheck, StateCheckStatus, store};
use crate::Deps;
use crate::delivery::runs::RunError;
use crate::delivery::runs::service::{cancel_unless_ended, state_checks as runs};
use crate::formats::ids::RunId;
use crate::formats::protocol::state_checks::{StateCheck, StateReport};
use crate::formats::states::locations::is_public_setting;
use crate::platform::access::{Actor, Ctx, Permission};
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::{DbError, Query, Tx};
use crate::targets::discovery::service::settings_for;
use crate::targets::workspaces::{InvalidField, WorkspaceError, writes};

/// Executors that one check starts.
const GROUPS_MAX: usize = 100;
const TIME_LIMIT: Duration = Duration::from_secs(30 * 60);
const RETENTION: Duration = Duration::from_secs(24 * 60 * 60);

/// Queues the runs. Wake the worker after the commit.
#[plumbline_macros::boxed]
pub async fn start(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: NewStateCheck,
) -> Result<StateCheckStatus, RunError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    if let Some((name, _)) = new.backend_config.iter().find(|(name, value)| !is_public_setting(name, value)) {
        let reason = format!("{name} may be a credential; set it as a secret environment variable");
        return Err(WorkspaceError::from(InvalidField::new("backend_config", reason)).into());
    }
    let invalid =
        |reason: &str| WorkspaceError::from(InvalidField::new("discovery_task_id", reason.to_owned()));
    let found = store::find_discovery(tx, ctx.unit()?, new.discovery_task_id).await?;
    let discovery = found.ok_or_else(|| invalid("is not a finished discovery with a backend to check"))?;
    if discovery.state_probes.len() > GROUPS_MAX {
        return Err(
            invalid(&format!("has more than {GROUPS_MAX} cloud accounts; discover fewer entries")).into()
        );
    }
    let profiles =
        BTreeMap::from_iter(new.aws_profiles.into_iter().map(|(name, account)| (name, Some(account))));
    let (id, mut groups): (Uuid, _) = (deps.ids.mint(), Vec::new());
    for group in &discovery.state_probes {
        let mut settings = settings_for(group.workspace.clone(), &discovery.repo_url, &discovery.reference);
        (settings.name, settings.tf_working_dir, settings.var_files) =
            (runs::WORKSPACE_NAME.into(), ".".into(), Vec::new());
        (settings.pool, settings.aws_profiles) = (new.pool.clone(), Some(profiles.clone()));
        store::drop_unregistered(tx, ctx.unit()?, &mut settings).await?;
        let check = StateCheck { backend_defaults: new.backend_config.clone(), ..group.check.clone() };
        groups.push((writes::insert_hidden(tx, deps, ctx, settings).await?, check));
    }
    for (workspace, check) in groups {
        let run = runs::trigger(tx, deps, ctx, &workspace, &discovery.commit_sha).await?;
        store::insert(tx, id, &run, &discovery, &check).await?;
    }
    Ok(StateCheckStatus { id, is_finished: false })
}

#[plumbline_macros::boxed]
pub async fn get(deps: &Deps, ctx: &Ctx, id: Uuid) -> Result<StateCheckStatus, RunError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    let is_finished = store::is_finished(&deps.db.conn().await?, ctx.scope.unit(), id).await?;
    Ok(StateCheckStatus { id, is_finished: is_finished.ok_or(RunError::NotFound("state check"))? })
}

/// What a run checks.
pub(crate) async fn get_request(query: &impl Query, run: RunId) -> Result<StateCheck, DbError> {
    store::get_request(query, run).await
}

/// Stores an executor's report, and ends its run.
#[plumbline_macros::boxed]
pub async fn report(deps: &Deps, caller: &ExecutorCaller, report: &StateReport) -> Result<(), RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    runs::finish(&tx, caller).await?;
    store::set_report(&tx, caller.run_id, report).await?;
    tx.commit().await?;
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}

/// Cancels overdue runs, and deletes the workspaces of ended runs and the checks that have expired.
pub(crate) async fn sweep(deps: &Deps) -> Result<usize, RunError> {
    let mut conn = deps.db.conn().await?;
    let overdue = store::list_overdue(&conn, TIME_LIMIT).await?;
    for run in &overdue {
        let tx = conn.begin().await?;
        cancel_unless_ended(&tx, deps, Actor::System, *run, "the state check reached its time limit").await?;
        tx.commit().await?;
    }
    Ok(overdue.len() + store::clean_up(&conn, RETENTION).await?)
}
