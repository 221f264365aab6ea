//! Sets the statuses that a pull request inherits with its head to pending, before its sync reads Git.
//!
//! The sync takes the report lease of every pull request with that head, and keeps it until its task ends. No report can
//! therefore restore the old status meanwhile, and if the sync never completes, polls queue their reports.

use crate::delivery::pull_requests::{rules, statuses, store};
use crate::delivery::repositories::access::{Access, interrupted};
use crate::formats::ids::PullRequestId;
use crate::formats::links;
use crate::platform::business_units;
use crate::platform::db::DbError;
use crate::targets::forges::{CommitStatus, Forge, ForgeError, ForgePullRequest, StatusState};

/// For an open pull request that is new, reopened, or has a new head or target.
pub(super) async fn revoke(
    access: Access<'_>,
    forge: &dyn Forge,
    stored: &store::Stored,
    pull: &ForgePullRequest,
) -> Result<(), ForgeError> {
    let id = PullRequestId(access.task.subject_id);
    for context in prepare(access, stored, &pull.head_sha).await.map_err(interrupted)? {
        let status = CommitStatus {
            commit_sha: pull.head_sha.clone(),
            branch: (!pull.is_fork).then(|| pull.head_branch.clone()),
            context,
            state: StatusState::Pending,
            description: "Finding the affected workspaces".to_owned(),
            url: links::pull_request(&access.deps.public_url, id),
        };
        // No run waits for a status. The report that follows the sync retries, and records a lasting failure.
        if let Err(error) = forge.set_pull_status(pull.number, &status).await {
            tracing::warn!(pull_request.id = %id, %error, "could not set an inherited commit status to pending");
        }
    }
    Ok(())
}

/// Takes the leases, and returns the names of the statuses to set.
async fn prepare(access: Access<'_>, stored: &store::Stored, head: &str) -> Result<Vec<String>, DbError> {
    let (task, repository) = (access.task, stored.repository_id);
    let mut conn = access.deps.db.conn().await?;
    let slug = business_units::service::find_slug(&conn, task.business_unit_id).await?.unwrap_or_default();
    let mut contexts = vec![statuses::context(&slug, "plan")];
    let plan_key = rules::status_key(&contexts[0], head);
    if !store::heads::may_have_status(&conn, repository, head, &plan_key).await?
        || store::heads::is_revoked(&conn, PullRequestId(task.subject_id), head).await?
    {
        return Ok(Vec::new());
    }
    if store::reports::has_before_merge(&conn, repository).await? {
        contexts.push(statuses::context(&slug, "apply"));
    }
    let tx = conn.begin().await?;
    if store::leases::take_head(&tx, task, stored, head).await? {
        for context in &contexts {
            store::heads::forget(&tx, repository, &rules::status_key(context, head)).await?;
        }
    } else {
        contexts.clear();
    }
    tx.commit().await?;
    Ok(contexts)
}
