//! Metric scrapes: task counters, queue depths and the state of the fleet.

#[cfg(feature = "store")]
pub mod service;

use crate::platform::metrics::{QueueDepth, TaskCounts};
use crate::provisioning::instances::Fleet;

/// Everything that one scrape shows.
#[derive(Clone, Debug)]
pub struct Metrics {
    /// For every kind, also if nothing has happened to it: a series that begins at 1 shows no increase.
    pub counts: Vec<TaskCounts>,
    /// For every kind and unit with live tasks.
    pub depths: Vec<QueueDepth>,
    /// Services, and what a person should look at.
    pub fleet: Fleet,
    /// Since leases were last swept, in seconds; `None` before the first sweep.
    pub sweep_age_seconds: Option<i64>,
}
