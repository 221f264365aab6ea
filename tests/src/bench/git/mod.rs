//! The Git flow: acknowledging a webhook delivery, and queuing the runs of a push that affects many workspaces.

pub(crate) mod discovery;
mod forge;
pub(crate) mod plans;
pub(crate) mod pull_requests;
pub(crate) mod pushes;
mod repository;
pub(crate) mod state_checks;
mod webhooks;

use pushes::{Installation, PushCost};
use repository::Repository;
use reqwest::Method;
use webhooks::Push;

use crate::harness::{CpuBudget, Report, median};
use crate::server::Server;

const DELIVERIES: usize = 200;
const WORKSPACES: i32 = 1000;
const PUSHES: usize = 5;
const CPU: &str = "ms CPU of the functions";

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    acknowledgements(report).await?;
    let mut large = Installation::start(WORKSPACES).await?;
    let mut small = Installation::start(WORKSPACES / 10).await?;
    // The first push starts function processes and opens database connections.
    large.push().await?;
    small.push().await?;
    let (mut many, mut superseding, mut few) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..PUSHES {
        large.end_runs().await?;
        many.push(large.push().await?);
        superseding.push(large.push().await?);
        small.end_runs().await?;
        few.push(small.push().await?);
    }
    report_pushes(report, medians(&many), medians(&superseding), medians(&few));
    Ok(())
}

/// This server never wakes its worker, so only the `webhooks` function uses CPU.
async fn acknowledgements(report: &mut Report) -> anyhow::Result<()> {
    let server = Server::start(&["--lambda"]).await?;
    let repository = Repository::create(WORKSPACES).await?;
    webhooks::connect(&server, &repository, WORKSPACES).await?;
    let push = Push::of(&repository);
    let cost = server.measure(DELIVERIES, async |_| push.deliver(&server).await.map(drop)).await?;
    let baseline = server
        .measure(DELIVERIES, async |_| server.api(Method::GET, "/api/v1/health/live", None).await.map(drop))
        .await?;
    report.costs_at_most(
        &format!("acknowledge a signed push delivery of {} kB", push.body.len() / 1000),
        CpuBudget { server: 3.0, postgres: 0.95 },
        cost,
        &format!("; {:.2} ms for a liveness check", baseline.cpu),
    );
    Ok(())
}

fn report_pushes(report: &mut Report, many: PushCost, superseding: PushCost, few: PushCost) {
    const CASE: &str = "push that affects 500 of 1,000 workspaces";
    let other_cpu =
        |cost: PushCost| format!("Git {:.0} ms CPU, Postgres {:.0} ms CPU", cost.git, cost.postgres);
    let beside = "Terraducktel: 2,900 ms".to_owned();
    report.takes_at_most(&format!("{CASE}: delivery → runs queued"), "wall", 1000.0, many.wall, beside);
    let beside = format!("; Git {:.0} ms CPU; Terraducktel's server: 2,300 ms", many.git);
    let budget = CpuBudget { server: 200.0, postgres: 510.0 };
    report.costs_at_most(&format!("{CASE}: CPU"), budget, many.cost(), &beside);
    report.at_most(
        &format!("{CASE}, compared with 50 of 100"),
        "× the function CPU",
        12.0,
        many.functions / few.functions,
        format!(
            "50 of 100: functions {:.1} ms CPU, {}, {:.0} ms wall",
            few.functions,
            other_cpu(few),
            few.wall
        ),
    );
    let beside = format!("{}, {:.0} ms wall", other_cpu(superseding), superseding.wall);
    report.reported(&format!("{CASE} and supersedes 500 queued runs"), CPU, superseding.functions, beside);
}

fn medians(costs: &[PushCost]) -> PushCost {
    PushCost {
        wall: median(costs.iter().map(|cost| cost.wall)),
        functions: median(costs.iter().map(|cost| cost.functions)),
        git: median(costs.iter().map(|cost| cost.git)),
        postgres: median(costs.iter().map(|cost| cost.postgres)),
    }
}
