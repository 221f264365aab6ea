//! Runs that copy an earlier run: promotions and repetitions.

use super::{Origin, checks, create, remote, uploaded, validate};
use crate::Deps;
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::service::records::access::{operation_for, permission_for};
use crate::delivery::runs::service::records::{check_break_glass, variables};
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{NewRun, Run, RunError};
use crate::formats::ids::RunId;
use crate::formats::notices::{Notice, VARIABLES_NOT_PROMOTED};
use crate::formats::protocol::RunCommand;
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::Tx;
use crate::platform::grants::{self, Operation};

/// Asks for a run that takes a change to another workspace: at the commit of the run that proved it, or else at the newest
/// one of its branch.
pub(crate) async fn trigger_proven(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: &NewRun,
    proven: Option<&Run>,
) -> Result<Run, RunError> {
    ctx.require(permission_for(new.command))?;
    validate(new)?;
    let commit = proven.and_then(|run| run.commit_sha.as_deref());
    let origin = Origin { from: proven.map(|run| run.id), commit, ..Origin::new(Source::Promotion) };
    let run = create(tx, deps, ctx, new, &origin).await?;
    let Some(proven) = proven else { return Ok(run) };
    let names = variables::one_off_names(variables::pinned_variables(tx, proven.id).await?);
    if !names.is_empty() {
        let summary = format!(
            "The source was applied with one-off variables that this run lacks: {}",
            names.join(", ")
        );
        store::notices::add(tx, run.id, &[Notice::warning(VARIABLES_NOT_PROMOTED, summary)]).await?;
    }
    Ok(run)
}

/// Turns a finished plan-only run into a run that can be applied: the same commit and variables, planned again on
/// the current state. Whoever promotes it decides about `allow_destroy`, because a plan needs fewer rights.
#[plumbline_macros::boxed]
pub async fn promote(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    allow_destroy: bool,
) -> Result<Run, RunError> {
    let from = store::lock(tx, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    grants::service::require::<RunError>(tx, ctx, from.run.workspace_id, Operation::Apply).await?;
    checks::check_promotable(&from.run)?;
    let new = NewRun {
        command: RunCommand::Apply,
        auto_approve_if_no_changes: false,
        auto_approve_skip_apply: false,
        allow_destroy,
        ..as_asked(tx, deps, &from).await?
    };
    let commit = from.run.commit_sha.as_deref();
    let origin = Origin { from: Some(id), commit, ..Origin::new(Source::Promotion) };
    create(tx, deps, ctx, &new, &origin).await
}

/// Plans an ended run's command, branch, variables and options again on the current state, at the same commit or at the
/// newest. `break_glass` is the reason for an emergency override, and `allow_destroy` allows deletions.
#[plumbline_macros::boxed]
pub async fn repeat(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    at_same_commit: bool,
    break_glass: Option<String>,
    allow_destroy: bool,
) -> Result<Run, RunError> {
    let from = store::lock(tx, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    let workspace = from.run.workspace_id;
    grants::service::require::<RunError>(tx, ctx, workspace, operation_for(from.run.command)).await?;
    if break_glass.is_some() {
        ctx.require(Permission::BreakGlass)?;
    }
    check_break_glass(break_glass.as_deref())?;
    checks::check_repeatable(&from.run)?;
    let mut new = NewRun { break_glass, ..as_asked(tx, deps, &from).await? };
    new.allow_destroy |= allow_destroy;
    if new.auto_approve_if_no_changes {
        new.auto_approve_if_no_changes =
            grants::service::allows(tx, ctx, workspace, Operation::Approve).await?;
    }
    let commit = from.run.commit_sha.as_deref().filter(|_| at_same_commit);
    if at_same_commit && commit.is_none() && from.upload_id.is_none() {
        let reason = "the original run ended before it resolved a commit".into();
        return Err(RunError::Invalid { field: "at_same_commit".into(), reason });
    }
    let origin = Origin { from: Some(id), commit, ..Origin::new(Source::Repetition) };
    create(tx, deps, ctx, &new, &origin).await
}

/// What a person would send to get the same run again.
async fn as_asked(tx: &Tx<'_>, deps: &Deps, from: &StoredRun) -> Result<NewRun, RunError> {
    checks::check_reusable(tx, &from.run).await?;
    remote::check_reusable(from)?;
    Ok(NewRun {
        workspace_id: from.run.workspace_id,
        command: from.run.command,
        branch: from.upload_id.is_none().then(|| from.run.branch.clone()),
        message: from.run.message.clone(),
        variables: variables::all_own(tx, deps, &from.run).await?,
        auto_approve_if_no_changes: from.run.auto_approve_if_no_changes,
        auto_approve_skip_apply: from.run.auto_approve_skip_apply,
        allow_destroy: from.run.allow_destroy,
        // An emergency is one run's.
        break_glass: None,
        options: from.run.options.clone(),
        selection: from.run.selection.clone(),
        upload: uploaded::reused(from),
        is_bulk: false,
    })
}
