//! Runs that the task of an instance orders in its hidden workspace. They pass the gates like any other; the catalog stands for the
//! approval of "any operator", but for no approval rule. Whoever changes one has locked its workspace.

use serde_json::{Value, json};

use super::{Asker, Origin, create_in};
use crate::Deps;
use crate::delivery::gates::terms::InstanceTerms;
use crate::delivery::notifications::{self, News};
use crate::delivery::runs::origin::{Source, author};
pub(crate) use crate::delivery::runs::service::decision::automatic::approve_order;
use crate::delivery::runs::service::ending::cancellation::cancel_in;
use crate::delivery::runs::service::records::{artifacts, compression};
pub(crate) use crate::delivery::runs::store::ordered::{
    Orderer, adopt, has_applied, instance_of, last_applied, may_lack_resources, module,
};
use crate::delivery::runs::{EndReason, NewRun, Run, RunError, store};
use crate::formats::catalog::Module;
use crate::formats::ids::{InstanceId, RunId};
use crate::formats::protocol::{ArtifactKind, RunCommand};
use crate::platform::access::Actor;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::tasks::ClaimedTask;
use crate::targets::workspaces::Workspace;

/// The largest plan that is read whole in a function, in bytes.
const PLAN_BYTES_MAX: u64 = 8 << 20;

/// What is ordered.
pub(crate) struct Order<'a> {
    /// The attempt that waits for the run.
    pub(crate) task: &'a ClaimedTask,
    pub(crate) command: RunCommand,
    /// With every variable that the run is given.
    pub(crate) module: Module,
    /// Whether no user waits for the operation.
    pub(crate) is_bulk: bool,
    pub(crate) terms: InstanceTerms,
    /// Whether it must plan although the scan fails, which then also covers the planned values.
    pub(crate) is_sample: bool,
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
        message: Some(format!("{} of {}", task.kind.as_str(), workspace.name)),
        allow_destroy: order.command == RunCommand::Destroy,
        is_bulk: order.is_bulk,
        ..NewRun::new(workspace.id, order.command)
    };
    let asker = Asker {
        run_id: deps.ids.mint(),
        actor: Actor::System,
        traceparent: task.traceparent.clone(),
        details: json!({ "instance_id": task.subject_id }),
        authors: vec![author(task.requested_by)],
    };
    let run = create_in(tx, deps, workspace, asker, &new, &Origin::new(Source::Instance)).await?;
    store::ordered::insert(tx, &run, task, &order.module, &order.terms).await?;
    if order.is_sample {
        store::gates::set_for_baseline(tx, run.id).await?;
    }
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
    let key = found.ok_or(RunError::NotFound("plan"))?.key;
    let bytes = compression::read(deps, &key, Some(PLAN_BYTES_MAX)).await?;
    let plan = serde_json::from_slice(&bytes).ok().filter(|plan: &Value| plan["format_version"].is_string());
    plan.ok_or(RunError::Artifact { kind: "plan_json", reason: "is not a valid plan or exceeds 8 MiB" })
}

/// Tells people that the plan waits for them. `false` if they were told before.
pub(crate) async fn announce(tx: &Tx<'_>, deps: &Deps, run: &Run) -> Result<bool, RunError> {
    let is_news = store::ordered::mark_announced(tx, run.id).await?;
    if is_news {
        notifications::service::announce(tx, deps.ids, run, News::AwaitingApproval).await?;
    }
    Ok(is_news)
}

/// Ends a run that has changed nothing yet. A begun apply goes on: an interrupted one could leave what no state names.
pub(crate) async fn withdraw(tx: &Tx<'_>, deps: &Deps, id: RunId, why: &str) -> Result<(), RunError> {
    let run = store::lock(tx, None, id).await?.ok_or(RunError::NotFound("run"))?;
    if run.apply_begun_at.is_some() {
        return Ok(());
    }
    cancel_in(tx, deps, &run, Actor::System, EndReason::Cancelled, Some(why)).await
}
