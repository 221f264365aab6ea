//! Run statuses and options, which the executor protocol and workspaces also use.

pub mod lifecycle;
mod options;

pub use lifecycle::RunStatus;
pub use options::RunOptions;
