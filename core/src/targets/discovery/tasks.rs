//! The queued tasks of discovery and import.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::listing::Known;
use super::needs::Supplies;
use super::outcomes::ImportGain;
use super::service::{Payload, settings_for};
use super::tree::Tree;
use super::{
    Candidate, CheckedState, DiscoveryOutcome, ImportEntry, ImportOutcome, ImportedWorkspace, SkippedEntry,
    StatePresence, analysis, atlantis, dependencies, directories, entries, store, unit_edges, unit_imports,
};
use crate::Deps;
use crate::formats::forges::repository_key;
use crate::formats::ids::WorkspaceId;
use crate::platform::adapters::{EntryKind, Git, GitError, Snapshot};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::Tx;
use crate::platform::tasks::service::database;
use crate::platform::tasks::{self, ClaimedTask, FailedAttempt};
use crate::targets::git_credentials;
use crate::targets::workspaces::imports::{self, BATCH_MAX, Batch, Existing, Findings, ImportError};
use crate::targets::workspaces::selections::Shift;
use crate::targets::workspaces::tasks::git;
use crate::targets::workspaces::{RepoUrl, Settings, WorkspaceKind};

const MISSING_CLUSTER: &str =
    "runs need a cluster; set it with plumb workspace update NAME --cluster CLUSTER";

/// Discovers the candidates of a repository: a [`DiscoveryOutcome`].
#[plumbline_macros::boxed]
pub async fn look(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    Ok(json!(discover(deps, task, &payload(task)?).await?.0))
}

/// Creates workspaces for the request's entries, or for every candidate: an [`ImportOutcome`].
/// A repeated attempt gives the same result and no second workspace.
#[plumbline_macros::boxed]
pub async fn import(deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
    let payload = payload(task)?;
    let (found, existing, graph) = discover(deps, task, &payload).await?;
    let key = repository_key(&repository(deps, &payload)?);
    let conn = deps.db.conn().await.map_err(database)?;
    let is_connected = store::is_connected(&conn, task.business_unit_id, &key).await.map_err(database)?;
    drop(conn);
    let errors =
        found.errors.into_iter().map(|error| SkippedEntry { path: error.path, reason: error.reason });
    let skipped: Vec<SkippedEntry> = errors.chain(found.skipped).collect();
    let is_failure = |entry: &&SkippedEntry| {
        [entries::NO_CODE, entries::NO_PROJECT].contains(&entry.reason.as_str())
            || entry.reason.starts_with(analysis::NOT_GENERATED)
            || atlantis::is_failure(&entry.reason)
    };
    let failed = skipped.iter().filter(is_failure).count();
    let mut outcome = ImportOutcome {
        created: Vec::new(),
        updated: Vec::new(),
        gained: Vec::new(),
        skipped,
        failed,
        is_connected,
        atlantis: found.atlantis,
    };
    let (valid, chosen) = validate(deps, task, &payload, &found.reference, found.candidates, &mut outcome);
    let mut made = BTreeMap::new();
    for (workspaces, chosen) in valid.chunks(BATCH_MAX).zip(chosen.chunks(BATCH_MAX)) {
        let batch =
            Batch { unit: task.business_unit_id, actor: &payload.actor, lease: task.lease, workspaces };
        made.extend(
            deps.db
                .transaction(async |tx| store_batch(tx, &batch, chosen).await)
                .await
                .map_err(not_stored)?,
        );
    }
    let mut created = Vec::new();
    for ((id, _), candidate) in valid.into_iter().zip(chosen) {
        if let Some(shift) = made.get(&id) {
            ImportGain::add(&mut outcome.gained, &candidate.name, &shift.gained);
            created.push((id, candidate));
        } else {
            let reason = "a workspace already exists for this directory, account, region and environment";
            outcome.skipped.push(skipped_entry(candidate, reason));
        }
    }
    // Dependencies can cross batches, so they are stored last.
    let upstream = dependencies::resolve(&mut created, &existing);
    let stored =
        deps.db.transaction(async |tx| store_settings(tx, task, &payload, &created, &upstream).await);
    stored.await.map_err(not_stored)?;
    if !graph.is_empty() {
        let made = BTreeSet::from_iter(made.into_keys());
        let updated = deps.db.transaction(async |tx| {
            unit_imports::update(tx, task, &payload, &found.reference, &graph, &made).await
        });
        outcome.updated = updated.await.map_err(not_stored)?;
    }
    outcome.created = created.into_iter().map(|(id, candidate)| imported(id, candidate)).collect();
    Ok(json!(outcome))
}

