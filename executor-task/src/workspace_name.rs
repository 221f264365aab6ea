//! Gives `terraform.workspace` its value where Plumbline stores the state: the HTTP backend has only `default`.
//!
//! The root module is changed only while the tool loads it ([`crate::overlay`]). Called modules are loaded later, so their
//! files stay changed.
//!
//! A local backend would allow any name, but would bypass locks and intermediate writes. An S3 or Consul API would add a
//! protocol whose environment variables also configure providers.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use plumbline_formats::actions::Action;
use plumbline_formats::configurations::{read_files, set_workspace_name};
use plumbline_formats::notices::{DEFAULT_WORKSPACE_NAME, Notice};
use plumbline_formats::text_files::decode_lossy;

use crate::error::StepError;
use crate::files::read_left_by_child;
use crate::logs::Log;
use crate::session::Session;
use crate::terraform::Terraform;
use crate::{checkout_changes, external, links, modules};

const FILE_BYTES_MAX: u64 = 16 << 20;
/// Where a plan file stores the files of the root module, as the tool parsed them.
const PLANNED_ROOT_MODULE: &str = "tfconfig/m-/";

/// The content of a file that refers to the workspace name.
pub(crate) struct Substituted {
    pub(crate) before: Vec<u8>,
    pub(crate) after: String,
}

/// The name that the tool cannot select itself.
pub(crate) fn to_substitute(session: &Session) -> Option<&str> {
    let name = session.bundle.terraform.workspace_name.as_deref();
    name.filter(|name| *name != "default" && external::workspace(session).is_none())
}

/// The real paths of a module's configuration files.
pub(crate) fn files(tool: &str, directory: &Path, root: &Path) -> Result<BTreeSet<PathBuf>, StepError> {
    let mut paths = BTreeSet::new();
    for (name, _) in contents(tool, directory, root)? {
        paths.extend(links::resolve(&directory.join(name), root)?.filter(|path| path.is_file()));
    }
    Ok(paths)
}

/// `None` if the file does not refer to the name.
pub(crate) fn substitute(path: &Path, name: &str, root: &Path) -> Result<Option<Substituted>, StepError> {
    let before = read_left_by_child(path, FILE_BYTES_MAX).map_err(failed())?.unwrap_or_default();
    let file = links::shown(path, root);
    let after = set_workspace_name(&file, &decode_lossy(&before), name)
        .map_err(|why| StepError::Permanent(format!("terraform.workspace cannot be set in {file}: {why}")))?;
    Ok(after.map(|after| Substituted { before, after }))
}

/// Sets the name in the called modules, or warns that the configuration uses a name and the workspace has none.
pub(crate) fn set(
    session: &Session,
    terraform: &Terraform<'_>,
    directories: &BTreeSet<PathBuf>,
    log: &Log,
) -> Result<(), StepError> {
    let (root, tool) = (&session.layout.repo, terraform.tool_name());
    let mut users = Vec::new();
    for directory in directories {
        users.extend(modules::read(tool, directory, root)?.uses_workspace_name.then_some(directory));
    }
    if !users.is_empty()
        && session.bundle.terraform.workspace_name.is_none()
        && terraform.selected_workspace().is_none()
    {
        let summary = "the configuration uses terraform.workspace, which is \"default\" in this run";
        let action = Action::setting("terraform-workspace", "NAME");
        log.warning(
            Notice::warning(DEFAULT_WORKSPACE_NAME, summary)
                .resolved_by("An admin can set the name.", action),
        );
    }
    let Some(name) = to_substitute(session).filter(|_| !users.is_empty()) else { return Ok(()) };
    // Several modules may link to one file.
    let (mut all, mut lasting) = (BTreeSet::new(), BTreeSet::new());
    for directory in users {
        let files = files(tool, directory, root)?;
        // Only the state proxy tells when the tool has loaded the root module.
        if directory != terraform.directory()
            || session.bundle.external.is_some()
            || may_encrypt_plan(session, terraform)?
        {
            lasting.extend(files.iter().cloned());
        }
        all.extend(files);
    }
    for path in all {
        if let Some(text) = substitute(&path, name, root)?.filter(|_| lasting.contains(&path)) {
            std::fs::write(&path, text.after).map_err(failed())?;
            checkout_changes::record(&path);
        }
    }
    log.line(&format!("terraform.workspace is {name:?}"));
    Ok(())
}

