//! The queued tasks of discovery and import.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use super::rules::Survey;
use super::service::{Payload, settings_for};
use super::tree::Tree;
use super::{
    Candidate, Discovered, ImportOutcome, ImportResult, ImportedWorkspace, SkippedEntry, directories,
    entries, repository_name,
};
use crate::Deps;
use crate::formats::ids::WorkspaceId;
use crate::platform::adapters::{EntryKind, Git, GitError, Snapshot};
use crate::platform::tasks::service::database;
use crate::platform::tasks::{ClaimedTask, FailedAttempt};
use crate::targets::git_credentials;
use crate::targets::workspaces::imports::{self, BATCH_MAX, Batch, Existing, ImportError};
use crate::targets::workspaces::tasks::git;
use crate::targets::workspaces::{RepoUrl, Settings, WorkspaceKind};

const MISSING_CLUSTER: &str =
    "runs need a cluster; set it with plumb workspace update NAME --cluster CLUSTER";

/// Discovers the candidates of a repository: a [`Discovered`].
#[plumbline_macros::boxed]
pub async fn look(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    Ok(json!(discover(deps, task, &payload(task)?).await?))
}

/// Creates workspaces for the request's entries, or for every candidate: an [`ImportResult`]. A repeated attempt gives the
/// same result and no second workspace.
#[plumbline_macros::boxed]
pub async fn import(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let payload = payload(task)?;
    let found = discover(deps, task, &payload).await?;
    let errors =
        found.errors.into_iter().map(|error| SkippedEntry { path: error.path, reason: error.reason });
    let mut result = ImportResult { created: Vec::new(), skipped: errors.chain(found.skipped).collect() };
    let mut failed = result.skipped.iter().filter(|entry| entry.reason == entries::NO_CODE).count();
    let (mut valid, mut candidates, mut seen) = (Vec::new(), Vec::new(), BTreeSet::new());
    for mut candidate in found.candidates {
        if candidate.kind == WorkspaceKind::Helm {
            candidate.cluster_id = candidate.cluster_id.or(payload.cluster_id);
            candidate.warnings.extend(candidate.cluster_id.is_none().then(|| MISSING_CLUSTER.to_owned()));
        }
        let new = settings_for(candidate.clone().into(), &payload.repo_url, &found.reference);
        let reason = match Settings::validate(new, deps.local_repos()) {
            _ if candidate.already_imported => format!("already imported as {}", candidate.name),
            Ok(settings) => {
                let id = derived_id(deps, task, &payload.repo_url, &Existing::from(&settings));
                if seen.insert(id) {
                    valid.push((id, settings));
                    candidates.push(candidate);
                    continue;
                }
                "listed more than once".into()
            }
            Err(wrong) => {
                failed += 1;
                wrong.to_string()
            }
        };
        result.skipped.push(SkippedEntry { path: candidate.path, reason });
    }
    let mut made = BTreeSet::new();
    for workspaces in valid.chunks(BATCH_MAX) {
        let batch =
            Batch { unit: task.business_unit_id, actor: &payload.actor, lease: task.lease, workspaces };
        let stored = deps.db.transaction(async |tx| imports::import(tx, &batch).await).await;
        made.extend(stored.map_err(|error| match error {
            ImportError::Db(error) => database(error),
            ImportError::Task(error) => FailedAttempt::Retry(error.to_string()),
        })?);
    }
    for ((id, _), candidate) in valid.into_iter().zip(candidates) {
        let Candidate { path, name, environment, environment_guessed, var_files, backend, warnings, .. } =
            candidate;
        if made.contains(&id) {
            let created = ImportedWorkspace {
                id,
                path,
                name,
                environment,
                environment_guessed,
                var_files,
                backend,
                warnings,
            };
            result.created.push(created);
        } else {
            let reason =
                "a workspace already exists for this directory, account, region and environment".into();
            result.skipped.push(SkippedEntry { path, reason });
        }
    }
    Ok(json!(ImportOutcome { result, failed }))
}

