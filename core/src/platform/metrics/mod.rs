//! What an installation says of itself in numbers. All of it is read from the database: a function remembers nothing.
//!
//! Invariants: a counter rises in the transaction of what it counts, and never falls. An attempt that failed and a task that was
//! given up are counted apart: the first is ordinary, the second wants a person.

mod model;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;

pub use model::{Mishap, QueueDepth, TaskCounts};
