//! What the reconciler does for repositories.

use std::time::Duration;

use serde_json::json;

use super::{deliveries, requests, store};
use crate::Deps;
use crate::platform::db::DbError;
use crate::platform::tasks::{self, NewTask};

/// Repositories that one sweep polls.
const BATCH: i64 = 1000;
/// Polls yield to the short tasks that users wait for.
const POLL_PRIORITY: i32 = 180;

/// Links new workspaces to their repositories, and queues the syncs that are due.
pub async fn enqueue_due(deps: &Deps) -> Result<usize, DbError> {
    requests::link_workspaces(deps).await?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let due = store::claim_due(&tx, BATCH).await?;
    if due.is_empty() {
        return Ok(0);
    }
    let polls = due.iter().map(|(unit, id)| NewTask {
        priority: POLL_PRIORITY,
        payload: json!({ "is_poll": true }),
        ..requests::sync_task(*unit, *id)
    });
    tasks::service::enqueue_all(&tx, deps.ids, &Vec::from_iter(polls)).await?;
    tx.commit().await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(due.len())
}

/// Deletes deliveries after 30 days, except those that name the pusher of a commit.
pub(crate) async fn purge_deliveries(deps: &Deps) -> Result<u64, DbError> {
    deliveries::purge(&deps.db.conn().await?).await
}
