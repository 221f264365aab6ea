//! Schedules: runs that begin by themselves, at the times that a cron expression names in a time zone.
//!
//! Invariants: a due time starts at most one run, however many reconcilers look. After an outage a schedule runs once, not
//! once for each time that was missed. While its last run is under way it starts none, and says so. Nothing that is wrong
//! with one schedule keeps another from its time. A schedule that only a grant allowed pauses when its user loses the right.
//! A grant cannot change any other schedule, and its drift schedule does not replace the business unit's drift interval.
//!
//! A schedule that approves its own runs accepts commands, cautions and unknown providers only to destroy a workspace, or
//! to rebuild one that a schedule destroyed. A rebuild cannot avoid them, and has nothing running to harm.

#[cfg(feature = "store")]
mod error;
pub mod model;
#[cfg(feature = "store")]
pub mod service;
#[cfg(feature = "store")]
mod store;
#[cfg(feature = "store")]
pub mod sweeps;
#[cfg(feature = "store")]
mod sweeps_store;
#[cfg(test)]
mod tests;
mod timing;
pub mod warnings;

#[cfg(feature = "store")]
pub use error::ScheduleError;
#[doc(inline)]
pub use model::LastTime;
pub use timing::Timing;
