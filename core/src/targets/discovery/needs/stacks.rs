//! Reads what one deployment of a directory requires: its module, the modules that it calls, its var files and its hooks.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::supplies::Variables;
use super::{Need, builds};
use crate::formats::configurations::{
    Argument, Assigned, Cloud, Program, Provider, Requirements, StateIdentity, is_automatic_var_file,
    is_configuration_file, is_var_file, parse_templates,
};
use crate::formats::terragrunt::{PathPattern, Unit};
use crate::formats::yaml::{self, Dialect};
use crate::targets::discovery::Candidate;
use crate::targets::discovery::releases::SETTINGS_FILES;
use crate::targets::discovery::rules::{Survey, key};
use crate::targets::discovery::tree::{Tree, split};
use crate::targets::discovery::units;
use crate::targets::workspaces::Tool;

pub(super) const UNREADABLE: &str = "what its unreadable files need";

/// A required variable that nothing sets.
pub(super) struct Variable {
    pub name: String,
    pub is_sensitive: bool,
    pub is_complex: bool,
}

#[derive(Default)]
pub(super) struct Stack {
    pub is_unit: bool,
    /// The directories whose files form the root module.
    pub roots: Vec<String>,
    /// For each name, the last var file that sets it.
    pub var_files: BTreeMap<String, String>,
    pub variables: Vec<Variable>,
    /// What may set them nevertheless.
    pub variables_doubt: Option<String>,
    /// Environment variables that Terragrunt requires and that nothing sets.
    pub environment: Vec<String>,
    pub providers: Vec<Provider>,
    pub clouds: BTreeSet<Cloud>,
    pub backend_cloud: Option<Cloud>,
    /// The AWS profile of its S3 backend.
    pub backend_profile: Argument,
    /// The AWS profiles with which it reads other states.
    pub reader_profiles: Vec<Argument>,
    pub programs: BTreeSet<(Program, &'static str)>,
    pub has_state_file: bool,
    /// Why a build seems necessary before a plan.
    pub builds: BTreeSet<String>,
    /// The data sources that read another state, each with that state if it is known.
    pub upstreams: Vec<(String, Option<StateIdentity>)>,
    /// What could not be read.
    pub gaps: Vec<Need>,
}

/// Parses each directory once.
pub(super) struct Reader<'a, 't> {
    survey: &'a Survey<'t>,
    tree: &'a Tree,
    /// By directory, and by whether `.tofu` files count.
    modules: BTreeMap<(String, bool), Rc<Requirements>>,
}

impl<'a, 't> Reader<'a, 't> {
    pub(super) fn new(survey: &'a Survey<'t>, tree: &'a Tree) -> Self {
        Self { survey, tree, modules: BTreeMap::new() }
    }

    pub(super) fn stack(&mut self, candidate: &Candidate, var_files: &[String], stored: &Variables) -> Stack {
        let (directory, is_tofu) = (key(&candidate.path), candidate.tool == Tool::Tofu);
        let survey = self.survey;
        let unit = survey.directories.units.find(directory, &candidate.settings.variant);
        let mut stack = Stack { is_unit: unit.is_some(), ..Stack::default() };
        // Terragrunt copies the unit's files over those of its source.
        let sources = unit.map(|unit| units::modules(self.tree, unit, survey.repository)).unwrap_or_default();
        let source = sources.first().map(String::as_str);
        let source =
            source.filter(|source| sources.len() == 1 && survey.directories.all.contains_key(*source));
        let roots =
            Vec::from_iter(source.filter(|source| *source != directory).into_iter().chain([directory]));
        stack.roots = roots.iter().map(|path| (*path).to_owned()).collect();
        let mut root = Requirements::default();
        for path in &roots {
            root.extend(&self.module(path, is_tofu));
        }
        let mut assigned = unit.map(|unit| unit.provisions.inputs.clone()).unwrap_or_default();
        let automatic = roots.iter().flat_map(|path| self.automatic_var_files(path));
        let named = var_files.iter().map(|file| format!("{directory}/{file}"));
        let read = unit.into_iter().flat_map(|unit| &unit.reads).filter_map(PathPattern::known);
        let read =
            read.filter(|path| is_var_file(path) && self.tree.paths.contains(*path)).map(str::to_owned);
        for path in automatic.chain(read).chain(named) {
            let content =
                self.tree.resolve(&path).and_then(|path| self.tree.contents.get(&path)?.as_deref().ok());
            if content.is_none_or(|bytes| !assign(&mut assigned, &mut stack, &path, bytes)) {
                stack.variables_doubt = Some(format!("{}, which could not be read", split(&path).1));
            }
        }
        if let Some(unit) = unit {
            add_generated(unit, &mut root, &mut assigned, &mut stack);
        }
        assigned.extend(stored.terraform.iter().map(|name| (name.clone(), None)));
        stack.variables = Vec::from_iter(root.missing_variables(&assigned).into_iter().map(|one| Variable {
            name: one.name.to_owned(),
            is_sensitive: one.is_sensitive,
            is_complex: one.is_complex,
        }));
        stack.providers = root.providers(&assigned);
        stack.programs.extend(root.programs(&assigned).into_iter().chain(self.hooks(directory)));
        stack.upstreams = root.upstreams(Some(&assigned), directory);
        stack.backend_profile = match unit.filter(|unit| unit.has_remote_state) {
            Some(unit) => unit.provisions.backend_profile.clone(),
            None => self
                .configured_profile(candidate, var_files)
                .unwrap_or_else(|| root.backend_profile(&assigned)),
        };
        stack.reader_profiles = root.reader_profiles(Some(&assigned));
        stack.builds.extend(builds::reasons(self.tree, &roots, &root.packaged_paths(Some(&assigned))));
        stack.clouds = root.clouds;
        stack.has_state_file = self.tree.paths.contains(&join(directory, "terraform.tfstate"));
        add_backend_cloud(unit, candidate, &mut stack);
        if let Some(unit) = unit {
            add_unit(unit, source.is_some(), stored, &mut stack);
        }
        self.add_called(&roots, is_tofu, &mut stack);
        if builds::has_hook(self.tree, directory) {
            stack.builds.clear();
        }
        stack
    }

