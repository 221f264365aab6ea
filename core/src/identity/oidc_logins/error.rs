//! What can go wrong between a person, their provider and us.

/// Why a return from the provider leads to no session. The audit log keeps the word.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The browser does not bring what it was given at the start, or brings another one's.
    #[error("no sign-in is in progress in this browser; sign in again")]
    NotBegun,
    /// It took too long.
    #[error("the sign-in timed out; sign in again")]
    Expired,
    /// The same return came before.
    #[error("this sign-in response has already been used; sign in again")]
    Replayed,
    /// The installation was connected to another provider meanwhile.
    #[error("the identity provider settings changed during sign-in; sign in again")]
    ProviderChanged,
    /// The provider says that nobody signed in.
    #[error("the identity provider denied the sign-in")]
    Denied,
    /// What the provider says is not genuine, not for us, or not for this sign-in.
    #[error("the identity provider's response was rejected: {0}")]
    Answer(&'static str),
    /// There is nobody to make without one.
    #[error("the identity provider did not return your email address")]
    EmailMissing,
    /// Whoever writes an address into a form does not own it.
    #[error("the identity provider has not verified your email address")]
    EmailUnverified,
    /// The e-mail belongs to somebody else at the same provider.
    #[error("the account with your email address is linked to a different identity at the provider")]
    AccountLinked,
    /// They may not sign in.
    #[error("this account is disabled")]
    AccountDisabled,
}

impl Refusal {
    /// The word in the audit log.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::NotBegun => "not_begun",
            Self::Expired => "expired",
            Self::Replayed => "replayed",
            Self::ProviderChanged => "provider_changed",
            Self::Denied => "denied",
            Self::Answer(why) => why,
            Self::EmailMissing => "email_missing",
            Self::EmailUnverified => "email_unverified",
            Self::AccountLinked => "account_linked",
            Self::AccountDisabled => "account_disabled",
        }
    }
}

/// Why signing in through the provider does not work.
#[derive(Debug, thiserror::Error)]
pub enum OidcError {
    /// Nobody signs in that way here.
    #[error("single sign-on is not enabled; sign in with your email and password")]
    Off,
    /// Settings are missing, or the provider is not what they say.
    #[error("single sign-on is not configured correctly: {0}")]
    Misconfigured(String),
    /// Passes by itself.
    #[error("the identity provider is unavailable; try again later")]
    Away,
    /// This person, this time.
    #[error(transparent)]
    Refused(#[from] Refusal),
    /// What a command line says of itself.
    #[error(transparent)]
    Cli(#[from] super::CliError),
    /// A code is not good, or no longer.
    #[error("the sign-in code has been used, has expired, or was issued to another client; sign in again")]
    CodeInvalid,
    /// About sessions and throttling.
    #[error(transparent)]
    Session(#[from] crate::identity::sessions::SessionError),
    /// The client's secret cannot be opened.
    #[cfg(feature = "store")]
    #[error(transparent)]
    Seal(#[from] crate::platform::secrets::SealError),
    /// No key.
    #[cfg(feature = "store")]
    #[error(transparent)]
    Key(#[from] crate::platform::secrets::KeyringError),
    /// The database.
    #[cfg(feature = "store")]
    #[error(transparent)]
    Db(#[from] crate::platform::db::DbError),
}
