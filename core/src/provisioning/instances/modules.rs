//! The tasks of instances that are Terraform modules. An attempt orders one run in the instance's hidden workspace and is parked
//! until that has a plan or has ended; attempts, dead letters and the rollout are those of charts.
//!
//! Each step is one transaction that also gives the lease up, so it happens once however often it is delivered. It holds the
//! workspace, as the end of a run does: the run ends before the step looks, or finds the task parked and makes it due.

use std::time::Duration;

use serde_json::json;

use super::ending::{self, Ended};
use super::module_losses::Losses;
use super::module_runs::{Read, is_own, read};
use super::outputs::{self, Installed};
use super::store::{self, StoredInstance};
use super::tasks::{begin, is_of_rollout, lock, lost, operation_of};
use super::wishes::Cause;
use super::{
    ForceMode, InstanceError, definitions_store, gates, health, health_store, module_health, module_reviews,
};
use crate::Deps;
use crate::delivery::runs::ordered::{self, Order};
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::{EndReason, Run, RunError, RunStatus};
use crate::formats::catalog::{ID_VARIABLE, NAME_VARIABLE};
use crate::formats::gates::{BaselineFinding, baseline_key};
use crate::formats::ids::InstanceId;
use crate::formats::protocol::instance_checks::Health;
use crate::formats::protocol::{InstanceFindings, Operation, RunCommand};
use crate::platform::db::Tx;
use crate::platform::tasks::{self, ClaimedTask, FinishedOutcome};
use crate::provisioning::catalog::{Target, merge};
use crate::provisioning::previews::{self, Shape, samples};
use crate::state_backend::tfstates;
use crate::targets::workspaces::{NewWorkspace, Workspace, hidden};

/// How long a task rests if its run tells it nothing: a lock or a rule may have gone meanwhile.
const RUN_PAUSE: Duration = Duration::from_secs(300);
/// How long it rests behind another task of the instance, or a busy database.
const BUSY_PAUSE: Duration = Duration::from_secs(15);

