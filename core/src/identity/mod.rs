//! Who is calling: users, sessions, API keys, single sign-on and CI tokens.

pub mod api_keys;
pub mod ci_logins;
pub mod oidc_logins;
pub mod presence;
pub mod sessions;
pub mod terraform_logins;
pub mod users;

#[cfg(feature = "store")]
pub mod callers;
