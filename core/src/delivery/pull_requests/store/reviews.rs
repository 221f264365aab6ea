//! SQL of forge reviews, and of the times at which the comment showed each plan.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use serde_json::json;

use crate::formats::ids::{BusinessUnitId, PullRequestId, RunId, UserId, WorkspaceId};
use crate::platform::db::{DbError, Query, Row, Tx};
use crate::targets::forges::ForgeReview;

// After an opt-out, a review that has counted can still be withdrawn.
const IS_WANTED: &str = "
    SELECT 1 FROM pull_requests p JOIN repositories r ON r.id = p.repository_id
    WHERE p.id = $1 AND ((r.count_reviews_since IS NOT NULL AND NOT p.is_landed)
        OR EXISTS (SELECT 1 FROM workspaces w WHERE w.repository_id = r.id AND w.pull_request_plans = 'after_review')
        OR EXISTS (SELECT 1 FROM pull_request_reviews v WHERE v.pull_request_id = p.id AND v.user_id IS NOT NULL))";

pub(crate) async fn are_wanted(query: &impl Query, id: PullRequestId) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_WANTED, &[&id]).await?.is_some())
}

pub(crate) struct EndedReview {
    pub(crate) user_id: Option<UserId>,
    pub(crate) login: String,
    pub(crate) review_id: i64,
}

const FORGET: &str = "
    DELETE FROM pull_request_reviews WHERE pull_request_id = $1 AND account <> ALL ($2) RETURNING user_id, login, review_id";

/// Deletes the reviews of all other accounts.
pub(crate) async fn forget_others(
    tx: &Tx<'_>,
    id: PullRequestId,
    accounts: &[String],
) -> Result<Vec<EndedReview>, DbError> {
    let rows = tx.query(FORGET, &[&id, &accounts]).await?;
    let read = |row: &Row| EndedReview { user_id: row.get(0), login: row.get(1), review_id: row.get(2) };
    Ok(rows.iter().map(read).collect())
}

const IS_JUDGED: &str = "
    SELECT 1 FROM pull_request_reviews WHERE pull_request_id = $1 AND account = $2 AND review_id = $3
      -- The votes of a review outlast its head if the new plans are equivalent.
      AND (head_sha = $4 OR (user_id IS NOT NULL AND reply IS NULL))";

pub(crate) async fn is_judged(
    query: &impl Query,
    id: PullRequestId,
    account: &str,
    review: i64,
    head: &str,
) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_JUDGED, &[&id, &account, &review, &head]).await?.is_some())
}

// The user stays, because the votes of the account's earlier review may still stand.
const JUDGED: &str = "
    INSERT INTO pull_request_reviews AS v (business_unit_id, pull_request_id, account, review_id, head_sha, login, user_id, reply)
    VALUES ($1, $2, $3, $4, $5, $6, $7, $8)
    ON CONFLICT (pull_request_id, account) DO UPDATE SET review_id = $4, head_sha = $5, login = $6,
        user_id = coalesce($7, v.user_id), reply = $8, judged_at = plumbline_now()";

pub(crate) async fn set_judged(
    tx: &Tx<'_>,
    (unit, id): (BusinessUnitId, PullRequestId),
    account: &str,
    review: &ForgeReview,
    head: &str,
    (user, reply): (Option<UserId>, Option<String>),
) -> Result<(), DbError> {
    tx.execute(JUDGED, &[&unit, &id, &account, &review.id, &head, &review.reviewer.login, &user, &reply])
        .await
        .map(drop)
}

// A reply no longer applies once its user has approved in another way.
const REPLIES: &str = "
    SELECT v.login, v.reply FROM pull_request_reviews v
    WHERE v.pull_request_id = $1 AND v.reply IS NOT NULL AND NOT EXISTS (
        SELECT 1 FROM forge_identities i JOIN run_approvals a ON a.user_id = i.user_id
        JOIN pull_request_workspaces l ON l.pull_request_id = $1 AND l.plan_run_id = a.run_id
        WHERE i.business_unit_id = v.business_unit_id AND i.account = v.account AND a.created_at > v.judged_at)
    ORDER BY v.judged_at, v.account";

