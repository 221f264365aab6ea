//! The first half of a repository sync, in `outbound`: reads Git and the forge, and changes nothing in Plumbline.
//!
//! Their failures are part of the result, because the next poll is the retry.

use std::collections::BTreeMap;
use std::time::Duration;

use chrono::{DateTime, DurationRound as _, TimeDelta, Utc};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::listing::{self, NO_PULL_REQUESTS, Origin, Reported};
use crate::Deps;
use crate::delivery::pull_requests::merge;
use crate::delivery::repositories::access::Access;
use crate::delivery::repositories::moves::{self, Move};
use crate::delivery::repositories::store::{self, SeenBranch, Stored};
use crate::delivery::repositories::tracked::{self, Tracked};
use crate::formats::digest::Sha256Digest;
use crate::formats::forges::{ForgeKind, queued_pull_request};
use crate::formats::ids::{PullRequestId, WorkspaceId};
use crate::platform::adapters::GitError;
use crate::platform::tasks::service::database;
use crate::platform::tasks::{ClaimedTask, FailedAttempt};
use crate::targets::changes::{ExaminedTip, Remote, Workflow};

/// How long Gitea may need to offer pull requests after a repository's first push.
const FIRST_PUSH_DELAY: Duration = Duration::from_secs(5);

/// What one sync saw.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Observation {
    pub(super) sync_version: i64,
    pub(super) started_at: DateTime<Utc>,
    /// Pull requests that were known to be merged before Git was read, with their base branches.
    pub(super) merged: Vec<(PullRequestId, String)>,
    pub(super) git: Result<Branches, String>,
    #[serde(flatten)]
    pub(super) forge: Reported,
    #[serde(default)]
    pub(super) moved: Option<Move>,
    #[serde(default)]
    pub(super) forge_id: Option<i64>,
    /// Whether another repository has taken the path.
    #[serde(default)]
    pub(super) is_replaced: bool,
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

