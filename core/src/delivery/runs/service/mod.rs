//! Use cases of people: trigger, look, cancel, promote.

mod access;
mod actions;
pub mod approvals;
pub mod artifacts;
pub(crate) mod automatic;
mod automatic_facts;
pub mod baselines;
pub(crate) mod bases;
pub(crate) mod batches;
pub(crate) mod carry_over;
mod caveats;
pub mod chart_logins;
mod checks;
pub mod comments;
pub mod costs;
mod doubts;
pub mod downloads;
mod drift;
pub(super) mod effects;
pub(super) mod ending;
pub(crate) mod executor_stops;
#[doc(hidden)]
pub mod external;
pub(crate) mod followers;
pub mod gates;
mod helm_applies;
pub mod locks;
pub mod logs;
pub mod module_credentials;
#[doc(hidden)]
pub mod notices;
pub(crate) mod ordered;
pub mod plans;
pub(crate) mod policy_facts;
mod policy_pins;
pub(super) mod reading;
#[doc(hidden)]
pub mod releases;
#[doc(hidden)]
pub mod remote;
pub(crate) mod repairs;
pub mod reports;
pub mod retention;
mod revisions;
mod saved_plans;
pub mod scan_results;
pub mod scheduled;
#[doc(hidden)]
pub mod search;
#[doc(hidden)]
pub mod secrets;
pub mod steps;
pub mod sweeps;
pub mod touched;
#[doc(hidden)]
pub mod uploaded;
pub mod variables;
pub mod views;

use std::time::Duration;

use serde_json::{Value, json};

#[doc(hidden)]
pub use self::access::operation_for;
pub(crate) use self::checks::check_releasable;
use self::ending::Ending;
use super::store::insertion::{self, InsertRun};
use super::store::{self, StoredRun};
use super::{EndReason, NewRun, Run, RunError, RunFilter, RunSearch, RunStatus, Step, Waiting, rules};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, RunId, SourceUploadId, UserId, WorkspaceId};
use crate::formats::protocol::RunCommand;
use crate::platform::access::{Actor, Ctx, Permission, Scope, TraceParent};
use crate::platform::audit::{self, Action};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::grants::{self, Operation};
use crate::platform::page::{Page, PageRequest};
use crate::platform::tasks::{self, FinishedOutcome, Lease, TaskError, TaskKind};
use crate::targets::workspaces::backends::Backend;
use crate::targets::workspaces::{self, Workspace};

/// Asks for a run: run, steps, task and audit entry in the caller's transaction. A run that can change its workspace
/// waits while another holds it or a person has locked it. Wake the worker after the commit.
#[plumbline_macros::boxed]
pub async fn trigger(tx: &Tx<'_>, deps: &Deps, ctx: &Ctx, new: &NewRun) -> Result<Run, RunError> {
    authorize_trigger(tx, ctx, new).await?;
    validate(new)?;
    let origin = Origin { source: "user", from: None, commit: None, upload: None };
    create(tx, deps, ctx, new, &origin, Vec::new()).await
}

async fn authorize_trigger(tx: &Tx<'_>, ctx: &Ctx, new: &NewRun) -> Result<(), RunError> {
    grants::service::require::<RunError>(tx, ctx, new.workspace_id, operation_for(new.command)).await?;
    if new.command.mutates() && new.auto_approve_if_no_changes {
        // This approves in advance, and lets the run's code reach the apply phase without a review.
        grants::service::require::<RunError>(tx, ctx, new.workspace_id, Operation::Approve).await?;
    }
    if new.break_glass.is_some() {
        ctx.require(Permission::BreakGlass)?;
    }
    Ok(())
}

/// Asks for a run that takes a change to another workspace: at the commit of the run that proved it, or else at the newest
/// one of its branch.
pub async fn trigger_proven(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: &NewRun,
    proven: Option<&Run>,
) -> Result<Run, RunError> {
    ctx.require(permission_for(new.command))?;
    validate(new)?;
    let commit = proven.and_then(|run| run.commit_sha.as_deref());
    let origin = Origin { source: "promotion", from: proven.map(|run| run.id), commit, upload: None };
    create(tx, deps, ctx, new, &origin, Vec::new()).await
}

