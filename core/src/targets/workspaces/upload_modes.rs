//! Whether a workspace accepts uploaded code.

use super::aws_profiles::AwsProfiles;
use super::modes;
use crate::formats::ids::WorkspaceId;
use crate::formats::uploads::UploadMode;
use crate::platform::db::{DbError, Query};

const NO_PLAN_ROLE: &str = "This workspace has no separate plan role for all of its credentials, so uploaded code may \
    be able to change infrastructure during its plan, before any approval. Give plans read-only credentials.";

/// The effective setting. `Off` if the workspace does not exist.
pub async fn get(query: &impl Query, id: WorkspaceId) -> Result<UploadMode, DbError> {
    Ok(modes::of_workspaces(query, &[id]).await?.remove(&id).map_or(UploadMode::Off, |(_, uploads)| uploads))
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

/// The risks of a mode in a workspace that will have these AWS profiles.
pub(super) async fn warnings(
    query: &impl Query,
    id: WorkspaceId,
    mode: UploadMode,
    profiles: &AwsProfiles,
) -> Result<Vec<String>, DbError> {
    let accounts = Vec::from_iter(profiles.values().map(String::as_str));
    let has_plan_role: bool = query.query_one(HAS_PLAN_ROLE, &[&id, &accounts]).await?.get(0);
    Ok(Vec::from_iter((mode != UploadMode::Off && !has_plan_role).then(|| NO_PLAN_ROLE.to_owned())))
}
