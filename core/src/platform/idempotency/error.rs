//! What can go wrong with an idempotency key.

/// Why a request with an idempotency key is not executed.
#[derive(Debug, thiserror::Error)]
pub enum IdempotencyError {
    /// The key was used for another request.
    #[error("this Idempotency-Key was already used for a different request; use a new key")]
    OtherRequest,
    /// The first request with this key is still under way.
    #[error("a request with this Idempotency-Key is still in progress; retry later")]
    InProgress,
    /// The database.
    #[cfg(feature = "store")]
    #[error(transparent)]
    Db(#[from] crate::platform::db::DbError),
}
