//! Creates runs: authorizes, locks the workspace, chooses the code, inserts the run and queues its plan.

pub(crate) mod bases;
pub(crate) mod batches;
pub(crate) mod checks;
pub mod copies;
pub(crate) mod ordered;
pub(crate) mod rehearsals;
pub(crate) mod remote;
pub(crate) mod repairs;
pub(crate) mod revisions;
pub mod scheduled;
pub(crate) mod state_checks;
pub(crate) mod uploaded;

use serde_json::{Value, json};

use crate::Deps;
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::service::decision::replacements;
use crate::delivery::runs::service::records::access::operation_for;
use crate::delivery::runs::service::records::{self, check_break_glass, check_words, variables};
use crate::delivery::runs::store::deployments::Code;
use crate::delivery::runs::store::insertion::{self, InsertRun};
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{NewRun, Run, RunError};
use crate::formats::ids::RunId;
use crate::formats::protocol::RunCommand;
use crate::platform::access::{Actor, Ctx, Permission, TraceParent};
use crate::platform::audit::{self, Action};
use crate::platform::business_units;
use crate::platform::db::Tx;
use crate::platform::grants::{self, Operation};
use crate::platform::tasks::{self, TaskKind};
use crate::targets::workspaces::{self, Workspace, WorkspaceKind};

/// Asks for a run: run, task and audit entry in the caller's transaction. A run that can change its workspace
/// waits while another holds it or a person has locked it. Wake the worker after the commit.
#[plumbline_macros::boxed]
pub async fn trigger(tx: &Tx<'_>, deps: &Deps, ctx: &Ctx, new: &NewRun) -> Result<Run, RunError> {
    authorize_trigger(tx, ctx, new).await?;
    if new.upload.is_some() {
        uploaded::validate(new)?;
    }
    validate(new)?;
    create(tx, deps, ctx, new, &Origin::new(Source::User)).await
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

/// Where a run comes from, and which commit it plans.
struct Origin<'a> {
    source: Source,
    from: Option<RunId>,
    commit: Option<&'a str>,
}

impl Origin<'_> {
    fn new(source: Source) -> Self {
        Self { source, from: None, commit: None }
    }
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

async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    new: &NewRun,
    origin: &Origin<'_>,
) -> Result<Run, RunError> {
    // The workspace's row lock serialises this with the end of the run that holds it: no wake-up is lost.
    let workspace = workspaces::service::lock(tx, ctx.scope, new.workspace_id)
        .await?
        .ok_or(RunError::NotFound("workspace"))?;
    business_units::service::require_in_use::<RunError>(tx, ctx, workspace.business_unit_id).await?;
    if workspace.kind == WorkspaceKind::Helm && !new.selection.is_empty() {
        let reason = "a Helm workspace cannot exclude resources or invoke actions".into();
        return Err(RunError::Invalid { field: "selection".into(), reason });
    }
    let authors = match new.upload {
        Some(upload) => uploaded::admit(tx, ctx, &workspace, upload, new.command).await?,
        None => Vec::new(),
    };
    let asker = Asker {
        run_id: deps.ids.mint(),
        actor: ctx.actor.clone(),
        traceparent: ctx.traceparent.clone(),
        details: json!({}),
        authors,
    };
    let run = create_in(tx, deps, &workspace, asker, new, origin).await?;
    let is_urgent = new.break_glass.is_some() && run.waiting.is_some();
    if let Some(active) = workspace.active_run_id.filter(|_| is_urgent)
        && Box::pin(replacements::overtake(tx, deps, active, ctx.actor.clone())).await? == Some(run.id)
    {
        return Ok(Run { waiting: None, ..run });
    }
    Ok(run)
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
    state_checks::refuse_other_runs(tx, workspace, origin.source).await?;
    let waiting = checks::admit(tx, deps, workspace, admitted).await?;
    let unit = workspace.business_unit_id;
    crate::targets::variables::effective::measure(tx, unit, workspace.id, &new.variables).await?;
    let id = asker.run_id;
    let sealed = variables::seal_own(deps, id, &new.variables)?;
    let Code { branch, commit, upload } = revisions::choose(tx, workspace, new, origin).await?;
    // Uploaded code never reaches the apply phase without an approval.
    let skips_apply = new.auto_approve_skip_apply || upload.is_some();
    let work = origin.source.work(new.is_bulk);
    let insert = InsertRun {
        id,
        unit,
        workspace_id: workspace.id,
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
        source: origin.source,
        promoted_from: origin.from,
        traceparent: asker.traceparent.as_ref().map(TraceParent::as_str),
        break_glass: new.break_glass.as_deref(),
        options: &new.options,
        selection: &new.selection,
        commit: commit.as_deref(),
        upload,
        authors: asker.authors,
        plan_priority: work.priority(),
    };
    insertion::insert(tx, &insert).await?;
    if mutates && !waiting {
        workspaces::service::set_active_run(tx, workspace.id, Some(id)).await?;
    }
    if !waiting {
        let task = records::task(TaskKind::RunPlan, unit, id, work.priority(), asker.traceparent);
        tasks::service::enqueue(tx, deps.ids, &task).await?;
    } else if let Some(active) = workspace.active_run_id {
        // Otherwise this run would wait for the whole backlog that the active run is part of.
        tasks::service::expedite(tx, &[active.0], work).await?;
    }
    let StoredRun { run, upload_sha256, .. } =
        store::find(tx, None, id).await?.ok_or(RunError::NotFound("run"))?;
    if let Some(reason) = &new.break_glass {
        records::record_break_glass(tx, &run, asker.actor.clone(), reason).await?;
    }
    let mut details = asker.details;
    details["command"] = json!(run.command);
    details["branch"] = json!(run.branch);
    if let Some(sha256) = upload_sha256 {
        details["upload_id"] = json!(upload);
        details["upload_sha256"] = json!(sha256);
    }
    details["waiting"] = json!(waiting);
    details["source"] = json!(origin.source.as_str());
    audit::service::record(tx, &records::entry(&run, asker.actor, Action::RunTrigger, details)).await?;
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
    variables::check_own(&new.variables)?;
    new.selection
        .check(new.command, &new.options)
        .map_err(|(field, reason)| RunError::Invalid { field: field.into(), reason: reason.into() })
}
