//! Holds the apply runs that Git starts until their upstream workspaces have applied, and reruns dependents.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::json;

use super::RepositoryError;
use super::push_runs::{self, Wanted};
use super::store::dependencies as store;
pub(crate) use super::store::dependencies::{closure, declared_for, unordered_units};
use super::tracked::{self, Tracked};
use crate::Deps;
use crate::delivery::runs::batches::{Batch, GitRun};
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::service::blockers::{self, Blocker};
use crate::delivery::runs::{self, Run, RunError, RunStatus};
use crate::formats::ids::{RunId, TaskId, WorkspaceId};
use crate::formats::protocol::run_settings::UnitDependencies;
use crate::formats::text::short_id;
use crate::platform::access::Ctx;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::audit::{Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Tx};
use crate::platform::grants::{self, Operation};
use crate::platform::sweep_failures;
use crate::platform::tasks::{self, ClaimedTask, FinishedOutcome};
use crate::targets::discovery;

/// Directories that one unit can report.
const DECLARED_MAX: usize = 1_000;

/// The hold with which a new apply run is created.
pub(crate) fn initial_hold(workspace: &Tracked) -> Option<&'static str> {
    (!workspace.depends_on.is_empty()).then_some("waiting for upstream workspaces")
}

/// Releases those of the new runs that have nothing to wait for.
pub(crate) async fn refresh_new(tx: &Tx<'_>, batch: &mut Batch, runs: &[GitRun]) -> Result<(), DbError> {
    let held = runs.iter().filter(|run| run.hold_reason.is_some()).map(|run| run.workspace_id);
    refresh(tx, batch, held.collect(), None).await
}

/// Does a `dependency_check` task, whose subject is a workspace in which a run has ended, and finishes it.
#[plumbline_macros::boxed]
pub async fn complete(deps: &Deps, task: &ClaimedTask) -> Result<(), RepositoryError> {
    let (unit, upstream) = (task.business_unit_id, WorkspaceId(task.subject_id));
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let mut ids = Vec::from_iter(store::list_held(&tx, Some(unit)).await?.into_iter().map(|(_, id)| id));
    ids.extend(store::list_dependents(&tx, unit, upstream).await?);
    let locked = tracked::lock(&tx, ids).await?;
    let mut batch = Batch::new(deps.ids, unit);
    if task.payload["changes_outputs"] == true {
        let dependents = Vec::from_iter(locked.iter().filter(|one| one.depends_on.contains(&upstream)));
        let latest =
            runs::service::find_all(&tx, dependents.iter().filter_map(|one| one.push_run_id).collect())
                .await?;
        // A run that has not started will read the new outputs.
        let will_plan =
            |id| latest.iter().any(|run| run.workspace_id == id && run.status == RunStatus::Pending);
        let wanted = dependents.iter().copied().filter(|one| !will_plan(one.id)).map(|workspace| Wanted {
            workspace,
            source: Source::Dependency,
            message: "the outputs of an upstream workspace changed".into(),
            authors: Vec::new(),
            allow_destroy: false,
        });
        push_runs::queue(&tx, &mut batch, Vec::from_iter(wanted)).await?;
        // A task that an earlier version queued does not name its run.
        if let Ok(cause) = serde_json::from_value::<RunId>(task.payload["run_id"].clone()) {
            batch.add_cause(&tx, dependents.iter().map(|one| one.id).collect(), (upstream, cause)).await?;
        }
    }
    refresh(&tx, &mut batch, locked.iter().map(|one| one.id).collect(), Some(task.lease.task_id)).await?;
    let result = json!({ "runs_started": batch.created() });
    tasks::service::finish(&tx, task.lease, FinishedOutcome::Done, None, Some(&result)).await?;
    batch.finish(&tx).await?;
    tx.commit().await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}

