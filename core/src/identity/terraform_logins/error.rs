//! Errors of `terraform login`.

use super::rules::KEYS_MAX;
use crate::identity::sessions::SessionError;
use crate::platform::access::AccessError;

/// Why a step of `terraform login` failed.
#[derive(Debug, thiserror::Error)]
pub enum TerraformLoginError {
    /// The caller lacks permission.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// The caller must change their password, or made too many attempts.
    #[error(transparent)]
    Session(#[from] SessionError),
    /// A parameter of the authorization request is wrong.
    #[error("{field} {reason}")]
    Invalid {
        /// The parameter.
        field: &'static str,
        /// What it must be.
        reason: &'static str,
    },
    /// The user has the maximum number of keys.
    #[error(
        "you have {max} active Terraform logins in this business unit; revoke one on your account page",
        max = KEYS_MAX
    )]
    TooMany,
    /// The key is not an active login key of the caller.
    #[error("Terraform login not found")]
    NotFound,
    /// The code cannot be exchanged. The cause is not disclosed.
    #[error("the code is invalid, has expired or was already used; run `terraform login` again")]
    InvalidGrant,
    /// The database failed.
    #[cfg(feature = "store")]
    #[error(transparent)]
    Db(#[from] crate::platform::db::DbError),
}
