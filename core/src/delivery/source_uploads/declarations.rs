//! Reads the variable declarations of an upload's root module, without unpacking the archive.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read;
use std::path::{Component, Path, PathBuf};

use bytes::Bytes;
use flate2::read::GzDecoder;
use tokio::sync::mpsc;

use super::SourceUpload;
use super::model::key;
use super::staging::{PIECE_BYTES, Received};
use crate::formats::configurations::{is_configuration_file, parse_templates, variable_blocks};
use crate::platform::ports::{BlobError, BlobStore};

/// Of all configuration files with their paths. Any of them can be the target of a symlink in the root module.
const CODE_BYTES_MAX: u64 = 32 << 20;

/// The variables that are declared in `directory`, and are neither `sensitive` nor `ephemeral`. Empty if one of its files
/// cannot be read, because that file could override any declaration.
pub(crate) async fn nonsensitive(
    blobs: &dyn BlobStore,
    upload: &SourceUpload,
    directory: &str,
) -> Result<BTreeSet<String>, BlobError> {
    let (sender, pieces) = mpsc::channel(1);
    let directory = normalize(Path::new(directory));
    let reader =
        tokio::task::spawn_blocking(move || read(Received { pieces, rest: Bytes::new() }, &directory));
    let size_bytes = upload.size_bytes.unwrap_or_default().unsigned_abs();
    for start in (0..size_bytes.div_ceil(PIECE_BYTES)).map(|index| index * PIECE_BYTES) {
        let piece = blobs.get_part(&key(upload.id), start..size_bytes.min(start + PIECE_BYTES)).await?;
        if sender.send(piece).await.is_err() {
            break;
        }
    }
    drop(sender);
    Ok(reader.await.ok().flatten().unwrap_or_default())
}

fn read(archive: impl Read, directory: &Path) -> Option<BTreeSet<String>> {
    let (mut contents, mut module, mut room) = (BTreeMap::new(), Vec::new(), CODE_BYTES_MAX);
    for entry in tar::Archive::new(GzDecoder::new(archive)).entries().ok()? {
        let mut entry = entry.ok()?;
        let path = normalize(&entry.path().ok()?);
        let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        if !is_configuration_file(&name) || path.iter().any(|part| part == ".terraform") {
            continue;
        }
        room = room.checked_sub(entry.size() + path.as_os_str().len() as u64)?;
        let is_link = entry.header().entry_type().is_symlink();
        if path.parent() == Some(directory) {
            let source =
                if is_link { normalize(&directory.join(entry.link_name().ok()??)) } else { path.clone() };
            module.push((name, source));
        }
        if !is_link {
            entry.read_to_end(contents.entry(path).or_insert_with(Vec::new)).ok()?;
        }
    }
    let (mut files, mut room) = (Vec::new(), CODE_BYTES_MAX);
    for (name, source) in &module {
        let bytes = contents.get(source)?.as_slice();
        // Many symlinks can have the same target.
        room = room.checked_sub(bytes.len() as u64)?;
        parse_templates(name, bytes).ok()?;
        files.push((name.as_str(), bytes));
    }
    Some(
        variable_blocks(&files)
            .into_iter()
            .filter(|(_, block)| !block.is_sensitive)
            .map(|(name, _)| name)
            .collect(),
    )
}

fn normalize(path: &Path) -> PathBuf {
    let mut normal = PathBuf::new();
    for part in path.components() {
        if part == Component::ParentDir {
            normal.pop();
        } else if part != Component::CurDir {
            normal.push(part);
        }
    }
    normal
}
