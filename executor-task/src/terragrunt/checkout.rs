//! What a run changes in its checkout for Terragrunt: caches are removed, and its files are adapted while Terragrunt runs.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use plumbline_formats::terragrunt::{commands, mocks};
use plumbline_formats::text_files::decode_lossy;

use super::CACHE;
use crate::error::StepError;
use crate::files::read_left_by_child;
use crate::links;
use crate::logs::Log;

const FILE_BYTES_MAX: u64 = 16 << 20;
/// Replaces a file that cannot be adapted. It is not valid HCL, so only a unit that reads the file fails.
const UNREADABLE: &str = "Plumbline cannot parse this file to adapt it to a run.\n";

/// The files that were adapted.
#[derive(Default)]
pub(super) struct Originals {
    contents: Vec<(PathBuf, Vec<u8>)>,
    /// Whether mocks were turned off in any file.
    pub(super) has_mocks: bool,
    /// Whether any file may depend on the command.
    pub(super) reads_command: bool,
}

/// Removes caches, which Terragrunt would reuse, and adapts every file to the run.
pub(super) fn adapt(root: &Path, allows_mocks: bool, log: &Log) -> Result<Originals, StepError> {
    let failed = || StepError::machine("failed to adapt the Terragrunt files");
    let (mut originals, mut files) = (Originals::default(), BTreeSet::new());
    for (path, metadata) in links::walk(root, &[root.join(".git")])? {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        if name == CACHE {
            remove_cache(&path)?;
        } else if !metadata.is_dir() && (name.ends_with(".hcl") || name.ends_with(".hcl.json")) {
            let real = if metadata.is_symlink() { path.canonicalize().ok() } else { Some(path.clone()) };
            files.extend(real.filter(|real| real.starts_with(root) && real.is_file()));
        }
    }
    for path in files {
        let Some(bytes) = read_left_by_child(&path, FILE_BYTES_MAX).map_err(failed())? else { continue };
        let original = decode_lossy(&bytes);
        let unmocked = if allows_mocks { Ok(None) } else { mocks::turn_off(&original) };
        originals.has_mocks |= unmocked != Ok(None);
        originals.reads_command |= commands::are_read(&original);
        let adapted =
            unmocked.and_then(|text| Ok(commands::adapt(text.as_deref().unwrap_or(&original))?.or(text)));
        let text = match adapted {
            Ok(None) => continue,
            Ok(Some(text)) => text,
            Err(reason) => {
                log.line(&format!("A unit that reads {} fails: {reason}", links::shown(&path, root)));
                UNREADABLE.to_owned()
            }
        };
        originals.replace(path, &text).map_err(failed())?;
    }
    Ok(originals)
}

impl Originals {
    /// Replaces the text of a file until [`Self::restore`]. `path` has no symlink in it.
    pub(super) fn replace(&mut self, path: PathBuf, text: &str) -> io::Result<()> {
        let original = read_left_by_child(&path, FILE_BYTES_MAX)?.ok_or(io::ErrorKind::NotFound)?;
        overwrite(&path, text.as_bytes())?;
        self.contents.push((path, original));
        Ok(())
    }

    /// Writes the files back. No process of the child may be running.
    pub(super) fn restore(self) -> Result<(), StepError> {
        self.contents.iter().rev().try_for_each(|(path, bytes)| match overwrite(path, bytes) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                Err(StepError::Permanent(format!("{} cannot be restored: {error}", path.display())))
            }
            _ => Ok(()),
        })
    }
}

/// Removes the cache of a unit. Those of upstream units hold providers and backend settings, which must not be archived.
pub(super) fn remove_cache_of(unit: &Path) -> Result<(), StepError> {
    if unit.canonicalize().is_ok_and(|real| real == unit) { remove_cache(&unit.join(CACHE)) } else { Ok(()) }
}

fn remove_cache(path: &Path) -> Result<(), StepError> {
    let Ok(found) = path.symlink_metadata() else { return Ok(()) };
    let removed = if found.is_dir() { std::fs::remove_dir_all(path) } else { std::fs::remove_file(path) };
    removed.map_err(StepError::machine("failed to remove a Terragrunt cache"))
}

/// The child may have replaced the file, or a directory above it, with a link to a file of the supervisor.
fn overwrite(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let linked = || io::Error::other("it has become a link");
    if path.canonicalize()? != path {
        return Err(linked());
    }
    let mut file =
        File::options().write(true).custom_flags(libc::O_NOFOLLOW | libc::O_NONBLOCK).open(path)?;
    if file.metadata()?.nlink() != 1 {
        return Err(linked());
    }
    file.set_len(0)?;
    file.write_all(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_not_restored_through_a_link() {
        let scratch = tempfile::tempdir().unwrap();
        let at = |name: &str| scratch.path().canonicalize().unwrap().join(name);
        std::fs::write(at("file"), "a longer text").unwrap();
        overwrite(&at("file"), b"kept").unwrap();
        std::os::unix::fs::symlink(at("file"), at("soft")).unwrap();
        assert!(overwrite(&at("soft"), b"x").is_err());
        std::fs::hard_link(at("file"), at("hard")).unwrap();
        assert!(overwrite(&at("hard"), b"x").is_err());
        assert_eq!(std::fs::read(at("file")).unwrap(), b"kept");
    }
}
