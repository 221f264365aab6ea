//! The tasks of instances that are Terraform modules. An attempt orders one run in the instance's hidden workspace and is parked
//! until that has a plan or has ended; attempts, dead letters and the rollout are those of charts.
//!
//! Each step is one transaction that also gives the lease up, so it happens once however often it is delivered. It holds the
//! workspace, as the end of a run does: the run ends before the step looks, or finds the task parked and makes it due.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::{Value, json};

use super::ending::{self, Ended};
use super::module_failures::{self, ID_VARIABLE, NAME_VARIABLE, failure_of};
use super::outputs::Installed;
use super::store::{self, StoredInstance};
use super::tasks::{begin, lock, lost, operation_of, seen_shapes};
use super::wishes::Cause;
use super::{ForceMode, InstanceError, changes_store, rules};
use crate::Deps;
use crate::delivery::runs::ordered::{self, Order, Orderer};
use crate::delivery::runs::{Run, RunError, RunStatus, notices};
use crate::formats::ids::InstanceId;
use crate::formats::protocol::{Operation, RunCommand};
use crate::platform::access::Scope;
use crate::platform::db::Tx;
use crate::platform::tasks::{self, ClaimedTask, FinishedOutcome};
use crate::provisioning::catalog::{Target, merge};
use crate::provisioning::previews::Shape;
use crate::state_backend::tfstates;
use crate::targets::workspaces::{Workspace, hidden};

/// How long a task rests if its run tells it nothing: a lock or a rule may have gone meanwhile.
const RUN_PAUSE: Duration = Duration::from_secs(300);
/// How long it rests behind another task of the instance, or a busy database.
const BUSY_PAUSE: Duration = Duration::from_secs(15);

/// Takes a claimed task one step further and settles it. On an error it is still held.
#[plumbline_macros::boxed]
pub async fn advance(deps: &Deps, task: &ClaimedTask) -> Result<(), InstanceError> {
    let stepped = async { settle(deps, task, Ok(read(deps, task).await?)).await }.await;
    match stepped {
        Ok(()) | Err(InstanceError::LeaseLost) => {}
        Err(error) => settle(deps, task, Err(error)).await?,
    }
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
}

/// The outputs of an instance's state, as texts. Sensitive ones only if they are asked for.
pub(super) async fn outputs(
    deps: &Deps,
    id: InstanceId,
    shows_sensitive: bool,
) -> Result<BTreeMap<String, String>, InstanceError> {
    let workspace = hidden::find(&deps.db.conn().await?, id).await?;
    let Some(workspace) = workspace else { return Ok(BTreeMap::new()) };
    let found = tfstates::service::newest_outputs(deps, workspace, shows_sensitive).await?;
    let shown = found.into_iter().flat_map(|found| found.items).filter(|output| output.withheld.is_none());
    let text = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    Ok(shown.map(|output| (output.name, text(&output.value))).collect())
}

/// What the object store says of the attempt's run: read before the transaction.
#[derive(Default)]
struct Read {
    /// Where the run stood then.
    status: Option<RunStatus>,
    /// Of its plan, if anybody cares.
    shape: Option<Shape>,
    /// The only ones that it may have.
    seen: Option<Vec<Shape>>,
    endpoint: Option<String>,
    /// Why its plan must not be applied, or why another run would fail too.
    refusal: Option<String>,
}

async fn read(deps: &Deps, task: &ClaimedTask) -> Result<Read, InstanceError> {
    let id = InstanceId(task.subject_id);
    if Cause::of(task).is_follow_up() {
        return read_outputs(deps, id).await;
    }
    let conn = deps.db.conn().await?;
    let own = ordered::newest(&conn, id).await?.filter(|(run, orderer)| is_own(task, run, orderer));
    let Some((run, _)) = own else { return Ok(Read::default()) };
    let found = store::find(&conn, Scope::All, id).await?.ok_or(InstanceError::NotFound("instance"))?;
    let module = ordered::module(&conn, run.id).await?;
    let mut read =
        Read { status: Some(run.status), seen: seen_shapes(&conn, task).await?, ..Read::default() };
    if run.status == RunStatus::Failed {
        read.refusal = module_failures::refusal(&module, &notices::of(&conn, run.id).await?);
    }
    drop(conn);
    let is_preview = operation_of(task.kind) == Some(Operation::Preview);
    match (run.status, &module.endpoint_output) {
        (RunStatus::Planned | RunStatus::AwaitingApproval, _)
            if is_preview || run.command == RunCommand::Apply =>
        {
            let plan = match ordered::read_plan(deps, run.id).await {
                // A plan that is too large to read here can still be applied, unless a preview must match it.
                Err(RunError::Artifact { .. }) if !is_preview && read.seen.is_none() => return Ok(read),
                plan => plan?,
            };
            read.refusal = module_failures::undeclared(&module, &plan);
            read.shape = Some(Shape::of(&plan, &found.instance.release_name, None));
        }
        (RunStatus::Applied, Some(name)) => read.endpoint = outputs(deps, id, false).await?.remove(name),
        _ => {}
    }
    Ok(read)
}