/// The logins of reviewers whose review did not count, each with the reason.
pub(crate) async fn replies(query: &impl Query, id: PullRequestId) -> Result<Vec<(String, String)>, DbError> {
    Ok(query.query(REPLIES, &[&id]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}

const RETIRE: &str =
    "UPDATE pull_request_reviews SET reply = NULL WHERE pull_request_id = $1 AND user_id IS NOT NULL";

/// Removes the replies that were about plans, when those are replaced.
pub(crate) async fn retire_replies(query: &impl Query, id: PullRequestId) -> Result<(), DbError> {
    query.execute(RETIRE, &[&id]).await.map(drop)
}

pub(crate) struct RemovedVote {
    pub(crate) run: RunId,
    pub(crate) workspace: WorkspaceId,
    pub(crate) is_approved: bool,
}

// The votes of an apply that has begun stay: they are the record of why it ran.
const REMOVE_VOTES: &str = "
    WITH removed AS (
        DELETE FROM run_approvals a USING pull_request_runs l, runs r
        WHERE l.pull_request_id = $1 AND r.id = l.run_id AND r.apply_begun_at IS NULL
          AND EXISTS (SELECT 1 FROM runs plan
                      WHERE plan.id IN (r.id, (r.carry_over ->> 'from_run_id')::uuid) AND plan.pull_request_id = $1)
          AND a.run_id = r.id AND a.user_id = $2 AND starts_with(a.comment, $3)
        RETURNING a.run_id, l.workspace_id, r.status = 'applying' AS is_approved),
    noted AS (
        UPDATE pull_requests
        SET dropped_approvals = dropped_approvals || (SELECT jsonb_object_agg(workspace_id::text, $4::text) FROM removed)
        WHERE id = $1 AND EXISTS (SELECT 1 FROM removed))
    SELECT run_id, workspace_id, is_approved FROM removed ORDER BY run_id";

pub(crate) async fn remove_votes(
    tx: &Tx<'_>,
    id: PullRequestId,
    user: UserId,
    comment_prefix: &str,
    why: &str,
) -> Result<Vec<RemovedVote>, DbError> {
    let rows = tx.query(REMOVE_VOTES, &[&id, &user, &comment_prefix, &why]).await?;
    let read = |row: &Row| RemovedVote { run: row.get(0), workspace: row.get(1), is_approved: row.get(2) };
    Ok(rows.iter().map(read).collect())
}

const HAS_VOTES: &str = "SELECT 1 FROM run_approvals WHERE run_id = $1 LIMIT 1";

pub(crate) async fn has_votes(query: &impl Query, run: RunId) -> Result<bool, DbError> {
    Ok(query.query_opt(HAS_VOTES, &[&run]).await?.is_some())
}

const SHOWN_PLANS: &str = "SELECT shown_plans FROM pull_requests WHERE id = $1";

/// Times by `rules::shown_plan_key`.
pub(crate) async fn shown_plans(
    query: &impl Query,
    id: PullRequestId,
) -> Result<BTreeMap<String, DateTime<Utc>>, DbError> {
    Ok(query.query_one(SHOWN_PLANS, &[&id]).await?.try_get::<_, tokio_postgres::types::Json<_>>(0)?.0)
}

const SET_SHOWN_PLANS: &str = "UPDATE pull_requests SET shown_plans = $2 WHERE id = $1";

pub(crate) async fn set_shown_plans(
    query: &impl Query,
    id: PullRequestId,
    shown: &BTreeMap<String, DateTime<Utc>>,
) -> Result<(), DbError> {
    query.execute(SET_SHOWN_PLANS, &[&id, &json!(shown)]).await.map(drop)
}
