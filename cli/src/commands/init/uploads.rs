//! Offers what only the checkout has: local states, ignored files and backend settings.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use plumbline_core::formats::configurations::{
    Module, is_automatic_var_file, is_configuration_file, is_var_file,
};
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::states::locations::can_keep;
use plumbline_core::formats::variables::ignored_files::{IgnoredFile, locate};
use serde_json::{Value, json};

use super::ignored_files::Untracked;
use super::questions::Questions;
use super::source::Source;
use super::stacks::{Omission, Stack};
use super::{InitArgs, local_states};
use crate::api::routes;
use crate::app::App;
use crate::commands::tfstates::find_current;
use crate::commands::workspaces::files::{self, StoredFile};
use crate::commands::workspaces::import::text;

const LOCK_FILE: &str = ".terraform.lock.hcl";

/// What the checkout has and the stack's workspace lacks.
#[derive(Default)]
pub(super) struct Uploads {
    root: PathBuf,
    /// An absolute path.
    pub(super) tfstate: Option<PathBuf>,
    /// Each with whether the workspace has other content at its path.
    pub(super) files: Vec<(IgnoredFile, bool)>,
    /// The workspace's own variables that would override a value in an ignored file, as IDs by key.
    pub(super) replaced: BTreeMap<String, String>,
    pub(super) backend_config: Vec<String>,
    /// The type of the stack's backend, if an ignored file has its block.
    pub(super) backend: Option<String>,
    warnings: Vec<String>,
}

impl Uploads {
    /// A path from the repository root.
    pub(super) fn shown(&self, file: &Path) -> String {
        PathBuf::from_iter(file.strip_prefix(&self.root).unwrap_or(file).components()).display().to_string()
    }

    /// The AWS profile that only the checkout names.
    pub(super) fn profile(&self) -> Option<String> {
        let of_backend = self.backend_config.iter().find_map(|setting| setting.strip_prefix("profile="));
        let variable = ["aws_profile", "profile"].iter().find_map(|key| self.value(key));
        of_backend.map(str::to_owned).or(variable.filter(|value| !value.is_empty()))
    }

    /// What a var file assigns to a variable.
    pub(super) fn value(&self, key: &str) -> Option<String> {
        let values =
            self.files.iter().filter(|(file, _)| file.is_var_file()).flat_map(|(file, _)| file.values());
        values.rev().find(|one| one.key == key).map(|one| one.value)
    }

    fn describe(&self, stack: &Stack) -> Vec<String> {
        let files = self.files.iter().map(|(file, is_changed)| {
            let is_loaded =
                is_automatic_var_file(&file.path) || stack.var_files().any(|own| own == file.path);
            let remark = match (
                is_changed,
                file.is_var_file() && !is_loaded && stack.candidate["wrapper"].is_null(),
            ) {
                (true, _) => " (changed)",
                (false, true) => " (passed with -var-file)",
                (false, false) => "",
            };
            locate(&stack.path, &file.path).unwrap_or_default() + remark
        });
        let backend = Some(self.backend_config.join(" ")).filter(|settings| !settings.is_empty());
        let files = self.tfstate.iter().map(|file| self.shown(file)).chain(files);
        files.chain(backend.map(|settings| format!("backend settings ({settings})"))).collect()
    }
}

