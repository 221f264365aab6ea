//! What the use cases of API keys can say went wrong.

use crate::platform::access::AccessError;

/// Why something about an API key could not be done.
#[derive(Debug, thiserror::Error)]
pub enum ApiKeyError {
    /// The caller may not.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// Not there, or of another unit.
    #[error("API key not found")]
    NotFound,
    /// A field has a wrong value.
    #[error("{field} {reason}")]
    Invalid {
        /// Which one.
        field: &'static str,
        /// What it must be.
        reason: &'static str,
    },
    /// A dead key gets no new token.
    #[error("the API key {0} and cannot be given a new token; create a new key")]
    Dead(&'static str),
    /// A key is rotated once.
    #[error("the API key has already been rotated; rotate its successor instead")]
    Rotated,
    /// The database.
    #[cfg(feature = "store")]
    #[error(transparent)]
    Db(#[from] crate::platform::db::DbError),
}
