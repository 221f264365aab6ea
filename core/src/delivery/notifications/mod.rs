//! Notifications about runs, service instances and rollouts: in Slack and Teams, by mail, and to a webhook.
//!
//! Invariants: a message is a task that commits with what it tells, one for each channel that the unit has set up, so it
//! is neither lost nor sent for nothing, and a dead channel keeps no other one waiting. The task holds what happened, with
//! an id that is the same at every attempt and on every channel; where it goes, and with what secret, is read when it is
//! sent. Nobody waits for a message: no run, and nobody who changes one.

pub mod messages;
mod model;
pub(crate) mod redaction;
mod rules;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;
#[cfg(feature = "store")]
pub mod tasks;
#[cfg(test)]
mod tests;

pub use crate::formats::notifications::{Channel, Event};
pub use model::{DriftFacts, DriftedResource, Encryption, Notice, PlannedCounts, RunFacts, WorkspaceFacts};
pub(crate) use model::{Errand, InstanceFacts, InstanceFailure, News, ServiceNotice};
pub(crate) use rules::encryption_at;
pub use rules::wait_after;
#[cfg(feature = "store")]
pub(crate) use store::failing_channels;
