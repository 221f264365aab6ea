//! `plumb`: changes infrastructure through Plumbline from a terminal or a script.
//!
//! It speaks only the public HTTP API, and only the calls declared in [`api::routes`]. What it prints to stdout is the
//! answer (a table, or with `--json` exactly the API's document); everything else, progress included, goes to stderr.
//! Tokens are never printed.
//!
//! `#[doc(hidden)]` items that were added after 0.2.0 are internal, and can change in any release.

pub mod api;
pub mod app;
pub mod args;
pub mod commands;
pub mod config;
mod extensions;
pub mod failure;
mod help;
mod input;
pub mod loopback;
mod names;
pub mod outcome;
pub mod output;
pub mod session;
mod short_ids;

use std::process::ExitCode;

use clap::{ArgMatches, FromArgMatches as _};

use crate::api::ApiError;
use crate::app::App;
use crate::args::GlobalArgs;
use crate::outcome::Outcome;
use crate::short_ids::ShortIds;

/// The whole program: parses the arguments, runs one command, says how it went.
pub fn main() -> ExitCode {
    let short_ids = ShortIds::default();
    let matches = short_ids.accept(help::command()).get_matches();
    let global = GlobalArgs::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return failure::report(&error.into(), global.no_color),
    };
    let result = runtime.block_on(Box::pin(run(matches, &short_ids, &global)));
    // A prompt or a blocked read of stdin must not keep a finished command alive.
    runtime.shutdown_background();
    match result {
        Ok(outcome) => outcome.exit_code(),
        Err(error) => failure::report(&error, global.no_color),
    }
}

async fn run(mut matches: ArgMatches, short_ids: &ShortIds, global: &GlobalArgs) -> anyhow::Result<Outcome> {
    if !short_ids.is_empty() {
        short_ids.resolve(&App::new(global)?).await?;
        matches = short_ids.accept(help::command()).get_matches();
    }
    let mut result = Box::pin(extensions::run(&matches, global)).await;
    // The server's explanation of a conflict often refers to another run or workspace.
    if let Err(error) = &mut result
        && let Some(ApiError::Problem(problem)) = error.downcast_mut()
        && problem.status == 409
        && let Ok(app) = App::new(global)
    {
        problem.detail = app.named(&problem.detail).await;
    }
    result
}
