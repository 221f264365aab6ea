//! `plumbline-server agent`: its flags, its polling loop and `--check`.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use plumbline_core::formats::protocol::agents::{Checked, RegisterRequest, SLOTS_MAX};
use serde_json::json;
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::CancellationToken;

use crate::config::SLOTS_DEFAULT;
use crate::directory::{CONTAINER_COPY, Identity};
use crate::executors::check_launcher;
use crate::transport::{REGISTER, call, token_refused};
use crate::{Agent, AgentError, Config, Http, launchers};

const INTERVAL_MIN: Duration = Duration::from_millis(250);
/// Well below the time after which an agent counts as offline.
const INTERVAL_MAX: Duration = Duration::from_secs(15);
/// How often the launcher is asked whether a slot has freed.
const PROCESS_WATCH_INTERVAL: Duration = Duration::from_millis(100);
const CONTAINER_WATCH_INTERVAL: Duration = Duration::from_secs(1);
/// After SIGTERM, an idle agent exits without its last report once this many syncs in a row have failed.
const DRAIN_FAILURES_MAX: u32 = 3;

/// The flags of the agent.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// The server's HTTPS URL. Executors use it too.
    #[arg(long, value_name = "URL")]
    server: String,
    /// File with the pool token. Replace it to rotate the token without a restart.
    #[arg(long, value_name = "FILE")]
    token_file: PathBuf,
    /// Persistent directory for this agent's identity, executor logs and cache.
    #[arg(long, default_value = "/var/lib/plumbline-agent")]
    directory: PathBuf,
    /// Display name (default: the host name).
    #[arg(long)]
    name: Option<String>,
    /// Maximum concurrent plans and applies.
    #[arg(long, default_value_t = SLOTS_DEFAULT, value_parser = clap::value_parser!(u16).range(1..=i64::from(SLOTS_MAX)))]
    slots: u16,
    /// Exit after one plan or apply.
    #[arg(long)]
    once: bool,
    /// Test the host, the token and the connections to the server, the object store and the launcher, then exit.
    #[arg(long)]
    check: bool,
    /// Execute runs as the agent's own user. Every run can then read the pool token.
    #[arg(long)]
    no_isolation: bool,
}

/// Runs an agent until it has drained. Cancelling `stop` starts the drain.
pub async fn run(arguments: Arguments, stop: CancellationToken) -> Result<(), AgentError> {
    plumbline_http::check_proxies().map_err(|why| AgentError::setup(anyhow::Error::msg(why)))?;
    let http = Http::new(&arguments.server)?;
    let mut config = Config::new(&arguments.server, &arguments.token_file, &arguments.directory);
    config.name = arguments.name.unwrap_or(config.name);
    config.slots = arguments.slots.into();
    config.once = arguments.once;
    let (launcher, docker) =
        launchers::from_environment(&mut config, !arguments.no_isolation).map_err(AgentError::setup)?;
    check_launcher(&*launcher).await?;
    if arguments.check {
        return check(&config, &http).await;
    }
    let watch_interval =
        if launcher.name() == "local" { PROCESS_WATCH_INTERVAL } else { CONTAINER_WATCH_INTERVAL };
    let mut agent = Agent::open(config, Arc::new(http), launcher)?;
    if let Some(docker) = docker {
        agent.deliveries.watch(docker, arguments.directory.join(CONTAINER_COPY));
    }
    poll(&mut agent, watch_interval, &stop).await
}

async fn poll(
    agent: &mut Agent,
    watch_interval: Duration,
    stop: &CancellationToken,
) -> Result<(), AgentError> {
    let (mut failures, mut is_online, mut is_stopping) = (0_u32, false, false);
    while !agent.is_finished() {
        let synced = agent.sync().await;
        let was_online = std::mem::replace(&mut is_online, synced.is_ok());
        failures = if is_online { 0 } else { failures.saturating_add(1) };
        // Exiting could end executors that share the agent's container.
        let is_idle = agent.executors.running() == 0;
        let interval = match synced {
            Ok(round) => round.interval,
            Err(error @ (AgentError::Setup(_) | AgentError::Refused(_))) if is_idle => return Err(error),
            Err(error) => {
                tracing::warn!(%error, "the sync failed");
                INTERVAL_MIN * 2_u32.saturating_pow(failures)
            }
        };
        if is_online && !was_online {
            tracing::info!("the agent is online");
        }
        if agent.is_finished() || (is_stopping && is_idle && failures >= DRAIN_FAILURES_MAX) {
            break;
        }
        let interval = interval.clamp(INTERVAL_MIN, INTERVAL_MAX).mul_f64(rand::random_range(0.8..1.2));
        tokio::select! {
            biased;
            () = stop.cancelled(), if !is_stopping => {
                tracing::info!("draining: the agent exits when its executors have ended");
                is_stopping = true;
                agent.drain();
            }
            () = wait(agent, interval, watch_interval) => {}
        }
    }
    Ok(())
}

/// Returns after `interval`, or as soon as a slot frees.
async fn wait(agent: &mut Agent, interval: Duration, watch_interval: Duration) {
    let (deadline, running) = (Instant::now() + interval, agent.executors.running());
    while running > 0 && Instant::now() + watch_interval < deadline {
        tokio::time::sleep(watch_interval).await;
        agent.executors.observe().await;
        if agent.executors.running() < running {
            return;
        }
    }
    sleep_until(deadline).await;
}

/// Registers nothing and takes no lock, so it works beside a running agent.
async fn check(config: &Config, http: &Http) -> Result<(), AgentError> {
    let token = config.read_token().map_err(AgentError::setup)?;
    let identity = Identity::find(&config.directory).map_err(AgentError::setup)?;
    let previous_pool_id =
        identity.filter(|one| one.machine_id == config.machine_id).map(|one| one.agent.pool_id);
    let request =
        RegisterRequest { agent: config.description(), previous_secret: None, previous_pool_id, check: true };
    let checked = call::<Checked>(http, REGISTER, &token, json!(request)).await?.ok_or_else(token_refused)?;
    tracing::info!("the server accepts this agent for the pool {}", checked.pool);
    let origin = http.probe_object_store(&checked.object_store_url).await?;
    tracing::info!("the object store at {origin} is reachable");
    Ok(())
}
