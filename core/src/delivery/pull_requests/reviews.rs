//! Counts approving reviews on the forge as approvals of the plans that the comment showed before them.
//!
//! A review is judged once per head. It votes only for plans, never for an apply run, so it cannot start an apply.

use chrono::{DateTime, Utc};
use serde_json::json;

use super::actions::{OUTDATED, Session, run_ids};
use super::permits::Permits;
use super::{auto_merge, identities, rules, showings, store, turns};
use crate::delivery::repositories::access::{Access, interrupted};
use crate::delivery::runs::approvals::{self, Approval};
use crate::delivery::runs::{self, RunError, RunStatus};
use crate::formats::forges::account_key;
use crate::formats::ids::{PullRequestId, RunId, UserId, WorkspaceId};
use crate::platform::access::Actor;
use crate::platform::audit::{self, ActionName, Entry};
use crate::platform::db::{DbError, Query};
use crate::platform::grants::Operation;
use crate::targets::forges::{Forge, ForgeError, ForgePullRequest, ForgeReview};

const WITHDRAW: ActionName = ActionName("run.vote_withdraw");
/// How the comment of a review's vote starts. A vote that is carried over keeps its comment.
const VOTE_PREFIX: &str = "Approved in forge review ";
/// Plans that one reply names.
const REFUSALS_MAX: usize = 3;

// After an opt-out, a review that has counted can still be withdrawn.
const IS_WANTED: &str = "
    SELECT 1 FROM pull_requests p JOIN repositories r ON r.id = p.repository_id
    WHERE p.id = $1 AND ((r.count_reviews_since IS NOT NULL AND NOT p.is_landed)
        OR EXISTS (SELECT 1 FROM pull_request_reviews v WHERE v.pull_request_id = p.id AND v.user_id IS NOT NULL))";

/// The approving reviews for a sync; `None` if they are of no use.
pub(super) async fn read(
    access: Access<'_>,
    forge: &dyn Forge,
    pull: &ForgePullRequest,
) -> Result<Option<Vec<ForgeReview>>, ForgeError> {
    let id = PullRequestId(access.task.subject_id);
    let wanted = async { access.deps.db.conn().await?.query_opt(IS_WANTED, &[&id]).await };
    if wanted.await.map_err(interrupted)?.is_none() {
        return Ok(None);
    }
    forge.approving_reviews(pull).await.map(Some)
}

const FORGET: &str = "
    DELETE FROM pull_request_reviews WHERE pull_request_id = $1 AND account <> ALL ($2) RETURNING user_id, login, review_id";
const IS_JUDGED: &str = "
    SELECT 1 FROM pull_request_reviews WHERE pull_request_id = $1 AND account = $2 AND review_id = $3
      -- The votes of a review outlast its head if the new plans are equivalent.
      AND (head_sha = $4 OR (user_id IS NOT NULL AND reply IS NULL))";
// The user stays, because the votes of the account's earlier review may still stand.
const JUDGED: &str = "
    INSERT INTO pull_request_reviews AS v (business_unit_id, pull_request_id, account, review_id, head_sha, login, user_id, reply)
    VALUES ($1, $2, $3, $4, $5, $6, $7, $8)
    ON CONFLICT (pull_request_id, account) DO UPDATE SET review_id = $4, head_sha = $5, login = $6,
        user_id = coalesce($7, v.user_id), reply = $8, judged_at = plumbline_now()";

