//! The directories of a tree that contain code, and which of them are root modules. Pure.
//!
//! The rules match those of discovery, so that a reported directory can be imported. The root is the empty string.

use std::collections::{BTreeMap, BTreeSet};

use super::UncoveredKind;
use super::stacks::Stacks;
use crate::formats::configurations::{Module, is_configuration_file};
use crate::formats::inputs::{InputSpec, Reach, Tree};
use crate::formats::terragrunt::{UNIT_FILE, is_in_stack_directory};
use crate::formats::workspaces::WorkspaceKind;
use crate::targets::discovery::{
    Found, MODULE_DIRECTORIES, SAMPLE_DIRECTORIES, SETTINGS_FILES, TOOL_DIRECTORIES, ancestors, discover,
    shown, split,
};

/// What the file names of a directory reveal.
#[derive(Default)]
pub(super) struct Directory {
    /// The number of files that a survey reads.
    pub files: usize,
    is_template: bool,
    has_configuration: bool,
    has_chart: bool,
    has_terragrunt: bool,
    has_var_files: bool,
}

/// Every directory with code, except those of other tools and vendored charts.
pub(super) struct Directories<'t>(pub BTreeMap<&'t str, Directory>);

/// How directories refer to each other.
#[derive(Default)]
pub(super) struct Usage<'r> {
    /// For each called module, whether a caller is not an example or test.
    modules: BTreeMap<&'r str, bool>,
    charts: BTreeSet<&'r str>,
    /// Configuration files that are linked from another directory, and whether one such link is in a subdirectory.
    linked: BTreeMap<&'r str, bool>,
    /// Directories whose `terragrunt.hcl` is included by a unit.
    included: BTreeSet<&'r str>,
    /// Modules that are the source of a unit, which has their state.
    sources: BTreeSet<&'r str>,
}

impl Directory {
    pub(super) fn kind(&self) -> UncoveredKind {
        match (self.has_terragrunt, self.has_configuration) {
            (true, _) => UncoveredKind::Terragrunt,
            (false, true) => UncoveredKind::Terraform,
            (false, false) => UncoveredKind::Helm,
        }
    }
}

impl<'t> Directories<'t> {
    pub(super) fn of(tree: &'t Tree) -> Self {
        let mut all: BTreeMap<&str, Directory> = BTreeMap::new();
        for (path, name) in tree.entries_below("").iter().map(|entry| split(&entry.path)) {
            let is_configuration = is_configuration_file(name);
            let (is_chart, is_terragrunt) =
                (name == "Chart.yaml", matches!(name, UNIT_FILE | "terragrunt.hcl.json"));
            if is_configuration || is_chart || is_terragrunt || SETTINGS_FILES.contains(&name) {
                let directory = all.entry(path).or_default();
                directory.files += 1;
                directory.has_configuration |= is_configuration;
                directory.has_chart |= is_chart;
                directory.has_terragrunt |= is_terragrunt;
            } else if name.ends_with(".tfvars") || name.ends_with(".tfvars.json") {
                all.entry(path).or_default().has_var_files = true;
            }
        }
        let charts: BTreeSet<&str> =
            all.iter().filter(|(_, one)| one.has_chart).map(|(path, _)| *path).collect();
        all.retain(|path, directory| {
            let mut parents = ancestors(path).skip(1).map(split);
            let is_subchart = parents.any(|(chart, name)| name == "charts" && charts.contains(chart));
            directory.files > 0 && !is_subchart && !is_below(path, &TOOL_DIRECTORIES)
        });
        Self(all)
    }

    /// Includes the units that stacks generate, in place of their committed copies.
    pub(super) fn with_stacks(tree: &'t Tree, stacks: &'t Stacks) -> Self {
        let Self(mut all) = Self::of(tree);
        all.retain(|path, _| !is_in_stack_directory(path));
        all.iter_mut().for_each(|(path, directory)| directory.is_template = stacks.templates.contains(*path));
        for path in &stacks.units {
            let directory = all.entry(path).or_default();
            directory.has_terragrunt = true;
            directory.files += 1;
        }
        Self(all)
    }

