//! Where the files of an attempt lie while it runs on this machine, and their removal where its executor cannot do that.

use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

/// The directory below the attempt's own.
const BELOW: &str = "work";
/// The file that names the place, if it is elsewhere.
const PLACE: &str = "work-place";
const PREFIX: &str = "plumbline-work-";
/// The executor's `PLUMBLINE_SPOOL_DIR`. It is below the attempt's directory, because a reboot can empty `TMPDIR`.
pub(super) const SPOOL: &str = "unsaved-state";

/// A place for the attempt's files. As root, a plan's code has a user of its own who could not get into a private
/// directory: then it lies among the temporary files, where others can pass through and see nothing.
pub(super) fn make(attempt: &Path) -> io::Result<PathBuf> {
    if !nix::unistd::geteuid().is_root() {
        return Ok(attempt.join(BELOW));
    }
    let made = tempfile::Builder::new().prefix(PREFIX).tempdir()?;
    std::fs::set_permissions(made.path(), std::fs::Permissions::from_mode(0o711))?;
    std::fs::write(attempt.join(PLACE), made.path().as_os_str().as_encoded_bytes())?;
    Ok(made.keep())
}

/// The spool of an ended attempt, if it holds state or cannot be read.
pub(super) fn find_unsaved(attempt: &Path) -> Option<PathBuf> {
    let is_state = |entry: std::fs::DirEntry| {
        let name = entry.file_name().to_string_lossy().into_owned();
        name == "errored.tfstate" || (name.starts_with("state-") && name.ends_with(".json"))
    };
    let spool = attempt.join(SPOOL);
    let has_state = match std::fs::read_dir(&spool) {
        Ok(entries) => entries.flatten().any(is_state),
        Err(_) => spool.is_dir(),
    };
    has_state.then_some(spool)
}

/// Removes the plan and credentials that a killed executor leaves. Unsaved state stays until an agent delivers it
/// or an operator deletes it.
pub(super) fn remove(attempt: &Path) {
    let elsewhere = std::fs::read_to_string(attempt.join(PLACE)).ok().map(PathBuf::from);
    let is_ours = |place: &PathBuf| {
        place.file_name().and_then(|name| name.to_str()).is_some_and(|name| name.starts_with(PREFIX))
    };
    let unsaved = find_unsaved(attempt);
    if let Some(path) = &unsaved {
        tracing::error!(path = %path.display(), "an executor left unsaved state; see \"Unsaved state\" in the runbook");
    }
    let spool = unsaved.is_none().then(|| attempt.join(SPOOL));
    for place in [spool, Some(attempt.join(BELOW)), elsewhere.filter(is_ours)].into_iter().flatten() {
        match std::fs::remove_dir_all(&place) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                tracing::error!(%error, place = %place.display(), "failed to remove an executor's files");
            }
            Ok(()) | Err(_) => {}
        }
    }
}
