//! The directory for state that the server does not have yet.
//!
//! A launcher with a persistent disk names it in `PLUMBLINE_SPOOL_DIR`, and never removes state from it. The supervisor's
//! umask keeps it private.

use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};

pub(crate) use plumbline_formats::protocol::agents::ERRORED_STATE as ERRORED;
use plumbline_formats::protocol::agents::Origin;
use plumbline_state_proxy::spooled;

use crate::files::find_left_by_child;
use crate::session::Session;

/// Falls back to a directory that is removed with the attempt.
pub(crate) fn create(session: &Session) -> &Path {
    if let Some(directory) = &session.settings.spool_dir {
        match std::fs::create_dir(directory) {
            Ok(()) => {
                if let Err(error) = write_origin(session, directory) {
                    tracing::warn!(%error, "an agent will not be able to deliver unsaved state");
                }
                return directory;
            }
            Err(error) => tracing::warn!(%error, "unsaved state will not outlive this executor"),
        }
    }
    &session.layout.ours
}

fn write_origin(session: &Session, directory: &Path) -> io::Result<()> {
    let origin = Origin { workspace_id: session.bundle.workspace_id, run_id: session.bundle.run_id };
    let file = File::create(directory.join(Origin::FILE))?;
    serde_json::to_writer(&file, &origin)?;
    file.sync_all()
}

/// Copies [`ERRORED`] out of the checkout. With an external backend, it is the only copy of the state.
pub(crate) fn keep_errored(session: &Session, from: &Path) {
    let Some(directory) = &session.settings.spool_dir else { return };
    let keep = || -> io::Result<()> {
        let Some(mut source) = find_left_by_child(from)? else { return Ok(()) };
        let mut copy = tempfile::NamedTempFile::new_in(directory)?;
        if io::copy(&mut source, copy.as_file_mut())? > 0 {
            copy.persist(directory.join(ERRORED))?.sync_all()?;
        }
        File::open(directory)?.sync_all()
    };
    if let Err(error) = keep() {
        tracing::error!(%error, "failed to keep errored.tfstate on this host");
    }
}

/// Call it only if the server has the newest state.
pub(crate) fn remove(session: &Session) {
    if let Some(directory) = &session.settings.spool_dir {
        // Only a Terraform apply has created it.
        let _ = std::fs::remove_dir_all(directory);
    }
}

/// Returns the directory if it may hold state, and otherwise removes it.
pub(crate) fn close(session: &Session) -> Option<PathBuf> {
    let directory = session.settings.spool_dir.as_ref().filter(|directory| directory.is_dir())?;
    if spooled(directory).is_ok_and(|bodies| bodies.is_empty()) && !directory.join(ERRORED).exists() {
        remove(session);
        return None;
    }
    Some(directory.clone())
}
