//! SQL of API keys.

use chrono::{DateTime, Utc};
use uuid::Uuid;

use super::model::{ApiKeyView, KeyOfRule, Life, NewApiKey, Standing};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::{ApiKeyId, BusinessUnitId, UserId, WorkspaceId};
use crate::platform::access::{Capability, Role};
use crate::platform::db::{DbError, Query, Row, Tx, from_row};
use crate::platform::teams::managers::KeyRights;

macro_rules! columns {
    () => {
        "key.id, key.name, key.token_prefix, key.capability, key.business_unit_id, key.user_id, key.trust_rule_id,
         key.created_by, key.created_at, key.last_used_at, key.expires_at, key.revoked_at, key.rotated_at, key.superseded_by_id,
         CASE WHEN key.confined
              THEN ARRAY(SELECT workspace_id FROM api_key_workspaces
                         WHERE api_key_id = key.id ORDER BY workspace_id) END AS workspaces"
    };
}

fn view(row: &Row) -> ApiKeyView {
    from_row!(ApiKeyView {
        id,
        name,
        token_prefix,
        capability: capability(row),
        workspace_ids: row.get("workspaces"),
        business_unit_id,
        user_id,
        trust_rule_id,
        created_by,
        created_at,
        last_used_at,
        expires_at,
        revoked_at,
        rotated_at,
        superseded_by_id,
        ..row
    })
}

/// The table knows no other words; the least stands for one that it should have.
fn capability(row: &Row) -> Capability {
    Capability::parse(row.get("capability")).unwrap_or(Capability::Read)
}

const STANDING: &str = concat!(
    "WITH used AS (
        -- At most once a minute: a busy key must not write at every request.
        UPDATE api_keys SET last_used_at = plumbline_now()
        WHERE token_hash = $1 AND revoked_at IS NULL
          AND (expires_at IS NULL OR expires_at > plumbline_now())
          AND (last_used_at IS NULL OR last_used_at < plumbline_now() - interval '1 minute')) ",
    include_str!("sql/standing.sql"),
    "WHERE key.token_hash = $1"
);

/// What the database says about a token's bearer, in one round trip, which also notes that it was used.
pub(super) async fn standing(query: &impl Query, token: Sha256Digest) -> Result<Option<Standing>, DbError> {
    let row = query.query_opt(STANDING, &[&&token.0[..]]).await?;
    Ok(row.as_ref().map(read_standing))
}

const STANDING_OF: &str =
    concat!(include_str!("sql/standing.sql"), "WHERE key.id = $1 AND key.token_prefix = $2");

/// [`standing`] of a key whose token has this prefix.
pub(super) async fn standing_of(
    query: &impl Query,
    id: ApiKeyId,
    token_prefix: &str,
) -> Result<Option<Standing>, DbError> {
    let row = query.query_opt(STANDING_OF, &[&id, &token_prefix]).await?;
    Ok(row.as_ref().map(read_standing))
}

fn read_standing(row: &Row) -> Standing {
    from_row!(Standing {
        id,
        name,
        business_unit_id,
        capability: capability(row),
        workspaces: row.get::<_, Option<Vec<WorkspaceId>>>("workspaces").map(Into::into),
        revoked,
        expired,
        outdated,
        unit_archived,
        owner: row.get("user_id"),
        owner_role: row.get::<_, Option<&str>>("owner_role").and_then(Role::parse),
        at,
        ..row
    })
}

/// A key's secret as it is kept.
#[derive(Clone, Debug)]
pub(super) struct Secret {
    pub prefix: String,
    pub hash: Sha256Digest,
}

// No row if it would be void at once: only the database's clock can say.
const INSERT: &str = "
    INSERT INTO api_keys (id, business_unit_id, name, token_prefix, token_hash, capability, confined, user_id,
                          created_by, expires_at, manages_access, reads_setup, reads_audit, epoch)
    SELECT $1, $2, $3, $4, $5, $6, $7, $8, $8, $9, $10, $11, $12, epoch FROM installation
    WHERE $9::timestamptz IS NULL OR $9 > plumbline_now()";

/// Makes a key of the owner. Whether it could be: it must not expire in the past.
pub(super) async fn insert(
    tx: &Tx<'_>,
    id: ApiKeyId,
    unit: BusinessUnitId,
    new: &NewApiKey,
    secret: &Secret,
    owner: UserId,
    rights: KeyRights,
) -> Result<bool, DbError> {
    let made = tx
        .execute(
            INSERT,
            &[
                &id,
                &unit,
                &new.name,
                &secret.prefix,
                &&secret.hash.0[..],
                &new.capability.as_str(),
                &new.workspace_ids.is_some(),
                &owner,
                &new.expires_at,
                &rights.manages_access,
                &rights.reads_setup,
                &rights.reads_audit,
            ],
        )
        .await?;
    Ok(made == 1)
}

