//! Records why an executor has not connected, and reports whether the installation's executors start.
//!
//! This only observes. The lease sweep ends the attempt, by the stored outlook.

use std::time::Duration;

use chrono::{DateTime, Utc};
use serde::Serialize;

use super::startup_rules::{Outlook, displayable};
use super::store;
use crate::Deps;
use crate::formats::ids::ExecutorId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::{DbError, Query};
use crate::platform::ports::{LaunchError, Launcher};
use crate::platform::tasks::holds::PauseError;

/// A start that is younger needs no explanation.
const USUAL_START: Duration = Duration::from_secs(30);
/// After this, silence is reported even if the platform sees no problem.
const LATE_START: Duration = Duration::from_secs(120);
const SILENT: &str = "it has not connected to the callback URL, and the platform reports no cause";

/// Whether executors start, judged by the latest launch that has a result.
#[derive(Clone, Debug, Default, Serialize, utoipa::ToSchema)]
pub struct ExecutorStartup {
    /// `connected`, `waiting`, `failed`, or `not_checked` if no recent launch has a result.
    pub status: String,
    /// The platform's reason, for `waiting` and `failed`.
    pub reason: Option<String>,
    /// When the executor was launched.
    pub launched_at: Option<DateTime<Utc>>,
}

/// Whether executors start. Superadmins only.
pub async fn status(deps: &Deps, ctx: &Ctx) -> Result<ExecutorStartup, PauseError> {
    ctx.require(Permission::AdministerPlatform)?;
    let latest = store::find_latest_startup(&deps.db.conn().await?).await?;
    Ok(latest.unwrap_or_else(|| ExecutorStartup { status: "not_checked".into(), ..Default::default() }))
}

/// Asks the platform why an executor that was launched `age` ago is still on its way.
pub(super) async fn observe_pending(
    deps: &Deps,
    launcher: &dyn Launcher,
    (id, handle): (ExecutorId, &str),
    age: Duration,
) -> Result<(), DbError> {
    match launcher.pending_reason(handle).await {
        Ok(reason) => record_pending(deps, id, reason.as_deref(), age).await,
        // The other executors must still be checked, and the launch lease bounds this one.
        Err(error) => {
            tracing::warn!(executor.id = %id, %error, "failed to read why an executor has not started");
            Ok(())
        }
    }
}

/// Records the platform's answer, unless the start is proceeding as usual.
pub(super) async fn record_pending(
    deps: &Deps,
    id: ExecutorId,
    reason: Option<&str>,
    age: Duration,
) -> Result<(), DbError> {
    let Some(reason) = reason.or((age >= LATE_START).then_some(SILENT)) else { return Ok(()) };
    let outlook = Outlook::of(reason, age);
    if outlook == Outlook::Temporary && age < USUAL_START {
        return Ok(());
    }
    record(&deps.db.conn().await?, id, reason, outlook).await
}

/// Records why the platform did not accept a launch.
pub(super) async fn record_refusal(
    query: &impl Query,
    id: ExecutorId,
    error: &LaunchError,
) -> Result<(), DbError> {
    match error {
        // Routine in a burst, and retried within seconds.
        LaunchError::Throttled(_) => Ok(()),
        LaunchError::NoCapacity(reason) => record(query, id, reason, Outlook::Temporary).await,
        LaunchError::Unavailable(reason) => record(query, id, reason, Outlook::Doubtful).await,
        LaunchError::Refused(reason) => record(query, id, reason, Outlook::Permanent).await,
    }
}

/// Stores and logs a reason, unless it is already stored or the executor has connected.
pub(super) async fn record(
    query: &impl Query,
    id: ExecutorId,
    reason: &str,
    outlook: Outlook,
) -> Result<(), DbError> {
    let (reason, word) = (displayable(reason), outlook.as_str());
    let Some(task) = store::set_startup(query, id, &reason, word).await? else { return Ok(()) };
    if outlook == Outlook::Temporary {
        tracing::info!(executor.id = %id, task.id = %task, reason, "an executor is waiting to start");
    } else {
        tracing::warn!(executor.id = %id, task.id = %task, reason, outlook = word, "an executor cannot start");
    }
    Ok(())
}
