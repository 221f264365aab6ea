//! Reads the values of the workspace's Atlantis workflow from the run's own commit.
//!
//! A stored copy would miss a direct push, so the workspace stores only its project and that project's workflow. The stored
//! workflow is used once the project has left `atlantis.yaml`.

use std::collections::{BTreeMap, BTreeSet};

use plumbline_formats::atlantis::{Config, FILES, Inputs, Values};
use plumbline_formats::configurations::assigned_names;
use plumbline_formats::protocol::Variable;

use crate::error::StepError;
use crate::files::read_left_by_child;
use crate::links;
use crate::logs::Log;
use crate::session::Session;

const FILE_BYTES_MAX: u64 = 4 << 20;

/// Terraform variables, and environment variables.
#[derive(Default)]
pub(crate) struct WorkflowValues {
    /// They override the var files.
    pub(crate) variables: Vec<Variable>,
    pub(crate) environment: Vec<Variable>,
    /// The variables that the workflow computes.
    pub(crate) computed: BTreeSet<String>,
    /// The variables of a workflow that the commit no longer has.
    pub(crate) lost: BTreeSet<String>,
    /// Relative to the working directory.
    pub(crate) var_files: Vec<String>,
}

impl WorkflowValues {
    pub(crate) fn load(session: &Session, log: &Log) -> Result<Self, StepError> {
        let Some(link) = &session.bundle.atlantis_project else { return Ok(Self::default()) };
        let (root, directory) = (&session.layout.repo, &session.bundle.source.working_dir);
        let read = |path: &str| {
            let real = links::resolve(&root.join(path), root).transpose()?;
            let unreadable = |error| StepError::Permanent(format!("{path} cannot be read: {error}"));
            real.and_then(|real| read_left_by_child(&real, FILE_BYTES_MAX).map_err(unreadable)).transpose()
        };
        let file = FILES.iter().find_map(|name| read(name));
        let without = || Self { lost: link.variables.clone(), ..Self::default() };
        // The parser's message can quote the file.
        let config = match file.map(|bytes| bytes.ok().and_then(|bytes| Config::parse(&bytes).ok())) {
            Some(Some(config)) => config,
            None if session.bundle.upload.is_none() => return Ok(without()),
            found => {
                let Some(workflow) = &link.workflow else { return Ok(Self::default()) };
                let fault = if found.is_some() { "is invalid or unreadable" } else { "is not in the upload" };
                return Err(StepError::Permanent(format!(
                    "the workspace gets values from the workflow {workflow}, but atlantis.yaml {fault}"
                )));
            }
        };
        let exists = |file: &str| root.join(directory).join(file).exists();
        let Some((_, Inputs { values, var_files, .. })) = config.inputs_of(link, directory, exists) else {
            return Ok(without());
        };
        let Values { mut variables, environment, computed } = values;
        let mut assigned = BTreeMap::new();
        for file in BTreeSet::from_iter(variables.values().flat_map(|(_, later)| later).cloned()) {
            let bytes = read(&format!("{directory}/{file}")).transpose()?;
            assigned.insert(file.clone(), assigned_names(&file, &bytes.unwrap_or_default()));
        }
        variables.retain(|name, (_, later)| !later.iter().any(|file| assigned[file].contains(name)));
        let names = Vec::from_iter(variables.keys().chain(environment.keys()).map(String::as_str));
        if !names.is_empty() {
            log.line(&format!("Using values from the Atlantis workflow: {}", names.join(", ")));
        }
        Ok(Self {
            variables: variables.into_iter().map(|(name, (value, _))| variable((name, value))).collect(),
            environment: environment.into_iter().map(variable).collect(),
            computed,
            lost: BTreeSet::new(),
            var_files,
        })
    }
}

/// Terraform reads the text by the variable's type. The scan has to guess.
fn variable((key, value): (String, String)) -> Variable {
    let is_hcl = value.trim_start().starts_with(['[', '{']);
    Variable { key, value, is_secret: false, is_hcl, warn_if_unused: false }
}
