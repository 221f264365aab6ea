//! The first half of a pull request sync, in `outbound`: reads the forge and Git. Only `revocation` writes.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::model::{Command, DirectoryKind, UnplannedDirectory, Verb};
use super::statuses::CONTEXT_PREFIX;
use super::{
    PullRequestWorkspace, auto_merge, commands, directories, replans, replies, reviews, revocation,
    selection, store,
};
use crate::Deps;
use crate::delivery::repositories::access::{self, Access, interrupted};
use crate::delivery::repositories::{self, tracked};
use crate::delivery::{changelog, directory_rules};
use crate::formats::forges::{ForgeKind, PullRequestStatus};
use crate::formats::ids::{PullRequestId, WorkspaceId};
use crate::platform::adapters::GitError;
use crate::platform::tasks::service::database;
use crate::platform::tasks::{ClaimedTask, FailedAttempt};
use crate::targets::changes::{Impact, Remote};
use crate::targets::forges::{Account, Comment, Forge, ForgeError, ForgePullRequest, ForgeReview};
use crate::targets::workspaces::WorkspaceKind;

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
    /// New comments for Atlantis in a repository that has not opted in. A later opt-in must not execute them.
    #[serde(default)]
    pub(super) ignored: Vec<i64>,
    /// Set if an open pull request has new code, or may start runs.
    pub(super) changes: Option<Changes>,
    /// What keeps it from being applied; read only for a command that could start an apply.
    pub(super) obstacles: Vec<String>,
    /// The approving reviews that stand; read only if reviews count or have counted.
    #[serde(default)]
    pub(super) reviews: Option<Vec<ForgeReview>>,
    /// The directories without a workspace, if the pull request was merged with a head that no sync had examined.
    #[serde(default)]
    pub(super) merged_directories: Option<Vec<UnplannedDirectory>>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Posted {
    pub(super) comment_id: i64,
    pub(super) author: Account,
    /// The error is the reply.
    pub(super) command: Result<Command, String>,
    /// Whether later lines have commands too, which are not executed.
    #[serde(default)]
    pub(super) has_more: bool,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Changes {
    pub(super) base_sha: String,
    /// The commit of the base branch that repository syncs had handled before Git was read.
    #[serde(default)]
    pub(super) synced_sha: Option<String>,
    pub(super) impacts: Vec<(WorkspaceId, Impact)>,
    /// Unaffected workspaces that a command asks to plan, now or earlier for this head.
    #[serde(default)]
    pub(super) requested: Vec<(WorkspaceId, Impact)>,
    #[serde(default)]
    pub(super) unplanned: Vec<UnplannedDirectory>,
    /// The workspaces whose working directory a Terragrunt stack would generate after the merge.
    #[serde(default)]
    pub(super) generated: Vec<WorkspaceId>,
}

impl Changes {
    /// The affected and the requested workspaces.
    pub(super) fn plannable(&self) -> impl Iterator<Item = &(WorkspaceId, Impact)> {
        self.impacts.iter().chain(&self.requested)
    }
}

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
            return Err(ForgeError::NotFound("the repository is not connected to a forge".into()));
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
    let automation = auto_merge::automation(&conn, id).await.map_err(interrupted)?;
    let is_replanned = replans::is_requested(&conn, id).await.map_err(interrupted)?;
    drop(conn);
    let (ignored, new): (Vec<_>, Vec<_>) = (comments.into_iter())
        .filter(|comment| !executed.contains(&comment.id))
        .partition(|comment| !automation.atlantis_commands && commands::is_for_atlantis(&comment.body));
    let ignored = ignored.iter().map(|comment| comment.id).collect();
    let commands = Vec::from_iter(new.into_iter().filter_map(posted).take(COMMANDS_MAX));
    let verbs =
        || commands.iter().filter_map(|posted| posted.command.as_ref().ok()).map(|command| &command.verb);
    let plans = is_replanned || verbs().any(|verb| matches!(verb, Verb::Plan { .. } | Verb::Retry));
    let applies = verbs().any(|verb| matches!(verb, Verb::Apply { .. }));
    let approves = verbs().any(|verb| matches!(verb, Verb::Approve { .. }));
    let has_apply_run = rows.iter().any(|row| row.apply_run_id.is_some());
    let is_open = pull.status == PullRequestStatus::Open;
    let same = stored.shown.as_ref().filter(|known| has_same_code(known, &pull));
    let is_unchanged = same.is_some_and(|known| known.is_draft == pull.is_draft);
    if is_open && same.is_none() {
        Box::pin(revocation::revoke(access, forge, stored, &pull)).await?;
    }
    let reviews = reviews::read(access, forge, &pull).await?;
    let mut seen = Seen {
        pull,
        commands,
        ignored,
        changes: None,
        obstacles: Vec::new(),
        reviews,
        merged_directories: None,
    };
    if is_open && (applies || (approves && has_apply_run)) {
        seen.obstacles =
            forge.obstacles_with(&seen.pull, CONTEXT_PREFIX, automation.required_checks_only).await?;
    }
    let known = stored.shown.as_ref();
    if is_open && (!is_unchanged || plans || applies || has_outdated_directories(access, known, rows).await?)
    {
        seen.changes = Some(compare(access, &seen, rows).await?);
    }
    let is_examined = known
        .is_some_and(|known| known.status == PullRequestStatus::Merged || has_same_code(known, &seen.pull));
    if seen.pull.status == PullRequestStatus::Merged && !is_examined {
        seen.merged_directories = examine_merge(access, &seen.pull).await?;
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

/// Whether the stored workspaces and plans are about the pull request as it is now.
pub(super) fn has_same_code(known: &super::PullRequest, now: &ForgePullRequest) -> bool {
    known.status == PullRequestStatus::Open
        && known.head_sha == now.head_sha
        && known.base_branch == now.base_branch
}

/// A proposed workspace has no repository yet, and does not count.
pub(super) fn is_opted_out(workspace: &tracked::Tracked) -> bool {
    !workspace.is_opted_in && workspace.repository_id.is_some()
}

async fn has_outdated_directories(
    access: Access<'_>,
    known: Option<&super::PullRequest>,
    rows: &[PullRequestWorkspace],
) -> Result<bool, ForgeError> {
    let Some(known) = known else { return Ok(false) };
    let conn = access.deps.db.conn().await.map_err(interrupted)?;
    let affected = tracked::find_all(&conn, rows.iter().map(|row| row.workspace_id).collect()).await;
    if affected.map_err(interrupted)?.iter().any(is_opted_out) {
        return Ok(true);
    }
    Ok(!directories::outdated(&conn, known.repository_id, Some(known.id))
        .await
        .map_err(interrupted)?
        .is_empty())
}

/// `None` if no rule could create a workspace.
async fn examine_merge(
    access: Access<'_>,
    pull: &ForgePullRequest,
) -> Result<Option<Vec<UnplannedDirectory>>, ForgeError> {
    let (repository, branch) = (access.repository, &pull.base_branch);
    let conn = access.deps.db.conn().await.map_err(interrupted)?;
    if !directory_rules::store::creates_workspaces(&conn, repository.id).await.map_err(interrupted)? {
        return Ok(None);
    }
    let all = tracked::of_repository(&conn, repository.id).await.map_err(interrupted)?;
    let named = selection::of_repository(&conn, repository.id, None).await.map_err(interrupted)?;
    drop(conn);
    let (tracking, others): (Vec<_>, Vec<_>) =
        named.iter().partition(|name| all.iter().any(|one| one.id == name.id && one.branch == *branch));
    if tracking.is_empty() {
        return Ok(Some(Vec::new()));
    }
    let [own, others] =
        [&tracking, &others].map(|all| Vec::from_iter(all.iter().map(|one| one.directory.clone())));
    let found = async {
        let (url, login) = access.git().await?;
        let remote = Remote { deps: access.deps, url: &url, login: login.as_ref() };
        let merge_sha = pull.merge_commit_sha.as_ref().unwrap_or(&pull.head_sha);
        remote.examine_merge(branch, (&pull.head_sha, merge_sha), &own, &others).await
    };
    let found = Box::pin(found).await.map_err(forge_error)?;
    let entries =
        found.iter().flat_map(|one| directories::uncovered(one, &tracking, &repository.url, branch));
    Ok(Some(entries.collect()))
}

fn forge_error(error: GitError) -> ForgeError {
    match error {
        GitError::Unavailable(why) => ForgeError::Unavailable(why),
        GitError::Refused(why) | GitError::HostKey(why) => ForgeError::Refused(why),
    }
}

async fn compare(
    access: Access<'_>,
    seen: &Seen,
    rows: &[PullRequestWorkspace],
) -> Result<Changes, ForgeError> {
    let (pull, repository) = (&seen.pull, access.repository);
    let conn = access.deps.db.conn().await.map_err(interrupted)?;
    let all = tracked::of_repository(&conn, repository.id).await.map_err(interrupted)?;
    let named = selection::of_repository(&conn, repository.id, None).await.map_err(interrupted)?;
    drop(conn);
    let (workspaces, others): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|one| one.branch == pull.base_branch);
    if workspaces.is_empty() {
        return Ok(Changes::default());
    }
    let specs = Vec::from_iter(workspaces.iter().map(|one| one.spec.clone()));
    let known = Vec::from_iter(
        others
            .into_iter()
            .flat_map(|one| one.spec.var_file_paths().into_iter().chain([one.spec.working_dir])),
    );
    let examined = async {
        let (url, login) = access.git().await?;
        let remote = Remote { deps: access.deps, url: &url, login: login.as_ref() };
        let head_ref = repository.forge.head_ref(pull.number);
        remote.examine(&pull.base_branch, &head_ref, &pull.head_sha, &specs, &known).await
    };
    let examined = examined.await.map_err(forge_error)?;

    let commands = seen.commands.iter().filter_map(|posted| posted.command.as_ref().ok());
    let plans =
        Vec::from_iter(commands.filter(|one| matches!(one.verb, Verb::Plan { .. }) && one.is_narrowed()));
    let named = std::collections::BTreeMap::from_iter(named.iter().map(|one| (one.id, one)));
    let synced_sha = workspaces.first().and_then(|one| one.tip.clone());
    let mut changes = Changes { base_sha: examined.comparison.base_sha, synced_sha, ..Changes::default() };
    changes.generated = examined.generated.iter().map(|at| workspaces[*at].id).collect();
    let results = examined.comparison.impacts.into_iter().zip(examined.base_fingerprints);
    let mut tracking = Vec::new();
    for (one, (impact, base_fingerprint)) in workspaces.iter().zip(results) {
        let Some(&name) = named.get(&one.id) else { continue };
        tracking.push(name);
        let is_requested =
            || plans.iter().any(|plan| plan.names(name)) || rows.iter().any(|row| row.workspace_id == one.id);
        match impact {
            Some(impact) if one.is_opted_in => changes.impacts.push((one.id, impact)),
            Some(impact) if !impact.is_removed => {
                let is_helm = one.spec.kind == WorkspaceKind::Helm;
                let kind = if is_helm { DirectoryKind::Helm } else { DirectoryKind::Terraform };
                changes.unplanned.push(directories::not_opted_in(name, kind));
            }
            None if one.is_opted_in && base_fingerprint.is_some() && is_requested() => {
                changes.requested.push((one.id, Impact { base_fingerprint, is_removed: false }));
            }
            _ => {}
        }
    }
    let (url, branch) = (&repository.url, &pull.base_branch);
    changes.unplanned.extend(
        examined.uncovered.iter().flat_map(|found| directories::uncovered(found, &tracking, url, branch)),
    );
    changes
        .unplanned
        .extend(examined.unused_files.iter().map(|file| directories::unused_file(file, url, branch)));
    Ok(changes)
}
