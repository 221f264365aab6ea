//! SQL of a run's approval, until its apply begins.

use std::time::Duration;

use serde_json::json;

use crate::delivery::approval_rules::RuleStanding;
use crate::delivery::approval_rules::windows::ClosedWindow;
use crate::delivery::runs::RunStatus;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{RunId, UserId};
use crate::platform::db::{DbError, Param, Query};

pub(crate) struct Given<'a> {
    pub(crate) by: Option<UserId>,
    pub(crate) comment: Option<&'a str>,
    pub(crate) digest: Sha256Digest,
    pub(crate) rules: &'a [RuleStanding],
    /// How long from now the apply may begin. `None` keeps the plan's expiry.
    pub(crate) lifetime: Option<Duration>,
}

const APPROVE: &str = "
    UPDATE runs
    SET status = 'applying', approved_by = $2, approved_at = plumbline_now(), approval_comment = $3, approved_digest = $4,
        rules_at_approval = $6, plan_expires_at = coalesce(plumbline_now() + make_interval(secs => $7), plan_expires_at)
    WHERE id = $1 AND status = ANY($5)";

/// `false` if the run does not await approval.
pub(crate) async fn approve(query: &impl Query, id: RunId, given: &Given<'_>) -> Result<bool, DbError> {
    let params: [&dyn Param; 7] = [
        &id,
        &given.by,
        &given.comment,
        &given.digest.0.as_slice(),
        &RunStatus::Applying.sources(),
        &json!(given.rules),
        &given.lifetime.map(|lifetime| lifetime.as_secs_f64()),
    ];
    Ok(query.execute(APPROVE, &params).await? == 1)
}

const RULES: &str = "SELECT rules_at_approval FROM runs WHERE id = $1";

/// `None` if the run was not approved, or by a release up to 0.4.0.
pub(crate) async fn find_rules(query: &impl Query, id: RunId) -> Result<Option<Vec<RuleStanding>>, DbError> {
    super::facts::required(&query.query_one(RULES, &[&id]).await?, "rules_at_approval")
}

// The reason contains the time.
const SET_HOLD: &str = "
    UPDATE runs SET window_reason = $2, window_opens_at = $3 WHERE id = $1 AND window_reason IS DISTINCT FROM $2";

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

// Most of these stay held, so a fixed order would never reach the runs beyond the limit.
const HELD: &str = "
    SELECT id FROM runs WHERE status = 'applying' AND apply_begun_at IS NULL AND window_reason IS NOT NULL
    ORDER BY random() LIMIT $1";

pub(crate) async fn held(query: &impl Query, limit: i64) -> Result<Vec<RunId>, DbError> {
    Ok(query.query(HELD, &[&limit]).await?.iter().map(|row| row.get(0)).collect())
}

// A paused schedule approves nothing. A skipped time moves `last_due_at`, but not the run's creation.
const LIMIT_TO_SCHEDULE: &str = "
    UPDATE runs r SET plan_expires_at = least(r.plan_expires_at, least(r.created_at, s.last_due_at) + make_interval(secs => $2))
    FROM schedules s
    WHERE r.id = $1 AND s.workspace_id = r.workspace_id AND s.last_run_id = r.id AND s.approved_command = r.command
      AND s.next_due_at IS NOT NULL
    RETURNING s.name";

/// If the run's schedule may approve it, lets the plan expire that long after it was due, and returns the schedule's name.
pub(crate) async fn limit_to_schedule(
    query: &impl Query,
    id: RunId,
    lifetime: Duration,
) -> Result<Option<String>, DbError> {
    Ok(query.query_opt(LIMIT_TO_SCHEDULE, &[&id, &lifetime.as_secs_f64()]).await?.map(|row| row.get(0)))
}
