//! SQL of the searches that polls share, and of the holds on a credential's polls.

use std::time::Duration;

use chrono::{DateTime, Utc};

use crate::formats::ids::{BusinessUnitId, GitCredentialId};
use crate::platform::db::{DbError, Query};

/// The credential and the repository owner of a search.
type Search<'a> = (GitCredentialId, &'a str);

const CLAIM: &str = "
    INSERT INTO forge_activity AS a (business_unit_id, credential_id, owner) VALUES ($1, $2, $3)
    ON CONFLICT (credential_id, owner) DO UPDATE SET claimed_at = plumbline_now()
    WHERE a.claimed_at < plumbline_now() - interval '45 seconds'";

/// `false` if another poll has recently claimed the search.
pub(super) async fn claim_search(
    query: &impl Query,
    unit: BusinessUnitId,
    (credential, owner): Search<'_>,
) -> Result<bool, DbError> {
    Ok(query.execute(CLAIM, &[&unit, &credential, &owner]).await? > 0)
}

const STORE: &str = "UPDATE forge_activity SET searched_at = claimed_at, repositories = $3 WHERE credential_id = $1 AND owner = $2";

pub(super) async fn set_active(
    query: &impl Query,
    (credential, owner): Search<'_>,
    active: Option<Vec<String>>,
) -> Result<(), DbError> {
    query.execute(STORE, &[&credential, &owner, &active]).await.map(drop)
}

// While one poll searches, the others use the previous result. A failed search leaves NULL, which matches nothing.
const IS_IDLE: &str = "
    SELECT 1 FROM forge_activity
    WHERE credential_id = $1 AND owner = $2 AND searched_at > plumbline_now() - interval '3 minutes'
      AND $3::text <> ALL (repositories)";

pub(super) async fn is_idle(
    query: &impl Query,
    (credential, owner): Search<'_>,
    path: &str,
) -> Result<bool, DbError> {
    Ok(query.query_opt(IS_IDLE, &[&credential, &owner, &path]).await?.is_some())
}

const HOLD: &str =
    "UPDATE git_credentials SET polls_held_until = plumbline_now() + make_interval(secs => $2) WHERE id = $1";

pub(super) async fn hold(query: &impl Query, id: GitCredentialId, period: Duration) -> Result<(), DbError> {
    query.execute(HOLD, &[&id, &period.as_secs_f64()]).await.map(drop)
}

const HELD: &str =
    "SELECT polls_held_until FROM git_credentials WHERE id = $1 AND polls_held_until > plumbline_now()";

pub(super) async fn find_hold_end(
    query: &impl Query,
    id: GitCredentialId,
) -> Result<Option<DateTime<Utc>>, DbError> {
    Ok(query.query_opt(HELD, &[&id]).await?.map(|row| row.get(0)))
}
