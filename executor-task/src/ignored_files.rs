//! Restores the workspace's ignored files in the checkout.
//!
//! Terraform, Terragrunt and the build command find them at their paths. They are taken away for everything that gets no
//! secrets: the hooks of `plumbline.yaml`, the programs of the gates, and the archive. So are Terragrunt's copies of them.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};

use plumbline_formats::plans::{EffectBuilder, secrets_in_variables};
use plumbline_formats::protocol::{Bundle, Variable};
use plumbline_formats::terragrunt::is_in_stack_directory;
use plumbline_formats::variables::hcl;
use plumbline_formats::variables::ignored_files::{IgnoredFile, is_ignored_file};

use crate::error::StepError;
use crate::files::read_left_by_child;
use crate::links;
use crate::logs::Log;
use crate::session::Session;

/// Code may have rewritten a file, as `local_file` does.
const REWRITTEN_BYTES_MAX: u64 = 16 << 20;

/// Files in the checkout, each with the stored path of its content.
pub(crate) type Places = BTreeMap<PathBuf, String>;

/// The ignored files of a run.
#[derive(Default)]
pub(crate) struct IgnoredFiles {
    files: Vec<IgnoredFile>,
    restored: Mutex<Places>,
    copies: Mutex<Places>,
}

impl IgnoredFiles {
    /// Removes the files from the bundle's variables, and adds their values to its secrets.
    pub(crate) fn take(bundle: &mut Bundle) -> Result<Self, StepError> {
        let mut files = Vec::new();
        for Variable { key, value, .. } in bundle.variables.extract_if(.., |one| is_ignored_file(&one.key)) {
            let damaged = || StepError::Permanent(format!("the file {key} is damaged; store it again"));
            files.push(IgnoredFile::of(&key, &value).ok_or_else(damaged)?);
        }
        let all = Self { files, ..Self::default() };
        let values = all.secrets(|_| true);
        bundle.secrets.extend(secrets_in_variables(&values));
        for Variable { value, is_hcl, .. } in values {
            bundle.secrets.extend(if is_hcl { hcl::quoted_strings(&value) } else { Vec::new() });
            bundle.secrets.push(value);
        }
        Ok(all)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.files.is_empty()
    }

    /// The secret values of the selected files.
    pub(crate) fn secrets(&self, is_wanted: impl Fn(&IgnoredFile) -> bool) -> Vec<Variable> {
        let values = self.files.iter().filter(|file| is_wanted(file)).flat_map(IgnoredFile::values);
        values.filter(|one| one.is_secret).collect()
    }

    /// Writes the files. No process of the child may be running.
    pub(crate) fn restore(&self, session: &Session, log: &Log) -> Result<(), StepError> {
        let root = &session.layout.repo;
        let directory = root.join(&session.bundle.source.working_dir);
        // A Terragrunt stack may generate it later.
        let directory = links::resolve(&directory, root)?.unwrap_or(directory);
        for IgnoredFile { path, content, .. } in &self.files {
            let place = links::normalise(&directory.join(path));
            match create(session, &place, content) {
                Ok(()) => {
                    log.line(&format!("Restored the ignored file {path}"));
                    lock(&self.restored).insert(place, path.clone());
                }
                Err(error) if error.kind() != io::ErrorKind::AlreadyExists => {
                    return Err(failed(path, &error));
                }
                // An upload has the files of its author's checkout.
                Err(_) if session.bundle.upload.is_some() => {
                    log.line(&format!("Using the uploaded {path} instead of the workspace's"));
                }
                Err(_) => {
                    return Err(StepError::Permanent(format!(
                        "{path} is committed, and the workspace also stores an ignored file at that path. Remove it from \
                         Git, or run `plumb workspace file delete {} {path}`",
                        session.bundle.workspace_argument
                    )));
                }
            }
        }
        Ok(())
    }

    /// Writes Terragrunt's copies, which the plan's archive lacks.
    pub(crate) fn restore_copies(&self, session: &Session, copies: &Places) -> Result<(), StepError> {
        for (place, path) in copies {
            let Some(file) = self.files.iter().find(|file| file.path == *path) else { continue };
            create(session, place, &file.content).map_err(|error| failed(path, &error))?;
        }
        lock(&self.copies).clone_from(copies);
        Ok(())
    }

