//! An OIDC issuer of our own: clouds trust its tokens, so that runs need no stored keys.
//!
//! Invariants: a private key is opened only by the function that signs; what is published of it is its public half. One
//! key signs at a time; the next one is published long before it does, and the one before it until its tokens are over.
//! A token's subject has only IDs that never change and names from the catalog. A token is made only for an attempt whose
//! lease is live.

mod model;
mod rules;

#[cfg(feature = "store")]
mod error;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
pub(crate) mod signing;
#[cfg(feature = "store")]
mod store;
#[cfg(test)]
mod tests;

#[cfg(feature = "store")]
pub use crate::formats::public_key::{RsaKeyError, RsaPublicKey};
#[cfg(feature = "store")]
pub use error::IssuerError;
pub use model::{Discovery, IssuerKeyStatus, IssuerKeyView, Jwk, Jwks, RotateIssuerKey, RotatedIssuerKey};
#[cfg(feature = "store")]
pub(crate) use rules::phase_word;
pub use rules::{IssuerOff, TOKEN_AGE_MAX, issuer, subject};
pub(crate) use rules::{check_audience, instance_subject, inventory_subject};
pub(crate) use rules::{state_check_subject, workspace_subject};
#[cfg(feature = "store")]
pub use signing::LocalTokenSigner;
#[cfg(feature = "store")]
pub use signing::publish_first_keys;
