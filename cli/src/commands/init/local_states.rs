//! The state files in the checkout, and the backend settings that `terraform init` recorded there.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use plumbline_core::formats::configurations::{Module, parse_literals};
use plumbline_core::formats::protocol::state_checks::DEFAULT_WORKSPACE;
use plumbline_core::formats::states::locations::{BackendLocation, can_keep, is_public_setting};
use plumbline_core::targets::discovery::environment_named;
use serde_json::{Value, json};

use super::stacks::Stack;
use super::var_files::is_named_after;
use crate::api::views::StateVersion;
use crate::commands::workspaces::import::text;

const FILE: &str = "terraform.tfstate";
/// Directory levels of a Terragrunt cache: two digests, and the module's path in its source.
const CACHE_DEPTH_MAX: usize = 8;

/// The local state of the stack's Terraform workspace.
pub(super) fn find(root: &Path, stack: &Stack) -> Option<PathBuf> {
    all(root, stack).remove(stack.terraform_workspace().unwrap_or(DEFAULT_WORKSPACE))
}

/// Gives each local Terraform workspace to the stack whose var file is named after it, or to a new stack.
pub(super) fn add_workspaces(root: &Path, stacks: &mut Vec<Stack>) {
    for path in BTreeSet::from_iter(stacks.iter().map(|stack| stack.path.clone())) {
        let mut here = Vec::from_iter(stacks.extract_if(.., |stack| stack.path == path));
        let (states, base) = (all(root, &here[0]), Stack::new(&here[0].candidate));
        let shares_files = here.iter().all(|stack| stack.var_files().eq(base.var_files()));
        let is_open = |stack: &Stack| {
            !stack.is_imported() && stack.terraform_workspace().is_none_or(|own| !states.contains_key(own))
        };
        let mut unmatched = None;
        for name in states.keys() {
            if here.iter().any(|stack| stack.terraform_workspace().unwrap_or(DEFAULT_WORKSPACE) == name) {
                continue;
            }
            // The checkout disproves the guess that the only var file has a Terraform workspace of its own.
            let is_only = here.len() == 1 && states.len() == 1 && name == DEFAULT_WORKSPACE;
            let is_named = |stack: &Stack| {
                stack.var_files().any(|file| is_named_after(file, name))
                    || (is_only && stack.candidate["atlantis_project"].is_null())
            };
            let mut named = Vec::from_iter(here.iter_mut().filter(|stack| is_open(stack) && is_named(stack)));
            match &mut named[..] {
                [only] => only.candidate["terraform_workspace"] = json!(name),
                _ => {
                    unmatched = states[name]
                        .strip_prefix(root)
                        .ok()
                        .filter(|_| !shares_files || base.var_files().next().is_some());
                    here.push(in_workspace(&base, name, shares_files));
                }
            }
        }
        // The stacks of its Terraform workspaces replace a directory's own.
        if shares_files && !states.is_empty() {
            here.retain(|stack| {
                stack.is_imported() || stack.terraform_workspace().is_some() || find(root, stack).is_some()
            });
        }
        let stray = stray_state(root, &here);
        for stack in here.iter_mut().filter(|stack| find(root, stack).is_none()) {
            if let Some(file) = unmatched.or(stray.as_deref()) {
                stack.candidate["unmatched_state"] = json!(PathBuf::from_iter(file.components()));
            }
        }
        stacks.append(&mut here);
    }
}

/// A state in the directory of these stacks that none of them uses, as after `terraform apply -state=FILE`.
fn stray_state(root: &Path, stacks: &[Stack]) -> Option<PathBuf> {
    let used = Vec::from_iter(stacks.iter().flat_map(|stack| all(root, stack).into_values()));
    let entries =
        std::fs::read_dir(root.join(&stacks.first()?.path)).ok()?.flatten().map(|entry| entry.path());
    let states = entries.filter(|file| file.extension().is_some_and(|ending| ending == "tfstate"));
    let stray = states.filter(|file| !used.contains(file) && has_content(file)).min()?;
    Some(stray.strip_prefix(root).ok()?.to_owned())
}

/// The Terraform workspace that the checkout has selected in a remote backend, unless it is the default.
pub(super) fn selected_workspace(root: &Path, stack: &Stack) -> Option<String> {
    let directory = root.join(&stack.path);
    let name = std::fs::read_to_string(directory.join(".terraform/environment")).ok()?;
    let is_remote = initialized_backend(&directory)["type"].as_str().is_some_and(can_keep);
    Some(name.trim().to_owned()).filter(|name| is_remote && !name.is_empty() && name != DEFAULT_WORKSPACE)
}

/// Whether the file is a later version of the stored state.
pub(super) fn is_ahead(file: &Path, stored: &StateVersion) -> bool {
    read_json(file).is_some_and(|state| {
        state["lineage"] == stored.lineage && state["serial"].as_i64() > Some(stored.serial)
    })
}

/// The `-backend-config` values with which the user completed a partial backend block, without credentials.
pub(super) fn backend_config(root: &Path, stack: &Stack) -> Vec<String> {
    let (backend, kind) =
        (initialized_backend(&root.join(&stack.path)), text(&stack.candidate["backend"], "kind"));
    if backend["type"] != kind || !can_keep(&kind) || stack.needed_state().is_none_or(|state| state.can_keep)
    {
        return Vec::new();
    }
    let setting = |(name, value): (&String, &Value)| {
        let value = if *value == true { "true" } else { value.as_str()? };
        (!value.is_empty() && is_public_setting(name, value)).then(|| format!("{name}={value}"))
    };
    backend["config"].as_object().into_iter().flatten().filter_map(setting).collect()
}

