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
mod stacks;
#[cfg(test)]
mod tests;
mod units;

pub use environments::Expectations;
pub use paths::PathPattern;
pub use provisions::Provisions;
pub use references::References;
pub use stacks::{GeneratedStack, GeneratedUnit, Origin, Stack};
pub use units::{File, Files, Unit};

/// The configuration file of a unit.
pub const UNIT_FILE: &str = "terragrunt.hcl";
/// The file that declares the units of a stack.
pub const STACK_FILE: &str = "terragrunt.stack.hcl";
/// The default output directory, beside the stack file.
pub const STACK_DIRECTORY: &str = ".terragrunt-stack";
/// The `values` of a unit or nested stack.
pub const VALUES_FILE: &str = "terragrunt.values.hcl";

/// Whether a path leads through a [`STACK_DIRECTORY`].
pub fn is_in_stack_directory(path: &str) -> bool {
    path.split('/').any(|name| name == STACK_DIRECTORY)
}