/// Turns a finished plan-only run into a run that can be applied: the same commit and variables, planned again on
/// the current state.
#[plumbline_macros::boxed]
pub async fn promote(tx: &Tx<'_>, deps: &Deps, ctx: &Ctx, id: RunId) -> Result<Run, RunError> {
    let from = store::lock(tx, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    grants::service::require::<RunError>(tx, ctx, from.run.workspace_id, Operation::Apply).await?;
    checks::check_promotable(&from.run)?;
    let new = NewRun {
        command: RunCommand::Apply,
        auto_approve_if_no_changes: false,
        auto_approve_skip_apply: false,
        allow_destroy: false,
        ..as_asked(tx, deps, &from).await?
    };
    let commit = from.run.commit_sha.as_deref();
    let origin = Origin { source: "promotion", from: Some(id), commit, upload: uploaded::reused(&from) };
    create(tx, deps, ctx, &new, &origin, input_author(&from.run, &new)).await
}

/// Asks for the same once more: an ended run's command, branch, variables and options, planned anew on today's state. At the
/// commit that it was at, or at the newest one.
#[plumbline_macros::boxed]
pub async fn repeat(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    at_same_commit: bool,
) -> Result<Run, RunError> {
    repeat_with(tx, deps, ctx, id, at_same_commit, None).await
}

/// [`repeat`], with an emergency override if `break_glass` gives a reason.
#[doc(hidden)]
#[plumbline_macros::boxed]
pub async fn repeat_with(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    at_same_commit: bool,
    break_glass: Option<String>,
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
    if new.auto_approve_if_no_changes {
        new.auto_approve_if_no_changes =
            grants::service::allows(tx, ctx, workspace, Operation::Approve).await?;
    }
    let commit = from.run.commit_sha.as_deref().filter(|_| at_same_commit);
    if at_same_commit && commit.is_none() && from.upload_id.is_none() {
        let reason = "the original run ended before it resolved a commit".into();
        return Err(RunError::Invalid { field: "at_same_commit".into(), reason });
    }
    let origin = Origin { source: "repetition", from: Some(id), commit, upload: uploaded::reused(&from) };
    create(tx, deps, ctx, &new, &origin, input_author(&from.run, &new)).await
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
        allow_destroy: from.allow_destroy,
        // An emergency is one run's.
        break_glass: None,
        options: from.run.options.clone(),
    })
}

/// Where a run comes from.
struct Origin<'a> {
    source: &'a str,
    from: Option<RunId>,
    commit: Option<&'a str>,
    /// Replaces the branch and the commit.
    upload: Option<SourceUploadId>,
}

/// Who asks for a run.
struct Asker {
    /// The run's id.
    run_id: RunId,
    actor: Actor,
    traceparent: Option<TraceParent>,
    /// What the audit log says beyond the run.
    details: Value,
    /// See the column `runs.authors`.
    authors: Vec<String>,
}

/// Names the user on whose behalf the system starts a run, for `not_author` rules.
fn author(user: Option<UserId>) -> Vec<String> {
    vec![user.map_or_else(|| "unknown".to_owned(), |user| format!("user/{user}"))]
}

/// The user who chose the one-off variables or options that `new` takes from `from`. Later copies inherit the author.
fn input_author(from: &Run, new: &NewRun) -> Vec<String> {
    let has_inputs = !new.variables.is_empty() || new.options != super::RunOptions::default();
    let has_chosen = has_inputs && from.trigger_source == "user" && from.triggered_by.is_some();
    if has_chosen { author(from.triggered_by) } else { Vec::new() }
}

async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: &NewRun,
    origin: &Origin<'_>,
    mut authors: Vec<String>,
) -> Result<Run, RunError> {
    // The workspace's row lock serialises this with the end of the run that holds it: no wake-up is lost.
    let workspace = workspaces::service::lock(tx, ctx.scope, new.workspace_id)
        .await?
        .ok_or(RunError::NotFound("workspace"))?;
    business_units::service::require_in_use::<RunError>(tx, ctx, workspace.business_unit_id).await?;
    if let Some(upload) = origin.upload {
        authors.extend(uploaded::admit(tx, ctx, &workspace, upload, new.command).await?);
    }
    let asker = Asker {
        run_id: deps.ids.mint(),
        actor: ctx.actor.clone(),
        traceparent: ctx.traceparent.clone(),
        details: json!({}),
        authors,
    };
    create_in(tx, deps, &workspace, asker, new, origin).await
}

