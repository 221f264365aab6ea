//! Merges a pull request once everything in it is applied. This is the last step of a report, in `outbound`.

use serde_json::json;

use super::PullRequest;
use super::model::{Automation, Report, ReportRow};
use super::statuses::CONTEXT_PREFIX;
use crate::Deps;
use crate::delivery::repositories::access::interrupted;
use crate::delivery::runs::{Run, RunStatus};
use crate::formats::forges::PullRequestStatus;
use crate::formats::ids::PullRequestId;
use crate::platform::access::Actor;
use crate::platform::audit::{self, ActionName, Entry};
use crate::platform::db::{DbError, Query};
use crate::targets::forges::{Forge, ForgeError, MergeProgress};

const MERGE: ActionName = ActionName("pull_request.merge");

const AUTOMATION: &str = "
    SELECT r.count_reviews_since, r.auto_merge, p.merge_refusal, r.required_checks_only, r.atlantis_commands
    FROM pull_requests p JOIN repositories r ON r.id = p.repository_id WHERE p.id = $1";

pub(super) async fn automation(query: &impl Query, id: PullRequestId) -> Result<Automation, DbError> {
    let row = query.query_one(AUTOMATION, &[&id]).await?;
    Ok(Automation {
        reviews_since: row.get(0),
        merges: row.get(1),
        merge_refusal: row.get(2),
        required_checks_only: row.get(3),
        atlantis_commands: row.get(4),
    })
}

/// Whether a merge waits for its retry. Any change of the pull request may have removed the reason.
pub(super) async fn is_refused(query: &impl Query, id: PullRequestId) -> Result<bool, DbError> {
    Ok(automation(query, id).await?.merge_refusal.is_some())
}

/// Whether the repository has opted in, and merging would leave nothing to apply or to check.
pub(super) fn is_due(report: &Report) -> bool {
    report.automation.merges && report.pull.status == PullRequestStatus::Open && obstacle(report).is_none()
}

/// What keeps an open pull request from being merged automatically.
pub(super) enum Obstacle<'a> {
    Draft,
    Fork,
    UnplannedDirectories,
    Leftovers,
    /// Its change is not applied at the head, or its plan is not current.
    Workspace(&'a ReportRow),
    NothingApplied,
}

/// The first obstacle that Plumbline itself knows of. Those on the forge are the refusal of an attempt.
pub(super) fn obstacle(report: &Report) -> Option<Obstacle<'_>> {
    let pull = &report.pull;
    let at_head = |run: &&Run| run.commit_sha.as_ref() == Some(&pull.head_sha);
    // Without the hold, the target branch may have undone the apply.
    let is_applied = |row: &ReportRow| {
        row.workspace.is_held && row.apply.iter().filter(at_head).any(|run| run.status == RunStatus::Applied)
    };
    let is_unchanged = |row: &ReportRow| {
        let latest = row.apply.as_ref().or(row.plan.as_ref()).filter(at_head);
        latest.is_some_and(|run| {
            matches!(run.status, RunStatus::Planned | RunStatus::Applied) && run.has_changes == Some(false)
        })
    };
    let is_settled = |row: &ReportRow| {
        (is_applied(row) || is_unchanged(row)) && !row.workspace.is_outdated && row.held_by.is_none()
    };
    if pull.is_draft {
        Some(Obstacle::Draft)
    } else if pull.is_fork {
        Some(Obstacle::Fork)
    } else if report.unchecked() > 0 {
        Some(Obstacle::UnplannedDirectories)
    } else if !report.leftovers.is_empty() {
        Some(Obstacle::Leftovers)
    } else if let Some(row) = report.rows.iter().find(|row| !is_settled(row)) {
        Some(Obstacle::Workspace(row))
    } else {
        (!report.rows.iter().any(is_applied)).then_some(Obstacle::NothingApplied)
    }
}

// The pause before a poll retries doubles from a minute to about an hour. A merge that may still happen keeps
// `merging_sha`, so that it is audited when it is seen.
const REFUSED: &str = "
    UPDATE pull_requests
    SET merge_refusal = $2, merging_sha = CASE WHEN $3 THEN NULL ELSE merging_sha END,
        merge_attempts = least(merge_attempts + 1, 6),
        merge_retry_at = plumbline_now() + interval '1 minute' * (1 << merge_attempts)
    WHERE id = $1";
