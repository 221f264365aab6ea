//! Accepted notices: warnings that every plan of a workspace has, and that an admin has reviewed. They no longer stop an
//! automatic approval, and are still shown.
//!
//! Invariants: an acceptance covers one code with one summary in one workspace, both taken from a run. A notice that
//! doubts the plan is never accepted.

mod model;
mod rules;
pub mod service;
mod store;

pub use model::{AcceptedNotice, NoticeAcceptance};