/// Asks for a run of a workspace that the caller has locked, in a unit that is in use.
async fn create_in(
    tx: &Tx<'_>,
    deps: &Deps,
    workspace: &Workspace,
    asker: Asker,
    new: &NewRun,
    origin: &Origin<'_>,
) -> Result<Run, RunError> {
    insert_run(tx, deps, workspace, asker, new, origin, false).await
}

/// [`create_in`]. A saved plan neither waits for its workspace nor takes it.
async fn insert_run(
    tx: &Tx<'_>,
    deps: &Deps,
    workspace: &Workspace,
    asker: Asker,
    new: &NewRun,
    origin: &Origin<'_>,
    is_saved: bool,
) -> Result<Run, RunError> {
    let mutates = new.command.mutates() && !is_saved;
    let admitted = if is_saved { RunCommand::Plan } else { new.command };
    let waiting = checks::admit(tx, deps, workspace, admitted).await?;
    let unit = workspace.business_unit_id;
    crate::targets::variables::effective::measure(tx, unit, workspace.id, &new.variables).await?;
    let id = asker.run_id;
    let sealed = variables::seal_own(deps, id, &new.variables)?;
    let revisions::Code { branch, commit, upload } = revisions::choose(tx, workspace, new, origin).await?;
    // Uploaded code never reaches the apply phase without an approval.
    let skips_apply = new.auto_approve_skip_apply || upload.is_some();
    let insert = InsertRun {
        id,
        unit,
        workspace_id: workspace.id,
        kind: workspace.kind,
        command: new.command,
        waiting,
        branch: &branch,
        message: new.message.as_deref(),
        variables_sealed: sealed.as_deref(),
        auto_approve_if_no_changes: mutates && new.auto_approve_if_no_changes,
        auto_approve_skip_apply: mutates && new.auto_approve_if_no_changes && skips_apply,
        allow_destroy: new.allow_destroy,
        triggered_by: asker.actor.user_id(),
        triggered_by_key: if let Actor::Key { id: key, .. } = &asker.actor { Some(*key) } else { None },
        trigger_source: origin.source,
        promoted_from: origin.from,
        traceparent: asker.traceparent.as_ref().map(TraceParent::as_str),
        break_glass: new.break_glass.as_deref(),
        options: &new.options,
        commit: commit.as_deref(),
        upload,
        authors: asker.authors,
    };
    insertion::insert(tx, &insert).await?;
    if mutates && !waiting {
        workspaces::service::set_active_run(tx, workspace.id, Some(id)).await?;
    }
    if !waiting {
        let mut task = ending::task(TaskKind::RunPlan, unit, id, asker.traceparent);
        if origin.source == scheduled::DRIFT_SOURCE {
            task.priority = tasks::background::PRIORITY;
        }
        tasks::service::enqueue(tx, deps.ids, &task).await?;
    }
    let StoredRun { run, upload_sha256, .. } =
        store::find(tx, None, id).await?.ok_or(RunError::NotFound("run"))?;
    if let Some(reason) = &new.break_glass {
        approvals::record_break_glass(tx, &run, asker.actor.clone(), reason).await?;
    }
    let mut details = asker.details;
    details["command"] = json!(run.command);
    details["branch"] = json!(run.branch);
    if let Some(sha256) = upload_sha256 {
        details["upload_id"] = json!(upload);
        details["upload_sha256"] = json!(sha256);
    }
    details["waiting"] = json!(waiting);
    details["source"] = json!(origin.source);
    audit::service::record(tx, &ending::entry(&run, asker.actor, Action::RunTrigger, details)).await?;
    Ok(run)
}

fn validate(new: &NewRun) -> Result<(), RunError> {
    let invalid =
        |field: &str, reason: &str| Err(RunError::Invalid { field: field.into(), reason: reason.into() });
    if let Some(branch) = &new.branch {
        workspaces::check_branch(branch)
            .map_err(|reason| RunError::Invalid { field: "branch".into(), reason: reason.to_string() })?;
    }
    check_words("message", new.message.as_deref())?;
    check_break_glass(new.break_glass.as_deref())?;
    if new.auto_approve_skip_apply && !new.auto_approve_if_no_changes {
        return invalid("auto_approve_skip_apply", "requires auto_approve_if_no_changes");
    }
    new.options
        .check(new.command)
        .map_err(|(field, reason)| RunError::Invalid { field: field.into(), reason: reason.into() })?;
    variables::check_own(&new.variables)
}