const RESET: &str =
    "UPDATE pull_requests SET merge_refusal = NULL, merge_attempts = 0, merge_retry_at = NULL WHERE id = $1";

/// Merges if that is due and `is_green`: the forge has our successful statuses. Updates the refusal in `report`.
pub(super) async fn attempt(
    deps: &Deps,
    forge: &dyn Forge,
    report: &mut Report,
    is_green: bool,
) -> Result<(), ForgeError> {
    let id = report.pull.id;
    if report.automation.merges && report.pull.status == PullRequestStatus::Merged {
        record(deps, &report.pull).await.map_err(interrupted)?;
    }
    let (refusal, has_failed) = match is_due(report) {
        false => (None, false),
        true if !is_green => (Some("the commit statuses are not published as successful".to_owned()), false),
        true => match merge(deps, forge, &report.pull, report.automation.required_checks_only).await {
            Ok(None | Some(MergeProgress::Merged)) => (None, false),
            Ok(Some(MergeProgress::Queued)) => (Some("it is in the merge queue".to_owned()), false),
            Ok(Some(MergeProgress::Pending)) => (Some("the forge is working on it".to_owned()), false),
            Err(ForgeError::Refused(why) | ForgeError::NotFound(why)) => (Some(why), true),
            Err(passing) => return Err(passing),
        },
    };
    if refusal.is_none() && report.automation.merge_refusal.is_none() {
        return Ok(());
    }
    let conn = deps.db.conn().await.map_err(interrupted)?;
    let stored = match &refusal {
        Some(why) => conn.execute(REFUSED, &[&id, why, &has_failed]).await,
        None => conn.execute(RESET, &[&id]).await,
    };
    report.automation.merge_refusal = refusal;
    stored.map(drop).map_err(interrupted)
}

const MERGING: &str = "UPDATE pull_requests SET merging_sha = $2 WHERE id = $1";

/// `None` if the pull request has changed on the forge. The sync of that change queues the next report.
async fn merge(
    deps: &Deps,
    forge: &dyn Forge,
    pull: &PullRequest,
    required_checks_only: bool,
) -> Result<Option<MergeProgress>, ForgeError> {
    let now = forge.pull_request(pull.number).await?;
    if now.status != PullRequestStatus::Open
        || now.is_draft
        || (&now.head_sha, &now.base_branch) != (&pull.head_sha, &pull.base_branch)
    {
        return Ok(None);
    }
    if forge.is_queued(pull.number).await? {
        return Ok(Some(MergeProgress::Queued));
    }
    // The credential may be allowed to bypass branch protection.
    let obstacles = forge.obstacles_with(&now, CONTEXT_PREFIX, required_checks_only).await?;
    if !obstacles.is_empty() {
        return Err(ForgeError::Refused(obstacles.join("; ")));
    }
    // If the merge is queued or its response is lost, the report of the merged pull request writes the audit entry.
    let noted = async { deps.db.conn().await?.execute(MERGING, &[&pull.id, &pull.head_sha]).await };
    noted.await.map_err(interrupted)?;
    let progress = forge.request_merge(&now).await?;
    if progress == MergeProgress::Merged {
        record(deps, pull).await.map_err(interrupted)?;
    }
    Ok(Some(progress))
}

const MERGED: &str = "UPDATE pull_requests SET merging_sha = NULL WHERE id = $1 AND merging_sha = $2";

/// Audits the merge once, if Plumbline requested it.
async fn record(deps: &Deps, pull: &PullRequest) -> Result<(), DbError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    if tx.execute(MERGED, &[&pull.id, &pull.head_sha]).await? > 0 {
        let details = json!({ "number": pull.number, "url": pull.url, "head_sha": pull.head_sha });
        let entry =
            Entry::new(Some(pull.business_unit_id), Actor::System, MERGE, "pull_request", pull.id, details);
        audit::service::record_named(&tx, &entry).await?;
    }
    tx.commit().await
}
