//! The `forge_report` task, in `outbound`: brings the comment and the commit statuses of a pull request up to date.

mod content;
mod deferrals;
mod dependents;
mod failures;
mod heads;
mod leases;
mod plans;
mod removed_outputs;
mod rows;
mod shown_plans;

use serde_json::{Value, json};

use super::merge::automatic;
use crate::Deps;
use crate::delivery::pull_requests::model::{Detail, PullRequest, Report};
use crate::delivery::pull_requests::store::{self, replies};
use crate::delivery::pull_requests::{comment, rules, statuses};
use crate::delivery::repositories::access::{self, Access, interrupted};
use crate::delivery::repositories::{self};
use crate::formats::digest::Sha256Digest;
use crate::formats::forges::ForgeKind;
use crate::platform::tasks::service::database;
use crate::platform::tasks::{ClaimedTask, FailedAttempt};
use crate::targets::forges::{CommitStatus, Forge, ForgeError, StatusState};

const COMMENT_KEY: &str = "comment";
/// Statuses of earlier commits that a pull request remembers.
const EARLIER_STATUSES_MAX: i32 = 500;

/// Publishes what has changed. A lasting failure is recorded on the pull request, and the next poll tries again.
#[plumbline_macros::boxed]
pub async fn publish(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let mut lease = leases::take(deps, task).await?;
    let conn = deps.db.conn().await.map_err(database)?;
    let repository =
        repositories::store::find(&conn, Some(task.business_unit_id), lease.stored.repository_id);
    let repository = repository.await.map_err(database)?;
    let repository =
        repository.ok_or_else(|| FailedAttempt::Permanent("the pull request was deleted".into()))?;
    let (is_replaced, repository) = (repository.is_replaced(), repository.shown);
    drop(conn);
    let Some(pull) = lease.stored.shown.clone().filter(|_| repository.forge != ForgeKind::None) else {
        return Ok(json!({}));
    };

    let access = Access { deps, task, repository: &repository, is_audited: true, is_replaced };
    let written = async {
        let client = access.forge().await?;
        client.settle(deps, write(access, &*client.forge, &mut lease.stored, pull).await).await
    };
    let written = written.await;
    let why = written.clone().unwrap_or_else(|error| Some(error.to_string()));
    lease.end(deps, task, why.as_deref(), matches!(written, Ok(Some(_)))).await.map_err(database)?;
    match written {
        Err(passing @ (ForgeError::Unavailable(_) | ForgeError::RateLimited(_))) => {
            Err(access::failure(&passing))
        }
        _ => Ok(json!({ "error": why })),
    }
}

/// Returns the forge's reason if it has no place for a status, such as for a fork's commit on GitLab.
async fn write(
    access: Access<'_>,
    forge: &dyn Forge,
    stored: &mut store::Stored,
    pull: PullRequest,
) -> Result<Option<String>, ForgeError> {
    let (deps, id) = (access.deps, pull.id);
    // Before the report is gathered, so that it has their replies.
    let unacknowledged = async { replies::unacknowledged(&deps.db.conn().await?, id).await };
    let unacknowledged = unacknowledged.await.map_err(interrupted)?;
    let mut report = gather(access, forge, stored, pull).await?;
    // A credential that may not comment can still set statuses, and the reverse.
    let commented = write_comment(deps, forge, stored, &report).await;
    if let Err(passing @ (ForgeError::RateLimited(_) | ForgeError::Unavailable(_))) = commented {
        return Err(passing);
    }
    let combined = heads::combine(deps, &report).await.map_err(|error| interrupted(error.into_db()))?;
    let set = match &combined {
        Some(combined) => write_statuses(deps, forge, stored, &report, combined).await,
        None => Ok(None),
    };
    if let Err(passing @ (ForgeError::RateLimited(_) | ForgeError::Unavailable(_))) = set {
        return Err(passing);
    }
    for (comment_id, is_refused) in unacknowledged {
        if is_refused && commented.is_err() {
            continue;
        }
        // Other errors mean that the comment was deleted, or that reactions are not allowed.
        if !is_refused
            && let Err(passing @ (ForgeError::RateLimited(_) | ForgeError::Unavailable(_))) =
                forge.react(stored.number, comment_id).await
        {
            return Err(passing);
        }
        let acknowledged = async { replies::acknowledge(&deps.db.conn().await?, id, comment_id).await };
        acknowledged.await.map_err(interrupted)?;
    }
    if let Some(combined) = combined {
        let is_green =
            set == Ok(None) && combined.statuses.iter().all(|status| status.state == StatusState::Success);
        let refusal = report.automation.merge_refusal.clone();
        automatic::attempt(deps, forge, &mut report, is_green).await?;
        if report.automation.merge_refusal != refusal && commented.is_ok() {
            write_comment(deps, forge, stored, &report).await?;
        }
    }
    commented.and(set)
}

/// The report, with what only the forge knows.
async fn gather(
    access: Access<'_>,
    forge: &dyn Forge,
    stored: &store::Stored,
    pull: PullRequest,
) -> Result<Report, ForgeError> {
    // Asked each time, because a repository can become public.
    let detail = match forge.is_private().await? {
        false => Detail::Counts,
        true if access.repository.show_diffs => Detail::Diffs,
        true => Detail::Addresses,
    };
    let mut report = content::gather(access.deps, stored, pull, detail)
        .await
        .map_err(|error| interrupted(error.into_db()))?;
    if access.repository.forge == ForgeKind::Gitlab {
        report.reference_sign = '!';
    }
    if comment::offers_apply(&report) {
        let (now, is_lenient) =
            (forge.pull_request(stored.number).await?, report.automation.required_checks_only);
        report.forge_obstacles = match forge.obstacles_with(&now, statuses::CONTEXT_PREFIX, is_lenient).await
        {
            Err(ForgeError::Refused(why) | ForgeError::NotFound(why)) => vec![why],
            read => read?,
        };
    }
    Ok(report)
}

