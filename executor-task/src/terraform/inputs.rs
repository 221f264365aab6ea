//! Decides which commands get input variables. A module source can depend on them, so all commands that load the code
//! need the same values.

use std::ffi::OsString;
use std::path::{Path, PathBuf};

use plumbline_formats::configurations::is_automatic_var_file;
use plumbline_formats::variables::environment::INPUT_PREFIX;

use super::Terraform;
use crate::error::StepError;
use crate::links;
use crate::terragrunt::Record;
use crate::variables::Given;

impl Terraform<'_> {
    /// Whether the command accepts `-var-file` in this version of the tool.
    pub(super) fn takes_variables(&self, command: &str) -> bool {
        self.is_at_least("tofu", 8)
            || match command {
                "plan" => true,
                // Older versions refuse variables together with a saved plan. Newer ones need ephemeral values again.
                "apply" => self.is_at_least("terraform", 10),
                "get" | "init" | "show" | "state" => self.is_at_least("terraform", 15),
                _ => false,
            }
    }

    /// Inserts limits and variables after the command's name, because a plan file must stay the last argument.
    pub(super) fn arguments(&self, args: &[&str], given: Option<&Given>) -> Result<Vec<String>, StepError> {
        let command = args[0];
        let mut all = Vec::from_iter(args.iter().map(|arg| (*arg).to_owned()));
        let rest = all.split_off(if matches!(command, "state" | "workspace") { 2 } else { 1 });
        if let Some(record) = self.record().filter(|_| matches!(command, "plan" | "apply")) {
            all.extend_from_slice(&record.limits);
        }
        if let Some(given) = given.filter(|_| self.takes_variables(command)) {
            // Later arguments win, so Plumbline's variables come last.
            all.extend([self.recorded_variables(command), self.var_files(command)?, given.args()].concat());
        }
        Ok([all, rest].concat())
    }

    /// Terragrunt's inputs and `env_vars`.
    pub(super) fn recorded_environment(&self, command: &str) -> Vec<(OsString, OsString)> {
        let mut environment = self.record().map(Record::environment).unwrap_or_default();
        if !environment.is_empty() && self.hides_recorded_secrets(command) {
            environment.retain(|(name, value)| {
                name.to_string_lossy().starts_with(INPUT_PREFIX) && self.is_public(&value.to_string_lossy())
            });
        }
        environment
    }

    /// Terragrunt's `-var` and `-var-file` arguments.
    fn recorded_variables(&self, command: &str) -> Vec<String> {
        let is_passed = |argument: &&String| match argument.strip_prefix("-var-file=") {
            // `init` precedes a hook that writes the file. `Record::seal` requires it before the plan.
            Some(file) => self.directory.join(file).exists(),
            None => self.is_public(argument) || !self.hides_recorded_secrets(command),
        };
        self.record().into_iter().flat_map(|record| &record.variables).filter(is_passed).cloned().collect()
    }

    /// The arguments for the workspace's var files, and for the values of its Atlantis workflow.
    fn var_files(&self, command: &str) -> Result<Vec<String>, StepError> {
        let mut arguments = Vec::new();
        for file in &self.session.bundle.terraform.var_files {
            match links::resolve(&self.workspace_directory().join(file), &self.session.layout.repo)? {
                Some(path) if self.record.is_some() => {
                    arguments.push(format!("-var-file={}", path.display()))
                }
                Some(_) => arguments.push(format!("-var-file={file}")),
                // A Terragrunt hook can still write it.
                None if self.record.is_some() && matches!(command, "get" | "init") => {}
                None => {
                    return Err(StepError::Permanent(format!(
                        "the var file {file} does not exist in the working directory; correct it with `plumb workspace \
                         update WORKSPACE --var-file`"
                    )));
                }
            }
        }
        let ignored = self.unnamed_var_files().into_iter();
        arguments.extend(ignored.map(|path| format!("-var-file={}", path.display())));
        arguments.extend(self.workflow.variables.iter().map(|one| format!("-var={}={}", one.key, one.value)));
        Ok(arguments)
    }

    /// The files of `-var-file`, from the lowest precedence to the highest.
    pub(crate) fn named_var_files(&self) -> Vec<PathBuf> {
        [self.configured_var_files(), self.unnamed_var_files()].concat()
    }

    pub(super) fn configured_var_files(&self) -> Vec<PathBuf> {
        let own = self.session.bundle.terraform.var_files.iter();
        let own = own.map(|file| self.workspace_directory().join(file));
        self.record().into_iter().flat_map(Record::var_files).chain(own).collect()
    }

    /// In the order in which Terraform loads them.
    pub(super) fn automatic_var_files(directory: &Path) -> Vec<PathBuf> {
        let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
        let mut names = Vec::from_iter(entries.filter_map(|entry| entry.file_name().into_string().ok()));
        names.retain(|name| is_automatic_var_file(name));
        names.sort_by_key(|name| (name.contains(".auto."), name.clone()));
        names.iter().map(|name| directory.join(name)).collect()
    }

    /// The ignored var files that nothing else loads. Outside its own directory, a unit's configuration decides.
    pub(super) fn unnamed_var_files(&self) -> Vec<PathBuf> {
        let (mut files, directory) = (self.session.ignored_files.var_files(), self.workspace_directory());
        if files.is_empty() {
            return files;
        }
        let loaded = [Self::automatic_var_files(directory), self.configured_var_files()].concat();
        let real = |path: &PathBuf| {
            let real = path.canonicalize().ok()?;
            // Terragrunt's copy stands for the unit's file.
            Some(real.strip_prefix(&self.directory).map_or(real.clone(), |rest| directory.join(rest)))
        };
        let loaded = Vec::from_iter(loaded.iter().filter_map(real));
        let backends = self.session.bundle.external.iter().flat_map(|external| &external.backend_config);
        let backends = Vec::from_iter(backends.filter_map(|entry| real(&self.path(entry))));
        files.retain(|file| {
            !loaded.contains(file)
                && !backends.contains(file)
                && (self.record.is_none() || file.starts_with(directory))
        });
        files
    }

    /// `show` gets Terragrunt's secrets only if it must decrypt the plan.
    fn hides_recorded_secrets(&self, command: &str) -> bool {
        command == "show" && self.encryption().is_none()
    }

    fn is_public(&self, text: &str) -> bool {
        self.session.secrets.redact_text(text).is_none()
    }
}
