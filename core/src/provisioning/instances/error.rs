//! What the use cases of instances can say went wrong.

use super::InstanceStatus;
use crate::delivery::runs::RunError;
use crate::platform::access::AccessError;
use crate::platform::db::DbError;
use crate::platform::secrets::SealError;
use crate::state_backend::tfstates::StateError;
use crate::targets::cloud_accounts::CredentialsError;
use crate::targets::workspaces::{InvalidField, WorkspaceError};

/// Why something with an instance did not work.
#[derive(Debug, thiserror::Error)]
pub enum InstanceError {
    /// No such thing in this scope.
    #[error("no such {0}")]
    NotFound(&'static str),
    /// A value of the request is wrong.
    #[error(transparent)]
    Invalid(#[from] InvalidField),
    /// The business unit has as many as it may have.
    #[error("the business unit has reached its instance quota of {quota} for this service; delete one first")]
    Quota {
        /// How many it may have.
        quota: u32,
    },
    /// Its status does not allow it.
    #[error("the instance cannot change from status {from} to {to}")]
    Status {
        /// Where it stands.
        from: InstanceStatus,
        /// Where it was to go.
        to: InstanceStatus,
    },
    /// Its size or inputs cannot be changed at the moment, and why.
    #[error("the instance cannot be resized or reconfigured now: {0}")]
    NotResizable(&'static str),
    /// A ready instance cannot be installed again at the moment, and why.
    #[error("the instance cannot be retried now: {0}")]
    NotRetryable(&'static str),
    /// The instance's condition does not allow the action.
    #[error("{0}")]
    Refused(&'static str),
    /// The task is about something that is not to be done any more.
    #[error("the task no longer applies: the instance's status is now {status}")]
    Outdated {
        /// Where it stands.
        status: InstanceStatus,
    },
    /// Another task works on it.
    #[error("another task is still running on this instance; retry shortly")]
    Busy,
    /// Nothing is upgraded at the moment.
    #[error("the rollout of this service was halted or paused, or its maintenance window has closed")]
    RolloutStopped,
    /// Another attempt owns the task, or it has ended.
    #[error("the task lease was lost: another attempt owns the task, or the task has ended")]
    LeaseLost,
    /// The hidden workspace of a module.
    #[error(transparent)]
    Workspace(#[from] WorkspaceError),
    /// A run there.
    #[error(transparent)]
    Run(#[from] RunError),
    /// Its state.
    #[error(transparent)]
    State(#[from] StateError),
    /// A sealed value.
    #[error(transparent)]
    Seal(#[from] SealError),
    /// The way into its cluster.
    #[error(transparent)]
    Credentials(#[from] CredentialsError),
    /// The caller may not.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// The database.
    #[error(transparent)]
    Db(#[from] DbError),
}
