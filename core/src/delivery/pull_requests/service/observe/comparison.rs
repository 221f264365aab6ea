//! Reads Git to find the workspaces and directories that a pull request changes.

use crate::delivery::directory_rules;
use crate::delivery::pull_requests::model::{
    Changes, DirectoryKind, PullRequest, PullRequestWorkspace, Seen, UnplannedDirectory, Verb,
};
use crate::delivery::pull_requests::rules::is_opted_out;
use crate::delivery::pull_requests::{directories, store};
use crate::delivery::repositories::access::{Access, interrupted};
use crate::delivery::repositories::tracked;
use crate::platform::adapters::GitError;
use crate::targets::changes::{Impact, Remote};
use crate::targets::forges::{ForgeError, ForgePullRequest};
use crate::targets::workspaces::WorkspaceKind;

pub(super) async fn has_outdated_directories(
    access: Access<'_>,
    known: Option<&PullRequest>,
    rows: &[PullRequestWorkspace],
) -> Result<bool, ForgeError> {
    let Some(known) = known else { return Ok(false) };
    let conn = access.deps.db.conn().await.map_err(interrupted)?;
    let affected = tracked::find_all(&conn, rows.iter().map(|row| row.workspace_id).collect()).await;
    if affected.map_err(interrupted)?.iter().any(is_opted_out) {
        return Ok(true);
    }
    Ok(!store::directories::outdated(&conn, known.repository_id, Some(known.id))
        .await
        .map_err(interrupted)?
        .is_empty())
}

/// `None` if no rule could create a workspace.
pub(super) async fn examine_merge(
    access: Access<'_>,
    pull: &ForgePullRequest,
) -> Result<Option<Vec<UnplannedDirectory>>, ForgeError> {
    let (repository, branch) = (access.repository, &pull.base_branch);
    let conn = access.deps.db.conn().await.map_err(interrupted)?;
    if !directory_rules::store::creates_workspaces(&conn, repository.id).await.map_err(interrupted)? {
        return Ok(None);
    }
    let all = tracked::of_repository(&conn, repository.id).await.map_err(interrupted)?;
    let named = store::named_workspaces(&conn, repository.id, None).await.map_err(interrupted)?;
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

pub(super) async fn compare(
    access: Access<'_>,
    seen: &Seen,
    rows: &[PullRequestWorkspace],
) -> Result<Changes, ForgeError> {
    let (pull, repository) = (&seen.pull, access.repository);
    let conn = access.deps.db.conn().await.map_err(interrupted)?;
    let all = tracked::of_repository(&conn, repository.id).await.map_err(interrupted)?;
    let named = store::named_workspaces(&conn, repository.id, None).await.map_err(interrupted)?;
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

fn forge_error(error: GitError) -> ForgeError {
    match error {
        GitError::Unavailable(why) => ForgeError::Unavailable(why),
        GitError::Refused(why) | GitError::HostKey(why) => ForgeError::Refused(why),
    }
}