/// Reads the checkout. Sends nothing of it.
pub(super) async fn find(app: &App, source: &Source, stacks: &mut [Stack]) -> anyhow::Result<()> {
    let Some(root) = source.root() else { return Ok(()) };
    let untracked =
        Untracked::list(root, stacks.iter().any(|stack| !stack.candidate["wrapper"].is_null())).await?;
    let is_here = |path: &str| root.join(path).starts_with(root.join(source.directory()));
    let mut unused = BTreeSet::from_iter(untracked.paths.iter().map(String::as_str));
    unused.retain(|path| is_var_file(path) && is_here(path));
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
        // The state check cannot list the Terraform workspaces of a backend that only the checkout completes.
        if let Some(name) = local_states::selected_workspace(root, stack)
            && (stack.candidate["backend"].is_null() || !found.backend_config.is_empty())
            && (is_alone && !stack.is_imported() && stack.terraform_workspace().is_none())
        {
            found.warnings.push(format!(
                "{} gets the Terraform workspace {name}, which your checkout has selected. Others are not imported.",
                stack.name
            ));
            stack.candidate["terraform_workspace"] = json!(name);
        }
        if let Some(used) =
            local_states::other_backend(root, stack).filter(|_| is_alone && !stack.is_imported())
        {
            found.warnings.push(format!(
                "{0} would use {1}, but your checkout was initialized with {used}. If that is its state, set its bucket \
                 and key: plumb workspace update {0} --backend-config NAME=VALUE",
                stack.name,
                text(&stack.candidate["state_check"], "location")
            ));
            stack.candidate["unmatched_state"] = json!(used);
        }
        if locate(&stack.path, LOCK_FILE).is_some_and(|path| untracked.paths.contains(&path)) {
            found.warnings.push(format!(
                "The {LOCK_FILE} of {} is not in Git, so runs can select other provider versions than yours. Commit it.",
                stack.name
            ));
        }
        for path in untracked.read_by(stack, is_alone) {
            unused.remove(path);
            match untracked.load(stack, path) {
                Ok(file) => found.files.extend(file.map(|file| (file, false))),
                Err(warning) => found.warnings.push(warning),
            }
        }
        let backends = found.files.iter().filter(|_| stack.candidate["backend"].is_null());
        found.backend = backends.filter_map(|(file, _)| declared_backend(file)).next_back();
        match &stack.workspace_id {
            Some(id) => remove_stored(app, id, stack, &mut found).await?,
            None => found.warnings.extend(exported_variables(root, stack)),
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
            stack.uploads.warnings.push(format!(
                "{file} is not in Git. If a stack needs it: plumb workspace file set NAME {file}"
            ));
        }
    }
    Ok(())
}

fn declared_backend(file: &IgnoredFile) -> Option<String> {
    let is_code = is_configuration_file(&file.path) && !file.path.contains('/');
    let backend =
        is_code.then(|| Module::parse([(file.path.as_str(), file.content.as_slice())]).backend)??;
    Some(backend.kind).filter(|kind| can_keep(kind))
}

/// A warning of the optional variables that the user's shell sets. The required ones are asked for.
fn exported_variables(root: &Path, stack: &Stack) -> Option<String> {
    let mut names =
        Module::read_as(&text(&stack.candidate, "tool"), &root.join(&stack.path), root).ok()?.variables;
    names.retain(|name| {
        std::env::var_os(format!("TF_VAR_{name}")).is_some()
            && !stack.needs().any(|need| need["input"]["name"] == *name)
    });
    let (list, name) =
        (Vec::from_iter(names.iter().map(|name| format!("TF_VAR_{name}"))).join(", "), names.first()?);
    Some(format!(
        "Your shell sets {list}, which the runs of {0} do not get. To store one: plumb var set {name} VALUE --workspace {0}",
        stack.name
    ))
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
            stack.uploads.backend = None;
        }
        let items = stack.uploads.describe(stack);
        if stack.is_answerable() && !items.is_empty() {
            list += &format!("\n  {}: {}", stack.name, items.join(", "));
        }
    }
    let subject = format!(
        "Runs need these files from your checkout:{list}\nThey are stored encrypted. Runs get the files at their paths, \
         and redact their values, unless you name a key with `plumb workspace file set --public`. Stacks that read a state get its outputs."
    );
    let is_agreed = list.is_empty()
        || questions.consent(&subject, "Upload them?", ("--upload-files", args.upload_files))?;
    for stack in stacks.iter_mut().filter(|stack| stack.is_answerable()) {
        if !is_agreed {
            let withheld = std::mem::take(&mut stack.uploads);
            // Its workspace would have an empty state, although the stack is deployed.
            let lacks_state =
                withheld.tfstate.is_some() || (withheld.backend.is_some() && !stack.is_imported());
            stack.omission = lacks_state.then_some(Omission::StateWithheld);
        } else if stack.uploads.tfstate.is_some() && !stack.is_imported() {
            stack.candidate["state_mode"] = json!("managed");
        } else if stack.uploads.backend.is_some() && !stack.is_imported() {
            stack.settings.insert("state_mode".into(), json!("external"));
        }
    }
    ask_to_replace(args, questions, stacks)
}

