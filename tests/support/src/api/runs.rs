//! Setup steps for runs.

pub mod uploads;
