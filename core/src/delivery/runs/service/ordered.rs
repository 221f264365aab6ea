//! Runs that the task of an instance orders in its hidden workspace. They pass the gates like any other; the catalog stands for the
//! approval of "any operator", but for no approval rule. Whoever changes one has locked its workspace.

use serde_json::{Value, json};

use super::approvals::approve_as;
use super::{Asker, Origin, artifacts, author, cancel_in, create_in, ending};
use crate::Deps;
use crate::delivery::approval_rules;
use crate::delivery::notifications::{self, News};
pub(crate) use crate::delivery::runs::store::ordered::{Orderer, adopt, last_applied};
use crate::delivery::runs::{EndReason, NewRun, Run, RunError, RunOptions, RunVariable, store};
use crate::formats::catalog::Module;
use crate::formats::ids::{InstanceId, RunId};
use crate::formats::plans::RiskClass;
use crate::formats::protocol::{ArtifactKind, RunCommand};
use crate::platform::access::Actor;
use crate::platform::audit::Action;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::tasks::{self, ClaimedTask, TaskKind};
use crate::targets::workspaces::Workspace;

pub(super) const SOURCE: &str = "instance";
/// The largest plan that is read whole in a function, in bytes.
const PLAN_BYTES_MAX: u64 = 8 << 20;

/// What is ordered.
pub(crate) struct Order<'a> {
    /// The attempt that waits for the run.
    pub(crate) task: &'a ClaimedTask,
    pub(crate) command: RunCommand,
    /// With every variable that the run is given.
    pub(crate) module: Module,
}

/// Asks for a run as Plumbline itself. Wake the worker after the commit.
pub(crate) async fn trigger(
    tx: &Tx<'_>,
    deps: &Deps,
    workspace: &Workspace,
    order: &Order<'_>,
) -> Result<RunId, RunError> {
    let task = order.task;
    let new = NewRun {
        workspace_id: workspace.id,
        command: order.command,
        branch: None,
        message: Some(format!("{} of {}", task.kind.as_str(), workspace.name)),
        variables: Vec::new(),
        auto_approve_if_no_changes: false,
        auto_approve_skip_apply: false,
        allow_destroy: order.command == RunCommand::Destroy,
        break_glass: None,
        options: RunOptions::default(),
    };
    let asker = Asker {
        run_id: deps.ids.mint(),
        actor: Actor::System,
        traceparent: task.traceparent.clone(),
        details: json!({ "instance_id": task.subject_id }),
        authors: author(task.requested_by),
    };
    let run = create_in(
        tx,
        deps,
        workspace,
        asker,
        &new,
        &Origin { source: SOURCE, from: None, commit: None, upload: None },
    )
    .await?;
    store::ordered::insert(tx, &run, task, &order.module).await?;
    Ok(run.id)
}

/// The run that was ordered last for an instance.
pub(crate) async fn newest(
    query: &impl Query,
    instance: InstanceId,
) -> Result<Option<(Run, Orderer)>, DbError> {
    let Some((id, orderer)) = store::ordered::newest(query, instance).await? else { return Ok(None) };
    Ok(store::find(query, None, id).await?.map(|found| (found.run, orderer)))
}

/// A run's plan as viewers see it. Not inside a transaction.
pub(crate) async fn read_plan(deps: &Deps, run: RunId) -> Result<Value, RunError> {
    let found = artifacts::find(&deps.db.conn().await?, run, ArtifactKind::PlanJsonRedacted).await?;
    let bytes = deps.blobs.get_part(&found.ok_or(RunError::NotFound("plan"))?.key, 0..PLAN_BYTES_MAX).await?;
    let plan = serde_json::from_slice(&bytes).ok().filter(|plan: &Value| plan["format_version"].is_string());
    plan.ok_or(RunError::Artifact { kind: "plan_json", reason: "is not a valid plan or exceeds 8 MiB" })
}

/// Whether a plan has to wait for people: for a rule, for a lock, because it is in doubt, or because it destroys data that
/// nobody asked to be rid of.
pub(crate) async fn needs_people(
    query: &impl Query,
    deps: &Deps,
    workspace: &Workspace,
    run: &Run,
) -> Result<bool, DbError> {
    // Of a plan that nobody could read the worst is assumed.
    let risk = run.risk.unwrap_or(RiskClass::StatefulDestroy);
    let loses_data = risk == RiskClass::StatefulDestroy && run.command != RunCommand::Destroy;
    Ok(loses_data
        || workspace.locked.is_some()
        || !approval_rules::service::matching(query, workspace, risk).await?.is_empty()
        || super::doubts::withhold_approval(query, deps, run).await?)
}

/// Tells people that the plan waits for them. `false` if they were told before.
pub(crate) async fn announce(tx: &Tx<'_>, deps: &Deps, run: &Run) -> Result<bool, RunError> {
    let is_news = store::ordered::mark_announced(tx, run.id).await?;
    if is_news {
        notifications::service::announce(tx, deps.ids, run, News::AwaitingApproval).await?;
    }
    Ok(is_news)
}

/// Approves the plan. Digest, state and gates are checked when its apply begins, as for every run.
pub(crate) async fn approve(tx: &Tx<'_>, deps: &Deps, id: RunId) -> Result<(), RunError> {
    let run = store::lock(tx, None, id).await?.ok_or(RunError::NotFound("run"))?;
    ending::enqueue(tx, deps.ids, TaskKind::RunApply, run.run.business_unit_id, id, run.traceparent.clone())
        .await?;
    approve_as(
        tx,
        deps.ids,
        &run,
        Actor::System,
        Some("requested through the catalog"),
        Action::RunAutoApprove,
    )
    .await
}

/// Ends a run that has changed nothing yet. A begun apply goes on: an interrupted one could leave what no state names.
pub(crate) async fn withdraw(tx: &Tx<'_>, deps: &Deps, id: RunId, why: &str) -> Result<(), RunError> {
    let run = store::lock(tx, None, id).await?.ok_or(RunError::NotFound("run"))?;
    if run.apply_begun_at.is_some() {
        return Ok(());
    }
    cancel_in(tx, deps, &run, Actor::System, EndReason::Cancelled, Some(why)).await
}

/// Whether an instance's task has ordered it.
pub(crate) fn is_ordered(run: &Run) -> bool {
    run.trigger_source == SOURCE
}

/// A run has its plan, or has ended: whoever ordered it goes on.
pub(super) async fn tell_orderer(tx: &Tx<'_>, run: &Run) -> Result<(), DbError> {
    if is_ordered(run) {
        tasks::service::hasten(tx, store::ordered::get(tx, run.id).await?.0).await?;
    }
    Ok(())
}

/// The variables that a run was ordered with; none for other runs.
pub(super) async fn variables(query: &impl Query, run: &Run) -> Result<Vec<RunVariable>, DbError> {
    if !is_ordered(run) {
        return Ok(Vec::new());
    }
    let (_, given) = store::ordered::get(query, run.id).await?;
    Ok(given.as_object().into_iter().flatten().map(|(key, value)| variable(key, value)).collect())
}

fn variable(key: &str, value: &Value) -> RunVariable {
    let text = match value {
        Value::String(text) => text.clone(),
        // JSON is HCL, but for templates in its strings: what a tenant has written is never evaluated.
        other => other.to_string().replace('$', r"\u0024").replace('%', r"\u0025"),
    };
    let category = crate::targets::variables::VariableCategory::Terraform;
    RunVariable {
        key: key.to_owned(),
        category,
        value: text.into(),
        is_secret: false,
        is_hcl: !value.is_string(),
    }
}
