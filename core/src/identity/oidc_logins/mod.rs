//! Sign-in through the identity provider that the installation named.
//!
//! The function `signin` speaks with the provider; what its answer means is decided here. Invariants: a person is found
//! by issuer and subject, and by a *verified* e-mail only while nobody is known by those; a return from the provider is
//! good once, and so is the code that follows from it; the code is kept as a digest, lives a minute, and one that was
//! bound to a CLI or a browser is worth nothing without its secret. What groups give is decided anew at every
//! sign-in, and what a person gave is left alone.
//!
//! In `oidc` mode, superadmins keep their passwords, or a lost provider would lock everyone out. Other users do not, or
//! they could bypass the provider's second factor.

mod claims;
mod error;
mod rules;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
pub mod settings;
#[cfg(feature = "store")]
pub mod setup;
#[cfg(feature = "store")]
mod store;
#[cfg(test)]
mod tests;
#[cfg(feature = "store")]
pub mod trade;
#[cfg(feature = "store")]
pub mod trust;

pub use crate::platform::config::{Granted, MappingError, RoleMapping};
pub use claims::find_claim;
pub use claims::{ClaimsError, Identity, VERIFICATION_CLAIMS};
pub use error::{OidcError, Refusal};
pub use rules::{COOKIE_AGE, Cli, CliError, is_over};
