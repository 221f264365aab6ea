//! Terragrunt configurations, read without running Terragrunt, which would execute `run_cmd` and call cloud APIs.
//!
//! The evaluation is partial: a conditional that cannot be decided gives both branches, and anything unknown becomes a
//! wildcard. Invariant: a file or path that cannot be evaluated is named in the [`Unit`], never left out silently.

pub mod commands;
mod configs;
mod environments;
mod functions;
mod mentions;
pub mod mocks;
mod paths;
mod provisions;
mod references;
mod scopes;
#[cfg(test)]
mod tests;
mod units;

pub use environments::Expectations;
pub use paths::PathPattern;
pub use provisions::Provisions;
pub use references::References;
pub use units::{File, Files, Unit};

/// The configuration file of a unit.
pub const UNIT_FILE: &str = "terragrunt.hcl";
