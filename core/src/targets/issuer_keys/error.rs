//! What can go wrong with the issuer.

use super::IssuerOff;
use crate::platform::access::AccessError;
use crate::platform::db::DbError;
use crate::platform::ports::SignerError;
use crate::platform::secrets::{KeyringError, SealError};

/// Why something with the issuer did not work.
#[derive(Debug, thiserror::Error)]
pub enum IssuerError {
    /// This installation has no issuer.
    #[error("the OIDC issuer is disabled: {0}")]
    Off(#[from] IssuerOff),
    /// The next key cannot sign yet.
    #[error("the next signing key {0}")]
    NextNotReady(&'static str),
    /// The workspace has no account that trusts the issuer in this way.
    #[error("the run's workspace has no matching cloud account that uses OIDC federation")]
    NoAccount,
    /// The attempt was cancelled, is over, or has not renewed its lease.
    #[error("cannot issue an OIDC token: the attempt was cancelled or has ended, or its lease has expired")]
    LeaseNotLive,
    /// The key cannot sign.
    #[error("the OIDC issuer's signing key cannot be used: {0}")]
    Unusable(&'static str),
    /// A KMS did not sign.
    #[error(transparent)]
    Signer(#[from] SignerError),
    /// The caller may not.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// The private key cannot be sealed or opened.
    #[error(transparent)]
    Seal(#[from] SealError),
    /// This function has no key of the domain.
    #[error(transparent)]
    Key(#[from] KeyringError),
    /// The database.
    #[error(transparent)]
    Db(#[from] DbError),
}
