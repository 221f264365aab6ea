//! What the use cases of presence can say went wrong.

use crate::platform::access::AccessError;
use crate::platform::business_units::BusinessUnitError;

/// Why somebody could not say that they are there.
#[derive(Debug, thiserror::Error)]
pub enum PresenceError {
    /// The caller may not.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// The unit that they look at is none that they see.
    #[error("business unit not found")]
    UnitNotFound,
    /// About the unit.
    #[error(transparent)]
    Unit(#[from] BusinessUnitError),
    /// The database.
    #[cfg(feature = "store")]
    #[error(transparent)]
    Db(#[from] crate::platform::db::DbError),
}
