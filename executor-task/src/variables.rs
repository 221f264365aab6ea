//! Hands a run's variables to terraform: in files that only the child may read and that are there while it runs.
//!
//! Files rather than the environment, because there terraform reads a text as an expression or not by the type of the
//! variable, and because files given by name win over every file of the repository. Texts are in a JSON file, where
//! nothing is interpreted; expressions in a native one, each between brackets that it was found not to close. Variables
//! that the root module does not declare are passed in the environment, where terraform ignores them: in a file it would
//! warn of each, including the shared ones.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicUsize, Ordering};

use plumbline_formats::notices::{Notice, UNUSED_VARIABLE};
use plumbline_formats::protocol::{Bundle, RunPhase, Variable};
use plumbline_formats::variables::{hcl, helm};

use crate::environment;
use crate::error::StepError;
use crate::logs::Log;
use crate::session::Session;

const TEXTS_NAME: &str = "variables.tfvars.json";
const EXPRESSIONS_NAME: &str = "variables.tfvars";

/// How one command gets the variables. The files are gone when this is.
pub(crate) struct Given {
    files: Vec<PathBuf>,
    /// The environment variables, and the Terraform variables that the root module does not declare.
    pub(crate) environment: Vec<(OsString, OsString)>,
}

impl Given {
    /// Writes the files for a command of the named tool in the given working directory.
    pub(crate) fn write(
        session: &Session,
        tool: &str,
        directory: &Path,
        log: &Log,
    ) -> Result<Self, StepError> {
        Self::prepare(session, tool, directory, Some(log))
    }

    /// [`Self::write`] for a command other than the plan, which gives the warnings.
    pub(crate) fn write_again(session: &Session, tool: &str, directory: &Path) -> Result<Self, StepError> {
        Self::prepare(session, tool, directory, None)
    }

    /// The values that are not secret, for a command that only loads the code. Such commands can run concurrently.
    pub(crate) fn write_public(session: &Session, tool: &str, directory: &Path) -> Result<Self, StepError> {
        static COUNT: AtomicUsize = AtomicUsize::new(0);
        let inputs = environment::inputs(&session.bundle).filter(|(_, one)| !one.is_secret);
        let environment = inputs.map(|(_, one)| (one.key.clone().into(), one.value.clone().into())).collect();
        let mut used = Vec::from_iter(session.bundle.variables.iter().filter(|one| !one.is_secret));
        if !used.is_empty()
            && let Some(names) = declared(session, tool, directory)
        {
            used.retain(|one| names.contains(&one.key));
        }
        Self::new(session, &format!("{}.", COUNT.fetch_add(1, Ordering::Relaxed)), used, environment)
    }

    fn prepare(
        session: &Session,
        tool: &str,
        directory: &Path,
        log: Option<&Log>,
    ) -> Result<Self, StepError> {
        let bundle = &session.bundle;
        let has_inputs = !bundle.variables.is_empty() || environment::inputs(bundle).next().is_some();
        let names = if has_inputs { declared(session, tool, directory) } else { None };
        let is_declared = |key: &str| names.as_ref().is_none_or(|names| names.contains(key));
        if let Some(log) = log.filter(|_| bundle.phase == RunPhase::Plan) {
            crate::encryption::warn_if_ignored(bundle, tool, log);
            warn_of_unused(bundle, is_declared, log);
        }
        let (used, unused): (Vec<&Variable>, Vec<&Variable>) =
            bundle.variables.iter().partition(|one| is_declared(&one.key));
        let environment = unused
            .into_iter()
            .map(|one| (format!("TF_VAR_{}", one.key).into(), one.value.clone().into()))
            .chain(environment::for_providers(bundle)?)
            .collect();
        Self::new(session, "", used, environment)
    }

    fn new(
        session: &Session,
        file_prefix: &str,
        used: Vec<&Variable>,
        environment: Vec<(OsString, OsString)>,
    ) -> Result<Self, StepError> {
        let mut given = Self { files: Vec::new(), environment };
        let (expressions, texts): (Vec<&Variable>, Vec<&Variable>) =
            used.into_iter().partition(|one| one.is_hcl);
        given.add(session, &format!("{file_prefix}{TEXTS_NAME}"), &texts, texts_file)?;
        given.add(session, &format!("{file_prefix}{EXPRESSIONS_NAME}"), &expressions, expressions_file)?;
        Ok(given)
    }

    /// The arguments that name the files.
    pub(crate) fn args(&self) -> Vec<String> {
        self.files.iter().map(|path| format!("-var-file={}", path.display())).collect()
    }

    fn add(
        &mut self,
        session: &Session,
        name: &str,
        variables: &[&Variable],
        content: impl Fn(&[&Variable]) -> Result<String, StepError>,
    ) -> Result<(), StepError> {
        if variables.is_empty() {
            return Ok(());
        }
        let path = session.layout.given.join(name);
        let failed = || StepError::machine("failed to write the variable files");
        std::fs::write(&path, content(variables)?).map_err(failed())?;
        // Remembered before it is opened to the child: whatever fails next, the file goes.
        self.files.push(path.clone());
        session.isolation.share(&path).map_err(failed())
    }
}

