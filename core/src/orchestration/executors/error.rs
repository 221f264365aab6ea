//! What the use cases of executors can say went wrong.

use crate::delivery::runs::RunError;
use crate::formats::protocol::VERSION;
use crate::platform::db::DbError;
use crate::platform::ports::{IdentityError, LaunchError};
use crate::platform::secrets::KeyringError;
use crate::platform::tasks::TaskError;
use crate::provisioning::instances::InstanceError;
use crate::targets::cloud_accounts::CredentialsError;

/// Why something with an executor did not work.
#[derive(Debug, thiserror::Error)]
pub enum ExecutorError {
    /// No such ticket, or it was voided: the task was cancelled, superseded or given to another attempt.
    #[error("the executor ticket is no longer valid: its task was cancelled or assigned to another attempt")]
    TicketVoid,
    /// The ticket was traded by somebody else.
    #[error("the executor ticket has already been redeemed")]
    TicketReused,
    /// The executor has another protocol version.
    #[error(
        "the executor uses protocol version {0}, but the server requires version {VERSION}; deploy the executor image of the \
         server's release, rebuild custom images from it, and try again"
    )]
    Protocol(u32),
    /// The token is none of ours.
    #[error("the executor token is not valid")]
    Token,
    /// Another attempt owns the task, or it has ended.
    #[error("the task lease was lost: another attempt owns the task, or the task has ended")]
    LeaseLost,
    /// The caller is not the task that the ticket was made for, or did not prove it.
    #[error("cannot verify that the caller is the ECS task this ticket was issued for: {0}")]
    IdentityRefused(String),
    /// The cloud cannot be asked who calls.
    #[error(transparent)]
    IdentityUnavailable(IdentityError),
    /// What the platform calls the task is not known yet, so nobody can be compared with it.
    #[error("the executor launch is not recorded yet; retry for up to two minutes")]
    LaunchUnrecorded,
    /// A key is missing.
    #[error(transparent)]
    Key(#[from] KeyringError),
    /// The run.
    #[error(transparent)]
    Run(RunError),
    /// The instance.
    #[error(transparent)]
    Instance(InstanceError),
    /// The inventory scope of the task no longer exists.
    #[error("the inventory scope was removed")]
    ScopeRemoved,
    /// The cloud account of an inventory scope.
    #[error(transparent)]
    Credentials(CredentialsError),
    /// The platform that runs executors.
    #[error(transparent)]
    Launcher(#[from] LaunchError),
    /// The database.
    #[error(transparent)]
    Db(#[from] DbError),
}

impl From<RunError> for ExecutorError {
    fn from(error: RunError) -> Self {
        match error {
            RunError::LeaseLost => Self::TicketVoid,
            RunError::Db(error) => Self::Db(error),
            other => Self::Run(other),
        }
    }
}

impl From<InstanceError> for ExecutorError {
    fn from(error: InstanceError) -> Self {
        match error {
            InstanceError::LeaseLost => Self::LeaseLost,
            InstanceError::Db(error) => Self::Db(error),
            other => Self::Instance(other),
        }
    }
}

impl From<CredentialsError> for ExecutorError {
    fn from(error: CredentialsError) -> Self {
        match error {
            CredentialsError::Key(error) => Self::Key(error),
            CredentialsError::Db(error) => Self::Db(error),
            CredentialsError::Unusable { .. } => Self::Credentials(error),
        }
    }
}

impl From<TaskError> for ExecutorError {
    fn from(error: TaskError) -> Self {
        match error {
            TaskError::Db(error) => Self::Db(error),
            TaskError::LeaseLost
            | TaskError::NotFound
            | TaskError::NotReplayable(_)
            | TaskError::Access(_) => Self::LeaseLost,
        }
    }
}
