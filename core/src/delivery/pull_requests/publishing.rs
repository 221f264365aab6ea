//! The `forge_report` task, in `outbound`: brings the comment and the commit statuses of a pull request up to date.

use std::time::Duration;

use serde_json::{Value, json};

use super::model::{Detail, Report};
use super::{PullRequest, comment, reports, statuses, store};
use crate::Deps;
use crate::delivery::repositories;
use crate::delivery::repositories::access::{self, Access, interrupted};
use crate::formats::digest::Sha256Digest;
use crate::formats::forges::ForgeKind;
use crate::formats::ids::PullRequestId;
use crate::platform::db::{DbError, Query as _};
use crate::platform::tasks::service::database;
use crate::platform::tasks::{ClaimedTask, FailedAttempt};
use crate::targets::forges::{Forge, ForgeError};

const COMMENT_KEY: &str = "comment";
/// How long a report waits for another one of the same pull request.
const TURN_DELAY: Duration = Duration::from_secs(1);

// Two reports at once could each create a comment. The turn ends with the holder's attempt.
const TAKE_TURN: &str = "
    UPDATE pull_requests p SET reporting_task_id = $2
    WHERE id = $1 AND NOT EXISTS (SELECT 1 FROM tasks t WHERE t.id = p.reporting_task_id AND t.id <> $2 AND t.status = 'running')";
const SAVE: &str = "
    UPDATE pull_requests
    SET comment_id = $3, published = $4, report_error = $5, reporting_task_id = NULL,
        reported_at = CASE WHEN $6 THEN plumbline_now() ELSE reported_at END
    WHERE id = $1 AND reporting_task_id = $2";
const UNACKNOWLEDGED: &str = "SELECT comment_id FROM pull_request_commands WHERE pull_request_id = $1 AND NOT is_acknowledged ORDER BY comment_id";
const ACKNOWLEDGE: &str =
    "UPDATE pull_request_commands SET is_acknowledged = true WHERE pull_request_id = $1 AND comment_id = $2";
// Until a write is known to have succeeded, the forge may show anything.
const FORGET: &str = "UPDATE pull_requests SET published = published - $2 WHERE id = $1";

/// Publishes what has changed. A lasting failure is recorded on the pull request, and the next poll tries again.
#[plumbline_macros::boxed]
pub async fn publish(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let (unit, id, turn) = (Some(task.business_unit_id), PullRequestId(task.subject_id), task.lease.task_id);
    let mut conn = deps.db.conn().await.map_err(database)?;
    // Locked first, so that the next statement sees the task of whoever took the turn last.
    let tx = conn.begin().await.map_err(database)?;
    let deleted = || FailedAttempt::Permanent("the pull request was deleted".into());
    let mut stored =
        store::lock(&tx, task.business_unit_id, id).await.map_err(database)?.ok_or_else(deleted)?;
    if tx.execute(TAKE_TURN, &[&id, &turn]).await.map_err(database)? == 0 {
        return Err(FailedAttempt::Postponed(
            "another report of the pull request is running".into(),
            TURN_DELAY,
        ));
    }
    tx.commit().await.map_err(database)?;
    let repository = repositories::store::find(&conn, unit, stored.repository_id).await.map_err(database)?;
    let repository = repository.ok_or_else(deleted)?.shown;
    drop(conn);
    let Some(pull) = stored.shown.clone().filter(|_| repository.forge != ForgeKind::None) else {
        return Ok(json!({}));
    };
    let age = stored.reported_at.and_then(|at| (stored.now - at).to_std().ok());
    if let Some(rest) = age.and_then(|age| deps.limits.forge_report_gap.checked_sub(age)) {
        return Err(FailedAttempt::Postponed("updates of the pull request are being batched".into(), rest));
    }

    let access = Access { deps, task, repository: &repository, is_audited: true };
    let before = stored.published.clone();
    let written = async {
        let client = access.forge().await?;
        client.settle(deps, write(access, &*client.forge, &mut stored, pull).await).await
    };
    let error = written.await.err();
    let (why, has_written) = (error.as_ref().map(ToString::to_string), stored.published != before);
    let conn = deps.db.conn().await.map_err(database)?;
    conn.execute(SAVE, &[&id, &turn, &stored.comment_id, &stored.published, &why, &has_written])
        .await
        .map_err(database)?;
    match error {
        Some(passing @ (ForgeError::Unavailable(_) | ForgeError::RateLimited(_))) => {
            Err(access::failure(&passing))
        }
        _ => Ok(json!({ "error": why })),
    }
}

