//! What a unit's merged configuration says about its module, its dependencies and the files that it reads.

use std::collections::{BTreeMap, BTreeSet};

use hcl_edit::Ident;
use hcl_edit::structure::{Attribute, Body, Structure};

use super::configs::Evaluator;
use super::environments::{Environment, location};
use super::paths::{PathPattern, ancestors, join};
use super::{Origin, UNIT_FILE, is_in_stack_directory};
use crate::configurations::parse_native_file;
use crate::evaluation::Value;

/// A parsed configuration file.
#[derive(Debug)]
pub struct File(pub(super) Body);

/// The files of one commit. Paths are relative to the repository root.
pub trait Files<'f> {
    /// Whether the path is a file or a directory.
    fn exists(&mut self, path: &str) -> bool;
    /// The error is the reason, for users.
    fn read(&mut self, path: &str) -> Result<&'f File, String>;
    /// The content for `file` and `templatefile`. Without it, their result is unknown.
    fn text(&mut self, _path: &str) -> Option<String> {
        None
    }
}

/// What is known about a unit without running Terragrunt. Where a value has alternatives, it has all of them.
#[derive(Default)]
pub struct Unit {
    /// Whether a stack generates it.
    pub origin: Origin,
    /// Whether its own file requires `values`, and nothing sets them.
    pub lacks_values: bool,
    /// The files that it includes.
    pub includes: BTreeSet<String>,
    /// The directories of its local `source`.
    pub modules: BTreeSet<PathPattern>,
    /// Any other `source`, without its query. A Git source that is a path in this repository is `//DIRECTORY`. It can
    /// contain credentials.
    pub remote_sources: BTreeSet<String>,
    /// Other files that it may read. They need not exist.
    pub reads: BTreeSet<PathPattern>,
    /// The files and directories that its inputs and generated files name. They need not exist.
    pub mentions: BTreeSet<PathPattern>,
    /// The local `source` arguments in its generated files.
    pub calls: BTreeSet<PathPattern>,
    /// The directories of its upstream units, and whether it reads their outputs.
    pub dependencies: BTreeMap<String, bool>,
    /// Why a dependency is missing from `dependencies`.
    pub unresolved: BTreeSet<String>,
    /// The names given to `get_env`, and whether a call has no default.
    pub variables: BTreeMap<String, bool>,
    /// Why a part of the configuration was not evaluated. If there is one, every other field may be incomplete.
    pub problems: BTreeSet<String>,
    /// Whether it has a `remote_state` block.
    pub has_remote_state: bool,
    /// Whether `terraform_binary` is OpenTofu.
    pub uses_tofu: bool,
    /// Whether a given environment variable has the value that `get_env` returns without it.
    pub is_default: bool,
    /// Whether its `source` is `null`.
    pub has_null_source: bool,
    /// Whether `skip` or an `exclude` block is known to prevent its apply.
    pub is_excluded: bool,
    /// The local value `atlantis_skip`.
    pub is_skipped_by_atlantis: bool,
    /// The globs in the local value `extra_atlantis_dependencies`.
    pub trigger_paths: BTreeSet<String>,
    /// Only for comparisons.
    pub(super) location: String,
    /// What it gives its module, and which programs it starts.
    pub provisions: super::Provisions,
}

impl File {
    /// The error gives the position and never quotes the text.
    pub fn parse(bytes: &[u8]) -> Result<Self, String> {
        parse_native_file(bytes).map(Self)
    }

    /// Whether its backend or role refers to the outputs of a dependency.
    pub fn has_dependent_backend(&self) -> bool {
        let text = |part: &Structure| Body::from_iter([part.clone()]).to_string();
        self.0.iter().any(|part| {
            let name = match part {
                Structure::Attribute(attribute) => attribute.key.as_str(),
                Structure::Block(block) => block.ident.as_str(),
            };
            let is_backend = matches!(name, "remote_state" | "iam_role")
                || (name == "generate" && text(part).contains("backend"));
            is_backend && text(part).contains(".outputs")
        })
    }

    /// Its text with `skip_outputs` in every `dependency` block. `None` if it has no such block.
    pub fn without_outputs(&self) -> Option<String> {
        let mut body = self.0.has_blocks("dependency").then(|| self.0.clone())?;
        for block in body.get_blocks_mut("dependency") {
            block.body.remove_attribute("skip_outputs");
            block.body.push(Attribute::new(Ident::new("skip_outputs"), true));
        }
        Some(body.to_string())
    }
}

