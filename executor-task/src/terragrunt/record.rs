//! What Terragrunt prepared, after validation. The plan's archive carries it to the apply.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use plumbline_formats::configurations::{is_automatic_var_file, is_configuration_file};
use plumbline_formats::digest::Sha256Digest;
use plumbline_formats::effects::ApplyCommand;
use plumbline_formats::protocol::Variable;
use plumbline_formats::variables::environment::INPUT_PREFIX;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::hooks::Hook;
use crate::error::StepError;
use crate::files::read_left_by_child;
use crate::hooks::Point;
use crate::ignored_files::Places;
use crate::session::Session;
use crate::{effect, links};

/// At the top of the archived checkout. It exists only while no process of the child runs.
const FILE_NAME: &str = ".plumbline-terragrunt.json";
const FILE_BYTES_MAX: u64 = 256 << 20;
/// Terragrunt's bookkeeping, which differs between runs.
const VOLATILE: [&str; 4] = [
    ".terragrunt-stack-manifest",
    ".terragrunt-source-version",
    ".terragrunt-source-manifest",
    ".terragrunt-module-manifest",
];

/// How to run Terraform for a unit.
#[derive(Serialize, Deserialize)]
pub(crate) struct Record {
    /// The directory of `terragrunt.hcl`.
    pub(crate) unit: PathBuf,
    /// The prepared root module, at or below `unit`.
    pub(crate) directory: PathBuf,
    /// The `-var` and `-var-file` arguments, each as `-name=value`.
    pub(crate) variables: Vec<String>,
    /// Optional var files that did not exist when Terragrunt chose the arguments.
    #[serde(default)]
    pub(super) absent_var_files: Vec<PathBuf>,
    /// The `-lock-timeout` and `-parallelism` arguments.
    pub(crate) limits: Vec<String>,
    /// The values of `-backend-config`. Empty if Plumbline stores the state.
    pub(crate) backend_config: Vec<String>,
    /// Whether an input may be a mock output.
    pub(crate) uses_mocks: bool,
    /// The inputs as `TF_VAR_` variables, and `env_vars`.
    pub(super) environment: BTreeMap<String, String>,
    /// `iam_role` for the apply.
    pub(super) role: Option<Role>,
    #[serde(skip)]
    pub(super) plan_role: Option<Role>,
    /// The value of `-out`, where hooks expect the plan.
    pub(super) plan_file: Option<String>,
    pub(super) hooks: Vec<Hook>,
    /// Terragrunt's copy of the source, relative to the checkout, and the path under which its files are reported.
    pub(crate) source: (PathBuf, PathBuf),
    /// The unit's `source`, unless it is local. It may hold credentials, and only the plan needs it.
    #[serde(skip)]
    pub(crate) remote_source: Option<String>,
    /// The directory whose files the effect digest covers, if the plan has one.
    #[serde(skip)]
    pub(super) covered: Option<PathBuf>,
    /// Of those files.
    pub(super) files_sha256: Option<Sha256Digest>,
    /// Terragrunt's copies of ignored files.
    #[serde(default)]
    pub(super) copies: Places,
    /// Values to redact that the apply cannot find itself.
    pub(crate) secrets: BTreeSet<String>,
}

/// `iam_role`.
#[derive(Serialize, Deserialize)]
pub(crate) struct Role {
    pub(crate) arn: String,
    pub(crate) session_name: Option<String>,
    pub(crate) duration_seconds: i32,
}

impl Record {
    /// The variables that Terragrunt added.
    pub(crate) fn environment(&self) -> Vec<(OsString, OsString)> {
        self.environment.iter().map(|(name, value)| (name.into(), value.into())).collect()
    }

    /// Whether Terragrunt has hooks at this point.
    pub(crate) fn has_hooks(&self, point: Point) -> bool {
        self.hooks.iter().any(|hook| hook.point == point)
    }

    /// The hooks that run with the apply.
    pub(crate) fn apply_commands(&self) -> impl Iterator<Item = ApplyCommand> {
        self.hooks.iter().filter_map(Hook::apply_command)
    }

    /// The files of `-var-file`, in order.
    pub(crate) fn var_files(&self) -> impl Iterator<Item = PathBuf> {
        self.variables.iter().filter_map(|arg| Some(self.directory.join(arg.strip_prefix("-var-file=")?)))
    }

    /// For the scan: the inputs, and the values of `-var`, each under the name of its Terraform variable.
    pub(crate) fn values(&self, session: &Session) -> (Vec<Variable>, Vec<Variable>) {
        let variable = |(key, value): (&str, &str)| Variable {
            key: key.to_owned(),
            value: value.to_owned(),
            is_secret: session.secrets.redact_text(value).is_some(),
            is_hcl: value.trim_start().starts_with(['[', '{']),
            warn_if_unused: false,
        };
        let inputs = self.environment.iter();
        let inputs =
            inputs.filter_map(|(name, value)| Some((name.strip_prefix(INPUT_PREFIX)?, value.as_str())));
        let assigned = self.variables.iter().filter_map(|arg| arg.strip_prefix("-var=")?.split_once('='));
        (inputs.map(variable).collect(), assigned.map(variable).collect())
    }

