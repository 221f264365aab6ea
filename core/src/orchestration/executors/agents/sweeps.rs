//! Cleans up after agents that no longer sync. Their attempts are ended by the lease sweep.

use std::time::Duration;

use uuid::Uuid;

use super::{HOST_SILENT, store};
use crate::Deps;
use crate::orchestration::executors::{liveness, service};
use crate::platform::db::{DbError, Tx};
use crate::platform::sweep_failures;
use crate::platform::tasks::pools;

const BATCH: i64 = 500;
/// How long an offline agent stays listed. Single-use agents leave a row for each attempt.
const AGENT_AGE: Duration = Duration::from_secs(24 * 3600);
/// The threshold of the alert `PlumblinePoolOffline`.
const UNSERVED_SECONDS_MAX: i64 = 600;

/// Marks an agent's executors as stopped, and returns how many. The caller has authorized and audits this.
pub async fn confirm_stopped(tx: &Tx<'_>, agent: impl Into<Uuid>) -> Result<usize, DbError> {
    let executors = store::list_executors(tx, agent.into()).await?;
    for executor in &executors {
        service::mark_stopped(tx, executor.id, "an admin confirmed that its agent's host has stopped")
            .await?;
    }
    Ok(executors.len())
}

/// Marks executors as stopped that have neither a task nor a state lock, and whose stop no agent will report.
pub async fn end_abandoned(deps: &Deps) -> Result<usize, DbError> {
    let limit = sweep_failures::limit(BATCH);
    let abandoned = store::list_abandoned(&deps.db.conn().await?, liveness::MISSING_FOR, limit).await?;
    let mut stopped = 0;
    for id in abandoned {
        let work = liveness::mark_stopped(deps, id, HOST_SILENT);
        stopped += usize::from(sweep_failures::attempt(format!("executor {id}"), work).await == Some(true));
    }
    Ok(stopped)
}

/// Deletes agents that are long gone.
pub async fn purge(deps: &Deps) -> Result<u64, DbError> {
    store::purge(&deps.db.conn().await?, AGENT_AGE, BATCH).await
}

/// Logs each pool whose runs have had no agent for too long. The alarm in `infra/aws/alarms.tf` matches the field name.
pub(crate) async fn report_unserved(deps: &Deps) -> Result<usize, DbError> {
    let loads = pools::loads(&deps.db.conn().await?).await?;
    for pool in loads.iter().filter(|pool| pool.unserved_seconds >= Some(UNSERVED_SECONDS_MAX)) {
        tracing::warn!(
            business_unit = %pool.business_unit, pool = %pool.name, pool_unserved_seconds = pool.unserved_seconds,
            "runs are waiting for an agent to come online"
        );
    }
    Ok(0)
}
