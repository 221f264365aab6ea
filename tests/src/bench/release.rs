//! The CPU of the server and Postgres for common requests, against release 0.4.0 on the same machine.

use std::path::{Path, PathBuf};

use serde_json::json;

use crate::git::pushes::Installation;
use crate::harness::{Report, median};
use crate::server::Server;
use crate::{lists, runs};

const VARIABLE: &str = "PLUMBLINE_BENCH_RELEASE_EMULATOR";
const CASES: [(&str, f64); 5] = [
    ("first page of 1,000 workspaces without runs", 0.25),
    ("first page of 1,000 workspaces with 10,000 runs", 0.25),
    ("workspace edit", 0.4),
    ("POST run", 0.6),
    ("push that affects 500 of 1,000 workspaces", 0.6),
];
const REQUESTS: usize = 200;
const PUSHES: usize = 5;

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let Some(release) = std::env::var_os(VARIABLE).map(PathBuf::from) else {
        for (case, budget) in CASES {
            report.not_measured(case, &format!("≤ {budget} × 0.4.0"), &format!("{VARIABLE} is not set"));
        }
        return Ok(());
    };
    let before = measure(&release, false).await?;
    let now = measure(&plumbline_tests::bin("plumbline-emulator"), true).await?;
    for (at, (case, budget)) in CASES.into_iter().enumerate() {
        let beside = format!("{:.2} ms; {:.2} ms in 0.4.0", now[at], before[at]);
        report.at_most(case, "× 0.4.0", budget, now[at] / before[at], beside);
    }
    Ok(())
}

/// Milliseconds for each of [`CASES`]. The pages of 0.4.0 read no stored evidence.
async fn measure(program: &Path, reads_evidence: bool) -> anyhow::Result<Vec<f64>> {
    let server = Server::start_program(program, &[], &[]).await?;
    let workspace = server.workspace().await?;
    server.execute(lists::ADD_WORKSPACES).await?;
    let mut costs = Vec::new();
    for thousands in [0, 10] {
        lists::add_runs(&server, thousands).await?;
        if reads_evidence {
            lists::store_evidence(&server).await?;
        }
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
    Ok(costs)
}
