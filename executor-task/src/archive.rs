//! Carries the checkout from the plan to the apply as a gzipped tar file, streamed through the disk.
//!
//! It holds the checkout with `.git`, the downloaded modules and the files that the plan wrote. Providers are left out and
//! installed again from the lock file. Credentials and variable files are never written inside the checkout.
//!
//! The plan's sensitive values, which the apply redacts, follow the end of the tar data as JSON. So they are never a file in
//! the checkout. The checksum of a downloaded tool is the gzip comment, for the same reasons.

use std::collections::BTreeSet;
use std::fs::{File, Metadata};
use std::io::{self, BufReader, BufWriter, Read as _, Write as _};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use flate2::bufread::GzDecoder;
use flate2::{Compression, GzBuilder};
use plumbline_formats::digest::Sha256Digest;
use plumbline_formats::protocol::ArtifactKind;

use crate::error::StepError;
use crate::links;
use crate::logs::Log;
use crate::session::Session;
use crate::terraform::PROVIDERS_DIRECTORY;
use crate::tools;
use crate::uploads::{download, upload};

const FILE_NAME: &str = "working-directory.tar.gz";
const CONTENT_BYTES_MAX: u64 = 4 << 30;
/// The limit of every artifact.
const ARCHIVE_BYTES_MAX: u64 = 1 << 30;
/// What an entry takes in the archive besides its content.
const HEADER_BYTES: u64 = 1 << 10;

/// Archives the checkout and uploads it. `modules` are the directories of all modules, the root module included. No process
/// of the child may be running.
pub(crate) async fn save(
    session: &Session,
    directory: &Path,
    modules: &[PathBuf],
    sensitive: &BTreeSet<String>,
    log: &Log,
) -> Result<Sha256Digest, StepError> {
    let root = &session.layout.repo;
    let mut entries = Vec::new();
    let left_out = [directory.join(PROVIDERS_DIRECTORY)];
    for (path, metadata) in links::walk(root, &left_out)? {
        let is_used = || modules.iter().any(|module| path.starts_with(module));
        match links::require_inside(&path, &metadata, root) {
            Err(error) if is_used() => return Err(error),
            Err(error) => {
                log.line(&format!("Warning: this symlink will be missing during the apply: {error}"))
            }
            // The supervisor can read more than the child: a hard link must not pass such a file on.
            Ok(())
                if metadata.is_file() && session.isolation.uid().is_some_and(|uid| uid != metadata.uid()) =>
            {
                let path = links::shown(&path, root);
                return Err(StepError::Permanent(format!(
                    "{path} belongs to another user; use a copy of it"
                )));
            }
            // Sockets and pipes have no content.
            Ok(()) if metadata.is_file() || metadata.is_dir() || metadata.is_symlink() => {
                entries.push((path, metadata));
            }
            Ok(()) => {}
        }
    }
    if entries.iter().map(|(_, metadata)| metadata.len() + HEADER_BYTES).sum::<u64>() > CONTENT_BYTES_MAX {
        return Err(too_large(&entries, root));
    }
    let file = session.layout.ours.join(FILE_NAME);
    let tool = std::fs::read(tools::checksum_file(session)).unwrap_or_default();
    let bytes = pack(root, &entries, sensitive, &tool, &file)
        .map_err(StepError::machine("failed to archive the checkout"))?;
    if bytes > ARCHIVE_BYTES_MAX {
        return Err(too_large(&entries, root));
    }
    let uploaded = upload(&session.callback, ArtifactKind::WorkingDirectory, &file).await?;
    log.line(&format!("Working directory sha256 {} ({bytes} bytes)", uploaded.sha256));
    Ok(uploaded.sha256)
}

fn too_large(entries: &[(PathBuf, Metadata)], root: &Path) -> StepError {
    let largest = entries.iter().max_by_key(|(_, metadata)| metadata.len());
    let largest = largest.map(|(path, metadata)| (links::shown(path, root), metadata.len() >> 20));
    let (path, mebibytes) = largest.unwrap_or_default();
    StepError::Permanent(format!(
        "the checkout is too large to keep for the apply: the limit is 4 GiB, or 1 GiB compressed, and its largest \
         file is {path} ({mebibytes} MiB). Move large files out of the repository, or write them to $TMPDIR if the \
         apply does not need them"
    ))
}

/// Entries are named by their absolute path, which tells the apply where the plan ran. Returns the archive's size.
fn pack(
    root: &Path,
    entries: &[(PathBuf, Metadata)],
    sensitive: &BTreeSet<String>,
    comment: &[u8],
    to: &Path,
) -> io::Result<u64> {
    let encoder =
        GzBuilder::new().comment(comment).write(BufWriter::new(File::create(to)?), Compression::new(2));
    let mut builder = tar::Builder::new(encoder);
    builder.follow_symlinks(false);
    builder.sparse(false);
    for path in [root].into_iter().chain(entries.iter().map(|(path, _)| path.as_path())) {
        builder.append_path_with_name(path, path.strip_prefix("/").unwrap_or(path))?;
    }
    let mut encoder = builder.into_inner()?;
    if !sensitive.is_empty() {
        encoder.write_all(&serde_json::to_vec(sensitive)?)?;
    }
    encoder.finish()?.flush()?;
    Ok(to.metadata()?.len())
}

