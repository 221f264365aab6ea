//! What the executor of a run that Git started needs to merge a pull request and to compare plans.

use hmac::{Hmac, KeyInit as _, Mac as _};
use serde_json::json;
use sha2::Sha256;

use crate::Deps;
use crate::delivery::runs::RunError;
use crate::delivery::runs::store::{StoredRun, git};
use crate::formats::protocol::{EffectSettings, Merge, RunCommand};
use crate::platform::db::{DbError, Query};
use crate::targets::workspaces::Workspace;
use crate::targets::workspaces::backends::Backend;

/// The base that the head of a pull request is merged into.
pub(crate) fn merge(run: &StoredRun) -> Option<Merge> {
    Some(Merge { base_commit: run.run.base_sha.clone()?, head_ref: run.head_ref.clone()? })
}

/// Asks for the plan's effect if an approval may be carried over from or to the run.
pub(crate) async fn settings(
    query: &impl Query,
    deps: &Deps,
    run: &StoredRun,
    workspace: &Workspace,
) -> Result<Option<EffectSettings>, RunError> {
    // The inputs of a workspace that follows its branch are known to resolve.
    let is_replaceable = run.is_replaceable() && run.upload_id.is_none() && workspace.webhook_enabled;
    // The destroy plan of a stack that the pull request still has is only a preview.
    if !(run.run.source().is_git() || is_replaceable) || (run.plans_destroy && run.head_ref.is_some()) {
        return Ok(None);
    }
    let root = deps.keys.key(crate::platform::secrets::Domain::Executors);
    let root = root.map_err(|error| DbError::Row(error.to_string()))?;
    let mac = Hmac::<Sha256>::new_from_slice(root).expect("HMAC takes a key of any length");
    let key = hex::encode(mac.chain_update(format!("effect/{}", workspace.id)).finalize().into_bytes());
    let mut target = json!([
        workspace.aws_account_id,
        workspace.state_aws_account_id,
        workspace.region,
        workspace.azure_subscription_id,
        workspace.gcp_project_id,
        workspace.cluster_id,
        workspace.terraform_workspace,
    ]);
    // The default adds nothing, so that the digests of stored plans still match.
    if let (Some(profile), Some(parts)) = (&run.executor_profile, target.as_array_mut()) {
        parts.push(json!(profile));
    }
    // The ID, so that a rename keeps approvals and another pool of the same name does not get them.
    if let (Some(pool), Some(parts)) = (run.pool_id, target.as_array_mut()) {
        parts.push(json!({ "pool": pool }));
    }
    if let Some(parts) = target.as_array_mut().filter(|_| run.backend != Backend::default()) {
        parts.push(json!(run.backend));
    }
    let aws_profiles = &workspace.options.aws_profiles;
    if let Some(parts) = target.as_array_mut().filter(|_| !aws_profiles.is_empty()) {
        parts.push(json!(aws_profiles));
    }
    let mut inputs = git::input_spec(query, workspace, run.run.pull_request_id).await?;
    // The other workspaces of a removed directory can be archived between the plan and the destroy.
    inputs.nested.retain(|_| run.planned_command() != RunCommand::Destroy);
    Ok(Some(EffectSettings { key, target: target.to_string(), inputs }))
}
