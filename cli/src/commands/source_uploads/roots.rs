//! Chooses the directory that stands for the repository's root, and refuses code that cannot be the workspace's.

use std::collections::BTreeSet;
use std::path::{Component, Path, PathBuf};

use anyhow::{Context as _, bail, ensure};
use plumbline_core::formats::configurations::{Module, is_configuration_file, is_workspace_file};
use plumbline_core::formats::terragrunt::{STACK_FILE, UNIT_FILE};
use serde::Deserialize;

use super::files::{self, Files};
use super::ignore_rules::IgnoreRules;

/// Files that a run in any directory can read, besides the configuration.
const INPUT_ENDINGS: [&str; 3] = [".tfvars", ".tfvars.json", ".hcl"];
const LOCK_FILE: &str = ".terraform.lock.hcl";

/// The workspace that the code is for.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Target {
    pub(super) name: String,
    pub(super) kind: String,
    pub(super) repo_url: String,
    pub(super) tf_working_dir: String,
    pub(super) tool: Option<String>,
    pub(super) wrapper: Option<String>,
    pub(super) uploads: String,
}

/// What is uploaded.
#[derive(Debug)]
pub(super) struct Selection {
    pub(super) root: PathBuf,
    pub(super) files: Files,
    /// The paths of the files that a local tool could read, but that are left out.
    pub(super) omitted: Vec<String>,
}

impl Target {
    /// Fails before anything is packed if the server would refuse the run.
    pub(super) fn require_uploads(&self, command: &str) -> anyhow::Result<()> {
        let needed = if command == "plan" { "plan" } else { "apply" };
        let Self { name, uploads, .. } = self;
        ensure!(
            uploads == "apply" || uploads == needed,
            "workspace {name} cannot {command} uncommitted code, because its uploads setting is `{uploads}`; an admin can \
             run: plumb workspace update {name} --uploads {needed}"
        );
        Ok(())
    }

    /// Whether a file of this name shows that its directory is code of this kind of workspace.
    fn is_code(&self, name: &str) -> bool {
        match (self.kind.as_str(), &self.wrapper) {
            ("helm", _) => {
                is_workspace_file(name)
                    && !is_configuration_file(name)
                    && ![UNIT_FILE, STACK_FILE].contains(&name)
            }
            (_, Some(_)) => [UNIT_FILE, STACK_FILE].contains(&name),
            (_, None) => is_configuration_file(name),
        }
    }

    /// The directory of the outermost stack file above a unit, from which the run may generate it.
    fn find_stack<'w>(&self, root: &Path, working: &'w Path) -> Option<&'w Path> {
        self.wrapper.as_ref()?;
        working.ancestors().skip(1).filter(|above| root.join(above).join(STACK_FILE).is_file()).last()
    }

    fn expected(&self) -> &'static str {
        match (self.kind.as_str(), &self.wrapper) {
            ("helm", _) => "plumbline.yaml or Chart.yaml",
            (_, Some(_)) => UNIT_FILE,
            (_, None) => "Terraform files",
        }
    }
}

/// `given` is the workspace's working directory or the root.
pub(super) fn select(given: &Path, target: &Target) -> anyhow::Result<Selection> {
    let given =
        given.canonicalize().with_context(|| format!("cannot read --local-dir {}", given.display()))?;
    let working: PathBuf =
        Path::new(&target.tf_working_dir).components().filter(|part| *part != Component::CurDir).collect();
    let root = find_root(&given, &working, target)?;
    let mut rules = IgnoreRules::default();
    for base in BTreeSet::from([Path::new(""), working.as_path()]) {
        rules.read(&root, base)?;
    }
    let files = files::list(&root, &rules)?;
    let stack = target.find_stack(&root, &working).filter(|_| !files.contains_key(&working.join(UNIT_FILE)));
    let real = root.join(stack.unwrap_or(&working)).canonicalize()?;
    let inside =
        real.strip_prefix(&root).context("the working directory links to a path outside the root")?;
    ensure!(
        names(&real).iter().any(|name| target.is_code(name) && files.contains_key(&inside.join(name))),
        "nothing would be uploaded from {}: Git's ignore rules or .terraformignore exclude its {}",
        real.display(),
        target.expected()
    );
    if target.kind != "helm" && target.wrapper.is_none() {
        check_modules(&root, &real, &files, target)?;
    }
    Ok(Selection { omitted: omitted(&root, inside, &files), root, files })
}

