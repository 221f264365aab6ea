//! What the sign-in of CI systems can say went wrong.

use crate::platform::access::AccessError;

/// Why a CI system gets no key, or a rule cannot be.
#[derive(Debug, thiserror::Error)]
pub enum CiLoginError {
    /// The caller may not.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// Not there, or of another unit.
    #[error("trust rule not found")]
    NotFound,
    /// A rule of the unit has this name.
    #[error("a trust rule with this name already exists in this business unit")]
    Duplicate,
    /// A field has a wrong value.
    #[error("{field} {reason}")]
    Invalid {
        /// Which one.
        field: &'static str,
        /// What it must be.
        reason: &'static str,
    },
    /// The token is not believed, or nobody trusts it.
    #[error("the CI token was rejected: {0}")]
    Refused(&'static str),
    /// About throttling.
    #[error(transparent)]
    Session(#[from] crate::identity::sessions::SessionError),
    /// The unit has as many rules as it may have.
    #[error("a business unit can have at most {max} trust rules; remove an unused rule first")]
    TooMany {
        /// How many it may have.
        max: i64,
    },
    /// The issuer's keys are on their way.
    #[error("the token issuer's signing keys are being fetched; retry the request")]
    KeysPending {
        /// When they are probably there.
        retry_after_seconds: u64,
    },
    /// More than one rule takes the token.
    #[error("several trust rules match this token; select one with trust_rule_id")]
    Ambiguous,
    /// The database.
    #[cfg(feature = "store")]
    #[error(transparent)]
    Db(#[from] crate::platform::db::DbError),
}