impl Unit {
    /// Whether it is known to include no file and to configure no backend.
    pub fn is_bare(&self) -> bool {
        self.origin == Origin::Committed
            && self.problems.is_empty()
            && self.includes.is_empty()
            && !self.has_remote_state
            && self
                .provisions
                .generated
                .iter()
                .all(|(name, text)| !name.contains("backend") && !text.contains("terraform {"))
    }

    /// Evaluates the `terragrunt.hcl` of a directory. The repository root is the empty string.
    pub fn evaluate(files: &mut dyn Files<'_>, directory: &str) -> Self {
        Self::evaluate_with(files, directory, &BTreeMap::new())
    }

    /// Like [`Self::evaluate`], with the values of some environment variables.
    pub fn evaluate_with(
        files: &mut dyn Files<'_>,
        directory: &str,
        variables: &BTreeMap<String, String>,
    ) -> Self {
        Evaluator::new(files, directory, Environment::Given(variables)).run()
    }

    /// Ignores stack files, for a directory that is committed or has been generated.
    pub fn evaluate_in_place(files: &mut dyn Files<'_>, directory: &str) -> Self {
        Evaluator::new(files, directory, Environment::Given(&BTreeMap::new())).merge(None)
    }

    /// Whether it is generated from a remote or computed source, so that its configuration is not known.
    pub fn has_unknown_template(&self) -> bool {
        matches!(self.origin, Origin::Generated { template: None, .. })
    }

    /// Whether `dependencies` has every upstream unit.
    pub fn has_all_dependencies(&self) -> bool {
        self.problems.is_empty() && self.unresolved.is_empty() && !self.has_unknown_template()
    }
}

impl Evaluator<'_, '_> {
    pub(super) fn run(&mut self) -> Unit {
        let autoinclude = self.follow_stacks();
        let mut unit = self.merge(autoinclude);
        let Origin::Generated { template, .. } = &unit.origin else { return unit };
        for paths in [&mut unit.modules, &mut unit.reads, &mut unit.mentions, &mut unit.calls] {
            *paths = paths.iter().map(|path| PathPattern(self.source_of(&path.0))).collect();
        }
        if unit.modules.is_empty() && unit.remote_sources.is_empty() {
            unit.modules.extend(template.clone().map(PathPattern));
        }
        unit
    }

    /// An unknown template most likely includes the nearest `root.hcl`, which shows the accounts that the unit needs.
    fn layers(&mut self) -> Vec<Value> {
        let (directory, file) = (self.directory, join(self.directory, UNIT_FILE));
        self.values = self.values.take().or_else(|| self.load_values());
        if !self.unit.has_unknown_template() || (!is_in_stack_directory(directory) && self.exists(&file)) {
            return self.load(&file);
        }
        let root = ancestors(directory).map(|above| join(above, "root.hcl")).find(|file| self.exists(file));
        Vec::from_iter(root.and_then(|root| self.load_included(&root, directory, "root")))
    }

    fn merge(&mut self, autoinclude: Option<Value>) -> Unit {
        let (directory, mut layers) = (self.directory, self.layers());
        layers.extend(autoinclude);
        if let Some(source) = last(&layers, &["terraform", "source"]) {
            self.add_source(source);
        }
        self.add_outputs(directory, &layers);
        for layer in &layers {
            self.unit.provisions.add(layer);
            self.add_mentions(layer);
            self.add_trigger_paths(layer);
            if let Some(paths) = find(layer, &["dependencies", "paths"]) {
                self.add_dependency("`dependencies`", directory, paths, false);
            }
            if let Some(terraform) = layer.get("terraform") {
                self.add_arguments(terraform);
            }
        }
        if self.progress.is_exhausted {
            self.give_up("the configuration is too large or too deeply nested to evaluate".to_owned());
        }
        let binary = last(&layers, &["terraform_binary"]).and_then(Value::known);
        let is_true = |keys: &[&str]| matches!(last(&layers, keys), Some(Value::Bool(true)));
        let mut actions = last(&layers, &["exclude", "actions"]).into_iter().flat_map(Value::texts);
        let excludes_apply = actions.any(|action| matches!(action, "apply" | "all" | "all_except_output"));
        Unit {
            has_remote_state: last(&layers, &["remote_state"]).is_some(),
            uses_tofu: binary.is_some_and(|binary| binary.ends_with("tofu")),
            has_null_source: matches!(last(&layers, &["terraform", "source"]), Some(Value::Null)),
            is_excluded: is_true(&["skip"]) || (is_true(&["exclude", "if"]) && excludes_apply),
            is_skipped_by_atlantis: is_true(&["locals", "atlantis_skip"]),
            location: location(&layers),
            ..std::mem::take(&mut self.unit)
        }
    }