/// An emergency has a reason that others can read later.
fn check_break_glass(reason: Option<&str>) -> Result<(), RunError> {
    match reason {
        Some(reason) if reason.trim().is_empty() => {
            Err(RunError::Invalid { field: "break_glass".into(), reason: "must give a reason".into() })
        }
        reason => check_words("break_glass", reason),
    }
}

/// Refuses a person's words that are too long to be kept.
fn check_words(field: &str, words: Option<&str>) -> Result<(), RunError> {
    rules::fits_history(words)
        .map_err(|reason| RunError::Invalid { field: field.into(), reason: reason.into() })
}

/// What triggering a run of the command takes, and cancelling one.
pub fn permission_for(command: RunCommand) -> Permission {
    operation_for(command).permission()
}

/// One run.
pub async fn get(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<Run, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    Ok(get_with_hold(&conn, ctx, id).await?.run)
}

/// Reads a run, and shows a pause, a freeze or an executor that has not started as the reason it waits.
async fn get_with_hold(query: &impl Query, ctx: &Ctx, id: RunId) -> Result<StoredRun, RunError> {
    let mut stored = store::find(query, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    let run = &mut stored.run;
    if run.waiting.is_none() && run.completed_at.is_none() && run.status != RunStatus::AwaitingApproval {
        // Clients poll this while they follow a run, so both statements share one round trip.
        let (held, delayed) = futures::try_join!(
            tasks::holds::find_reason(query, id.0),
            executor_stops::find_delay(query, id)
        )?;
        run.waiting = held.or(delayed).map(|reason| Waiting { position: 0, reason, blocking_run_id: None });
    }
    Ok(stored)
}

/// Those of the runs that exist, in no order.
pub(crate) async fn find_all(query: &impl Query, ids: Vec<RunId>) -> Result<Vec<Run>, DbError> {
    store::find_all(query, ids).await
}

/// The workspace of a run of the unit.
pub async fn find_workspace_of(
    query: &impl Query,
    unit: BusinessUnitId,
    id: RunId,
) -> Result<Option<WorkspaceId>, DbError> {
    Ok(store::find(query, Some(unit), id).await?.map(|run| run.run.workspace_id))
}

/// The branch of a run of the unit. For a pull request it is the head's ref: its code is not on the target branch.
pub async fn find_branch(
    query: &impl Query,
    unit: BusinessUnitId,
    id: RunId,
) -> Result<Option<String>, DbError> {
    Ok(store::find(query, Some(unit), id).await?.map(|run| run.head_ref.unwrap_or(run.run.branch)))
}

/// The executor profile that a run pinned. `None` is the default profile.
pub(crate) async fn find_executor_profile(query: &impl Query, id: RunId) -> Result<Option<String>, DbError> {
    store::find_executor_profile(query, id).await
}

/// The backend settings that a run pinned, and whether it is a drift repair.
pub(crate) async fn find_extras(query: &impl Query, id: RunId) -> Result<(Backend, bool), DbError> {
    let extras = |stored: StoredRun| (stored.backend, automatic::is_repair(&stored.run));
    Ok(store::find(query, None, id).await?.map(extras).unwrap_or_default())
}

/// The newest run that brought a workspace to a commit as a whole.
pub async fn find_last_applied(query: &impl Query, workspace: WorkspaceId) -> Result<Option<Run>, DbError> {
    Ok(store::find_last_applied(query, workspace).await?.map(|found| found.run))
}

/// The same for a task that may be about no run.
pub async fn find_workspace_of_task(
    query: &impl Query,
    unit: BusinessUnitId,
    run: Option<RunId>,
) -> Result<Option<WorkspaceId>, DbError> {
    match run {
        Some(run) => find_workspace_of(query, unit, run).await,
        None => Ok(None),
    }
}

/// Runs, newest first.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    filter: &RunFilter,
    page: PageRequest,
) -> Result<Page<Run>, RunError> {
    search(deps, ctx, &RunSearch { filter: filter.clone(), ..RunSearch::default() }, page).await
}

