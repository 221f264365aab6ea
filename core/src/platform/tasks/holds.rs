//! Keeping tasks in the queue: the installation-wide pause, and the queue's part of a business unit's freeze.
//!
//! The claim enforces both, so no code that queues a task needs to know about them. A held task keeps its attempts and
//! its place.

use std::time::Duration;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{TaskKind, holds_store as store};
use crate::Deps;
use crate::formats::ids::BusinessUnitId;
use crate::formats::text::is_line;
use crate::platform::access::{AccessError, Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::{Db, DbError, Query, Tx};

/// The longest reason for a pause or a freeze, in characters.
pub(crate) const REASON_CHARS_MAX: usize = 500;
/// What such a reason must look like.
pub const REASON_RULE: &str = "must be 1 to 500 characters, not blank, without control characters";

/// Request to pause the installation or to freeze a business unit.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct HoldRequest {
    /// The reason, 1 to 500 characters. Users see it on the runs that wait.
    #[schema(min_length = 1, max_length = 500)]
    pub reason: String,
}

/// An installation-wide pause.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct InstallationPause {
    /// When the pause began.
    pub at: DateTime<Utc>,
    /// Who paused the installation. Null if it was paused directly in the database.
    pub by: Option<String>,
    /// The reason given.
    pub reason: Option<String>,
}

/// Whether the installation launches executors.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct InstallationStatus {
    /// Set while the installation is paused.
    pub paused: Option<InstallationPause>,
    /// Number of executors that are starting or working on a task.
    pub executors_running: i64,
    /// Number of queued tasks that need an executor.
    pub executors_queued: i64,
}

/// Why the installation could not be paused, resumed or inspected.
#[derive(Debug, thiserror::Error)]
pub enum PauseError {
    /// The caller may not.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// The reason breaks [`REASON_RULE`].
    #[error("the reason is invalid")]
    InvalidReason,
    /// The database.
    #[error(transparent)]
    Db(#[from] DbError),
}

/// Whether the installation is paused, and how much work is left.
pub async fn status(deps: &Deps, ctx: &Ctx) -> Result<InstallationStatus, PauseError> {
    ctx.require(Permission::AdministerPlatform)?;
    Ok(store::status(&deps.db.conn().await?).await?)
}

/// Stops launching executors. Pausing again replaces the actor and the reason.
pub async fn pause(deps: &Deps, ctx: &Ctx, reason: &str) -> Result<InstallationStatus, PauseError> {
    ctx.require(Permission::AdministerPlatform)?;
    if !is_line(reason, REASON_CHARS_MAX) {
        return Err(PauseError::InvalidReason);
    }
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    pause_in(&tx, ctx, reason).await?;
    let status = store::status(&tx).await?;
    audit::service::record(&tx, &entry(ctx, Action::InstallationPause, json!({ "reason": reason }))).await?;
    tx.commit().await?;
    Ok(status)
}

/// Launches executors again. Does nothing if the installation is not paused.
pub async fn resume(deps: &Deps, ctx: &Ctx) -> Result<InstallationStatus, PauseError> {
    ctx.require(Permission::AdministerPlatform)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let was_paused = store::resume(&tx).await?;
    let status = store::status(&tx).await?;
    if was_paused {
        audit::service::record(&tx, &entry(ctx, Action::InstallationResume, json!({}))).await?;
    }
    tx.commit().await?;
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    Ok(status)
}

/// Pauses the installation on behalf of a deployment, before any function uses a restored database.
pub async fn pause_for_deployment(db: &Db, reason: &str) -> Result<(), PauseError> {
    if !is_line(reason, REASON_CHARS_MAX) {
        return Err(PauseError::InvalidReason);
    }
    Ok(store::pause(&db.conn().await?, "migrate", reason).await?)
}

/// [`pause`] for a caller that has authorized the request and audits it.
pub(crate) async fn pause_in(query: &impl Query, ctx: &Ctx, reason: &str) -> Result<(), DbError> {
    store::pause(query, &ctx.actor.name(), reason).await
}

/// Holds or releases a unit's tasks that change infrastructure, including those that are queued later.
pub(crate) async fn set_frozen(tx: &Tx<'_>, unit: BusinessUnitId, is_frozen: bool) -> Result<(), DbError> {
    let kinds = if is_frozen { changing_kinds() } else { Vec::new() };
    store::set_held_kinds(tx, unit, &kinds).await
}

/// The stored names of the kinds of tasks that change infrastructure.
pub(crate) fn changing_kinds() -> Vec<&'static str> {
    TaskKind::ALL.iter().filter(|kind| kind.changes_infrastructure()).map(|kind| kind.as_str()).collect()
}

/// An audit entry about the whole installation.
pub(crate) fn entry(ctx: &Ctx, action: Action, details: Value) -> Entry {
    Entry::new(None, ctx.actor.clone(), action, "installation", "installation", details)
}
