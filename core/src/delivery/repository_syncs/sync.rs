//! The second half of a repository sync, in the worker: starts the runs that an observation calls for.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::{Value, json};

use super::observation::{Branches, Observation};
use crate::Deps;
use crate::delivery::pull_requests::{merge, polling, requests};
use crate::delivery::repositories::deliveries::{self, Subject};
use crate::delivery::repositories::moves::Displacement;
use crate::delivery::repositories::push_runs::{self, Wanted};
use crate::delivery::repositories::store::{self, Progress, Stored};
use crate::delivery::repositories::tracked::{self, Tracked};
use crate::delivery::repositories::{DeliveryVerdict, RepositoryError, moves};
use crate::delivery::runs::bases;
use crate::delivery::runs::batches::Batch;
use crate::delivery::runs::origin::Source;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{BusinessUnitId, RepositoryId, WorkspaceId};
use crate::platform::access::Actor;
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::{DbError, Tx};
use crate::platform::tasks::{self, ClaimedTask, FinishedOutcome};
use crate::targets::workspaces::PathStatus;

/// Applies the result of [`super::observation::observe`] and finishes the task, in one transaction.
#[plumbline_macros::boxed]
pub async fn complete(deps: &Deps, task: &ClaimedTask, observed: Value) -> Result<(), RepositoryError> {
    let observed: Observation =
        serde_json::from_value(observed).map_err(|error| DbError::Row(error.to_string()))?;
    let (unit, id) = (task.business_unit_id, RepositoryId(task.subject_id));
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let mut stored =
        store::lock(&tx, Some(unit), id).await?.ok_or(RepositoryError::NotFound("repository"))?;
    if stored.sync_version != observed.sync_version {
        // The other sync may have seen a newer tip.
        tasks::service::park(&tx, task.lease, Duration::ZERO).await?;
        return Ok(tx.commit().await?);
    }
    let refused_move = match &observed.moved {
        Some(moved) => match moves::follow(&tx, &stored.shown, moved).await? {
            Ok(entry) => {
                // Everything is read again at the new URL.
                tasks::service::park(&tx, task.lease, Duration::ZERO).await?;
                audit::service::record(&tx, &entry).await?;
                return Ok(tx.commit().await?);
            }
            Err(why) => Some(why),
        },
        None => None,
    };
    let (git, forge) = (observed.git.as_ref(), &observed.forge);
    stored.displacement = match refused_move {
        Some(_) => Some(Displacement::Moved),
        None => observed.is_replaced.then_some(Displacement::Replaced),
    };
    let error = refused_move.or_else(|| error_of(&observed));
    let mut batch = Batch::new(deps.ids, unit);
    let synced_tips =
        stored.branches.iter().map(|(name, seen)| (name.clone(), seen.commit.clone())).collect();
    note(&tx, &mut batch, &mut stored, &observed, error.as_deref()).await?;
    match git {
        Ok(git) => follow(&tx, &mut batch, &stored.shown, &observed, git, &synced_tips).await?,
        Err(why) => {
            let failed = (DeliveryVerdict::Failed, why.as_str());
            deliveries::resolve(&tx, id, observed.started_at, Subject::Repository(&[]), failed).await?;
        }
    }
    let result = json!({
        "runs_started": batch.created(), "error": error, "webhook_error": forge.webhook_error,
        "show_diffs": stored.shown.show_diffs, "is_private": forge.is_private,
    });
    tasks::service::finish(&tx, task.lease, FinishedOutcome::Done, None, Some(&result)).await?;
    batch.finish(&tx).await?;
    tx.commit().await?;
    // Outside the transaction, whose row locks are ordered. The task has finished, so a failure cannot fail it.
    for branch in git.into_iter().flat_map(|git| git.read.values()) {
        if let Err(error) = tracked::note_inputs(&conn, &branch.seen, &branch.fingerprints).await {
            tracing::warn!(%error, "failed to record the inputs of workspaces for their drift verdicts");
        }
    }
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}

