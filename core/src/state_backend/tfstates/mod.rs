//! Terraform state: versions, the lock, uploads, quarantine.
//!
//! Invariants: the lock is a row that is never deleted, with a generation that rises. Writes are fenced by lock id and
//! generation. The live holder's write is always accepted; a write with a lost lock is quarantined, never dropped.
//! Versions of a workspace have one lineage and rising serials; another lineage comes in only by `accept_next_lineage`, or by
//! an adoption over a state that never held a resource.
//! The versions of an external state are read-only copies, which follow its backend whatever their serial and lineage.
//! Bytes are in the object store before the row that names them commits, under a key that contains the workspace's id.

mod adoption;
mod body;
mod contents;
mod counted;
pub mod details;
pub mod exports;
mod model;
#[cfg(feature = "store")]
pub(crate) mod pins;
mod pins_view;
mod rules;
#[cfg(test)]
mod tests;

#[cfg(feature = "store")]
mod error;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;

pub use crate::formats::states::{
    Adoption, AdoptionAnswer, AdoptionEffect, BadState, SERIAL_MAX, Says, StateFacts,
};
pub use crate::platform::config::Retention;
pub use adoption::AdoptionRefusal;
pub(crate) use adoption::{ExistingState, judge_adoption};
pub(crate) use body::parse_state;
pub use contents::{Addresses, StateDiff, StateOutput, StateOutputs, Unreadable, Withheld};
#[cfg(feature = "store")]
pub use error::{StateError, StateHeld};
pub use model::{
    BadLock, LockInfo, LockView, LockWaiter, QuarantinedStateView, StateConsumer, StateHead,
    StateVersionView, StateWrites,
};
pub use pins_view::{ExternalStateView, UnacceptedBackend};
pub(crate) use rules::judge_write;
pub use rules::{HeldBy, Lock, QuarantineReason, RefuseReason, Verdict, Write, WriteFence};
#[cfg(feature = "store")]
pub(crate) use store::external;
