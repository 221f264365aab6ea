//! Compresses stored plan JSON. Executors upload plain JSON, and clients download plain JSON.
//!
//! Invariants:
//!
//! - Only `read` decompresses, and never more than `PLAIN_BYTES_MAX`.
//! - The compressed key follows from the plain key, so a queued task or a restored database still finds the plan.
//! - Every object has its row before it is written, so an interruption leaves no unknown copy of a secret.

use std::io::{self, Read};
use std::time::Duration;

use bytes::Bytes;
use flate2::Compression;
use flate2::bufread::{GzDecoder, GzEncoder};

use crate::Deps;
use crate::delivery::runs::RunError;
use crate::delivery::runs::store::compression::{self as store, Plain};
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::BusinessUnitId;
use crate::formats::protocol::ArtifactKind;
use crate::platform::db::DbError;
use crate::platform::ports::BlobError;
use crate::platform::{config, sweep_failures};

/// A larger plan stays plain, because a download decompresses it in memory, within one request.
const PLAIN_BYTES_MAX: u64 = 64 << 20;
/// Most downloads follow the plan closely, and need no copy.
const PLAIN_AGE: Duration = Duration::from_secs(3600);
/// How long a request may take from finding a key to signing its URL.
const SIGNING_TIME: Duration = Duration::from_secs(60);
const COMPRESSIONS_PER_SWEEP: i64 = 20;
const DISCARDS_PER_SWEEP: i64 = 500;
/// Ends the directory of a compressed object. The last segment of a key is always the artifact's kind.
const MARKER: &str = ".gz/";

/// Compresses the plans that are due and discards expired copies. Returns how many objects it processed.
#[plumbline_macros::boxed]
pub async fn sweep(deps: &Deps) -> Result<usize, RunError> {
    let conn = deps.db.conn().await?;
    let mut processed = store::discard(&conn, DISCARDS_PER_SWEEP).await?;
    if !config::service::is_retention_enabled(&conn, &deps.limits).await? {
        return Ok(processed);
    }
    let due = store::due(&conn, PLAIN_AGE, sweep_failures::limit(COMPRESSIONS_PER_SWEEP)).await?;
    drop(conn);
    for plain in due {
        let done = sweep_failures::attempt(format!("object {}", plain.key), compress(deps, &plain)).await;
        processed += usize::from(done.is_some());
    }
    Ok(processed)
}

/// The plain JSON of a stored plan, cut after `bytes_max` if that is given.
pub(crate) async fn read(deps: &Deps, key: &str, bytes_max: Option<u64>) -> Result<Bytes, RunError> {
    if !key.contains(MARKER) {
        let plain = match bytes_max {
            Some(end) => deps.blobs.get_part(key, 0..end).await,
            None => deps.blobs.get(key).await,
        };
        if !matches!(plain, Err(BlobError::NotFound(_))) {
            return Ok(plain?);
        }
    }
    let stored = deps.blobs.get_part(&compressed_key(key), 0..PLAIN_BYTES_MAX).await?;
    let end = bytes_max.unwrap_or(u64::MAX).min(PLAIN_BYTES_MAX + 1);
    let json = drain(key, GzDecoder::new(io::Cursor::new(stored)).take(end)).await?;
    if json.len() as u64 > PLAIN_BYTES_MAX {
        return Err(DbError::Row(format!("the object {key} decompresses to more than the size limit")).into());
    }
    Ok(json)
}

/// The key from which a client can download an artifact as it was uploaded. For a compressed plan, that is a temporary
/// copy: not every client decodes `Content-Encoding`, and a plan can exceed a Lambda response.
pub(crate) async fn downloadable_key(
    deps: &Deps,
    unit: BusinessUnitId,
    kind: ArtifactKind,
    key: String,
) -> Result<String, RunError> {
    let is_plan = matches!(kind, ArtifactKind::PlanJson | ArtifactKind::PlanJsonRedacted);
    if !is_plan || (!key.contains(MARKER) && deps.blobs.head(&key).await?.is_some()) {
        return Ok(key);
    }
    let json = match read(deps, &key, None).await {
        // The object store reports that to the client, as for any other artifact.
        Err(RunError::Blob(BlobError::NotFound(_))) => return Ok(key),
        other => other?,
    };
    let url_age = deps.limits.download_url_age;
    let copy =
        store::ensure_copy(&deps.db.conn().await?, deps.ids.mint(), unit, kind, &json, url_age).await?;
    deps.blobs.put(&copy, json, "application/json").await?;
    Ok(copy)
}

async fn compress(deps: &Deps, plain: &Plain) -> Result<(), RunError> {
    let Some(compressed) = encode(deps, plain).await? else {
        store::keep_plain(&deps.db.conn().await?, plain.id).await?;
        return Ok(());
    };
    let key = compressed_key(&plain.key);
    if !store::begin(&deps.db.conn().await?, plain.id, deps.ids.mint(), &key, compressed.len()).await? {
        return Ok(());
    }
    match deps.blobs.put(&key, compressed, "application/gzip").await {
        // Another release may have encoded the same JSON differently.
        Ok(()) | Err(BlobError::Conflict(_)) => {}
        Err(error) => return Err(error.into()),
    }
    if Some(Sha256Digest::of(&read(deps, &key, None).await?)) != plain.sha256 {
        return Err(BlobError::Conflict(key).into());
    }
    let grace = deps.limits.download_url_age + SIGNING_TIME;
    store::replace(&deps.db.conn().await?, plain.id, &key, grace).await?;
    Ok(())
}

/// `None` if the plan is too large, is missing, or would not become smaller.
async fn encode(deps: &Deps, plain: &Plain) -> Result<Option<Bytes>, RunError> {
    if plain.size_bytes > PLAIN_BYTES_MAX {
        return Ok(None);
    }
    let json = match read(deps, &plain.key, Some(PLAIN_BYTES_MAX)).await {
        Err(RunError::Blob(BlobError::NotFound(_))) => return Ok(None),
        other => other?,
    };
    let compressed = drain(&plain.key, GzEncoder::new(io::Cursor::new(json), Compression::default())).await?;
    Ok(((compressed.len() as u64) < plain.size_bytes).then_some(compressed))
}

fn compressed_key(key: &str) -> String {
    match key.rsplit_once('/') {
        Some((directory, kind)) if !key.contains(MARKER) => format!("{directory}{MARKER}{kind}"),
        _ => key.to_owned(),
    }
}

async fn drain(key: &str, mut codec: impl Read + Send + 'static) -> Result<Bytes, DbError> {
    let work = tokio::task::spawn_blocking(move || {
        let mut bytes = Vec::new();
        codec.read_to_end(&mut bytes)?;
        Ok::<_, io::Error>(Bytes::from(bytes))
    });
    let drained = work.await.unwrap_or_else(|error| Err(io::Error::other(error)));
    drained.map_err(|error| DbError::Row(format!("the object {key} is corrupt: {error}")))
}
