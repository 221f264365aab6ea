//! Run statuses and options, which the executor protocol and workspaces also use.

pub mod lifecycle;
mod options;
mod selection;
pub mod step_names;

pub use lifecycle::RunStatus;
pub use options::RunOptions;
pub use selection::RunSelection;

/// A run's URL in the API. Messages for users link to [`super::links::run`] instead.
pub fn run_url(public_url: &str, run: super::ids::RunId) -> String {
    format!("{}/api/v1/runs/{run}", public_url.trim_end_matches('/'))
}
