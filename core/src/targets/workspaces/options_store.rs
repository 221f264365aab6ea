//! SQL of a workspace's options and backend, and of the facts that their rules need.

use serde_json::{Value, json};

use super::Workspace;
use super::option_table::option_columns;
use crate::formats::ids::{BusinessUnitId, PoolId, WorkspaceId};
use crate::platform::db::{DbError, Query, Tx};

/// The options and the backend by column name. An absent one is null.
pub(super) fn record(workspace: &Workspace) -> Value {
    let Workspace { options, backend, is_upload_mode_set, .. } = workspace;
    let mut record = json!(backend);
    if let (Value::Object(all), Value::Object(values)) = (&mut record, json!(options)) {
        all.extend(values);
    }
    record["pool_id"] = json!(options.pool_id);
    record["uploads"] = json!(is_upload_mode_set.then_some(options.uploads));
    record
}

const SET: &str = concat!(
    "UPDATE workspaces SET (state_mode, backend_config, wrapper, build_command, terragrunt_version, ",
    option_columns!(),
    ") = (SELECT state_mode, backend_config, wrapper, build_command, terragrunt_version, ",
    option_columns!(),
    " FROM jsonb_populate_record(NULL::workspaces, $2)) WHERE id = $1"
);

/// Stores the options and the backend.
pub(super) async fn set(tx: &Tx<'_>, workspace: &Workspace) -> Result<(), DbError> {
    tx.execute(SET, &[&workspace.id, &record(workspace)]).await.map(drop)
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
