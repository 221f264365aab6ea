//! Selects the credential for a repository, and turns it into what Git needs. The `git-client` feature adds the two
//! modules that do I/O.

pub mod app_keys;
#[cfg(feature = "git-client")]
pub mod app_tokens;
pub mod pem;
pub mod places;
#[cfg(feature = "git-client")]
pub mod ssh;
