//! Request bodies and setup steps of the API.

pub mod auto_apply;
pub mod cloud_accounts;
pub mod gates;
pub mod issuer_keys;
pub mod pools;
pub mod restores;
pub mod runs;
pub mod schedules;
pub mod terraform_logins;
