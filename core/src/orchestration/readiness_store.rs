//! SQL of the readiness check.

use crate::platform::db::{DbError, Query};

// Anyone can ask, so at most one row is written each second. A read-only session refuses the statement in any case.
const TOUCH: &str = "
    INSERT INTO readiness_checks (checked_at)
    SELECT now() WHERE NOT EXISTS (SELECT FROM readiness_checks WHERE checked_at BETWEEN now() - interval '1 second' AND now())
    ON CONFLICT (is_only) DO UPDATE SET checked_at = excluded.checked_at";

pub(super) async fn touch(query: &impl Query) -> Result<(), DbError> {
    query.execute(TOUCH, &[]).await.map(drop)
}

const NEWEST_STATES: &str = "
    SELECT key FROM (SELECT key, store_id, expired_at FROM state_versions ORDER BY id DESC LIMIT 100) AS newest
    WHERE store_id IS NULL AND expired_at IS NULL LIMIT 5";

/// Keys in the installation's own store.
pub(super) async fn list_newest_states(query: &impl Query) -> Result<Vec<String>, DbError> {
    Ok(query.query(NEWEST_STATES, &[]).await?.iter().map(|row| row.get(0)).collect())
}
