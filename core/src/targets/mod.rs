//! What is deployed and where: workspaces, their variables and repositories, and cloud accounts.

#[cfg(feature = "store")]
pub mod changes;
pub mod cloud_accounts;
pub mod discovery;
pub mod forges;
pub mod git_credentials;
#[cfg(feature = "store")]
pub mod host_aliases;
pub mod issuer_keys;
#[cfg(feature = "store")]
pub mod objects;
#[cfg(feature = "store")]
pub mod pools;
pub mod state_stores;
pub mod variables;
pub mod workspaces;
