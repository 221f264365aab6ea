//! The drift function: runs the liveness watchdog, then queues due drift checks and inventory scans. It has no keys, and
//! invocations may overlap.

mod watchdog;

use std::time::Duration;

use chrono::{DateTime, Utc};
use plumbline_core::Deps;
use plumbline_core::orchestration::scan_dispatch::{self, Tick};
use plumbline_core::platform::db;

pub use watchdog::Watched;
pub use watchdog::{Watchdog, WatchdogError};

/// A database that hangs must not delay the watchdog's next probe.
const ENQUEUE_TIMEOUT: Duration = Duration::from_secs(60);

/// What one invocation did. The next invocation retries what failed.
#[derive(Debug)]
pub struct Outcome {
    /// The work that was queued.
    pub scans: Result<Tick, String>,
    /// An error if the watchdog itself failed. An outage that it detects is not an error.
    pub watchdog: Result<(), WatchdogError>,
}

/// One invocation. Only the watchdog uses `now`, because it cannot rely on the database's clock.
#[plumbline_macros::boxed]
pub async fn handle(deps: &Deps, watchdog: Option<&Watchdog>, now: DateTime<Utc>) -> Outcome {
    db::invocation(check_and_enqueue(deps, watchdog, now)).await
}

async fn check_and_enqueue(deps: &Deps, watchdog: Option<&Watchdog>, now: DateTime<Utc>) -> Outcome {
    // In sequence: the function has one connection, and a probe that waited for it would report an outage.
    let watchdog = match watchdog {
        Some(watchdog) => watchdog.check(deps, now).await,
        None => Ok(()),
    };
    let watchdog = watchdog.inspect_err(|error| tracing::error!(%error, "the watchdog failed"));
    let scans = match tokio::time::timeout(ENQUEUE_TIMEOUT, scan_dispatch::enqueue_due(deps)).await {
        Ok(result) => result.map_err(|error| error.to_string()),
        Err(_) => Err("the database did not respond in time".to_owned()),
    };
    let scans = scans.inspect_err(|error| tracing::error!(%error, "failed to queue due scans"));
    Outcome { scans, watchdog }
}
