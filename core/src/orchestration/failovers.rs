//! Keeps a plan from being applied twice after the database has gone back in time, as after a failover to a lagging standby.
//!
//! Each apply has a number. It is committed first, then written to the workspace's marker in the object store, and only then
//! may the executor start. So a marker with a higher number proves a lost commit, and a crash or a retry never causes one.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::failovers_store::{self as store, Known};
use super::restores;
use crate::Deps;
use crate::delivery::runs::{self, RunError, reports};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{ExecutorId, RunId, WorkspaceId};
use crate::formats::protocol::{ApplyBegun, ApplyDone, RunPhase};
use crate::platform::access::Actor;
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::{DbError, Query};
use crate::platform::ports::BlobError;
use crate::platform::sweep_failures;
use crate::state_backend::tfstates::service::{StrayFile, find_lost, is_kept, quarantine_stray};

const WENT_BACK: &str = "the database has lost recent changes, as after a failover";
/// Workspaces that one sweep compares.
const BATCH: i64 = 200;

/// The apply of a workspace that began last.
#[derive(Serialize, Deserialize)]
pub(super) struct Marker {
    pub(super) number: i64,
    pub(super) run_id: RunId,
    executor_id: ExecutorId,
    begun_at: DateTime<Utc>,
}

/// What the object store has, and the database lacks.
struct Loss {
    apply: Option<Marker>,
    state_key: Option<String>,
}

/// [`reports::begin_apply`], unless the object store shows that the database is behind. Then the run fails, and its workspace is
/// blocked.
#[plumbline_macros::boxed]
pub async fn begin_apply(deps: &Deps, caller: &ExecutorCaller, begun: &ApplyBegun) -> Result<(), RunError> {
    let known = find(deps, caller).await?;
    if !known.has_begun && is_applying(caller) {
        let mut loss = compare(deps, &known, false).await?;
        // This executor has not started anything while it is still asking.
        loss.apply.take_if(|marker| marker.executor_id == caller.executor_id);
        if let Some(reason) = loss.reason() {
            return Err(refuse(deps, caller, &known, &loss, &reason).await?);
        }
    }
    reports::begin_apply(deps, caller, begun).await?;
    let number = find_begun(deps, caller).await?;
    let marker =
        Marker { number, run_id: caller.run_id, executor_id: caller.executor_id, begun_at: Utc::now() };
    deps.blobs.replace(&known.marker_key(), json!(marker).to_string().into(), "application/json").await?;
    // After a failover, another attempt may have read the earlier marker.
    find_begun(deps, caller).await.map(drop)
}

/// [`reports::apply_done`]. The workspace is blocked if the database has lost the start of the apply, or its last state.
#[plumbline_macros::boxed]
pub async fn apply_done(
    deps: &Deps,
    caller: &ExecutorCaller,
    done: &ApplyDone,
    last_state: Option<Sha256Digest>,
) -> Result<(), RunError> {
    let known = find(deps, caller).await?;
    let lacks_state = match last_state {
        Some(sha256) => !is_kept(&deps.db.conn().await?, known.id, sha256).await?,
        None => false,
    };
    if is_applying(caller) && (lacks_state || !known.has_begun) {
        let loss = compare(deps, &known, true).await?;
        let unsaved = lacks_state.then(|| format!("{WENT_BACK}: it lacks the last state of this apply"));
        if let Some(reason) = loss.reason().or(unsaved) {
            return Err(refuse(deps, caller, &known, &loss, &reason).await?);
        }
    }
    reports::apply_done(deps, caller, done).await
}

/// Records that the server does not accept the state of an apply.
pub async fn note_unsaved_state(deps: &Deps, caller: &ExecutorCaller) -> Result<(), RunError> {
    reports::require_lease(caller)?;
    Ok(store::note_unsaved(&deps.db.conn().await?, caller.run_id).await?)
}

/// Compares each workspace after a lost apply, and after a restart or failover of Postgres.
pub async fn sweep(deps: &Deps) -> Result<usize, DbError> {
    let due = store::list_due(&deps.db.conn().await?, None, sweep_failures::limit(BATCH)).await?;
    let mut compared = 0;
    for known in due {
        let work = Box::pin(settle(deps, &known));
        compared +=
            usize::from(sweep_failures::attempt(format!("workspace {}", known.id), work).await.is_some());
    }
    Ok(compared)
}

/// Does not wait for the [`sweep`], for a caller that is about to rely on these states. Returns whether any was due.
#[plumbline_macros::boxed]
pub async fn compare_now(deps: &Deps, ids: &[WorkspaceId]) -> Result<bool, RunError> {
    let due = store::list_due(&deps.db.conn().await?, Some(ids), i64::MAX).await?;
    for known in &due {
        Box::pin(settle(deps, known)).await?;
    }
    Ok(!due.is_empty())
}

async fn settle(deps: &Deps, known: &Known) -> Result<(), RunError> {
    if compare(deps, known, known.blocked_at.is_some()).await?.reason().is_some() {
        // An apply or a write may have begun since the workspace was listed.
        let again = store::list_due(&deps.db.conn().await?, Some(&[known.id]), 1).await?;
        let Some(known) = again.first() else { return Ok(()) };
        let loss = compare(deps, known, known.blocked_at.is_some()).await?;
        if let Some(reason) = loss.reason() {
            // First, because after `block` nothing else keeps its plan from being applied again.
            end_runs(deps, loss.apply.as_ref(), known.active_run_id, &reason).await?;
            block(deps, known, &loss, &reason).await?;
        }
    }
    Ok(store::set_compared(&deps.db.conn().await?, known).await?)
}