/// The candidates of the repository, or the completed entries if the request has any.
async fn discover(deps: &Deps, task: &ClaimedTask, payload: &Payload) -> Result<Discovered, FailedAttempt> {
    let (reference, commit_sha, tree) = read_repository(deps, task, payload).await?;
    let conn = deps.db.conn().await.map_err(database)?;
    let existing =
        imports::existing(&conn, task.business_unit_id, &payload.repo_url).await.map_err(database)?;
    drop(conn);
    // What an earlier attempt of this task stored must not change the names or the result of this one.
    let existing: Vec<Existing> = existing
        .into_iter()
        .filter(|(id, workspace)| *id != derived_id(deps, task, &payload.repo_url, workspace))
        .map(|(_, workspace)| workspace)
        .collect();
    let (repo_url, requested) = (payload.repo_url.clone(), payload.entries.clone());
    // Parsing a large repository takes seconds, in which the runtime must keep serving.
    let parsing = tokio::task::spawn_blocking(move || {
        let survey = Survey::new(&tree, repository_name(&repo_url));
        let mut found = super::Found::default();
        if let Some(requested) = requested {
            found.candidates = entries::complete(&survey, &requested, &existing, &mut found.skipped);
        } else {
            found = survey.found();
            entries::mark_imported(&survey, &mut found.candidates, &existing);
        }
        found
    });
    let found =
        parsing.await.map_err(|_| FailedAttempt::Permanent("the repository could not be parsed".into()))?;
    Ok(Discovered {
        repo_url: payload.repo_url.clone(),
        reference,
        commit_sha,
        candidates: found.candidates,
        errors: found.oddities,
        skipped: found.skipped,
    })
}

/// The same in every attempt, so that what an earlier one stored is recognised.
fn derived_id(deps: &Deps, task: &ClaimedTask, repo_url: &str, workspace: &Existing) -> WorkspaceId {
    let Existing { aws_account_id, region, environment, tf_working_dir, .. } = workspace;
    let mut place = vec![aws_account_id.as_str(), region, environment, repo_url, tf_working_dir];
    place.extend(workspace.var_files.iter().map(String::as_str));
    // No var file is empty, so the separator keeps a workspace name from being read as one.
    place.extend(workspace.terraform_workspace.iter().flat_map(|name| ["", name.as_str()]));
    deps.ids.derive(task.lease.task_id.into(), &place.join("\n"))
}

fn payload(task: &ClaimedTask) -> Result<Payload, FailedAttempt> {
    serde_json::from_value(task.payload.clone())
        .map_err(|_| FailedAttempt::Permanent("the task payload is invalid".into()))
}

/// The branch or tag, the commit and its files.
async fn read_repository(
    deps: &Deps,
    task: &ClaimedTask,
    payload: &Payload,
) -> Result<(String, String, Tree), FailedAttempt> {
    let repository = RepoUrl::parse(&payload.repo_url, deps.local_repos())
        .map_err(|reason| FailedAttempt::Permanent(format!("repo_url: {reason}")))?;
    let sent = payload
        .open_login(deps, task.subject_id)
        .map_err(|error| FailedAttempt::Permanent(format!("cannot read the Git login: {error}")))?;
    // What came with the request goes before what the unit has stored.
    let login = match sent {
        Some(login) => Some(login),
        None => git_credentials::tasks::login(deps, task, &repository).await?,
    };
    let client = Git::new(deps);
    let snapshot = Snapshot::open(&client, &repository, payload.reference.as_deref(), login.as_ref())
        .await
        .map_err(git)?;
    let tree = read_tree(&snapshot).await.map_err(git)?;
    Ok((snapshot.reference, snapshot.commit_sha, tree))
}

/// Reads the symlinks first, because they decide which other files are needed.
async fn read_tree(snapshot: &Snapshot<'_>) -> Result<Tree, GitError> {
    let links: Vec<&str> = snapshot.paths(EntryKind::Symlink).collect();
    let targets = snapshot.read(&links).await?;
    let link = |(path, target): (&&str, Option<Vec<u8>>)| {
        Some(((*path).to_owned(), String::from_utf8_lossy(&target?).into_owned()))
    };
    let mut tree = Tree {
        paths: snapshot.paths(EntryKind::File).chain(links.iter().copied()).map(str::to_owned).collect(),
        links: links.iter().zip(targets).filter_map(link).collect(),
        submodules: snapshot.paths(EntryKind::Submodule).map(str::to_owned).collect(),
        ..Tree::default()
    };
    let mut files = Vec::new();
    for path in tree.paths.iter().filter(|path| directories::is_read(path)) {
        match tree.resolve(path).filter(|target| tree.paths.contains(target)) {
            Some(target) => files.push((path.clone(), target)),
            None => {
                tree.contents
                    .insert(path.clone(), Err("the symlink does not lead to a file in the repository"));
            }
        }
    }
    let contents =
        snapshot.read(&files.iter().map(|(_, target)| target.as_str()).collect::<Vec<_>>()).await?;
    let too_large = "it is larger than 4 MiB, or the repository's code exceeds the size limit of discovery";
    tree.contents
        .extend(files.into_iter().zip(contents).map(|((path, _), bytes)| (path, bytes.ok_or(too_large))));
    Ok(tree)
}
