//! Errors of host aliases.

use crate::formats::fields::InvalidField;
use crate::platform::access::AccessError;
use crate::platform::db::DbError;

/// Why a request about host aliases failed.
#[derive(Debug, thiserror::Error)]
pub enum HostAliasError {
    /// The object does not exist in this scope.
    #[error("no such {0}")]
    NotFound(&'static str),
    /// A value of the request is invalid.
    #[error(transparent)]
    Invalid(#[from] InvalidField),
    /// The caller lacks permission.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// The database failed.
    #[error(transparent)]
    Db(#[from] DbError),
}
