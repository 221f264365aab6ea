//! SQL of the settings that [`super::Workspace`] lacks.

use std::collections::HashMap;

use serde_json::{Value, json};
use tokio_postgres::types::Json;

use super::backends::Backend;
use super::backends_store;
use super::execution_modes::ExecutionMode;
use super::option_table::{OptionValues, option_columns};
use super::variants::Variant;
use crate::formats::atlantis::ProjectLink;
use crate::formats::ids::{BusinessUnitId, PoolId, WorkspaceId};
use crate::formats::uploads::UploadMode;
use crate::platform::db::{AsJson, DbError, Query, Row, Tx, from_row, word};

/// The columns that the released [`super::Workspace`] has no fields for.
#[derive(Clone, PartialEq)]
pub(crate) struct Stored {
    pub(crate) values: OptionValues,
    pub(crate) backend: Backend,
    /// `None` is the installation's own launcher.
    pub(super) pool_id: Option<PoolId>,
    /// Until an admin sets the mode, it depends on whether the workspace has a repository.
    pub(super) is_upload_mode_set: bool,
    pub(crate) variant: Option<Variant>,
    pub(crate) environment_guessed: bool,
    /// Whether only a pull request has the workspace.
    pub(crate) is_proposed: bool,
    pub(crate) has_named_checkout: bool,
    /// A state that matched no stack at the import, and may be this stack's.
    pub(crate) unmatched_state: Option<String>,
    pub(crate) atlantis_project: Option<ProjectLink>,
}

impl Stored {
    /// The settings by field and column name. An absent one is null.
    pub(super) fn record(&self) -> Value {
        let mut record = json!(self.backend);
        if let (Value::Object(all), Value::Object(values)) = (&mut record, json!(self.values)) {
            all.extend(values);
        }
        record["pool_id"] = json!(self.pool_id);
        record["uploads"] = json!(self.is_upload_mode_set.then_some(self.values.uploads));
        record
    }
}

// The subquery hides the array's length, so that one cached plan serves every page size.
const OF_WORKSPACES: &str = concat!(
    "SELECT w.id, ",
    option_columns!(),
    ", CASE WHEN w.pool_id IS NOT NULL THEN (SELECT name FROM agent_pools WHERE id = w.pool_id) END AS pool,
        w.repo_url, w.variant, w.environment_guessed, w.proposed_by IS NOT NULL AS is_proposed,
        w.has_named_checkout, w.unmatched_state, w.atlantis_project,
        CASE WHEN w.state_mode <> 'managed' OR w.wrapper IS NOT NULL OR w.build_command IS NOT NULL
             THEN backend_of(w.id) END AS backend
    FROM unnest((SELECT $1::uuid[])) AS ids (id), LATERAL (SELECT * FROM workspaces WHERE id = ids.id OFFSET 0) w"
);

/// Omits the workspaces that do not exist.
pub(crate) async fn of_workspaces(
    query: &impl Query,
    ids: &[WorkspaceId],
) -> Result<HashMap<WorkspaceId, Stored>, DbError> {
    let rows = query.query(OF_WORKSPACES, &[&ids.to_vec()]).await?;
    rows.iter().map(|row| Ok((row.get("id"), stored(row)?))).collect()
}

pub(crate) async fn find(query: &impl Query, id: WorkspaceId) -> Result<Option<Stored>, DbError> {
    Ok(of_workspaces(query, &[id]).await?.remove(&id))
}

fn stored(row: &Row) -> Result<Stored, DbError> {
    let uploads = read_modes(row)?.1;
    let field = |name: &str| if name == "uploads" { json!(uploads) } else { row.get::<_, AsJson>(name).0 };
    Ok(from_row!(Stored {
        values: OptionValues::from_fields(field)
            .map_err(|error| DbError::Row(format!("a workspace option is invalid: {error}")))?,
        backend: backends_store::read(row)?,
        pool_id,
        is_upload_mode_set: row.get::<_, Option<&str>>("uploads").is_some(),
        variant: row.try_get::<_, Option<Json<Variant>>>("variant")?.map(|variant| variant.0),
        environment_guessed,
        is_proposed,
        has_named_checkout,
        unmatched_state,
        atlantis_project: row.try_get::<_, Option<Json<_>>>("atlantis_project")?.map(|Json(project)| project),
        ..row
    }))
}

const SET: &str = concat!(
    "UPDATE workspaces SET (state_mode, backend_config, wrapper, build_command, terragrunt_version, ",
    option_columns!(),
    ") = (SELECT state_mode, backend_config, wrapper, build_command, terragrunt_version, ",
    option_columns!(),
    " FROM jsonb_populate_record(NULL::workspaces, $2)) WHERE id = $1"
);

