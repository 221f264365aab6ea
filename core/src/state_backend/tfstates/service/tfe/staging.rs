//! Staging objects. Their URL signs neither length nor digest, and they can be replaced until it expires. So they are
//! read once, into an immutable copy, and deleted.

use crate::Deps;
use crate::formats::ids::{BusinessUnitId, StateUploadId};
use crate::platform::ports::STAGED_BYTES_MAX;
use crate::platform::secrets::SealError;
use crate::platform::staging_tokens::sign;
use crate::platform::sweep_failures;
use crate::state_backend::tfstates::service::bodies::{BodyAt, Copied, copy_if_md5};
use crate::state_backend::tfstates::service::writes::discard_body;
use crate::state_backend::tfstates::store::{self, StagedRow};
use crate::state_backend::tfstates::{BadState, StateError};

pub(super) const WRONG_MD5: &str = "the state does not match its md5, so it was not stored; write it again";
/// Rows between two reads of the list.
const SWEEP_BATCH: i64 = 100;

/// The keys of the state, and of its JSON representation. The trigger `release_objects` derives them too.
pub(super) fn keys(unit: BusinessUnitId, id: StateUploadId) -> [String; 2] {
    ["tfstate", "json"].map(|extension| format!("staging/tfstates/{unit}/{id}.{extension}"))
}

/// The staging tokens that replace the two presigned URLs of a staged state. It does not authorize.
pub fn staging_tokens(
    deps: &Deps,
    unit: BusinessUnitId,
    id: StateUploadId,
) -> [Result<String, SealError>; 2] {
    keys(unit, id).map(|key| sign(&deps.keys, &key, deps.limits.upload_url_age))
}

/// Turns the staging object into a pending state upload. An object that is rejected is deleted: its writer has the state.
#[plumbline_macros::boxed]
pub(super) async fn verify(deps: &Deps, staged: &StagedRow) -> Result<(), StateError> {
    if staged.is_verified {
        return Ok(());
    }
    let keys = keys(staged.business_unit_id, staged.id);
    let outcome = match copy(deps, staged, &keys[0]).await {
        Ok(Copied { sha256, size_bytes, .. }) => {
            let grace_seconds = deps.limits.upload_url_age.as_secs_f64();
            store::set_staged_verified(&deps.db.conn().await?, staged, (sha256, size_bytes), grace_seconds)
                .await?;
            Ok(())
        }
        Err(StateError::DigestMismatch) => Err(StateError::Invalid(WRONG_MD5)),
        Err(rejection @ (StateError::TooLarge { .. } | StateError::BadState(_))) => Err(rejection),
        Err(error) => return Err(error),
    };
    for key in &keys {
        discard_body(&*deps.blobs, key).await;
    }
    outcome
}

/// Verifies states whose writer never finalized them, which the sweep of uploads then commits or quarantines, and deletes
/// old rows. Safe at any parallelism. Returns how many rows it verified or deleted.
#[plumbline_macros::boxed]
pub(in crate::state_backend::tfstates::service) async fn sweep_staged(
    deps: &Deps,
) -> Result<usize, StateError> {
    let age = deps.limits.pending_upload_age.as_secs_f64();
    let (mut changed, mut after) = (0, None);
    loop {
        let batch = store::list_expired_staged(&deps.db.conn().await?, SWEEP_BATCH, age, after).await?;
        let Some((last, _)) = batch.last() else { return Ok(changed) };
        after = Some(last.id);
        for (staged, is_over) in &batch {
            let work = Box::pin(sweep_one(deps, staged, *is_over));
            let outcome = sweep_failures::attempt(format!("staged state {}", staged.id), work).await;
            changed += usize::from(outcome == Some(true));
        }
    }
}

async fn sweep_one(deps: &Deps, staged: &StagedRow, is_over: bool) -> Result<bool, StateError> {
    let is_verified = match verify(deps, staged).await {
        Ok(()) => true,
        Err(StateError::UploadMissing) => false,
        Err(error) => return Err(error),
    };
    if !is_over {
        return Ok(is_verified);
    }
    Ok(store::delete_staged(&deps.db.conn().await?, staged).await?)
}

async fn copy(deps: &Deps, staged: &StagedRow, from: &str) -> Result<Copied, StateError> {
    let size_bytes = deps.blobs.head(from).await?.ok_or(StateError::UploadMissing)?.size_bytes;
    if size_bytes == 0 {
        return Err(BadState::Empty.into());
    }
    if size_bytes > STAGED_BYTES_MAX {
        let max_bytes = usize::try_from(STAGED_BYTES_MAX).unwrap_or(usize::MAX);
        return Err(StateError::TooLarge { max_bytes });
    }
    let body = BodyAt::open(deps, None, from, i64::try_from(size_bytes).unwrap_or(i64::MAX)).await?;
    copy_if_md5(&body, (&*deps.blobs, &staged.key), staged.md5).await
}
