//! The process that holds the Docker socket: the relay and the periodic cleanup.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use chrono::Utc;

use super::DockerLauncher;
use crate::relay::{RelayServer, SOCKET};
use crate::settings::{self, Settings};

const CLEANUP_INTERVAL: Duration = Duration::from_secs(300);

/// Serves a [`DockerLauncher`] on `PLUMBLINE_LAUNCHER_SOCKET` until `stop` resolves. Executors keep running afterwards.
pub async fn serve_docker_launcher(stop: impl Future<Output = ()> + Send + 'static) -> anyhow::Result<()> {
    let settings = Settings::new(settings::of_process());
    let socket = Path::new(settings.get(SOCKET)?);
    let launcher = Arc::new(DockerLauncher::new(settings::of_process())?);
    let version =
        launcher.engine_version().await.context("the Docker engine at DOCKER_HOST is not usable")?;
    let server = RelayServer::bind(socket).await?;
    tracing::info!(docker.version = %version, socket = %socket.display(), "the Docker launcher is ready");
    let cleanup = tokio::spawn(Arc::clone(&launcher).clean_up());
    let served = server.serve(launcher, stop).await;
    cleanup.abort();
    served.context("the Docker launcher failed")
}

impl DockerLauncher {
    /// Removes expired containers periodically. Never returns.
    pub async fn clean_up(self: Arc<Self>) {
        loop {
            if let Err(error) = self.remove_expired(Utc::now()).await {
                tracing::warn!(%error, "failed to list finished executor containers");
            }
            tokio::time::sleep(CLEANUP_INTERVAL).await;
        }
    }
}
