//! The second half of a pull request sync, in the worker: stores what was seen, and starts and supersedes runs.

use std::time::Duration;

use serde_json::Value;

use super::commands::reviews;
use super::plan::Planning;
use super::plan::proposals::{Outcome, Proposer};
use super::shared::session::Session;
use crate::Deps;
use crate::delivery::changelog;
use crate::delivery::pull_requests::model::{COMMANDS_MAX, Changes, Observation, PullRequest, Seen};
use crate::delivery::pull_requests::rules::{self, has_same_code, is_opted_out};
use crate::delivery::pull_requests::store::{self, replies, run_list};
use crate::delivery::repositories::deliveries::{self, Subject};
use crate::delivery::repositories::requests::pull_sync_task;
use crate::delivery::repositories::{self, ApplyMode, DeliveryVerdict, Repository, RepositoryError, tracked};
use crate::delivery::runs::batches::Batch;
use crate::delivery::runs::{self, Run};
use crate::formats::forges::{ForgeKind, PullRequestStatus, account_key};
use crate::formats::ids::PullRequestId;
use crate::platform::access::Actor;
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::{self, ClaimedTask, FinishedOutcome};

/// Applies the result of [`super::observe::observe`] and finishes the task, in one transaction.
#[plumbline_macros::boxed]
pub async fn complete(deps: &Deps, task: &ClaimedTask, observed: Value) -> Result<(), RepositoryError> {
    let mut observed: Observation =
        serde_json::from_value(observed).map_err(|error| DbError::Row(error.to_string()))?;
    let (unit, id) = (task.business_unit_id, PullRequestId(task.subject_id));
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let stored = store::lock(&tx, unit, id).await?.ok_or(RepositoryError::NotFound("pull request"))?;
    if stored.sync_version != observed.sync_version {
        // The other sync may have seen a newer head, and has executed the commands that it saw.
        tasks::service::park(&tx, task.lease, Duration::ZERO).await?;
        return Ok(tx.commit().await?);
    }
    let repository = repositories::store::find(&tx, Some(unit), stored.repository_id).await?;
    let repository = repository.ok_or(RepositoryError::NotFound("repository"))?.shown;
    let mut batch = Batch::new(deps.ids, unit);
    let (verdict, reason) = match &mut observed.seen {
        Ok(seen) => follow(&tx, deps, task, &mut batch, &repository, (id, &stored), seen).await?,
        Err((why, retries)) => {
            store::sync_failed(&tx, id, *retries, why).await?;
            tasks::service::finish(&tx, task.lease, FinishedOutcome::Done, Some(why.as_str()), None).await?;
            (DeliveryVerdict::Failed, why.clone())
        }
    };
    let subject = Subject::PullRequest(stored.number);
    deliveries::resolve(&tx, repository.id, observed.started_at, subject, (verdict, &reason)).await?;
    batch.finish(&tx).await?;
    tx.commit().await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}

