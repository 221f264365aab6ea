//! The one run per workspace that follows the tip of its branch. The caller has locked the workspaces.

use super::tracked::{self, Tracked};
use super::{ApplyMode, dependencies};
use crate::delivery::runs::batches::{Batch, GitRun};
use crate::delivery::runs::origin::Source;
use crate::formats::ids::WorkspaceId;
use crate::formats::protocol::RunCommand;
use crate::platform::access::Actor;
use crate::platform::db::{DbError, Tx};

/// A run of the tip that the last sync handled.
pub(crate) struct Wanted<'a> {
    pub(crate) workspace: &'a Tracked,
    pub(crate) source: Source,
    pub(crate) message: String,
    pub(crate) authors: Vec<String>,
    pub(crate) allow_destroy: bool,
}

/// Creates the runs, each in place of its workspace's previous one. Skips workspaces that are not opted in or are orphaned.
pub(crate) async fn queue(tx: &Tx<'_>, batch: &mut Batch, wanted: Vec<Wanted<'_>>) -> Result<(), DbError> {
    queue_as(tx, batch, &Actor::System, wanted).await
}

/// [`queue`] at a user's request.
pub(crate) async fn queue_as(
    tx: &Tx<'_>,
    batch: &mut Batch,
    actor: &Actor,
    wanted: Vec<Wanted<'_>>,
) -> Result<(), DbError> {
    let run = |wanted: Wanted<'_>| {
        let workspace = wanted.workspace;
        let has_code = workspace.fingerprint.as_ref().is_some_and(|fingerprint| !fingerprint.is_empty());
        let applies = workspace.apply_mode != ApplyMode::PlanOnly;
        Some(GitRun {
            commit_sha: workspace.tip.clone().filter(|_| workspace.is_opted_in && has_code)?,
            id: batch.ids.mint(),
            workspace_id: workspace.id,
            command: if applies { RunCommand::Apply } else { RunCommand::Plan },
            source: wanted.source,
            branch: workspace.branch.clone(),
            message: wanted.message,
            allow_destroy: wanted.allow_destroy,
            plans_destroy: false,
            options: Default::default(),
            relocation: None,
            authors: wanted.authors,
            hold_reason: dependencies::initial_hold(workspace).filter(|_| applies),
            replaces: workspace.push_run_id,
            merge: None,
        })
    };
    let runs: Vec<GitRun> = wanted.into_iter().filter_map(run).collect();
    if runs.is_empty() {
        return Ok(());
    }
    let older = runs.iter().filter_map(|run| run.replaces).collect();
    batch.supersede(tx, older, "a newer run follows the branch").await?;
    batch.create(tx, actor, &runs).await?;
    tracked::set_push_runs(tx, runs.iter().map(|run| (run.workspace_id, Some(run.id))).collect()).await?;
    dependencies::refresh_new(tx, batch, &runs).await
}

/// Ends the runs of workspaces whose directory is gone.
pub(crate) async fn withdraw(tx: &Tx<'_>, batch: &mut Batch, workspaces: &[&Tracked]) -> Result<(), DbError> {
    if workspaces.is_empty() {
        return Ok(());
    }
    let runs = workspaces.iter().filter_map(|one| one.push_run_id).collect();
    batch.supersede(tx, runs, "the working directory was removed from the branch").await?;
    tracked::set_push_runs(tx, workspaces.iter().map(|one| (one.id, None)).collect()).await
}

/// Ends the merged or closed removals of workspaces that are in use again, so that no earlier choice destroys them.
pub(crate) async fn withdraw_removals(
    tx: &Tx<'_>,
    batch: &mut Batch,
    ids: Vec<WorkspaceId>,
) -> Result<(), DbError> {
    if ids.is_empty() {
        return Ok(());
    }
    let (pulls, destroys): (Vec<_>, Vec<_>) = tracked::settle_removals(tx, ids).await?.into_iter().unzip();
    batch.report(pulls);
    batch
        .supersede_unless_begun(tx, destroys.into_iter().flatten().collect(), "the stack is in use again")
        .await
        .map(drop)
}
