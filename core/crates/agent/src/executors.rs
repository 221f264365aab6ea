//! The executors of an agent, as its launcher sees them.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures::future::join_all;
use plumbline_core::formats::ids::{ExecutorId, TaskId};
use plumbline_core::formats::protocol::agents::{Assigned, LaunchFailure, Report, Status};
use plumbline_core::platform::ports::{ExecutorFate, LaunchError, LaunchRequest, Launcher};

use crate::AgentError;

/// A stop can fail after the launcher has returned, so it is repeated after this many syncs.
const STOP_REPEAT_SYNCS: u32 = 20;
const RUNNING: Status = Status::Running { pending_reason: None };

pub(crate) struct Executors {
    launcher: Arc<dyn Launcher>,
    server_url: String,
    tracked: BTreeMap<ExecutorId, Executor>,
    /// Set from a failed launch until the launcher responds again.
    pub(crate) is_launcher_down: bool,
}

#[derive(Default)]
struct Executor {
    /// Always from the launcher. The server's handle may name a process of another host, if the identity was copied, and
    /// the local launcher would report that process as stopped.
    handle: Option<String>,
    /// `None` until the launcher has responded.
    status: Option<Status>,
    has_started: bool,
    syncs_until_stop: u32,
}

impl Executors {
    pub(crate) fn new(launcher: Arc<dyn Launcher>, server_url: String) -> Self {
        Self { launcher, server_url, tracked: BTreeMap::new(), is_launcher_down: false }
    }

    pub(crate) fn running(&self) -> usize {
        self.tracked.values().filter(|executor| executor.is_running()).count()
    }

    /// Whether nothing runs and nothing is left to report. The server ends unknown executors at their time limit.
    pub(crate) fn are_settled(&self) -> bool {
        self.tracked.values().all(|executor| executor.status == Some(Status::Unknown))
    }

    /// The executors that run, or whose end the server has not acknowledged.
    pub(crate) fn handles(&self) -> Vec<String> {
        self.tracked.values().filter_map(|executor| executor.handle.clone()).collect()
    }

    pub(crate) fn reports(&self) -> Vec<Report> {
        let reports = self.tracked.iter().map(|(id, executor)| Report {
            executor_id: *id,
            handle: executor.handle.clone(),
            status: executor.status.clone().unwrap_or(Status::Unknown),
        });
        reports.collect()
    }

    /// Updates every status. Concurrently, so that the timeouts of a failing launcher do not add up.
    pub(crate) async fn observe(&mut self) {
        let mut calls = Vec::new();
        for executor in self.tracked.values_mut() {
            calls.push(executor.observe(&*self.launcher));
        }
        log_failures(join_all(calls).await);
        if self.is_launcher_down || self.tracked.values().any(Executor::has_failed) {
            let checked = check_launcher(&*self.launcher).await;
            self.is_launcher_down =
                checked.inspect_err(|error| tracing::warn!(%error, "offering no slots")).is_err();
        }
    }

    /// Acts on the response to the last [`Self::reports`]. Returns the number of launches, including failed ones.
    pub(crate) async fn reconcile(&mut self, assigned: &[Assigned], slots: usize) -> usize {
        // A failed launch that is still listed may have started after all, so it is looked up again.
        self.tracked.retain(|id, executor| {
            executor.is_running()
                || (!executor.has_failed() && assigned.iter().any(|one| one.executor_id == *id))
        });
        for one in assigned {
            self.tracked.entry(one.executor_id).or_default();
        }
        let free = slots.saturating_sub(self.running());
        let (mut calls, mut launched) = (Vec::new(), 0);
        for (id, executor) in &mut self.tracked {
            let Some(one) = assigned.iter().find(|one| one.executor_id == *id) else { continue };
            let ticket = one.ticket.clone().filter(|_| executor.handle.is_none() && launched < free);
            let request = ticket.map(|ticket| LaunchRequest {
                executor_id: one.executor_id,
                task_id: one.task_id,
                lease_token: one.lease_token,
                callback_url: self.server_url.clone(),
                ticket,
            });
            launched += usize::from(request.is_some());
            calls.push(executor.reconcile(&*self.launcher, one, request));
        }
        log_failures(join_all(calls).await);
        launched
    }
}