/// Searches every uploaded directory, because modules, var files and Terragrunt includes can be in any of them.
fn omitted(root: &Path, working: &Path, files: &Files) -> Vec<String> {
    let mut found = Vec::new();
    for directory in BTreeSet::from_iter(files.keys().flat_map(|file| file.ancestors().skip(1))) {
        for name in names(&root.join(directory)) {
            let is_input = if name == LOCK_FILE || name.ends_with(".tfstate") {
                directory == working
            } else {
                is_workspace_file(&name) || INPUT_ENDINGS.iter().any(|ending| name.ends_with(ending))
            };
            let path = directory.join(name);
            if is_input && !files.contains_key(&path) && root.join(&path).is_file() {
                found.push(path.display().to_string());
            }
        }
    }
    found
}

fn find_root(given: &Path, working: &Path, target: &Target) -> anyhow::Result<PathBuf> {
    let has_code = |root: &&Path| {
        names(&root.join(working)).iter().any(|name| target.is_code(name))
            || target.find_stack(root, working).is_some()
    };
    let above = given.ancestors().nth(working.components().count()).filter(|_| given.ends_with(working));
    let Some(root) = [Some(given), above].into_iter().flatten().find(has_code) else {
        bail!(
            "{} is not the code of workspace {}, which needs {} in `{}`; pass that directory or the repository's root",
            given.display(),
            target.name,
            target.expected(),
            target.tf_working_dir
        );
    };
    let work_tree = files::find_work_tree(given);
    // Matching names alone could make the user's home directory the root.
    ensure!(
        root == given || work_tree.is_some_and(|top| root.starts_with(top)),
        "workspace {} works in `{}`, so all of {} would be uploaded, which is not a Git checkout; if that is intended, \
         pass it as --local-dir",
        target.name,
        target.tf_working_dir,
        root.display()
    );
    if let Some(top) = work_tree.filter(|top| *top != root && !target.repo_url.is_empty()) {
        bail!(
            "workspace {} works in `{}` of its repository, but this code is in `{}` of {}; choose that directory's \
             workspace",
            target.name,
            target.tf_working_dir,
            root.join(working).strip_prefix(top)?.display(),
            top.display()
        );
    }
    Ok(root.to_owned())
}

/// Follows the calls of local modules. Terraform reports a module that does not exist.
fn check_modules(root: &Path, start: &Path, files: &Files, target: &Target) -> anyhow::Result<()> {
    let tool = target.tool.as_deref().unwrap_or("terraform");
    let (mut seen, mut pending) = (BTreeSet::new(), vec![start.to_owned()]);
    while let Some(directory) = pending.pop() {
        for call in Module::read_as(tool, &directory, root)?.calls {
            let is_local = call.source.starts_with("./") || call.source.starts_with("../");
            let found = directory.join(&call.source).canonicalize().ok();
            let Some(module) = found.filter(|module| is_local && module.is_dir()) else { continue };
            let Ok(inside) = module.strip_prefix(root) else {
                bail!(
                    "module {:?} is in {}, outside the upload's root {}; set the workspace's directory to its path below \
                     a root that contains both: plumb workspace update {} --dir PATH",
                    call.name,
                    module.display(),
                    root.display(),
                    target.name
                );
            };
            let code = Vec::from_iter(names(&module).into_iter().filter(|name| is_configuration_file(name)));
            ensure!(
                code.is_empty() || code.iter().any(|name| files.contains_key(&inside.join(name))),
                "module {:?} would not be uploaded: Git's ignore rules or .terraformignore exclude {}",
                call.name,
                inside.display()
            );
            if seen.insert(module.clone()) {
                pending.push(module);
            }
        }
    }
    Ok(())
}

/// The names in a directory; none if it cannot be read.
fn names(directory: &Path) -> BTreeSet<String> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    entries.map(|entry| entry.file_name().to_string_lossy().into_owned()).collect()
}