// Only what is the unit's own; the caller compares how many there were.
const CONFINE: &str = "
    INSERT INTO api_key_workspaces (business_unit_id, api_key_id, workspace_id)
    SELECT $1, $2, id FROM workspaces WHERE business_unit_id = $1 AND id = ANY ($3)";

/// Confines a key to the workspaces that are the unit's. How many those were.
pub(super) async fn confine(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    key: ApiKeyId,
    workspaces: Vec<Uuid>,
) -> Result<u64, DbError> {
    tx.execute(CONFINE, &[&unit, &key, &workspaces]).await
}

const INSERT_OF_RULE: &str = "
    INSERT INTO api_keys (id, business_unit_id, name, token_prefix, token_hash, capability, confined, trust_rule_id,
                          expires_at, epoch)
    SELECT $1, $2, $3, $4, $5, $6, $7, $8, plumbline_now() + $9 * interval '1 minute', epoch FROM installation
    RETURNING expires_at";

/// Makes a key of a trust rule; gives when it ends.
pub(super) async fn insert_of_rule(
    tx: &Tx<'_>,
    id: ApiKeyId,
    new: &KeyOfRule<'_>,
    secret: &Secret,
) -> Result<DateTime<Utc>, DbError> {
    let row = tx
        .query_one(
            INSERT_OF_RULE,
            &[
                &id,
                &new.unit,
                &new.name,
                &secret.prefix,
                &&secret.hash.0[..],
                &new.capability.as_str(),
                &new.workspace_ids.is_some(),
                &new.rule,
                &new.minutes,
            ],
        )
        .await?;
    Ok(row.get("expires_at"))
}

// The highest capability, so that the owner's role and grants alone decide.
const INSERT_OF_LOGIN: &str = "
    INSERT INTO api_keys (id, business_unit_id, name, token_prefix, token_hash, capability, confined, user_id,
                          created_by, is_terraform_login, expires_at, epoch)
    SELECT $1, $2, $3, $4, $5, 'admin', false, $6, $6, true, plumbline_now() + interval '720 hours', epoch
    FROM installation
    RETURNING expires_at";

/// Creates the 30-day key of a `terraform login`, and returns its expiry.
pub(super) async fn insert_of_login(
    tx: &Tx<'_>,
    id: ApiKeyId,
    unit: BusinessUnitId,
    name: &str,
    secret: &Secret,
    owner: UserId,
) -> Result<DateTime<Utc>, DbError> {
    let hash = &secret.hash.0[..];
    let row = tx.query_one(INSERT_OF_LOGIN, &[&id, &unit, &name, &secret.prefix, &hash, &owner]).await?;
    Ok(row.get("expires_at"))
}

const IS_OF_LOGIN: &str = "SELECT 1 FROM api_keys WHERE id = $1 AND is_terraform_login";

pub(super) async fn is_of_login(tx: &Tx<'_>, id: ApiKeyId) -> Result<bool, DbError> {
    Ok(tx.query_opt(IS_OF_LOGIN, &[&id]).await?.is_some())
}

const REVOKE_LOGINS: &str = "
    UPDATE api_keys SET revoked_at = plumbline_now(), revoked_reason = $2
    WHERE user_id = $1 AND is_terraform_login AND revoked_at IS NULL AND expires_at > plumbline_now()
    RETURNING id, business_unit_id";

/// Revokes a user's active `terraform login` keys in all business units.
pub(super) async fn revoke_logins(
    tx: &Tx<'_>,
    owner: UserId,
    reason: &str,
) -> Result<Vec<(ApiKeyId, BusinessUnitId)>, DbError> {
    let rows = tx.query(REVOKE_LOGINS, &[&owner, &reason]).await?;
    Ok(rows.iter().map(|row| (row.get("id"), row.get("business_unit_id"))).collect())
}

// An approved apply can wait for days, and ends if the key that started or approved it is missing.
const FORGET: &str = "
    DELETE FROM api_keys k
    WHERE trust_rule_id IS NOT NULL AND expires_at < (SELECT plumbline_now()) - interval '1 day'
      AND NOT EXISTS (
          SELECT 1 FROM runs r
          WHERE r.status = 'applying' AND r.apply_begun_at IS NULL AND k.id IN (r.triggered_by_key, (r.approval ->> 'key')::uuid))";

/// Removes the keys of trust rules that are over for good. How many there were.
pub(super) async fn forget(query: &impl Query) -> Result<u64, DbError> {
    query.execute(FORGET, &[]).await
}

const FIND: &str = concat!(
    "SELECT ",
    columns!(),
    " FROM api_keys key WHERE key.id = $2 AND ($1::uuid IS NULL OR key.business_unit_id = $1)"
);

pub(super) async fn find(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    id: ApiKeyId,
) -> Result<Option<ApiKeyView>, DbError> {
    Ok(query.query_opt(FIND, &[&unit, &id]).await?.as_ref().map(view))
}

