//! Warm executors: launched ahead of time, and bound to a claimed task in place of a launch.
//!
//! Invariants: a slot holds at most one executor. Its ticket cannot be redeemed before it is bound. Binding and retiring
//! both take the ticket from the slot, so only one of them succeeds, once. A bound executor is an ordinary executor.
//!
//! They hide the slow start of Fargate. Agents could too, but would serve one business unit, and their shared token would
//! let one run take another's ticket.

mod service;
mod store;
mod sweeps;

use std::time::Duration;

pub use service::{bind, poll, replenish, requeue_unredeemed};
pub(crate) use store::list as list_slots;
pub use sweeps::sweep;

/// Only an executor that has polled within this time gets a task.
const READY_WITHIN: Duration = Duration::from_secs(5);
/// What launchers get as the lease token. Each launch has its own ID, so it never changes.
const LEASE_TOKEN: i64 = 1;