    /// Finds the copies in the directories that Terragrunt has generated.
    pub(crate) fn find_copies(&self, session: &Session) -> Result<Places, StepError> {
        let (root, mut copies) = (&session.layout.repo, lock(&self.copies));
        if self.is_empty() || session.bundle.terragrunt.is_none() {
            return Ok(Places::new());
        }
        for (place, found) in links::walk(root, &[root.join(".git")])? {
            let shown = links::shown(&place, root);
            let is_generated = shown.contains(".terragrunt-cache/") || is_in_stack_directory(&shown);
            if is_generated && found.is_file() && self.files.iter().any(|file| has_name(file, &place)) {
                let content = read_left_by_child(&place, REWRITTEN_BYTES_MAX).ok().flatten();
                let original = content.and_then(|content| self.find(&place, &content));
                copies.extend(original.map(|file| (place, file.path.clone())));
            }
        }
        copies.retain(|place, _| place.exists() && !lock(&self.restored).contains_key(place));
        Ok(copies.clone())
    }

    /// The ignored file that this is, or is a copy of.
    pub(crate) fn find(&self, place: &Path, content: &[u8]) -> Option<&IgnoredFile> {
        let restored = lock(&self.restored).get(place).cloned();
        let is_same = |file: &&IgnoredFile| match &restored {
            Some(path) => file.path == *path,
            None => has_name(file, place) && file.content == content,
        };
        self.files.iter().find(is_same)
    }

    /// Where the var files are, in the order of their paths.
    pub(crate) fn var_files(&self) -> Vec<PathBuf> {
        let restored = lock(&self.restored);
        let is_var_file = |path: &str| self.files.iter().any(|file| file.path == path && file.is_var_file());
        restored.iter().filter(|(_, path)| is_var_file(path)).map(|(place, _)| place.clone()).collect()
    }

    /// Does something while the checkout has none of the files. No other process of the child may be running.
    pub(crate) async fn without<T>(
        &self,
        session: &Session,
        work: impl Future<Output = Result<T, StepError>>,
    ) -> Result<T, StepError> {
        let mut places = self.find_copies(session)?;
        places.extend(lock(&self.restored).clone());
        let mut taken = Vec::new();
        for (place, path) in places {
            taken.extend(
                remove(&place).map_err(|error| failed(&path, &error))?.map(|content| (place, path, content)),
            );
        }
        // A run can continue after a gate has failed.
        let result = work.await;
        for (place, path, content) in taken {
            create(session, &place, &content).map_err(|error| match error.kind() {
                io::ErrorKind::AlreadyExists => StepError::Permanent(format!(
                    "a hook wrote {path}, which is an ignored file of the workspace; remove one of the two"
                )),
                _ => failed(&path, &error),
            })?;
        }
        result
    }

    /// An approval must not carry over to other content.
    pub(crate) fn add_to(&self, effect: &mut EffectBuilder) {
        for IgnoredFile { path, content, .. } in &self.files {
            effect.add("ignored files", [path.as_bytes(), b"\0", content].concat());
        }
    }
}

fn lock(places: &Mutex<Places>) -> MutexGuard<'_, Places> {
    places.lock().unwrap_or_else(PoisonError::into_inner)
}

fn has_name(file: &IgnoredFile, place: &Path) -> bool {
    Path::new(&file.path).file_name() == place.file_name()
}

fn failed(path: &str, error: &io::Error) -> StepError {
    StepError::Permanent(format!("the ignored file {path} cannot be restored: {error}"))
}

/// Creates the file and the directories above it, and follows no link.
fn create(session: &Session, place: &Path, content: &[u8]) -> io::Result<()> {
    let root = &session.layout.repo;
    let below = place.strip_prefix(root).map_err(|_| io::Error::other("its path leaves the repository"))?;
    let mut directory = root.clone();
    for name in below.parent().into_iter().flatten() {
        directory.push(name);
        match directory.symlink_metadata() {
            Ok(found) if found.is_dir() && name != ".." && name != ".git" => {}
            Ok(_) => {
                let name = links::shown(&directory, root);
                return Err(io::Error::other(format!("{name} is a link or a file, not a directory")));
            }
            Err(_) => std::fs::create_dir(&directory).and_then(|()| session.isolation.give(&directory))?,
        }
    }
    let mode = if content.starts_with(b"#!") { 0o755 } else { 0o644 };
    File::options().write(true).create_new(true).mode(mode).open(place)?.write_all(content)?;
    session.isolation.give(place)
}

/// Returns the content, unless the file is gone already.
fn remove(place: &Path) -> io::Result<Option<Vec<u8>>> {
    match place.canonicalize() {
        Ok(real) if real == place => {}
        Ok(_) => return Err(io::Error::other("it has become a link")),
        Err(_) => return Ok(None),
    }
    let content = read_left_by_child(place, REWRITTEN_BYTES_MAX)?;
    std::fs::remove_file(place).map(|()| content)
}
