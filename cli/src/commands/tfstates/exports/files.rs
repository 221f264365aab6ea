//! The private files of an export.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{DirBuilder, File};
use std::io::{BufReader, ErrorKind, Write as _};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use plumbline_core::state_backend::tfstates::exports::{CurrentState, CurrentVersion};
use plumbline_state_proxy::digests;

/// Says whose state a directory has, and the checksum with which it was exported.
const RECORD_FILE: &str = "exported";

/// Where one workspace goes.
pub(super) struct Place {
    pub(super) directory: PathBuf,
    /// Where the `local` backend expects the state of the Terraform workspace.
    pub(super) file: PathBuf,
}

impl Place {
    /// Workspaces that would share a directory each get their ID in its name. Some file systems ignore case.
    pub(super) fn of_all(root: &Path, states: &[CurrentState]) -> Vec<Self> {
        let path = |state: &CurrentState| format!("{}/{}", plain(&state.environment), plain(&state.name));
        let mut counts = BTreeMap::<String, usize>::new();
        states.iter().for_each(|state| *counts.entry(path(state).to_lowercase()).or_default() += 1);
        let place = |state: &CurrentState| {
            let path = path(state);
            let is_shared = counts[&path.to_lowercase()] > 1;
            let directory =
                root.join(if is_shared { format!("{path}.{}", state.workspace_id) } else { path });
            let below = state
                .terraform_workspace
                .as_ref()
                .map(|name| format!("workspaces/{}", name.replace('/', "_")));
            Self { file: directory.join(below.unwrap_or_default()).join("terraform.tfstate"), directory }
        };
        states.iter().map(place).collect()
    }

    /// Returns whether the version must be downloaded. Refuses to replace what this command has not written.
    pub(super) fn prepare(&self, state: &CurrentState, version: &CurrentVersion) -> anyhow::Result<bool> {
        create_private(self.file.parent().unwrap_or(&self.directory))?;
        let found = match digests(&self.file) {
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            found => Some(found.with_context(|| format!("cannot read {}", self.file.display()))?.sha256),
        };
        let (record, own) =
            (self.directory.join(RECORD_FILE), |sha256| format!("{} {sha256}\n", state.workspace_id));
        let recorded = std::fs::read_to_string(&record).unwrap_or_default();
        ensure!(
            found.is_none_or(|found| found == version.sha256 || recorded.contains(&own(found))),
            "{} was changed after its export, or is another workspace's; move it away to export this state",
            self.file.display()
        );
        // Both are this command's, wherever it is interrupted.
        write_private(&record, &String::from_iter(found.into_iter().chain([version.sha256]).map(own)))?;
        Ok(found != Some(version.sha256))
    }

    pub(super) fn download(&self) -> PathBuf {
        self.file.with_extension("download")
    }

    /// Replaces the file with the download, if that is intact.
    pub(super) fn accept(&self, version: &CurrentVersion) -> anyhow::Result<()> {
        let download = tempfile::TempPath::try_from_path(self.download())?;
        verify(&download, version).context("the stored state is damaged")?;
        Ok(download.persist(&self.file)?)
    }
}

/// The directories of an earlier export that are none of these.
pub(super) fn list_others(root: &Path, current: &[PathBuf]) -> std::io::Result<Vec<PathBuf>> {
    let (current, mut others) = (BTreeSet::from_iter(current), Vec::new());
    for environment in root.read_dir()? {
        let environment = environment?.path();
        for workspace in
            environment.is_dir().then(|| environment.read_dir()).transpose()?.into_iter().flatten()
        {
            others.extend(
                Some(workspace?.path()).filter(|it| !current.contains(it) && it.join(RECORD_FILE).exists()),
            );
        }
    }
    others.sort();
    Ok(others)
}

pub(super) fn verify(file: &Path, version: &CurrentVersion) -> anyhow::Result<()> {
    #[derive(serde::Deserialize)]
    struct State {
        serial: i64,
    }
    ensure!(digests(file)?.sha256 == version.sha256, "its checksum is not {}", version.sha256);
    let State { serial } = serde_json::from_reader(BufReader::new(File::open(file)?))?;
    ensure!(serial == version.serial, "its serial is {serial}, not {}", version.serial);
    Ok(())
}

/// Returns the absolute path. A directory with other content is refused, because the export writes a README.
pub(super) fn create_root(directory: &Path) -> anyhow::Result<PathBuf> {
    create_private(directory)?;
    let ignore = directory.join(".gitignore");
    let text = "# Written by plumb state export. States contain secrets.\n*\n";
    ensure!(
        directory.read_dir()?.next().is_none()
            || std::fs::read_to_string(&ignore).is_ok_and(|found| found == text),
        "{} is not empty, and is no earlier export; choose another directory",
        directory.display()
    );
    write_private(&ignore, text)?;
    Ok(directory.canonicalize()?)
}

pub(super) fn write_private(path: &Path, text: &str) -> anyhow::Result<()> {
    let write = || -> std::io::Result<()> {
        let mut file = tempfile::NamedTempFile::new_in(path.parent().unwrap_or(path))?;
        file.write_all(text.as_bytes())?;
        Ok(file.persist(path).map(drop)?)
    };
    write().with_context(|| format!("cannot write {}", path.display()))
}

fn create_private(directory: &Path) -> anyhow::Result<()> {
    let created = DirBuilder::new().recursive(true).mode(0o700).create(directory);
    created.with_context(|| format!("cannot create {}", directory.display()))
}

/// One component of a path.
fn plain(name: &str) -> String {
    let is_plain = |c: char| c.is_ascii_alphanumeric() || "-_".contains(c);
    name.chars().take(200).map(|c| if is_plain(c) { c } else { '_' }).collect()
}