/// Takes a claimed task one step further and settles it. On an error it is still held.
#[plumbline_macros::boxed]
pub async fn advance(deps: &Deps, task: &ClaimedTask) -> Result<(), InstanceError> {
    let stepped = async { settle(deps, task, Ok(Box::pin(read(deps, task)).await?)).await }.await;
    match stepped {
        Ok(()) | Err(InstanceError::LeaseLost) => {}
        Err(error) => settle(deps, task, Err(error)).await?,
    }
    deps.waker.wake(Duration::ZERO).await;
    Ok(())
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
        if !self.found.wants(self.operation) {
            return Err(InstanceError::Outdated { status: instance.status });
        }
        if Cause::of(self.task).is_follow_up() {
            return self.refresh(read).await;
        }
        if self.operation == Operation::Verify {
            return self.verify(read.installed).await;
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

    /// Stores the outputs, and the result of a drift check that is newer than the health.
    async fn refresh(&self, read: Read) -> Result<(), InstanceError> {
        let (tx, instance) = (self.tx, &self.found.instance);
        if ordered::newest(tx, instance.id).await?.map(|(run, _)| run.id) != read.settled {
            // The refresh stays due, and follows that task.
            return Err(InstanceError::Outdated { status: instance.status });
        }
        let outside = module_health::find_outside_run(tx, instance.id).await?;
        let is_new = |run: &Run| run.command.mutates() || Some(run.created_at) > instance.health_checked_at;
        match (outside.filter(is_new), read.check, &self.workspace) {
            (Some(run), Some((id, result)), _) if id == run.id => {
                let health = result.health.unwrap_or_else(|| health::unobserved(instance));
                health::record(tx, self.deps.ids, instance, &health, Some(run.created_at)).await?;
                if !result.is_complete {
                    health_store::set_failed_check(tx, instance.id, id).await?;
                } else if self.found.is_settled {
                    definitions_store::set_proven_down(tx, instance.id, matches!(health, Health::Down(_)))
                        .await?;
                }
            }
            (Some(run), ..) if run.completed_at.is_none() => return self.park(RUN_PAUSE).await,
            (Some(run), ..) if run.source() == Source::DriftScan => return self.park(Duration::ZERO).await,
            (Some(_), _, Some(workspace)) => {
                self.park(RUN_PAUSE).await?;
                return module_health::ensure_check(tx, self.deps, workspace, instance.id).await;
            }
            _ => {}
        }
        self.end(read.refusal.map_or_else(|| done(read.installed), Ended::Refused)).await
    }

    /// A check that an upgrade breaks halts the rollout. A tenant's change stays, because Terraform may not be able to undo it.
    async fn verify(&self, installed: Option<Installed>) -> Result<(), InstanceError> {
        if let Some(down @ Health::Down(why)) =
            installed.as_ref().and_then(|one| one.live.as_ref()).map(|live| &live.health)
            && matches!(Cause::of(self.task), Cause::Sweep {})
            && !self.found.is_proven_down
        {
            health::record(self.tx, self.deps.ids, &self.found.instance, down, None).await?;
            return self.end(Ended::permanent(&format!("the health check failed: {why}"))).await;
        }
        self.end(done(installed)).await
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
            Operation::Verify | Operation::Preview => RunCommand::Plan,
        };
        merge(&mut module.values, &inputs);
        // Destroy with the version and inputs that created the resources: newer ones may be broken, or point elsewhere.
        if command == RunCommand::Destroy
            && self.found.removal_mode != Some(ForceMode::CurrentVersion)
            && let Some((applied, _)) = ordered::last_applied(tx, instance.id).await?
        {
            module = applied;
        }
        module.values.insert(NAME_VARIABLE.into(), json!(instance.release_name));
        module.values.insert(ID_VARIABLE.into(), json!(instance.id));
        let wanted = NewWorkspace::of_module(&module, &instance.release_name);
        let workspace = hidden::ensure(tx, self.deps.ids, (operator, instance.id), wanted).await?;
        self.park(RUN_PAUSE).await?;
        let (is_bulk, is_sample) =
            (Cause::of(self.task).is_bulk(), instance.service_type == samples::SERVICE);
        let terms = gates::terms(tx, self.task).await?;
        let order = Order { task: self.task, command, module, is_bulk, terms, is_sample };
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

    async fn follow(&self, run: &Run, mut read: Read) -> Result<(), InstanceError> {
        ordered::adopt(self.tx, run.id, self.task.attempts).await?;
        if read.status != Some(run.status) {
            return self.park(Duration::ZERO).await;
        }
        let ended = match run.status {
            RunStatus::Pending | RunStatus::Running | RunStatus::Planning | RunStatus::Applying => {
                return self.park(RUN_PAUSE).await;
            }
            RunStatus::AwaitingApproval => return self.decide(run, read).await,
            RunStatus::Applied => done(read.installed),
            RunStatus::Planned => {
                let shape = read.shape.take().ok_or(InstanceError::NotFound("plan"))?;
                return self.conclude_preview(read.refusal.take().map_or(Ok(shape), Err), read).await;
            }
            RunStatus::Failed | RunStatus::Cancelled => {
                self.record_unfinished(run, read.installed.as_ref()).await?;
                let is_untouched =
                    self.operation == Operation::Upgrade && !ordered::has_applied(self.tx, self.task).await?;
                let is_declined = run.status == RunStatus::Cancelled
                    && run.status_reason == Some(EndReason::Cancelled)
                    || run.status_reason == Some(EndReason::Rejected);
                match read.failure.take().ok_or(InstanceError::NotFound("run"))? {
                    Ended::Refused(why) if self.operation == Operation::Preview => {
                        return self.conclude_preview(Err(why), read).await;
                    }
                    _ if is_untouched && run.status == RunStatus::Cancelled && self.is_unneeded() => {
                        Ended::Unneeded
                    }
                    Ended::Refused(why) if is_declined => Ended::Declined { why, is_untouched },
                    Ended::Refused(why) if is_untouched => Ended::Untouched(ending::permanent(&why)),
                    Ended::Failed(failure) if is_untouched => Ended::Untouched(failure),
                    other => other,
                }
            }
        };
        self.end(ended).await
    }

    async fn conclude_preview(&self, result: Result<Shape, String>, read: Read) -> Result<(), InstanceError> {
        let losses = read.losses.summary().map(|why| format!("Needs approval by a catalog operator: {why}"));
        let keyed =
            Vec::from_iter(read.findings.iter().filter_map(|one| Some((baseline_key(one)?, &one.message))));
        let lines = keyed
            .iter()
            .map(|((rule, resource), text)| format!("Blocking (scan): {rule} on {resource}: {text}"));
        let lines = Vec::from_iter(losses.into_iter().chain(lines).take(InstanceFindings::LINES_MAX));
        if let Cause::Preview(preview) = Cause::of(self.task) {
            previews::service::record_findings(self.tx, preview, self.found.instance.id, &lines).await?;
        }
        let unaccepted = keyed
            .iter()
            .map(|&((rule, resource), _)| BaselineFinding { rule: rule.into(), resource: resource.into() });
        self.end(Ended::Previewed { result, unaccepted: unaccepted.collect() }).await
    }

    /// Records what an apply or destroy has left whose task did not finish.
    async fn record_unfinished(&self, run: &Run, installed: Option<&Installed>) -> Result<(), InstanceError> {
        let (tx, ids, instance) = (self.tx, self.deps.ids, &self.found.instance);
        if let Some(installed) = installed {
            outputs::record(tx, ids, self.task, &self.found, installed).await?;
            outputs::enqueue_due(tx, ids, instance.id).await?;
        }
        if installed.is_some() || (run.command == RunCommand::Destroy && run.approved_at.is_some()) {
            health::record(tx, ids, instance, &health::unobserved(instance), None).await?;
        }
        Ok(())
    }

    /// Whether the catalog has changed, or the instance is held, since the rollout began this upgrade.
    fn is_unneeded(&self) -> bool {
        is_of_rollout(self.task) && (!self.found.is_installing || self.found.operator_hold.is_some())
    }

    async fn decide(&self, run: &Run, read: Read) -> Result<(), InstanceError> {
        let (tx, instance) = (self.tx, &self.found.instance);
        let workspace = self.workspace.as_ref().ok_or(InstanceError::NotFound("workspace"))?;
        self.record_unfinished(run, read.installed.as_ref()).await?;
        self.park(RUN_PAUSE).await?;
        let unseen =
            read.shape.zip(read.seen).filter(|(shape, seen)| !shape.is_among(seen, self.task.attempts));
        let mut refusal = read.refusal.or(unseen.map(|(shape, _)| shape.refusal()));
        if self.is_unneeded() && !ordered::has_applied(tx, self.task).await? {
            refusal = Some("the rollout no longer needs this upgrade".into());
        }
        if let Some(why) = refusal {
            return Ok(ordered::withdraw(tx, self.deps, run.id, &why).await?);
        }
        module_reviews::warn(tx, &self.found, run.id, &read.losses).await?;
        if !ordered::approve_order(tx, self.deps, workspace, run.id, instance.chart_version.is_some()).await?
            && ordered::announce(tx, self.deps, run).await?
        {
            self.await_user(run, &read.losses).await?;
        }
        Ok(())
    }

    async fn await_user(&self, run: &Run, losses: &Losses) -> Result<(), InstanceError> {
        if let Some(why) = losses.outage() {
            health::record(self.tx, self.deps.ids, &self.found.instance, &Health::Down(why), None).await?;
        }
        let why = losses.summary().map(|why| format!(": {why}")).unwrap_or_default();
        self.tell(
            "awaiting_approval",
            &format!("Run {} is waiting for approval by a catalog operator{why}", run.id),
        )
        .await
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

fn done(installed: Option<Installed>) -> Ended {
    Ended::Done(Box::new(installed.unwrap_or_default()))
}
