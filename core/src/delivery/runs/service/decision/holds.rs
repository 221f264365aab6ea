//! What an approved apply waits for: its time window, and then a sync, because a revert may not have arrived.

use std::time::Duration;

use crate::Deps;
use crate::delivery::approval_rules::windows::ClosedWindow;
use crate::delivery::runs::store::git::UnsyncedSource;
use crate::delivery::runs::store::{self, StoredRun};
use crate::formats::ids::RunId;
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::{self, NewTask, TaskKind};

/// The pause doubles between these, because each retry launches an executor. A sweep ends it once the sync has succeeded.
const SYNC_PAUSES: [Duration; 2] = [Duration::from_secs(5), Duration::from_mins(15)];

pub(super) enum Hold {
    Window(ClosedWindow),
    Sync(UnsyncedSource),
}

impl Hold {
    pub(super) fn delay(&self) -> Duration {
        match self {
            Self::Window(closed) => closed.delay(),
            Self::Sync(source) => {
                let waited = source.requested_at.and_then(|at| (source.now - at).to_std().ok());
                waited.unwrap_or_default().clamp(SYNC_PAUSES[0], SYNC_PAUSES[1])
            }
        }
    }

    pub(super) fn reason(&self) -> String {
        const SYNC: &str = "the apply was held, so its repository must be synced before it begins";
        match self {
            Self::Window(closed) => closed.to_string(),
            Self::Sync(UnsyncedSource { error: Some(error), .. }) => format!("{SYNC}: {error}"),
            Self::Sync(_) => SYNC.to_owned(),
        }
    }
}

/// Stores what the run waits for, and returns whether that has changed.
pub(super) async fn set(tx: &Tx<'_>, id: RunId, hold: Option<&Hold>) -> Result<bool, DbError> {
    match hold {
        Some(hold @ Hold::Sync(_)) => {
            store::approvals::await_sync(tx, id, &hold.reason(), hold.delay()).await
        }
        Some(Hold::Window(closed)) => store::approvals::set_hold(tx, id, Some(closed)).await,
        None => store::approvals::set_hold(tx, id, None).await,
    }
}

pub(super) async fn queue_sync(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &StoredRun,
    source: &UnsyncedSource,
) -> Result<(), DbError> {
    let task = |kind, subject| NewTask::for_subject(kind, run.run.business_unit_id, subject);
    let pulls = source.pull_request_ids.iter().map(|pull| task(TaskKind::PullRequestSync, pull.0));
    let syncs = Vec::from_iter(pulls.chain([task(TaskKind::RepositorySync, source.repository_id.0)]));
    tasks::service::enqueue_all(tx, deps.ids, &syncs).await.map(drop)
}
