//! What the use cases of rekeys can say went wrong.

use super::model::Stranger;
use crate::platform::access::AccessError;

/// Why values could not be sealed again.
#[derive(Debug, thiserror::Error)]
pub enum RekeyError {
    /// The caller may not.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// Nobody has asked for one yet.
    #[error("no rekey job has been started")]
    NotFound,
    /// A root key was taken away too early.
    #[error(
        "values are encrypted with a root key that is not configured: {}; configure it as a previous root key and \
         run `plumb admin rekey`, or declare it lost",
        .0.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
    )]
    Strangers(Vec<Stranger>),
    /// This function lacks a key that the job needs.
    #[cfg(feature = "store")]
    #[error(transparent)]
    Seal(#[from] crate::platform::secrets::SealError),
    /// The database.
    #[cfg(feature = "store")]
    #[error(transparent)]
    Db(#[from] crate::platform::db::DbError),
}