/// `chosen` is in the order of the batch.
async fn store_batch(
    tx: &Tx<'_>,
    batch: &Batch<'_>,
    chosen: &[Candidate],
) -> Result<BTreeMap<WorkspaceId, Shift>, ImportError> {
    let findings = chosen.iter().map(|one| Findings {
        backend: one.backend(),
        variant: one.settings.variant.clone(),
        is_environment_guessed: one.environment_guessed,
    });
    let findings = Vec::from_iter(findings);
    let made = imports::import(tx, batch, &findings).await?;
    let with_state = batch.workspaces.iter().zip(chosen).filter(|(_, one)| one.readiness.needs_state());
    let with_state = Vec::from_iter(with_state.map(|((id, _), _)| *id));
    store::set_declares_state(tx, with_state, true).await?;
    store::set_origins(tx, batch.workspaces.iter().map(|(id, _)| *id).zip(chosen).collect()).await?;
    Ok(made)
}

/// The workspaces to create and their candidates, in the same order. The others are added to `outcome`.
fn validate(
    deps: &Deps,
    task: &ClaimedTask,
    payload: &Payload,
    reference: &str,
    candidates: Vec<Candidate>,
    outcome: &mut ImportOutcome,
) -> (Vec<(WorkspaceId, Settings)>, Vec<Candidate>) {
    let (mut valid, mut chosen) = (Vec::<(WorkspaceId, Settings)>::new(), Vec::<Candidate>::new());
    for mut candidate in candidates {
        if candidate.kind == WorkspaceKind::Helm {
            candidate.cluster_id = candidate.cluster_id.or(payload.cluster_id);
            candidate.warnings.extend(candidate.cluster_id.is_none().then(|| MISSING_CLUSTER.to_owned()));
        }
        let tool_version = candidate.settings.tool_version.clone();
        let (gcp_project_id, azure_subscription_id) =
            (candidate.settings.gcp_project_id.clone(), candidate.settings.azure_subscription_id.clone());
        let entry = ImportEntry {
            gcp_project_id,
            azure_subscription_id,
            tool_version,
            ..ImportEntry::from(&candidate)
        };
        let settings =
            Settings::validate(settings_for(entry, &payload.repo_url, reference), deps.local_repos());
        let reason = match (settings, &candidate.moved_from) {
            _ if candidate.already_imported => format!("already imported as {}", candidate.name),
            (_, None)
                if payload.entries.is_none()
                    && !payload.include_new
                    && let Some(CheckedState {
                        status: StatePresence::Absent,
                        location: Some(at),
                        is_destroyed,
                        ..
                    }) = &candidate.settings.state_check =>
            {
                format!(
                    "{} has {} state in {at}",
                    candidate.name,
                    if *is_destroyed { "an empty" } else { "no" }
                )
            }
            (_, Some(moved)) => moved.to_string(),
            _ if let Err(reason) = crate::formats::programs::check(&candidate.settings.programs) => {
                outcome.failed += 1;
                format!("programs: {reason}")
            }
            (Ok(settings), None) => {
                let new =
                    Existing { variant: candidate.settings.variant.clone(), ..Existing::from(&settings) };
                let id = derived_id(deps, task, &payload.repo_url, &new);
                match valid.iter().position(|(other, _)| *other == id).map(|at| &chosen[at]) {
                    None => {
                        valid.push((id, settings));
                        chosen.push(candidate);
                        continue;
                    }
                    Some(first) if first.settings.atlantis_project != candidate.settings.atlantis_project => {
                        outcome.failed += 1;
                        atlantis::same_as(&first.name)
                    }
                    Some(_) => "listed more than once".into(),
                }
            }
            (Err(wrong), None) => {
                outcome.failed += 1;
                wrong.to_string()
            }
        };
        outcome.skipped.push(skipped_entry(candidate, &reason));
    }
    (valid, chosen)
}

/// Stores and audits the Git triggers. `upstream` is in the order of `created`.
async fn store_settings(
    tx: &Tx<'_>,
    task: &ClaimedTask,
    payload: &Payload,
    created: &[(WorkspaceId, Candidate)],
    upstream: &[Vec<WorkspaceId>],
) -> Result<(), ImportError> {
    let rows =
        created.iter().zip(upstream).map(|((id, Candidate { settings, .. }), upstream)| store::Initial {
            id: *id,
            trigger_paths: &settings.trigger_paths,
            depends_on: upstream,
            programs: &settings.programs,
            pull_request_plans: settings.pull_request_plans,
        });
    let rows = Vec::from_iter(rows);
    let changed = store::set_initial(tx, task.business_unit_id, &rows).await?;
    tasks::service::lock_held(tx, task.lease).await?;
    for row in rows.iter().filter(|row| changed.contains(&row.id)) {
        let (unit, actor) = (Some(task.business_unit_id), payload.actor.clone());
        let entry = Entry::new(unit, actor, Action::WorkspaceUpdate, "workspace", row.id, json!(row));
        audit::service::record(tx, &entry.in_workspace(row.id)).await?;
    }
    Ok(())
}

fn not_stored(error: ImportError) -> FailedAttempt {
    match error {
        ImportError::Db(error) => database(error),
        ImportError::Task(error) => FailedAttempt::Retry(error.to_string()),
    }
}

fn skipped_entry(candidate: Candidate, reason: &str) -> SkippedEntry {
    let project =
        candidate.settings.atlantis_project.map(|name| format!("project {name}: ")).unwrap_or_default();
    SkippedEntry { path: candidate.path, reason: format!("{project}{reason}") }
}

