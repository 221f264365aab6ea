//! Fixtures for fault injection.

#![expect(clippy::unwrap_used, reason = "in a test, a panic is the report")]

pub mod checks;
pub mod gate;
pub mod stage;
pub mod worker_program;
