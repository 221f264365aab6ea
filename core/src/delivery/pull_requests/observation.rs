//! The first half of a pull request sync, in `outbound`: reads the forge and Git, and changes nothing in Plumbline.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::model::{Command, Verb};
use super::statuses::CONTEXT_PREFIX;
use super::{commands, store};
use crate::Deps;
use crate::delivery::changelog;
use crate::delivery::repositories::access::{self, Access, interrupted};
use crate::delivery::repositories::{self, tracked};
use crate::formats::forges::{ForgeKind, PullRequestStatus};
use crate::formats::ids::{PullRequestId, WorkspaceId};
use crate::platform::adapters::GitError;
use crate::platform::tasks::service::database;
use crate::platform::tasks::{ClaimedTask, FailedAttempt};
use crate::targets::changes::{Impact, Remote};
use crate::targets::forges::{Account, Forge, ForgeError, ForgePullRequest};

/// Commands that one sync executes; the rest wait for the next.
pub(super) const COMMANDS_MAX: usize = 50;

/// What one sync saw.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Observation {
    pub(super) sync_version: i64,
    pub(super) started_at: DateTime<Utc>,
    /// The error says why a retry would fail too, and whether the next poll should still try.
    pub(super) seen: Result<Seen, (String, bool)>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Seen {
    pub(super) pull: ForgePullRequest,
    /// New comments that are addressed to Plumbline, oldest first.
    pub(super) commands: Vec<Posted>,
    /// Set if an open pull request has new code, or may start runs.
    pub(super) changes: Option<Changes>,
    /// What keeps it from being applied; read only for a command that could start an apply.
    pub(super) obstacles: Vec<String>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Posted {
    pub(super) comment_id: i64,
    pub(super) author: Account,
    /// The error is the reply.
    pub(super) command: Result<Command, String>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Changes {
    pub(super) base_sha: String,
    /// The commit of the base branch that repository syncs had handled before Git was read.
    #[serde(default)]
    pub(super) synced_sha: Option<String>,
    pub(super) impacts: Vec<(WorkspaceId, Impact)>,
}

/// Reads the pull request of a `pull_request_sync` task. The result is for [`super::sync::complete`].
#[plumbline_macros::boxed]
pub async fn observe(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let (unit, id) = (Some(task.business_unit_id), PullRequestId(task.subject_id));
    let deleted = || FailedAttempt::Permanent("the pull request was deleted".into());
    let conn = deps.db.conn().await.map_err(database)?;
    let stored = store::find(&conn, unit, id).await.map_err(database)?.ok_or_else(deleted)?;
    let repository = repositories::store::find(&conn, unit, stored.repository_id).await.map_err(database)?;
    let repository = repository.ok_or_else(deleted)?.shown;
    let executed = store::executed_commands(&conn, id).await.map_err(database)?;
    let has_apply_run =
        store::workspaces_of(&conn, id).await.map_err(database)?.iter().any(|row| row.apply_run_id.is_some());
    drop(conn);

    let access = Access { deps, task, repository: &repository, is_audited: true };
    let seen = async {
        if repository.forge == ForgeKind::None {
            return Err(ForgeError::NotFound("the repository is not connected to a forge".into()));
        }
        let client = access.forge().await?;
        client.settle(deps, read(access, &*client.forge, &stored, &executed, has_apply_run).await).await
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
    has_apply_run: bool,
) -> Result<Seen, ForgeError> {
    // Comments first: a command must never be judged by a head that is older than the comment.
    let comments = forge.comments(stored.number).await?;
    let mut pull = forge.pull_request(stored.number).await?;
    pull.body = changelog::truncated_body(&pull.body);
    let posted =
        comments.into_iter().filter(|comment| !executed.contains(&comment.id)).filter_map(|comment| {
            let command = commands::parse(&comment.body)?;
            // Maintainers can edit the comments of other users.
            let command = if comment.is_edited {
                Err("Edited comments are ignored. Post a new one.".into())
            } else {
                command
            };
            Some(Posted { comment_id: comment.id, author: comment.author, command })
        });
    let commands = Vec::from_iter(posted.take(COMMANDS_MAX));
    let verbs =
        || commands.iter().filter_map(|posted| posted.command.as_ref().ok()).map(|command| &command.verb);
    let plans = verbs().any(|verb| matches!(verb, Verb::Plan { .. }));
    let applies = verbs().any(|verb| matches!(verb, Verb::Apply { .. }));
    let approves = verbs().any(|verb| matches!(verb, Verb::Approve { .. }));
    let is_open = pull.status == PullRequestStatus::Open;
    let is_unchanged = stored
        .shown
        .as_ref()
        .is_some_and(|known| has_same_code(known, &pull) && known.is_draft == pull.is_draft);
    let mut seen = Seen { pull, commands, changes: None, obstacles: Vec::new() };
    if is_open && (applies || (approves && has_apply_run)) {
        seen.obstacles = forge.obstacles(&seen.pull, CONTEXT_PREFIX).await?;
    }
    if is_open && (!is_unchanged || plans || applies) {
        seen.changes = Some(compare(access, &seen.pull).await?);
    }
    Ok(seen)
}

/// Whether the stored workspaces and plans are about the pull request as it is now.
pub(super) fn has_same_code(known: &super::PullRequest, now: &ForgePullRequest) -> bool {
    known.status == PullRequestStatus::Open
        && known.head_sha == now.head_sha
        && known.base_branch == now.base_branch
}

async fn compare(access: Access<'_>, pull: &ForgePullRequest) -> Result<Changes, ForgeError> {
    let conn = access.deps.db.conn().await.map_err(interrupted)?;
    let mut workspaces = tracked::of_repository(&conn, access.repository.id).await.map_err(interrupted)?;
    drop(conn);
    workspaces.retain(|one| one.is_opted_in && one.branch == pull.base_branch);
    if workspaces.is_empty() {
        return Ok(Changes::default());
    }
    let specs = Vec::from_iter(workspaces.iter().map(|one| one.spec.clone()));
    let compared = async {
        let (url, login) = access.git().await?;
        let remote = Remote { deps: access.deps, url: &url, login: login.as_ref() };
        remote
            .compare(
                &pull.base_branch,
                &access.repository.forge.head_ref(pull.number),
                &pull.head_sha,
                &specs,
            )
            .await
    };
    let compared = compared.await.map_err(|error| match error {
        GitError::Unavailable(why) => ForgeError::Unavailable(why),
        GitError::Refused(why) | GitError::HostKey(why) => ForgeError::Refused(why),
    })?;
    let impacts = workspaces.iter().zip(compared.impacts).filter_map(|(one, impact)| Some((one.id, impact?)));
    let synced_sha = workspaces.first().and_then(|one| one.tip.clone());
    Ok(Changes { base_sha: compared.base_sha, synced_sha, impacts: impacts.collect() })
}
