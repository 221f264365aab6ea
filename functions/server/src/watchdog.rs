//! The liveness watchdog as a separate process, which outlives the server that it watches.
//!
//! It needs no root key and no object store. A server that cannot reach it runs the checks itself.

use std::path::Path;
use std::time::Duration;

use anyhow::{Context as _, ensure};
use axum::Router;
use axum::http::StatusCode;
use axum::routing::get;
use plumbline_drift::{Watchdog, Watched};
use plumbline_runtime::{Environment, Function, database_from};
use tokio::net::TcpListener;
use tokio::time::MissedTickBehavior;
use tokio_util::sync::CancellationToken;

use crate::directory;
use crate::server::with_login;

const DIRECTORY: &str = "PLUMBLINE_WATCHDOG_DIRECTORY";
const INTERVAL: &str = "PLUMBLINE_WATCHDOG_INTERVAL_SECONDS";
const SERVICE_URL: &str = "PLUMBLINE_WATCHDOG_SERVICE_URL";
/// Returns 200 only if the process has a webhook to notify.
const WATCHING_PATH: &str = "/watching";
const SERVICE_TIMEOUT: Duration = Duration::from_secs(5);

/// Probes the API and the database until `stop` is cancelled. Without a webhook, it only serves its health check.
pub async fn run_watchdog(
    environment: &Environment,
    listener: TcpListener,
    stop: CancellationToken,
) -> anyhow::Result<()> {
    let watchdog = Watchdog::from_environment(environment)?;
    let watching = if watchdog.is_some() { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE };
    let router = Router::new()
        .route("/api/v1/health/ready", get(async || StatusCode::OK))
        .route(WATCHING_PATH, get(move || async move { watching }));
    let checks = async {
        if let Some(watchdog) = &watchdog {
            return watch(environment, watchdog).await;
        }
        tracing::info!("the watchdog is off, because PLUMBLINE_WATCHDOG_SLACK_WEBHOOK_URL is not set");
        std::future::pending().await
    };
    tokio::select! {
        failed = Box::pin(checks) => failed,
        served = axum::serve(listener, router) => Ok(served?),
        () = stop.cancelled() => Ok(()),
    }
}

async fn watch(environment: &Environment, watchdog: &Watchdog) -> anyhow::Result<()> {
    let seconds = environment.find(INTERVAL).unwrap_or("60").parse::<u64>().ok();
    let seconds = seconds
        .filter(|seconds| (1..=3600).contains(seconds))
        .with_context(|| format!("{INTERVAL} is invalid: must be an integer from 1 to 3600"))?;
    let root = Path::new(environment.get(DIRECTORY, "a directory in which the watchdog tracks outages")?);
    ensure!(root.is_dir(), "{DIRECTORY} is invalid: the directory does not exist");
    let public_url =
        environment.find_url("PLUMBLINE_PUBLIC_URL")?.context("PLUMBLINE_PUBLIC_URL is not set")?;
    let db = database_from(&with_login(environment, Function::Drift)?)?;
    let markers = directory::without_urls(root);
    let watched = Watched { db: &db, markers: &markers, public_url: &public_url };

    let mut ticks = tokio::time::interval(Duration::from_secs(seconds));
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        ticks.tick().await;
        if let Err(error) = watchdog.check_on(&watched, chrono::Utc::now()).await {
            tracing::error!(%error, "the watchdog failed");
        }
    }
}

/// The separate watchdog, as a server sees it.
pub(crate) struct WatchdogService {
    url: Option<String>,
    http: reqwest::Client,
}

impl WatchdogService {
    pub(crate) fn from_environment(environment: &Environment) -> anyhow::Result<Self> {
        let http = reqwest::Client::builder().no_proxy().timeout(SERVICE_TIMEOUT).build()?;
        Ok(Self { url: environment.find_url(SERVICE_URL)?, http })
    }

    /// Logs a warning if it is not watching.
    pub(crate) async fn is_watching(&self) -> bool {
        let reason = match &self.url {
            None => format!("{SERVICE_URL} is not set"),
            Some(url) => match self.http.get(format!("{url}{WATCHING_PATH}")).send().await {
                Ok(response) if response.status() == StatusCode::OK => return true,
                Ok(_) => "it has no webhook URL".to_owned(),
                Err(_) => "it does not respond".to_owned(),
            },
        };
        tracing::warn!(
            %reason,
            "the watchdog service is not watching, so this server runs the checks and cannot report its own outage; \
             start or restart `plumbline-server watchdog`"
        );
        false
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_server_relies_only_on_a_running_watchdog_with_a_webhook() {
        let root = tempfile::tempdir().unwrap();
        assert!(!WatchdogService::from_environment(&Environment::default()).unwrap().is_watching().await);
        for has_webhook in [false, true] {
            let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
            let url = format!("http://{}", listener.local_addr().unwrap());
            let environment = Environment::from_iter([
                (SERVICE_URL, url.as_str()),
                ("PLUMBLINE_WATCHDOG_SLACK_WEBHOOK_URL", if has_webhook { url.as_str() } else { "" }),
                ("PLUMBLINE_PUBLIC_URL", url.as_str()),
                (DIRECTORY, root.path().to_str().unwrap()),
                ("PGHOST", "127.0.0.1"),
                ("PGPORT", url.rsplit(':').next().unwrap()),
                ("PGDATABASE", "plumbline"),
                ("PGSSLMODE", "disable"),
                ("PLUMBLINE_ROLES_PASSWORD", "for tests only"),
            ]);
            let (service, stop) =
                (WatchdogService::from_environment(&environment).unwrap(), CancellationToken::new());
            let (ran, is_watching) =
                tokio::join!(run_watchdog(&environment, listener, stop.clone()), async {
                    let _stop = stop.clone().drop_guard();
                    service.is_watching().await
                });
            ran.unwrap();
            assert_eq!(is_watching, has_webhook);
        }
    }
}