/// Downloads the approved archive, unpacks it into the empty checkout directory, and redacts the plan's sensitive values.
pub(crate) async fn restore(session: &Session, sha256: Sha256Digest, log: &Log) -> Result<(), StepError> {
    let file = session.layout.ours.join(FILE_NAME);
    download(&session.callback, ArtifactKind::WorkingDirectory, &file, sha256).await?;
    let sensitive = unpack(&file, &session.layout.repo).map_err(|error| {
        let error = format!("the plan's working directory cannot be restored: {error}");
        StepError::Permanent(format!("{error}. Nothing was applied; start a new run"))
    })?;
    session.secrets.add_many(&sensitive);
    read_comment(&file)
        .and_then(|tool| std::fs::write(tools::checksum_file(session), tool))
        .map_err(StepError::machine("failed to restore the tool's checksum"))?;
    std::fs::remove_file(&file).map_err(StepError::machine("failed to remove the archive"))?;
    log.line(&format!("Restored the plan's working directory, sha256 {sha256}"));
    Ok(())
}

fn read_comment(file: &Path) -> io::Result<Vec<u8>> {
    let decoder = GzDecoder::new(BufReader::new(File::open(file)?));
    Ok(decoder.header().and_then(|header| header.comment()).unwrap_or_default().to_vec())
}

fn unpack(file: &Path, root: &Path) -> io::Result<BTreeSet<String>> {
    let mut archive = tar::Archive::new(GzDecoder::new(BufReader::new(File::open(file)?)));
    for entry in archive.entries()? {
        let mut entry = entry?;
        let path = Path::new("/").join(entry.path()?);
        if !path.starts_with(root) {
            return Err(io::Error::other(format!(
                "the archive contains {}, but the checkout is {}; give all executors the same user and TMPDIR, and the same version",
                path.display(),
                root.display()
            )));
        }
        // Directories come before their content, so a parent that is not itself real was reached through a link or `..`.
        let parent = path.parent().unwrap_or(root);
        let kind = entry.header().entry_type();
        let is_plain = kind.is_file() || kind.is_dir() || kind.is_symlink();
        if !is_plain || path.file_name().is_none() || parent.canonicalize()? != parent || path.is_symlink() {
            return Err(io::Error::other(format!("archive entry {} is not allowed", path.display())));
        }
        entry.unpack(&path)?;
    }
    let mut rest = Vec::new();
    archive.into_inner().read_to_end(&mut rest)?;
    // Tar data ends with NUL bytes, and JSON has none.
    rest.retain(|byte| *byte != 0);
    if rest.is_empty() { Ok(BTreeSet::new()) } else { Ok(serde_json::from_slice(&rest)?) }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{PermissionsExt as _, symlink};

    use super::*;

    #[test]
    fn modes_times_and_links_survive_and_nothing_is_written_through_a_link() {
        let scratch = tempfile::tempdir().unwrap();
        let scratch = scratch.path().canonicalize().unwrap();
        let (root, file) = (scratch.join("repo"), scratch.join("archive"));
        let script = root.join("é".repeat(100)).join("run.sh");
        let reset = || std::fs::remove_dir_all(&root).and_then(|()| std::fs::create_dir(&root)).unwrap();
        std::fs::create_dir_all(script.parent().unwrap()).unwrap();
        std::fs::write(&script, "true").unwrap();
        std::fs::set_permissions(&script, std::fs::Permissions::from_mode(0o755)).unwrap();
        File::open(&script)
            .unwrap()
            .set_modified(std::time::UNIX_EPOCH + std::time::Duration::from_secs(9))
            .unwrap();
        symlink(script.parent().unwrap(), root.join("link")).unwrap();
        let mut entries = links::walk(&root, &[]).unwrap();
        let sensitive = BTreeSet::from(["hunter2".to_owned()]);
        pack(&root, &entries, &sensitive, b"checksum", &file).unwrap();
        assert_eq!(read_comment(&file).unwrap(), b"checksum");
        entries.push((root.join("link/run.sh"), script.metadata().unwrap()));
        pack(&root, &entries, &sensitive, b"", &scratch.join("through")).unwrap();

        reset();
        assert_eq!(unpack(&file, &root).unwrap(), sensitive);
        let restored = root.join("link/run.sh").metadata().unwrap();
        assert_eq!((restored.mode() & 0o777, restored.mtime(), restored.len()), (0o755, 9, 4));
        reset();
        assert!(unpack(&scratch.join("through"), &root).unwrap_err().to_string().contains("is not allowed"));
        assert!(
            unpack(&file, &scratch.join("other")).unwrap_err().to_string().contains("same user and TMPDIR")
        );
    }
}
