//! The conformance suite of launchers.

pub mod conformance;
