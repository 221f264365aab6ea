//! Adoption of a state that comes with its request, for clients that cannot reach the object store.

use bytes::Bytes;
use md5::Digest as _;

use super::adoptions::{begin_adoption, finish_adoption};
use crate::Deps;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::WorkspaceId;
use crate::formats::protocol::StateUploadBegin;
use crate::platform::access::Ctx;
use crate::state_backend::tfstates::{Adoption, AdoptionAnswer, StateError, parse_state, store};

/// Begins an adoption, uploads the state for the caller, and commits. Without `source`, the state must be empty. With
/// `replaces`, it may have a different lineage than the workspace's state, and storing nothing is an error.
#[plumbline_macros::boxed]
pub async fn adopt_file(
    deps: &Deps,
    ctx: &Ctx,
    workspace_id: WorkspaceId,
    source: Option<String>,
    body: Bytes,
    replaces: bool,
) -> Result<AdoptionAnswer, StateError> {
    let facts = parse_state(&body)?;
    let tfstate = StateUploadBegin {
        lock_id: None,
        serial: facts.serial,
        lineage: facts.lineage,
        size_bytes: body.len() as u64,
        md5: hex::encode(md5::Md5::digest(&body)),
        sha256: Sha256Digest::of(&body),
        terraform_version: facts.terraform_version,
    };
    let adoption = Adoption { source, tfstate };
    let begun = begin_adoption(deps, ctx, workspace_id, &adoption, replaces).await?;
    if replaces && !begun.effect.stores() {
        let reason =
            "nothing was replaced: the workspace already has this lineage, with this serial or a later one";
        return Err(StateError::Invalid(reason));
    }
    let Some(upload_id) = begun.upload.as_ref().map(|upload| upload.upload_id) else { return Ok(begun) };
    let upload =
        store::find_upload(&deps.db.conn().await?, ctx.scope.unit(), workspace_id, upload_id).await?;
    let upload = upload.ok_or(StateError::NotFound("upload"))?;
    deps.blobs.put(&upload.key, body, "application/json").await?;
    finish_adoption(deps, ctx, (workspace_id, upload_id), &adoption, replaces).await
}
