//! What the use cases of policies can say went wrong.

use crate::platform::access::AccessError;
use crate::platform::db::DbError;
use crate::platform::secrets::SealError;
use crate::targets::workspaces::InvalidField;

/// Why something with a policy did not work.
#[derive(Debug, thiserror::Error)]
pub enum PolicyError {
    /// No such thing in this scope.
    #[error("no such {0}")]
    NotFound(&'static str),
    /// A value of the request is wrong.
    #[error(transparent)]
    Invalid(#[from] InvalidField),
    /// Another one has the name.
    #[error("a policy with this name already exists in the business unit")]
    Exists,
    /// The edit was made to an older version.
    #[error("the policy was modified concurrently (now version {actual}); reload it and retry")]
    VersionMismatch {
        /// The version now.
        actual: i32,
    },
    /// The caller may not.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// The database.
    #[error(transparent)]
    Db(DbError),
    /// The plan of a policy test cannot be encrypted.
    #[error(transparent)]
    Seal(#[from] SealError),
}

const NAME_CONSTRAINT: &str = "policies_name";

impl From<DbError> for PolicyError {
    fn from(error: DbError) -> Self {
        if error.is_duplicate_of(NAME_CONSTRAINT) { Self::Exists } else { Self::Db(error) }
    }
}
