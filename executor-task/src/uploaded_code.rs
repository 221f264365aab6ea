//! Fills the checkout from an upload instead of a clone.
//!
//! The server has checked the archive, but the supervisor unpacks it without isolation and so checks it again. The result is
//! what a clone could hold: files, directories and symlinks, with no mode but the executable bit.

use std::cell::Cell;
use std::fs::File;
use std::io::{self, BufReader, Read};
use std::os::unix::fs::{OpenOptionsExt as _, symlink};
use std::path::{Component, Path, PathBuf};
use std::time::Duration;

use flate2::bufread::GzDecoder;
use plumbline_formats::configurations::{is_dropped_from_upload, is_workspace_file};
use plumbline_formats::protocol::RunCommand;
use plumbline_formats::protocol::run_settings::UploadedSource;
use plumbline_formats::uploads::{CONTENT_BYTES_MAX, ENTRIES_MAX, HEADER_BYTES_MAX, Metered};
use plumbline_state_proxy::{Pauses, digests, transfers};

use crate::error::StepError;
use crate::git;
use crate::logs::Log;
use crate::session::Session;

const FILE_NAME: &str = "upload.tar.gz";
const TRIES: u32 = 4;
const PAUSE_MAX: Duration = Duration::from_secs(5);

/// Downloads, verifies and unpacks the upload into the empty `layout.repo`. Returns the working directory.
pub(crate) async fn check_out(
    session: &Session,
    upload: &UploadedSource,
    log: &Log,
) -> Result<PathBuf, StepError> {
    let file = session.layout.ours.join(FILE_NAME);
    download(session, upload, &file).await?;
    let (archive, root) = (file.clone(), session.layout.repo.clone());
    let unpacked = tokio::task::spawn_blocking(move || unpack(&archive, &root)).await;
    let Unpacked { kept, dropped } =
        unpacked.map_err(io::Error::other).and_then(|result| result).map_err(not_unpacked)?;
    std::fs::remove_file(&file).map_err(StepError::machine("failed to remove the upload's archive"))?;
    log.line(&format!("Unpacked {kept} files of uncommitted code, sha256 {}", upload.sha256));
    if dropped > 0 {
        log.line(&format!("Ignoring {dropped} files of .git, .terraform, .terragrunt-cache or a state"));
    }
    let wanted = &session.bundle.source.working_dir;
    let directory = crate::terragrunt::working_dir(session).map_err(|error| {
        error.reworded(|cause| {
            format!("{}; upload the code from its root", cause.replace("the repository", "the upload"))
        })
    })?;
    // Terraform would plan to destroy everything.
    if session.bundle.command != RunCommand::Destroy && !has_code(&directory)? {
        return Err(StepError::Permanent(format!(
            "the upload has no Terraform, Terragrunt or Helm files in the working directory {wanted:?}; check the \
             workspace's directory and .terraformignore"
        )));
    }
    git::init_without_commit(session, log).await?;
    log.line("Git lists the uploaded files, but has no commit, branch or remote in this run");
    Ok(directory)
}

/// The URL is short-lived, and a new attempt gets another.
async fn download(session: &Session, upload: &UploadedSource, to: &Path) -> Result<(), StepError> {
    let (mut pauses, mut tries) = (Pauses::up_to(PAUSE_MAX), 1);
    while let Err(reason) = transfers::get(session.callback.http(), &upload.download, to).await {
        if tries == TRIES {
            return Err(StepError::Transient(format!("failed to download the uploaded code: {reason}")));
        }
        session.stop.check()?;
        tries += 1;
        pauses.pause().await;
    }
    let found = digests(to).map_err(StepError::machine("failed to read the uploaded code"))?;
    if found.sha256 == upload.sha256 {
        return Ok(());
    }
    Err(StepError::Permanent(
        "the uploaded code does not match its digest: it was corrupted or replaced in the object store. Nothing was \
         applied; upload it again"
            .into(),
    ))
}

fn not_unpacked(error: io::Error) -> StepError {
    if matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded) {
        return StepError::machine("failed to unpack the uploaded code")(error);
    }
    StepError::Permanent(format!("the uploaded code cannot be unpacked: {error}"))
}

fn has_code(directory: &Path) -> Result<bool, StepError> {
    let entries =
        std::fs::read_dir(directory).map_err(StepError::machine("failed to list the working directory"))?;
    Ok(entries.flatten().any(|entry| is_workspace_file(&entry.file_name().to_string_lossy())))
}

/// Numbers of files and symlinks.
#[derive(Debug, Default, PartialEq, Eq)]
struct Unpacked {
    kept: u64,
    dropped: u64,
}

fn unpack(file: &Path, root: &Path) -> io::Result<Unpacked> {
    let (position, limit) = (Cell::new(0), Cell::new(HEADER_BYTES_MAX));
    let inner = GzDecoder::new(BufReader::new(File::open(file)?));
    let mut archive = tar::Archive::new(Metered { inner, position: &position, limit: &limit });
    let (mut unpacked, mut room) = (Unpacked::default(), CONTENT_BYTES_MAX);
    for (count, entry) in (1_u64..).zip(archive.entries()?) {
        let mut entry = entry?;
        let (size, kind) = (entry.size(), entry.header().entry_type());
        if size > room || count > ENTRIES_MAX {
            let mebibytes = CONTENT_BYTES_MAX >> 20;
            return Err(io::Error::other(format!(
                "it has more than {mebibytes} MiB or {ENTRIES_MAX} entries"
            )));
        }
        room -= size;
        limit.set(position.get() + size + HEADER_BYTES_MAX);
        // `git archive` writes such a header.
        if !kind.is_pax_global_extensions() {
            let path = entry.path()?.into_owned();
            let counted = u64::from(!kind.is_dir());
            if is_dropped_from_upload(&path) {
                unpacked.dropped += counted;
            } else {
                place(&mut entry, &path, root)
                    .map_err(|error| io::Error::new(error.kind(), format!("entry {path:?}: {error}")))?;
                unpacked.kept += counted;
            }
        }
        io::copy(&mut entry, &mut io::sink())?;
        limit.set(position.get() + HEADER_BYTES_MAX);
    }
    // Gzip checks its length and checksum only at the end.
    io::copy(&mut archive.into_inner(), &mut io::sink())?;
    Ok(unpacked)
}

