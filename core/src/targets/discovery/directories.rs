//! Classifies the directories with code: which are root modules or Helm releases, and why the others are skipped.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use super::releases::{self, SETTINGS_FILES};
use super::selectors::Selectors;
use super::tree::{Tree, ancestors, shown, split};
use super::units::{self, Units};
use super::{environments, var_files};
use crate::formats::configurations::{
    Module, Unreadable, is_configuration_file, parse_literals, tool_versions,
};
use crate::formats::releases::ChartSource;
use crate::formats::terragrunt::{STACK_FILE, UNIT_FILE};
use crate::targets::workspaces::{Tool, WorkspaceKind};

/// Directories of other tools. Their files are not read.
pub(crate) const TOOL_DIRECTORIES: [&str; 7] =
    [".git", ".terraform", ".terragrunt-cache", "node_modules", ".github", ".idea", ".vscode"];
pub(crate) const MODULE_DIRECTORIES: [&str; 2] = ["modules", "_modules"];
pub(crate) const SAMPLE_DIRECTORIES: [&str; 5] = ["examples", "example", "tests", "fixtures", "testdata"];
/// File name endings of tools that wrap Terraform, and why their directories are skipped.
const WRAPPERS: [(&str, &str); 4] = [
    ("terragrunt.hcl.json", "Terragrunt's JSON configuration is not supported; convert it to terragrunt.hcl"),
    ("cdktf.json", "CDK for Terraform is not supported"),
    (".tfcomponent.hcl", "Terraform Stacks is not supported"),
    (".tfstack.hcl", "Terraform Stacks is not supported"),
];

/// The warning for a directory with both Terraform files and a `helm` block.
pub(super) const IGNORED_HELM_BLOCK: &str = "a Terraform workspace ignores this directory's helm block; to deploy the release, import it with kind `helm`";
const MISSING_HELM_BLOCK: &str =
    "before the first run, add a plumbline.yaml with `helm: { release_name: NAME }` to the chart's directory";

/// A directory with code.
#[derive(Default)]
pub(super) struct Directory<'t> {
    pub module: Module,
    /// Paths of its configuration files.
    pub files: Vec<&'t str>,
    has_chart: bool,
    has_encryption: bool,
    /// Whether the nearest version file is only for OpenTofu.
    pins_tofu: bool,
    /// The chart of its `helm` block, or why its settings file is invalid.
    release: Option<Result<ChartSource, String>>,
    has_var_files: bool,
    has_state_file: bool,
    /// Whether it only holds files that Terragrunt units copy.
    is_snippets: bool,
    /// Whether its configuration files hold nothing but comments.
    is_blank: bool,
    /// Whether it has a `terragrunt.hcl`, or a stack generates one.
    pub is_unit: bool,
    has_stack_file: bool,
    /// Why the tool that deploys it cannot be run.
    wrapper: Option<&'static str>,
    /// The directories whose modules it calls.
    pub calls: BTreeSet<String>,
    /// Only a state check needs them.
    pub resources: OnceCell<BTreeSet<String>>,
}

impl Directory<'_> {
    /// `None` if it has only the files of a wrapper.
    pub(super) fn kind(&self) -> Option<WorkspaceKind> {
        let helm = (self.has_chart || self.release.is_some()).then_some(WorkspaceKind::Helm);
        if self.files.is_empty() && !self.is_unit { helm } else { Some(WorkspaceKind::Terraform) }
    }

    /// Modules for Terragrunt declare an empty backend block; only a root module configures one.
    fn has_state(&self) -> bool {
        self.module.backend.as_ref().is_some_and(|backend| !backend.settings.is_empty())
    }

    /// Whether it takes variables, and has nothing that only a root module has.
    fn looks_like_module(&self) -> bool {
        let Module { variables, providers, backend, unreadable, .. } = &self.module;
        let is_deployed = self.is_unit || self.has_var_files || self.has_state_file || backend.is_some();
        !is_deployed && !variables.is_empty() && providers.is_empty() && unreadable.is_empty()
    }

    /// What to correct before its chart or `helm` block can be deployed.
    pub(super) fn helm_warning(&self) -> Option<String> {
        match (self.kind()?, &self.release) {
            (WorkspaceKind::Helm, None) => Some(MISSING_HELM_BLOCK.into()),
            (WorkspaceKind::Helm, Some(Err(reason))) => {
                Some(format!("the settings file is invalid: {reason}"))
            }
            (WorkspaceKind::Terraform, Some(Ok(_))) => Some(IGNORED_HELM_BLOCK.into()),
            (WorkspaceKind::Helm, Some(Ok(_))) | (WorkspaceKind::Terraform, None | Some(Err(_))) => None,
        }
    }

    /// Terraform would ignore `.tofu` files without a warning, and reject an `encryption` block.
    pub(super) fn tool(&self) -> Tool {
        let has_tofu = self.files.iter().any(|file| file.trim_end_matches(".json").ends_with(".tofu"));
        if has_tofu || self.has_encryption || self.pins_tofu { Tool::Tofu } else { Tool::Terraform }
    }
}