/// A refresh needs no run: the state has the outputs.
async fn read_outputs(deps: &Deps, id: InstanceId) -> Result<Read, InstanceError> {
    let found = store::find(&deps.db.conn().await?, Scope::All, id).await?;
    let found = found.ok_or(InstanceError::NotFound("instance"))?;
    let Some(module) = found.service.terraform.as_ref().filter(|_| found.has_current()) else {
        return Ok(Read { endpoint: found.instance.endpoint, ..Read::default() });
    };
    let (all, mut plain) = (outputs(deps, id, true).await?, outputs(deps, id, false).await?);
    let missing = module.outputs.iter().chain(&module.endpoint_output).find(|name| !all.contains_key(*name));
    Ok(Read {
        endpoint: module.endpoint_output.as_ref().and_then(|name| plain.remove(name)),
        refusal: missing.map(|name| format!("the module's state has no output {name}")),
        ..Read::default()
    })
}

/// An attempt takes over the run of the one before, unless that is why it failed: a worker's death is not the run's fault.
fn is_own(task: &ClaimedTask, run: &Run, orderer: &Orderer) -> bool {
    let is_healthy = run.completed_at.is_none() || run.status == RunStatus::Applied;
    orderer.task_id == task.lease.task_id && (orderer.attempt == task.attempts || is_healthy)
}

/// Takes the step, or records why it could not be taken.
async fn settle(
    deps: &Deps,
    task: &ClaimedTask,
    read: Result<Read, InstanceError>,
) -> Result<(), InstanceError> {
    let id = InstanceId(task.subject_id);
    let operation = operation_of(task.kind).ok_or(InstanceError::NotFound("instance"))?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let workspace = hidden::lock(&tx, id).await?;
    let found = lock(&tx, task.kind, id).await?.ok_or(InstanceError::NotFound("instance"))?;
    tasks::service::lock_held(&tx, task.lease).await.map_err(lost)?;
    let step = Step { tx: &tx, deps, task, operation, found, workspace };
    match read {
        Ok(read) => Box::pin(step.take(read)).await?,
        Err(why @ (InstanceError::Outdated { .. } | InstanceError::RolloutStopped)) => {
            if operation == Operation::Verify && step.found.instance.is_behind {
                changes_store::keep(&tx, id).await?;
            }
            let why = why.to_string();
            tasks::service::finish(&tx, task.lease, FinishedOutcome::Superseded, Some(&why), None)
                .await
                .map_err(lost)?;
        }
        Err(InstanceError::Db(error) | InstanceError::Run(RunError::Db(error))) if error.is_transient() => {
            step.park(BUSY_PAUSE).await?
        }
        Err(InstanceError::Invalid(why)) => step.end(Ended::permanent(&why.to_string())).await?,
        Err(error) => {
            tracing::warn!(?error, "failed to advance a Terraform module instance");
            step.end(Ended::retry(&error.to_string())).await?;
        }
    }
    Ok(tx.commit().await?)
}

/// Everything is locked. The task is parked before its run is touched, which ends with the audit log.
struct Step<'a> {
    tx: &'a Tx<'a>,
    deps: &'a Deps,
    task: &'a ClaimedTask,
    operation: Operation,
    found: StoredInstance,
    workspace: Option<Workspace>,
}

