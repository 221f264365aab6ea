//! Measures the group named on the command line, and prints its rows. `make bench` runs it once per group, and compares the
//! rows with `limits.toml`. A new group also needs a heading in `tests/src/bench/README.md`.
//!
//! Every time is compared with a baseline of the same run, so that it depends little on the machine.

mod aged;
mod audit;
mod audited_requests;
mod audited_writes;
mod baselines;
mod catalog;
mod cluster_scans;
mod cycles;
mod early_diffs;
mod emulator;
mod exports;
mod functions;
mod git;
mod grants;
mod growth;
mod harness;
mod inventory;
mod lambda;
mod lists;
mod login;
mod moto;
mod neighbour;
mod plan_runs;
mod plans;
mod policies;
mod prices;
mod processes;
mod providers;
mod queue;
mod reference;
mod rehearsals;
mod release;
mod remote_plans;
mod runs;
mod server;
mod services;
mod setup;
mod state;
mod terraform;
mod terragrunt;
mod uploads;
mod warm;

use std::io::Write as _;

use anyhow::Context as _;
use harness::Report;

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let group = std::env::args().nth(1).context("no group is named: run `make bench`")?;
    let mut report = Report::new(reference::measure().await?);
    // Only a complete table goes to standard output, from which it is published.
    let outcome = Box::pin(measure(&group, &mut report)).await;
    outcome.inspect_err(|_| eprintln!("{}", report.table()))?;
    Ok(std::io::stdout().write_all(report.table().as_bytes())?)
}

async fn measure(group: &str, report: &mut Report) -> anyhow::Result<()> {
    match group {
        "policy" => policies::run(report),
        "queue" => queue::run(report).await,
        "state" => cycles::run(report).await,
        "terraform" => terraform::run(report).await,
        "runs" => runs::run(report).await,
        "end-to-end" => plan_runs::run(report).await,
        "baseline" => baselines::run(report).await,
        "release" => Box::pin(release::run(report)).await,
        "early-diff" => Box::pin(early_diffs::run(report)).await,
        "warm" => warm::run(report).await,
        "cloud-block" => remote_plans::run(report).await,
        "terragrunt" => terragrunt::run(report).await,
        "push" => git::plans::run(report).await,
        "scan" => plan_runs::cached_scan(report).await,
        "providers" => providers::run(report).await,
        "plans" => plans::run(report),
        "audit" => {
            audit::run(report).await?;
            audited_requests::run(report).await?;
            audited_writes::run(report).await
        }
        "login" => login::run(report).await,
        "functions" => functions::run(report).await,
        "uploads" => uploads::run(report).await,
        "services" => services::run(report).await,
        "catalog" => catalog::run(report).await,
        "prices" => prices::run(report).await,
        "rehearsal" => rehearsals::run(report).await,
        "export" => exports::run(report).await,
        "cluster-scan" => cluster_scans::run(report).await,
        "emulator" => emulator::run(report).await,
        "git" => git::run(report).await,
        "pull-requests" => Box::pin(git::pull_requests::run(report)).await,
        "discovery" => git::discovery::run(report).await,
        "state-check" => git::state_checks::run(report).await,
        "inventory" => inventory::run(report).await,
        "grants" => grants::run(report).await,
        "setup" => setup::run(report).await,
        "aged" => Box::pin(aged::run(report)).await,
        "growth" => Box::pin(growth::run(report)).await,
        other => anyhow::bail!("there is no group {other}"),
    }
}
