//! What the use cases of the catalog can say went wrong.

use crate::platform::access::AccessError;
use crate::platform::db::DbError;
use crate::targets::workspaces::InvalidField;

/// Why something with the catalog did not work.
#[derive(Debug, thiserror::Error)]
pub enum CatalogError {
    /// No such thing.
    #[error("no such {0}")]
    NotFound(&'static str),
    /// A value of the request is wrong.
    #[error(transparent)]
    Invalid(#[from] InvalidField),
    /// Another version was applied meanwhile.
    #[error("the catalog was modified concurrently (now version {actual}); reload it and retry")]
    Moved {
        /// The version now.
        actual: i32,
    },
    /// The caller may not.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// The database.
    #[error(transparent)]
    Db(#[from] DbError),
}
