//! Decides when a report may write: one at a time per pull request and head commit, and not too often.

use std::time::Duration;

use crate::Deps;
use crate::delivery::pull_requests::rules;
use crate::delivery::pull_requests::store::{self, Stored};
use crate::formats::ids::PullRequestId;
use crate::platform::db::DbError;
use crate::platform::tasks::service::database;
use crate::platform::tasks::{ClaimedTask, FailedAttempt};

/// How long a report waits for another report.
const LEASE_DELAY: Duration = Duration::from_secs(1);

/// The right to write the comment and the statuses of a pull request.
pub(super) struct Lease {
    pub(super) stored: Stored,
    /// Whether runs are in progress, so that another report will follow.
    is_busy: bool,
    published_before: serde_json::Value,
}

/// Postpones the task unless it may write now.
pub(super) async fn take(deps: &Deps, task: &ClaimedTask) -> Result<Lease, FailedAttempt> {
    let (id, holder) = (PullRequestId(task.subject_id), task.lease.task_id);
    let mut conn = deps.db.conn().await.map_err(database)?;
    let tx = conn.begin().await.map_err(database)?;
    store::leases::serialize(&tx, id).await.map_err(database)?;
    let stored = store::lock(&tx, task.business_unit_id, id).await.map_err(database)?;
    let stored = stored.ok_or_else(|| FailedAttempt::Permanent("the pull request was deleted".into()))?;
    let is_busy = store::leases::is_busy(&tx, id).await.map_err(database)?;
    let is_urgent = store::leases::is_urgent(&tx, id).await.map_err(database)?;
    let age = stored.reported_at.filter(|_| !is_urgent).and_then(|at| (stored.now - at).to_std().ok());
    let streak = if is_busy { stored.progress_reports.unsigned_abs() } else { 0 };
    let wait = if let Some(rest) =
        age.and_then(|age| rules::report_delay(deps.limits.forge_report_gap, age, streak))
    {
        Some(("updates of the pull request are being batched", rest))
    } else if !store::leases::take(&tx, id, holder).await.map_err(database)? {
        Some(("another report of the pull request or its head is running", LEASE_DELAY))
    } else {
        None
    };
    if wait.is_some() {
        store::leases::give_up(&tx, id, holder).await.map_err(database)?;
    }
    tx.commit().await.map_err(database)?;
    match wait {
        Some((why, rest)) => Err(FailedAttempt::Postponed(why.into(), rest)),
        None => Ok(Lease { published_before: stored.published.clone(), stored, is_busy }),
    }
}

impl Lease {
    /// Stores what was written and ends the lease. Polls repeat a report with an `error`, unless it `is_rejected`.
    pub(super) async fn end(
        &self,
        deps: &Deps,
        task: &ClaimedTask,
        error: Option<&str>,
        is_rejected: bool,
    ) -> Result<(), DbError> {
        let (id, holder, stored) = (PullRequestId(task.subject_id), task.lease.task_id, &self.stored);
        let has_written = stored.published != self.published_before;
        let ending = store::leases::Ending { error, has_written, is_rejected, is_busy: self.is_busy };
        store::leases::end(&deps.db.conn().await?, id, holder, stored, ending).await
    }
}
