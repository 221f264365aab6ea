//! The memory that the API function needs to check and copy the largest upload of uncommitted code.

use std::time::Instant;

use anyhow::{Context as _, ensure};
use plumbline_core::formats::protocol::Presigned;
use plumbline_core::formats::uploads::ARCHIVE_BYTES_MAX;
use reqwest::Method;
use serde_json::{Value, json};

use crate::harness::Report;
use crate::processes::{forget_highest_memory, memory_megabytes};
use crate::server::Server;

const FUNCTION: &str = "plumbline-api";
/// Random bytes do not compress, and the archive's own headers need some room.
const LARGE_BYTES: u64 = ARCHIVE_BYTES_MAX - (128 << 10);
/// Several, so that memory which is never returned shows.
const ROUNDS: usize = 3;

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let server = Server::start(&["--lambda"]).await?;
    let workspace = format!("/api/v1/workspaces/{}", server.workspace().await?);
    server.api(Method::PUT, &format!("{workspace}/upload-mode"), Some(&json!({ "uploads": "plan" }))).await?;
    // The first upload opens the connections.
    upload(&server, &workspace, archive(1).await?).await?;
    let large = archive(LARGE_BYTES).await?;
    let (before, _) = memory(&server)?;
    server.function(FUNCTION).into_iter().try_for_each(forget_highest_memory)?;
    let mut slowest = 0.0_f64;
    for _ in 0..ROUNDS {
        slowest = slowest.max(upload(&server, &workspace, large.clone()).await?);
    }
    let (_, peak) = memory(&server)?;
    let beside =
        format!("api: peak {peak:.1} MB; {before:.1} MB before; {slowest:.1} s to check and copy it");
    report.at_most("function memory that a 100 MiB upload adds", "MB", 30.0, peak - before, beside);
    Ok(())
}

async fn archive(random_bytes: u64) -> anyhow::Result<bytes::Bytes> {
    let scratch = tempfile::tempdir()?;
    let line =
        format!("head -c {random_bytes} /dev/urandom > data && touch main.tf && tar -czf - data main.tf");
    let mut shell = tokio::process::Command::new("sh");
    let output = shell.args(["-c", line.as_str()]).current_dir(scratch.path()).output().await?;
    ensure!(output.status.success(), "{line}: {}", String::from_utf8_lossy(&output.stderr));
    Ok(output.stdout.into())
}

/// Returns the seconds that the server took to accept the archive.
async fn upload(server: &Server, workspace: &str, archive: bytes::Bytes) -> anyhow::Result<f64> {
    let created = server.api(Method::POST, &format!("{workspace}/uploads"), Some(&json!({}))).await?;
    let created: Value = serde_json::from_slice(&created)?;
    let put: Presigned = serde_json::from_value(created["put"].clone())?;
    let mut request = server.http.put(&put.url).body(archive);
    for (name, value) in &put.headers {
        request = request.header(name, value);
    }
    request
        .send()
        .await
        .and_then(reqwest::Response::error_for_status)
        .map_err(reqwest::Error::without_url)?;
    let finish = format!("{workspace}/uploads/{}/finish", created["id"].as_str().context("an upload ID")?);
    let began = Instant::now();
    server.api(Method::POST, &finish, Some(&json!({}))).await?;
    Ok(began.elapsed().as_secs_f64())
}

/// Resident memory of the function's largest process, now and at its highest.
fn memory(server: &Server) -> anyhow::Result<(f64, f64)> {
    let processes = server.function(FUNCTION);
    ensure!(!processes.is_empty(), "the function {FUNCTION} has no process");
    let mut most = (0.0_f64, 0.0_f64);
    for pid in processes {
        let (now, highest) = memory_megabytes(pid)?;
        most = (most.0.max(now), most.1.max(highest));
    }
    Ok(most)
}
