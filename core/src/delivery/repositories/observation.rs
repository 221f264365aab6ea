//! The first half of a repository sync, in `outbound`: reads Git and the forge, and changes nothing in Plumbline.
//!
//! Their failures are part of the result, because the next poll is the retry.

use std::collections::BTreeMap;

use chrono::{DateTime, DurationRound as _, TimeDelta, Utc};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::access::{Access, interrupted};
use super::store::{self, SeenBranch, Stored};
use super::tracked::{self, Tracked};
use crate::Deps;
use crate::delivery::pull_requests::landing::{self, Listed};
use crate::formats::digest::Sha256Digest;
use crate::formats::forges::{ForgeKind, queued_pull_request};
use crate::formats::ids::{PullRequestId, WorkspaceId};
use crate::platform::adapters::GitError;
use crate::platform::config::{self, registry};
use crate::platform::tasks::service::database;
use crate::platform::tasks::{ClaimedTask, FailedAttempt};
use crate::targets::changes::Remote;
use crate::targets::forges::{Forge, ForgeError};

/// What one sync saw.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Observation {
    pub(super) sync_version: i64,
    pub(super) started_at: DateTime<Utc>,
    /// Pull requests that were known to be merged before Git was read, with their base branches.
    pub(super) merged: Vec<(PullRequestId, String)>,
    pub(super) git: Result<Branches, String>,
    /// Recently updated pull requests; `None` if the repository has no forge or no opted-in workspace.
    pub(super) listing: Option<Result<Vec<Listed>, String>>,
    pub(super) webhook_error: Option<String>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Branches {
    /// The branches whose tip or workspaces have changed.
    pub(super) read: BTreeMap<String, ReadBranch>,
    /// Why a tracked branch could not be read.
    pub(super) failed: BTreeMap<String, String>,
    /// The commits in GitHub's merge queue, by pull request number.
    pub(super) queued: Vec<(i64, String)>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct ReadBranch {
    pub(super) seen: SeenBranch,
    pub(super) fingerprints: BTreeMap<WorkspaceId, Option<Sha256Digest>>,
}

/// Reads the repository of a `repository_sync` task. The result is for [`super::sync::complete`].
#[plumbline_macros::boxed]
pub async fn observe(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let conn = deps.db.conn().await.map_err(database)?;
    let found =
        store::find(&conn, Some(task.business_unit_id), task.subject_id.into()).await.map_err(database)?;
    let stored = found.ok_or_else(|| FailedAttempt::Permanent("the repository was deleted".into()))?;
    let repository = &stored.shown;
    let workspaces = tracked::of_repository(&conn, repository.id).await.map_err(database)?;
    let merged = landing::merged(&conn, repository.id).await.map_err(database)?;
    drop(conn);

    let is_audited = task.requested_by.is_some() || is_first_of_the_hour(&stored);
    let access = Access { deps, task, repository, is_audited };
    let lists = repository.forge != ForgeKind::None && workspaces.iter().any(|one| one.is_opted_in);
    let webhook_url = task.payload["webhook_url"].as_str();
    let (git, (listing, webhook_error)) =
        tokio::join!(read_git(access, &stored, &workspaces), read_forge(access, &stored, lists, webhook_url));
    let (git, sync_version, started_at) =
        (git.map_err(|error| error.to_string()), stored.sync_version, stored.now);
    Ok(json!(Observation { sync_version, started_at, merged, git, listing, webhook_error }))
}

/// An audit entry for every poll would bury all others.
fn is_first_of_the_hour(stored: &Stored) -> bool {
    let hour = |time: DateTime<Utc>| time.duration_trunc(TimeDelta::hours(1)).ok();
    stored.attempted_at.and_then(hour) != hour(stored.now)
}

async fn read_git(access: Access<'_>, stored: &Stored, workspaces: &[Tracked]) -> Result<Branches, GitError> {
    let (url, login) = access.git().await?;
    let remote = Remote { deps: access.deps, url: &url, login: login.as_ref() };
    let tips = remote.branches().await?;
    let queued = tips.iter().filter_map(|(name, commit)| Some((queued_pull_request(name)?, commit.clone())));
    let mut branches = Branches { queued: queued.collect(), ..Branches::default() };
    let mut by_branch: BTreeMap<&str, Vec<&Tracked>> = BTreeMap::new();
    for workspace in workspaces {
        by_branch.entry(&workspace.branch).or_default().push(workspace);
    }
    for (name, members) in by_branch {
        let Some(commit) = tips.get(name) else {
            // Tags and commit IDs end here too. They start no runs.
            if members.iter().any(|one| one.is_opted_in) {
                let why =
                    format!("opted-in workspaces track {name:?}, which is not a branch of the repository");
                branches.failed.insert(name.to_owned(), why);
            }
            continue;
        };
        let settings = Vec::from_iter(members.iter().map(|one| (one.id, one.is_opted_in, &one.spec)));
        let settings = Sha256Digest::of(&serde_json::to_vec(&settings).expect("settings are plain data"));
        if stored.branches.get(name).is_some_and(|seen| seen.commit == *commit && seen.settings == settings) {
            continue;
        }
        let specs = Vec::from_iter(members.iter().map(|one| one.spec.clone()));
        match remote.read_tip(name, &specs).await {
            Ok(tip) => {
                let fingerprints = members.iter().map(|one| one.id).zip(tip.fingerprints).collect();
                let seen = SeenBranch { commit: tip.commit_sha, settings };
                branches.read.insert(name.to_owned(), ReadBranch { seen, fingerprints });
            }
            Err(error) => drop(branches.failed.insert(name.to_owned(), format!("branch {name:?}: {error}"))),
        }
    }
    Ok(branches)
}

/// The listing, and why the webhook could not be registered.
async fn read_forge(
    access: Access<'_>,
    stored: &Stored,
    lists: bool,
    webhook_url: Option<&str>,
) -> (Option<Result<Vec<Listed>, String>>, Option<String>) {
    if !lists && webhook_url.is_none() {
        return (None, None);
    }
    let client = match access.forge().await {
        Ok(client) => client,
        Err(error) => return (lists.then(|| Err(error.to_string())), webhook_url.map(|_| error.to_string())),
    };
    let mut webhook_error = None;
    if let Some(url) = webhook_url {
        let registered = register(access, &*client.forge, url).await;
        webhook_error = client.settle(access.deps, registered).await.err().map(|error| error.to_string());
    }
    if !lists {
        return (None, webhook_error);
    }
    let listed = client.forge.pull_requests(stored.pull_requests_since).await;
    let listed = client.settle(access.deps, listed).await.map_err(|error| error.to_string());
    (Some(listed.map(|all| all.iter().map(Listed::of).collect())), webhook_error)
}

async fn register(access: Access<'_>, forge: &dyn Forge, url: &str) -> Result<(), ForgeError> {
    let (deps, setting) = (access.deps, &registry::WEBHOOK_SECRET);
    let conn = deps.db.conn().await.map_err(interrupted)?;
    let values = config::service::of_unit(&conn, access.repository.business_unit_id, &[setting]).await;
    drop(conn);
    match values.map_err(interrupted)?.secret(setting, &deps.keys) {
        Ok(Some(secret)) => forge.ensure_webhook(url, secret.expose()).await,
        Ok(None) | Err(_) => {
            Err(ForgeError::Refused("the business unit has no usable webhook secret".into()))
        }
    }
}