/// Workspace variables override the values of every file.
fn ask_to_replace(args: &InitArgs, questions: &Questions, stacks: &mut [Stack]) -> anyhow::Result<()> {
    let list =
        String::from_iter(stacks.iter().filter(|stack| !stack.uploads.replaced.is_empty()).map(|stack| {
            format!(
                "\n  {}: {}",
                stack.name,
                Vec::from_iter(stack.uploads.replaced.keys().cloned()).join(", ")
            )
        }));
    let subject = format!("These workspace variables override the values in those files:{list}");
    let flag = ("--upload-files --replace-variables", args.replace_variables);
    if !list.is_empty() && !questions.consent(&subject, "Remove the variables?", flag)? {
        stacks.iter_mut().for_each(|stack| stack.uploads.replaced.clear());
    }
    Ok(())
}

/// A repeated `plumb init` overwrites no state, and offers only the files that differ from the stored ones.
async fn remove_stored(app: &App, id: &str, stack: &Stack, found: &mut Uploads) -> anyhow::Result<()> {
    let (name, directory) = (&stack.name, found.root.join(&stack.path));
    if let Some(file) = found.tfstate.clone()
        && let Some(stored) = find_current(app, id).await?
    {
        found.tfstate = None;
        let file = local_states::is_ahead(&file, &stored).then(|| found.shown(&file));
        found.warnings.extend(file.map(|file| {
            format!("{file} is newer than the state of {name}, and is not uploaded. To replace that state: plumb state push {name} {file}")
        }));
    }
    // A checkout in which Terraform never ran is expected to lack the stored files.
    let is_in_use = directory.join(".terraform").exists();
    if found.files.is_empty() && !is_in_use {
        return Ok(());
    }
    let stored = files::list(app, id).await?;
    for StoredFile { path, .. } in
        stored.iter().filter(|file| is_in_use && !directory.join(&file.path).exists())
    {
        found.warnings.push(format!(
            "The runs of {name} get {path}, which your checkout lacks. To remove it: plumb workspace file delete {name} {path}"
        ));
    }
    let variables: Vec<Value> = app.client.call(routes::LIST_WORKSPACE_VARIABLES, [id]).all().await?;
    let replaced = variables
        .iter()
        .filter(|one| one["category"] == "terraform" && found.value(&text(one, "key")).is_some());
    found.replaced = replaced.map(|one| (text(one, "key"), text(one, "id"))).collect();
    found.files.retain_mut(|(file, is_changed)| {
        let Some(stored) = stored.iter().find(|stored| stored.path == file.path) else { return true };
        // Without a digest, the user may not replace the file.
        *is_changed = stored
            .sha256
            .as_ref()
            .is_some_and(|digest| *digest != Sha256Digest::of(&file.content).to_string());
        let modified = directory.join(&file.path).metadata().and_then(|found| found.modified());
        // Otherwise an old checkout would undo another user's rotation.
        if *is_changed && modified.is_ok_and(|at| at < std::time::SystemTime::from(stored.updated_at)) {
            found.warnings.push(format!(
                "Your {0} is older than the one that {name} stores, and is not uploaded. To replace that: plumb workspace file \
                 set {name} {1}",
                file.path,
                locate(&stack.path, &file.path).unwrap_or_default()
            ));
            return false;
        }
        *is_changed
    });
    Ok(())
}
