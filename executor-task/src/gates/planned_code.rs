//! Collects the code that a plan uses, and nothing else, for the scanner.
//!
//! A scanner reads every subdirectory, including examples and tests that no module calls. It gets a copy with the root
//! module and the modules in Terraform's own manifest, at their paths in the repository, so that local sources resolve and
//! findings name real files. Whatever cannot be copied is a blocking finding.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::{Path, PathBuf};

use plumbline_formats::configurations::{
    Module, assigned_names, is_automatic_var_file, is_configuration_file, resolve, set_workspace_name,
    tf_name,
};
use plumbline_formats::gates::{Finding, Severity};
use plumbline_formats::scans::UNREADABLE_FILE;
use plumbline_formats::text_files::decode_lossy;
use plumbline_formats::variables::environment::INPUT_PREFIX;
use serde_json::{Value, json};

use super::{general_finding, scan_variables};
use crate::environment;
use crate::error::StepError;
use crate::files::read_left_by_child;
use crate::logs::Log;
use crate::modules::{self, MANIFEST, Record};
use crate::session::Session;
use crate::terraform::Terraform;

const FILE_BYTES_MAX: u64 = 16 << 20;
const COPY_BYTES_MAX: usize = 256 << 20;

/// File contents by their paths relative to the repository's root.
pub(super) type Files = BTreeMap<PathBuf, Vec<u8>>;

/// The scanner's input. It stays in memory unless the scanner has to run.
#[derive(Default)]
pub(super) struct PlannedCode {
    /// The repository's root.
    root: PathBuf,
    /// The value of `terraform.workspace`.
    workspace_name: Option<String>,
    /// Terragrunt's copy of a source, and the path that the scanner sees in its place.
    source: Option<(PathBuf, PathBuf)>,
    directories: BTreeSet<PathBuf>,
    size_bytes: usize,
    is_tofu: bool,
    /// The `.tofu` files, by the `.tf` paths under which Checkov reads them.
    renamed: BTreeMap<PathBuf, PathBuf>,
    /// The directory of each module in [`Self::files`], by its key in Terraform's manifest.
    pub(super) modules: BTreeMap<String, PathBuf>,
    /// Everything that the scanner will see.
    pub(super) files: Files,
    /// Files and modules that the scanner will not see.
    pub(super) unscanned: Vec<Finding>,
}

impl PlannedCode {
    /// Downloads the modules and reads the code. No program of the child may be running.
    pub(super) async fn read(
        session: &Session,
        terraform: &Terraform<'_>,
        log: &Log,
    ) -> Result<Self, StepError> {
        let failed = || StepError::machine("failed to read the code for the scan");
        let (tool, working_dir) = (terraform.name(), terraform.directory());
        let mut code = Self {
            root: session.layout.repo.canonicalize().map_err(failed())?,
            workspace_name: session.bundle.terraform.workspace_name.clone(),
            source: terraform.record().map(|record| record.source.clone()),
            is_tofu: tool == "tofu",
            ..Self::default()
        };
        let declared = modules::read(&tool, working_dir, &code.root)?;
        code.add_root(terraform, &declared, session).map_err(failed())?;
        // Terraform explains a syntax error better than the scanner does.
        if declared.unreadable.is_empty() && code.unscanned.is_empty() && !may_call_modules(&code.files) {
            return Ok(code);
        }
        terraform.get(log).await.map_err(|error| match error {
            StepError::Permanent(why) => StepError::Permanent(format!(
                "the configuration or a module could not be loaded ({why}; see the log)"
            )),
            other => other,
        })?;
        code.add_called(session, working_dir).map_err(failed())?;
        Ok(code)
    }

    /// The path in the repository of one of the [files](Self::files).
    pub(super) fn original<'a>(&'a self, path: &'a Path) -> &'a Path {
        self.renamed.get(path).map_or(path, PathBuf::as_path)
    }

    /// Adds the root module and the values of its variables.
    fn add_root(
        &mut self,
        terraform: &Terraform<'_>,
        declared: &Module,
        session: &Session,
    ) -> io::Result<()> {
        let (bundle, record, real) =
            (&session.bundle, terraform.record(), terraform.directory().canonicalize()?);
        let directory = real.strip_prefix(&self.root).map_err(io::Error::other)?;
        self.add_module(session, "", directory)?;
        // Under names that are loaded automatically, after the repository's own and in their order.
        for (position, file) in terraform.named_var_files().into_iter().enumerate() {
            // The plan reports a missing one.
            let Some(bytes) = self.read_file(session, &file)? else { continue };
            let json = if file.extension().is_some_and(|end| end == "json") { ".json" } else { "" };
            self.add(directory.join(format!("~var-file-{position:03}.auto.tfvars{json}")), bytes)?;
        }
        let mut assigned = BTreeSet::new();
        for (path, bytes) in &self.files {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            if is_automatic_var_file(&name) {
                assigned.extend(assigned_names(&name, bytes));
            }
        }
        let is_declared = |name: &str| !declared.unreadable.is_empty() || declared.variables.contains(name);
        let (recorded, mut variables) = record.map(|record| record.values(session)).unwrap_or_default();
        variables.extend(terraform.workflow.variables.iter().chain(&bundle.variables).cloned());
        let of_workflow = terraform.workflow.environment.iter();
        let inputs = of_workflow.filter_map(|one| Some((one.key.strip_prefix(INPUT_PREFIX)?, one)));
        let inputs = inputs
            .chain(environment::inputs(bundle))
            .chain(recorded.iter().map(|one| (one.key.as_str(), one)));
        for (name, text) in scan_variables::files(&variables, inputs, &assigned, is_declared) {
            self.add(directory.join(name), text.into_bytes())?;
        }
        self.add_manifest(&[])
    }

