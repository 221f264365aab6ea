//! Reading logs.

use std::io::IsTerminal as _;

use clap::Args;
use uuid::Uuid;

use super::follow::{Follow, Logs, finish};
use super::view::step_label;
use crate::api::views::{LogChunk, Step};
use crate::api::{Page, routes};
use crate::app::App;
use crate::failure::Usage;
use crate::outcome::Outcome;
use crate::output::Screen;

/// `plumb run logs`
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  plumb logs web-prod                 # the workspace's latest run
  plumb logs 6a1b8c4e --follow        # stream logs; exit with the run's result
  plumb logs 6a1b8c4e --step 4        # print one step's raw log

With --json, prints one chunk of a step's log and its offsets: --step N [--offset BYTES] [--limit BYTES].")]
pub(crate) struct LogsArgs {
    /// Run ID or short ID.
    run: Uuid,
    /// Stream logs until the run finishes or awaits approval.
    #[arg(long, short, conflicts_with_all = ["step", "offset", "limit"])]
    follow: bool,
    /// Print only the step with this number, as listed by `plumb run steps`.
    #[arg(long, value_name = "POSITION")]
    step: Option<i64>,
    /// Byte offset in the step's log to start from (default: 0).
    #[arg(long, requires = "step", value_name = "BYTES")]
    offset: Option<i64>,
    /// Maximum number of bytes to return with --json.
    #[arg(long, requires = "step", value_name = "BYTES")]
    limit: Option<i64>,
}

/// Prints logs to stdout.
pub(super) async fn logs(app: &App, args: &LogsArgs) -> anyhow::Result<Outcome> {
    let id = args.run.to_string();
    if args.follow {
        let logs = if app.screen.json { Logs::Hidden } else { Logs::Answer };
        let outcome = finish(app, Follow::from_beginning(app, &id, logs)).await?;
        super::expiry::note(app, &id).await;
        return Ok(outcome);
    }
    match args.step {
        Some(step) if app.screen.json => {
            let call = app.client.call(routes::READ_LOG, [&id]).query("position", Some(step));
            let piece = call.query("offset", args.offset).query("limit", args.limit).send().await?;
            app.screen.document(&piece)?;
        }
        Some(step) => {
            let print = if std::io::stdout().is_terminal() { Screen::print_log } else { Screen::print_exact };
            print_step(app, &id, step, args.offset.unwrap_or(0), print).await?;
        }
        None if app.screen.json => {
            return Err(Usage::error("--json requires --step POSITION; see plumb run steps"));
        }
        None => print_all(app, &id).await?,
    }
    Ok(Outcome::Done)
}

async fn print_all(app: &App, id: &str) -> anyhow::Result<()> {
    let steps: Page<Step> = app.client.call(routes::LIST_STEPS, [id]).send().await?.read()?;
    if steps.items.iter().all(|step| step.log_bytes == 0) {
        super::expiry::note(app, id).await;
    }
    for step in steps.items.iter().filter(|step| step.log_bytes > 0) {
        app.screen.note(&format!("── {} {} ──", step.phase, step_label(step)));
        print_step(app, id, step.position, 0, Screen::print_log).await?;
        if step.log_truncated {
            app.screen.tell("(the log exceeded the size limit; its middle part was removed)");
        }
    }
    Ok(())
}

async fn print_step(
    app: &App,
    id: &str,
    position: i64,
    mut offset: i64,
    print: fn(&Screen, &str) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let mut pending = String::new();
    loop {
        let call = app.client.call(routes::READ_LOG, [id]);
        let call = call.query("position", Some(position)).query("offset", Some(offset));
        let chunk: LogChunk = call.send().await?.read()?;
        pending.push_str(&chunk.text);
        if chunk.complete || chunk.next_offset <= offset {
            return print(&app.screen, &pending);
        }
        // A chunk may end inside a colour sequence, so only whole lines are printed.
        let rest = pending.split_off(pending.rfind('\n').map_or(0, |at| at + 1));
        print(&app.screen, &std::mem::replace(&mut pending, rest))?;
        offset = chunk.next_offset;
    }
}
