//! The worker, the reconciler, and the platform that runs executors.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use plumbline_core::Deps;
use plumbline_core::delivery::gates::GateMode;
use plumbline_core::formats::ids::TaskId;
use plumbline_core::orchestration::executors::liveness;
use plumbline_core::orchestration::leases;
use plumbline_core::platform::limits::Limits;
use plumbline_core::platform::ports::{ExecutorFate, LaunchError, LaunchRequest, Launcher};
use plumbline_runtime::Function;
use plumbline_test_support::executors::{prepare_on, record};
use plumbline_test_support::git_flow::functions::OutboundFunction;
use plumbline_test_support::queue::run_sweeps;
use plumbline_test_support::queue::warm::prepare_warm;
use serde_json::json;

use super::cloud::Flaw;
use super::executor::{Executor, Stage, accepted};
use super::operations::{Action, Operation, Outcome, Switch, Workspace};
use super::policies::Right;
use super::world::World;

/// The handles of the executors that are running.
#[derive(Debug)]
pub struct Platform(pub BTreeSet<String>);

#[async_trait]
impl Launcher for Platform {
    fn name(&self) -> &'static str {
        "local"
    }

    async fn launch(&self, _request: &LaunchRequest) -> Result<String, LaunchError> {
        unreachable!("only `World::launch` claims executor tasks")
    }

    async fn find(&self, _task_id: TaskId, _lease_token: i64) -> Result<Option<String>, LaunchError> {
        Ok(None)
    }

    async fn describe(&self, handles: &[String]) -> Result<Vec<ExecutorFate>, LaunchError> {
        let stopped = ExecutorFate::Stopped { reason: "exit code 137".into() };
        let fate = |handle| if self.0.contains(handle) { ExecutorFate::Running } else { stopped.clone() };
        Ok(handles.iter().map(fate).collect())
    }

    async fn stop(&self, _handle: &str, _reason: &str) -> Result<(), LaunchError> {
        Ok(())
    }
}

impl<'p> World<'p> {
    pub async fn launch(&mut self) -> Outcome {
        if !self.queue.has_executor_task {
            return self.launch_in_pool().await;
        }
        let is_warm = !self.hosts.is_empty() && self.model.runs.len().is_multiple_of(2);
        let prepared = if is_warm {
            Box::pin(prepare_warm(self.plane)).await
        } else {
            prepare_on(self.plane, "local").await
        };
        let (_, launch) = prepared.expect("a due task can be claimed");
        let run = self.check_placement(launch.executor_id.0, None).await;
        let handle = launch.executor_id.to_string();
        record(self.plane, &launch, &handle).await;
        let (workspace, stage) = (self.model.runs[&run].workspace, Stage::Trade(Box::new(launch)));
        let is_frozen =
            self.model.is_on(Switch::Freeze, workspace) && self.model.runs[&run].approver.is_some();
        self.model.note(run, vec![(!is_frozen, "1: no apply gets an executor during a freeze")]);
        self.executors.push(Executor { run, workspace, handle, stage });
        Outcome::Done
    }

    pub async fn execute(&mut self, workspace: Workspace) -> Outcome {
        let Some(at) = self.executor_of(workspace) else { return Outcome::Skipped };
        let executor = self.executors.remove(at);
        for host in &mut self.hosts {
            host.tickets.remove(&executor.handle);
        }
        if let Some(executor) = Box::pin(self.advance(executor)).await {
            self.executors.insert(at, executor);
        }
        Outcome::Done
    }

    pub async fn work(&mut self) -> Outcome {
        if !self.queue.has_short_task {
            return Outcome::Skipped;
        }
        let carry_overs = self.model.predict_carry_overs();
        self.run_worker().await;
        self.observe_decisions().await;
        self.compare_carry_overs(carry_overs).await;
        Outcome::Done
    }