/// The block names the lost apply's run, if the database has it, so that its plan tells what may exist.
pub(super) async fn end_runs(
    deps: &Deps,
    lost: Option<&Marker>,
    active: Option<RunId>,
    reason: &str,
) -> Result<(), RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    if let Some(marker) = lost {
        runs::tasks::lock_subject(&tx, marker.run_id).await?;
        runs::tasks::block_unless_begun(&tx, marker.run_id, reason).await?;
    }
    if let Some(id) = active {
        runs::service::cancel_unless_ended(&tx, deps, Actor::System, id, reason).await?;
    }
    Ok(tx.commit().await?)
}

/// The apply that the database does not know, if there is one.
pub(super) async fn find_lost_apply(deps: &Deps, known: &Known) -> Result<Option<Marker>, BlobError> {
    let key = known.marker_key();
    // Reading an absent object from S3 takes two requests.
    if known.applies_begun == 0
        && let Some((directory, _)) = key.rsplit_once('/')
        && deps.blobs.list_after(directory, None).await?.is_some_and(|keys| keys.is_empty())
    {
        return Ok(None);
    }
    let bytes = match deps.blobs.get(&key).await {
        Err(BlobError::NotFound(_)) => return Ok(None),
        read => read?,
    };
    let marker = serde_json::from_slice::<Marker>(&bytes).ok();
    Ok(marker.filter(|marker| marker.number > known.applies_begun))
}

/// Without another sign of a loss, an unknown state file is a write that crashed, and whose writer was told so.
async fn compare(deps: &Deps, known: &Known, has_lost_apply: bool) -> Result<Loss, RunError> {
    let apply = find_lost_apply(deps, known).await?;
    let state_key = if has_lost_apply || apply.is_some() || known.is_server_new {
        Box::pin(find_lost(deps, known.id, known.states_reported_until, known.is_server_new)).await?
    } else {
        None
    };
    Ok(Loss { apply, state_key })
}

impl Loss {
    /// `None` if nothing is lost.
    fn reason(&self) -> Option<String> {
        let apply = self.apply.as_ref().map(|Marker { run_id, begun_at, .. }| {
            format!("run {run_id} already began to apply at {}", begun_at.format("%Y-%m-%d %H:%M:%S UTC"))
        });
        let state =
            self.state_key.as_ref().map(|_| "the object store has a newer state, which goes into quarantine");
        let found = Vec::from_iter(apply.as_deref().into_iter().chain(state));
        (!found.is_empty()).then(|| format!("{WENT_BACK}: {}", found.join(", and ")))
    }
}

/// Ends the caller's run as lost. Returns the error for its executor.
async fn refuse(
    deps: &Deps,
    caller: &ExecutorCaller,
    known: &Known,
    loss: &Loss,
    reason: &str,
) -> Result<RunError, RunError> {
    tracing::error!(run.id = %caller.run_id, workspace.id = %known.id, reason, "refused an apply");
    Box::pin(restores::end_task(deps, caller.lease.task_id.0, reason)).await?;
    block(deps, known, loss, reason).await?;
    Ok(RunError::LeaseLost)
}

async fn block(deps: &Deps, known: &Known, loss: &Loss, reason: &str) -> Result<(), DbError> {
    let (key, number) = (loss.state_key.as_deref(), loss.apply.as_ref().map(|marker| marker.number));
    restores::block(deps, Actor::System, (known.business_unit_id, known.id), reason, (key, number)).await?;
    // Without the copy, an unblock is refused and names the file.
    if let Some(key) = key
        && let Err(error) = quarantine_stray(deps, known.id, StrayFile::Restored(key)).await
    {
        tracing::warn!(workspace.id = %known.id, error, "failed to quarantine a newer state");
    }
    Ok(())
}

fn is_applying(caller: &ExecutorCaller) -> bool {
    caller.lease_held && caller.phase == RunPhase::Apply
}

async fn find(deps: &Deps, caller: &ExecutorCaller) -> Result<Known, RunError> {
    let known = store::find(&deps.db.conn().await?, caller.workspace_id, Some(caller.run_id)).await?;
    known.ok_or(RunError::NotFound("workspace"))
}

/// The number of the caller's apply. If a failover has just lost its start, the executor must ask again.
async fn find_begun(deps: &Deps, caller: &ExecutorCaller) -> Result<i64, RunError> {
    let number = store::find_begun(&deps.db.conn().await?, caller).await?;
    Ok(number.ok_or_else(|| DbError::TryAgain(WENT_BACK.into()))?)
}

/// How many workspaces and applies need an admin.
#[derive(Clone, Copy, Debug)]
pub struct Troubles {
    /// Workspaces that are blocked.
    pub blocked_workspaces: i64,
    /// Quarantined states without a decision.
    pub quarantined_states: i64,
    /// Running applies whose state the server does not accept.
    pub unsaved_applies: i64,
}

/// Counts them in all business units.
pub async fn count_troubles(query: &impl Query) -> Result<Troubles, DbError> {
    store::count_troubles(query).await
}