/// The state that the last `terraform init` used, if it is in another bucket or at another key than the stack's.
pub(super) fn other_backend(root: &Path, stack: &Stack) -> Option<String> {
    let (backend, location) =
        (initialized_backend(&root.join(&stack.path)), stack.candidate["state_check"]["location"].as_str()?);
    let workspace = stack.terraform_workspace();
    let used = BackendLocation::new(backend["type"].as_str()?, backend["config"].as_object()?, workspace);
    used.url().filter(|used| used != location)
}

fn in_workspace(base: &Stack, workspace: &str, shares_files: bool) -> Stack {
    let is_label = |word: &str| {
        Some(word) == base.terraform_workspace() || base.var_files().any(|file| is_named_after(file, word))
    };
    let stem = base
        .name
        .rsplit_once('-')
        .filter(|(_, last)| is_label(last))
        .map_or(base.name.as_str(), |(stem, _)| stem);
    let mut candidate = base.candidate.clone();
    candidate["name"] =
        json!(format!("{stem}-{}", workspace.replace(|c: char| !c.is_ascii_alphanumeric(), "-")));
    (candidate["terraform_workspace"], candidate["already_imported"]) = (json!(workspace), json!(false));
    candidate["workspace_id"] = Value::Null;
    candidate["environment"] = json!(environment_named(workspace));
    candidate["environment_guessed"] = json!(candidate["environment"].is_null());
    let is_shared = |file: &&str| shares_files && environment_named(file).is_none();
    candidate["var_files"] = base.var_files().filter(is_shared).collect();
    Stack::new(&candidate)
}

/// The state files of the stack's directory, by Terraform workspace.
fn all(root: &Path, stack: &Stack) -> BTreeMap<String, PathBuf> {
    let Some((directory, settings)) = local_backend(root, stack) else { return BTreeMap::new() };
    let path = |name: &str, default| directory.join(settings[name].as_str().unwrap_or(default));
    let named = subdirectories(&path("workspace_dir", "terraform.tfstate.d"));
    let named = named.iter().filter_map(|one| Some((one.file_name()?.to_str()?.to_owned(), one.join(FILE))));
    named
        .chain([(DEFAULT_WORKSPACE.to_owned(), path("path", FILE))])
        .filter(|(_, file)| has_content(file))
        .collect()
}

/// The directory in which Terraform ran, and the settings of its backend. `None` if the state is not local.
fn local_backend(root: &Path, stack: &Stack) -> Option<(PathBuf, Value)> {
    let (directory, candidate) = (root.join(&stack.path), &stack.candidate);
    let is_remote = candidate["backend"]["kind"].as_str().is_some_and(|kind| kind != "local")
        || (stack.is_imported() && candidate["state_mode"] == "external");
    if !stack.is_answerable() || is_remote {
        return None;
    }
    if !candidate["wrapper"].is_null() {
        return of_unit(&directory).filter(|_| stack.checked() != Some("confirmed"));
    }
    // The block may be in a file that Git ignores.
    let backend = Module::read_as(&text(candidate, "tool"), &directory, root).ok()?.backend;
    let mut settings = match backend {
        Some(backend) if backend.kind != "local" => return None,
        backend => json!(backend.map(|backend| backend.settings)),
    };
    if let Some(file) = stack.needed_state().and_then(|state| state.backend_file) {
        let given = parse_literals(&file, &std::fs::read(directory.join(&file)).ok()?).ok()?;
        for (name, value) in given.as_object()? {
            settings[name] = value.clone();
        }
    }
    Some((directory, settings))
}

/// Terragrunt runs Terraform in a cache, which has a copy for each source. The state that was written last counts.
fn of_unit(unit: &Path) -> Option<(PathBuf, Value)> {
    let (mut found, mut level) = (vec![unit.to_owned()], vec![unit.join(".terragrunt-cache")]);
    for _ in 0..CACHE_DEPTH_MAX {
        level = level.iter().flat_map(|directory| subdirectories(directory)).collect();
        found.extend(level.iter().filter(|directory| directory.join("terragrunt.hcl").exists()).cloned());
    }
    let backends = Vec::from_iter(found.iter().map(|directory| initialized_backend(directory)));
    if backends.iter().any(|backend| backend["type"].as_str().is_some_and(|kind| kind != "local")) {
        return None;
    }
    let all = found.into_iter().zip(backends.into_iter().map(|backend| backend["config"].clone()));
    all.max_by_key(|(directory, settings)| {
        directory.join(settings["path"].as_str().unwrap_or(FILE)).metadata().ok()?.modified().ok()
    })
}

fn initialized_backend(directory: &Path) -> Value {
    read_json(&directory.join(".terraform").join(FILE))
        .map(|file| file["backend"].clone())
        .unwrap_or_default()
}

/// A migration leaves an empty file behind, and a destroy an empty state. A damaged state counts, and fails its upload.
fn has_content(file: &Path) -> bool {
    file.metadata().is_ok_and(|found| found.is_file() && found.len() > 0)
        && read_json(file)
            .is_none_or(|state| state["resources"] != json!([]) || state["outputs"] != json!({}))
}

fn read_json(file: &Path) -> Option<Value> {
    serde_json::from_slice(&std::fs::read(file).ok()?).ok()
}

/// Without links and hidden directories.
fn subdirectories(directory: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    let visible = entries.filter(|entry| !entry.file_name().to_string_lossy().starts_with('.'));
    visible
        .filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()))
        .map(|entry| entry.path())
        .collect()
}
