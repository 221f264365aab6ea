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
mod checkout;
pub mod commands;
pub mod config;
pub mod failure;
mod help;
mod input;
pub mod loopback;
mod names;
pub mod outcome;
pub mod output;
pub mod session;
mod short_ids;
mod tree;

use std::process::ExitCode;

use clap::{ArgMatches, FromArgMatches as _};

use crate::api::ApiError;
use crate::app::App;
use crate::args::GlobalArgs;
use crate::outcome::Outcome;
use crate::short_ids::ShortIds;
use crate::tree::Plumb;
#[doc(hidden)]
pub use crate::tree::{command, parse};

/// The whole program: parses the arguments, runs one command, says how it went.
pub fn main() -> ExitCode {
    let short_ids = ShortIds::default();
    let matches = read_arguments(&short_ids);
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

fn read_arguments(short_ids: &ShortIds) -> ArgMatches {
    let words = Vec::from_iter(std::env::args_os());
    parse(|| short_ids.accept(command()), &words).unwrap_or_else(|error| error.exit())
}

async fn run(mut matches: ArgMatches, short_ids: &ShortIds, global: &GlobalArgs) -> anyhow::Result<Outcome> {
    if !short_ids.is_empty() {
        short_ids.resolve(&App::new(global)?).await?;
        matches = read_arguments(short_ids);
    }
    let plumb = Plumb::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let mut result = Box::pin(plumb.run()).await;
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
