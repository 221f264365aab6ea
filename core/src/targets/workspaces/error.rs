//! What the use cases of workspaces can say went wrong.

use super::consent::Unconfirmed;
use super::{InvalidField, Locked};
use crate::formats::ids::RunId;
use crate::platform::access::AccessError;
use crate::platform::db::DbError;
use crate::platform::ports::BlobError;
use crate::platform::secrets::SealError;
use crate::targets::state_stores::StateStoreError;

/// Why something with a workspace did not work.
#[derive(Debug, thiserror::Error)]
pub enum WorkspaceError {
    /// No such workspace in this scope.
    #[error("workspace not found")]
    NotFound,
    /// A value of the request is wrong.
    #[error(transparent)]
    Invalid(#[from] InvalidField),
    /// Another workspace has the same identity.
    #[error(
        "a workspace with the same AWS account, region, environment, repository, working directory, variable files \
         and Terraform workspace already exists"
    )]
    Duplicate,
    /// The edit was made to an older version.
    #[error("the workspace was modified concurrently (now version {actual}); reload it and retry")]
    VersionMismatch {
        /// The version now.
        actual: i32,
    },
    /// A run is under way in the workspace.
    #[error("run {run_id} is in progress in this workspace; wait for it to finish or cancel it")]
    RunActive {
        /// Which one.
        run_id: RunId,
    },
    /// Somebody holds the lock of its state.
    #[error("the workspace's state is locked")]
    StateLocked,
    /// Its state still names resources.
    #[error(
        "the workspace's state still contains resources, or may be incomplete because the workspace is blocked or has \
         a quarantined or unfinished write; resolve that and destroy the resources, or abandon them with force"
    )]
    HasResources,
    /// Its state changed while it was being looked at.
    #[error("the workspace's state was modified concurrently; retry the request")]
    StateMoved,
    /// There is nothing to unblock.
    #[error("the workspace is not blocked")]
    NotBlocked,
    /// Somebody holds its lock.
    #[error("the {0}")]
    Locked(Locked),
    /// There is nothing to unlock.
    #[error("the workspace is not locked")]
    NotLocked,
    /// A person has to decide about a state body first.
    #[error("the workspace has an unresolved quarantined state; promote or discard it first")]
    StateQuarantined,
    /// The write gives access or lifts an approval rule without the admin's consent.
    #[error(transparent)]
    Unconfirmed(Unconfirmed),
    /// The caller may not.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// The object store.
    #[error(transparent)]
    Blob(#[from] BlobError),
    /// A secret could not be sealed.
    #[error(transparent)]
    Seal(#[from] SealError),
    /// The database.
    #[error(transparent)]
    Db(DbError),
}

/// The unique constraint on what makes a workspace itself.
const IDENTITY_CONSTRAINT: &str = "workspaces_identity";
/// Foreign keys, and the fields that they are about.
const LINKS: [(&str, &str); 4] = [
    ("workspaces_state_aws_account", "state_aws_account_id"),
    ("workspaces_azure_subscription", "azure_subscription_id"),
    ("workspaces_gcp_project", "gcp_project_id"),
    ("workspaces_cluster", "cluster_id"),
];

impl From<DbError> for WorkspaceError {
    fn from(error: DbError) -> Self {
        if error.is_duplicate_of(IDENTITY_CONSTRAINT) {
            return Self::Duplicate;
        }
        // The database alone knows, also of two at once: what is linked must be registered in the same unit.
        let link =
            |constraint: &str| LINKS.iter().find(|(name, _)| *name == constraint).map(|(_, field)| *field);
        match &error {
            DbError::Missing { constraint } => match link(constraint) {
                Some(field) => InvalidField::new(field, "is not registered in this business unit").into(),
                None => Self::Db(error),
            },
            _ => Self::Db(error),
        }
    }
}

impl From<StateStoreError> for WorkspaceError {
    fn from(error: StateStoreError) -> Self {
        match error {
            StateStoreError::Store(error) => error.into(),
            StateStoreError::Db(error) => error.into(),
        }
    }
}