impl Branches {
    /// The new tips of the branches that an earlier sync has read.
    pub(super) fn new_tips(&self, stored: &Stored) -> Vec<&str> {
        let tips = self.read.iter().map(|(name, branch)| (stored.branches.get(name), &branch.seen.commit));
        tips.filter(|(old, new)| old.is_some_and(|old| old.commit != **new))
            .map(|(_, new)| new.as_str())
            .collect()
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct ReadBranch {
    pub(super) seen: SeenBranch,
    pub(super) fingerprints: BTreeMap<WorkspaceId, Option<Sha256Digest>>,
    /// The workspaces whose Atlantis workflow has changed.
    #[serde(default)]
    pub(super) workflows: BTreeMap<WorkspaceId, Workflow>,
}

/// Reads the repository of a `repository_sync` task. The result is for [`super::sync::complete`].
#[plumbline_macros::boxed]
pub async fn observe(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let conn = deps.db.conn().await.map_err(database)?;
    let found =
        store::find(&conn, Some(task.business_unit_id), task.subject_id.into()).await.map_err(database)?;
    let stored = found.ok_or_else(|| FailedAttempt::Permanent("the repository was deleted".into()))?;
    let repository = &stored.shown;
    let merged = merge::merged(&conn, repository.id).await.map_err(database)?;
    let workspaces = tracked::of_repository(&conn, repository.id).await.map_err(database)?;
    drop(conn);

    let is_audited = task.requested_by.is_some() || is_first_of_the_hour(&stored);
    let access = Access { deps, task, repository, is_audited, is_replaced: stored.is_replaced() };
    let lists = repository.forge != ForgeKind::None && workspaces.iter().any(|one| one.is_opted_in);
    let origin = Origin::of(task);
    let read_forge = async {
        let (forge, client) = listing::read(access, &stored, lists).await;
        let is_reachable = forge.is_rejected || !matches!(forge.listing, Some(Err(_)));
        // Concurrently with Git, so that a push does not wait for it.
        let identity = match client.as_ref().filter(|_| origin != Origin::Poll && is_reachable) {
            Some(client) => moves::identify(access, client).await,
            None => None,
        };
        (forge, client, identity)
    };
    let (git, (mut forge, client, mut identity)) =
        tokio::join!(read_git(access, &stored, &workspaces), read_forge);
    let mut git = git.map_err(|error| error.to_string());
    if let Some(client) = client.filter(|_| origin == Origin::Poll && may_have_moved(&stored, &git, &forge)) {
        identity = moves::identify(access, &client).await;
    }
    let is_replaced = stored.forge_id.is_some_and(|known| match &identity {
        Some(identity) => identity.id != known,
        None => stored.is_replaced(),
    });
    if is_replaced {
        (git, forge, identity) = (Err(moves::replaced_error(repository)), Reported::default(), None);
    }
    let forge_id = identity.as_ref().map(|identity| identity.id);
    let moved = match identity.and_then(|identity| identity.moved_to) {
        Some(path) => moves::find(access, &path).await,
        None => None,
    };
    // A user is waiting for this result, and would not see that of the next poll.
    let can_retry = origin == Origin::Request && task.attempts < task.attempts_max;
    if can_retry && forge.lacks_pull_requests && moved.is_none() {
        return Err(FailedAttempt::RetryAfter(NO_PULL_REQUESTS.into(), FIRST_PUSH_DELAY));
    }
    let (sync_version, started_at) = (stored.sync_version, stored.now);
    Ok(json!(Observation { sync_version, started_at, merged, git, forge, moved, forge_id, is_replaced }))
}

/// Whether a poll must request the repository's identity. It need not for a known, idle repository that works.
fn may_have_moved(stored: &Stored, git: &Result<Branches, String>, forge: &Reported) -> bool {
    // A forge may keep serving the old path, or serve another repository there.
    let has_news = git.as_ref().is_ok_and(|git| !git.new_tips(stored).is_empty())
        || (stored.pull_requests_etag.is_some()
            && forge.etag.is_some()
            && forge.etag != stored.pull_requests_etag);
    has_news
        || (stored.forge_id.is_none() && is_first_of_the_hour(stored))
        || stored.displacement.is_some()
        || forge.is_rejected
        || (git.is_err() && (stored.shown.last_error.is_none() || is_first_of_the_hour(stored)))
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
            if members.iter().any(|one| one.is_opted_in) || stored.branches.contains_key(name) {
                let why = format!("workspaces track {name:?}, which is not a branch of the repository");
                branches.failed.insert(name.to_owned(), why);
            }
            continue;
        };
        let settings = Vec::from_iter(members.iter().map(|one| (one.id, one.is_opted_in, &one.spec)));
        let settings = Sha256Digest::of(&serde_json::to_vec(&settings).expect("settings are plain data"));
        // A merge has moved such a workspace, possibly in a setting that is no input.
        let is_moved = |one: &&Tracked| {
            one.fingerprint.as_ref().is_some_and(Vec::is_empty) && one.path_status == "unknown"
        };
        if !members.iter().any(is_moved)
            && stored
                .branches
                .get(name)
                .is_some_and(|seen| seen.commit == *commit && seen.settings == settings)
        {
            continue;
        }
        let specs = Vec::from_iter(members.iter().map(|one| one.spec.clone()));
        let links = Vec::from_iter(members.iter().map(|one| one.atlantis_project.as_ref()));
        match remote.examine_tip(name, specs, &links).await {
            Ok(ExaminedTip { tip, workflows }) => {
                let workflows = workflows.into_iter().map(|(at, one)| (members[at].id, one)).collect();
                let fingerprints = members.iter().map(|one| one.id).zip(tip.fingerprints).collect();
                let seen = SeenBranch { commit: tip.commit_sha, settings };
                branches.read.insert(name.to_owned(), ReadBranch { seen, fingerprints, workflows });
            }
            Err(error) => drop(branches.failed.insert(name.to_owned(), format!("branch {name:?}: {error}"))),
        }
    }
    Ok(branches)
}
