//! Queuing, claiming and launching tasks.

#![expect(clippy::unwrap_used, reason = "in a test, a panic is the report")]

pub mod desk;
pub mod fake_launcher;
pub mod warm;