/// Creates an entry and its missing parents. Nothing is replaced, and nothing is written through a symlink.
fn place(entry: &mut tar::Entry<'_, impl Read>, path: &Path, root: &Path) -> io::Result<()> {
    if !path.components().all(|part| matches!(part, Component::Normal(_) | Component::CurDir)) {
        return Err(io::Error::other("the path is outside the upload's root"));
    }
    let kind = entry.header().entry_type();
    let mut directory = root.to_owned();
    let directories = if kind.is_dir() { Some(path) } else { path.parent() };
    for part in directories.into_iter().flat_map(Path::components) {
        directory.push(part);
        match directory.symlink_metadata() {
            Ok(found) if found.is_dir() => {}
            Ok(_) => return Err(io::Error::other("the path leads through a symlink or a file")),
            Err(_) => std::fs::create_dir(&directory)?,
        }
    }
    if kind.is_symlink() {
        symlink(entry.link_name()?.unwrap_or_default(), root.join(path))?;
    } else if kind.is_file() {
        let mode = if entry.header().mode()? & 0o100 == 0 { 0o644 } else { 0o755 };
        let mut file = File::options().write(true).create_new(true).mode(mode).open(root.join(path))?;
        let size = entry.size();
        if io::copy(entry, &mut file)? != size {
            return Err(io::Error::other("it is truncated"));
        }
    } else if !kind.is_dir() {
        return Err(io::Error::other("only files, directories and symlinks are allowed"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::MetadataExt as _;

    use flate2::Compression;
    use flate2::write::GzEncoder;
    use tar::EntryType::{Directory, Fifo, GNULongName, Link, Regular, Symlink};

    use super::*;

    /// Each entry has a name, a type, and a content or link target.
    fn archive(entries: &[(&str, tar::EntryType, &str)]) -> Vec<u8> {
        let mut builder = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::fast()));
        for &(name, kind, text) in entries {
            let mut header = tar::Header::new_gnu();
            // `set_path` refuses the names that these tests need.
            header.as_old_mut().name[..name.len()].copy_from_slice(name.as_bytes());
            let is_link = kind.is_symlink() || kind.is_hard_link();
            if is_link {
                header.set_link_name(text).unwrap();
            }
            let content = if is_link { "" } else { text };
            header.set_entry_type(kind);
            header.set_mode(0o4755);
            header.set_size(content.len() as u64);
            header.set_cksum();
            builder.append(&header, content.as_bytes()).unwrap();
        }
        builder.into_inner().unwrap().finish().unwrap()
    }

    fn unpack_in(scratch: &Path, bytes: &[u8]) -> io::Result<Unpacked> {
        std::fs::create_dir(scratch.join("repo")).unwrap();
        std::fs::write(scratch.join("archive"), bytes).unwrap();
        unpack(&scratch.join("archive"), &scratch.join("repo"))
    }

    #[test]
    fn code_is_unpacked_without_git_data_caches_and_states() {
        let scratch = tempfile::tempdir().unwrap();
        let bytes = archive(&[
            ("./", Directory, ""),
            ("./web/run.sh", Regular, "true"),
            ("link", Symlink, "web"),
            ("web/.terraform.lock.hcl", Regular, ""),
            (".git/config", Regular, "x"),
            ("web/.terraform/modules/modules.json", Regular, "x"),
            ("web/terraform.tfstate", Regular, "x"),
        ]);
        assert_eq!(unpack_in(scratch.path(), &bytes).unwrap(), Unpacked { kept: 3, dropped: 3 });
        let root = scratch.path().join("repo");
        assert_eq!(root.join("link/run.sh").metadata().unwrap().mode() & 0o4100, 0o100);
        assert_eq!(crate::links::walk(&root, &[]).unwrap().len(), 4);
    }

    #[test]
    fn a_bad_archive_is_refused_and_writes_nothing_outside_the_checkout() {
        let whole = archive(&[("main.tf", Regular, "locals {}")]);
        let long_name = "a".repeat(usize::try_from(HEADER_BYTES_MAX).unwrap());
        let cases = [
            (archive(&[("../x", Regular, "")]), "outside the upload's root"),
            (archive(&[("up", Symlink, ".."), ("up/x", Regular, "")]), "through a symlink"),
            (archive(&[("x", Symlink, "../x"), ("x", Regular, "")]), "exists"),
            (archive(&[("x", Link, "../archive")]), "only files"),
            (archive(&[("x", Fifo, "")]), "only files"),
            (archive(&[("x", GNULongName, long_name.as_str()), ("x", Regular, "")]), "header is too large"),
            (whole[..whole.len() - 4].to_vec(), "end of file"),
        ];
        for (bytes, expected) in cases {
            let scratch = tempfile::tempdir().unwrap();
            let error = unpack_in(scratch.path(), &bytes).unwrap_err().to_string();
            assert!(error.contains(expected), "{expected}: {error}");
            assert!(!scratch.path().join("x").exists(), "{expected}");
        }
    }
}