/// Fails if the plan was made from the restored root module. That the tool parses a file only once is not documented.
pub(crate) fn check_plan(session: &Session, terraform: &Terraform<'_>, plan: &Path) -> Result<(), StepError> {
    let Some(name) = to_substitute(session) else { return Ok(()) };
    let module = modules::read(terraform.tool_name(), terraform.directory(), &session.layout.repo)?;
    if !module.uses_workspace_name || may_encrypt_plan(session, terraform)? {
        return Ok(());
    }
    let cause = match File::open(plan).and_then(|plan| has_name(plan, name)) {
        Ok(true) => return Ok(()),
        Ok(false) => "the plan does not have it".to_owned(),
        Err(error) => format!("the plan file cannot be read: {error}"),
    };
    Err(StepError::Permanent(format!(
        "terraform.workspace cannot be set with {} {} ({cause}); select another version with `plumb workspace update \
         WORKSPACE --tool-version VERSION`",
        terraform.name(),
        terraform.version()
    )))
}

/// Whether the plan has a root module, and the name in each of its files that refers to it.
fn has_name(plan: impl io::Read + io::Seek, name: &str) -> io::Result<bool> {
    let mut plan = zip::ZipArchive::new(plan)?;
    let files: Vec<String> = plan
        .file_names()
        .flatten()
        .filter(|file| file.starts_with(PLANNED_ROOT_MODULE))
        .map(String::from)
        .collect();
    let marker = format!("(true ? \"{name}\" : ");
    for file in &files {
        let mut bytes = Vec::new();
        plan.by_name(file)?.take(FILE_BYTES_MAX).read_to_end(&mut bytes)?;
        let text = decode_lossy(&bytes);
        // The JSON syntax escapes the quotes.
        if !text.replace('\\', "").contains(&marker) && set_workspace_name(file, &text, name) != Ok(None) {
            return Ok(false);
        }
    }
    Ok(!files.is_empty())
}

/// An encrypted plan cannot be checked, and its key may depend on the name, so its root module stays changed.
fn may_encrypt_plan(session: &Session, terraform: &Terraform<'_>) -> Result<bool, StepError> {
    if terraform.tool_name() != "tofu" {
        return Ok(false);
    }
    let files = contents("tofu", terraform.directory(), &session.layout.repo)?;
    Ok(session.bundle.environment_variables.iter().any(|variable| variable.key == "TF_ENCRYPTION")
        || files.iter().any(|(_, bytes)| String::from_utf8_lossy(bytes).contains("key_provider")))
}

fn contents(tool: &str, directory: &Path, root: &Path) -> Result<Vec<(String, Vec<u8>)>, StepError> {
    Ok(read_files(tool, directory, root).map_err(failed())?.0)
}

fn failed() -> impl FnOnce(io::Error) -> StepError {
    StepError::machine("terraform.workspace cannot be set")
}

#[cfg(test)]
mod tests {
    use std::io::{Cursor, Write as _};

    use super::*;

    #[test]
    fn a_plan_is_accepted_only_if_its_root_module_has_the_name() {
        let is_accepted = |file: &str, text: &str| {
            let mut plan = zip::ZipWriter::new(Cursor::new(Vec::new()));
            plan.start_file(file, zip::write::SimpleFileOptions::default()).unwrap();
            plan.write_all(text.as_bytes()).unwrap();
            has_name(plan.finish().unwrap(), "prod").unwrap()
        };
        for (file, original) in [
            ("tfconfig/m-/main.tf", "locals { name = terraform.workspace }\n"),
            ("tfconfig/m-/main.tf.json", r#"{"locals": {"name": "${terraform.workspace}"}}"#),
        ] {
            let named = |name| set_workspace_name(file, original, name).unwrap().unwrap();
            assert!(is_accepted(file, &named("prod")), "{file}");
            assert!(!is_accepted(file, &named("test")) && !is_accepted(file, original), "{file}");
            assert!(!is_accepted("elsewhere/main.tf", &named("prod")), "{file}");
        }
        assert!(is_accepted("tfconfig/m-/main.tf", "# terraform.workspace\n"));
    }
}
