//! SQL of a run's approval, until its apply begins.

use std::time::Duration;

use serde_json::json;
use uuid::Uuid;

use crate::delivery::approval_rules::RuleStanding;
use crate::delivery::approval_rules::windows::ClosedWindow;
use crate::delivery::auto_apply::AutomaticApproval;
use crate::delivery::runs::RunStatus;
use crate::delivery::runs::decision::again::Grounds;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{BusinessUnitId, RunId, UserId};
use crate::platform::db::{DbError, Param, Query, from_row};
use crate::platform::page::PageRequest;

pub(crate) struct Given<'a> {
    pub(crate) by: Option<UserId>,
    pub(crate) comment: Option<&'a str>,
    pub(crate) digest: Sha256Digest,
    pub(crate) rules: &'a [RuleStanding],
    pub(crate) grounds: &'a Grounds,
    /// How long from now the apply may begin. `None` keeps the plan's expiry.
    pub(crate) lifetime: Option<Duration>,
}

const APPROVE: &str = "
    UPDATE runs
    SET status = 'applying', approved_by = $2, approved_at = plumbline_now(), approval_comment = $3, approved_digest = $4,
        rules_at_approval = $6, approval = $8,
        plan_expires_at = coalesce(plumbline_now() + make_interval(secs => $7), plan_expires_at)
    WHERE id = $1 AND status = ANY($5)";

/// `false` if the run does not await approval.
pub(crate) async fn approve(query: &impl Query, id: RunId, given: &Given<'_>) -> Result<bool, DbError> {
    let params: [&dyn Param; 8] = [
        &id,
        &given.by,
        &given.comment,
        &given.digest.0.as_slice(),
        &RunStatus::Applying.sources(),
        &json!(given.rules),
        &given.lifetime.map(|lifetime| lifetime.as_secs_f64()),
        &json!(given.grounds),
    ];
    Ok(query.execute(APPROVE, &params).await? == 1)
}

// Whether the schedule `s` may approve the run `r`. A paused schedule approves nothing.
macro_rules! schedule_approves {
    () => {
        "s.workspace_id = r.workspace_id AND s.last_run_id = r.id AND s.auto_approve AND s.command = r.command AND s.next_due_at IS NOT NULL"
    };
}

/// A run's approval, and what has become of its approver.
pub(crate) struct StoredApproval {
    /// `None` if they were not recorded.
    pub(crate) grounds: Option<Grounds>,
    pub(crate) automatic: Option<AutomaticApproval>,
    /// `None` unless an auto-apply rule approved the run.
    pub(crate) rule_id: Option<Uuid>,
    pub(crate) was_held: bool,
    pub(crate) is_key_revoked: bool,
    /// The run's schedule may still approve it.
    pub(crate) is_scheduled: bool,
}

