//! What the use cases of gates can say went wrong.

use crate::platform::access::AccessError;
use crate::platform::db::DbError;
use crate::platform::secrets::SealError;
use crate::targets::git_credentials::GitCredentialError;

/// Why something about gates could not be done.
#[derive(Debug, thiserror::Error)]
pub enum GateError {
    /// The caller may not.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// No such thing in this scope.
    #[error("no such {0}")]
    NotFound(&'static str),
    /// A value of the request is wrong.
    #[error("{field}: {reason}")]
    Invalid {
        /// Where.
        field: &'static str,
        /// Why.
        reason: String,
    },
    /// What lets into the policies' repository cannot be opened.
    #[error(transparent)]
    Git(#[from] GitCredentialError),
    /// The key for prices cannot be opened.
    #[error(transparent)]
    Seal(#[from] SealError),
    /// The database.
    #[error(transparent)]
    Db(#[from] DbError),
}
