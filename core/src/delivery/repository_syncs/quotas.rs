//! Holds back the polls of a credential before its quota is gone, so that the rest serves pull requests.

use chrono::{DateTime, Utc};

use crate::Deps;
use crate::formats::ids::GitCredentialId;
use crate::platform::db::{DbError, Query as _};
use crate::targets::forges::Quota;

/// The share of a quota that polls leave unused.
const RESERVE_PERCENT: u64 = 20;

const HOLD: &str =
    "UPDATE git_credentials SET polls_held_until = plumbline_now() + make_interval(secs => $2) WHERE id = $1";

pub(super) async fn hold_if_low(deps: &Deps, id: GitCredentialId, quota: Quota) -> Result<(), DbError> {
    if u64::from(quota.remaining) * 100 < u64::from(quota.limit) * RESERVE_PERCENT {
        deps.db.conn().await?.execute(HOLD, &[&id, &quota.resets_in.as_secs_f64()]).await?;
    }
    Ok(())
}

const HELD: &str =
    "SELECT polls_held_until FROM git_credentials WHERE id = $1 AND polls_held_until > plumbline_now()";

/// The message for users, while the credential's polls are held back.
pub(super) async fn find_hold(deps: &Deps, id: GitCredentialId) -> Result<Option<String>, DbError> {
    let row = deps.db.conn().await?.query_opt(HELD, &[&id]).await?;
    Ok(row.map(|row| {
        format!(
            "polling for pull requests is paused until {} UTC, because less than {RESERVE_PERCENT}% of the credential's \
             API quota is left; pushes, webhooks and `plumb repo sync` still work",
            row.get::<_, DateTime<Utc>>(0).format("%H:%M")
        )
    }))
}
