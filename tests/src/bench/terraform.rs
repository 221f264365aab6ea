//! `terraform apply` against us and against a backend that keeps the state in memory.
//!
//! Ours may not answer a lock, a state or an unlock before it is on disk, which on this machine may take longer than all else. The
//! baseline therefore waits for the disk as often, with one line of text; how it fares without stands beside it.

use std::collections::HashMap;
use std::fmt::Write as _;
use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Instant;

use anyhow::{Context as _, ensure};
use axum::Router;
use axum::body::Bytes;
use axum::extract::{OriginalUri, State};
use axum::http::{Method, StatusCode};
use axum::routing::any;
use tokio::process::Command;

use crate::harness::{Report, median};
use crate::server::Server;

/// Resources, rounds, and how many times as long it may take. A short apply is a matter of a few milliseconds, which one slow sync
/// of the disk outweighs. The lock, the write and the unlock must each reach the disk, so the baseline keeps a journal too.
/// One resource may cost more, because a tenth of its apply is too little for five calls.
const APPLIES: [(usize, usize, f64); 3] = [(1, 61, 1.25), (50, 101, 1.1), (500, 21, 1.1)];

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let program = find_program().context("terraform is not on PATH")?;
    let server = Server::start(&[]).await?;
    let journal = tempfile::NamedTempFile::new_in(env!("CARGO_TARGET_TMPDIR"))?;
    let durable = serve_memory(Some(journal.reopen()?)).await?;
    let forgetful = serve_memory(None).await?;
    for (resources, rounds, ratio_max) in APPLIES {
        let (mut ours, mut theirs, mut least) = (Vec::new(), Vec::new(), Vec::new());
        for round in 0..rounds {
            let address = format!("{}/api/v1/state/{}", server.facts.url, server.workspace().await?);
            ours.push(apply(&program, &address, &server.token, resources).await?);
            for (memory, times) in [(&durable, &mut theirs), (&forgetful, &mut least)] {
                let address = format!("{memory}/{resources}-{round}");
                times.push(apply(&program, &address, "none", resources).await?);
            }
        }
        // Round by round: from one to the next the machine's speed changes by more than what is measured.
        let ratio = median(ours.iter().zip(&theirs).map(|(ours, theirs)| ours / theirs));
        let (ours, theirs, least) = (median(ours), median(theirs), median(least));
        report.at_most(
            &format!("terraform apply, {resources} resources"),
            "× an in-memory HTTP backend with a journal",
            ratio_max,
            ratio,
            format!("{ours:.3} s; {theirs:.3} s with the journal, {least:.3} s without"),
        );
    }
    Ok(())
}

fn find_program() -> Option<PathBuf> {
    if let Some(named) = std::env::var_os("PLUMBLINE_TERRAFORM") {
        return Some(named.into());
    }
    let path = std::env::var_os("PATH")?;
    ["terraform", "tofu"]
        .iter()
        .flat_map(|name| std::env::split_paths(&path).map(move |directory| directory.join(name)))
        .find(|program| program.is_file())
}

/// Seconds that an apply of new resources takes. The initialisation before it is not counted.
async fn apply(program: &Path, address: &str, token: &str, resources: usize) -> anyhow::Result<f64> {
    let directory = tempfile::tempdir()?;
    let mut text = String::from("terraform {\n  backend \"http\" {}\n}\n");
    for n in 0..resources {
        writeln!(text, "resource \"terraform_data\" \"r{n}\" {{\n  input = \"value {n}\"\n}}")?;
    }
    std::fs::write(directory.path().join("main.tf"), text)?;
    terraform(program, directory.path(), address, token, &["init", "-input=false"]).await?;
    let began = Instant::now();
    terraform(program, directory.path(), address, token, &["apply", "-auto-approve", "-input=false"]).await?;
    Ok(began.elapsed().as_secs_f64())
}

async fn terraform(
    program: &Path,
    directory: &Path,
    address: &str,
    token: &str,
    arguments: &[&str],
) -> anyhow::Result<()> {
    let output = Command::new(program)
        .args(arguments)
        .current_dir(directory)
        .env("TF_HTTP_ADDRESS", address)
        .env("TF_HTTP_LOCK_ADDRESS", format!("{address}/lock"))
        .env("TF_HTTP_UNLOCK_ADDRESS", format!("{address}/lock"))
        .env("TF_HTTP_LOCK_METHOD", "POST")
        .env("TF_HTTP_UNLOCK_METHOD", "DELETE")
        .env("TF_HTTP_UPDATE_METHOD", "PUT")
        .env("TF_HTTP_USERNAME", "terraform")
        .env("TF_HTTP_PASSWORD", token)
        .env("CHECKPOINT_DISABLE", "1")
        .output()
        .await
        .context("terraform cannot be run")?;
    ensure!(output.status.success(), "terraform: {}", String::from_utf8_lossy(&output.stderr));
    Ok(())
}

/// States by path, and where each change is noted before it is answered.
#[derive(Clone)]
struct Memory {
    states: Arc<Mutex<HashMap<String, Bytes>>>,
    journal: Option<Arc<File>>,
}

impl Memory {
    /// Waits until a line about a change is on disk.
    async fn note(&self, method: &Method) -> std::io::Result<()> {
        let Some(journal) = self.journal.clone() else { return Ok(()) };
        let line = format!("{method}\n");
        let noted = tokio::task::spawn_blocking(move || {
            (&*journal).write_all(line.as_bytes())?;
            journal.sync_data()
        });
        noted.await.unwrap_or_else(|error| Err(std::io::Error::other(error)))
    }
}

/// The least that Terraform needs: locks are always granted.
async fn serve_memory(journal: Option<File>) -> anyhow::Result<String> {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("http://{}", listener.local_addr()?);
    let router = Router::new()
        .fallback(any(remember))
        .with_state(Memory { states: Arc::default(), journal: journal.map(Arc::new) })
        .layer(axum::extract::DefaultBodyLimit::disable());
    tokio::spawn(async move { axum::serve(listener, router).await });
    Ok(url)
}

async fn remember(
    State(memory): State<Memory>,
    method: Method,
    OriginalUri(uri): OriginalUri,
    body: Bytes,
) -> (StatusCode, Bytes) {
    let path = uri.path().to_owned();
    if method != Method::GET && memory.note(&method).await.is_err() {
        return (StatusCode::INTERNAL_SERVER_ERROR, Bytes::new());
    }
    if path.ends_with("/lock") {
        return (StatusCode::OK, Bytes::new());
    }
    let mut states = memory.states.lock().expect("no holder panics");
    match method {
        Method::PUT => {
            states.insert(path, body);
            (StatusCode::OK, Bytes::new())
        }
        _ => match states.get(&path) {
            Some(state) => (StatusCode::OK, state.clone()),
            None => (StatusCode::NO_CONTENT, Bytes::new()),
        },
    }
}