    fn add_trigger_paths(&mut self, layer: &Value) {
        let paths =
            find(layer, &["locals", "extra_atlantis_dependencies"]).into_iter().flat_map(Value::texts);
        for path in paths.filter_map(|path| PathPattern::new(self.directory, path)) {
            if path.known().is_some() {
                self.unit.trigger_paths.insert(path.to_string());
            } else {
                self.unit.reads.insert(path);
            }
        }
    }

    /// Adds the `dependency` blocks of a configuration. A block overrides the attributes of an included block of its name.
    pub(super) fn add_outputs(&mut self, directory: &str, layers: &[Value]) {
        let blocks = layers.iter().filter_map(|layer| layer.get("dependency")).flat_map(Value::members);
        for name in BTreeSet::from_iter(blocks.map(|(name, _)| name.as_str())) {
            let attribute = |key: &str| last(layers, &["dependency", name, key]);
            if !matches!(attribute("enabled"), Some(Value::Bool(false))) {
                let reads_outputs = !matches!(attribute("skip_outputs"), Some(Value::Bool(true)));
                let path = attribute("config_path").unwrap_or(&Value::Error);
                self.add_dependency(&format!("dependency `{name}`"), directory, path, reads_outputs);
            }
        }
    }

    fn add_dependency(&mut self, block: &str, directory: &str, paths: &Value, reads_outputs: bool) {
        let has_error = |paths: &Value| match paths {
            Value::List(items) => items.iter().any(|item| matches!(item, Value::Error)),
            other => matches!(other, Value::Error),
        };
        if has_error(paths) {
            self.unit.unresolved.insert(format!("a path in {block} cannot be evaluated"));
        }
        for path in paths.texts() {
            let path = path.strip_suffix(UNIT_FILE).unwrap_or(path);
            let Some(pattern) = PathPattern::new(directory, path) else {
                self.unit.unresolved.insert(format!("a path in {block} leaves the repository"));
                continue;
            };
            match pattern.known() {
                Some(path) if path == self.directory => {}
                Some(path) => *self.unit.dependencies.entry(path.to_owned()).or_default() |= reads_outputs,
                None => {
                    self.unit.unresolved.insert(format!("the path {pattern} in {block} is computed"));
                }
            }
        }
    }

    fn add_source(&mut self, source: &Value) {
        if matches!(source, Value::Error) {
            self.give_up("`terraform.source` cannot be evaluated".to_owned());
        }
        for source in source.texts().filter(|source| !source.is_empty()) {
            let (address, query) = source.split_once('?').unwrap_or((source, ""));
            let path = address.trim_start_matches("git::").trim_start_matches("file://");
            if is_remote(path) {
                self.unit.remote_sources.insert(address.to_owned());
            } else if query.is_empty() {
                self.unit.modules.extend(PathPattern::new(self.directory, path));
            } else {
                let module = PathPattern::new(self.directory, path);
                let module = module.as_ref().and_then(PathPattern::known);
                self.unit
                    .remote_sources
                    .insert(module.map_or(address.to_owned(), |path| format!("//{path}")));
            }
        }
    }

    /// Var files and hooks start at a copy of the module that also has the unit's files.
    fn add_arguments(&mut self, terraform: &Value) {
        let modules = self.unit.modules.iter().filter_map(PathPattern::known);
        let starts = Vec::from_iter(modules.chain([self.directory]).map(str::to_owned));
        for (_, block) in terraform.members().flat_map(|(_, blocks)| blocks.members()) {
            let values = |keys: [&'static str; 2]| keys.into_iter().filter_map(|key| block.get(key));
            let own = block.get("working_dir").into_iter().flat_map(Value::texts);
            let own =
                own.filter_map(|path| Some(PathPattern::new(self.directory, path)?.known()?.to_owned()));
            for start in Vec::from_iter(own).iter().chain(&starts) {
                for path in values(["required_var_files", "optional_var_files"]).flat_map(Value::texts) {
                    self.add_read(start, path);
                }
                values(["arguments", "execute"]).for_each(|command| self.add_command(start, command));
            }
        }
    }
}

/// Whether a source starts with something like `https:`, `git@host:` or `github.com`.
pub(super) fn is_remote(source: &str) -> bool {
    let start = source.split('/').next().unwrap_or_default();
    start.contains(':') || (start.contains('.') && !start.starts_with('.'))
}

fn find<'v>(layer: &'v Value, keys: &[&str]) -> Option<&'v Value> {
    keys.iter().try_fold(layer, |value, key| value.get(key))
}

fn last<'v>(layers: &'v [Value], keys: &[&str]) -> Option<&'v Value> {
    layers.iter().rev().find_map(|layer| find(layer, keys))
}