fn imported(id: WorkspaceId, candidate: Candidate) -> ImportedWorkspace {
    ImportedWorkspace {
        id,
        path: candidate.path,
        name: candidate.name,
        environment: candidate.environment,
        environment_guessed: candidate.environment_guessed,
        var_files: candidate.var_files,
        backend: candidate.backend,
        warnings: candidate.warnings,
        settings: candidate.settings,
        readiness: candidate.readiness,
        terraform_workspace: candidate.terraform_workspace.filter(|name| name != "default"),
    }
}

/// The candidates of the repository, or the completed entries if the request has any; the business unit's workspaces; and
/// the dependencies of all Terragrunt units.
async fn discover(
    deps: &Deps,
    task: &ClaimedTask,
    payload: &Payload,
) -> Result<(DiscoveryOutcome, Vec<Known>, unit_edges::Graph), FailedAttempt> {
    let (reference, commit_sha, tree) = read_repository(deps, task, payload).await?;
    let conn = deps.db.conn().await.map_err(database)?;
    let unit = task.business_unit_id;
    let existing = imports::existing(&conn, unit, &payload.repo_url).await.map_err(database)?;
    let kinds = store::kinds_on_branch(&conn, unit, &payload.repo_url, &reference).await.map_err(database)?;
    let supplies = Supplies::load(&conn, unit, &payload.repo_url).await.map_err(database)?;
    let mut locations = store::list_locations(&conn, unit).await.map_err(database)?;
    let mut observed = None;
    if let Some(id) = payload.state_check_id {
        let found =
            store::find_observed(&conn, unit, id, &payload.repo_url, &commit_sha).await.map_err(database)?;
        let why =
            "the state check has expired, or is of another commit or repository; check the states again";
        observed = Some(found.ok_or_else(|| FailedAttempt::Permanent(why.into()))?);
    }
    drop(conn);
    // What an earlier attempt of this task stored must not change the names or the result of this one.
    let existing: Vec<Known> = existing
        .into_iter()
        .filter(|(id, workspace)| *id != derived_id(deps, task, &payload.repo_url, workspace))
        .map(|(id, workspace)| {
            let (kind_on_branch, is_unit) = kinds.get(&id).copied().unzip();
            Known {
                id,
                workspace,
                kind_on_branch,
                is_unit: is_unit == Some(true),
                variables: supplies.environment_of(id),
                locations: locations.remove(&id).unwrap_or_default(),
            }
        })
        .collect();
    let payload = payload.clone();
    // Parsing a large repository takes seconds, in which the runtime must keep serving.
    let parsing = tokio::task::spawn_blocking(move || {
        let (outcome, graph) =
            analysis::run(payload, (reference, commit_sha, tree), (&existing, &supplies), observed.as_ref())?;
        Ok((outcome, existing, graph))
    });
    let parsed = parsing.await.unwrap_or_else(|_| Err("the repository could not be parsed".to_owned()));
    parsed.map_err(FailedAttempt::Permanent)
}

fn repository(deps: &Deps, payload: &Payload) -> Result<RepoUrl, FailedAttempt> {
    RepoUrl::parse(&payload.repo_url, deps.local_repos())
        .map_err(|reason| FailedAttempt::Permanent(format!("repo_url: {reason}")))
}

/// The same in every attempt, so that what an earlier one stored is recognised.
fn derived_id(deps: &Deps, task: &ClaimedTask, repo_url: &str, workspace: &Existing) -> WorkspaceId {
    let Existing { aws_account_id, region, environment, tf_working_dir, .. } = workspace;
    let mut place = vec![aws_account_id.as_str(), region, environment, repo_url, tf_working_dir];
    place.extend(workspace.var_files.iter().map(String::as_str));
    // No var file is empty, so the separator keeps a workspace name from being read as one.
    place.extend(workspace.terraform_workspace.iter().flat_map(|name| ["", name.as_str()]));
    let variant = (!workspace.variant.is_empty()).then(|| json!(workspace.variant).to_string());
    place.extend(variant.as_deref());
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
    let repository = repository(deps, payload)?;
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
    let tree = read_tree(&snapshot, all_code).await.map_err(git)?;
    Ok((snapshot.reference, snapshot.commit_sha, tree))
}

/// Every file that discovery reads.
pub(super) fn all_code(tree: &Tree) -> Vec<String> {
    tree.paths.iter().filter(|path| directories::is_read(path)).cloned().collect()
}

/// Reads the symlinks first, because they decide which other files are needed.
pub(super) async fn read_tree(
    snapshot: &Snapshot<'_>,
    select: impl FnOnce(&Tree) -> Vec<String> + Send,
) -> Result<Tree, GitError> {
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
    for path in select(&tree) {
        match tree.resolve(&path).filter(|target| tree.paths.contains(target)) {
            Some(target) => files.push((path, target)),
            None => {
                tree.contents.insert(path, Err("the symlink does not lead to a file in the repository"));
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