/// [`list`] with more filters.
pub async fn search(
    deps: &Deps,
    ctx: &Ctx,
    wanted: &RunSearch,
    page: PageRequest,
) -> Result<Page<Run>, RunError> {
    search::list(deps, ctx, &search::RunQuery { search: wanted.clone(), ..Default::default() }, page).await
}

/// The steps of a run, in order.
pub async fn steps(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<Vec<Step>, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    store::find(&conn, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    Ok(store::steps::steps(&conn, id).await?)
}

/// Stops a run. Before its apply has begun it is over at once; a begun apply is asked to stop and ends as failed,
/// with the reason `cancelled`, when Terraform has put down what it holds.
#[plumbline_macros::boxed]
pub async fn cancel(deps: &Deps, ctx: &Ctx, id: RunId, reason: Option<&str>) -> Result<Run, RunError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    cancel_by(&tx, deps, ctx, id, reason).await?;
    tx.commit().await?;
    // Given back before the next one is taken: a function has one connection.
    drop(conn);
    deps.waker.wake(Duration::ZERO).await;
    get(deps, ctx, id).await
}

/// [`cancel`] in the caller's transaction.
pub(crate) async fn cancel_by(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    reason: Option<&str>,
) -> Result<(), RunError> {
    check_words("reason", reason)?;
    let peek = access::get(tx, ctx, id, Operation::Plan).await?.run;
    grants::service::require::<RunError>(tx, ctx, peek.workspace_id, operation_for(peek.command)).await?;
    workspaces::service::lock(tx, ctx.scope, peek.workspace_id).await?;
    let run = store::lock(tx, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    checks::check_cancellable(&run.run)?;
    cancel_in(tx, deps, &run, ctx.actor.clone(), EndReason::Cancelled, reason).await
}

/// Cancels a run of any unit for a caller that has authorized it. Returns `false` if the run has ended.
pub(crate) async fn cancel_unless_ended(
    tx: &Tx<'_>,
    deps: &Deps,
    actor: Actor,
    id: RunId,
    reason: &str,
) -> Result<bool, RunError> {
    super::tasks::lock_subject(tx, id).await?;
    let run = store::find(tx, None, id).await?;
    let Some(run) = run.filter(|run| run.run.completed_at.is_none()) else { return Ok(false) };
    cancel_in(tx, deps, &run, actor, EndReason::Cancelled, Some(reason)).await?;
    Ok(true)
}

/// Stops a run that has not ended. The caller has locked workspace and run, in this order, and says what it read.
async fn cancel_in(
    tx: &Tx<'_>,
    deps: &Deps,
    run: &StoredRun,
    actor: Actor,
    why: EndReason,
    sentence: Option<&str>,
) -> Result<(), RunError> {
    let id = run.run.id;
    store::request_cancel(tx, id, actor.user_id()).await?;
    let held = tasks::service::cancel_subject(tx, id.0).await?;
    if run.apply_begun_at.is_some() {
        let details = json!({"status": run.run.status, "asked_to_stop": true, "reason": sentence});
        let entry = ending::entry(&run.run, actor, Action::RunCancel, details);
        audit::service::record(tx, &entry).await?;
        return Ok(());
    }
    finish_cancelled(tx, held).await?;
    let to = rules::cancelled_from(run.run.status);
    let ending = Ending { to, reason: Some(why), error: sentence, actor, action: Action::RunCancel };
    ending::end(tx, deps.ids, run, &ending).await
}

/// Finishes tasks that were cancelled while somebody held them. An executor learns of it at its next call, which is refused;
/// the sweep stops it in any case.
async fn finish_cancelled(tx: &Tx<'_>, held: Vec<Lease>) -> Result<(), RunError> {
    for lease in held {
        match tasks::service::finish(tx, lease, FinishedOutcome::Cancelled, None, None).await {
            Ok(()) | Err(TaskError::LeaseLost) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}

/// A blocked workspace was released: the next waiting run may begin. Call it in the transaction that unblocked.
#[plumbline_macros::boxed]
pub async fn start_waiting(tx: &Tx<'_>, deps: &Deps, workspace_id: WorkspaceId) -> Result<(), RunError> {
    let workspace = workspaces::service::lock(tx, Scope::All, workspace_id).await?;
    if workspace.is_some_and(|workspace| workspace.takes_next_run()) {
        ending::start_next_waiting(tx, deps.ids, workspace_id).await?;
    }
    Ok(())
}
