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
