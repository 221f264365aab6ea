//! `plumb`: changes infrastructure through Plumbline from a terminal or a script.
//!
//! It speaks only the public HTTP API, and only the calls declared in [`ROUTES`]. What it prints to stdout is the
//! answer (a table, or with `--json` exactly the API's document); everything else, progress included, goes to stderr.
//! Tokens are never printed. Apart from [`main`], the public items are for tests.

mod api;
mod app;
mod checkout;
mod commands;
mod config;
mod directory;
mod failure;
mod flags;
mod help;
mod input;
mod loopback;
mod names;
mod outcome;
mod output;
mod references;
mod session;
mod short_ids;
mod tree;

use std::ffi::OsString;
use std::process::ExitCode;

use clap::error::ErrorKind;
use clap::{ArgMatches, FromArgMatches as _};

use crate::api::ApiError;
pub use crate::api::routes::{Method, TABLE as ROUTES};
pub use crate::api::views::{Invite, StateOutput};
use crate::app::App;
use crate::directory::Omitted;
use crate::flags::GlobalArgs;
use crate::outcome::Outcome;
use crate::references::References;
pub use crate::session::Session;
use crate::tree::Plumb;
pub use crate::tree::{command, parse};

/// The whole program: parses the arguments, runs one command, says how it went.
pub fn main() -> ExitCode {
    let references = References::default();
    let words = Vec::from_iter(std::env::args_os());
    let (parsed, global) = read_arguments(&references, &words).unwrap_or_else(|error| error.exit());
    let runtime = match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => return failure::report(&error.into(), global.no_color),
    };
    let result = runtime.block_on(Box::pin(run(parsed, words, &references, &global)));
    let exit_code = match result {
        Ok(outcome) => outcome.exit_code(),
        Err(error) => {
            let exit_code = failure::report(&error, global.no_color);
            if let Ok(app) = App::new(&global)
                && let Some(mismatch) = runtime.block_on(app.client.version_mismatch(&error))
            {
                eprintln!("{}", output::plain(&mismatch));
            }
            exit_code
        }
    };
    // A prompt or a blocked read of stdin must not keep a finished command alive.
    runtime.shutdown_background();
    exit_code
}

enum Parsed {
    Complete(ArgMatches),
    /// The error is reported unless the current directory supplies the argument.
    Incomplete(Omitted, clap::Error),
}

fn read_arguments(references: &References, words: &[OsString]) -> Result<(Parsed, GlobalArgs), clap::Error> {
    let definition = || references.accept(command());
    let error = match parse(definition, words) {
        Ok(matches) => {
            return GlobalArgs::from_arg_matches(&matches).map(|global| (Parsed::Complete(matches), global));
        }
        Err(error) => error,
    };
    if error.kind() == ErrorKind::MissingRequiredArgument
        && output::is_interactive()
        && let Some((omitted, global)) = Omitted::find(definition, words)
    {
        return Ok((Parsed::Incomplete(omitted, error), global));
    }
    Err(error)
}

async fn run(
    parsed: Parsed,
    mut words: Vec<OsString>,
    references: &References,
    global: &GlobalArgs,
) -> anyhow::Result<Outcome> {
    let parse_again = |words: &[OsString]| {
        parse(|| references.accept(command()), words).unwrap_or_else(|error| error.exit())
    };
    let mut matches = match parsed {
        Parsed::Complete(matches) => matches,
        Parsed::Incomplete(omitted, error) => {
            words = omitted.ask(&App::new(global)?, &words).await?.unwrap_or_else(|| error.exit());
            parse_again(&words)
        }
    };
    if !references.is_empty() {
        references.resolve(&App::new(global)?, &matches).await?;
        matches = parse_again(&words);
    }
    let plumb = Plumb::from_arg_matches(&matches).unwrap_or_else(|error| error.exit());
    let mut result = Box::pin(plumb.run()).await;
    if let Err(error) = &mut result
        && let Some(ApiError::Problem(problem)) = error.downcast_mut()
    {
        // The server's explanation of a conflict often refers to another run or workspace.
        if problem.status == 409
            && let Ok(app) = App::new(global)
        {
            problem.detail = app.named(&problem.detail).await;
        }
        problem.detail = output::Screen::new(global).in_unit(&problem.detail);
    }
    result
}
