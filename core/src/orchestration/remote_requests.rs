//! Requests of the HCP Terraform API that lack part of their caller: an upload has no credentials, and a path with an ID
//! names no business unit.

pub use super::store::find_unit;
use crate::Deps;
use crate::delivery::runs::remote::RemoteRequest;
use crate::delivery::runs::{self, RunError, RunOptions};
use crate::delivery::source_uploads::configuration_versions;
use crate::identity::api_keys;

/// Starts the run of a staging object that has arrived, if it has `auto-queue-runs`. Its API key is checked again.
#[plumbline_macros::boxed]
pub async fn queue_run(deps: &Deps, object: &str) -> Result<(), RunError> {
    let conn = deps.db.conn().await?;
    let Some(upload) = configuration_versions::find_queued(&conn, object).await? else { return Ok(()) };
    let ctx = api_keys::rechecks::authenticate(&conn, upload.key_id, &upload.token_prefix).await?;
    let ctx = ctx
        .map_err(|error| RunError::Invalid { field: "auto-queue-runs".into(), reason: error.to_string() })?;
    let purpose = configuration_versions::purpose(&conn, upload.workspace_id, upload.id).await?;
    drop(conn);
    let request = RemoteRequest {
        workspace_id: upload.workspace_id,
        upload: Some(upload.id),
        message: None,
        variables: Vec::new(),
        options: RunOptions::default(),
        is_destroy: false,
        is_plan_only: false,
        is_saved: purpose.is_provisional && !purpose.is_speculative,
        is_auto_approved: false,
        is_auto_queued: true,
    };
    runs::service::remote::create(deps, &ctx, request).await.map(drop)
}