impl Drop for Given {
    fn drop(&mut self) {
        for path in &self.files {
            // The whole directory goes when the attempt ends.
            let _ = std::fs::remove_file(path);
        }
    }
}

/// One variable a line: terraform quotes whole lines of a file with a value that it refuses.
fn texts_file(variables: &[&Variable]) -> Result<String, StepError> {
    let quote = |text: &str| serde_json::Value::from(text).to_string();
    let lines: Vec<String> =
        variables.iter().map(|one| format!("{}: {}", quote(&one.key), quote(&one.value))).collect();
    Ok(format!("{{\n{}\n}}\n", lines.join(",\n")))
}

fn expressions_file(variables: &[&Variable]) -> Result<String, StepError> {
    let mut text = String::new();
    for one in variables {
        // The API has looked; what is written here must not depend on it.
        check_expression(one)?;
        let _ = writeln!(text, "{} = (\n{}\n)", one.key, one.value);
    }
    Ok(text)
}

/// Fails for an invalid HCL value of a declared variable, before a scanner reports it as a fault of the code.
pub(crate) fn check_expressions(bundle: &Bundle, declared: &BTreeSet<String>) -> Result<(), StepError> {
    bundle
        .variables
        .iter()
        .filter(|one| one.is_hcl && declared.contains(&one.key))
        .try_for_each(check_expression)
}

fn check_expression(Variable { key, value, .. }: &Variable) -> Result<(), StepError> {
    hcl::check(value).map_err(|reason| {
        StepError::Permanent(format!(
            "the variable {key} is not valid HCL: {reason}. Set its value again (`plumb var effective` shows where it is set)"
        ))
    })
}

/// The variables that the root module declares; `None` if a file cannot be read, which may declare any.
fn declared(session: &Session, tool: &str, directory: &Path) -> Option<BTreeSet<String>> {
    let module = crate::modules::read(tool, directory, &session.layout.repo).ok()?;
    module.unreadable.is_empty().then_some(module.variables)
}

/// Warns of variables of the run or its workspace that have no effect.
fn warn_of_unused(bundle: &Bundle, is_declared: impl Fn(&str) -> bool, log: &Log) {
    for Variable { key, .. } in
        bundle.variables.iter().filter(|one| one.warn_if_unused && !is_declared(&one.key))
    {
        let summary = format!("the variable {key} has no effect: the root module does not declare it");
        log.warning(Notice::warning(UNUSED_VARIABLE, summary).remedy(
            "Correct its name, declare it, or set it as an environment variable if a provider reads it",
        ));
    }
    for (name, Variable { key, .. }) in environment::inputs(bundle).filter(|(_, one)| one.warn_if_unused) {
        let reason = if !is_declared(name) {
            format!("the root module does not declare the variable {name}")
        } else if bundle.variables.iter().any(|one| one.key == name) {
            format!("the Terraform variable {name} is also set and takes precedence")
        } else {
            continue;
        };
        log.warning(Notice::warning(
            UNUSED_VARIABLE,
            format!("the environment variable {key} has no effect: {reason}"),
        ));
    }
}

/// Warns of variables that were set on a Helm workspace or its run, and are not Helm values.
pub(crate) fn warn_of_helm(bundle: &Bundle, log: &Log) {
    let all = bundle.variables.iter().chain(&bundle.environment_variables);
    let own = all.filter(|one| one.warn_if_unused).map(|one| one.key.as_str());
    let keys: Vec<&str> = own.filter(|key| !helm::is_value(key)).collect();
    if !keys.is_empty() {
        log.warning(Notice::warning(UNUSED_VARIABLE, format!(
            "Terraform and environment variables have no effect in a Helm workspace ({}): to set a chart value, use a key \
             such as helm:auth.password",
            keys.join(", ")
        )));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn variable(key: &str, value: &str) -> Variable {
        Variable {
            key: key.into(),
            value: value.into(),
            is_secret: false,
            is_hcl: false,
            warn_if_unused: false,
        }
    }

    #[test]
    fn each_text_is_one_line_of_the_file_and_survives_it() {
        let values = ["a\nb\r\n", "\"${x}\" %{y} \\", "\u{1}\u{7f}\u{2028}\u{feff}é", ""];
        let variables: Vec<Variable> =
            values.iter().enumerate().map(|(n, value)| variable(&format!("k{n}"), value)).collect();
        let text = texts_file(&variables.iter().collect::<Vec<_>>()).unwrap();
        assert_eq!(text.lines().count(), values.len() + 2, "{text}");
        let read: std::collections::BTreeMap<String, String> = serde_json::from_str(&text).unwrap();
        assert_eq!(read.into_values().collect::<Vec<_>>(), values);
    }

    #[test]
    fn an_expression_that_would_close_its_brackets_is_not_written() {
        let hostile = variable("a", "1)\nother = (2");
        assert!(expressions_file(&[&hostile]).is_err());
        assert_eq!(expressions_file(&[&variable("a", "[1]")]).unwrap(), "a = (\n[1]\n)\n");
    }
}
