//! Whether a workspace accepts uploaded code.

use serde_json::json;

use super::{WorkspaceError, modes, service, store};
use crate::Deps;
use crate::formats::ids::WorkspaceId;
use crate::formats::uploads::UploadMode;
use crate::platform::access::{AccessError, Ctx, Permission};
use crate::platform::audit::{self, Action};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query};

const NO_PLAN_ROLE: &str = "This workspace has no separate plan role for all of its credentials, so uploaded code may \
    be able to change infrastructure during its plan, before any approval. Give plans read-only credentials.";

/// The effective setting. `Off` if the workspace does not exist.
pub async fn get(query: &impl Query, id: WorkspaceId) -> Result<UploadMode, DbError> {
    Ok(modes::of_workspaces(query, &[id]).await?.remove(&id).map_or(UploadMode::Off, |(_, uploads)| uploads))
}

const SET: &str = "
    UPDATE workspaces SET uploads = $2, version = version + 1, updated_at = plumbline_now()
    WHERE id = $1 AND uploads IS DISTINCT FROM $2";

// Only an AWS account has a role for each phase.
const HAS_PLAN_ROLE: &str = "
    SELECT num_nonnulls(w.azure_subscription_id, w.gcp_project_id, w.cluster_id) = 0 AND NOT EXISTS (
        SELECT 1
        FROM (SELECT coalesce(w.state_aws_account_id, w.aws_account_id)
              UNION SELECT value FROM jsonb_each_text(w.aws_profiles)) AS used (account_id)
        LEFT JOIN aws_accounts a ON a.business_unit_id = w.business_unit_id AND a.account_id = used.account_id
        WHERE a.plan_role_arn IS NULL OR a.plan_role_arn = a.apply_role_arn)
    FROM workspaces w WHERE w.id = $1";

/// Changes the setting, and returns warnings about it.
#[plumbline_macros::boxed]
pub async fn set(
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    mode: UploadMode,
) -> Result<Vec<String>, WorkspaceError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    if ctx.workspaces().is_some() {
        return Err(AccessError::KeyConfined.into());
    }
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let workspace = store::lock(&tx, ctx.scope, id).await?.ok_or(WorkspaceError::NotFound)?;
    business_units::service::require_in_use::<WorkspaceError>(&tx, ctx, workspace.business_unit_id).await?;
    let before = get(&tx, id).await?;
    tx.execute(SET, &[&id, &mode.as_str()]).await?;
    let has_plan_role: bool = tx.query_one(HAS_PLAN_ROLE, &[&id]).await?.get(0);
    let changed = Vec::from_iter((before != mode).then_some("uploads"));
    let details = json!({ "changed": changed, "uploads": { "from": before, "to": mode } });
    audit::service::record(&tx, &service::entry(ctx, Action::WorkspaceUpdate, &workspace, details)).await?;
    tx.commit().await?;
    Ok(Vec::from_iter((mode != UploadMode::Off && !has_plan_role).then(|| NO_PLAN_ROLE.to_owned())))
}
