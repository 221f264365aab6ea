//! Exchanges a pool token for an agent's ID and secret.

use serde_json::json;
use uuid::Uuid;

use super::{AgentError, store};
use crate::Deps;
use crate::formats::ids::BusinessUnitId;
use crate::formats::protocol::VERSION;
use crate::formats::protocol::agents::{Checked, Description, Platform, Registered, SLOTS_MAX};
use crate::formats::text::is_line;
use crate::orchestration::executors::service::{derive, hash};
use crate::platform::access::Actor;
use crate::platform::audit::{self, Action, Entry};

pub(super) const TEXT_CHARS_MAX: usize = 255;
const PROFILES_MAX: usize = 100;
/// No object has this key.
const CHECK_KEY: &str = "agents/connection-test";

/// The holder of a pool token.
pub struct PoolCaller {
    pub(super) token_id: Uuid,
    pub(super) pool_id: Uuid,
    pub(super) pool_name: String,
    pub(super) unit: BusinessUnitId,
}

/// Authenticates and registers a new agent.
pub async fn register(deps: &Deps, token: &str, agent: &Description) -> Result<Registered, AgentError> {
    PoolCaller::authenticate(deps, token).await?.register(deps, agent, None).await
}

impl PoolCaller {
    /// Refuses an unknown or revoked token.
    pub async fn authenticate(deps: &Deps, token: &str) -> Result<Self, AgentError> {
        store::find_pool(&deps.db.conn().await?, &hash(token)).await?.ok_or(AgentError::Token)
    }

    /// Refuses an agent that has served another pool, whose files are still on its host.
    pub fn require_same_pool(&self, previous: Option<Uuid>) -> Result<(), AgentError> {
        if previous.is_some_and(|pool| pool != self.pool_id) {
            return Err(AgentError::OtherPool(self.pool_name.clone()));
        }
        Ok(())
    }

    /// Validates a registration without storing it.
    pub async fn check(&self, deps: &Deps, agent: &Description) -> Result<Checked, AgentError> {
        let platform = store::find_platform(&deps.db.conn().await?, self.pool_id, None).await?;
        validate(agent, platform.as_ref())?;
        let request = deps.blobs.presign_get(CHECK_KEY, deps.limits.download_url_age).await?;
        Ok(Checked { pool: self.pool_name.clone(), object_store_url: request.url })
    }

    /// Registers an agent. If `previous` is the secret of one of the pool's agents, that agent moves to this token.
    pub async fn register(
        &self,
        deps: &Deps,
        agent: &Description,
        previous: Option<&str>,
    ) -> Result<Registered, AgentError> {
        let seed = previous.map_or_else(|| hex::encode(rand::random::<[u8; 32]>()), str::to_owned);
        // Derived, so that a rotation whose response was lost finds the same agent when it is repeated.
        let secret = derive(deps, &["agent", &self.token_id.to_string(), &seed])?;
        let mut conn = deps.db.conn().await?;
        let tx = conn.begin().await?;
        if !store::lock_pool(&tx, self.pool_id, self.token_id, None).await? {
            return Err(AgentError::Token);
        }
        let platform = store::find_platform(&tx, self.pool_id, Some(hash(&seed))).await?;
        validate(agent, platform.as_ref())?;
        let agent_id =
            store::register(&tx, self, deps.ids.mint(), &admitted(agent), (hash(&secret), hash(&seed)))
                .await?;
        let details = json!({
            "pool": self.pool_name, "token_id": self.token_id, "name": agent.name, "version": agent.version,
        });
        let entry =
            Entry::new(Some(self.unit), Actor::System, Action::AgentRegister, "agent", agent_id, details);
        audit::service::record(&tx, &entry).await?;
        tx.commit().await?;
        Ok(Registered { agent_id, secret, pool_id: self.pool_id, pool: self.pool_name.clone() })
    }
}

/// An agent of another protocol version counts as one that drains: it has no slots, and keeps its executors.
pub(super) fn admitted(agent: &Description) -> Description {
    Description { slots: if agent.protocol == VERSION { agent.slots } else { 0 }, ..agent.clone() }
}

pub(super) fn validate(agent: &Description, expected: Option<&Platform>) -> Result<(), AgentError> {
    let is_text = |text: &String| is_line(text, TEXT_CHARS_MAX);
    let Platform { architecture, user, tmpdir } = &agent.platform;
    for (field, is_valid) in [
        ("name", is_text(&agent.name)),
        ("version", is_text(&agent.version)),
        ("platform", [architecture, user, tmpdir].into_iter().all(is_text)),
        ("profiles", agent.profiles.len() <= PROFILES_MAX && agent.profiles.iter().all(is_text)),
        ("slots", agent.slots <= SLOTS_MAX),
    ] {
        if !is_valid {
            return Err(AgentError::Invalid(field));
        }
    }
    match expected {
        Some(expected) if *expected != agent.platform => {
            Err(AgentError::Platform { expected: expected.clone() })
        }
        _ => Ok(()),
    }
}
