//! Merges a pull request once everything in it is applied. This is the last step of a report, in `outbound`.

use serde_json::json;

use crate::Deps;
use crate::delivery::pull_requests::model::{PullRequest, Report};
use crate::delivery::pull_requests::statuses::CONTEXT_PREFIX;
use crate::delivery::pull_requests::{auto_merge, store};
use crate::delivery::repositories::access::interrupted;
use crate::formats::forges::PullRequestStatus;
use crate::platform::access::Actor;
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::DbError;
use crate::targets::forges::{Forge, ForgeError, MergeProgress};

/// Merges if that is due and `is_green`: the forge has our successful statuses. Updates the refusal in `report`.
pub(crate) async fn attempt(
    deps: &Deps,
    forge: &dyn Forge,
    report: &mut Report,
    is_green: bool,
) -> Result<(), ForgeError> {
    let id = report.pull.id;
    if report.automation.merges && report.pull.status == PullRequestStatus::Merged {
        record(deps, &report.pull).await.map_err(interrupted)?;
    }
    let (refusal, has_failed) = match auto_merge::is_due(report) {
        false => (None, false),
        true if !is_green => (Some("the commit statuses are not published as successful".to_owned()), false),
        true => match merge(deps, forge, &report.pull, report.automation.required_checks_only).await {
            Ok(None | Some(MergeProgress::Merged)) => (None, false),
            Ok(Some(MergeProgress::Queued)) => (Some("it is in the merge queue".to_owned()), false),
            Ok(Some(MergeProgress::Pending)) => (Some("the Git host is working on it".to_owned()), false),
            Err(ForgeError::Refused(why) | ForgeError::NotFound(why)) => (Some(why), true),
            Err(passing) => return Err(passing),
        },
    };
    if refusal.is_none() && report.automation.merge_refusal.is_none() {
        return Ok(());
    }
    let conn = deps.db.conn().await.map_err(interrupted)?;
    let stored = match &refusal {
        Some(why) => store::merges::set_refusal(&conn, id, why, has_failed).await,
        None => store::merges::clear_refusal(&conn, id).await,
    };
    report.automation.merge_refusal = refusal;
    stored.map_err(interrupted)
}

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
    let noted = async { store::merges::begin_merging(&deps.db.conn().await?, pull.id, &pull.head_sha).await };
    noted.await.map_err(interrupted)?;
    let progress = forge.request_merge(&now).await?;
    if progress == MergeProgress::Merged {
        record(deps, pull).await.map_err(interrupted)?;
    }
    Ok(Some(progress))
}

/// Audits the merge once, if Plumbline requested it.
async fn record(deps: &Deps, pull: &PullRequest) -> Result<(), DbError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    if store::merges::end_merging(&tx, pull.id, &pull.head_sha).await? {
        let details = json!({ "number": pull.number, "url": pull.url, "head_sha": pull.head_sha });
        let entry = Entry::new(
            Some(pull.business_unit_id),
            Actor::System,
            Action::PullRequestMerge,
            "pull_request",
            pull.id,
            details,
        );
        audit::service::record(&tx, &entry).await?;
    }
    tx.commit().await
}
