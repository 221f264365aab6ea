//! Holds a request until a run's status changes, so that a client needs no short polling interval.
//!
//! Only a process to which executors report holds requests. On Lambda, no other function could wake the API, and a held
//! request would keep it busy.

use std::sync::OnceLock;
use std::time::Duration;

use tokio::sync::broadcast;

use crate::Deps;
use crate::delivery::runs::{RunError, store};
use crate::formats::ids::RunId;
use crate::platform::access::{Ctx, Permission};

const WAIT_MAX: Duration = Duration::from_secs(2);
/// Finds the changes that are not announced, such as those of another replica.
const RECHECK: Duration = Duration::from_millis(100);
const BACKLOG: usize = 256;

static ENDED: OnceLock<broadcast::Sender<RunId>> = OnceLock::new();

/// Wakes the requests that wait for a run. Call it after the commit that ended its attempt.
pub fn announce(id: RunId) {
    // Usually nobody waits.
    let _ = ENDED.get_or_init(|| broadcast::Sender::new(BACKLOG)).send(id);
}

/// Returns once the run has another status or is not found, and at the latest after `wait`. It may return at once.
#[plumbline_macros::boxed]
pub async fn wait_while(
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    status: &str,
    wait: Duration,
) -> Result<(), RunError> {
    ctx.require(Permission::Read)?;
    let Some(mut ended) = ENDED.get().map(broadcast::Sender::subscribe) else { return Ok(()) };
    let deadline = tokio::time::Instant::now() + wait.min(WAIT_MAX);
    while store::search::has_status(&deps.db.conn().await?, ctx.scope.unit(), id, status).await? {
        let recheck = tokio::time::Instant::now() + RECHECK;
        let announced = async { while ended.recv().await.is_ok_and(|run| run != id) {} };
        if tokio::time::timeout_at(deadline.min(recheck), announced).await.is_err() && recheck >= deadline {
            break;
        }
    }
    Ok(())
}