    /// Adds the modules that `terraform get` has listed.
    fn add_called(&mut self, session: &Session, working_dir: &Path) -> io::Result<()> {
        let modules = self.find_modules(working_dir)?;
        for (key, directory) in &modules {
            self.add_module(session, key, directory)?;
        }
        let downloads = self.downloads(&modules)?;
        self.add_manifest(&downloads)
    }

    fn add_manifest(&mut self, downloads: &[Value]) -> io::Result<()> {
        self.add(MANIFEST.into(), json!({ "Modules": downloads }).to_string().into_bytes())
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

    fn add_module(&mut self, session: &Session, key: &str, directory: &Path) -> io::Result<()> {
        self.modules.insert(key.to_owned(), self.shown(directory.to_owned()));
        if !self.directories.insert(directory.to_owned()) {
            return Ok(());
        }
        for entry in std::fs::read_dir(self.root.join(directory))? {
            let entry = entry?;
            let (file, name) = (directory.join(entry.file_name()), entry.file_name());
            let name = name.to_string_lossy();
            // Checkov would also load the var files of a called module, which Terraform ignores.
            let is_loaded = is_configuration_file(&name) || (key.is_empty() && is_automatic_var_file(&name));
            let tf_file = tf_name(&name).map(|name| directory.join(name));
            // Terraform ignores `x.tofu`, and OpenTofu reads it in place of `x.tf`.
            let is_ignored =
                (tf_file.is_some() && !self.is_tofu) || self.renamed.contains_key(&self.shown(file.clone()));
            if !is_loaded || is_ignored || entry.file_type()?.is_dir() {
                continue;
            }
            let why = match self.read_file(session, &entry.path()) {
                Ok(Some(bytes)) => {
                    let bytes = self.with_workspace_name(&name, bytes);
                    if let Some(tf_file) = &tf_file {
                        self.renamed.insert(self.shown(tf_file.clone()), self.shown(file.clone()));
                    }
                    self.add(tf_file.unwrap_or(file), bytes)?;
                    continue;
                }
                Ok(None) => "This file is a broken symbolic link".to_owned(),
                Err(error) => format!("This file was not scanned: {error}"),
            };
            let place = Some(self.shown(file).display().to_string());
            self.unscanned.push(Finding { place, ..blocking(UNREADABLE_FILE, &why) });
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
                let dir = self.shown(download.clone()).to_string_lossy().into_owned();
                entries.push(json!({ "Key": key, "Source": call.source, "Version": version, "Dir": dir }));
            }
        }
        Ok(entries)
    }

    /// Follows symbolic links inside the repository only. The secret values of an ignored file become unknown.
    fn read_file(&self, session: &Session, path: &Path) -> io::Result<Option<Vec<u8>>> {
        let Some(real) = resolve(path, &self.root)? else { return Ok(None) };
        let Some(bytes) = read_left_by_child(&real, FILE_BYTES_MAX)? else { return Ok(None) };
        let Some(ignored) = session.ignored_files.find(&real, &bytes) else { return Ok(Some(bytes)) };
        let masked = ignored.masked(scan_variables::UNKNOWN);
        Ok(Some(masked.ok_or_else(|| io::Error::other("its syntax is invalid"))?.into_bytes()))
    }

    /// Sets `terraform.workspace` as the plan will. The plan also reports a file in which that fails.
    fn with_workspace_name(&self, file: &str, bytes: Vec<u8>) -> Vec<u8> {
        let Some(name) = self.workspace_name.as_deref().filter(|_| is_configuration_file(file)) else {
            return bytes;
        };
        let rewritten = set_workspace_name(file, &decode_lossy(&bytes), name);
        rewritten.ok().flatten().map_or(bytes, String::into_bytes)
    }

    fn add(&mut self, path: PathBuf, bytes: Vec<u8>) -> io::Result<()> {
        self.size_bytes += bytes.len();
        if self.size_bytes > COPY_BYTES_MAX {
            return Err(io::Error::other(format!("the code exceeds {} MiB", COPY_BYTES_MAX >> 20)));
        }
        self.files.insert(self.shown(path), bytes);
        Ok(())
    }

    /// The path under which findings name a file.
    fn shown(&self, path: PathBuf) -> PathBuf {
        let moved =
            self.source.as_ref().and_then(|(copy, source)| Some(source.join(path.strip_prefix(copy).ok()?)));
        moved.unwrap_or(path)
    }
}

/// False only if no file can have a `module` block, so that Terraform alone decides which modules are called.
fn may_call_modules(files: &Files) -> bool {
    files.iter().any(|(path, bytes)| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let has_keyword = || {
            let text = String::from_utf8_lossy(bytes);
            text.match_indices("module").any(|(at, _)| !text[..at].ends_with("path."))
        };
        // JSON can spell the keyword with escapes.
        is_configuration_file(&name) && (path.extension().is_some_and(|end| end == "json") || has_keyword())
    })
}

fn blocking(rule: &str, message: &str) -> Finding {
    general_finding(rule, Severity::Block, message)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_scanner_sees_terragrunts_copy_at_the_path_of_its_source() {
        let source = Some(("app/.terragrunt-cache/a/b".into(), "modules".into()));
        let mut code = PlannedCode { source, ..PlannedCode::default() };
        for path in ["app/.terragrunt-cache/a/b/vpc/main.tf", "shared/main.tf"] {
            code.add(path.into(), Vec::new()).unwrap();
        }
        assert_eq!(
            Vec::from_iter(code.files.into_keys()),
            ["modules/vpc/main.tf", "shared/main.tf"].map(PathBuf::from)
        );
    }
}