impl Executor {
    fn is_running(&self) -> bool {
        matches!(self.status, Some(Status::Running { .. }))
    }

    fn has_failed(&self) -> bool {
        matches!(self.status, Some(Status::LaunchFailed { .. }))
    }

    async fn observe(&mut self, launcher: &dyn Launcher) -> Result<(), LaunchError> {
        let has_stopped = matches!(self.status, Some(Status::Stopped { .. }));
        let Some(handle) = self.handle.as_ref().filter(|_| !has_stopped) else { return Ok(()) };
        let fate = launcher.describe(std::slice::from_ref(handle)).await?.pop();
        self.status = Some(match fate {
            Some(ExecutorFate::Running) if self.has_started => RUNNING,
            Some(ExecutorFate::Running) => {
                let pending_reason = launcher.pending_reason(handle).await?;
                self.has_started = pending_reason.is_none();
                Status::Running { pending_reason }
            }
            Some(ExecutorFate::Stopped { reason }) => {
                tracing::info!(executor.handle = %handle, %reason, "an executor has ended");
                Status::Stopped { reason }
            }
            Some(ExecutorFate::Unknown) | None => Status::Unknown,
        });
        Ok(())
    }

    async fn reconcile(
        &mut self,
        launcher: &dyn Launcher,
        assigned: &Assigned,
        request: Option<LaunchRequest>,
    ) -> Result<(), LaunchError> {
        if let Some(request) = request {
            self.launch(launcher, &request, assigned.profile.as_deref()).await;
        } else if self.status.is_none() {
            self.find(launcher, assigned).await?;
        }
        if let (Some(reason), Some(handle)) = (&assigned.stop, &self.handle) {
            if self.syncs_until_stop == 0 {
                launcher.stop(handle, reason).await?;
                self.syncs_until_stop = STOP_REPEAT_SYNCS;
            }
            self.syncs_until_stop -= 1;
        }
        Ok(())
    }

    async fn launch(&mut self, launcher: &dyn Launcher, request: &LaunchRequest, profile: Option<&str>) {
        let launched = match profile {
            Some(profile) => launcher.launch_profile(request, profile).await,
            None => launcher.launch(request).await,
        };
        self.status = Some(match launched {
            Ok(handle) => {
                tracing::info!(task.id = %request.task_id, executor.handle = %handle, "launched an executor");
                self.handle = Some(handle);
                RUNNING
            }
            Err(error) => {
                tracing::warn!(task.id = %request.task_id, %error, "failed to launch an executor");
                launch_failed(error)
            }
        });
    }

    async fn find(&mut self, launcher: &dyn Launcher, assigned: &Assigned) -> Result<(), LaunchError> {
        self.handle = launcher.find(assigned.task_id, assigned.lease_token).await?;
        self.status = Some(match (&self.handle, &assigned.ticket) {
            (Some(_), _) => RUNNING,
            (None, Some(_)) => launch_failed(LaunchError::Throttled("the agent has no free slot".into())),
            (None, None) => Status::Unknown,
        });
        self.observe(launcher).await
    }
}

/// An agent with a broken launcher would use up the attempts of its pool's runs.
pub(crate) async fn check_launcher(launcher: &dyn Launcher) -> Result<(), AgentError> {
    let found = launcher.find(TaskId(uuid::Uuid::nil()), 0).await;
    found.map(drop).map_err(|error| AgentError::Unavailable(format!("the launcher is not usable: {error}")))
}

fn launch_failed(error: LaunchError) -> Status {
    let (kind, reason) = match error {
        LaunchError::Throttled(reason) => (LaunchFailure::Throttled, reason),
        LaunchError::Unavailable(reason) => (LaunchFailure::Unavailable, reason),
        LaunchError::Refused(reason) => (LaunchFailure::Refused, reason),
        LaunchError::NoCapacity(reason) => (LaunchFailure::NoCapacity, reason),
    };
    Status::LaunchFailed { kind, reason }
}

fn log_failures(results: Vec<Result<(), LaunchError>>) {
    for error in results.into_iter().filter_map(Result::err) {
        tracing::warn!(%error, "a call to the launcher failed; retrying");
    }
}
