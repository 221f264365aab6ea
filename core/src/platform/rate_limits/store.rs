//! SQL of rate limits: the generic cell rate algorithm, which is a token bucket kept as one instant.

use uuid::Uuid;

use crate::platform::db::{DbError, Query};

// $2: seconds that a request costs; $3: seconds that a whole burst does. An instant further ahead than a burst can put it was
// written before the clock was stepped back, or under other limits: it would keep its principal out for as long.
const TAKE: &str = "
    INSERT INTO rate_limits AS r (principal_id, rested_at) VALUES ($1, plumbline_now() + make_interval(secs => $2))
    ON CONFLICT (principal_id) DO UPDATE
    SET rested_at = least(greatest(r.rested_at, plumbline_now()) + make_interval(secs => $2),
                          plumbline_now() + make_interval(secs => $3))
    WHERE r.rested_at <= plumbline_now() + make_interval(secs => $3 - $2)
       OR r.rested_at > plumbline_now() + make_interval(secs => $3 + 1)";

/// Takes one request from the principal's burst. `false` if none is left; that costs nothing.
pub(super) async fn take(
    query: &impl Query,
    principal: Uuid,
    request_seconds: f64,
    burst_seconds: f64,
) -> Result<bool, DbError> {
    Ok(query.execute(TAKE, &[&principal, &request_seconds, &burst_seconds]).await? == 1)
}

const FORGET: &str = "DELETE FROM rate_limits WHERE rested_at < plumbline_now() - interval '1 hour'";

pub(super) async fn forget(query: &impl Query) -> Result<u64, DbError> {
    query.execute(FORGET, &[]).await
}
