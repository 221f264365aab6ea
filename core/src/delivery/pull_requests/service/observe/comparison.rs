//! Reads Git to find the workspaces and directories that a pull request changes.

use crate::delivery::pull_requests::additions::CLOCK_SKEW;
use crate::delivery::pull_requests::model::{
    Changes, ProposalKind, PullRequest, PullRequestWorkspace, Seen, Verb,
};
use crate::delivery::pull_requests::rules::is_opted_out;
use crate::delivery::pull_requests::store::directories::Outdated;
use crate::delivery::pull_requests::{directories, store};
use crate::delivery::repositories::access::{Access, interrupted};
use crate::delivery::repositories::tracked::{self, Tracked};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::WorkspaceId;
use crate::platform::adapters::GitError;
use crate::targets::changes::{Estate, Impact, Remote, StackChanges};
use crate::targets::forges::{ForgeError, ForgePullRequest};

/// `known` is `None` if the head is new.
pub(super) async fn find_outdated(
    access: Access<'_>,
    known: Option<&PullRequest>,
    rows: &[PullRequestWorkspace],
) -> Result<Option<Outdated>, ForgeError> {
    let Some(known) = known else { return Ok(Some(Outdated::Own)) };
    let conn = access.deps.db.conn().await.map_err(interrupted)?;
    let affected = tracked::find_all(&conn, rows.iter().map(|row| row.workspace_id).collect()).await;
    if affected.map_err(interrupted)?.iter().any(is_opted_out) {
        return Ok(Some(Outdated::Own));
    }
    let found = store::directories::outdated(&conn, known.repository_id, Some(known.id)).await;
    Ok(found.map_err(interrupted)?.pop().map(|(_, what)| what))
}

/// The stacks of a merge; `None` if its proposals are complete. `examined` is set if a sync has compared its last head.
pub(super) async fn examine_merge(
    access: Access<'_>,
    pull: &ForgePullRequest,
    examined: Option<&PullRequest>,
    rows: &[PullRequestWorkspace],
) -> Result<Option<(StackChanges, String)>, ForgeError> {
    let (repository, branch) = (access.repository, &pull.base_branch);
    let conn = access.deps.db.conn().await.map_err(interrupted)?;
    let is_wanted = match examined {
        Some(known) => {
            let unplanned = store::directories::of_all(&conn, vec![known.id]).await.map_err(interrupted)?;
            let proposals = store::proposals::of(&conn, known.id).await.map_err(interrupted)?;
            let opted_out =
                tracked::find_all(&conn, unplanned.iter().filter_map(|(_, one)| one.workspace_id).collect())
                    .await;
            unplanned.iter().any(|(_, one)| (one.is_new || one.is_file) && one.ignored_by.is_none())
                || opted_out.map_err(interrupted)?.iter().any(|one| one.is_retired)
                // A stored removal may lack its proposal, and a stored addition its stack.
                || rows.iter().any(|row| row.is_removed && proposals.iter().all(|one| one.id() != row.workspace_id))
                || proposals.iter().any(|one| one.is(ProposalKind::Added) && one.stack.is_none())
        }
        // An old pull request is first seen when somebody comments on it.
        None => pull.merged_at.is_some_and(|at| at + CLOCK_SKEW >= repository.created_at),
    };
    if !is_wanted {
        return Ok(None);
    }
    let all = tracked::of_repository(&conn, repository.id).await.map_err(interrupted)?;
    drop(conn);
    if !all.iter().any(|one| one.branch == *branch) {
        return Ok(Some(Default::default()));
    }
    let found = async {
        let (url, login) = access.git().await?;
        let remote = Remote { deps: access.deps, url: &url, login: login.as_ref() };
        let merge_sha = pull.merge_commit_sha.as_ref().unwrap_or(&pull.head_sha);
        remote.examine_merge(branch, (&pull.head_sha, merge_sha), estate(access)).await
    };
    let (mut stacks, base) = Box::pin(found).await.map_err(forge_error)?;
    keep_opted_in(&mut stacks, &all);
    Ok(Some((stacks, base)))
}

/// Another merge can add a file to a directory after the last comparison of the pull request that moves or deletes it.
pub(super) async fn left_behind(
    access: Access<'_>,
    pull: &ForgePullRequest,
    known: &PullRequest,
) -> Result<Vec<String>, ForgeError> {
    let proposals = async { store::proposals::of(&access.deps.db.conn().await?, known.id).await };
    let leaving = proposals.await.map_err(interrupted)?.into_iter().filter(|one| {
        one.stack.is_none() && (one.is(ProposalKind::Removed) || one.shown.directory != one.working_dir)
    });
    let directories = std::collections::BTreeSet::from_iter(leaving.map(|one| one.working_dir));
    let Some(merge_sha) = pull.merge_commit_sha.as_ref().filter(|_| !directories.is_empty()) else {
        return Ok(Vec::new());
    };
    let (url, login) = access.git().await.map_err(forge_error)?;
    let remote = Remote { deps: access.deps, url: &url, login: login.as_ref() };
    remote.left_behind(&pull.base_branch, (&pull.head_sha, merge_sha), directories).await.map_err(forge_error)
}

