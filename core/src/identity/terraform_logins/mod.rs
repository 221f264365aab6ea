//! `terraform login`, an OAuth authorization code grant with PKCE that ends in an API key of the user.
//!
//! Invariants: a code is sent only to the announced loopback ports. It is valid for one attempt, for five minutes, while
//! the consenting session lasts, and only with its S256 verifier. Only its digest is stored. The key belongs to one
//! business unit, expires after 30 days, and never exceeds its owner's current role and grants. Whatever ends all
//! of the owner's sessions revokes it.

mod error;
mod model;
mod rules;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;

pub use error::TerraformLoginError;
pub use model::{TerraformConsent, TerraformLogin, TerraformRedirect, TokenRequest};
pub use rules::{TOKEN_PATH, discovery};