/// Also finishes the task. Returns the result for the deliveries that asked for this sync.
async fn follow(
    tx: &Tx<'_>,
    deps: &Deps,
    task: &ClaimedTask,
    batch: &mut Batch,
    repository: &Repository,
    (id, stored): (PullRequestId, &store::Stored),
    seen: &mut Seen,
) -> Result<(DeliveryVerdict, String), RepositoryError> {
    let known = stored.shown.as_ref();
    let has_new_status = known.is_none_or(|known| known.status != seen.pull.status);
    let proposals = store::proposals::of(tx, id).await?;
    let proposed =
        Box::pin(Proposer { tx, batch, repository, id }.prepare(seen, &proposals, has_new_status)).await?;
    let (seen, pull) = (&*seen, &seen.pull);
    let mut notice = match &seen.changes {
        Some(changes) => {
            rules::notice(repository, pull, changes.impacts.len()).filter(|_| !changes.impacts.is_empty())
        }
        None => known.and_then(|known| known.notice.clone()),
    };
    store::synced(tx, id, pull, &account_key(&repository.key, pull.author.id), notice.as_deref()).await?;
    // Before the workspaces are locked: the entry's foreign key may wait for the repository's row lock.
    if has_new_status && pull.status == PullRequestStatus::Merged {
        changelog::service::add_merged(tx, deps.ids, repository, pull).await?;
    }
    let mut involved = store::involved(tx, vec![id]).await?;
    involved.extend(seen.changes.iter().flat_map(Changes::plannable).map(|(id, _)| *id));
    involved.extend(proposed.iter().flat_map(Outcome::ids));
    let workspaces = tracked::lock(tx, involved).await?;
    // Approvals lock the audit chain, so every run that a later command may change is locked now.
    let destroying = run_list::lock_runs(tx, id, workspaces.iter().map(|one| one.id).collect()).await?;
    let takes_votes = rules::takes_votes(pull.status, stored.is_landed);
    let mut session =
        Session { tx, deps, batch, repository, id, seen, workspaces, proposals, destroying, takes_votes };

    let has_moved = has_new_status
        || known
            .is_some_and(|known| known.head_sha != pull.head_sha || known.base_branch != pull.base_branch);
    let replacing =
        if known.is_some() && seen.changes.is_some() { replacing(tx, id).await? } else { Vec::new() };
    if has_moved {
        transition(&mut session, known, has_new_status).await?;
        session.batch.report(
            store::heads::related(tx, id, known.map_or(&pull.head_sha, |known| &known.head_sha)).await?,
        );
    }
    if has_moved || known.is_some_and(|known| known.is_draft != pull.is_draft) {
        replies::retire(tx, id, None).await?;
    }
    if let Some(proposed) = &proposed {
        Box::pin(session.store_proposals(proposed)).await?;
    }
    if let Some(changes) = &seen.changes {
        record(&mut session, changes, notice.is_none(), replacing).await?;
    }
    if let Some(proposed) = proposed {
        Box::pin(session.conclude_proposals(proposed)).await?;
    }
    // Before the commands, whose audit entries must be locked after the queue.
    tasks::service::finish(tx, task.lease, FinishedOutcome::Done, None, None).await?;
    let reply = obey(&mut session).await?;
    if seen.changes.is_some() && notice.is_none() {
        notice = session.explain_holds().await?;
    }
    request_report(&mut session, known, has_moved).await?;
    Ok(match batch.created() {
        0 => (DeliveryVerdict::NoRun, reply.unwrap_or_else(|| why_no_run(seen, notice))),
        1 => (DeliveryVerdict::Started, "started 1 run".into()),
        runs => (DeliveryVerdict::Started, format!("started {runs} runs")),
    })
}

async fn request_report(
    session: &mut Session<'_, '_>,
    known: Option<&PullRequest>,
    has_moved: bool,
) -> Result<(), DbError> {
    let (tx, id, repository, seen) = (session.tx, session.id, session.repository, session.seen);
    let applies_first = session.workspaces.iter().any(|one| one.apply_mode == ApplyMode::BeforeMerge);
    let is_open = session.is_open();
    if has_moved || seen.changes.is_some() || !seen.commands.is_empty() {
        store::leases::hasten(tx, id, has_moved && is_open).await?;
        session.batch.report([id]);
    }
    // A sync reads neither a new GitLab pipeline, which hides the statuses, nor whether the forge now allows an apply.
    if known.is_some_and(|known| known.report_error.is_some())
        || (is_open && (repository.forge == ForgeKind::Gitlab || applies_first))
        || store::merges::is_refused(tx, id).await?
    {
        session.batch.report([id]);
    }
    Ok(())
}

/// Acts on the reviews, the commands and the requests for new plans. Returns the reply to the last command.
async fn obey(session: &mut Session<'_, '_>) -> Result<Option<String>, DbError> {
    let (tx, id, seen) = (session.tx, session.id, session.seen);
    replies::ignore(tx, id, &seen.ignored).await?;
    reviews::follow(session).await?;
    let mut reply = None;
    for posted in &seen.commands {
        reply = Box::pin(session.execute_command(posted)).await?;
    }
    if seen.commands.len() >= COMMANDS_MAX {
        let next = pull_sync_task(session.repository.business_unit_id, id);
        tasks::service::enqueue(tx, session.deps.ids, &next).await?;
    }
    // Last, because the reviews and commands are about the plans that the comment showed.
    session.replan().await?;
    session.start_destroys().await?;
    Ok(reply)
}

