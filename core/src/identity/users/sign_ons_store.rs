//! SQL of links to the identity provider, and of suspensions.

use super::sign_ons::SignOn;
use crate::formats::ids::UserId;
use crate::platform::db::{DbError, Query, Tx, from_row};

const FIND: &str = "
    SELECT oidc_issuer, oidc_subject,
           (SELECT received_at FROM user_group_claims WHERE user_id = users.id) AS signed_on_at,
           ARRAY(SELECT group_name FROM user_groups WHERE user_id = users.id ORDER BY group_name) AS groups
    FROM users WHERE id = $1";

pub(super) async fn find(query: &impl Query, id: UserId) -> Result<Option<SignOn>, DbError> {
    Ok(query.query_opt(FIND, &[&id]).await?.map(|row| {
        from_row!(SignOn {
            issuer: row.get("oidc_issuer"),
            subject: row.get("oidc_subject"),
            signed_on_at,
            groups,
            ..row
        })
    }))
}

const SUSPENDED: &str = "SELECT id FROM users WHERE id = ANY ($1) AND disabled_at = suspended_at";

pub(super) async fn suspended(query: &impl Query, among: Vec<UserId>) -> Result<Vec<UserId>, DbError> {
    Ok(query.query(SUSPENDED, &[&among]).await?.iter().map(|row| row.get(0)).collect())
}

const UNLINK: &str = "
    UPDATE users SET oidc_issuer = NULL, oidc_subject = NULL, oidc_client_id = NULL, updated_at = plumbline_now(),
        confirmed_at = coalesce(confirmed_at, created_at)
    WHERE id = $1";

pub(super) async fn unlink(tx: &Tx<'_>, id: UserId) -> Result<(), DbError> {
    tx.execute(UNLINK, &[&id]).await.map(drop)
}

// An unlinked user without a password still depends on the provider. A superadmin with one is the way in if the provider fails.
// Without passwords ($3), the other users' period starts no earlier than that setting, or the migration that covered them.
const SUSPEND: &str = "
    WITH absent AS MATERIALIZED (
        SELECT id, plumbline_now() AS at FROM users
        WHERE disabled_at IS NULL AND NOT (is_superadmin AND has_password)
          AND CASE WHEN oidc_subject IS NOT NULL OR (confirmed_at IS NOT NULL AND NOT has_password)
                   THEN coalesce(confirmed_at, created_at)
                   WHEN $3 THEN greatest(confirmed_at, created_at, (SELECT applied_at FROM schema_migrations WHERE version = 1227),
                                         (SELECT updated_at FROM platform_config WHERE key = 'auth.provider'))
              END < (SELECT plumbline_now()) - $1 * interval '1 day'
        ORDER BY id LIMIT $2 FOR NO KEY UPDATE SKIP LOCKED)
    UPDATE users SET disabled_at = absent.at, suspended_at = absent.at FROM absent WHERE users.id = absent.id
    RETURNING users.id, users.email";

/// Returns the IDs and email addresses of the suspended users.
pub(super) async fn suspend(
    tx: &Tx<'_>,
    days: i64,
    has_no_passwords: bool,
    limit: i64,
) -> Result<Vec<(UserId, String)>, DbError> {
    Ok(tx
        .query(SUSPEND, &[&days, &limit, &has_no_passwords])
        .await?
        .iter()
        .map(|row| (row.get(0), row.get(1)))
        .collect())
}

const UNCONTROLLED: &str = "
    SELECT email FROM users WHERE disabled_at IS NULL AND has_password AND NOT is_superadmin AND oidc_subject IS NULL ORDER BY email";

pub(super) async fn list_uncontrolled(query: &impl Query) -> Result<Vec<String>, DbError> {
    Ok(query.query(UNCONTROLLED, &[]).await?.iter().map(|row| row.get(0)).collect())
}

const DISABLED: &str = "SELECT id FROM users WHERE id = ANY ($1) AND disabled_at IS NOT NULL";

pub(super) async fn disabled(query: &impl Query, among: Vec<UserId>) -> Result<Vec<UserId>, DbError> {
    Ok(query.query(DISABLED, &[&among]).await?.iter().map(|row| row.get(0)).collect())
}
