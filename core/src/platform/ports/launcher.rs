//! Starting and stopping executors.

use std::time::Duration;

use async_trait::async_trait;

use crate::formats::ids::{ExecutorId, TaskId};

/// What an executor is started with. It carries no secret but the ticket, which is good once.
#[derive(Clone)]
pub struct LaunchRequest {
    /// The attempt.
    pub executor_id: ExecutorId,
    /// The task; `startedBy` on ECS.
    pub task_id: TaskId,
    /// With the task it makes the idempotency token: launching the same attempt twice starts one executor.
    pub lease_token: i64,
    /// Where the executor trades its ticket.
    pub callback_url: String,
    /// The one-time ticket.
    pub ticket: String,
}

impl std::fmt::Debug for LaunchRequest {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("LaunchRequest")
            .field("executor_id", &self.executor_id)
            .field("task_id", &self.task_id)
            .field("lease_token", &self.lease_token)
            .finish_non_exhaustive()
    }
}

/// Why an executor was not started.
#[derive(Debug, thiserror::Error)]
pub enum LaunchError {
    /// Too many launches: give the attempt back and try later.
    #[error("the executor launch was throttled: {0}")]
    Throttled(String),
    /// The platform cannot be reached: a failed attempt.
    #[error("the executor could not be launched: {0}")]
    Unavailable(String),
    /// Will never work: wrong set-up.
    #[error("the executor launch failed permanently: {0}")]
    Refused(String),
    /// The platform has no capacity right now: the attempt is given back, a limited number of times.
    #[error("no capacity for the executor: {0}")]
    NoCapacity(String),
}

impl LaunchError {
    /// The refusal of a launcher that has no profile of this name.
    pub fn unknown_profile(profile: &str) -> Self {
        Self::Refused(format!(
            "the launcher does not know the executor profile `{profile}`; run it with the server's version and the \
             same {}",
            crate::platform::profiles::VARIABLE
        ))
    }
}

/// What the platform knows of an executor.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ExecutorFate {
    /// It may still act.
    Running,
    /// It cannot act any more.
    Stopped {
        /// What the platform says about why, with the exit code if there was one.
        reason: String,
    },
    /// The platform does not know it. Alone, that is no proof that it stopped: see [`Launcher::stopped_retention`].
    Unknown,
}

/// A place where executors run. Implementations: child processes, ECS tasks, Docker containers, Kubernetes Jobs.
#[async_trait]
pub trait Launcher: Send + Sync + std::fmt::Debug {
    /// The word in `executors.launcher`.
    fn name(&self) -> &'static str;

    /// Changes with the image and settings that [`launch`](Self::launch) uses, so that warm executors are replaced. Only
    /// its digest is stored.
    fn revision(&self) -> String {
        String::new()
    }

    /// Starts an executor and returns what the platform calls it. Idempotent per (task, lease token).
    async fn launch(&self, request: &LaunchRequest) -> Result<String, LaunchError>;

    /// [`launch`](Self::launch) with the image, size and network of an executor profile. An unknown name is
    /// [`LaunchError::Refused`], never the default.
    async fn launch_profile(&self, _request: &LaunchRequest, profile: &str) -> Result<String, LaunchError> {
        Err(LaunchError::unknown_profile(profile))
    }

    /// The handle of an executor whose launch was not recorded, if it was started after all. One that has stopped since
    /// may not be found.
    async fn find(&self, task_id: TaskId, lease_token: i64) -> Result<Option<String>, LaunchError>;

    /// The fate of each handle, in order.
    async fn describe(&self, handles: &[String]) -> Result<Vec<ExecutorFate>, LaunchError>;

    /// Why the program of an executor that is [`ExecutorFate::Running`] is not running, in the platform's words. `None` if
    /// it runs, or if the platform starts programs at once.
    async fn pending_reason(&self, _handle: &str) -> Result<Option<String>, LaunchError> {
        Ok(None)
    }

    /// Asks an executor to stop: interrupt first, kill after a grace period. Returns before it has stopped.
    async fn stop(&self, handle: &str, reason: &str) -> Result<(), LaunchError>;

    /// How long [`stop`](Self::stop) is withheld from an apply that is shutting down and holds the state lock. For
    /// platforms that kill too soon for it to upload its state.
    fn apply_stop_delay(&self) -> Duration {
        Duration::ZERO
    }

    /// How long the platform reports a stopped executor before it becomes [`ExecutorFate::Unknown`]. With `None`, an
    /// unknown executor is never treated as stopped.
    fn stopped_retention(&self) -> Option<Duration> {
        None
    }
}