const FIND_CURRENT: &str = concat!(
    "SELECT ",
    columns!(),
    ", (SELECT slug FROM business_units WHERE id = key.business_unit_id) AS business_unit,
       (SELECT email FROM users WHERE id = key.user_id) AS owner
     FROM api_keys key WHERE key.id = $1"
);

pub(super) async fn find_current(
    query: &impl Query,
    id: ApiKeyId,
) -> Result<Option<super::CurrentApiKey>, DbError> {
    Ok(query.query_opt(FIND_CURRENT, &[&id]).await?.map(|row| {
        let ApiKeyView { name, capability, workspace_ids, expires_at, .. } = view(&row);
        super::CurrentApiKey {
            name,
            capability,
            business_unit: row.get("business_unit"),
            owner: row.get("owner"),
            workspace_ids,
            expires_at,
        }
    }))
}

const LIST: &str = concat!(
    "SELECT ",
    columns!(),
    " FROM api_keys key
      WHERE key.business_unit_id = $1 AND key.trust_rule_id IS NULL AND ($2::uuid IS NULL OR key.id < $2)
      ORDER BY key.id DESC LIMIT $3"
);

pub(super) async fn list(
    query: &impl Query,
    unit: BusinessUnitId,
    before: Option<Uuid>,
    limit: i64,
) -> Result<Vec<ApiKeyView>, DbError> {
    Ok(query.query(LIST, &[&unit, &before, &limit]).await?.iter().map(view).collect())
}

// Two rotations of one key meet at this lock: the second one sees what the first did.
const LOCK: &str = "
    SELECT revoked_at IS NOT NULL AS revoked, coalesce(expires_at <= plumbline_now(), false) AS expired,
           rotated_at IS NOT NULL AS rotated
    FROM api_keys WHERE id = $2 AND ($1::uuid IS NULL OR business_unit_id = $1) FOR UPDATE";

pub(super) async fn lock(
    tx: &Tx<'_>,
    unit: Option<BusinessUnitId>,
    id: ApiKeyId,
) -> Result<Option<Life>, DbError> {
    let row = tx.query_opt(LOCK, &[&unit, &id]).await?;
    Ok(row.map(|row| from_row!(Life { revoked, expired, rotated, ..row })))
}

const REGENERATE: &str = "
    UPDATE api_keys SET user_id = $3, token_prefix = $4, token_hash = $5, last_used_at = NULL,
        epoch = (SELECT epoch FROM installation)
    WHERE id = $2 AND business_unit_id = $1";

/// Gives a locked key another token and owner; the old token is dead.
pub(super) async fn regenerate(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    id: ApiKeyId,
    owner: UserId,
    secret: &Secret,
) -> Result<(), DbError> {
    tx.execute(REGENERATE, &[&unit, &id, &owner, &secret.prefix, &&secret.hash.0[..]]).await?;
    Ok(())
}

// least() ignores NULL: a key without an expiry gets one, and no expiry moves further away.
const SUPERSEDE: &str = "
    UPDATE api_keys SET rotated_at = plumbline_now(), superseded_by_id = $3,
        expires_at = least(expires_at, plumbline_now() + $4 * interval '1 hour')
    WHERE id = $2 AND business_unit_id = $1";

/// Links a locked key to its successor and ends it after the overlap.
pub(super) async fn supersede(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    id: ApiKeyId,
    successor: ApiKeyId,
    overlap_hours: i64,
) -> Result<(), DbError> {
    tx.execute(SUPERSEDE, &[&unit, &id, &successor, &overlap_hours]).await?;
    Ok(())
}

const REVOKE: &str = "
    UPDATE api_keys SET revoked_at = plumbline_now(), revoked_reason = $3
    WHERE id = $2 AND business_unit_id = $1 AND revoked_at IS NULL";

/// Whether it had not been revoked before.
pub(super) async fn revoke(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    id: ApiKeyId,
    reason: &str,
) -> Result<bool, DbError> {
    Ok(tx.execute(REVOKE, &[&unit, &id, &reason]).await? == 1)
}

const REVOKE_ELSEWHERE: &str = "
    UPDATE api_keys SET revoked_at = plumbline_now(), revoked_reason = $3
    WHERE user_id = $1 AND business_unit_id <> ALL ($2) AND revoked_at IS NULL
    RETURNING id, business_unit_id";

/// Revokes every key of an owner but those in the given units.
pub(super) async fn revoke_elsewhere(
    tx: &Tx<'_>,
    owner: UserId,
    units: &[BusinessUnitId],
    reason: &str,
) -> Result<Vec<(ApiKeyId, BusinessUnitId)>, DbError> {
    let units: Vec<uuid::Uuid> = units.iter().map(|unit| unit.0).collect();
    let rows = tx.query(REVOKE_ELSEWHERE, &[&owner, &units, &reason]).await?;
    Ok(rows.iter().map(|row| (row.get("id"), row.get("business_unit_id"))).collect())
}
