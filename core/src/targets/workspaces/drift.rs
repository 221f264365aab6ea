//! What is known of a workspace's drift: what the last good look has found, and whether that is in doubt.

pub use super::drift_store::{doubt, record};
pub(crate) use super::drift_store::{record_at, set_status};
