//! Counts approving reviews on the forge as approvals of the plans that the comment showed before them.
//!
//! A review is judged once per head. It votes only for plans, never for an apply run, so it cannot start an apply.

use chrono::{DateTime, Utc};
use serde_json::json;

use super::permits::Permits;
use super::{OUTDATED, identities};
use crate::delivery::pull_requests::rules::{self, run_ids};
use crate::delivery::pull_requests::service::shared::session::Session;
use crate::delivery::pull_requests::store;
use crate::delivery::pull_requests::store::reviews::RemovedVote;
use crate::delivery::runs::approvals::{self, Approval};
use crate::delivery::runs::{self, RunError, RunStatus};
use crate::formats::forges::account_key;
use crate::formats::ids::UserId;
use crate::platform::access::Actor;
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::DbError;
use crate::platform::grants::Operation;
use crate::targets::forges::ForgeReview;

/// How the comment of a review's vote starts. A vote that is carried over keeps its comment.
const VOTE_PREFIX: &str = "Approved in forge review ";
/// Plans that one reply names.
const REFUSALS_MAX: usize = 3;

/// Removes the votes of reviews that no longer stand, and judges the new ones.
pub(crate) async fn follow(session: &mut Session<'_, '_>) -> Result<(), DbError> {
    let (tx, id, repository, seen) = (session.tx, session.id, session.repository, session.seen);
    let Some(reviews) = &seen.reviews else { return Ok(()) };
    let accounts =
        Vec::from_iter(reviews.iter().map(|review| account_key(&repository.key, review.reviewer.id)));
    let ended = store::reviews::forget_others(tx, id, &accounts).await?;
    let mut has_news = !ended.is_empty();
    for review in &ended {
        if let Some(user) = review.user_id {
            withdraw(session, user, &review.login, review.review_id).await?;
        }
    }
    if let Some(since) = store::automation(tx, id).await?.reviews_since.filter(|_| session.takes_votes) {
        for (review, account) in reviews.iter().zip(&accounts) {
            let (unit, head) = (repository.business_unit_id, &seen.pull.head_sha);
            if store::reviews::is_judged(tx, id, account, review.id, head).await? {
                continue;
            }
            let judged = judge(session, review, since).await?;
            store::reviews::set_judged(tx, (unit, id), account, review, head, judged).await?;
            has_news = true;
        }
    }
    if has_news {
        store::leases::hasten(tx, id, false).await?;
        session.batch.report([id]);
    }
    Ok(())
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
    let shown = store::reviews::shown_plans(tx, session.id).await?;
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
            Some(run) if rules::shown_plan_key(run, since).is_some_and(was_shown) => {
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

async fn withdraw(session: &Session<'_, '_>, user: UserId, login: &str, review: i64) -> Result<(), DbError> {
    let why = format!("the review by {login} no longer approves");
    let unit = Some(session.repository.business_unit_id);
    let removed = store::reviews::remove_votes(session.tx, session.id, user, VOTE_PREFIX, &why).await?;
    // An approved run only waits for an executor, and its votes are not read again.
    for vote in removed.iter().filter(|vote| vote.is_approved) {
        runs::service::cancel_unless_ended(session.tx, session.deps, Actor::System, vote.run, &why)
            .await
            .map_err(RunError::into_db)?;
    }
    for &RemovedVote { run, workspace, .. } in &removed {
        let details =
            json!({ "user_id": user, "login": login, "review_id": review, "url": session.seen.pull.url });
        let entry = Entry::new(unit, Actor::System, Action::RunVoteWithdraw, "run", run, details);
        audit::service::record(session.tx, &entry.in_workspace(workspace).in_run(run)).await?;
    }
    Ok(())
}