/// Every directory with code, by path.
pub(super) struct Directories<'t> {
    pub all: BTreeMap<&'t str, Directory<'t>>,
    pub units: Units<'t>,
    /// The directories that call each module.
    callers: BTreeMap<String, Vec<&'t str>>,
    /// For each file that is linked from another directory, one such link, preferably in a subdirectory.
    linked: BTreeMap<String, &'t str>,
    /// For each local chart, one directory whose `helm` block installs it.
    installers: BTreeMap<String, &'t str>,
}

/// Whether discovery needs the content of a file.
#[cfg(any(feature = "store", test))]
pub(super) fn is_read(path: &str) -> bool {
    let (directory, name) = split(path);
    let is_settings = units::is_configuration(name)
        || SETTINGS_FILES.contains(&name)
        || crate::formats::atlantis::FILES.contains(&path);
    // Terragrunt's `generate` blocks read them.
    let is_template = [".tftpl", ".tf.tpl", ".tf.tmpl"].iter().any(|ending| name.ends_with(ending));
    (is_configuration_file(name)
        || is_settings
        || is_template
        || tool_versions::is_file(path)
        || crate::formats::configurations::is_backend_file(path)
        || var_files::stem(name).is_some())
        && below(directory, &TOOL_DIRECTORIES).is_none()
        || (super::pipelines::is_pipeline(path)
            && !path.split('/').any(crate::formats::configurations::is_tool_directory))
}

impl<'t> Directories<'t> {
    /// Parses all code. `repository` is the repository's name, to recognize Git module sources that point back to it.
    pub(super) fn parse(tree: &'t Tree, repository: &str, given: &Selectors) -> Self {
        let mut all: BTreeMap<&str, Directory<'_>> = BTreeMap::new();
        for path in &tree.paths {
            let (directory, name) = split(path);
            if is_configuration_file(name) {
                all.entry(directory).or_default().files.push(path);
            } else if name == UNIT_FILE {
                all.entry(directory).or_default().is_unit = true;
            } else if name == STACK_FILE {
                all.entry(directory).or_default().has_stack_file = true;
            } else if name == "Chart.yaml" {
                all.entry(directory).or_default().has_chart = true;
            } else if SETTINGS_FILES.contains(&name) {
                if let Some(chart) = releases::chart(tree, directory, path) {
                    all.entry(directory).or_default().release = Some(chart);
                }
            } else if let Some((_, wrapper)) = WRAPPERS.iter().find(|(ending, _)| name.ends_with(ending)) {
                all.entry(directory).or_default().wrapper = Some(wrapper);
            }
        }
        for (directory, name) in tree.paths.iter().map(|path| split(path)) {
            if let Some(directory) = all.get_mut(directory) {
                directory.has_var_files |= var_files::stem(name).is_some();
                directory.has_state_file |= name == "terraform.tfstate";
            }
        }
        let units = Units::evaluate(tree, repository, given);
        units.all.keys().for_each(|path| all.entry(path).or_default().is_unit = true);
        let reads = units.reads();
        let mut callers: BTreeMap<String, Vec<&str>> = BTreeMap::new();
        for (path, directory) in &mut all {
            directory.module = parse_module(tree, &directory.files);
            directory.has_encryption = has_encryption(tree, &directory.files);
            directory.pins_tofu = pins_tofu(tree, path);
            directory.is_snippets = is_snippets(tree, directory, &reads);
            directory.is_blank = is_blank(tree, directory);
            let sources = directory.module.calls.iter().map(|call| call.source.clone());
            directory.calls = sources.filter_map(|source| target(tree, path, &source, repository)).collect();
            directory.calls.extend(
                units.all.get(path).into_iter().flat_map(|unit| units::modules(tree, unit, repository)),
            );
            for called in directory.calls.iter().filter(|called| called != path) {
                callers.entry(called.clone()).or_default().push(path);
            }
        }
        let targets = tree.links.keys().filter_map(|link| Some((tree.resolve(link)?, link.as_str())));
        let mut links = Vec::from_iter(targets.filter(|(target, link)| split(target).0 != split(link).0));
        links.sort_by_key(|(target, link)| ancestors(link).any(|above| above == split(target).0));
        let linked = links.into_iter().collect();
        let mut installers = BTreeMap::new();
        // An example that installs a chart does not hide it.
        for (path, directory) in all.iter().filter(|(path, _)| below(path, &SAMPLE_DIRECTORIES).is_none()) {
            if let Some(Ok(ChartSource::Directory(chart))) = &directory.release {
                installers.extend(tree.resolve(chart).map(|chart| (chart, *path)));
            }
        }
        Self { all, units, callers, linked, installers }
    }

