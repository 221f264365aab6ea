//! Databases, object stores and state clients.

pub mod audit;
pub mod cluster;
pub mod deployment;
pub mod fake_kms;
pub mod hooked_store;
pub mod object_stores;
pub mod rekeys;
pub mod resources;
pub mod state_adoptions;
pub mod state_client;
pub mod terraform_client;

/// Whoever may read the whole audit log.
pub fn audit_context() -> plumbline_core::platform::access::Ctx {
    audit::auditor(plumbline_core::platform::access::Scope::All)
}
