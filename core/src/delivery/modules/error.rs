//! Errors of the module registry.

use crate::formats::fields::InvalidField;
use crate::platform::access::AccessError;
use crate::platform::db::DbError;
use crate::platform::ports::BlobError;

/// Why a request about modules failed.
#[derive(Debug, thiserror::Error)]
pub enum ModuleError {
    /// The object does not exist in this scope.
    #[error("no such {0}")]
    NotFound(&'static str),
    /// The business unit has a module with this name and provider.
    #[error("the business unit already has a module with this name and provider")]
    Exists,
    /// A value of the request is invalid.
    #[error(transparent)]
    Invalid(#[from] InvalidField),
    /// The caller lacks permission.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// The object store failed.
    #[error(transparent)]
    Store(#[from] BlobError),
    /// The database failed.
    #[error(transparent)]
    Db(DbError),
}

impl From<DbError> for ModuleError {
    fn from(error: DbError) -> Self {
        if error.is_duplicate_of("modules_address") { Self::Exists } else { Self::Db(error) }
    }
}