impl Step<'_> {
    async fn take(&self, read: Read) -> Result<(), InstanceError> {
        let instance = &self.found.instance;
        if !rules::is_wanted(self.operation, instance.status) {
            return Err(InstanceError::Outdated { status: instance.status });
        }
        if Cause::of(self.task).is_follow_up() {
            return self.end(read.refusal.map_or_else(|| done(read.endpoint), Ended::Refused)).await;
        }
        match ordered::newest(self.tx, instance.id).await? {
            Some((run, orderer)) if is_own(self.task, &run, &orderer) => self.follow(&run, read).await,
            Some((_, orderer)) if orderer.is_live && orderer.task_id != self.task.lease.task_id => {
                self.park(BUSY_PAUSE).await
            }
            Some((run, _)) if run.completed_at.is_none() => {
                self.park(RUN_PAUSE).await?;
                Ok(ordered::withdraw(self.tx, self.deps, run.id, "no longer needed by the instance").await?)
            }
            _ => self.order().await,
        }
    }

    async fn order(&self) -> Result<(), InstanceError> {
        let (tx, instance) = (self.tx, &self.found.instance);
        let (definition, inputs) = begin(tx, self.task, self.operation, &self.found).await?;
        let (Target::Module(mut module), Some(operator)) = (definition.target, self.found.operator_id) else {
            return Err(InstanceError::NotFound("module"));
        };
        let command = match self.operation {
            Operation::Provision | Operation::Upgrade => RunCommand::Apply,
            // A module that no gate lets through could not be deleted otherwise.
            Operation::Deprovision if self.has_made_nothing().await? => {
                return self.end(done(None)).await;
            }
            Operation::Deprovision => RunCommand::Destroy,
            // Its plan would show what the catalog has changed since; the next upgrade is looked at.
            Operation::Verify if instance.is_behind => {
                return Err(InstanceError::Outdated { status: instance.status });
            }
            Operation::Verify | Operation::Preview => RunCommand::Plan,
        };
        merge(&mut module.values, &inputs);
        // Destroy with the version and inputs that created the resources: newer ones may be broken, or point elsewhere.
        if command == RunCommand::Destroy
            && self.found.removal_mode != Some(ForceMode::CurrentVersion)
            && let Some(applied) = ordered::last_applied(tx, instance.id).await?
        {
            module = applied;
        }
        module.values.insert(NAME_VARIABLE.into(), json!(instance.release_name));
        module.values.insert(ID_VARIABLE.into(), json!(instance.id));
        let wanted = module.workspace(&instance.release_name);
        let workspace = hidden::ensure(tx, self.deps.ids, (operator, instance.id), wanted).await?;
        self.park(RUN_PAUSE).await?;
        let order = Order { task: self.task, command, module, is_bulk: Cause::of(self.task).is_bulk() };
        let run = ordered::trigger(tx, self.deps, &workspace, &order).await?;
        tracing::info!(run.id = %run, "started a run for an instance");
        if command.mutates() {
            self.tell("planning", &format!("Planning in run {run}")).await?;
        }
        Ok(())
    }

    /// A blocked workspace may have made what no state names.
    async fn has_made_nothing(&self) -> Result<bool, InstanceError> {
        let Some(workspace) = &self.workspace else { return Ok(true) };
        Ok(workspace.takes_next_run() && tfstates::service::find_head(self.tx, workspace.id).await?.is_none())
    }

    async fn follow(&self, run: &Run, read: Read) -> Result<(), InstanceError> {
        ordered::adopt(self.tx, run.id, self.task.attempts).await?;
        if read.status != Some(run.status) {
            return self.park(Duration::ZERO).await;
        }
        let ended = match run.status {
            RunStatus::Pending | RunStatus::Running | RunStatus::Planning | RunStatus::Applying => {
                return self.park(RUN_PAUSE).await;
            }
            RunStatus::AwaitingApproval => return self.decide(run, read).await,
            RunStatus::Applied => done(read.endpoint),
            _ if let Some(why) = read.refusal => Ended::Refused(why),
            RunStatus::Planned => match read.shape {
                Some(shape) => Ended::Previewed(shape),
                None if run.has_changes == Some(false) => done(None),
                None => Ended::retry(&format!("the post-upgrade plan still has changes (run {})", run.id)),
            },
            RunStatus::Failed | RunStatus::Cancelled => failure_of(run),
        };
        self.end(ended).await
    }

    async fn decide(&self, run: &Run, read: Read) -> Result<(), InstanceError> {
        let workspace = self.workspace.as_ref().ok_or(InstanceError::NotFound("workspace"))?;
        self.park(RUN_PAUSE).await?;
        if let Some(why) = read.refusal {
            ordered::withdraw(self.tx, self.deps, run.id, &why).await?;
        } else if let (Some(shape), Some(seen)) = (read.shape, read.seen)
            && !shape.is_among(&seen, self.task.attempts)
        {
            ordered::withdraw(self.tx, self.deps, run.id, &shape.refusal()).await?;
        } else if !ordered::approve_order(self.tx, self.deps, workspace, run.id).await?
            && ordered::announce(self.tx, self.deps, run).await?
        {
            let message = format!("Run {} is waiting for approval by a catalog operator", run.id);
            self.tell("awaiting_approval", &message).await?;
        }
        Ok(())
    }

    async fn tell(&self, kind: &str, message: &str) -> Result<(), InstanceError> {
        let place = (self.task.business_unit_id, self.found.instance.id);
        Ok(store::add_event(self.tx, self.deps.ids, place, (kind, message), Some(self.task.lease.task_id))
            .await?)
    }

    async fn park(&self, pause: Duration) -> Result<(), InstanceError> {
        tasks::service::park(self.tx, self.task.lease, pause).await.map_err(lost)
    }

    async fn end(&self, ended: Ended) -> Result<(), InstanceError> {
        Box::pin(ending::end(self.tx, self.deps, self.task, &self.found, ended)).await
    }
}

fn done(endpoint: Option<String>) -> Ended {
    Ended::Done(Box::new(Installed { endpoint, ..Installed::default() }))
}
