//! `plumbline-kubernetes`: the small Kubernetes API alone, to try charts against.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use clap::Parser;
use plumbline_local_kubernetes::{Options, READY_AFTER, Server};
use tokio::signal::unix::{SignalKind, signal};
use tracing_subscriber::EnvFilter;

/// A small Kubernetes API on this machine, for helm and kubectl.
#[derive(Parser)]
#[command(name = "plumbline-kubernetes", version)]
struct Arguments {
    /// Where it keeps its objects, and writes `kubeconfig` once it listens.
    #[arg(long)]
    directory: PathBuf,
    /// Where it listens; port 0 takes that of the last start, or another free one.
    #[arg(long, default_value = "127.0.0.1:0")]
    listen: SocketAddr,
    /// How long workloads take to become ready, in milliseconds.
    #[arg(long, default_value_t = READY_AFTER.as_millis() as u64)]
    ready_after_milliseconds: u64,
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let filter = EnvFilter::try_from_env("PLUMBLINE_LOG").unwrap_or_else(|_| "info".into());
    tracing_subscriber::fmt().with_env_filter(filter).with_writer(std::io::stderr).with_target(false).init();
    let arguments = Arguments::parse();
    let mut terminated = signal(SignalKind::terminate())?;
    let options = Options {
        directory: arguments.directory,
        listen: arguments.listen,
        ready_after: Duration::from_millis(arguments.ready_after_milliseconds),
        eks_token_age_max: None,
    };
    let server = Server::start(&options).await?;
    tracing::info!("listening on https://{}; KUBECONFIG={}", server.address(), server.kubeconfig().display());
    tokio::select! {
        _ = tokio::signal::ctrl_c() => {}
        _ = terminated.recv() => {}
    }
    server.stop().await
}