/// Stores the options and the backend.
pub(super) async fn set(tx: &Tx<'_>, id: WorkspaceId, stored: &Stored) -> Result<(), DbError> {
    tx.execute(SET, &[&id, &stored.record()]).await.map(drop)
}

const MODES: &str = "SELECT id, execution_mode, uploads, repo_url FROM workspaces WHERE id = ANY ($1)";

/// The effective modes of the workspaces that exist.
pub async fn modes(
    query: &impl Query,
    ids: &[WorkspaceId],
) -> Result<HashMap<WorkspaceId, (ExecutionMode, UploadMode)>, DbError> {
    let rows = query.query(MODES, &[&ids.to_vec()]).await?;
    rows.iter().map(|row| Ok((row.get("id"), read_modes(row)?))).collect()
}

fn read_modes(row: &Row) -> Result<(ExecutionMode, UploadMode), DbError> {
    let uploads = match row.get::<_, Option<&str>>("uploads") {
        Some(_) => word(row, "uploads", UploadMode::parse)?,
        None if row.get::<_, &str>("repo_url").is_empty() => UploadMode::Apply,
        None => UploadMode::Off,
    };
    Ok((word(row, "execution_mode", ExecutionMode::parse)?, uploads))
}

// The lock of a foreign key: a concurrent deletion waits, and then sees the link.
const LOCK_ACCOUNTS: &str =
    "SELECT account_id FROM aws_accounts WHERE business_unit_id = $1 AND account_id = ANY ($2) FOR KEY SHARE";

/// Locks and returns those of the accounts that are registered.
pub(super) async fn lock_aws_accounts(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    accounts: Vec<&str>,
) -> Result<Vec<String>, DbError> {
    Ok(tx.query(LOCK_ACCOUNTS, &[&unit, &accounts]).await?.iter().map(|row| row.get(0)).collect())
}

// Only an AWS account has a role for each phase.
const HAS_PLAN_ROLE: &str = "
    SELECT num_nonnulls(w.azure_subscription_id, w.gcp_project_id, w.cluster_id) = 0 AND NOT EXISTS (
        SELECT 1
        FROM (SELECT coalesce(w.state_aws_account_id, w.aws_account_id)
              UNION SELECT unnest($2::text[])) AS used (account_id)
        LEFT JOIN aws_accounts a ON a.business_unit_id = w.business_unit_id AND a.account_id = used.account_id
        WHERE a.plan_role_arn IS NULL OR a.plan_role_arn = a.apply_role_arn)
    FROM workspaces w WHERE w.id = $1";

/// Whether all credentials of the workspace, and of the further AWS `accounts`, have a separate role for plans.
pub(super) async fn has_plan_role(
    query: &impl Query,
    id: WorkspaceId,
    accounts: Vec<&str>,
) -> Result<bool, DbError> {
    Ok(query.query_one(HAS_PLAN_ROLE, &[&id, &accounts]).await?.get(0))
}

const RUNS_ELSEWHERE: &str = "SELECT count(*) FROM runs WHERE workspace_id = $1 AND completed_at IS NULL AND pool_id IS DISTINCT FROM $2";

/// Counts the workspace's unfinished runs that are not in `pool`.
pub(super) async fn count_runs_elsewhere(
    tx: &Tx<'_>,
    id: WorkspaceId,
    pool: Option<PoolId>,
) -> Result<i64, DbError> {
    Ok(tx.query_one(RUNS_ELSEWHERE, &[&id, &pool]).await?.get(0))
}

// With neither keys nor workload identity, the executor assumes the account's roles with its own credentials.
const TRUSTING_EXECUTOR_ROLE: &str = "
    SELECT a.account_id FROM workspaces w JOIN aws_accounts a USING (business_unit_id)
    WHERE w.id = $1 AND NOT a.has_keys AND a.oidc_audience IS NULL
      AND (a.account_id = coalesce(w.state_aws_account_id, w.aws_account_id)
           OR a.account_id IN (SELECT value FROM jsonb_each_text(w.aws_profiles))
           OR a.account_id = (SELECT aws_account_id FROM clusters WHERE id = w.cluster_id))
    ORDER BY 1";

/// The workspace's AWS accounts that trust the installation's executor role, sorted.
pub(super) async fn accounts_trusting_executor(tx: &Tx<'_>, id: WorkspaceId) -> Result<Vec<String>, DbError> {
    Ok(tx.query(TRUSTING_EXECUTOR_ROLE, &[&id]).await?.iter().map(|row| row.get(0)).collect())
}
