//! `plumbline-server`: Plumbline without Lambda.

use std::io::Write as _;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::Duration;

use anyhow::Context as _;
use clap::Parser;
use plumbline_agent::AgentError;
use plumbline_runtime::Environment;
use plumbline_server::{Server, listen_address};
use tokio::net::TcpListener;
use tokio::signal::unix::{SignalKind, signal};
use tokio_util::sync::CancellationToken;

const HEALTH_TIMEOUT: Duration = Duration::from_secs(5);

/// Run Plumbline with an external Postgres server, and a directory or S3 bucket for objects. Settings are environment variables.
#[derive(Debug, Parser)]
#[command(name = "plumbline-server", version)]
enum Command {
    /// Serve the API and run the background functions until SIGTERM.
    Serve,
    /// Migrate the database, and create the functions' roles and the first admin.
    Migrate,
    /// Exit with 0 if the server or watchdog at PLUMBLINE_LISTEN is ready.
    Health,
    /// Notify Slack when the API or the database is down, until SIGTERM. Run it outside the server.
    Watchdog,
    /// Start executors as Docker containers on behalf of the servers, which then need no access to Docker.
    DockerLauncher,
    /// Run the plans and applies of an agent pool in this network. Needs only outbound HTTPS.
    Agent(plumbline_agent::Arguments),
    /// Write an object of the object store to standard output, such as a state file that `plumb admin after-restore` names.
    GetObject {
        /// The object's key.
        key: String,
    },
    /// Copy and verify every object of the bucket in PLUMBLINE_BLOBS into a directory store. Stop the servers first.
    /// If the copy is interrupted, repeat it.
    CopyObjects {
        /// An existing directory.
        directory: PathBuf,
    },
}

#[tokio::main]
async fn main() -> ExitCode {
    let command = Command::parse();
    // Logs go to standard output, where they would corrupt an object.
    let has_logs = !matches!(command, Command::GetObject { .. });
    if has_logs {
        plumbline_runtime::init_logs(env!("CARGO_BIN_NAME"));
    }
    let outcome = Box::pin(run(command)).await;
    match &outcome {
        Err(error) if has_logs => tracing::error!("{error:#}"),
        Err(error) => eprintln!("error: {error:#}"),
        Ok(()) => {}
    }
    plumbline_telemetry::flush().await;
    match outcome {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => ExitCode::from(error.downcast_ref::<AgentError>().map_or(1, AgentError::exit_code)),
    }
}

async fn run(command: Command) -> anyhow::Result<()> {
    match command {
        Command::Serve => {
            plumbline_http::check_proxies().map_err(anyhow::Error::msg)?;
            serve().await
        }
        Command::Migrate => {
            let deployment = Box::pin(plumbline_migrate::deploy_from_environment()).await?;
            tracing::info!(
                deployment.report.migrations_applied,
                deployment.admin_created,
                "the database is up to date"
            );
            Ok(())
        }
        Command::Agent(arguments) => Ok(Box::pin(plumbline_agent::run(arguments, on_signal()?)).await?),
        Command::Health => check_health().await,
        Command::Watchdog => {
            let (stop, environment) = (on_signal()?, Environment::load().await?);
            plumbline_server::run_watchdog(&environment, listen(listen_address(&environment)?).await?, stop)
                .await
        }
        Command::CopyObjects { directory } => Box::pin(copy_objects(&directory)).await,
        Command::GetObject { key } => print_object(&key).await,
        Command::DockerLauncher => {
            plumbline_containers::serve_docker_launcher(on_signal()?.cancelled_owned()).await
        }
    }
}

async fn serve() -> anyhow::Result<()> {
    let stop = on_signal()?;
    let environment = Environment::load().await?;
    let address = listen_address(&environment)?;
    environment.get("PLUMBLINE_LAUNCHER", "where executors run: docker, kubernetes, ecs or local")?;
    let launcher = Box::pin(plumbline_worker::launcher::from_environment()).await?;
    let server = Box::pin(Server::new(&environment, launcher)).await?;
    server.run(listen(address).await?, stop).await
}

async fn listen(address: SocketAddr) -> anyhow::Result<TcpListener> {
    let listener = TcpListener::bind(address)
        .await
        .with_context(|| format!("cannot listen on {address} (PLUMBLINE_LISTEN)"))?;
    tracing::info!(address = %listener.local_addr()?, "listening");
    Ok(listener)
}

async fn copy_objects(directory: &Path) -> anyhow::Result<()> {
    let bucket = plumbline_runtime::s3_store(&Environment::load().await?).await?;
    let bucket = bucket.context("PLUMBLINE_BLOBS is invalid: must be the s3://bucket to copy from")?;
    let copied = plumbline_server::copy_objects(&bucket, directory).await?;
    tracing::info!("every object is verified: {} written, {} unchanged", copied.written, copied.unchanged);
    Ok(())
}

async fn check_health() -> anyhow::Result<()> {
    let mut address = listen_address(&Environment::of_process())?;
    match address {
        _ if !address.ip().is_unspecified() => {}
        SocketAddr::V4(_) => address.set_ip(Ipv4Addr::LOCALHOST.into()),
        SocketAddr::V6(_) => address.set_ip(Ipv6Addr::LOCALHOST.into()),
    }
    let http = reqwest::Client::builder().no_proxy().timeout(HEALTH_TIMEOUT).build()?;
    http.get(format!("http://{address}/api/v1/health/ready?object_store=false"))
        .send()
        .await?
        .error_for_status()?;
    Ok(())
}

async fn print_object(key: &str) -> anyhow::Result<()> {
    let object = plumbline_server::read_object(&Environment::load().await?, key).await?;
    let mut stdout = std::io::stdout();
    Ok(stdout.write_all(&object).and_then(|()| stdout.flush())?)
}

/// A token that SIGTERM or SIGINT cancels.
fn on_signal() -> std::io::Result<CancellationToken> {
    let stop = CancellationToken::new();
    for kind in [SignalKind::terminate(), SignalKind::interrupt()] {
        let (mut signals, stop) = (signal(kind)?, stop.clone());
        tokio::spawn(async move {
            signals.recv().await;
            stop.cancel();
        });
    }
    Ok(stop)
}
