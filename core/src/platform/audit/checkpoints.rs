//! Checkpoints: signed statements of every chain's head, chained to each other, with copies in the object store.

use bytes::Bytes;
use chrono::SecondsFormat;
use serde_json::json;

use super::AuditError;
use super::checkpoint_walk::body_of;
use super::keys;
use super::rules::{self, NO_HASH};
use super::signing;
use super::store::{self, CheckpointRow};
use super::views::CheckpointBody;
use crate::Deps;
use crate::formats::digest::Sha256Digest;
use crate::platform::ports::{BlobError, CheckpointSigner};

const FORMAT: u32 = 1;

/// Checkpoints read or copied at once.
pub(super) const BATCH: i64 = 100;

/// The directory of the copies whose number another checkpoint had already taken.
pub(super) const CONFLICTS: &str = "audit/conflicts";

pub(super) fn conflict_key(row: &CheckpointRow) -> String {
    format!("{CONFLICTS}/{}-{}.json", row.sequence, row.hash)
}

/// Where a checkpoint's copy lies.
pub(super) fn key(sequence: i64) -> String {
    format!("audit/checkpoints/{sequence}.json")
}

/// Makes a checkpoint if a head moved since the last one or another key signs now, and copies to the object store what is
/// not there yet. Returns whether one was made. Safe at any parallelism: who is second finds the number taken, and a copy
/// is written twice with the same bytes.
pub async fn checkpoint(deps: &Deps) -> Result<bool, AuditError> {
    let made = seal(deps, &*signing::signer(deps)?).await?;
    loop {
        // No connection is held while the object store is written.
        let unstored = store::unstored_checkpoints(&deps.db.conn().await?, BATCH).await?;
        for row in &unstored {
            copy(deps, row).await?;
            store::mark_stored(&deps.db.conn().await?, row.sequence).await?;
        }
        if unstored.is_empty() {
            return Ok(made);
        }
    }
}

async fn copy(deps: &Deps, row: &CheckpointRow) -> Result<(), BlobError> {
    let text = Bytes::from(serde_json::to_vec(&signing::export(row)).expect("a checkpoint is plain data"));
    match deps.blobs.put(&key(row.sequence), text.clone(), "application/json").await {
        // A restored database uses numbers again. The earlier copy stays as evidence of the entries that were lost.
        Err(BlobError::Conflict(_)) => {
            tracing::error!(
                checkpoint.sequence = row.sequence,
                "the object store has another audit checkpoint with this number; this is expected only after a restore"
            );
            deps.blobs.put(&conflict_key(row), text, "application/json").await
        }
        other => other,
    }
}

async fn seal(deps: &Deps, signer: &dyn CheckpointSigner) -> Result<bool, AuditError> {
    // Asked and signed while no connection is held: it may be a service.
    let public_key = signer.public_key().await?;
    let Some(body) = next(deps, &public_key).await? else { return Ok(false) };
    let canonical = rules::canonical_json(&json!(body)).into_bytes();
    let signature = signer.sign(&canonical).await?;
    let row = CheckpointRow {
        sequence: body.sequence,
        hash: Sha256Digest::of(&canonical),
        body: canonical,
        signature,
        key_id: body.key_id,
        public_key: public_key.spki().to_vec(),
    };
    Ok(store::insert_checkpoint(&deps.db.conn().await?, &row).await?)
}

/// What the next checkpoint states; `None` if that is nothing new.
async fn next(deps: &Deps, public_key: &keys::PublicKey) -> Result<Option<CheckpointBody>, AuditError> {
    let conn = deps.db.conn().await?;
    // The last checkpoint first: heads read after it are never older than what it states.
    let last = store::last_checkpoint(&conn).await?;
    let heads = store::heads(&conn, None).await?;
    let stated = last.as_ref().and_then(|last| body_of(&last.body)).map(|body| body.heads);
    // A new key vouches for all that earlier ones have signed: then those may be forgotten.
    let same_key = last.as_ref().is_none_or(|last| last.key_id == public_key.key_id());
    if same_key && heads == stated.unwrap_or_default() {
        return Ok(None);
    }
    Ok(Some(CheckpointBody {
        format: FORMAT,
        algorithm: public_key.algorithm(),
        key_id: public_key.key_id(),
        sequence: last.as_ref().map_or(1, |last| last.sequence + 1),
        previous_hash: last.as_ref().map_or(NO_HASH, |last| last.hash),
        created_at: store::now(&conn).await?.to_rfc3339_opts(SecondsFormat::Micros, true),
        heads,
    }))
}