    /// What the effect digest covers, without the location of the checkout.
    pub(crate) fn effect(&self, root: &Path) -> String {
        let Self { variables, backend_config, environment, role, hooks, files_sha256, .. } = self;
        json!([variables, backend_config, environment, role, hooks, files_sha256])
            .to_string()
            .replace(&*root.to_string_lossy(), "")
    }

    /// Checks and hashes the prepared files. Hooks before the plan may write them.
    pub(crate) fn seal(&mut self, session: &Session) -> Result<(), StepError> {
        let root = &session.layout.repo;
        self.copies = session.ignored_files.find_copies(session)?;
        for file in self.var_files() {
            if links::resolve(&file, root)?.is_none() {
                let file = links::shown(&file, root);
                return Err(StepError::Permanent(format!(
                    "the var file {file} does not exist in the checkout"
                )));
            }
        }
        if let Some(file) = self.absent_var_files.iter().find(|file| file.exists()) {
            return Err(StepError::Permanent(format!(
                "a hook wrote the optional var file {} after Terragrunt had looked for it, so the plan would lack its values; \
                 list it in required_var_files",
                links::shown(file, root)
            )));
        }
        // The effect has its own parts for what `init` installs.
        let installed = [self.directory.join(".terraform")];
        self.files_sha256 =
            self.covered.as_ref().map(|top| effect::files_below(top, &installed, &VOLATILE)).transpose()?;
        Ok(())
    }

    /// The digests of the root module's code and var files, for those that can be read.
    pub(super) fn loaded_files(&self) -> BTreeMap<PathBuf, Sha256Digest> {
        let is_loaded = |name: &str| is_configuration_file(name) || is_automatic_var_file(name);
        let entries = std::fs::read_dir(&self.directory).into_iter().flatten().flatten();
        let own =
            entries.filter(|entry| is_loaded(&entry.file_name().to_string_lossy())).map(|entry| entry.path());
        let digest = |path: &Path| Some(Sha256Digest::of(&read_left_by_child(path, FILE_BYTES_MAX).ok()??));
        let all = own.chain(self.var_files()).chain(self.absent_var_files.clone());
        all.filter_map(|path| digest(&path).map(|digest| (path, digest))).collect()
    }

    /// Writes the record into the checkout until the result is dropped, for the archive.
    pub(crate) fn place(&self, session: &Session) -> Result<tempfile::TempPath, StepError> {
        let path = session.layout.repo.join(FILE_NAME);
        let mut file = std::fs::File::create_new(&path).map_err(|error| {
            StepError::Permanent(format!("{FILE_NAME} cannot be created in the checkout: {error}"))
        })?;
        let bytes = serde_json::to_vec(self).map_err(std::io::Error::from);
        bytes
            .and_then(|bytes| file.write_all(&bytes))
            .and_then(|()| session.isolation.give(&path))
            .and_then(|()| tempfile::TempPath::try_from_path(&path))
            .map_err(StepError::machine("failed to save what Terragrunt prepared"))
    }

    /// Takes the record out of a restored checkout, and assumes its role. `None` unless the run is of a unit.
    pub(crate) async fn restore(session: &Session) -> Result<Option<Self>, StepError> {
        if session.bundle.terragrunt.is_none() {
            return Ok(None);
        }
        let path = session.layout.repo.join(FILE_NAME);
        let is_archived = session.plan()?.working_directory_sha256.is_some();
        let bytes = read_left_by_child(&path, FILE_BYTES_MAX).ok().flatten().filter(|_| is_archived);
        let record = bytes.and_then(|bytes| serde_json::from_slice::<Self>(&bytes).ok());
        // A provider could have left a link in place of the directory.
        let is_real =
            |record: &Self| record.directory.canonicalize().is_ok_and(|real| real == record.directory);
        let record = record.filter(|record| !record.uses_mocks && is_real(record)).ok_or_else(|| {
            StepError::Permanent("the plan has no directory that Terragrunt prepared; start a new run".into())
        })?;
        std::fs::remove_file(&path)
            .map_err(StepError::machine("failed to restore what Terragrunt prepared"))?;
        session.secrets.add_many(&record.secrets);
        session.ignored_files.restore_copies(session, &record.copies)?;
        assume(session, record.role.as_ref()).await?;
        Ok(Some(record))
    }
}

/// From now on, the run's AWS credentials are a session of the role.
pub(super) async fn assume(session: &Session, role: Option<&Role>) -> Result<(), StepError> {
    match role {
        Some(role) => Box::pin(session.cloud.assume(session, role)).await,
        None => Ok(()),
    }
}
