//! What the use cases of sessions can say went wrong.

/// Why somebody is not who they say, or may not act where they want to.
#[derive(Debug, thiserror::Error)]
pub enum SessionError {
    /// E-mail and password do not belong together. Never says which of them is wrong.
    #[error("incorrect email or password")]
    WrongCredentials,
    /// The password is right, and people sign in through the identity provider.
    #[error("sign in with single sign-on; password sign-in is reserved for superadmin break-glass access")]
    PasswordsOff,
    /// Too many attempts.
    #[error("too many sign-in attempts; try again in {retry_after_seconds} seconds")]
    Throttled {
        /// When the current minute is over.
        retry_after_seconds: u64,
    },
    /// The token is not ours, has expired, or was ended.
    #[error("{0}")]
    Unauthenticated(&'static str),
    /// The refresh token was used a moment ago by somebody else who holds it, most likely the same program.
    #[error("a concurrent request already used the refresh token; use the tokens returned to that request")]
    RefreshRaced,
    /// An old refresh token was used: the session has been ended.
    #[error("the refresh token was reused, so the session was revoked; sign in again")]
    RefreshReused,
    /// No business unit has the slug in the header.
    #[error("the business unit in the X-Business-Unit header was not found")]
    UnitNotFound,
    /// The caller may not act in the unit, or there is none: they cannot tell which.
    #[error("you are not a member of the business unit in the X-Business-Unit header")]
    NotAMember,
    /// Only superadmins act in all units at once.
    #[error("only superadmins can access all business units at once; specify one in X-Business-Unit")]
    AllForbidden,
    /// The caller is a member of the unit, and it is archived.
    #[error("the business unit is archived; ask a superadmin if you still need it")]
    UnitArchived,
    /// The caller signed in with a password that is not theirs to keep.
    #[error("you must change your password before you can use this session")]
    PasswordChangeRequired,
    /// The caller has no such session.
    #[error("session not found")]
    NotFound,
    /// The caller is a program, and this is for people.
    #[error("this operation is not available to API keys; sign in as a user")]
    KeyForbidden,
    /// The caller belongs to no unit.
    #[error("you are not a member of any business unit; ask a superadmin to add you to one")]
    NoMemberships,
    /// The unit of an API key is archived.
    #[error("the API key's business unit is archived")]
    KeyUnitArchived,
    /// Tokens of a replaced secret would be accepted for longer than any of them lives.
    #[error("overlap_minutes: must be between 0 and {minutes_max}, the access token lifetime")]
    OverlapTooLong {
        /// The longest.
        minutes_max: u64,
    },
    /// The caller may not.
    #[error(transparent)]
    Access(#[from] crate::platform::access::AccessError),
    /// The secret that tokens are signed with could not be sealed or opened.
    #[cfg(feature = "store")]
    #[error(transparent)]
    Seal(#[from] crate::platform::secrets::SealError),
    /// No key to sign or check tokens with.
    #[cfg(feature = "store")]
    #[error(transparent)]
    Key(#[from] crate::platform::secrets::KeyringError),
    /// A token could not be made.
    #[cfg(feature = "store")]
    #[error("failed to sign the token")]
    Sign(#[source] jsonwebtoken::errors::Error),
    /// The database.
    #[cfg(feature = "store")]
    #[error(transparent)]
    Db(#[from] crate::platform::db::DbError),
}
