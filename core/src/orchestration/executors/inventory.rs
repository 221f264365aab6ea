//! Executors that scan an inventory scope: their bundle, authentication and reports.

use std::time::Duration;

use super::service::{hash, request_stop};
use super::store::{self, Ticket};
use super::{ExecutorError, InventoryCaller, trade};
use crate::Deps;
use crate::formats::assets::{AssetProvider, ScanReport};
use crate::formats::protocol::{AttemptFailed, FailureKind, InventoryBundle, ScanProgress};
use crate::formats::text::truncate;
use crate::orchestration::dispatch;
use crate::platform::business_units;
use crate::platform::db::Tx;
use crate::platform::tasks::{self, ClaimedTask, FailedAttempt, TaskError};
use crate::state_backend::inventory::scans;
use crate::targets::cloud_accounts::keyless_access;

/// Longest error of an attempt that is stored.
const ERROR_CHARS_MAX: usize = 2_000;

/// The executor behind a bearer token, if it scans an inventory scope.
pub async fn authenticate(deps: &Deps, token: &str) -> Result<InventoryCaller, ExecutorError> {
    let conn = deps.db.conn().await?;
    store::find_inventory_by_token(&conn, &hash(token)).await?.ok_or(ExecutorError::Token)
}

/// Stores a report. Repeating one has no effect, even the last, which finished the task.
#[plumbline_macros::boxed]
pub async fn report(
    deps: &Deps,
    caller: &InventoryCaller,
    report: &ScanReport,
) -> Result<ScanProgress, TaskError> {
    match scans::record(deps, caller.lease, report).await {
        Err(TaskError::LeaseLost) => {
            let conn = deps.db.conn().await?;
            let is_repeated = store::has_completed(&conn, caller.lease).await?;
            if is_repeated { Ok(ScanProgress { next: None }) } else { Err(TaskError::LeaseLost) }
        }
        recorded => recorded.map(|next| ScanProgress { next }),
    }
}

/// Ends a failed attempt. The next one resumes the scan; after the last, the scope is stale with this error.
#[plumbline_macros::boxed]
pub async fn failed(deps: &Deps, caller: &InventoryCaller, failed: &AttemptFailed) -> Result<(), TaskError> {
    let error = truncate(&failed.error, ERROR_CHARS_MAX);
    let failure = match failed.kind {
        FailureKind::Permanent => FailedAttempt::Permanent(error),
        FailureKind::Transient | FailureKind::Cancelled | FailureKind::TimedOut => {
            FailedAttempt::Retry(error)
        }
    };
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let task = tasks::service::find_held(&tx, caller.lease).await?.ok_or(TaskError::LeaseLost)?;
    dispatch::lock_subject(&tx, task.kind, task.subject_id).await?;
    dispatch::fail_attempt(&tx, deps, &task, &failure).await?;
    request_stop(&tx, caller.executor_id, "the attempt has ended").await?;
    tx.commit().await?;
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}

/// Starts the attempt and returns its bundle.
pub(super) async fn issue(
    tx: &Tx<'_>,
    deps: &Deps,
    (ticket, nonce): (&Ticket, &str),
    task: &ClaimedTask,
) -> Result<InventoryBundle, ExecutorError> {
    let unit = task.business_unit_id;
    let (target, position) = scans::find_open(tx, task).await?.ok_or(ExecutorError::ScopeRemoved)?;
    let wall_clock = deps.limits.plan_wall_clock;
    let (token, lease) = trade::redeem_without_run(tx, deps, ticket, nonce, wall_clock).await?;
    let business_unit = business_units::service::find_slug(tx, unit).await?.unwrap_or_default();
    let access = keyless_access::open(tx, deps, task, &business_unit, &target).await?;
    if !ticket.traded {
        keyless_access::record_use(tx, unit, ticket.executor_id, &target, &access).await?;
    }
    let endpoint = match target.source.provider() {
        AssetProvider::Aws => deps.endpoints.aws_inventory.clone(),
        AssetProvider::Azure => Some(deps.endpoints.azure.clone()),
        AssetProvider::Gcp => Some(deps.endpoints.google_assets.clone()),
    };
    Ok(InventoryBundle {
        token,
        executor_id: ticket.executor_id,
        task_id: task.lease.task_id,
        attempt: task.attempts,
        lease,
        target,
        position,
        access,
        endpoint,
        business_unit,
        traceparent: task.traceparent.as_ref().map(|trace| trace.as_str().to_owned()),
    })
}
