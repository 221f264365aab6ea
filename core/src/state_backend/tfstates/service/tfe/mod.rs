//! The state as clients of the HCP Terraform API use it.
//!
//! These clients send no lock ID and no SHA-256. The lock's ID is therefore derived from the caller's API key, and a
//! state is verified against its MD5 before it becomes an ordinary write, with the same fencing and quarantine.

mod locks;
mod reads;
mod staging;
mod writes;

pub use locks::{force_unlock, lock, refuse_forced, unlock};
pub use reads::{current_version, outputs, shared_outputs, shared_version};
pub use staging::staging_tokens;
pub(super) use staging::sweep_staged;
pub use writes::{AnnouncedState, StagedState, Written, finalize, find_workspace_of_staged, stage, write};
