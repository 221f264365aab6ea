//! The time and memory of `plumb state export`, for 100 and for 1,000 states.

use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use plumbline_core::platform::db::Query as _;
use reqwest::Method;
use serde_json::{Value, json};

use crate::harness::{Report, median};
use crate::server::Server;

const COUNTS: [usize; 2] = [100, 1_000];
const STATE_BYTES: usize = 100_000;
const ROUNDS: usize = 3;

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let server = Server::start(&[]).await?;
    let key = server
        .api(Method::POST, "/api/v1/api-keys", Some(&json!({ "name": "export", "capability": "apply" })))
        .await?;
    let key = serde_json::from_slice::<Value>(&key)?["token"].as_str().context("no token")?.to_owned();
    let outputs = json!({ "text": { "type": "string", "value": "x".repeat(STATE_BYTES) } });
    let (mut stored, mut figures) = (0, Vec::new());
    for count in COUNTS {
        for at in stored..count {
            let state = json!({ "version": 4, "serial": 1, "lineage": at.to_string(), "outputs": outputs, "resources": [] });
            let path = format!("/api/v1/state/{}", server.workspace().await?);
            server.api(Method::POST, &path, Some(&state)).await?;
        }
        stored = count;
        // Each write has queued the indexing of its state.
        while !server.db.conn().await?.query("SELECT FROM tasks LIMIT 1", &[]).await?.is_empty() {
            tokio::time::sleep(Duration::from_millis(250)).await;
        }
        let rounds = (0..ROUNDS).map(|_| export(&server, &key, count)).collect::<anyhow::Result<Vec<_>>>()?;
        figures.push([0, 1].map(|at| median(rounds.iter().map(|round| round[at]))));
    }
    let ([few_seconds, few_memory], [seconds, memory]) = (figures[0], figures[1]);
    let beside = format!("{seconds:.2} s; {few_seconds:.2} s for 100");
    report.at_most("export of 1,000 states", "× 100 states", 12.0, seconds / few_seconds, beside);
    let beside = format!("{memory:.1} MB for 100 MB of states; {few_memory:.1} MB for 10 MB");
    report.at_most("export of 1,000 states: peak memory", "× 100 states", 1.25, memory / few_memory, beside);
    Ok(())
}

/// Returns the seconds, and the peak memory in MB.
#[expect(clippy::disallowed_methods, reason = "it samples the memory of a running process")]
fn export(server: &Server, key: &str, count: usize) -> anyhow::Result<[f64; 2]> {
    let directory = tempfile::tempdir()?;
    let mut plumb = Command::new(plumbline_tests::bin("plumb"));
    plumb.args(["state", "export", "out", "--quiet"]).current_dir(&directory).stdout(Stdio::null());
    plumb
        .env("PLUMB_SERVER", &server.facts.url)
        .env("PLUMB_API_KEY", key)
        .env("PLUMB_CONFIG_DIR", directory.path());
    let (began, mut child, mut kilobytes) = (Instant::now(), plumb.spawn()?, 0.0);
    while child.try_wait()?.is_none() {
        let status = std::fs::read_to_string(format!("/proc/{}/status", child.id()))?;
        let peak = status
            .lines()
            .find_map(|line| line.strip_prefix("VmHWM:")?.split_whitespace().next()?.parse().ok());
        kilobytes = peak.unwrap_or(kilobytes);
        std::thread::sleep(Duration::from_millis(2));
    }
    let seconds = began.elapsed().as_secs_f64();
    ensure!(
        child.wait()?.success() && directory.path().join("out/dev").read_dir()?.count() == count,
        "the export failed"
    );
    Ok([seconds, kilobytes / 1000.0])
}
