//! The tasks of agent pools. A trigger gives them the class `agent`, so no code that queues a task knows about pools.

use std::time::Duration;

use chrono::{DateTime, Utc};
use uuid::Uuid;

pub use super::pools_store::loads;
pub(crate) use super::pools_store::renew_launch;
use super::store::{self, Claim, ClaimTerms};
use super::{ClaimedTask, TaskClass, service};
use crate::platform::db::{DbError, Tx};
use crate::platform::limits::Limits;

/// An agent that has not synced for this long loses its unredeemed launches. The view `pool_presence` then shows it offline.
pub(crate) const OFFLINE_AFTER: Duration = Duration::from_secs(60);

/// A pool's agents and queue.
#[derive(Clone, Debug)]
pub struct PoolLoad {
    /// The business unit's slug.
    pub business_unit: String,
    /// The pool's name.
    pub name: String,
    /// Agents that are online.
    pub agents_online: i64,
    /// Their free slots.
    pub free_slots: i64,
    /// Whether any workspace selects the pool.
    pub has_workspaces: bool,
    /// All queued tasks.
    pub queued: i64,
    /// Due tasks that no pause or freeze holds.
    pub due: i64,
    /// The longest that such a task has had no online agent with its profile. `None` if every task has one.
    pub unserved_seconds: Option<i64>,
    /// The latest sync of any agent.
    pub last_seen_at: Option<DateTime<Utc>>,
}

/// Claims up to `batch` of a pool's tasks that need the default profile or one of the given profiles. The caller has
/// locked the pool. `claimed_by` is the agent's ID.
pub(crate) async fn claim(
    tx: &Tx<'_>,
    pool: (Uuid, &[String]),
    claimed_by: &str,
    batch: i32,
    limits: &Limits,
) -> Result<Vec<ClaimedTask>, DbError> {
    let terms = service::claim_terms(TaskClass::Executor, claimed_by, batch, limits);
    let terms = ClaimTerms { pool: Some(pool), lease: OFFLINE_AFTER, ..terms };
    Ok(match store::claim(tx, &terms).await? {
        Claim::Tasks(tasks) => tasks,
        Claim::Nothing | Claim::AllLocked(_) => Vec::new(),
    })
}