    /// The profile in the `-backend-config` file, which overrides that of the block.
    fn configured_profile(&self, candidate: &Candidate, var_files: &[String]) -> Option<Argument> {
        let path = &candidate.path;
        let file = self.tree.resolve(&join(
            key(path),
            &self.survey.backend_file(path, var_files, &candidate.settings.variant)?,
        ))?;
        let settings = parse_templates(&file, self.tree.contents.get(&file)?.as_ref().ok()?).ok()?;
        let profile = settings["profile"].as_str()?;
        Some(if profile.is_empty() { Argument::Absent } else { Argument::Known(profile.to_owned()) })
    }

    /// Adds the clouds and programs of the modules that the roots call, directly or not.
    fn add_called(&mut self, roots: &[&str], is_tofu: bool, stack: &mut Stack) {
        let (tree, all) = (self.tree, &self.survey.directories.all);
        let mut pending = Vec::from_iter(roots.iter().map(|root| (*root).to_owned()));
        let (mut seen, mut gaps) = (BTreeSet::new(), BTreeSet::new());
        while let Some(path) = pending.pop() {
            let Some(directory) = all.get(path.as_str()).filter(|_| seen.insert(path.clone())) else {
                continue;
            };
            if !roots.contains(&path.as_str()) {
                let module = self.module(&path, is_tofu);
                stack.clouds.extend(&module.clouds);
                let starts = [&[path.as_str()], roots].concat();
                stack.builds.extend(builds::reasons(tree, &starts, &module.packaged_paths(None)));
                stack.reader_profiles.extend(module.reader_profiles(None));
                stack.programs.extend(module.programs(&Assigned::new()));
                stack.upstreams.extend(module.upstreams(None, roots.last().copied().unwrap_or_default()));
            }
            gaps.extend((!directory.module.unreadable.is_empty()).then_some(("variable", UNREADABLE)));
            for call in &directory.module.calls {
                if call.is_local() {
                    pending.extend(tree.resolve(&format!("{path}/{}", call.source.replace('\\', "/"))));
                } else {
                    stack.clouds.extend(Cloud::of_registry_module(&call.source));
                    gaps.insert(("program", "the programs and accounts that remote modules need"));
                }
            }
        }
        stack.gaps.extend(gaps.into_iter().map(|(kind, summary)| Need::undetermined(kind, summary)));
    }

    /// Unreadable files are left out; the directory's `Module` lists them.
    fn module(&mut self, directory: &str, is_tofu: bool) -> Rc<Requirements> {
        let key = (directory.to_owned(), is_tofu);
        if let Some(module) = self.modules.get(&key) {
            return Rc::clone(module);
        }
        let mut module = Requirements::default();
        for (path, bytes) in self.files(directory, is_tofu) {
            module.add(path, bytes);
        }
        Rc::clone(self.modules.entry(key).or_insert(Rc::new(module)))
    }

    /// The configuration files that the tool loads, with override files last.
    pub(super) fn files(&self, directory: &str, is_tofu: bool) -> Vec<(&'a str, &'a [u8])> {
        let (tree, found) = (self.tree, self.survey.directories.all.get(directory));
        let mut files: Vec<&'a str> = found.map(|found| found.files.clone()).unwrap_or_default();
        let is_replaced = |path: &str| {
            let other = path.rsplit_once(".tf").map(|(stem, ending)| format!("{stem}.tofu{ending}"));
            other.is_some_and(|other| tree.paths.contains(&other))
        };
        files.retain(|path| if is_tofu { !is_replaced(path) } else { !split(path).1.contains(".tofu") });
        files.sort_by_key(|path| split(path).1.contains("override."));
        files.into_iter().filter_map(|path| Some((path, tree.contents.get(path)?.as_deref().ok()?))).collect()
    }

