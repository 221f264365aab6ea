//! The risks of accepting uploaded code.

use super::aws_profiles::AwsProfiles;
use super::options_store;
use crate::formats::ids::WorkspaceId;
use crate::formats::notices::{self, Notice};
use crate::formats::uploads::UploadMode;
use crate::platform::db::{DbError, Query};

const NO_PLAN_ROLE: &str = "This workspace has no separate plan role for all of its credentials, so uploaded code may \
    be able to change infrastructure during its plan, before any approval. Give plans read-only credentials.";

/// The risks of a mode in a workspace that will have these AWS profiles.
pub(super) async fn warnings(
    query: &impl Query,
    id: WorkspaceId,
    mode: UploadMode,
    profiles: &AwsProfiles,
) -> Result<Option<Notice>, DbError> {
    let accounts = Vec::from_iter(profiles.values().map(String::as_str));
    let has_plan_role = options_store::has_plan_role(query, id, accounts).await?;
    Ok((mode != UploadMode::Off && !has_plan_role)
        .then(|| Notice::warning(notices::NO_PLAN_ROLE, NO_PLAN_ROLE)))
}
