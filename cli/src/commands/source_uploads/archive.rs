//! Packs files into a gzipped tar file on disk. The same files give the same bytes, and so the same digest.

use std::fs::File;
use std::io::{self, BufWriter, Read as _, Write};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use anyhow::{Context as _, ensure};
use flate2::Compression;
use flate2::write::GzEncoder;
use plumbline_core::formats::uploads::{ARCHIVE_BYTES_MAX, CONTENT_BYTES_MAX, ENTRIES_MAX};

use super::files::Files;

/// Returns a temporary file without a name, so that no copy of the code outlives the process.
pub(super) fn pack(root: &Path, files: &Files) -> anyhow::Result<File> {
    let fits = files.len() as u64 <= ENTRIES_MAX && files.values().sum::<u64>() <= CONTENT_BYTES_MAX;
    ensure!(fits, too_large(root, files));
    let archive = tempfile::tempfile().context("cannot create a temporary file")?;
    let encoder = GzEncoder::new(BufWriter::new(archive.try_clone()?), Compression::new(2));
    let mut builder = tar::Builder::new(encoder);
    for path in files.keys() {
        append(&mut builder, root, path).with_context(|| format!("cannot pack {}", path.display()))?;
        ensure!(archive.metadata()?.len() <= ARCHIVE_BYTES_MAX, too_large(root, files));
    }
    builder.into_inner()?.finish()?.flush()?;
    ensure!(archive.metadata()?.len() <= ARCHIVE_BYTES_MAX, too_large(root, files));
    Ok(archive)
}

fn append(builder: &mut tar::Builder<impl Write>, root: &Path, path: &Path) -> io::Result<()> {
    let (source, mut header) = (root.join(path), tar::Header::new_gnu());
    header.set_mtime(0);
    header.set_uid(0);
    header.set_gid(0);
    if source.is_symlink() {
        header.set_entry_type(tar::EntryType::Symlink);
        header.set_mode(0o777);
        header.set_size(0);
        return builder.append_link(&mut header, path, std::fs::read_link(source)?);
    }
    let file = File::open(source)?;
    let metadata = file.metadata()?;
    header.set_entry_type(tar::EntryType::Regular);
    header.set_mode(if metadata.mode() & 0o100 == 0 { 0o644 } else { 0o755 });
    header.set_size(metadata.len());
    let mut content = file.take(metadata.len());
    builder.append_data(&mut header, path, &mut content)?;
    if content.limit() > 0 { Err(io::Error::other("it changed while it was read")) } else { Ok(()) }
}

fn too_large(root: &Path, files: &Files) -> String {
    let largest = files.iter().max_by_key(|(_, size)| **size);
    let (path, mebibytes) =
        largest.map(|(path, size)| (path.display().to_string(), *size >> 20)).unwrap_or_default();
    format!(
        "{} is too large to upload: the limits are {} MiB compressed, {} MiB uncompressed and {ENTRIES_MAX} files. It has \
         {} files, and the largest is {path} ({mebibytes} MiB). List what the run does not need in .terraformignore",
        root.display(),
        ARCHIVE_BYTES_MAX >> 20,
        CONTENT_BYTES_MAX >> 20,
        files.len()
    )
}
