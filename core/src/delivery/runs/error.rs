//! What the use cases of runs can say went wrong.

use super::RunStatus;
use crate::delivery::gates::{GateError, Refused};
use crate::formats::digest::Sha256Digest;
use crate::platform::access::AccessError;
use crate::platform::db::DbError;
use crate::platform::ports::BlobError;
use crate::platform::secrets::SealError;
use crate::platform::tasks::TaskError;
use crate::state_backend::tfstates::StateError;
use crate::targets::cloud_accounts::CredentialsError;
use crate::targets::git_credentials::GitCredentialError;
use crate::targets::variables::VariableError;
use crate::targets::workspaces::{Locked, WorkspaceError};

/// Why something with a run did not work.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// No such run, step or artifact in this scope.
    #[error("no such {0}")]
    NotFound(&'static str),
    /// The lifecycle forbids the move.
    #[error("the run cannot change from status {from} to {to}")]
    IllegalMove {
        /// Where it stands.
        from: RunStatus,
        /// Where it was to go.
        to: RunStatus,
    },
    /// The state moved after the plan was made.
    #[error("the state has changed since this plan was created (was {planned}; now {now}); start a new run")]
    StalePlan {
        /// The state that was planned on.
        planned: String,
        /// The state now.
        now: String,
    },
    /// The approval names another plan than the one that is there.
    #[error("the plan differs from the one you reviewed (its approval digest is {actual}); review it again")]
    DigestMismatch {
        /// The digest of what is there.
        actual: Sha256Digest,
    },
    /// The plan is too old to approve.
    #[error("the plan has expired; start a new run")]
    PlanExpired,
    /// A gate keeps the plan out.
    #[error("{0}")]
    GateClosed(Refused),
    /// An approval rule does not count this person now.
    #[error("{0}")]
    NotCounted(String),
    /// The workspace is blocked.
    #[error("the workspace is blocked: {reason}")]
    WorkspaceBlocked {
        /// Why.
        reason: String,
    },
    /// A person has locked the workspace.
    #[error("the {0}")]
    WorkspaceLocked(Locked),
    /// Too many runs wait already.
    #[error("{waiting} runs are already queued for this workspace; cancel one or retry later")]
    TooManyWaiting {
        /// How many.
        waiting: i64,
    },
    /// A value of the request is wrong.
    #[error("{field}: {reason}")]
    Invalid {
        /// Where.
        field: String,
        /// Why.
        reason: String,
    },
    /// An executor wrote an artifact twice with different content, or named one that it has not uploaded.
    #[error("artifact {kind}: {reason}")]
    Artifact {
        /// Which.
        kind: &'static str,
        /// Why.
        reason: &'static str,
    },
    /// A log chunk does not follow the last one.
    #[error("the next log chunk must start at offset {expected}")]
    LogGap {
        /// Where the next chunk must begin.
        expected: i64,
    },
    /// A log that still grows is too long for one answer.
    #[error(
        "the log is too large to download yet ({bytes} bytes); read it in pages or retry after the run ends"
    )]
    LogNotStored {
        /// Its length.
        bytes: i64,
    },
    /// A step report that does not fit the run.
    #[error("step {position}: {reason}")]
    Step {
        /// Which.
        position: i16,
        /// Why.
        reason: &'static str,
    },
    /// A comment that was made with a decision.
    #[error("a comment submitted with an approval or rejection cannot be deleted")]
    CommentStays,
    /// The executor lost its lease.
    #[error("the task lease was lost: another attempt owns the task, or the task has ended")]
    LeaseLost,
    /// The caller may not.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// The object store.
    #[error(transparent)]
    Blob(#[from] BlobError),
    /// The workspace's state.
    #[error(transparent)]
    State(#[from] StateError),
    /// The workspace of a lock or a state check.
    #[error(transparent)]
    Workspace(#[from] WorkspaceError),
    /// Its cloud credentials cannot be used.
    #[error(transparent)]
    Credentials(#[from] CredentialsError),
    /// Its variables.
    #[error(transparent)]
    Variables(#[from] VariableError),
    /// A sealed value.
    #[error(transparent)]
    Seal(#[from] SealError),
    /// The database.
    #[error(transparent)]
    Db(#[from] DbError),
}

impl From<GateError> for RunError {
    fn from(error: GateError) -> Self {
        match error {
            GateError::Access(error) => Self::Access(error),
            GateError::NotFound(what) => Self::NotFound(what),
            GateError::Invalid { field, reason } => Self::Invalid { field: field.into(), reason },
            GateError::Seal(error) => Self::Seal(error),
            GateError::Db(error) => Self::Db(error),
            GateError::Git(error) => Self::of_git_credential(error),
        }
    }
}

impl RunError {
    /// The subject of [`Self::NotFound`] for details that retention has removed.
    pub const EXPIRED: &'static str = "run details: they have expired";

    /// Why a run cannot use a Git credential of its business unit.
    pub(crate) fn of_git_credential(error: GitCredentialError) -> Self {
        match error {
            GitCredentialError::Db(error) => Self::Db(error),
            GitCredentialError::Seal(error) => Self::Seal(error),
            other => Self::Db(DbError::Row(other.to_string())),
        }
    }

    /// Turns any failure into an internal error, for work that no caller can correct.
    pub(crate) fn into_db(self) -> DbError {
        if let Self::Db(error) = self { error } else { DbError::Row(self.to_string()) }
    }
}

impl From<TaskError> for RunError {
    fn from(error: TaskError) -> Self {
        match error {
            TaskError::LeaseLost => Self::LeaseLost,
            TaskError::NotFound | TaskError::NotReplayable(_) => Self::NotFound("task"),
            TaskError::Access(error) => Self::Access(error),
            TaskError::Db(error) => Self::Db(error),
        }
    }
}
