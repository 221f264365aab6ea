//! Lists the files that a commit of everything would hold. Git itself applies its ignore rules.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::io::ErrorKind;
use std::os::unix::ffi::OsStrExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context as _, ensure};
use plumbline_core::formats::configurations::is_dropped_from_upload;

use super::ignore_rules::IgnoreRules;

/// Files and symlinks by their path below the root, with their sizes in bytes.
pub(super) type Files = BTreeMap<PathBuf, u64>;

const LIST: [&str; 5] = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];

/// The top of the Git work tree around a directory.
pub(super) fn find_work_tree(directory: &Path) -> Option<&Path> {
    directory.ancestors().find(|ancestor| ancestor.join(".git").exists())
}

/// The files below a canonical root that are uploaded, including those of submodules.
pub(super) fn list(root: &Path, rules: &IgnoreRules) -> anyhow::Result<Files> {
    let (mut files, mut repositories) = (Files::new(), vec![root.to_owned()]);
    while let Some(repository) = repositories.pop() {
        let listing = ask_git(&repository)?;
        for name in listing.split(|byte| *byte == 0).filter(|name| !name.is_empty()) {
            let path = repository.join(OsStr::from_bytes(name));
            let relative = path.strip_prefix(root)?;
            if is_dropped_from_upload(relative) {
                continue;
            }
            // The index also lists deleted files, and those of a directory that was replaced by a file or symlink.
            let metadata = match path.symlink_metadata() {
                Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory) => {
                    continue;
                }
                found => found.with_context(|| format!("cannot read {}", path.display()))?,
            };
            // Not a comparison with the canonical path: on macOS, its case and Unicode form can differ from the index's.
            if relative.ancestors().skip(1).any(|directory| root.join(directory).is_symlink()) {
                continue;
            }
            if metadata.is_dir() && path != repository && path.join(".git").exists() {
                repositories.push(path);
            } else if (metadata.is_file() || metadata.is_symlink()) && !rules.excludes(relative) {
                files.insert(relative.to_owned(), metadata.len());
            }
        }
    }
    Ok(files)
}

fn ask_git(directory: &Path) -> anyhow::Result<Vec<u8>> {
    if find_work_tree(directory).is_some() {
        return output(git(directory).args(LIST));
    }
    // An empty repository elsewhere makes Git read the `.gitignore` files of a plain directory.
    let empty = tempfile::tempdir().context("cannot create a temporary directory")?;
    output(git(empty.path()).args(["init", "--quiet", "--bare"]))?;
    output(git(directory).env("GIT_DIR", empty.path()).env("GIT_WORK_TREE", ".").args(LIST))
}

fn git(directory: &Path) -> Command {
    let mut command = Command::new("git");
    command.current_dir(directory).stdin(Stdio::null()).env("LC_ALL", "C");
    // A Git hook that runs `plumb` passes these on, and they would be wrong for a submodule.
    command.env_remove("GIT_DIR").env_remove("GIT_WORK_TREE").env_remove("GIT_INDEX_FILE");
    command
}

fn output(command: &mut Command) -> anyhow::Result<Vec<u8>> {
    let output =
        command.output().context("cannot start git, which --local-dir needs for its ignore rules")?;
    let complaint = String::from_utf8_lossy(&output.stderr);
    // Git skips a directory that it cannot read with only a warning.
    ensure!(
        output.status.success() && !complaint.contains("could not open directory"),
        "git cannot list the files to upload: {}",
        complaint.trim()
    );
    Ok(output.stdout)
}