/// Removes the votes of reviews that no longer stand, and judges the new ones.
pub(super) async fn follow(session: &mut Session<'_, '_>) -> Result<(), DbError> {
    let (tx, id, repository, seen) = (session.tx, session.id, session.repository, session.seen);
    let Some(reviews) = &seen.reviews else { return Ok(()) };
    let accounts =
        Vec::from_iter(reviews.iter().map(|review| account_key(&repository.key, review.reviewer.id)));
    let ended = tx.query(FORGET, &[&id, &accounts]).await?;
    let mut has_news = !ended.is_empty();
    for row in &ended {
        if let Some(user) = row.get::<_, Option<UserId>>("user_id") {
            withdraw(session, user, row.get("login"), row.get("review_id")).await?;
        }
    }
    if let Some(since) = auto_merge::automation(tx, id).await?.reviews_since.filter(|_| session.takes_votes) {
        for (review, account) in reviews.iter().zip(&accounts) {
            let (unit, head, login) =
                (repository.business_unit_id, &seen.pull.head_sha, &review.reviewer.login);
            if tx.query_opt(IS_JUDGED, &[&id, account, &review.id, head]).await?.is_some() {
                continue;
            }
            let (user, reply) = judge(session, review, since).await?;
            tx.execute(JUDGED, &[&unit, &id, account, &review.id, head, login, &user, &reply]).await?;
            has_news = true;
        }
    }
    if has_news {
        turns::hasten(tx, id, false).await?;
        session.batch.report([id]);
    }
    Ok(())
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
pub(super) async fn replies(query: &impl Query, id: PullRequestId) -> Result<Vec<(String, String)>, DbError> {
    Ok(query.query(REPLIES, &[&id]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}

const RETIRE: &str =
    "UPDATE pull_request_reviews SET reply = NULL WHERE pull_request_id = $1 AND user_id IS NOT NULL";

/// Removes the replies that were about plans, when those are replaced.
pub(super) async fn retire_replies(query: &impl Query, id: PullRequestId) -> Result<(), DbError> {
    query.execute(RETIRE, &[&id]).await.map(drop)
}

/// Returns the user that the review acted as, and the reply.
async fn judge(
    session: &Session<'_, '_>,
    review: &ForgeReview,
    since: DateTime<Utc>,
) -> Result<(Option<UserId>, Option<String>), DbError> {
    let tx = session.tx;
    let refused = |why: &str| Ok((None, Some(format!("Your review does not count as an approval. {why}"))));
    let Some(submitted_at) = review.submitted_at.filter(|_| review.is_at_head) else {
        return refused("It is not for the current commit.");
    };
    let ctx = match identities::caller(tx, session.repository, &review.reviewer).await? {
        Ok(ctx) => ctx,
        Err(why) => return refused(&format!("{why} Then review again.")),
    };
    let permits = Permits::load(tx, ctx, session.repository.id, &session.workspaces).await?;
    if permits.require_any(Operation::Approve).is_err() {
        return refused("Your Plumbline user may not approve runs in this business unit.");
    }
    let rows = store::workspaces_of(tx, session.id).await?;
    let runs = runs::service::find_all(tx, run_ids(&rows)).await?;
    let shown = showings::of(tx, session.id).await?;
    let comment =
        format!("{VOTE_PREFIX}{} by {} of {}", review.id, review.reviewer.login, session.seen.pull.url);
    let mut refusals = Vec::new();
    for row in &rows {
        let plan = runs.iter().find(|run| Some(run.id) == row.plan_run_id);
        let approvable = rules::approvable(row, &runs, true);
        if approvable.is_none()
            && (row.is_removed
                || plan.is_some_and(|plan| matches!(plan.status, RunStatus::Planned | RunStatus::Failed)))
        {
            continue;
        }
        // Forges give whole seconds, so only a later time proves the order.
        let was_shown =
            |key: String| shown.get(&key).is_some_and(|at| at.timestamp() < submitted_at.timestamp());
        let why = match approvable {
            _ if !permits.allows(row.workspace_id, Operation::Approve) => {
                "you may not approve there".to_owned()
            }
            Some(run) if run.status != RunStatus::Planned => {
                "a review does not approve an apply run".to_owned()
            }
            Some(run) if showings::key(run, since).is_some_and(was_shown) => {
                let approval =
                    Approval { comment: Some(comment.clone()), seen: run.approval_digest, break_glass: None };
                match approvals::approve_in(tx, session.deps, &permits.ctx, run.id, &approval).await {
                    Ok(()) => continue,
                    Err(RunError::Db(error)) => return Err(error),
                    Err(RunError::StalePlan { .. }) => OUTDATED.to_owned(),
                    Err(error) => error.to_string(),
                }
            }
            _ => "this comment had not shown the whole plan before the review".to_owned(),
        };
        refusals.push(format!("{}: {why}", row.name));
    }
    let count = refusals.len();
    refusals.truncate(REFUSALS_MAX);
    let reply = (count > 0).then(|| {
        format!(
            "Your review does not count for {count} of {} workspaces. {}.",
            rows.len(),
            refusals.join(". ")
        )
    });
    Ok((permits.ctx.actor.user_id(), reply))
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

async fn withdraw(session: &Session<'_, '_>, user: UserId, login: &str, review: i64) -> Result<(), DbError> {
    let why = format!("the review by {login} no longer approves");
    let unit = Some(session.repository.business_unit_id);
    let removed = session.tx.query(REMOVE_VOTES, &[&session.id, &user, &VOTE_PREFIX, &why]).await?;
    // An approved run only waits for an executor, and its votes are not read again.
    for row in removed.iter().filter(|row| row.get("is_approved")) {
        runs::service::cancel_unless_ended(session.tx, session.deps, Actor::System, row.get(0), &why)
            .await
            .map_err(RunError::into_db)?;
    }
    for row in &removed {
        let (run, workspace): (RunId, WorkspaceId) = (row.get(0), row.get(1));
        let details =
            json!({ "user_id": user, "login": login, "review_id": review, "url": session.seen.pull.url });
        let entry = Entry::new(unit, Actor::System, WITHDRAW, "run", run, details);
        audit::service::record_named(session.tx, &entry.in_workspace(workspace).in_run(run)).await?;
    }
    Ok(())
}
