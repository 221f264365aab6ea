//! Expires old state versions: marks and audits them, then deletes their rows. The sweep of objects removes the files.

use serde_json::json;

use super::Author;
use crate::Deps;
use crate::platform::access::Actor;
use crate::platform::audit::{self, Action};
use crate::platform::config;
use crate::state_backend::tfstates::{Retention, StateError, store};

/// Workspaces that one sweep looks at.
const WORKSPACES_MAX: usize = 200;
/// Versions of a workspace that one transaction marks.
const MARKED_MAX: i64 = 1_000;
/// Rows of one table that one sweep deletes.
const DELETED_MAX: i64 = 2_000;
/// How long what became of an upload is remembered, for a commit that is sent again.
const SETTLED_UPLOAD_SECONDS: f64 = 30.0 * 86_400.0;

/// Marks what is too old and removes what is marked. Safe at any parallelism. Returns how many rows were marked or
/// removed.
pub async fn sweep_versions(deps: &Deps) -> Result<usize, StateError> {
    let count = Box::pin(expire_versions(deps)).await?;
    crate::targets::objects::sweep(deps).await?;
    Ok(count)
}

/// [`sweep_versions`] without the removal of objects, which the reconciler runs once for all sweeps.
pub(crate) async fn expire_versions(deps: &Deps) -> Result<usize, StateError> {
    let rule = config::service::state_retention(&deps.db.conn().await?, &deps.limits).await?;
    let mut touched = 0;
    if rule.days > 0 {
        for _ in 0..WORKSPACES_MAX {
            let Some(marked) = expire_next(deps, rule).await? else { break };
            touched += marked;
        }
    }
    let deleted = store::delete_expired(&deps.db.conn().await?, SETTLED_UPLOAD_SECONDS, DELETED_MAX).await?;
    Ok(touched + usize::try_from(deleted).unwrap_or(usize::MAX))
}

/// Looks at one workspace. `None`: none is due.
async fn expire_next(deps: &Deps, rule: Retention) -> Result<Option<usize>, StateError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let Some((workspace, unit)) = store::claim_unchecked(&tx).await? else { return Ok(None) };
    let versions = store::expire_versions(&tx, workspace, rule, MARKED_MAX).await?;
    let quarantined = store::expire_quarantined(&tx, workspace, rule, MARKED_MAX).await?;
    // What is left over stays due.
    if versions.count < MARKED_MAX && quarantined < MARKED_MAX {
        store::set_checked(&tx, workspace).await?;
    }
    if versions.count + quarantined > 0 {
        let details = json!({
            "versions": versions.count, "serial_min": versions.serial_min, "serial_max": versions.serial_max,
            "bytes": versions.bytes, "quarantined": quarantined, "newest_kept": rule.newest, "days_kept": rule.days,
        });
        let author = Author { actor: Actor::System, run_id: None };
        audit::service::record(&tx, &author.entry_in(unit, workspace, Action::StateExpire, details)).await?;
    }
    tx.commit().await?;
    Ok(Some(usize::try_from(versions.count + quarantined).unwrap_or(usize::MAX)))
}
