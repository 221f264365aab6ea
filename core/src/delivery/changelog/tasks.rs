//! The `changelog_sync` task, which runs in `outbound`.

use serde_json::{Value, json};

use super::service;
use crate::Deps;
use crate::delivery::repositories;
use crate::delivery::repositories::access::{self, Access};
use crate::formats::forges::PullRequestStatus;
use crate::formats::ids::RepositoryId;
use crate::platform::tasks::service::database;
use crate::platform::tasks::{ClaimedTask, FailedAttempt};

/// Adds the merged ones among a repository's most recently updated pull requests. Repeating it is safe.
#[plumbline_macros::boxed]
pub async fn sync(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let (unit, id) = (Some(task.business_unit_id), RepositoryId(task.subject_id));
    let conn = deps.db.conn().await.map_err(database)?;
    let found = repositories::store::find(&conn, unit, id).await.map_err(database)?;
    let repository = found.ok_or_else(|| FailedAttempt::Permanent("the repository was deleted".into()))?;
    let (is_replaced, repository) = (repository.is_replaced(), repository.shown);
    drop(conn);

    let access = Access { deps, task, repository: &repository, is_audited: true, is_replaced };
    let client = access.forge().await.map_err(|error| access::failure(&error))?;
    let listed = client.forge.pull_requests(None).await;
    let pulls = client.settle(deps, listed).await.map_err(|error| access::failure(&error))?;

    let conn = deps.db.conn().await.map_err(database)?;
    let mut added = 0_usize;
    for pull in &pulls {
        if pull.status == PullRequestStatus::Merged
            && service::add_merged(&conn, deps.ids, &repository, pull).await.map_err(database)?
        {
            added += 1;
        }
    }
    Ok(json!({ "added": added }))
}
