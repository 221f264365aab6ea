//! Run statuses and options, which the executor protocol and workspaces also use.

pub mod lifecycle;
mod options;

pub use lifecycle::RunStatus;
pub use options::RunOptions;

/// The link to a run in comments, notifications and lock messages.
pub fn run_url(public_url: &str, run: super::ids::RunId) -> String {
    format!("{}/api/v1/runs/{run}", public_url.trim_end_matches('/'))
}
