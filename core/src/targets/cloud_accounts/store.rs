//! SQL of all kinds of accounts. Rows travel as JSON objects keyed by column name, so one set of functions serves
//! every table.

use chrono::{DateTime, Utc};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use uuid::Uuid;

use super::kind::{Kind, Stored};
use crate::formats::ids::{BusinessUnitId, UserId};
use crate::platform::access::Scope;
use crate::platform::db::{DbError, Query, Row, Tx};

/// Most names that a "still in use" error lists.
const NAMES_MAX: i64 = 20;

/// The statements for one table.
pub(super) struct Statements {
    /// The column that is unique in a business unit.
    pub key: &'static str,
    find: &'static str,
    find_by_key: &'static str,
    lock: &'static str,
    list: &'static str,
    insert: &'static str,
    update: &'static str,
    delete: &'static str,
    workspaces: &'static str,
}

/// `fixed` columns are written once, `editable` ones by every update. `used_if` links a workspace `w` to an account `a`.
macro_rules! statements {
    ($table:literal, key: $key:literal, fixed: [$($fixed:literal),*], editable: $editable:literal, used_if: $used:literal) => {
        Statements {
            key: $key,
            find: concat!("SELECT to_jsonb(a) || jsonb_build_object('read_at', plumbline_now()) FROM ", $table, " a
                WHERE id = $1 AND ($2::uuid IS NULL OR business_unit_id = $2)"),
            find_by_key: concat!("SELECT to_jsonb(a) || jsonb_build_object('read_at', plumbline_now()) FROM ", $table, " a
                WHERE business_unit_id = $1 AND ", $key, " = $2"),
            // FOR UPDATE: a row that is about to reference the account waits.
            lock: concat!("SELECT to_jsonb(a) FROM ", $table, " a
                WHERE id = $1 AND ($2::uuid IS NULL OR business_unit_id = $2) FOR UPDATE"),
            list: concat!("SELECT to_jsonb(a) FROM ", $table, " a
                WHERE ($1::uuid IS NULL OR business_unit_id = $1) AND id < $2 ORDER BY id DESC LIMIT $3"),
            insert: concat!("INSERT INTO ", $table, " AS a (id, business_unit_id, created_by, ", $($fixed, ", ",)* $editable, ")
                SELECT $1, $2, $3, ", $($fixed, ", ",)* $editable, "
                FROM jsonb_populate_record(NULL::", $table, ", $4 || $5) RETURNING to_jsonb(a)"),
            update: concat!("UPDATE ", $table, " a SET version = version + 1, updated_at = plumbline_now(),
                (", $editable, ") = (SELECT ", $editable, " FROM jsonb_populate_record(NULL::", $table, ", $2 || $3))
                WHERE id = $1 RETURNING to_jsonb(a)"),
            delete: concat!("DELETE FROM ", $table, " WHERE id = $1"),
            workspaces: concat!("SELECT w.name FROM workspaces w JOIN ", $table, " a USING (business_unit_id)
                WHERE a.id = $1 AND ", $used, " ORDER BY w.name, w.id LIMIT $2"),
        }
    };
}

// A workspace without a state account gets the credentials of the account that it deploys to.
pub(super) const AWS_ACCOUNTS: Statements = statements!(
    "aws_accounts", key: "account_id", fixed: ["account_id", "external_id"],
    editable: "keys_sealed, name, description, default_region, state_bucket, state_bucket_region, aws_profile_name,
               plan_role_arn, apply_role_arn, session_duration_seconds, session_policy, oidc_audience,
               resource_explorer_view_arn, login",
    used_if: "(coalesce(w.state_aws_account_id, w.aws_account_id) = a.account_id
               OR a.account_id IN (SELECT value FROM jsonb_each_text(w.aws_profiles)))"
);
pub(super) const AZURE_SUBSCRIPTIONS: Statements = statements!(
    "azure_subscriptions", key: "subscription_id", fixed: ["subscription_id"],
    editable: "client_secret_sealed, tenant_id, client_id, name, description, default_location, state_storage_account,
               state_container, oidc_audience",
    used_if: "w.azure_subscription_id = a.subscription_id"
);
pub(super) const GCP_PROJECTS: Statements = statements!(
    "gcp_projects", key: "project_id", fixed: ["project_id"],
    editable: "service_account_sealed, client_email, name, description, default_region, state_bucket, state_prefix,
               workload_identity_provider",
    used_if: "w.gcp_project_id = a.project_id"
);
pub(super) const CLUSTERS: Statements = statements!(
    "clusters", key: "name", fixed: [],
    editable: "kubeconfig_sealed, server_url, name, description, default_namespace, aws_account_id, allow_insecure_tls",
    used_if: "w.cluster_id = a.id"
);

type Found<K> = Result<Option<Stored<K>>, DbError>;

pub(super) async fn find<K: Kind>(query: &impl Query, scope: Scope, id: Uuid) -> Found<K> {
    query.query_opt(K::SQL.find, &[&id, &scope.unit()]).await?.map(stored).transpose()
}

/// Never returns an account of another business unit.
pub(super) async fn find_by_key<K: Kind>(query: &impl Query, unit: BusinessUnitId, key: &str) -> Found<K> {
    query.query_opt(K::SQL.find_by_key, &[&unit, &key]).await?.map(stored).transpose()
}

pub(super) async fn lock<K: Kind>(tx: &Tx<'_>, scope: Scope, id: Uuid) -> Found<K> {
    tx.query_opt(K::SQL.lock, &[&id, &scope.unit()]).await?.map(stored).transpose()
}

pub(super) async fn list<K: Kind>(
    query: &impl Query,
    scope: Scope,
    before: Option<Uuid>,
    limit: i64,
) -> Result<Vec<Stored<K>>, DbError> {
    let before = before.unwrap_or(Uuid::max());
    query.query(K::SQL.list, &[&scope.unit(), &before, &limit]).await?.into_iter().map(stored).collect()
}

pub(super) async fn insert<K: Kind>(
    tx: &Tx<'_>,
    id: Uuid,
    unit: BusinessUnitId,
    created_by: Option<UserId>,
    (fields, access): (K::Fields, K),
) -> Result<Stored<K>, DbError> {
    stored(tx.query_one(K::SQL.insert, &[&id, &unit, &created_by, &json!(fields), &json!(access)]).await?)
}

/// The caller has locked the row.
pub(super) async fn update<K: Kind>(tx: &Tx<'_>, account: Stored<K>) -> Result<Stored<K>, DbError> {
    stored(tx.query_one(K::SQL.update, &[&account.id, &json!(account.fields), &json!(account.access)]).await?)
}

pub(super) async fn delete<K: Kind>(tx: &Tx<'_>, id: Uuid) -> Result<(), DbError> {
    tx.execute(K::SQL.delete, &[&id]).await.map(drop)
}

/// Names of the workspaces whose runs get the account's credentials.
pub(super) async fn workspaces_using<K: Kind>(tx: &Tx<'_>, id: Uuid) -> Result<Vec<String>, DbError> {
    Ok(tx.query(K::SQL.workspaces, &[&id, &NAMES_MAX]).await?.iter().map(|row| row.get(0)).collect())
}

const CLUSTERS_USING: &str = "
    SELECT c.name FROM clusters c JOIN aws_accounts a USING (business_unit_id)
    WHERE a.id = $1 AND c.aws_account_id = a.account_id ORDER BY c.name LIMIT $2";

/// Names of the clusters whose exec plugins use an AWS account.
pub(super) async fn clusters_using(tx: &Tx<'_>, aws_account: Uuid) -> Result<Vec<String>, DbError> {
    Ok(tx.query(CLUSTERS_USING, &[&aws_account, &NAMES_MAX]).await?.iter().map(|row| row.get(0)).collect())
}

const AWS_LOGINS: &str = "
    SELECT account_id, expires_at, expires_at <= plumbline_now()
    FROM aws_accounts, jsonb_to_record(login) AS terms (expires_at timestamptz)
    WHERE ($1::uuid IS NULL OR business_unit_id = $1) AND login IS NOT NULL ORDER BY account_id";

/// The account ID and expiry of each login, and whether it has expired.
pub(super) async fn aws_logins(
    query: &impl Query,
    scope: Scope,
) -> Result<Vec<(String, DateTime<Utc>, bool)>, DbError> {
    Ok(query
        .query(AWS_LOGINS, &[&scope.unit()])
        .await?
        .iter()
        .map(|row| (row.get(0), row.get(1), row.get(2)))
        .collect())
}

const DELETE_EXPIRED_KEYS: &str = "
    UPDATE aws_accounts SET keys_sealed = NULL
    WHERE keys_sealed IS NOT NULL AND (login ->> 'expires_at')::timestamptz <= plumbline_now()";

pub(super) async fn delete_expired_keys(query: &impl Query) -> Result<u64, DbError> {
    query.execute(DELETE_EXPIRED_KEYS, &[]).await
}

const NOW: &str = "SELECT plumbline_now()";

pub(super) async fn now(query: &impl Query) -> Result<DateTime<Utc>, DbError> {
    Ok(query.query_one(NOW, &[]).await?.get(0))
}

fn stored<K: Kind>(row: Row) -> Result<Stored<K>, DbError> {
    let row: Value = row.get(0);
    Ok(Stored {
        id: read(&row["id"])?,
        business_unit_id: read(&row["business_unit_id"])?,
        key: read(&row[K::SQL.key])?,
        name: read(&row["name"])?,
        fields: read(&row)?,
        access: read(&row)?,
        version: read(&row["version"])?,
        created_at: read(&row["created_at"])?,
        updated_at: read(&row["updated_at"])?,
    })
}

fn read<T: DeserializeOwned>(columns: &Value) -> Result<T, DbError> {
    T::deserialize(columns).map_err(|error| DbError::Row(format!("invalid cloud account row: {error}")))
}
