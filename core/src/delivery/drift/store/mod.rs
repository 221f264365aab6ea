//! SQL of drift reports.

pub(super) mod evidence;
pub(super) mod fleet;
pub(super) mod reports;
