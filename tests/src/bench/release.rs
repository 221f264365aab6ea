//! The CPU of the server and Postgres for common requests, against the last release on the same machine.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use plumbline_core::platform::db::Query as _;
use serde_json::json;

use crate::git::pushes::Installation;
use crate::harness::{Report, median};
use crate::server::Server;
use crate::{lists, runs};

const VARIABLE: &str = "PLUMBLINE_BENCH_RELEASE_EMULATOR";
/// Each case, and its goal as a multiple of the last release.
const CASES: [(&str, f64); 7] = [
    ("first page of 1,000 workspaces without runs", 0.49),
    ("first page of 1,000 workspaces with 10,000 runs", 20.2),
    ("workspace edit", 1.4),
    ("POST run", 0.92),
    ("push that affects 500 of 1,000 workspaces", 0.64),
    ("all of 1,000 workspaces, just after their creation", 0.9),
    ("all of 1,000 workspaces, after 3 plans and a drift check each", 0.53),
];
const UNIT: &str = "× the last release";
const REQUESTS: usize = 200;
const PUSHES: usize = 5;

/// The last release's `plumbline-emulator`.
pub(crate) fn emulator() -> anyhow::Result<PathBuf> {
    let program = std::env::var_os(VARIABLE).map(PathBuf::from).filter(|program| program.is_file());
    program.with_context(|| format!("{VARIABLE} names no file: unset it, and run `make bench`"))
}

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let before = measure(&emulator()?).await?;
    let now = measure(&plumbline_tests::bin("plumbline-emulator")).await?;
    for (((case, goal), now), before) in CASES.into_iter().zip(now).zip(before) {
        let beside = format!("{now:.2} ms; {before:.2} ms in the last release");
        report.at_most(case, UNIT, goal, now / before, beside);
    }
    Ok(())
}

/// Milliseconds to list every workspace, before any sweep and after the program's own sweep has stored their evidence.
async fn list_all(program: &Path) -> anyhow::Result<[f64; 2]> {
    let server = Server::start_program(program, &[], &[]).await?;
    server.execute(lists::ADD_WORKSPACES).await?;
    server.execute("VACUUM ANALYZE").await?;
    let new = lists::all_workspaces(&server).await?.total();
    lists::add_runs(&server, 4).await?;
    server.execute(lists::ADD_CHECKS).await?;
    let server = store_evidence(server, program).await?;
    Ok([new, lists::all_workspaces(&server).await?.total()])
}

/// A release uses only the evidence that its own sweep has stored.
async fn store_evidence(server: Server, program: &Path) -> anyhow::Result<Server> {
    let server = server.restart_program(program, &["--sweep-seconds", "1"]).await?;
    while server.db.conn().await?.query_opt("SELECT FROM evidence_changes LIMIT 1", &[]).await?.is_some() {
        tokio::time::sleep(std::time::Duration::from_millis(200)).await;
    }
    let server = server.restart_program(program, &[]).await?;
    server.execute("VACUUM ANALYZE").await?;
    Ok(server)
}

/// Milliseconds for each of [`CASES`].
async fn measure(program: &Path) -> anyhow::Result<Vec<f64>> {
    let mut server = Server::start_program(program, &[], &[]).await?;
    let workspace = server.workspace().await?;
    server.execute(lists::ADD_WORKSPACES).await?;
    let mut costs = Vec::new();
    for thousands in [0, 10] {
        lists::add_runs(&server, thousands).await?;
        server = store_evidence(server, program).await?;
        costs.push(lists::page(&server, "workspaces").await?.total());
    }
    let path = format!("workspaces/{workspace}");
    let edit = async |n: usize| server.put(&path, &json!({ "tags": { "edit": n.to_string() } })).await;
    costs.push(server.measure(REQUESTS, edit).await?.total());
    costs.push(server.measure(REQUESTS, async |_| runs::post_run(&server, workspace).await).await?.total());
    drop(server);

    let server = Server::start_program(program, &["--wakes", "once"], &[]).await?;
    let (mut installation, mut pushes) = (Installation::on(server, 1000).await?, Vec::new());
    for _ in 0..=PUSHES {
        pushes.push(installation.push().await?.cost().total());
        installation.end_runs().await?;
    }
    // The first push opens database connections.
    costs.push(median(pushes.into_iter().skip(1)));
    drop(installation);
    costs.extend(Box::pin(list_all(program)).await?);
    Ok(costs)
}
