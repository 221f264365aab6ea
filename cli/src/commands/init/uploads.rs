//! Offers what only the checkout has: local states, var files and backend settings.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use serde_json::{Value, json};

use super::questions::Questions;
use super::source::Source;
use super::stacks::{Omission, Stack};
use super::{InitArgs, local_states, var_files};
use crate::api::routes;
use crate::app::App;
use crate::checkout::git;
use crate::commands::tfstates::find_current;
use crate::commands::workspaces::import::rows;
use crate::failure::sentence;

const LOCK_FILE: &str = ".terraform.lock.hcl";

/// What the checkout has and the stack's workspace lacks. Paths are absolute.
#[derive(Default)]
pub(super) struct Uploads {
    root: PathBuf,
    pub(super) tfstate: Option<PathBuf>,
    pub(super) values: var_files::Values,
    pub(super) backend_config: Vec<String>,
    warnings: Vec<String>,
}

impl Uploads {
    /// A path from the repository root.
    pub(super) fn shown(&self, file: &Path) -> String {
        PathBuf::from_iter(file.strip_prefix(&self.root).unwrap_or(file).components()).display().to_string()
    }

    /// The AWS profile that only the checkout names.
    pub(super) fn profile(&self) -> Option<&str> {
        let of_backend = self.backend_config.iter().find_map(|setting| setting.strip_prefix("profile="));
        let variable = ["aws_profile", "profile"].iter().find_map(|key| self.values.get(*key));
        of_backend.or(variable
            .filter(|(_, one)| !one.is_hcl && !one.value.is_empty())
            .map(|(_, one)| one.value.as_str()))
    }

    fn describe(&self) -> Vec<String> {
        let var_files = BTreeSet::from_iter(self.values.values().map(|(file, _)| file));
        let files = self.tfstate.iter().chain(var_files).map(|file| self.shown(file));
        let backend = Some(self.backend_config.join(" ")).filter(|settings| !settings.is_empty());
        files.chain(backend.map(|settings| format!("backend settings ({settings})"))).collect()
    }
}

/// Reads the checkout. Sends nothing of it.
pub(super) async fn find(app: &App, source: &Source, stacks: &mut [Stack]) -> anyhow::Result<()> {
    let Some(root) = source.root() else { return Ok(()) };
    let mut untracked = list_untracked(root).await?;
    let lock_files =
        Vec::from_iter(untracked.extract_if(.., |file| file.extension() == Some("hcl".as_ref())));
    let mut unused =
        BTreeSet::from_iter(untracked.iter().filter(|file| file.starts_with(root.join(source.directory()))));
    let places = Vec::from_iter(
        stacks.iter().map(|stack| (stack.path.clone(), stack.terraform_workspace().map(str::to_owned))),
    );
    let mut claims = BTreeMap::<PathBuf, usize>::new();
    for (stack, place) in stacks.iter_mut().zip(&places).filter(|(stack, _)| stack.is_answerable()) {
        let mut found =
            Uploads { root: root.to_owned(), tfstate: local_states::find(root, stack), ..Uploads::default() };
        found.tfstate.iter().for_each(|file| *claims.entry(file.clone()).or_default() += 1);
        // The checkout records only the last `terraform init` of a directory.
        if stack.checked() != Some("confirmed") && places.iter().filter(|other| *other == place).count() == 1
        {
            found.backend_config = local_states::backend_config(root, stack);
        }
        let is_alone = places.iter().filter(|(path, _)| *path == stack.path).count() == 1;
        found
            .warnings
            .extend(local_states::other_backend(root, stack).filter(|_| is_alone && !stack.is_imported()));
        if lock_files.contains(&root.join(&stack.path).join(LOCK_FILE)) {
            found.warnings.push(format!(
                "The {LOCK_FILE} of {} is not in Git, so runs can select other provider versions than yours. Commit it.",
                stack.name
            ));
        }
        let files = var_files::of_stack(root, &untracked, stack, is_alone);
        unused.retain(|file| !files.contains(file));
        match var_files::values(&files, &untracked) {
            Ok(values) => found.values = values,
            Err(error) => found.warnings.push(format!(
                "The var files of {} are not offered: {}",
                stack.name,
                sentence(&error)
            )),
        }
        if let Some(id) = &stack.workspace_id {
            remove_stored(app, id, &mut found).await?;
        }
        stack.uploads = found;
    }
    for stack in stacks.iter_mut() {
        if stack.uploads.tfstate.as_ref().is_some_and(|file| claims[file] > 1) {
            stack.omission = Some(Omission::StateAmbiguous);
        }
        if !stack.is_answerable() || stack.is_imported() {
            continue;
        }
        for file in std::mem::take(&mut unused) {
            let file = stack.uploads.shown(file);
            stack.uploads.warnings.push(format!(
                "{file} is not in Git. If a stack needs it: plumb var import {file} --workspace NAME"
            ));
        }
    }
    Ok(())
}

/// Var files and lock files, including ignored ones.
async fn list_untracked(root: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let arguments = format!(
        "ls-files -z --others -x .terraform -x .terragrunt-cache -x .terragrunt-stack -- *.tfvars *.tfvars.json *{LOCK_FILE}"
    );
    let listed = git(root, &Vec::from_iter(arguments.split(' '))).await?;
    Ok(listed.split_terminator('\0').map(|path| root.join(path)).filter(|path| path.is_file()).collect())
}

/// Asks once for all stacks. Without consent, their uploads are cleared.
pub(super) fn ask(
    app: &App,
    args: &InitArgs,
    questions: &Questions,
    stacks: &mut [Stack],
) -> anyhow::Result<()> {
    let mut list = String::new();
    for stack in stacks.iter_mut() {
        app.screen.warn_all(stack.uploads.warnings.drain(..));
        if !args.uses_existing_states() {
            (stack.uploads.tfstate, stack.uploads.backend_config, stack.omission) = Default::default();
        }
        let items = stack.uploads.describe();
        if stack.is_answerable() && !items.is_empty() {
            list += &format!("\n  {}: {}", stack.name, items.join(", "));
        }
    }
    let subject = format!(
        "Runs need these files from your checkout:{list}\nStates can contain secrets; stacks that read a state get its \
         outputs. Members can read the variables, except sensitive ones and credentials."
    );
    let is_agreed = list.is_empty()
        || questions.consent(&subject, "Upload them?", ("--upload-files", args.upload_files))?;
    for stack in stacks.iter_mut().filter(|stack| stack.is_answerable()) {
        if !is_agreed && std::mem::take(&mut stack.uploads).tfstate.is_some() {
            stack.omission = Some(Omission::StateWithheld);
        } else if stack.uploads.tfstate.is_some() && !stack.is_imported() {
            stack.candidate["state_mode"] = json!("managed");
        }
    }
    Ok(())
}

/// A repeated `plumb init` overwrites neither a state nor a variable, of any scope.
async fn remove_stored(app: &App, id: &str, found: &mut Uploads) -> anyhow::Result<()> {
    if found.tfstate.is_some() && find_current(app, id).await?.is_some() {
        found.tfstate = None;
    }
    if !found.values.is_empty() {
        let stored: Value = app.client.call(routes::GET_EFFECTIVE_VARIABLES, [id]).send().await?.read()?;
        found.values.retain(|key, _| {
            rows(&stored, &["items"]).iter().all(|one| one["key"] != *key || one["category"] != "terraform")
        });
    }
    Ok(())
}
