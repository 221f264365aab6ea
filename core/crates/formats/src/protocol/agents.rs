//! The messages between an agent and `callback`.
//!
//! Each sync carries the complete current state in both directions, so a lost or repeated message needs no recovery.
//! An agent of another protocol version gets no task, but must still sync and deliver unsaved state. So new fields need defaults,
//! and both sides ignore unknown fields.

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Presigned, StateUploadBegin};
use crate::ids::{ExecutorId, RunId, TaskId, WorkspaceId};

/// The most executors that one agent runs concurrently.
pub const SLOTS_MAX: u16 = 256;

/// What a saved plan depends on. All agents of a pool must have the same.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Platform {
    /// Such as `x86_64`.
    pub architecture: String,
    /// The user that executors start as.
    pub user: String,
    /// The executors' `TMPDIR`.
    pub tmpdir: String,
}

impl std::fmt::Display for Platform {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}, user {}, TMPDIR {}", self.architecture, self.user, self.tmpdir)
    }
}

/// An agent. Every sync repeats this, because a restart can change it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Description {
    /// For display, such as the host name. Need not be unique.
    pub name: String,
    /// The agent's version.
    pub version: String,
    /// Its [`VERSION`](super::VERSION). The first one had no such field.
    #[serde(default = "first_protocol")]
    pub protocol: u32,
    /// Where its executors run.
    pub platform: Platform,
    /// The executor profiles that it can launch, besides the default.
    pub profiles: Vec<String>,
    /// How many executors it runs concurrently, including the current ones. 0 while it drains.
    pub slots: u16,
}

fn first_protocol() -> u32 {
    1
}

/// The body of `POST agents`, whose bearer token is a pool token.
#[derive(Clone, Serialize, Deserialize)]
pub struct RegisterRequest {
    /// The agent.
    #[serde(flatten)]
    pub agent: Description,
    /// The secret of an earlier registration in this pool. The agent keeps its ID and executors, and gets a new secret.
    pub previous_secret: Option<String>,
    /// The pool of an earlier registration. A token of another pool is refused.
    pub previous_pool_id: Option<Uuid>,
    /// Only validate the request. The response is [`Checked`].
    #[serde(default)]
    pub check: bool,
}

/// The response to `POST agents` with `check`.
#[derive(Clone, Serialize, Deserialize)]
pub struct Checked {
    /// The pool's name.
    pub pool: String,
    /// A presigned URL of an object that does not exist. The object store responds with 403 or 404.
    pub object_store_url: String,
}

/// The response to `POST agents`.
#[derive(Clone, Serialize, Deserialize)]
pub struct Registered {
    /// The new agent.
    pub agent_id: Uuid,
    /// The bearer token of its syncs.
    pub secret: String,
    /// Its pool.
    pub pool_id: Uuid,
    /// The pool's name.
    pub pool: String,
}

impl std::fmt::Debug for Registered {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Registered").field("agent_id", &self.agent_id).finish_non_exhaustive()
    }
}

/// The body of `POST agents/sync`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SyncRequest {
    /// The agent as it is now.
    pub agent: Description,
    /// An executor that is omitted does not count as stopped.
    pub executors: Vec<Report>,
}

/// What an agent knows about one of its executors.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// The executor.
    pub executor_id: ExecutorId,
    /// The launcher's name for it, if it was launched.
    pub handle: Option<String>,
    /// Its status.
    pub status: Status,
}

/// The result of a launcher's `launch` or `describe`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "is", rename_all = "snake_case")]
pub enum Status {
    /// It may still act.
    Running {
        /// Why its program has not started, in the platform's words.
        pending_reason: Option<String>,
    },
    /// It cannot act any more.
    Stopped {
        /// Why, with the exit code if there was one.
        reason: String,
    },
    /// It was not started.
    LaunchFailed {
        /// Decides whether the task is retried.
        kind: LaunchFailure,
        /// The launcher's message.
        reason: String,
    },
    /// The launcher does not know it, which is no proof that it stopped.
    #[serde(other)]
    Unknown,
}

/// The variants of a launcher's error.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LaunchFailure {
    /// Requeue without using an attempt.
    Throttled,
    /// A failed attempt.
    Unavailable,
    /// Fail the run.
    Refused,
    /// Requeue with a growing delay.
    NoCapacity,
}

/// The response to `POST agents/sync`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct SyncResponse {
    /// All of the agent's executors that the server does not know to have stopped. The next sync reports on each.
    pub executors: Vec<Assigned>,
    /// The wait before the next sync, without jitter.
    pub poll_milliseconds: u64,
}

/// An executor of an agent.
#[derive(Clone, Serialize, Deserialize)]
pub struct Assigned {
    /// The executor.
    pub executor_id: ExecutorId,
    /// With the lease token, the idempotency key of the launch.
    pub task_id: TaskId,
    /// The attempt's fencing token.
    pub lease_token: i64,
    /// The handle that the agent has reported.
    pub handle: Option<String>,
    /// Set while the executor must be launched: it has no handle, and its ticket is valid and unredeemed.
    pub ticket: Option<String>,
    /// The executor profile to launch it with.
    pub profile: Option<String>,
    /// Set while the executor must be stopped, with the reason.
    pub stop: Option<String>,
}

impl std::fmt::Debug for Assigned {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Assigned")
            .field("executor_id", &self.executor_id)
            .field("handle", &self.handle)
            .field("stop", &self.stop)
            .finish_non_exhaustive()
    }
}

/// The file that Terraform writes if its backend does not take the state.
pub const ERRORED_STATE: &str = "errored.tfstate";

/// Whose state an executor's spool directory holds. A restored database may not know the run.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Origin {
    /// The run's workspace.
    pub workspace_id: WorkspaceId,
    /// The run.
    pub run_id: RunId,
}

impl Origin {
    /// Its file in the directory.
    pub const FILE: &str = "origin.json";
}

/// The body of `POST agents/unsaved-state`. The agent repeats the request after the upload.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct UnsavedState {
    /// Whose state it is.
    pub origin: Origin,
    /// The state file.
    pub file: StateUploadBegin,
}

/// The response to `POST agents/unsaved-state`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct UnsavedReceipt {
    /// Where to upload the file. `None` if the server has it.
    pub upload: Option<Presigned>,
}
