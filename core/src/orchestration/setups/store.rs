//! Reads across a whole business unit.

use std::collections::HashMap;

use serde_json::Value;
use uuid::Uuid;

use crate::formats::ids::BusinessUnitId;
use crate::platform::access::Role;
use crate::platform::db::{Conn, DbError, Query as _, word};

/// An encrypted value and its row.
pub(super) struct Ciphertext {
    pub(super) table: String,
    pub(super) row: Uuid,
    pub(super) sealed: Option<String>,
}

pub(super) async fn links(conn: &Conn, unit: BusinessUnitId) -> Result<HashMap<String, Value>, DbError> {
    let rows = conn.query(include_str!("sql/links.sql"), &[&unit]).await?;
    Ok(rows.iter().map(|row| (row.get(0), row.get(1))).collect())
}

const GIVEN_INPUTS: &str =
    "SELECT id::text, inputs FROM instances WHERE business_unit_id = $1 AND status <> 'deleted'";

pub(super) async fn given_inputs(
    conn: &Conn,
    unit: BusinessUnitId,
) -> Result<HashMap<String, Value>, DbError> {
    Ok(conn.query(GIVEN_INPUTS, &[&unit]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}

const USERS: &str = "
    SELECT id::text, lower(email) FROM users WHERE id IN (
        SELECT user_id FROM memberships WHERE business_unit_id = $1
        UNION SELECT unnest(approvers) FROM approval_rules WHERE business_unit_id = $1)";

pub(super) async fn users(conn: &Conn, unit: BusinessUnitId) -> Result<Vec<(String, String)>, DbError> {
    Ok(conn.query(USERS, &[&unit]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}

const ROLES: &str = "
    SELECT lower(u.email), CASE WHEN u.is_superadmin THEN 'admin' ELSE m.role END AS role
    FROM users u LEFT JOIN memberships m ON m.user_id = u.id AND m.business_unit_id = $1
    WHERE u.disabled_at IS NULL AND (u.is_superadmin OR m.role IS NOT NULL)";

pub(super) async fn roles(conn: &Conn, unit: BusinessUnitId) -> Result<HashMap<String, Role>, DbError> {
    let rows = conn.query(ROLES, &[&unit]).await?;
    rows.iter().map(|row| Ok((row.get(0), word(row, "role", Role::parse)?))).collect()
}

// The calls of `audit_key` select the index.
const FORMER_MEMBERS: &str = "
    SELECT lower(email) FROM users WHERE id IN (
        SELECT resource_id::uuid FROM audit_entries
        WHERE business_unit_id = $1 AND audit_key(chain_id, 'kind') = audit_key($1, 'kind')
          AND audit_key(chain_id, action || ' ' || resource_type) = audit_key($1, 'membership.revoke membership')
        EXCEPT SELECT user_id FROM memberships WHERE business_unit_id = $1)";

pub(super) async fn former_members(conn: &Conn, unit: BusinessUnitId) -> Result<Vec<String>, DbError> {
    Ok(conn.query(FORMER_MEMBERS, &[&unit]).await?.iter().map(|row| row.get(0)).collect())
}

pub(super) async fn secrets(
    conn: &Conn,
    unit: BusinessUnitId,
) -> Result<HashMap<String, Ciphertext>, DbError> {
    let mut found = HashMap::new();
    for row in conn.query(include_str!("sql/secrets.sql"), &[&unit]).await? {
        let stored = Ciphertext { table: row.get("source"), row: row.get("id"), sealed: row.get("sealed") };
        found.insert(row.get("owner"), stored);
    }
    Ok(found)
}