    /// Why the directory is not a candidate; `None` if it is one.
    pub(super) fn skip_reason(&self, path: &str, directory: &Directory<'_>) -> Option<String> {
        if let Some(part) = below(path, &TOOL_DIRECTORIES) {
            return Some(format!("inside {part}"));
        }
        if let Some(reason) = self.wrapper_reason(path) {
            return Some(reason);
        }
        if let Some(chart) = self.parent_chart(path) {
            return Some(format!("subchart of {}", shown(chart)));
        }
        if let Some(part) = below(path, &SAMPLE_DIRECTORIES) {
            return Some(format!("example or test code (inside {part})"));
        }
        if directory.is_unit {
            let unit = self.units.all.get(path)?;
            let skipped = unit.is_skipped_by_atlantis.then(|| "the unit sets `atlantis_skip`".to_owned());
            let mut called = directory.calls.iter().filter_map(|called| self.all.get(called.as_str()));
            let is_template = unit.is_bare()
                && directory.module.backend.is_none()
                && called.all(|one| one.module.backend.is_none());
            let template = below(path, &MODULE_DIRECTORIES)
                .filter(|_| is_template)
                .map(|part| format!("Terragrunt template (inside {part}, no include or backend)"));
            return self.units.generated.unit_reason(path, unit).or(skipped).or(template);
        }
        if directory.kind() == Some(WorkspaceKind::Helm) {
            if directory.release.is_some() {
                return None;
            }
            if let Some(installer) = self.installers.get(path) {
                return Some(format!("chart installed by the helm block in {}", shown(installer)));
            }
        }
        let has_state = directory.has_state();
        if let Some(reason) =
            self.units.module_reason(path, has_state).filter(|_| !directory.files.is_empty())
        {
            return Some(reason);
        }
        if let Some(caller) = self.caller(path, directory).filter(|_| !has_state) {
            return Some(format!("module called by {}", shown(caller)));
        }
        if let Some(part) = below(path, &MODULE_DIRECTORIES).filter(|_| directory.module.backend.is_none()) {
            return Some(format!("module (inside {part}, no backend configured)"));
        }
        if directory.is_blank {
            return Some("its configuration files are empty".into());
        }
        if directory.is_snippets {
            return Some("holds files that Terragrunt units read, such as for `generate` blocks".into());
        }
        if directory.looks_like_module() && self.is_among_modules(path) {
            return Some("unused module (no backend, provider or var file, and beside other modules)".into());
        }
        // Scripts copy a file such as `env/prod-backend.tf` into the root module.
        let parent = split(path).0;
        if directory.has_var_files
            && directory.module.variables.is_empty()
            && var_files::is_container(path)
            && self.all.get(parent).is_some_and(|parent| !parent.files.is_empty())
        {
            return Some(format!("holds the var files of {}", shown(parent)));
        }
        // `dev/main.tf` may link to `prod/main.tf`, which is still deployed.
        let link = directory.files.first().and_then(|file| self.linked.get(*file))?;
        let is_shared = directory.files.iter().all(|file| self.linked.contains_key(*file))
            && (ancestors(link).any(|above| above == path)
                || environments::find(path.split('/')).is_none_or(|found| found.name == "shared"));
        is_shared.then(|| format!("its files are shared through symlinks, such as {link}"))
    }

    /// Why a directory of a tool that wraps Terraform cannot be planned.
    pub(super) fn wrapper_reason(&self, path: &str) -> Option<String> {
        let directory = self.all.get(path)?;
        match directory.is_unit {
            true => self.units.include_reason(path),
            false if directory.has_stack_file => Some(self.units.generated.stack_reason(path)),
            false => directory.wrapper.map(str::to_owned),
        }
    }

    /// A unit runs the tool that its configuration names or that its module needs.
    pub(super) fn tool(&self, path: &str, directory: &Directory<'_>) -> Tool {
        let mut modules = directory.calls.iter().filter_map(|called| self.all.get(called.as_str()));
        let unit = self.units.all.get(path);
        let needs_tofu =
            unit.is_some_and(|unit| unit.uses_tofu || modules.any(|one| one.tool() == Tool::Tofu));
        if needs_tofu { Tool::Tofu } else { directory.tool() }
    }

    /// Whether the module, or a module of this repository that it calls, refers to `terraform.workspace`.
    pub(super) fn uses_workspace_name(&self, path: &str) -> bool {
        let (mut pending, mut seen) = (vec![path], BTreeSet::new());
        while let Some(path) = pending.pop() {
            let Some(directory) = self.all.get(path).filter(|_| seen.insert(path)) else { continue };
            if directory.module.uses_workspace_name {
                return true;
            }
            pending.extend(directory.calls.iter().map(String::as_str));
        }
        false
    }

