//! Queuing, claiming and launching tasks.

pub mod desk;
pub mod fake_launcher;
pub mod warm;
