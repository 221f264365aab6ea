//! What the use cases of people can say went wrong.

use super::rules::PasswordFault;
use crate::formats::ids::BusinessUnitId;
use crate::platform::access::AccessError;

/// Why something about a user could not be done.
#[derive(Debug, thiserror::Error)]
pub enum UserError {
    /// The caller may not.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// The caller may, but not to this person.
    #[error("{0}")]
    OutOfReach(&'static str),
    /// There is none whom the caller sees.
    #[error("user not found")]
    NotFound,
    /// There are users already, so nobody is made the first one.
    #[error("the first user has already been created")]
    NotFirst,
    /// Somebody has the e-mail.
    #[error("a user with this email already exists; a superadmin can add them to your business unit")]
    Duplicate,
    /// Nobody could administer everything any more.
    #[error("this is the last superadmin who can sign in; add another superadmin first")]
    LastSuperadmin,
    /// A disabled person does not get in.
    #[error("this account is disabled; enable it first")]
    Disabled,
    /// A unit that a membership names is not there, or not for the caller to see.
    #[error("business unit {0} was not found")]
    UnitNotFound(BusinessUnitId),
    /// Nobody joins an archived unit.
    #[error("business unit {0} is archived, so members cannot be added")]
    UnitArchived(BusinessUnitId),
    /// A field has a value that cannot be stored.
    #[error("{field}: {reason}")]
    Invalid {
        /// The field.
        field: &'static str,
        /// What it must be.
        reason: &'static str,
    },
    /// The e-mail cannot be one.
    #[error("the email address must be a single address such as ada@example.com, of at most 255 characters")]
    Email,
    /// The password will not do.
    #[error("{field}: {}", .fault.reason())]
    Password {
        /// The field.
        field: &'static str,
        /// What is wrong with it.
        fault: PasswordFault,
    },
    /// The password that was to prove who is asking is wrong.
    #[error("the current password is incorrect")]
    WrongPassword,
    /// The invitation was used, revoked, replaced, has expired, or never was.
    #[error("the invitation is no longer valid; ask an admin for a new one")]
    InviteInvalid,
    /// About the caller's session.
    #[error(transparent)]
    Session(#[from] crate::identity::sessions::SessionError),
    /// Hashing failed.
    #[cfg(feature = "store")]
    #[error("failed to hash the password")]
    Hash(#[source] bcrypt::BcryptError),
    /// The database.
    #[cfg(feature = "store")]
    #[error(transparent)]
    Db(#[from] crate::platform::db::DbError),
}
