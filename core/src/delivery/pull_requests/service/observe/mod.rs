//! The first half of a pull request sync, in `outbound`: reads the forge and Git. Only `revocation` writes.

mod comparison;
pub(crate) mod polling;
mod revocation;

use serde_json::{Value, json};

use self::comparison::{compare, examine_merge, find_outdated};
use crate::Deps;
use crate::delivery::changelog;
use crate::delivery::pull_requests::commands;
use crate::delivery::pull_requests::model::{
    COMMANDS_MAX, Observation, Posted, PullRequestWorkspace, Seen, Verb,
};
use crate::delivery::pull_requests::rules::has_same_code;
use crate::delivery::pull_requests::statuses::CONTEXT_PREFIX;
use crate::delivery::pull_requests::store::directories::Outdated;
use crate::delivery::pull_requests::store::{self, replies};
use crate::delivery::repositories::access::{self, Access, interrupted};
use crate::delivery::repositories::{self};
use crate::formats::forges::{ForgeKind, PullRequestStatus};
use crate::formats::ids::PullRequestId;
use crate::platform::tasks::service::database;
use crate::platform::tasks::{ClaimedTask, FailedAttempt};
use crate::targets::forges::{Comment, Forge, ForgeError, ForgePullRequest, ForgeReview};

/// Reads the pull request of a `pull_request_sync` task. The result is for [`super::sync::complete`].
#[plumbline_macros::boxed]
pub async fn observe(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let (unit, id) = (Some(task.business_unit_id), PullRequestId(task.subject_id));
    let deleted = || FailedAttempt::Permanent("the pull request was deleted".into());
    let conn = deps.db.conn().await.map_err(database)?;
    let stored = store::find(&conn, unit, id).await.map_err(database)?.ok_or_else(deleted)?;
    let repository = repositories::store::find(&conn, unit, stored.repository_id).await.map_err(database)?;
    let repository = repository.ok_or_else(deleted)?;
    let (is_replaced, repository) = (repository.is_replaced(), repository.shown);
    let executed = replies::executed(&conn, id).await.map_err(database)?;
    let rows = store::workspaces_of(&conn, id).await.map_err(database)?;
    drop(conn);

    let access = Access { deps, task, repository: &repository, is_audited: true, is_replaced };
    let seen = async {
        if repository.forge == ForgeKind::None {
            return Err(ForgeError::NotFound("the repository is not connected to a Git host".into()));
        }
        let client = access.forge().await?;
        client.settle(deps, read(access, &*client.forge, &stored, &executed, &rows).await).await
    };
    let seen = match seen.await {
        Ok(seen) => Ok(seen),
        Err(ForgeError::NotFound(why)) => Err((why, false)),
        Err(ForgeError::Refused(why)) => Err((why, true)),
        Err(passing) => return Err(access::failure(&passing)),
    };
    Ok(json!(Observation { sync_version: stored.sync_version, started_at: stored.now, seen }))
}

async fn read(
    access: Access<'_>,
    forge: &dyn Forge,
    stored: &store::Stored,
    executed: &[i64],
    rows: &[PullRequestWorkspace],
) -> Result<Seen, ForgeError> {
    // Comments first: a command must never be judged by a head that is older than the comment.
    let comments = forge.comments(stored.number).await?;
    let mut pull = forge.pull_request(stored.number).await?;
    pull.body = changelog::truncated_body(&pull.body);
    let (id, conn) =
        (PullRequestId(access.task.subject_id), access.deps.db.conn().await.map_err(interrupted)?);
    let automation = store::automation(&conn, id).await.map_err(interrupted)?;
    let is_replanned = store::replans::is_requested(&conn, id).await.map_err(interrupted)?;
    drop(conn);
    let (ignored, new): (Vec<_>, Vec<_>) = (comments.into_iter())
        .filter(|comment| !executed.contains(&comment.id))
        .partition(|comment| !automation.atlantis_commands && commands::is_for_atlantis(&comment.body));
    let ignored = ignored.iter().map(|comment| comment.id).collect();
    let commands = Vec::from_iter(new.into_iter().filter_map(posted).take(COMMANDS_MAX));
    let verbs =
        || commands.iter().filter_map(|posted| posted.command.as_ref().ok()).map(|command| &command.verb);
    let plans = is_replanned
        || verbs().any(|verb| {
            matches!(verb, Verb::Plan { .. } | Verb::Retry | Verb::Confirm { .. } | Verb::Choose(_))
        });
    let applies = verbs().any(|verb| matches!(verb, Verb::Apply { .. }));
    let approves = verbs().any(|verb| matches!(verb, Verb::Approve { .. }));
    let has_apply_run = rows.iter().any(|row| row.apply_run_id.is_some());
    let is_open = pull.status == PullRequestStatus::Open;
    let same = stored.shown.as_ref().filter(|known| has_same_code(known, &pull));
    let is_unchanged = same.is_some_and(|known| known.is_draft == pull.is_draft);
    if is_open && same.is_none() {
        Box::pin(revocation::revoke(access, forge, stored, &pull)).await?;
    }
    let reviews = read_reviews(access, forge, &pull).await?;
    let mut seen = Seen {
        pull,
        commands,
        ignored,
        changes: None,
        obstacles: Vec::new(),
        reviews,
        merged_stacks: None,
        left_behind: Vec::new(),
    };
    if is_open && (applies || (approves && has_apply_run)) {
        seen.obstacles =
            forge.obstacles_with(&seen.pull, CONTEXT_PREFIX, automation.required_checks_only).await?;
    }
    let known = stored.shown.as_ref();
    if is_open {
        let outdated = find_outdated(access, known.filter(|_| is_unchanged), rows).await?;
        let may_release = seen.reviews.iter().flatten().any(|review| review.is_at_head)
            && rows.iter().any(|row| row.plan_run_id.is_none());
        if outdated.is_some() || plans || applies || may_release {
            seen.changes = Some(compare(access, &seen, rows, outdated != Some(Outdated::Own)).await?);
        }
    }
    if seen.pull.status == PullRequestStatus::Merged
        && known.is_none_or(|known| known.status != PullRequestStatus::Merged)
    {
        seen.merged_stacks = examine_merge(access, &seen.pull, same, rows).await?;
        if let Some(known) = same.filter(|_| seen.merged_stacks.is_none()) {
            seen.left_behind = Box::pin(comparison::left_behind(access, &seen.pull, known)).await?;
        }
    }
    Ok(seen)
}

fn posted(comment: Comment) -> Option<Posted> {
    let mut command = commands::parse(&comment.body)?;
    // Maintainers can edit the comments of other users.
    if comment.is_edited {
        command =
            Err("Edited comments are ignored, as are those whose edits the forge does not report. Post the \
                       command as a new comment in the conversation."
                .into());
    }
    Some(Posted {
        comment_id: comment.id,
        author: comment.author,
        command,
        has_more: commands::has_more(&comment.body),
    })
}

/// The approving reviews for a sync; `None` if they are of no use.
async fn read_reviews(
    access: Access<'_>,
    forge: &dyn Forge,
    pull: &ForgePullRequest,
) -> Result<Option<Vec<ForgeReview>>, ForgeError> {
    let id = PullRequestId(access.task.subject_id);
    let wanted = async { store::reviews::are_wanted(&access.deps.db.conn().await?, id).await };
    if !wanted.await.map_err(interrupted)? {
        return Ok(None);
    }
    forge.approving_reviews(pull).await.map(Some)
}
