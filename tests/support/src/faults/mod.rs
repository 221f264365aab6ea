//! Fixtures for fault injection.

pub mod checks;
pub mod gate;
pub mod stage;
pub mod worker_program;
