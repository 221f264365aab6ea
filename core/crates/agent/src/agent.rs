//! Registration and one sync. It uses no clock, so the caller decides when a sync happens.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::protocol::agents::{
    Description, RegisterRequest, Registered, SyncRequest, SyncResponse,
};
use plumbline_core::platform::adapters::LocalLauncher;
use plumbline_core::platform::ports::Launcher;
use serde_json::json;

use crate::directory::{Directory, EXECUTORS, Identity};
use crate::executors::Executors;
use crate::transport::{REGISTER, SYNC, call, token_refused};
use crate::unsaved::Deliveries;
use crate::{AgentError, Config, Transport};

/// An agent that holds the lock of its directory. Dropping it leaves its executors running.
pub struct Agent {
    config: Config,
    directory: Directory,
    identity: Option<Identity>,
    transport: Arc<dyn Transport>,
    pub(crate) executors: Executors,
    is_draining: bool,
    /// Whether the server has acknowledged the drain, and so assigns nothing more.
    has_withdrawn: bool,
    has_synced: bool,
    has_local_executors: bool,
    is_disk_full: bool,
    pub(crate) deliveries: Deliveries,
    /// Why the token file was last unusable, so that each reason is logged once.
    token_error: Option<String>,
}

/// The result of a sync.
#[derive(Clone, Copy, Debug)]
pub struct Round {
    /// The wait that the server requests, without jitter.
    pub interval: Duration,
    /// The number of launches, including failed ones. The next sync reports them.
    pub launched: usize,
}

impl Agent {
    /// Locks the directory and reads the identity. Sends no request.
    pub fn open(
        config: Config,
        transport: Arc<dyn Transport>,
        launcher: Arc<dyn Launcher>,
    ) -> Result<Self, AgentError> {
        config.read_token().map_err(AgentError::setup)?;
        let directory = Directory::lock(&config.directory).map_err(AgentError::setup)?;
        // Executors that a reboot killed have left their credentials and plans on disk.
        let attempts = LocalLauncher::new(PathBuf::new(), config.directory.join(EXECUTORS), Vec::new());
        attempts.tidy();
        let mut identity = Identity::find(&config.directory).map_err(AgentError::setup)?;
        // A clone would receive the original's tickets, and report its executors as stopped, which frees their state locks.
        if identity.take_if(|identity| identity.machine_id != config.machine_id).is_some() {
            tracing::warn!("the directory comes from another machine; registering a new agent");
        }
        let has_local_executors = launcher.name() == "local";
        let executors = Executors::new(launcher, config.server_url.clone());
        Ok(Self {
            config,
            directory,
            identity,
            transport,
            executors,
            is_draining: false,
            has_withdrawn: false,
            has_synced: false,
            has_local_executors,
            is_disk_full: false,
            deliveries: Deliveries::new(attempts),
            token_error: None,
        })
    }

    /// Reports the executors, then launches and stops those that the response names. Safe to repeat after any error.
    pub async fn sync(&mut self) -> Result<Round, AgentError> {
        self.executors.observe().await;
        let is_full = self.has_local_executors && self.config.is_disk_full();
        let was_full = std::mem::replace(&mut self.is_disk_full, is_full);
        if is_full && !was_full {
            tracing::warn!(directory = self.config.platform.tmpdir, "TMPDIR is full; offering no slots");
        }
        let token_error = match self.rotate().await {
            Err(error @ AgentError::Refused(_)) if !self.has_synced => return Err(error),
            rotated => rotated.err().map(|error| error.to_string()),
        };
        if let Some(error) = token_error.as_ref().filter(|_| token_error != self.token_error) {
            tracing::warn!(%error, "cannot use the token file; keeping the current registration");
        }
        self.token_error = token_error;
        let response = match self.report().await? {
            Some(response) => response,
            None => {
                let token = self.config.read_token().map_err(AgentError::setup)?;
                self.register(&token).await?;
                self.report().await?.ok_or_else(token_refused)?
            }
        };
        self.has_synced = true;
        self.has_withdrawn = self.is_draining;
        let slots = usize::from(self.description().slots);
        let launched = self.executors.reconcile(&response.executors, slots).await;
        if let Some(identity) = &self.identity {
            self.deliveries.start_due(&self.transport, &identity.agent.secret, self.executors.handles());
        }
        if self.config.once && (launched > 0 || self.executors.running() > 0) {
            self.drain();
        }
        Ok(Round { interval: Duration::from_millis(response.poll_milliseconds), launched })
    }

    /// Offers no slots from now on.
    pub fn drain(&mut self) {
        self.is_draining = true;
    }

    /// Whether it has drained, the server knows that its executors have ended, and no unsaved state is on its way.
    pub fn is_finished(&self) -> bool {
        self.is_draining
            && (self.has_withdrawn || self.identity.is_none())
            && self.executors.are_settled()
            && self.deliveries.are_idle()
    }

    fn description(&self) -> Description {
        let mut description = self.config.description();
        if self.is_draining
            || self.executors.is_launcher_down
            || self.is_disk_full
            || self.config.is_token_exposed()
        {
            description.slots = 0;
        }
        description
    }

    /// `None` if the agent must register first.
    async fn report(&self) -> Result<Option<SyncResponse>, AgentError> {
        let Some(identity) = &self.identity else { return Ok(None) };
        let request = SyncRequest { agent: self.description(), executors: self.executors.reports() };
        call(&*self.transport, SYNC, &identity.agent.secret, json!(request)).await
    }

    /// Moves to a new token before the old one is revoked, which would revoke the agent's tickets.
    async fn rotate(&mut self) -> Result<(), AgentError> {
        let Some(identity) = &self.identity else { return Ok(()) };
        let token = self.config.read_token().map_err(AgentError::setup)?;
        if Sha256Digest::of(token.as_bytes()) == identity.token_hash {
            return Ok(());
        }
        self.register(&token).await
    }

    async fn register(&mut self, token: &str) -> Result<(), AgentError> {
        let previous_secret = self.identity.as_ref().map(|identity| identity.agent.secret.clone());
        let previous_pool_id = self.identity.as_ref().map(|identity| identity.agent.pool_id);
        let request =
            RegisterRequest { agent: self.description(), previous_secret, previous_pool_id, check: false };
        let agent = call::<Registered>(&*self.transport, REGISTER, token, json!(request)).await?;
        let agent = agent.ok_or_else(token_refused)?;
        tracing::info!(agent.id = %agent.agent_id, pool.name = %agent.pool, "the agent is registered");
        let identity = self.identity.insert(Identity {
            agent,
            token_hash: Sha256Digest::of(token.as_bytes()),
            machine_id: self.config.machine_id.clone(),
        });
        self.directory.save(identity).map_err(AgentError::setup)
    }
}