    /// Runs the short tasks one at a time, so that their order is reproducible. Returns whether any was due.
    pub async fn run_worker(&self) -> bool {
        let deps = self.plane.as_function(Function::Worker);
        let limits =
            Arc::new(Limits { unit_executors_max: 0, unit_short_tasks_max: 1, ..(*deps.limits).clone() });
        let outbound = OutboundFunction(self.plane.as_function(Function::Outbound));
        let handled =
            Box::pin(plumbline_worker::handle(&Deps { limits, ..deps }, &self.platform(), &outbound))
                .await
                .unwrap();
        self.assert_no_task_failed().await;
        handled.short_tasks > 0
    }

    /// Terraform fails, and leaves a complete state.
    pub async fn fail_executor(&mut self, workspace: Workspace) -> Outcome {
        let Some(at) = self.executor_of(workspace) else { return Outcome::Skipped };
        let Some(session) = self.executors[at].stage.session() else { return Outcome::Skipped };
        accepted(session.fail("permanent", "quota exceeded").await);
        self.executors.remove(at);
        Outcome::Done
    }

    /// The model does not learn a plan that the scan blocks, so any later approval of it is a violation too.
    pub async fn report_flaw(&mut self, workspace: Workspace, flaw: Flaw) -> Outcome {
        let Some(at) = self.executor_of(workspace) else { return Outcome::Skipped };
        let Stage::Report(session, report) = &mut self.executors[at].stage else { return Outcome::Skipped };
        if !report.add_flaw(session, flaw) {
            return Outcome::Skipped;
        }
        if flaw != Flaw::Finding || session.bundle.gates.modes.scan != GateMode::Enforce {
            return Outcome::Done;
        }
        let is_reported = report.upload(session).await.is_some() && report.finish(session).await.is_some();
        let run = self.executors.remove(at).run;
        if !is_reported {
            return Outcome::Refused;
        }
        let (admin, path) =
            (Operation::by_admin(workspace, Action::Report(flaw)), format!("approvals/{run}/approve"));
        let approval = self.call(admin.post(Right::Approve, &path), json!({})).await;
        let shown = self.show(run).await;
        let holds =
            approval.is_err() && shown["completed_at"].is_string() && shown["plan_summary"].is_object();
        self.model
            .require(holds, "1: a blocked plan is shown and never approved", workspace, || shown.to_string());
        Outcome::Done
    }

    pub async fn kill_executor(&mut self, workspace: Workspace) -> Outcome {
        let Some(at) = self.executor_of(workspace) else { return Outcome::Skipped };
        self.kill(at);
        let reconciler = self.plane.as_function(Function::Reconciler);
        Box::pin(liveness::refresh_fates(&reconciler, &self.platform())).await.unwrap();
        Box::pin(leases::judge_silent(&reconciler)).await.unwrap();
        Outcome::Done
    }

    pub async fn wait(&mut self, hours: u32) -> Outcome {
        while !self.executors.is_empty() {
            self.kill(0);
        }
        self.pass(hours).await;
        self.sweep().await
    }

    pub async fn pass(&mut self, hours: u32) -> Outcome {
        if !self.executors.is_empty() {
            return Outcome::Skipped;
        }
        self.model.hours += hours;
        self.model.pulls.values_mut().for_each(|pull| pull.is_overtaken = true);
        self.plane.advance(Duration::from_hours(hours.into())).await;
        Outcome::Done
    }

    pub async fn sweep(&mut self) -> Outcome {
        let held = self.model.forecast_held();
        self.run_sweeps().await;
        Box::pin(self.observe()).await;
        self.model.check_held(held);
        self.model.check_swept();
        self.check_hidden_workspaces().await;
        Outcome::Done
    }

    pub async fn run_sweeps(&self) {
        let reconciler = self.plane.as_function(Function::Reconciler);
        for report in run_sweeps(&reconciler, &self.platform()).await {
            assert!(report.outcome.is_ok(), "{report:?}");
        }
    }

    pub fn kill(&mut self, at: usize) {
        let executor = self.executors.remove(at);
        self.model.history(executor.workspace).is_blocked |= executor.stage.has_begun_apply();
    }

    fn executor_of(&self, workspace: Workspace) -> Option<usize> {
        self.executors.iter().position(|executor| executor.workspace == workspace)
    }

    fn platform(&self) -> Platform {
        Platform(self.executors.iter().map(|executor| executor.handle.clone()).collect())
    }
}
