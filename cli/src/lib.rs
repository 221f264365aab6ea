//! `plumb`: changes infrastructure through Plumbline from a terminal or a script.
//!
//! It speaks only the public HTTP API, and only the calls declared in [`api::routes`]. What it prints to stdout is the
//! answer (a table, or with `--json` exactly the API's document); everything else, progress included, goes to stderr.
//! Tokens are never printed.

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
pub mod outcome;
pub mod output;
pub mod session;

use std::process::ExitCode;

use clap::FromArgMatches as _;

/// The whole program: parses the arguments, runs one command, says how it went.
pub fn main() -> ExitCode {
    let matches = help::command().get_matches();
    let global = args::GlobalArgs::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return failure::report(&error.into(), global.no_color),
    };
    let result = runtime.block_on(Box::pin(extensions::run(&matches, &global)));
    // A prompt or a blocked read of stdin must not keep a finished command alive.
    runtime.shutdown_background();
    match result {
        Ok(outcome) => outcome.exit_code(),
        Err(error) => failure::report(&error, global.no_color),
    }
}
