//! Serves the current outputs of adopted workspaces to the `terraform_remote_state` readers of their old states.
//!
//! The outputs are files in the working directory, so a read that is deferred to the apply gets what the plan got. A reader
//! that is not served keeps reading the old state, and `upstreams` stops its run once that is outdated.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use plumbline_formats::configurations::{self, Redirect, redirect_readers, set_workspace_name};
use plumbline_formats::protocol::{AdoptedOutput, AdoptedOutputs, ReaderBackends};

use crate::error::StepError;
use crate::logs::Log;
use crate::session::Session;
use crate::terraform::Terraform;
use crate::{checkout_changes, links, modules, workspace_name};

/// Relative to the working directory.
const OUTPUTS_DIRECTORY: &str = ".terraform/adopted-outputs";
pub(crate) const OVERRIDE_NAME: &str = "zz_plumbline_readers_override.tf";

/// Call it after `init`, and after `redaction_set::add_shared`, which pins the versions that are served.
pub(crate) async fn serve(
    session: &Session,
    terraform: &Terraform<'_>,
    modules: &[PathBuf],
    log: &Log,
) -> Result<(), StepError> {
    let (root, tool) = (&session.layout.repo, terraform.tool_name());
    let (mut readers, mut backends) = (Vec::new(), BTreeSet::new());
    for directory in modules {
        let found = modules::read(tool, directory, root)?.remote_states;
        readers.extend((!found.is_empty()).then_some(directory));
        backends.extend(found.into_iter().map(|reader| reader.backend.kind));
    }
    if readers.is_empty() {
        return Ok(());
    }
    let request = ReaderBackends { backends: Vec::from_iter(backends) };
    let adopted: AdoptedOutputs = session.callback.post("adopted-outputs", &request).await?;
    if adopted.items.is_empty() {
        return Ok(());
    }
    let redirects = store(session, terraform.directory(), &adopted.items, log)?;
    for directory in readers {
        let (files, _) = configurations::read_files(tool, directory, root)
            .map_err(StepError::machine("failed to read a module"))?;
        if let Some(text) = redirect_readers(&files, &redirects) {
            add_override(session, &directory.join(OVERRIDE_NAME), text)?;
        }
    }
    Ok(())
}

/// Whether [`serve`] has served any outputs.
pub(crate) fn is_served(directory: &Path) -> bool {
    directory.join(OUTPUTS_DIRECTORY).exists()
}

fn add_override(session: &Session, path: &Path, mut text: String) -> Result<(), StepError> {
    // The file repeats the readers' arguments.
    if let Some(name) = workspace_name::to_substitute(session) {
        let named = set_workspace_name(OVERRIDE_NAME, &text, name).map_err(|why| {
            StepError::Permanent(format!(
                "terraform.workspace cannot be set in a terraform_remote_state block: {why}"
            ))
        })?;
        text = named.unwrap_or(text);
    }
    let written = File::create_new(path).and_then(|mut file| file.write_all(text.as_bytes()));
    written
        .and_then(|()| session.isolation.give(path))
        .map_err(StepError::machine("failed to redirect a terraform_remote_state block"))?;
    checkout_changes::record(path);
    Ok(())
}

/// Writes the files with the outputs.
fn store(
    session: &Session,
    directory: &Path,
    adopted: &[AdoptedOutput],
    log: &Log,
) -> Result<Vec<Redirect>, StepError> {
    let failed = || StepError::machine("failed to write the outputs of an adopted workspace");
    let (root, outputs) = (&session.layout.repo, directory.join(OUTPUTS_DIRECTORY));
    // The child could have left links: the parent must be in the checkout, and the directory new.
    links::resolve(&directory.join(".terraform"), root)?;
    std::fs::create_dir(&outputs).map_err(failed())?;
    let depth = directory.strip_prefix(root).map_or(0, |below| below.components().count());
    let repository_root = format!(".{}", "/..".repeat(depth));
    let mut redirects = Vec::new();
    for (index, AdoptedOutput { location, workspace, tfstate }) in adopted.iter().enumerate() {
        let path = format!("{OUTPUTS_DIRECTORY}/{index}.tfstate");
        std::fs::write(directory.join(&path), tfstate).map_err(failed())?;
        redirects.extend(Redirect::new(location, &path, &repository_root));
        log.line(&format!("Serving the current outputs of workspace {workspace} in place of {location}"));
    }
    session.isolation.give(&outputs).map_err(failed())?;
    Ok(redirects)
}