const FIND: &str = concat!(
    "SELECT r.approval, r.automatic_approval, (r.automatic_approval ->> 'rule_id')::uuid AS rule_id, r.was_held,
        -- Deleting a trust rule deletes its keys.
        r.approval ->> 'key' IS NOT NULL AND NOT EXISTS (
            SELECT k.id FROM api_keys k WHERE k.id = (r.approval ->> 'key')::uuid AND k.revoked_at IS NULL) AS is_key_revoked,
        EXISTS (SELECT 1 FROM schedules s WHERE ",
    schedule_approves!(),
    ") AS is_scheduled FROM runs r WHERE r.id = $1"
);

pub(crate) async fn find(query: &impl Query, id: RunId) -> Result<StoredApproval, DbError> {
    let row = query.query_one(FIND, &[&id]).await?;
    Ok(from_row!(StoredApproval {
        grounds: super::facts::required(&row, "approval")?,
        automatic: super::facts::required(&row, "automatic_approval")?,
        rule_id,
        was_held,
        is_key_revoked,
        is_scheduled,
        ..row
    }))
}

const RULES: &str = "SELECT rules_at_approval FROM runs WHERE id = $1";

/// `None` if the run was not approved, or its rules were not recorded.
pub(crate) async fn find_rules(query: &impl Query, id: RunId) -> Result<Option<Vec<RuleStanding>>, DbError> {
    super::facts::required(&query.query_one(RULES, &[&id]).await?, "rules_at_approval")
}

// The reason contains the time.
const SET_HOLD: &str = "
    UPDATE runs SET window_reason = $2, window_opens_at = $3, was_held = was_held OR $2::text IS NOT NULL,
        sync_requested_at = CASE WHEN $2::text IS NULL THEN sync_requested_at END
    WHERE id = $1 AND window_reason IS DISTINCT FROM $2";

/// Returns whether the hold has changed.
pub(crate) async fn set_hold(
    query: &impl Query,
    id: RunId,
    closed: Option<&ClosedWindow>,
) -> Result<bool, DbError> {
    Ok(query
        .execute(SET_HOLD, &[&id, &closed.map(ToString::to_string), &closed.map(ClosedWindow::until)])
        .await?
        == 1)
}

const AWAIT_SYNC: &str = "
    UPDATE runs SET window_reason = $2, window_opens_at = plumbline_now() + make_interval(secs => $3),
        sync_requested_at = coalesce(sync_requested_at, plumbline_now())
    WHERE id = $1 AND window_reason IS DISTINCT FROM $2";

/// Holds an apply for a sync, like [`set_hold`] for a window.
pub(crate) async fn await_sync(
    query: &impl Query,
    id: RunId,
    reason: &str,
    delay: Duration,
) -> Result<bool, DbError> {
    Ok(query.execute(AWAIT_SYNC, &[&id, &reason, &delay.as_secs_f64()]).await? == 1)
}

const AWAITING_SYNC: &str = "SELECT id FROM runs WHERE id = ANY ($1) AND sync_requested_at IS NOT NULL";

/// Those of these held runs that wait for a sync instead of a window.
pub(crate) async fn awaiting_sync(query: &impl Query, ids: Vec<RunId>) -> Result<Vec<RunId>, DbError> {
    if ids.is_empty() {
        return Ok(ids);
    }
    Ok(query.query(AWAITING_SYNC, &[&ids]).await?.iter().map(|row| row.get(0)).collect())
}

const FORGET_SYNC: &str = "UPDATE runs SET sync_requested_at = NULL WHERE id = $1";

pub(crate) async fn forget_sync(query: &impl Query, id: RunId) -> Result<(), DbError> {
    query.execute(FORGET_SYNC, &[&id]).await.map(drop)
}

const IS_HELD: &str = "SELECT 1 FROM runs r WHERE id = $1 AND is_apply_held(r)";

pub(crate) async fn is_held(query: &impl Query, id: RunId) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_HELD, &[&id]).await?.is_some())
}

const MARK_HELD: &str = "UPDATE runs SET was_held = true WHERE id = $1 AND NOT was_held";

/// Returns whether the run was not known to be held.
pub(crate) async fn mark_held(query: &impl Query, id: RunId) -> Result<bool, DbError> {
    Ok(query.execute(MARK_HELD, &[&id]).await? == 1)
}

const UNMARKED: &str = "
    SELECT id FROM runs r
    WHERE status = 'applying' AND apply_begun_at IS NULL AND is_apply_held(r)
      AND (NOT was_held OR sync_requested_at IS NOT NULL) AND ($1::uuid IS NULL OR business_unit_id = $1)";

pub(crate) async fn unmarked(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
) -> Result<Vec<RunId>, DbError> {
    Ok(query.query(UNMARKED, &[&unit]).await?.iter().map(|row| row.get(0)).collect())
}

// Most of these stay held, so a fixed order would never reach the runs beyond the limit.
const HELD: &str = "
    SELECT id FROM runs r WHERE status = 'applying' AND apply_begun_at IS NULL AND is_apply_held(r)
    ORDER BY was_held, random() LIMIT $1";

pub(crate) async fn held(query: &impl Query, limit: i64) -> Result<Vec<RunId>, DbError> {
    Ok(query.query(HELD, &[&limit]).await?.iter().map(|row| row.get(0)).collect())
}

/// One more than a page holds, if there is one.
pub(crate) async fn list_held(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    only: Option<Vec<Uuid>>,
    (kind, id): (&str, Option<Uuid>),
    page: PageRequest,
) -> Result<Vec<RunId>, DbError> {
    let params: [&dyn Param; 6] = [&unit, &only, &kind, &id, &page.cursor, &(page.limit + 1)];
    Ok(query.query(include_str!("../sql/held.sql"), &params).await?.iter().map(|row| row.get(0)).collect())
}

// A skipped time moves `last_due_at`, but not the run's creation.
const LIMIT_TO_SCHEDULE: &str = concat!(
    "UPDATE runs r SET plan_expires_at = least(r.plan_expires_at, least(r.created_at, s.last_due_at) + make_interval(secs => $2))
     FROM schedules s WHERE r.id = $1 AND ",
    schedule_approves!(),
    " RETURNING s.name"
);

/// If the run's schedule may approve it, lets the plan expire that long after it was due, and returns the schedule's name.
pub(crate) async fn limit_to_schedule(
    query: &impl Query,
    id: RunId,
    lifetime: Duration,
) -> Result<Option<String>, DbError> {
    Ok(query.query_opt(LIMIT_TO_SCHEDULE, &[&id, &lifetime.as_secs_f64()]).await?.map(|row| row.get(0)))
}