fn error_of(observed: &Observation) -> Option<String> {
    let git = observed.git.as_ref();
    let failures = git.into_iter().flat_map(|git| git.failed.values());
    let listing = observed.forge.listing.as_ref().and_then(|listing| listing.as_ref().err());
    let errors = Vec::from_iter(git.err().into_iter().chain(failures).chain(listing).cloned());
    (!errors.is_empty()).then(|| errors.join("; "))
}

/// Stores what was seen on the repository, and queues the syncs of updated pull requests.
async fn note(
    tx: &Tx<'_>,
    batch: &mut Batch,
    stored: &mut Stored,
    observed: &Observation,
    error: Option<&str>,
) -> Result<(), DbError> {
    let (git, forge) = (observed.git.as_ref().ok(), &observed.forge);
    let listed = forge.listing.as_ref().and_then(|listing| listing.as_ref().ok());
    if let Some(listed) = listed {
        stored.pull_requests_since = Some(polling::note_listing(tx, batch, stored, listed).await?);
        stored.pull_requests_etag.clone_from(&forge.etag);
    } else if forge.is_held {
        // Failed syncs and reports of pull requests are still retried.
        polling::note_listing(tx, batch, stored, &[]).await?;
    }
    if let Some(is_private) = forge.is_private.filter(|_| stored.awaits_visibility) {
        store::default_diffs(tx, stored.shown.id, is_private).await?;
        stored.shown.show_diffs = is_private;
    }
    stored.forge_id = stored.forge_id.or(observed.forge_id);
    let progress = Progress {
        started_at: observed.started_at,
        has_read_git: git.is_some(),
        has_listed_pulls: listed.is_some_and(|listed| !listed.is_empty()),
        new_tips: git.map(|git| git.new_tips(stored)).unwrap_or_default(),
        failed_branches: git.into_iter().flat_map(|git| git.failed.keys()).map(String::as_str).collect(),
        error,
    };
    let read = git.into_iter().flat_map(|git| &git.read);
    stored.branches.extend(read.map(|(name, branch)| (name.clone(), branch.seen.clone())));
    store::synced(tx, stored, &progress).await
}