    /// The nearest directory with code that contains a file.
    pub(super) fn owner(&self, file: &str) -> Option<&'t str> {
        ancestors(split(file).0).find_map(|path| self.0.get_key_value(path)).map(|(path, _)| *path)
    }

    /// A spec for each of `paths`, in which every other directory with code counts as a nested workspace.
    pub(super) fn specs(&self, paths: &[&str]) -> Vec<InputSpec> {
        let all = self.0.keys().map(|path| shown(path).to_owned()).collect();
        let spec = |path: &&str| InputSpec {
            kind: match self.0.get(*path).map(Directory::kind) {
                Some(UncoveredKind::Helm) => WorkspaceKind::Helm,
                Some(UncoveredKind::Terraform | UncoveredKind::Terragrunt) | None => WorkspaceKind::Terraform,
            },
            working_dir: shown(path).to_owned(),
            var_files: Vec::new(),
            trigger_paths: Vec::new(),
            nested: InputSpec::nested_in(shown(path), &all),
        };
        paths.iter().map(spec).collect()
    }

    /// Whether a directory is deployed on its own.
    pub(super) fn is_root(&self, path: &str, reach: &Reach<'_>, module: &Module, usage: &Usage<'_>) -> bool {
        let directory = &self.0[path];
        match directory.kind() {
            _ if directory.is_template => false,
            UncoveredKind::Helm if directory.has_chart => reach.has_release || !usage.charts.contains(path),
            UncoveredKind::Helm => reach.has_release || reach.is_opaque,
            UncoveredKind::Terragrunt
                if reach.is_bare && module.backend.is_none() && is_below(path, &MODULE_DIRECTORIES) =>
            {
                false
            }
            UncoveredKind::Terragrunt => !usage.included.contains(path) && !reach.is_skipped,
            UncoveredKind::Terraform if usage.sources.contains(path) => false,
            UncoveredKind::Terraform => {
                let has_state = module.backend.as_ref().is_some_and(|backend| !backend.settings.is_empty());
                let looks_like_root = module.backend.is_some() || !module.providers.is_empty();
                let is_called = usage.modules.get(path).is_some_and(|is_real| *is_real || !looks_like_root);
                let is_module = (is_called && !has_state)
                    || (module.backend.is_none() && is_below(path, &MODULE_DIRECTORIES));
                let is_linked = |file: &str| usage.linked.contains_key(file);
                let is_shared = !reach.files.is_empty()
                    && reach
                        .files
                        .iter()
                        .all(|(_, file)| split(&file.path).0 == path && is_linked(&file.path))
                    && (usage.linked[reach.files[0].1.path.as_str()] || !names_environment(path));
                !is_module && !is_shared && !self.holds_var_files(path, module)
            }
        }
    }

    /// Scripts copy a file such as `env/prod-backend.tf` into the root module.
    fn holds_var_files(&self, path: &str, module: &Module) -> bool {
        let parent = split(path).0;
        let has_parent = self.0.get(parent).is_some_and(|parent| parent.has_configuration);
        has_parent && self.0[path].has_var_files && module.variables.is_empty() && {
            let found = discover_layout(&[(parent, "main.tf"), (path, "main.tf"), (path, "prod.tfvars")]);
            found.skipped.iter().any(|skipped| skipped.path == path)
        }
    }
}

impl<'r> Usage<'r> {
    pub(super) fn of(paths: &[&str], reaches: &'r [Reach<'_>]) -> Self {
        let mut usage = Self::default();
        for (path, reach) in paths.iter().copied().zip(reaches) {
            for (kind, used) in reach.uses.iter().filter(|(_, used)| used != path) {
                match kind {
                    WorkspaceKind::Terraform => *usage.modules.entry(used).or_default() |= !is_sample(path),
                    WorkspaceKind::Helm => usage.charts.extend((!is_sample(path)).then_some(used.as_str())),
                }
            }
            usage.sources.extend(reach.sources.iter().map(String::as_str).filter(|_| !is_sample(path)));
            let includes = reach.includes.iter().map(|file| split(file));
            usage
                .included
                .extend(includes.filter(|(_, name)| *name == UNIT_FILE).map(|(directory, _)| directory));
            let files = reach.files.iter().map(|(_, file)| file.path.as_str());
            for file in files.filter(|file| split(file).0 != path) {
                *usage.linked.entry(file).or_default() |= ancestors(path).any(|above| above == split(file).0);
            }
        }
        usage
    }

    /// Whether the directory is called, or its path marks it as a child module.
    pub(super) fn is_module(&self, path: &str) -> bool {
        self.modules.contains_key(path) || is_below(path, &MODULE_DIRECTORIES)
    }
}

pub(super) fn is_sample(path: &str) -> bool {
    is_below(path, &SAMPLE_DIRECTORIES)
}

fn is_below(path: &str, names: &[&str]) -> bool {
    path.split('/').any(|name| names.contains(&name))
}

/// `dev/main.tf` may link to `prod/main.tf`, which is still deployed.
fn names_environment(path: &str) -> bool {
    let found = discover_layout(&[(path, "main.tf")]);
    found.candidates.iter().any(|one| !one.environment_guessed && one.environment != "shared")
}

/// What discovery makes of these directories and file names.
fn discover_layout(files: &[(&str, &str)]) -> Found {
    let paths: Vec<String> = files.iter().map(|(directory, name)| format!("{directory}/{name}")).collect();
    discover(paths.iter().map(|path| path.trim_start_matches('/')), "")
}