/// The unapplied plans with `--replace`, which the next automatic plans repeat.
async fn replacing(tx: &Tx<'_>, id: PullRequestId) -> Result<Vec<Run>, DbError> {
    let plans = store::merges::newest_plans(tx, vec![id]).await?;
    let plans = Vec::from_iter(plans.iter().filter(|plan| plan.replaces).map(|plan| plan.id));
    if plans.is_empty() { Ok(Vec::new()) } else { runs::service::find_all(tx, plans).await }
}

/// Ends the runs and holds that a new status, head or target makes obsolete.
async fn transition(
    session: &mut Session<'_, '_>,
    known: Option<&PullRequest>,
    has_new_status: bool,
) -> Result<(), RepositoryError> {
    let (tx, id, repository, seen) = (session.tx, session.id, session.repository, session.seen);
    let pull = &seen.pull;
    match pull.status {
        PullRequestStatus::Open => {
            session.supersede("the pull request has a new head or target").await?;
            store::clear_workspaces(tx, id, None).await?;
        }
        PullRequestStatus::Merged if has_new_status => {
            session.supersede("the pull request was merged").await?;
            if !known.is_some_and(|known| has_same_code(known, pull)) {
                store::forget_plans(tx, id).await?;
            }
            repositories::requests::sync(tx, session.deps.ids, repository.business_unit_id, repository.id)
                .await?;
        }
        PullRequestStatus::Closed => {
            session.supersede("the pull request was closed").await?;
            if !known.is_some_and(|known| has_same_code(known, pull)) {
                store::forget_plans(tx, id).await?;
            }
            session.release(&Actor::System, |_| true).await?;
        }
        PullRequestStatus::Merged => {}
    }
    Ok(())
}

/// Stores what the pull request changes. With `plans`, also plans the affected workspaces that have no plan.
async fn record(
    session: &mut Session<'_, '_>,
    changes: &Changes,
    plans: bool,
    replacing: Vec<Run>,
) -> Result<(), DbError> {
    let (tx, id) = (session.tx, session.id);
    store::directories::set_compared(tx, id, changes.merged_additions).await?;
    let opted_out =
        Vec::from_iter(session.workspaces.iter().filter(|one| is_opted_out(one)).map(|one| one.id));
    session.drop_rows(opted_out, "the workspace was opted out").await?;
    let mut impacts = changes.impacts.clone();
    impacts.extend(
        changes.requested.iter().filter(|(id, _)| replacing.iter().any(|plan| plan.workspace_id == *id)),
    );
    // A workspace may have been deleted since it was compared.
    impacts.retain(|(id, _)| session.workspaces.iter().any(|one| one.id == *id));
    store::put_workspaces(tx, session.repository.business_unit_id, id, &impacts).await?;
    store::set_added_inputs(tx, id, changes).await?;
    if plans {
        let mut rows = store::workspaces_of(tx, id).await?;
        rows.retain(|row| row.plan_run_id.is_none() && impacts.iter().any(|(id, _)| *id == row.workspace_id));
        Box::pin(session.hold(&mut rows)).await?;
        session.plan(&Actor::System, &rows, Planning::Pushed(&replacing)).await?;
    }
    Ok(())
}

fn why_no_run(seen: &Seen, notice: Option<String>) -> String {
    match (seen.pull.status, &seen.changes) {
        _ if !seen.commands.is_empty() => "the command was executed".into(),
        (PullRequestStatus::Merged, _) => {
            "the pull request is merged; the push to its base branch starts the runs".into()
        }
        (PullRequestStatus::Closed, _) => "the pull request is closed".into(),
        (PullRequestStatus::Open, Some(changes))
            if changes.impacts.is_empty() && !changes.unplanned.is_empty() =>
        {
            "the pull request changes only directories without a workspace that runs from Git".into()
        }
        (PullRequestStatus::Open, Some(changes)) if changes.impacts.is_empty() => {
            "the pull request changes no input of a workspace that runs from its base branch".into()
        }
        (PullRequestStatus::Open, _) => {
            notice.unwrap_or_else(|| "an earlier sync has already handled this head".into())
        }
    }
}