/// Follows the dependencies that a run of the tracked branch has found in its Terragrunt unit. Returns the units that this
/// run has not waited for.
#[plumbline_macros::boxed]
pub async fn report(
    deps: &Deps,
    caller: &ExecutorCaller,
    found: UnitDependencies,
) -> Result<BTreeMap<String, String>, RunError> {
    let directories = found.directories;
    runs::reports::require_lease(caller)?;
    if directories.len() > DECLARED_MAX || directories.iter().any(|path| path.contains('\0')) {
        let reason = format!("must be at most {DECLARED_MAX} paths");
        return Err(RunError::Invalid { field: "directories".into(), reason });
    }
    let (id, mut conn) = (caller.workspace_id, deps.db.conn().await?);
    let tx = conn.begin().await?;
    // Every edit of `depends_on` takes this lock.
    business_units::service::lock(&tx, caller.business_unit_id).await?;
    let mut added = Vec::new();
    if let Some(before) = declared_for(&tx, caller.run_id).await? {
        store::set_declared(&tx, id, directories.iter().map(String::as_str).collect()).await?;
        added = discovery::follow_unit(&tx, (id, caller.run_id), &before, directories).await?;
    }
    let mut unordered = unordered_units(&tx, id).await?;
    unordered.extend(store::applying(&tx, added).await?);
    tx.commit().await?;
    Ok(unordered)
}

/// Releases held runs whose reason ended without a run ending, such as by an edit of `depends_on`.
pub async fn sweep(deps: &Deps) -> Result<usize, DbError> {
    let mut conn = deps.db.conn().await?;
    let held = store::list_held(&conn, None).await?;
    let units: Vec<(_, Vec<WorkspaceId>)> = held
        .chunk_by(|one, other| one.0 == other.0)
        .map(|of_unit| (of_unit[0].0, of_unit.iter().map(|(_, id)| *id).collect()))
        .collect();
    let mut changed = 0;
    for (unit, ids) in units {
        let work = async {
            let tx = conn.begin().await?;
            let mut batch = Batch::new(deps.ids, unit);
            tracked::lock(&tx, ids.clone()).await?;
            refresh(&tx, &mut batch, ids, None).await?;
            let count = batch.changed();
            batch.finish(&tx).await?;
            tx.commit().await.map(|()| count)
        };
        changed += sweep_failures::attempt(format!("business unit {unit}"), work).await.unwrap_or(0);
    }
    Ok(changed)
}

/// Lets a held run start although an upstream workspace has not applied.
#[plumbline_macros::boxed]
pub async fn release(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<Run, RepositoryError> {
    let run = runs::service::get(deps, ctx, id).await?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    grants::service::require::<RepositoryError>(&tx, ctx, run.workspace_id, Operation::Apply).await?;
    business_units::service::require_in_use::<RepositoryError>(&tx, ctx, run.business_unit_id).await?;
    tracked::lock(&tx, [run.workspace_id]).await?;
    runs::service::check_releasable(&tx, id).await?;
    let mut batch = Batch::new(deps.ids, run.business_unit_id);
    batch.release(&tx, id).await?;
    let details = json!({ "reason": run.waiting.map(|waiting| waiting.reason) });
    let unit = Some(run.business_unit_id);
    batch.record(
        Entry::new(unit, ctx.actor.clone(), Action::RunRelease, "run", id, details)
            .in_workspace(run.workspace_id)
            .in_run(id),
    );
    batch.finish(&tx).await?;
    tx.commit().await?;
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    Ok(runs::service::get(deps, ctx, id).await?)
}

async fn refresh(
    tx: &Tx<'_>,
    batch: &mut Batch,
    ids: Vec<WorkspaceId>,
    check: Option<TaskId>,
) -> Result<(), DbError> {
    if ids.is_empty() {
        return Ok(());
    }
    let held = blockers::list(tx, ids, check).await?;
    let reason = |id: RunId, Blocker { name, status, run_id, is_destroy }| {
        let reason = match status.as_deref() {
            _ if is_destroy => {
                format!("waiting until dependent workspace {name} is destroyed or kept")
            }
            Some("failed" | "cancelled") => format!(
                "upstream workspace {name} did not apply its latest change; apply it, or start this run with `plumb run release {}`",
                short_id(id.0)
            ),
            _ => format!("waiting for upstream workspace {name} to apply"),
        };
        (reason, run_id)
    };
    batch
        .set_holds(
            tx,
            held.into_iter().map(|(id, blocker)| (id, blocker.map(|blocker| reason(id, blocker)))).collect(),
        )
        .await
}