async fn write(
    access: Access<'_>,
    forge: &dyn Forge,
    stored: &mut store::Stored,
    pull: PullRequest,
) -> Result<(), ForgeError> {
    let (deps, id) = (access.deps, pull.id);
    // Asked each time, because a repository can become public.
    let detail = match forge.is_private().await? {
        false => Detail::Counts,
        true if access.repository.show_diffs => Detail::Diffs,
        true => Detail::Addresses,
    };
    let report =
        reports::gather(deps, stored, pull, detail).await.map_err(|error| interrupted(error.into_db()))?;
    // A credential that may not comment can still set statuses, and the reverse.
    let commented = write_comment(deps, forge, stored, &report).await;
    if let Err(ForgeError::RateLimited(_) | ForgeError::Unavailable(_)) = commented {
        return commented;
    }
    let mut current = vec![COMMENT_KEY.to_owned()];
    for status in statuses::decide(&report) {
        let key = format!("{} {}", status.context, status.commit_sha);
        if let Some(digest) =
            begin(deps, stored, id, &key, &json!(status).to_string()).await.map_err(interrupted)?
        {
            forge.set_status(&status).await?;
            stored.published[&key] = digest;
        }
        current.push(key);
    }
    if let Some(published) = stored.published.as_object_mut() {
        published.retain(|key, _| current.contains(key));
    }
    let unacknowledged = async { deps.db.conn().await?.query(UNACKNOWLEDGED, &[&id]).await };
    for comment_id in
        Vec::from_iter(unacknowledged.await.map_err(interrupted)?.iter().map(|row| row.get::<_, i64>(0)))
    {
        match forge.react(stored.number, comment_id).await {
            // The comment was deleted, or reactions are not allowed.
            Ok(()) | Err(ForgeError::NotFound(_) | ForgeError::Refused(_)) => {}
            Err(passing) => return Err(passing),
        }
        let acknowledged = async { deps.db.conn().await?.execute(ACKNOWLEDGE, &[&id, &comment_id]).await };
        acknowledged.await.map_err(interrupted)?;
    }
    commented
}

async fn write_comment(
    deps: &Deps,
    forge: &dyn Forge,
    stored: &mut store::Stored,
    report: &Report,
) -> Result<(), ForgeError> {
    // A pull request that concerns no workspace gets statuses only.
    if report.rows.is_empty() && report.replies.is_empty() && stored.comment_id.is_none() {
        return Ok(());
    }
    let (number, body) = (stored.number, comment::render(report));
    let Some(digest) = begin(deps, stored, report.pull.id, COMMENT_KEY, &body).await.map_err(interrupted)?
    else {
        return Ok(());
    };
    if let Some(id) = stored.comment_id {
        match forge.edit_comment(number, id, &body).await {
            Err(ForgeError::NotFound(_)) => stored.comment_id = None,
            edited => edited?,
        }
    }
    if stored.comment_id.is_none() {
        // An earlier attempt may have created it without learning its ID.
        stored.comment_id =
            Some(match forge.find_own_comment(number, &comment::marker(&report.unit_slug)).await? {
                Some(id) => forge.edit_comment(number, id, &body).await.map(|()| id)?,
                None => forge.create_comment(number, &body).await?,
            });
    }
    stored.published[COMMENT_KEY] = digest;
    Ok(())
}

/// `None` if the forge already shows this content. Otherwise the digest to store after writing it.
async fn begin(
    deps: &Deps,
    stored: &mut store::Stored,
    id: PullRequestId,
    key: &str,
    content: &str,
) -> Result<Option<Value>, DbError> {
    let digest = json!(Sha256Digest::of(content.as_bytes()));
    if stored.published[key] == digest {
        return Ok(None);
    }
    if stored.published.as_object_mut().and_then(|published| published.remove(key)).is_some() {
        deps.db.conn().await?.execute(FORGET, &[&id, &key]).await?;
    }
    Ok(Some(digest))
}
