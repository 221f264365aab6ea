//! Copies the code that a plan uses, and nothing else, to a directory for the scanner.
//!
//! A scanner reads every subdirectory, including examples and tests that no module calls. The copy has the root module
//! and the modules in Terraform's own manifest, at their paths in the repository, so that local sources resolve and
//! findings name real files. Whatever cannot be copied is a blocking finding.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use plumbline_core::delivery::gates::{Finding, Severity};
use plumbline_core::formats::configurations::{Module, is_configuration_file, resolve};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::files::read_left_by_child;
use crate::isolation::Isolation;
use crate::modules::{self, MANIFEST, Record};
use crate::session::Session;
use crate::terraform::Terraform;

const FILE_BYTES_MAX: u64 = 16 << 20;
const COPY_BYTES_MAX: usize = 256 << 20;

/// The copy. It is removed when this is dropped.
pub(super) struct PlannedCode {
    directory: TempDir,
    isolation: Isolation,
    /// The repository's root.
    root: PathBuf,
    copied: BTreeSet<PathBuf>,
    copied_bytes: usize,
    /// Files and modules that the scanner will not see.
    pub(super) unscanned: Vec<Finding>,
}

impl PlannedCode {
    /// Copies the code. The modules must be downloaded already, and no program of the child may be running.
    pub(super) fn copy(session: &Session, terraform: &Terraform<'_>) -> io::Result<Self> {
        let mut code = Self {
            directory: tempfile::Builder::new().prefix("scan-").tempdir_in(&session.layout.given)?,
            isolation: session.isolation,
            root: session.layout.repo.canonicalize()?,
            copied: BTreeSet::new(),
            copied_bytes: 0,
            unscanned: Vec::new(),
        };
        let modules = code.find_modules(terraform.directory())?;
        for (key, directory) in &modules {
            code.copy_module(directory, key.is_empty() || terraform.name() == "tofu")?;
        }
        if let Some(root_module) = modules.get("") {
            code.copy_var_files(root_module, &session.bundle.terraform.var_files)?;
        }
        let downloads = code.downloads(&modules)?;
        code.write(Path::new(MANIFEST), json!({ "Modules": downloads }).to_string().as_bytes())?;
        Ok(code)
    }

    /// The copy of the repository's root.
    pub(super) fn path(&self) -> &Path {
        self.directory.path()
    }

    /// The directory of each module by its key, relative to the repository's root.
    fn find_modules(&mut self, working_dir: &Path) -> io::Result<BTreeMap<String, PathBuf>> {
        let mut records = modules::records(working_dir).map_err(io::Error::other)?;
        records.push(Record { key: String::new(), dir: ".".into() });
        let mut modules = BTreeMap::new();
        for Record { key, dir } in records {
            let real = working_dir.join(dir).canonicalize().ok();
            if let Some(relative) = real.as_ref().and_then(|real| real.strip_prefix(&self.root).ok()) {
                modules.insert(key, relative.to_owned());
            } else {
                let address = format!("module.{}", key.replace('.', ".module."));
                let message = "This module is outside of the repository and was not scanned";
                self.unscanned
                    .push(Finding { resource: Some(address), ..blocking("module-not-scanned", message) });
            }
        }
        Ok(modules)
    }

    fn copy_module(&mut self, directory: &Path, reports_tofu_files: bool) -> io::Result<()> {
        if !self.copied.insert(directory.to_owned()) {
            return Ok(());
        }
        for entry in std::fs::read_dir(self.root.join(directory))? {
            let entry = entry?;
            let (file, name) = (directory.join(entry.file_name()), entry.file_name());
            let name = name.to_string_lossy();
            let native = name.trim_end_matches(".json");
            let is_loaded = is_configuration_file(&name)
                || native == "terraform.tfvars"
                || native.ends_with(".auto.tfvars");
            let is_tofu = native.ends_with(".tofu");
            if !is_loaded || entry.file_type()?.is_dir() || (is_tofu && !reports_tofu_files) {
                continue;
            }
            let why = match self.read(&entry.path()) {
                _ if is_tofu => "Checkov does not read .tofu files".to_owned(),
                Ok(Some(bytes)) => {
                    self.write(&file, &bytes)?;
                    continue;
                }
                Ok(None) => "This file is a broken symbolic link".to_owned(),
                Err(error) => format!("This file was not scanned: {error}"),
            };
            let place = Some(file.display().to_string());
            self.unscanned.push(Finding { place, ..blocking("unreadable-file", &why) });
        }
        Ok(())
    }

    /// Copies the workspace's var files under names that are loaded automatically, last and in their order.
    fn copy_var_files(&mut self, root_module: &Path, files: &[String]) -> io::Result<()> {
        for (position, file) in files.iter().enumerate() {
            // The plan reports a missing one.
            let Some(bytes) = self.read(&self.root.join(root_module).join(file))? else { continue };
            let json =
                if Path::new(file).extension().is_some_and(|end| end == "json") { ".json" } else { "" };
            self.write(&root_module.join(format!("~var-file-{position:03}.auto.tfvars{json}")), &bytes)?;
        }
        Ok(())
    }

    /// Manifest entries for Checkov, which finds a download by its source and version constraint as they are written.
    /// Terraform's own entries have them normalized. A module without an entry is still scanned, without its arguments.
    fn downloads(&self, modules: &BTreeMap<String, PathBuf>) -> io::Result<Vec<Value>> {
        let mut entries = Vec::new();
        for (parent, directory) in modules {
            let module = Module::read(&self.root.join(directory), &self.root)?;
            for call in module.calls.iter().filter(|call| !call.is_local()) {
                let key =
                    if parent.is_empty() { call.name.clone() } else { format!("{parent}.{}", call.name) };
                let Some(download) = modules.get(&key) else { continue };
                let version = call.version.as_deref().unwrap_or("latest");
                let dir = download.to_string_lossy();
                entries.push(json!({ "Key": key, "Source": call.source, "Version": version, "Dir": dir }));
            }
        }
        Ok(entries)
    }

    /// Follows symbolic links inside the repository only.
    fn read(&self, path: &Path) -> io::Result<Option<Vec<u8>>> {
        resolve(path, &self.root)?.map_or(Ok(None), |real| read_left_by_child(&real, FILE_BYTES_MAX))
    }

    fn write(&mut self, relative: &Path, bytes: &[u8]) -> io::Result<()> {
        self.copied_bytes += bytes.len();
        if self.copied_bytes > COPY_BYTES_MAX {
            return Err(io::Error::other(format!("the code exceeds {} MiB", COPY_BYTES_MAX >> 20)));
        }
        let path = self.path().join(relative);
        std::fs::create_dir_all(path.parent().unwrap_or(self.path()))?;
        std::fs::write(&path, bytes)?;
        let mut parts = path.ancestors().take_while(|part| part.starts_with(self.path()));
        parts.try_for_each(|part| self.isolation.share(part))
    }
}

fn blocking(rule: &str, message: &str) -> Finding {
    Finding {
        rule: rule.into(),
        severity: Severity::Block,
        message: message.into(),
        resource: None,
        place: None,
        guideline: None,
        waived: None,
    }
}
