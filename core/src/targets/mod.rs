//! What is deployed and where: workspaces, their variables and repositories, and cloud accounts.

pub mod cloud_accounts;
pub mod discovery;
pub mod git_credentials;
pub mod issuer_keys;
pub mod state_stores;
pub mod variables;
pub mod workspaces;