    /// In the order in which Terraform loads them.
    fn automatic_var_files(&self, directory: &str) -> Vec<String> {
        let prefix = join(directory, "");
        let below = self.tree.paths.range(prefix.clone()..).take_while(|path| path.starts_with(&prefix));
        let mut files = Vec::from_iter(
            below.filter(|path| split(path).0 == directory && is_automatic_var_file(split(path).1)).cloned(),
        );
        files.sort_by_key(|path| split(path).1.contains(".auto."));
        files
    }

    fn hooks(&self, directory: &str) -> Vec<(Program, &'static str)> {
        let file = SETTINGS_FILES.iter().find_map(|name| self.tree.contents.get(&join(directory, name)));
        let Some(file) = file else { return Vec::new() };
        let Some(root) = file.as_ref().ok().and_then(|bytes| yaml::parse(bytes, Dialect::Strict).ok()) else {
            return vec![(Program::Unknown, "a hook")];
        };
        let hooks = root
            .get("hooks")
            .into_iter()
            .flat_map(|points| points.pairs().flat_map(|(_, list)| list.items()));
        let commands = hooks.filter_map(|hook| hook.get("run").unwrap_or(hook).text());
        commands.flat_map(Program::of_shell).map(|program| (program, "a hook")).collect()
    }
}

fn add_backend_cloud(unit: Option<&Unit>, candidate: &Candidate, stack: &mut Stack) {
    let backend = unit.and_then(|unit| unit.provisions.backend.as_deref());
    let backend = backend.or(candidate.backend.as_ref().map(|it| it.kind.as_str()));
    if backend.is_some_and(|kind| kind != "s3") {
        stack.backend_profile = Argument::Absent;
    }
    stack.backend_cloud = match backend {
        Some("s3") => Some(Cloud::Aws),
        Some("gcs") => Some(Cloud::Google),
        Some("azurerm") => Some(Cloud::Azure),
        _ => None,
    };
}

fn add_generated(unit: &Unit, root: &mut Requirements, assigned: &mut Assigned, stack: &mut Stack) {
    let mut is_complete = true;
    for (name, content) in &unit.provisions.generated {
        if is_var_file(name) && !assign(assigned, stack, name, content.as_bytes()) {
            stack.variables_doubt = Some(format!("the generated {name}"));
        } else if is_configuration_file(name) {
            is_complete &= root.add(name, content.as_bytes());
        }
    }
    stack.gaps.extend(
        (!is_complete).then(|| Need::undetermined("account", "what the files of `generate` blocks need")),
    );
}

fn add_unit(unit: &Unit, has_local_source: bool, stored: &Variables, stack: &mut Stack) {
    let provisions = &unit.provisions;
    let reads_unknown =
        unit.reads.iter().any(|path| path.known().is_none() && is_var_file(&path.to_string()));
    if provisions.has_unknown_inputs || reads_unknown || !unit.problems.is_empty() {
        stack.variables_doubt = Some("Terragrunt's computed inputs".into());
    }
    if !has_local_source && unit.remote_sources.len() + unit.modules.len() > 0 {
        let summary = "the variables, accounts and programs that the unit's remote or computed source needs";
        stack.gaps.push(Need::undetermined("variable", summary));
    }
    stack.programs.extend(provisions.programs.iter().cloned());
    let is_set = |name: &str| match name.strip_prefix("TF_VAR_") {
        Some(name) => stored.terraform.contains(name),
        None => stored.environment.contains(name),
    };
    let required = unit.variables.iter().filter(|(name, is_required)| **is_required && !is_set(name));
    stack.environment = required.map(|(name, _)| name.clone()).collect();
    let Some(account) = provisions.iam_role.as_deref().and_then(|arn| arn.split(':').nth(4)) else { return };
    if !stack.providers.iter().any(|provider| provider.cloud == Cloud::Aws) {
        stack.providers.push(Provider::new(Cloud::Aws));
    }
    for provider in
        stack.providers.iter_mut().filter(|it| it.cloud == Cloud::Aws && it.account == Argument::Absent)
    {
        provider.account = Argument::Known(account.to_owned());
    }
}

/// Adds the values of a var file. Returns whether it could be parsed.
fn assign(assigned: &mut Assigned, stack: &mut Stack, name: &str, bytes: &[u8]) -> bool {
    let Ok(serde_json::Value::Object(values)) = parse_templates(name, bytes) else { return false };
    stack.var_files.extend(values.keys().map(|key| (key.clone(), name.trim_start_matches('/').to_owned())));
    assigned.extend(values.into_iter().map(|(name, value)| (name, Some(value))));
    true
}

fn join(directory: &str, name: &str) -> String {
    if directory.is_empty() { name.to_owned() } else { format!("{directory}/{name}") }
}
