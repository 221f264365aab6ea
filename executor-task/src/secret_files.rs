//! Variables whose value is a file. The run gets the file's path in their place.
//!
//! The files are next to the checkout: their paths are the same in every phase of every run, which a saved plan needs, and no
//! archive contains them. They exist only while a command runs that gets the run's credentials or encryption keys.

use std::fs::{DirBuilder, File};
use std::io::{self, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError, Weak};

use plumbline_formats::plans::{EffectBuilder, secrets_in_variables};
use plumbline_formats::protocol::{Bundle, Variable};
use plumbline_formats::variables::{check_key, environment, files};
use plumbline_formats::workspaces::WorkspaceKind;

use crate::checkout_path;
use crate::error::StepError;
use crate::isolation::Isolation;

/// The files of a run.
#[derive(Default)]
pub(crate) struct SecretFiles {
    directory: PathBuf,
    /// By file name.
    contents: Vec<(String, Vec<u8>)>,
    written: Mutex<Weak<Written>>,
}

/// The files on disk. Commands that run concurrently share them, and they are deleted after the last.
pub(crate) struct Written(PathBuf);

impl Drop for Written {
    fn drop(&mut self) {
        // What stays is removed before the files are next written.
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

impl SecretFiles {
    /// Replaces each file variable by one that holds its path, and adds the content to the bundle's secrets.
    pub(crate) fn take(bundle: &mut Bundle) -> Result<Self, StepError> {
        let directory =
            directory(bundle).map_err(StepError::machine("failed to find the temporary directory"))?;
        let mut contents = Vec::new();
        for (category, variables) in
            [("var", &mut bundle.variables), ("env", &mut bundle.environment_variables)]
        {
            for variable in variables.iter_mut().filter(|one| files::is_file(&one.key)) {
                let name = files::name(&variable.key).to_owned();
                let invalid =
                    |reason: &str| StepError::Permanent(format!("the secret file {name}: {reason}"));
                // The API has checked it; where a file is written must not depend on that.
                if check_key(&name).is_err() && environment::check_name(&name).is_err() {
                    return Err(invalid("the name is invalid"));
                }
                let content = files::decode(&variable.value).map_err(invalid)?;
                bundle.secrets.extend(secrets_in_variables([&*variable]));
                bundle.secrets.extend(files::text(&content).into_iter().chain([files::encode(&content)]));
                let file_name = format!("{category}.{name}");
                variable.value = directory.join(&file_name).display().to_string();
                (variable.key, variable.is_secret) = (name, false);
                contents.push((file_name, content));
            }
        }
        // Helm gets no variables that could name a file.
        contents.retain(|_| bundle.kind == WorkspaceKind::Terraform);
        Ok(Self { directory, contents, written: Mutex::default() })
    }

    /// Writes the files, unless a running command has them already. The checkout path must be occupied.
    pub(crate) fn write(&self, isolation: Isolation) -> Result<Option<Arc<Written>>, StepError> {
        let mut shared = self.written.lock().unwrap_or_else(PoisonError::into_inner);
        let existing = shared.upgrade();
        if existing.is_some() || self.contents.is_empty() {
            return Ok(existing);
        }
        let written = Arc::new(Written(self.directory.clone()));
        self.write_all(isolation).map_err(StepError::machine("failed to write the secret files"))?;
        *shared = Arc::downgrade(&written);
        Ok(Some(written))
    }

    /// The content of the file with this path, whether or not it is written.
    pub(crate) fn content(&self, path: &str) -> Option<&[u8]> {
        let found = self.contents.iter().find(|(name, _)| self.directory.join(name) == Path::new(path));
        found.map(|(_, content)| content.as_slice())
    }

    /// A path says nothing about its file, so an approval must not carry over to other content.
    pub(crate) fn add_to(&self, effect: &mut EffectBuilder) {
        for (name, content) in &self.contents {
            effect.add("variables", [name.as_bytes(), b"\0", content].concat());
        }
    }

    fn write_all(&self, isolation: Isolation) -> io::Result<()> {
        if self.directory.exists() {
            std::fs::remove_dir_all(&self.directory)?;
        }
        DirBuilder::new().mode(0o700).create(&self.directory)?;
        for (name, content) in &self.contents {
            let path = self.directory.join(name);
            // SSH refuses a key of its user that others can read.
            File::options().write(true).create_new(true).mode(0o600).open(&path)?.write_all(content)?;
            isolation.share(&path)?;
        }
        isolation.share(&self.directory)
    }
}

/// Whether the variable holds the path of a secret file.
pub(crate) fn is_path(bundle: &Bundle, variable: &Variable) -> bool {
    directory(bundle).is_ok_and(|directory| Path::new(&variable.value).starts_with(directory))
}

fn directory(bundle: &Bundle) -> io::Result<PathBuf> {
    Ok(checkout_path::of(bundle.workspace_id)?.with_extension("files"))
}