    /// A caller that makes the directory a child module. Tests also call root modules.
    fn caller(&self, path: &str, directory: &Directory<'_>) -> Option<&'t str> {
        let looks_like_root = directory.module.backend.is_some() || !directory.module.providers.is_empty();
        let mut callers = self.callers.get(path)?.iter().copied();
        callers.find(|caller| !looks_like_root || below(caller, &SAMPLE_DIRECTORIES).is_none())
    }

    /// Whether its parent holds only modules, of which several are called from elsewhere.
    fn is_among_modules(&self, path: &str) -> bool {
        let is_sibling = |other: &str| !other.is_empty() && split(other).0 == split(path).0;
        let is_outside = |caller: &&str| !is_sibling(caller) && below(caller, &SAMPLE_DIRECTORIES).is_none();
        let mut called = 0;
        for (other, directory) in self.all.iter().filter(|(other, _)| is_sibling(other)) {
            let is_called = self.callers.get(*other).is_some_and(|callers| callers.iter().any(is_outside));
            if is_called && !directory.has_state() {
                called += 1;
            } else if !directory.looks_like_module() {
                return false;
            }
        }
        !path.is_empty() && called > 1
    }

    /// The chart that has this directory as a vendored dependency: `<chart>/charts/<path>`.
    fn parent_chart<'p>(&self, path: &'p str) -> Option<&'p str> {
        let parents = ancestors(path).skip(1).map(split).filter(|(_, name)| *name == "charts");
        parents
            .map(|(chart, _)| chart)
            .find(|chart| self.all.get(*chart).is_some_and(|found| found.has_chart))
    }
}

pub(super) fn below<'p>(path: &'p str, names: &[&str]) -> Option<&'p str> {
    path.split('/').find(|part| names.contains(part))
}

fn is_blank(tree: &Tree, directory: &Directory<'_>) -> bool {
    let is_empty = |path: &&str| {
        let bytes = tree.contents.get(*path).and_then(|read| read.as_ref().ok());
        // Most files have a block at the start of a line, and need not be parsed again.
        let bytes = bytes
            .filter(|bytes| !bytes.split(|byte| *byte == b'\n').any(|line| line.starts_with(b"resource \"")));
        bytes
            .and_then(|bytes| parse_literals(path, bytes).ok())
            .is_some_and(|file| file == serde_json::json!({}))
    };
    !directory.files.is_empty()
        && directory.module.variables.is_empty()
        && directory.files.iter().all(is_empty)
}

/// A unit can also read one file of a root module, such as its version constraints.
fn is_snippets(tree: &Tree, directory: &Directory<'_>, reads: &BTreeSet<&str>) -> bool {
    let deploys_nothing = |path: &str| {
        let file = tree.contents.get(path).and_then(|read| parse_literals(path, read.as_ref().ok()?).ok());
        file.is_some_and(|file| ["resource", "module", "output"].iter().all(|kind| file.get(*kind).is_none()))
    };
    let is_copied = |path: &str| reads.contains(path) && !directory.has_state();
    directory.files.iter().any(|path| reads.contains(path))
        && !directory.has_state_file
        && directory.files.iter().all(|path| is_copied(path) || deploys_nothing(path))
}

fn pins_tofu(tree: &Tree, directory: &str) -> bool {
    let content =
        |path: &str| tree.contents.get(path).and_then(|read| read.as_deref().ok()).unwrap_or_default();
    tool_versions::pinned_tool(directory, |path| tree.paths.contains(path).then(|| content(path)))
        == Some("tofu")
}

fn has_encryption(tree: &Tree, files: &[&str]) -> bool {
    let contents =
        files.iter().filter_map(|path| Some((split(path).1, tree.contents.get(*path)?.as_deref().ok()?)));
    crate::formats::configurations::Encryption::of_module(contents).is_some()
}

fn parse_module(tree: &Tree, files: &[&str]) -> Module {
    let contents = || files.iter().filter_map(|path| Some((split(path).1, tree.contents.get(*path)?)));
    let mut module = Module::parse(contents().filter_map(|(name, read)| Some((name, read.as_deref().ok()?))));
    module.unreadable.extend(contents().filter_map(|(name, read)| {
        Some(Unreadable { file: name.to_owned(), reason: (*read.as_ref().err()?).to_owned() })
    }));
    module
}

/// The directory of this repository that a module source refers to.
pub(super) fn target(tree: &Tree, caller: &str, source: &str, repository: &str) -> Option<String> {
    let source = source.replace('\\', "/");
    if source == ".." || source.starts_with("./") || source.starts_with("../") {
        return tree.resolve(&format!("{caller}/{source}"));
    }
    let (address, directory) = source.split('?').next()?.rsplit_once("//")?;
    tree.resolve(directory).filter(|_| super::repository_name(address) == repository)
}
