//! Undoes what a plan wrote to the checkout, such as the outputs of `archive_file`, so that the next plan reads the same files.
//!
//! No process of the child may be running while a snapshot is taken or restored.

use std::collections::BTreeMap;
use std::fs::{self, File, Metadata};
use std::io;
use std::os::unix::fs::{MetadataExt as _, lchown, symlink};
use std::path::{Path, PathBuf};

use tempfile::TempDir;

use crate::error::StepError;
use crate::links;
use crate::session::Session;
use crate::terraform::{PROVIDERS_DIRECTORY, Terraform};

/// A copy of a directory's content. Dropping it removes the copy.
pub(crate) struct Snapshot {
    root: PathBuf,
    left_out: Vec<PathBuf>,
    /// Each path's metadata and copy. Parents sort first.
    entries: BTreeMap<PathBuf, (Metadata, PathBuf)>,
    _copies: TempDir,
}

impl Snapshot {
    /// Omits the installed providers.
    pub(crate) fn of_checkout(session: &Session, terraform: &Terraform<'_>) -> Result<Self, StepError> {
        let layout = &session.layout;
        Self::take(
            &layout.repo,
            vec![layout.repo.join(".git"), terraform.path(PROVIDERS_DIRECTORY)],
            &layout.ours,
        )
    }

    /// Keeps the copy below `private`.
    fn take(root: &Path, left_out: Vec<PathBuf>, private: &Path) -> Result<Self, StepError> {
        let failed = || StepError::machine("failed to copy the checkout");
        let (copies, mut entries) = (tempfile::tempdir_in(private).map_err(failed())?, BTreeMap::new());
        for (number, (path, metadata)) in links::walk(root, &left_out)?.into_iter().enumerate() {
            let copy = copies.path().join(number.to_string());
            copy_content(&metadata, &path, &copy).map_err(failed())?;
            entries.insert(path, (metadata, copy));
        }
        Ok(Self { root: root.to_owned(), left_out, entries, _copies: copies })
    }

    pub(crate) fn restore(&self) -> Result<(), StepError> {
        let failed = || StepError::machine("failed to restore the checkout");
        // Removing comes first, so that nothing is written through a new link.
        for (path, now) in links::walk(&self.root, &self.left_out)?.iter().rev() {
            if !self.entries.get(path).is_some_and(|(before, _)| is_unchanged(before, now)) {
                if now.is_dir() { fs::remove_dir(path) } else { fs::remove_file(path) }.map_err(failed())?;
            }
        }
        for (path, (metadata, copy)) in &self.entries {
            if path.symlink_metadata().is_err() {
                put_back(metadata, copy, path).map_err(failed())?;
            }
        }
        Ok(())
    }
}

fn is_unchanged(before: &Metadata, now: &Metadata) -> bool {
    let facts = |file: &Metadata| (file.mode(), file.len(), file.mtime(), file.mtime_nsec());
    (before.is_dir() && now.is_dir()) || facts(before) == facts(now)
}

fn copy_content(metadata: &Metadata, from: &Path, to: &Path) -> io::Result<()> {
    if metadata.is_file() {
        fs::copy(from, to)?;
    } else if metadata.is_symlink() {
        symlink(fs::read_link(from)?, to)?;
    }
    Ok(())
}

/// Fails for a socket or pipe, which has no copy.
fn put_back(metadata: &Metadata, copy: &Path, path: &Path) -> io::Result<()> {
    copy_content(metadata, copy, path)?;
    if metadata.is_dir() {
        fs::create_dir(path)?;
        fs::set_permissions(path, metadata.permissions())?;
    } else if metadata.is_file() {
        File::open(path)?.set_modified(metadata.modified()?)?;
    }
    lchown(path, Some(metadata.uid()), Some(metadata.gid()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn additions_edits_and_removals_are_undone_and_nothing_is_written_through_a_link() {
        let [root, private, outside] = [(); 3].map(|()| tempfile::tempdir().unwrap());
        let at = |path: &str| root.path().join(path);
        for directory in ["src", "skipped"] {
            fs::create_dir(at(directory)).unwrap();
        }
        for file in ["src/main.py", "function.zip"] {
            fs::write(at(file), "old").unwrap();
        }
        symlink("src", at("link")).unwrap();
        let modified_at = at("function.zip").metadata().unwrap().modified().unwrap();
        let snapshot = Snapshot::take(root.path(), vec![at("skipped")], private.path()).unwrap();

        fs::create_dir_all(at("build/zips")).unwrap();
        for file in ["build/zips/a.zip", "function.zip", "skipped/file"] {
            fs::write(at(file), "newer").unwrap();
        }
        fs::remove_file(at("link")).unwrap();
        fs::remove_dir_all(at("src")).unwrap();
        symlink(outside.path(), at("src")).unwrap();
        snapshot.restore().unwrap();
        drop(snapshot);

        let read = ["link/main.py", "function.zip", "skipped/file"]
            .map(|file| fs::read_to_string(at(file)).unwrap());
        assert_eq!(read, ["old", "old", "newer"]);
        assert_eq!(at("function.zip").metadata().unwrap().modified().unwrap(), modified_at);
        assert!(!at("build").exists());
        assert_eq!([outside, private].map(|directory| directory.path().read_dir().unwrap().count()), [0, 0]);
    }
}