/// With `is_current`, neither the head nor its own workspaces have changed since the last comparison.
pub(super) async fn compare(
    access: Access<'_>,
    seen: &Seen,
    rows: &[PullRequestWorkspace],
    is_current: bool,
) -> Result<Changes, ForgeError> {
    let (pull, repository) = (&seen.pull, access.repository);
    let conn = access.deps.db.conn().await.map_err(interrupted)?;
    let merged_additions = store::directories::merged_additions(&conn, repository.id, &pull.base_branch)
        .await
        .map_err(interrupted)?;
    let all = tracked::of_repository(&conn, repository.id).await.map_err(interrupted)?;
    let named = store::named_workspaces(&conn, repository.id, None).await.map_err(interrupted)?;
    drop(conn);
    let (workspaces, others): (Vec<_>, Vec<_>) =
        all.into_iter().partition(|one| one.branch == pull.base_branch);
    if workspaces.is_empty() {
        return Ok(Changes { merged_additions, import_warnings: Some(Vec::new()), ..Changes::default() });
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
        remote
            .examine(&pull.base_branch, &head_ref, &pull.head_sha, &specs, &known, Some(estate(access)))
            .await
    };
    let examined = examined.await.map_err(forge_error)?;

    let commands = seen.commands.iter().filter_map(|posted| posted.command.as_ref().ok());
    let plans =
        Vec::from_iter(commands.filter(|one| matches!(one.verb, Verb::Plan { .. }) && one.is_narrowed()));
    let named = std::collections::BTreeMap::from_iter(named.iter().map(|one| (one.id, one)));
    let synced_sha = workspaces.first().and_then(|one| one.tip.clone());
    let mut changes = Changes { base_sha: examined.comparison.base_sha, synced_sha, ..Changes::default() };
    let planned = workspaces
        .iter()
        .zip(&examined.comparison.impacts)
        .filter(|(one, impact)| one.is_opted_in && impact.is_some());
    let planned = Vec::from_iter(planned.map(|(one, _)| &one.spec.working_dir));
    let results = examined.comparison.impacts.into_iter().zip(examined.base_fingerprints);
    let mut stacks = examined.stacks;
    for (one, (impact, base_fingerprint)) in workspaces.iter().zip(results) {
        let Some(&name) = named.get(&one.id) else { continue };
        let impact = with_proposal(&mut stacks, one, impact, base_fingerprint);
        let is_requested =
            || plans.iter().any(|plan| plan.names(name)) || rows.iter().any(|row| row.workspace_id == one.id);
        // A removed environment still shares its directory with the others.
        let is_unplanned = (one.is_retired && stacks.restored.contains(&one.id))
            || (impact.is_some_and(|impact| !impact.is_removed)
                && !(one.is_retired && planned.contains(&&one.spec.working_dir)));
        match impact {
            Some(impact) if one.is_opted_in => changes.impacts.push((one.id, impact)),
            _ if !one.is_opted_in && is_unplanned => {
                let mut entry = directories::not_opted_in(name, one.spec.kind);
                entry.rule_obstacle = one.is_retired.then(|| directories::retired(&name.name));
                changes.unplanned.push(entry);
            }
            None if one.is_opted_in && base_fingerprint.is_some() && is_requested() => {
                changes.requested.push((one.id, Impact { base_fingerprint, is_removed: false }));
            }
            _ => {}
        }
    }
    changes.unplanned.extend(examined.uncovered.iter().map(directories::uncovered));
    keep_opted_in(&mut stacks, &workspaces);
    let keeps_proposals = is_current && examined.may_be_merged;
    let import_warnings = (!keeps_proposals).then_some(std::mem::take(&mut stacks.warnings));
    Ok(Changes {
        stacks,
        merged_additions,
        keeps_proposals,
        import_warnings,
        added_inputs: examined.added_inputs,
        ..changes
    })
}

/// A workspace that is moved or removed is affected, and one that loses its directory without a move is removed.
fn with_proposal(
    stacks: &mut StackChanges,
    one: &Tracked,
    impact: Option<Impact>,
    base_fingerprint: Option<Sha256Digest>,
) -> Option<Impact> {
    let is_removed = stacks.removed.contains(&one.id);
    if is_removed
        || stacks.dangling.contains(&one.id)
        || stacks.moved.iter().any(|moved| moved.workspace == one.id)
    {
        return Some(Impact { base_fingerprint, is_removed });
    }
    // The problem may be a move that discovery has refused, and keeps the status pending.
    let impact = impact.filter(|impact| !impact.is_removed || stacks.problems.is_empty());
    stacks.removed.extend(impact.filter(|impact| impact.is_removed).map(|_| one.id));
    impact
}

/// Pull requests change no workspace that is not opted in.
fn keep_opted_in(stacks: &mut StackChanges, workspaces: &[Tracked]) {
    let is_opted_in = |id: &WorkspaceId| workspaces.iter().any(|one| one.id == *id && one.is_opted_in);
    stacks.moved.retain(|one| is_opted_in(&one.workspace));
    stacks.removed.retain(is_opted_in);
    stacks.warnings.retain(|one| one.workspaces.is_empty() || one.workspaces.iter().any(is_opted_in));
    stacks.restored.retain(|id| workspaces.iter().any(|one| one.id == *id && one.is_retired));
    stacks.added.iter_mut().for_each(|stack| stack.dependents.retain(is_opted_in));
}

fn estate(access: Access<'_>) -> Estate {
    Estate { unit: access.repository.business_unit_id, repository: access.repository.id }
}

fn forge_error(error: GitError) -> ForgeError {
    match error {
        GitError::Unavailable(why) => ForgeError::Unavailable(why),
        GitError::Refused(why) | GitError::HostKey(why) => ForgeError::Refused(why),
    }
}