/// Tries every status, even after the forge has rejected one.
async fn write_statuses(
    deps: &Deps,
    forge: &dyn Forge,
    stored: &mut store::Stored,
    report: &Report,
    combined: &heads::Combined,
) -> Result<Option<String>, ForgeError> {
    let head = &report.pull.head_sha;
    // On GitLab, each merge request can have its own pipeline for the same commit.
    let mut scopes = Vec::new();
    for number in std::iter::once(stored.number).chain(combined.others.iter().copied()) {
        let scope = match forge.status_scope(number, head).await {
            Err(ForgeError::NotFound(_)) if number != stored.number => continue,
            scope => scope?,
        };
        if !scopes.iter().any(|(_, known)| *known == scope) {
            scopes.push((number, scope));
        }
    }
    let (mut current, mut rejection, mut refusal) = (vec![COMMENT_KEY.to_owned()], None, None);
    let mut is_confirmed = false;
    for status in &combined.statuses {
        let key = rules::status_key(&status.context, &status.commit_sha);
        current.push(key.clone());
        let scopes: &[_] = if status.commit_sha == *head { &scopes } else { &[] };
        let places =
            String::from_iter(scopes.iter().filter_map(|(_, scope)| Some(format!(" {}", scope.as_ref()?))));
        let digest = json!(Sha256Digest::of(format!("{}{places}", json!(status)).as_bytes()));
        if stored.published[&key] == digest {
            continue;
        }
        let written = async {
            if status.state == StatusState::Success && status.commit_sha == *head && !is_confirmed {
                heads::confirm(deps, forge, &report.pull, combined).await?;
                is_confirmed = true;
            }
            if status.state == StatusState::Success {
                heads::require_no_rival(deps, forge, status).await?;
            }
            write_status(deps, forge, stored, &key, status, scopes).await
        };
        match written.await {
            Ok(()) => stored.published[&key] = digest,
            Err(ForgeError::NotFound(why)) => rejection = rejection.or(Some(why)),
            Err(error @ ForgeError::Refused(_)) => refusal = refusal.or(Some(error)),
            Err(passing) => return Err(passing),
        }
    }
    if let Some(published) = stored.published.as_object_mut() {
        // Earlier heads keep their statuses, which another pull request can inherit.
        let mut room = EARLIER_STATUSES_MAX;
        published.retain(|key, digest| {
            if current.contains(key) {
                return true;
            }
            *digest = Value::Null;
            room -= 1;
            room >= 0
        });
    }
    refusal.map_or(Ok(rejection), Err)
}

/// `scopes` has a pull request for each place where the status counts. It is empty for a commit that is not their head.
async fn write_status(
    deps: &Deps,
    forge: &dyn Forge,
    stored: &mut store::Stored,
    key: &str,
    status: &CommitStatus,
    scopes: &[(i64, Option<String>)],
) -> Result<(), ForgeError> {
    stored.published[key] = Value::Null;
    let repository = stored.repository_id;
    async { store::heads::forget(&deps.db.conn().await?, repository, key).await }
        .await
        .map_err(interrupted)?;
    if scopes.is_empty() {
        forge.set_status(status).await?;
    }
    for (number, _) in scopes {
        forge.set_pull_status(*number, status).await?;
    }
    Ok(())
}

async fn write_comment(
    deps: &Deps,
    forge: &dyn Forge,
    stored: &mut store::Stored,
    report: &Report,
) -> Result<(), ForgeError> {
    // A pull request that concerns no workspace gets statuses only.
    if report.rows.is_empty()
        && report.unchecked() == 0
        && report.import_warnings.is_empty()
        && report.replies.is_empty()
        && stored.comment_id.is_none()
    {
        return Ok(());
    }
    let rendered = comment::render(report);
    put_comment(deps, forge, stored, report, &rendered.text).await?;
    failures::announce(deps, forge, report).await?;
    match stored.comment_id.filter(|_| !rendered.is_cut) {
        Some(id) => shown_plans::record(deps, forge, report, id, &rendered.text).await,
        None => Ok(()),
    }
}

async fn put_comment(
    deps: &Deps,
    forge: &dyn Forge,
    stored: &mut store::Stored,
    report: &Report,
    body: &str,
) -> Result<(), ForgeError> {
    let number = stored.number;
    let digest = json!(Sha256Digest::of(body.as_bytes()));
    if stored.published[COMMENT_KEY] == digest {
        return Ok(());
    }
    if stored.published.as_object_mut().and_then(|published| published.remove(COMMENT_KEY)).is_some() {
        let forgotten = async {
            store::reports::forget_published(&deps.db.conn().await?, report.pull.id, COMMENT_KEY).await
        };
        forgotten.await.map_err(interrupted)?;
    }
    if let Some(id) = stored.comment_id {
        match forge.edit_comment(number, id, body).await {
            Err(ForgeError::NotFound(_)) => stored.comment_id = None,
            edited => edited?,
        }
    }
    if stored.comment_id.is_none() {
        // An earlier attempt may have created it without learning its ID.
        stored.comment_id =
            Some(match forge.find_own_comment(number, &comment::marker(&report.unit_slug)).await? {
                Some(id) => forge.edit_comment(number, id, body).await.map(|()| id)?,
                None => forge.create_comment(number, body).await?,
            });
    }
    stored.published[COMMENT_KEY] = digest;
    Ok(())
}
