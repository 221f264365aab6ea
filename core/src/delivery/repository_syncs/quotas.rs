//! Holds back the polls of a credential before its quota is gone, so that the rest serves pull requests.

use super::store;
use crate::Deps;
use crate::formats::ids::GitCredentialId;
use crate::platform::db::DbError;
use crate::targets::forges::Quota;

/// The share of a quota that polls leave unused.
const RESERVE_PERCENT: u64 = 20;

pub(super) async fn hold_if_low(deps: &Deps, id: GitCredentialId, quota: Quota) -> Result<(), DbError> {
    if u64::from(quota.remaining) * 100 < u64::from(quota.limit) * RESERVE_PERCENT {
        store::hold(&deps.db.conn().await?, id, quota.resets_in).await?;
    }
    Ok(())
}

/// The message for users, while the credential's polls are held back.
pub(super) async fn find_hold(deps: &Deps, id: GitCredentialId) -> Result<Option<String>, DbError> {
    let end = store::find_hold_end(&deps.db.conn().await?, id).await?;
    Ok(end.map(|end| {
        format!(
            "polling for pull requests is paused until {} UTC, because less than {RESERVE_PERCENT}% of the credential's \
             API quota is left; pushes, webhooks and `plumb repo sync` still work",
            end.format("%H:%M")
        )
    }))
}