async fn follow(
    tx: &Tx<'_>,
    batch: &mut Batch,
    repository: &crate::delivery::repositories::Repository,
    observed: &Observation,
    git: &Branches,
    synced_tips: &BTreeMap<String, String>,
) -> Result<(), DbError> {
    let id = repository.id;
    let landed = observed.merged.iter().filter(|(_, base)| !git.failed.contains_key(base)).map(|(id, _)| *id);
    let landed = merge::mark(tx, batch, repository, landed.collect(), &git.queued).await?;
    let mut ids = merge::workspaces_of(tx, &landed).await?;
    if !git.read.is_empty() {
        let all = tracked::of_repository(tx, id).await?;
        ids.extend(all.iter().filter(|one| updated(one, id, git).is_some()).map(|one| one.id));
    }
    ids.extend(git.read.values().flat_map(|branch| branch.workflows.keys()));
    let before = tracked::lock(tx, ids).await?;
    let after: Vec<Option<Tracked>> = before.iter().map(|one| updated(one, id, git)).collect();
    if after.iter().any(Option::is_some) {
        tracked::set_seen(tx, &Vec::from_iter(after.iter().flatten())).await?;
    }
    push_runs::withdraw_removals(tx, batch, restored(&before, &after)).await?;
    // The first sync after opting in only records the fingerprint.
    let changed = before.iter().zip(&after).filter_map(|(before, after)| {
        after.as_ref().filter(|after| {
            before.fingerprint.is_some()
                && after.fingerprint.is_some()
                && after.fingerprint != before.fingerprint
        })
    });
    bases::supersede_outdated(tx, batch, changed.clone().map(|one| (one.id, one.tip.clone())).collect())
        .await?;
    let (removed, changed): (Vec<_>, Vec<_>) =
        changed.partition(|one| one.path_status != PathStatus::Ok.as_str());
    push_runs::withdraw(tx, batch, &removed).await?;

    let mut authors = BTreeMap::new();
    for (name, branch) in &git.read {
        let synced_tip = synced_tips.get(name).map(String::as_str);
        let mut commits = deliveries::pushed(tx, id, name, synced_tip, observed.started_at).await?;
        commits.push(branch.seen.commit.clone());
        authors.insert(name, Vec::from_iter(commits.iter().map(|commit| format!("commit/{commit}"))));
    }
    let wanted = changed.iter().map(|&workspace| Wanted {
        workspace,
        source: Source::Push,
        message: format!("push to {}", workspace.branch),
        authors: authors.get(&workspace.branch).cloned().unwrap_or_default(),
        allow_destroy: false,
    });
    push_runs::queue(tx, batch, Vec::from_iter(wanted)).await?;
    merge::bind(tx, batch, repository.business_unit_id, &landed, &before).await?;
    follow_workflows(tx, batch, repository.business_unit_id, git).await?;
    if !git.read.is_empty() {
        requests::sync_outdated(tx, batch.ids, (repository.business_unit_id, id)).await?;
    }

    for name in git.read.keys() {
        let count = |all: &[&Tracked]| all.iter().filter(|one| one.branch == *name).count();
        let (verdict, reason) = match (count(&changed), count(&removed)) {
            (0, 0) => {
                (DeliveryVerdict::NoRun, "no input of a workspace that runs from Git has changed".into())
            }
            (0, _) => {
                (DeliveryVerdict::NoRun, "a working directory was removed; its workspace is orphaned".into())
            }
            (1, _) => (DeliveryVerdict::Started, "started 1 run".into()),
            (runs, _) => (DeliveryVerdict::Started, format!("started {runs} runs")),
        };
        deliveries::resolve(tx, id, observed.started_at, Subject::Branch(name), (verdict, &reason)).await?;
    }
    let unmoved = (DeliveryVerdict::NoRun, "an earlier sync has already handled the tip of the branch");
    for (name, why) in &git.failed {
        deliveries::resolve(
            tx,
            id,
            observed.started_at,
            Subject::Branch(name),
            (DeliveryVerdict::Failed, why),
        )
        .await?;
    }
    let failed = Vec::from_iter(git.failed.keys().map(String::as_str));
    deliveries::resolve(tx, id, observed.started_at, Subject::Repository(&failed), unmoved).await
}

/// Stores the Atlantis workflows that a push has changed, so that their values outlast the project's entry.
async fn follow_workflows(
    tx: &Tx<'_>,
    batch: &mut Batch,
    unit: BusinessUnitId,
    git: &Branches,
) -> Result<(), DbError> {
    for (&id, workflow) in git.read.values().flat_map(|branch| &branch.workflows) {
        if tracked::set_workflow(tx, id, workflow).await? {
            let details = json!({ "atlantis_workflow": workflow.link.workflow });
            let entry =
                Entry::new(Some(unit), Actor::System, Action::WorkspaceUpdate, "workspace", id, details);
            batch.record(entry.in_workspace(id));
        }
    }
    Ok(())
}

/// The workspace with its new fingerprint and path status, if either differs.
fn updated(workspace: &Tracked, repository: RepositoryId, git: &Branches) -> Option<Tracked> {
    let read = git.read.get(&workspace.branch).filter(|_| workspace.repository_id == Some(repository))?;
    let seen: Option<Sha256Digest> = *read.fingerprints.get(&workspace.id)?;
    let path_status = if seen.is_some() { PathStatus::Ok } else { PathStatus::Orphaned }.as_str();
    let fingerprint = workspace.is_opted_in.then(|| seen.map_or_else(Vec::new, |digest| digest.0.to_vec()));
    (fingerprint != workspace.fingerprint || path_status != workspace.path_status).then(|| Tracked {
        fingerprint,
        path_status: path_status.into(),
        ..workspace.clone()
    })
}

/// The workspaces whose missing directory is back.
fn restored(before: &[Tracked], after: &[Option<Tracked>]) -> Vec<WorkspaceId> {
    let orphaned =
        before.iter().zip(after).filter(|(old, _)| old.path_status == PathStatus::Orphaned.as_str());
    orphaned
        .flat_map(|(_, new)| new)
        .filter(|new| new.path_status == PathStatus::Ok.as_str())
        .map(|new| new.id)
        .collect()
}
