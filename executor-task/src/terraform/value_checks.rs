//! Warns where a plan does not use the value that the repository gives a variable.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use plumbline_formats::notices::{HIDDEN_VALUE, IGNORED_SETTING, Notice};
use plumbline_formats::text::abridge;
use plumbline_formats::variables::environment::INPUT_PREFIX;
use plumbline_formats::variables::imports;

use super::Terraform;
use crate::error::StepError;
use crate::files::read_left_by_child;
use crate::links;
use crate::logs::Log;
use crate::session::Session;

/// Variables that a notice names.
const NAMES_MAX: usize = 8;

/// By variable, the name of the last file that assigns it, and the value.
type Assigned = BTreeMap<String, (String, String)>;

impl Terraform<'_> {
    pub(crate) fn check_values(&self, log: &Log) -> Result<(), StepError> {
        let Session { bundle, layout, .. } = self.session;
        let unnamed = self.unnamed_var_files();
        if bundle.variables.is_empty() && unnamed.is_empty() && bundle.atlantis_project.is_none() {
            return Ok(());
        }
        let declared = crate::modules::read(self.tool_name(), &self.directory, &layout.repo)?.variables;
        let loaded = [Self::automatic_var_files(&self.directory), self.configured_var_files()].concat();
        let (mut assigned, passed) =
            (self.assigned(&loaded, &declared)?, self.assigned(&unnamed, &declared)?);

        let hidden = passed.iter().filter_map(|(key, (own, value))| {
            let (file, _) = assigned.get(key).filter(|(_, other)| other != value)?;
            Some(format!("{key} in {file} (by {own})"))
        });
        let remedy = "Remove the stored file, or the overridden line";
        warn(log, HIDDEN_VALUE, "Stored var files override other values", hidden, remedy);

        assigned.extend(passed);
        let stored = bundle.variables.iter().filter(|one| !bundle.run_variables.contains(&one.key));
        let hidden = stored.filter_map(|one| {
            let (file, value) = assigned.get(&one.key)?;
            let literal = imports::read_literal(&one.key, &one.value).filter(|_| one.is_hcl);
            (value != literal.as_ref().map_or(&one.value, |literal| &literal.value))
                .then(|| format!("{} in {file}", one.key))
        });
        let remedy = "Remove the variable, or the line in the file";
        warn(log, HIDDEN_VALUE, "Stored variables override other values", hidden, remedy);

        self.check_workflow(log, &declared, &assigned, &loaded);
        Ok(())
    }

    fn check_workflow(
        &self,
        log: &Log,
        declared: &BTreeSet<String>,
        assigned: &Assigned,
        loaded: &[PathBuf],
    ) {
        let (bundle, workflow) = (&self.session.bundle, &self.workflow);
        let exported =
            bundle.environment_variables.iter().filter_map(|one| one.key.strip_prefix(INPUT_PREFIX));
        let stored = BTreeSet::from_iter(exported.chain(bundle.variables.iter().map(|one| one.key.as_str())));
        let lost = workflow.lost.iter().filter(|name| !assigned.contains_key(*name));
        let lacking = lost.chain(&workflow.computed).filter(|name| declared.contains(*name));
        let lacking = lacking.filter(|name| !stored.contains(name.as_str())).cloned();
        let summary = "The Atlantis workflow is gone, or computes its values, so the plan lacks those of";
        warn(log, IGNORED_SETTING, summary, lacking, "Set them with `plumb var set`");

        let real = BTreeSet::from_iter(loaded.iter().filter_map(|file| file.canonicalize().ok()));
        let is_unused =
            |file: &&String| self.directory.join(file).canonicalize().is_ok_and(|file| !real.contains(&file));
        let unused = workflow.var_files.iter().filter(|_| self.record.is_none()).filter(is_unused).cloned();
        let summary = "The plan does not use these var files of the Atlantis project";
        warn(
            log,
            IGNORED_SETTING,
            summary,
            unused,
            "Set them with `plumb workspace update WORKSPACE --var-file`",
        );
    }

    fn assigned(&self, files: &[PathBuf], declared: &BTreeSet<String>) -> Result<Assigned, StepError> {
        let mut assigned = Assigned::new();
        for path in files {
            let Some(real) = links::resolve(path, &self.session.layout.repo)? else { continue };
            // Terraform reports a file that cannot be read.
            let bytes = read_left_by_child(&real, imports::FILE_BYTES_MAX as u64).ok().flatten();
            let name = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
            let read = bytes.and_then(|bytes| imports::read(&bytes, Some(&name), None).ok());
            let all = read.into_iter().flat_map(|(_, all)| all).filter(|one| declared.contains(&one.key));
            assigned.extend(all.map(|one| (one.key, (name.clone(), one.value))));
        }
        Ok(assigned)
    }
}

fn warn(log: &Log, code: &str, summary: &str, names: impl Iterator<Item = String>, remedy: &str) {
    let names = Vec::from_iter(names);
    if !names.is_empty() {
        log.warning(
            Notice::warning(code, format!("{summary}: {}", abridge(&names, NAMES_MAX))).remedy(remedy),
        );
    }
}
