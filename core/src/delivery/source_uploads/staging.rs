//! Copies a staged object to its immutable key. The client can replace the staged object at any time, so each byte is read
//! once, and the same bytes are hashed, checked and written.

use std::io::{self, Read};

use bytes::Bytes;
use tokio::sync::mpsc;

use super::archive;
use super::model::{key, staging_key};
use crate::formats::digest::{Sha256Digest, Sha256Hasher};
use crate::formats::ids::SourceUploadId;
use crate::formats::uploads::ARCHIVE_BYTES_MAX;
use crate::platform::ports::{BlobError, BlobStore, PartWriter};

/// Three pieces are in memory at most, beside the store's own buffer.
pub(super) const PIECE_BYTES: u64 = 2 << 20;

/// What was found under the staging key.
pub(super) enum Staged {
    Missing,
    Accepted { sha256: Sha256Digest, size_bytes: u64 },
    Refused(String),
}

/// Only an accepted archive is stored. The staged object is left as it is.
pub(super) async fn accept(
    blobs: &dyn BlobStore,
    id: SourceUploadId,
    expected: Option<Sha256Digest>,
) -> Result<Staged, BlobError> {
    let from = staging_key(id);
    let Some(head) = blobs.head(&from).await? else { return Ok(Staged::Missing) };
    if head.size_bytes > ARCHIVE_BYTES_MAX {
        let mebibytes = ARCHIVE_BYTES_MAX >> 20;
        return Ok(Staged::Refused(format!(
            "the archive is larger than {mebibytes} MiB; exclude large files"
        )));
    }
    let mut writer = blobs.begin_parts(&key(id), "application/gzip").await?;
    let copied = copy(blobs, &from, head.size_bytes, &mut *writer, expected).await;
    let result = if matches!(copied, Ok(Staged::Accepted { .. })) {
        writer.finish().await.and(copied)
    } else {
        if let Err(error) = writer.abort().await {
            tracing::warn!(upload.id = %id, %error, "failed to abort the copy of an upload");
        }
        copied
    };
    match result {
        // A concurrent request has finished the upload.
        Err(BlobError::NotFound(_)) => Ok(Staged::Missing),
        Err(BlobError::Conflict(_)) => {
            Ok(Staged::Refused("the archive was replaced while it was checked; upload it again".into()))
        }
        other => other,
    }
}

async fn copy(
    blobs: &dyn BlobStore,
    from: &str,
    announced_bytes: u64,
    writer: &mut dyn PartWriter,
    expected: Option<Sha256Digest>,
) -> Result<Staged, BlobError> {
    let (sender, pieces) = mpsc::channel(1);
    let checker =
        tokio::task::spawn_blocking(move || archive::check(Received { pieces, rest: Bytes::new() }));
    let (mut hasher, mut size_bytes) = (Sha256Hasher::default(), 0);
    while size_bytes < announced_bytes {
        let piece = blobs.get_part(from, size_bytes..announced_bytes.min(size_bytes + PIECE_BYTES)).await?;
        // The checker stops receiving only when it has refused the archive.
        if piece.is_empty() || sender.send(piece.clone()).await.is_err() {
            break;
        }
        size_bytes += piece.len() as u64;
        hasher.update(&piece);
        writer.write(piece).await?;
    }
    drop(sender);
    let checked = checker.await;
    let checked =
        checked.map_err(|error| BlobError::Unavailable(format!("the check was interrupted: {error}")))?;
    let sha256 = hasher.finish();
    Ok(match checked {
        Err(reason) => Staged::Refused(reason),
        Ok(()) if expected.is_some_and(|expected| expected != sha256) => {
            Staged::Refused("the archive does not match its SHA-256 checksum; upload it again".into())
        }
        Ok(()) => Staged::Accepted { sha256, size_bytes },
    })
}

/// The pieces as a blocking stream, which ends when the sender is dropped.
pub(super) struct Received {
    pub(super) pieces: mpsc::Receiver<Bytes>,
    pub(super) rest: Bytes,
}

impl Read for Received {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.rest.is_empty() {
            self.rest = self.pieces.blocking_recv().unwrap_or_default();
        }
        let length = buffer.len().min(self.rest.len());
        buffer[..length].copy_from_slice(&self.rest.split_to(length));
        Ok(length)
    }
}
