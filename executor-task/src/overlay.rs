//! What the root module needs on disk while the tool loads it: the backend override, and the Terraform workspace name.
//!
//! Both are removed before any expression is evaluated, so plans, applies and hooks see the commit's files.
//!
//! The tools do not document that they parse the root module only once, so the run fails unless the plan file has the name.

use std::fs::File;
use std::io::{self, Write as _};
use std::os::unix::fs::{FileExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::SystemTime;

use plumbline_state_proxy::StateProxy;

use crate::error::StepError;
use crate::session::Session;
use crate::workspace_name::{self, Substituted};

pub(crate) const OVERRIDE_NAME: &str = "zz_plumbline_override.tf";
/// Terraform merges override files in the order of their names; `init` is followed by a check that none came after this one.
/// The address comes from the environment, because `-backend-config` would be stored in the plan file, password included.
const OVERRIDE: &str = "terraform {\n  backend \"http\" {}\n}\n";

/// Changes to the root module's directory. Dropping it removes them.
#[derive(Default)]
pub(crate) struct Overlay(Arc<Mutex<Changes>>);

#[derive(Default)]
struct Changes {
    added: Option<PathBuf>,
    replaced: Vec<Original>,
}

/// The file stays open, so that restoring it follows no path that the child could have redirected.
struct Original {
    file: File,
    bytes: Vec<u8>,
    modified_at: SystemTime,
}

impl Overlay {
    /// Changes the directory, unless the workspace keeps its own backend. No repository code may be running.
    pub(crate) fn add(session: &Session, tool: &str, directory: &Path) -> Result<Self, StepError> {
        let overlay = Self::default();
        if session.bundle.external.is_some() {
            return Ok(overlay);
        }
        let failed = || StepError::machine("failed to prepare the root module");
        let mut changes = overlay.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(name) = workspace_name::to_substitute(session) {
            for path in workspace_name::files(tool, directory, &session.layout.repo)? {
                // `init` explains a syntax error better, and `modules::prepare` fails on any other error.
                if let Ok(Some(text)) = workspace_name::substitute(&path, name, &session.layout.repo) {
                    changes.replace(&path, text).map_err(failed())?;
                }
            }
        }
        let path = directory.join(OVERRIDE_NAME);
        if path.symlink_metadata().is_ok() {
            return Err(StepError::Permanent(format!("the repository must not contain {OVERRIDE_NAME}")));
        }
        let mut file = File::create_new(&path).map_err(failed())?;
        changes.added = Some(path.clone());
        file.write_all(OVERRIDE.as_bytes()).and_then(|()| session.isolation.share(&path)).map_err(failed())?;
        drop(changes);
        Ok(overlay)
    }

    /// Removes the changes at the first request for the state. The tool has then configured its backend and parsed the root
    /// module, and waits for the response before it evaluates anything.
    pub(crate) fn remove_on_request(&self, proxy: &StateProxy) {
        let changes = Arc::clone(&self.0);
        proxy.before_request(move || changes.lock().unwrap_or_else(PoisonError::into_inner).remove());
    }
}

impl Drop for Overlay {
    fn drop(&mut self) {
        if let Err(error) = self.0.lock().unwrap_or_else(PoisonError::into_inner).remove() {
            tracing::error!(%error, "failed to restore the root module");
        }
    }
}

impl Changes {
    fn replace(&mut self, path: &Path, text: Substituted) -> io::Result<()> {
        let file = File::options().write(true).custom_flags(libc::O_NOFOLLOW).open(path)?;
        let modified_at = file.metadata()?.modified()?;
        let written = overwrite(&file, text.after.as_bytes());
        self.replaced.push(Original { file, bytes: text.before, modified_at });
        written
    }

    /// Can be repeated, also after a failure.
    fn remove(&mut self) -> io::Result<()> {
        for Original { file, bytes, modified_at } in &self.replaced {
            overwrite(file, bytes)?;
            file.set_modified(*modified_at)?;
        }
        self.replaced.clear();
        self.added.as_ref().map_or(Ok(()), std::fs::remove_file)?;
        self.added = None;
        Ok(())
    }
}

fn overwrite(file: &File, bytes: &[u8]) -> io::Result<()> {
    file.write_all_at(bytes, 0)?;
    file.set_len(bytes.len() as u64)
}
