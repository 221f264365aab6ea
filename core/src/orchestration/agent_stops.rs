//! The transaction in which an admin confirms that an agent's host is stopped. It is in this domain because it also stops
//! the agent's executors.

use super::executors::agents;
use crate::Deps;
use crate::formats::ids::{AgentId, PoolId};
use crate::platform::access::Ctx;
use crate::platform::audit;
use crate::targets::pools::{self, PoolError};

/// Marks the agent and its executors as stopped. The lease sweep then ends their attempts.
#[plumbline_macros::boxed]
pub async fn confirm(deps: &Deps, ctx: &Ctx, pool: PoolId, agent: AgentId) -> Result<(), PoolError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let entry = pools::service::mark_stopped(&tx, ctx, pool, agent).await?;
    agents::confirm_stopped(&tx, agent.0).await?;
    audit::service::record(&tx, &entry).await?;
    Ok(tx.commit().await?)
}
