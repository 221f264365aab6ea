//! Loads a configuration with the files that it includes or reads.

use std::collections::{BTreeMap, HashMap};

use hcl_edit::structure::{Block, Body};

use super::environments::Environment;
use super::paths::{PathPattern, join, parent};
use super::scopes::Scope;
use super::{Files, Unit, VALUES_FILE};
use crate::evaluation::{Members, Progress, Value};

/// Expressions that are evaluated for one unit.
const STEPS_MAX: usize = 200_000;
pub(super) const TEXT_BYTES_MAX: usize = 4096;

/// The evaluation of one unit.
pub(super) struct Evaluator<'f, 'r> {
    pub files: &'r mut dyn Files<'f>,
    /// The unit's directory.
    pub directory: &'r str,
    pub unit: Unit,
    pub progress: Progress,
    pub environment: Environment<'r>,
    /// `values`, if a stack or a values file sets it.
    pub values: Option<Value>,
    /// The local source of each generated directory.
    pub templates: BTreeMap<String, String>,
    /// The results of `read_terragrunt_config`, by path.
    configs: HashMap<String, Value>,
}

impl<'f, 'r> Evaluator<'f, 'r> {
    pub(super) fn new(
        files: &'r mut dyn Files<'f>,
        directory: &'r str,
        environment: Environment<'r>,
    ) -> Self {
        Self {
            files,
            directory,
            unit: Unit::default(),
            progress: Progress::limited(STEPS_MAX, TEXT_BYTES_MAX),
            environment,
            values: None,
            templates: BTreeMap::new(),
            configs: HashMap::new(),
        }
    }

    /// The contents of the files that Terragrunt merges, in order; the last is `file`. Empty if it cannot be read.
    pub(super) fn load(&mut self, file: &str) -> Vec<Value> {
        let Some(body) = self.body(file) else { return Vec::new() };
        let mut scope = Scope::new(body, file, parent(file));
        let (mut layers, mut exposed) = (Vec::new(), Members::new());
        for block in body.get_blocks("include") {
            let settings = self.contents(&mut scope, &block.body);
            let is_merged = settings.get("merge_strategy").and_then(Value::known) != Some("no_merge");
            let mut options = Vec::new();
            for path in self.include_paths(&scope, settings.get("path")) {
                scope.parents.push((label(block).to_owned(), parent(&path).to_owned()));
                options.extend(self.load_included(&path, &scope.directory, label(block)));
                if scope.directory == self.directory {
                    self.unit.includes.insert(path);
                }
            }
            layers.extend(options.iter().filter(|_| is_merged).cloned());
            let value = if options.is_empty() { Value::unknown() } else { Value::either(options) };
            exposed.insert(label(block).to_owned(), value);
        }
        // An include without a label is exposed directly.
        scope.exposed = match exposed.get("") {
            Some(only) if exposed.len() == 1 => only.clone(),
            _ => Value::map(exposed, true),
        };
        let own = self.contents(&mut scope, body);
        layers.push(Value::map(own, true));
        layers
    }

    /// `read_terragrunt_config`.
    pub(super) fn read_config(&mut self, scope: &Scope<'f>, path: &str) -> Value {
        let Some(pattern) = PathPattern::new(&scope.directory, path) else { return Value::unknown() };
        let Some(path) = pattern.known() else {
            self.give_up(format!("{} reads the configuration {pattern}, whose path is computed", scope.file));
            self.unit
                .reads
                .extend(matches!(self.environment, Environment::Symbolic).then(|| pattern.clone()));
            return Value::unknown();
        };
        if let Some(value) = self.configs.get(path) {
            return value.clone();
        }
        if !self.exists(path) {
            return Value::Error;
        }
        self.unit.reads.insert(pattern.clone());
        if !path.ends_with(".hcl") {
            return Value::unknown();
        }
        // A file that reads itself gets this value.
        self.configs.insert(path.to_owned(), Value::Error);
        let layers = self.load(path);
        self.add_outputs(parent(path), &layers);
        // Includes are merged into everything but the local values.
        let own = layers.last().into_iter().flat_map(Value::members);
        let own = own.filter(|(name, _)| layers.len() == 1 || *name == "locals");
        let value = Value::map(own.map(|(name, value)| (name.clone(), value.clone())).collect(), true);
        self.configs.insert(path.to_owned(), value.clone());
        value
    }

    /// Records why the unit may have any input and further dependencies.
    pub(super) fn give_up(&mut self, reason: String) {
        self.unit.problems.insert(reason);
    }

    /// The contents of a file that the configuration in `directory` includes.
    pub(super) fn load_included(&mut self, file: &str, directory: &str, label: &str) -> Option<Value> {
        let body = self.body(file)?;
        let mut scope = Scope::new(body, file, directory);
        scope.parents.push((label.to_owned(), parent(file).to_owned()));
        Some(Value::map(self.contents(&mut scope, body), true))
    }

    /// The values file of the directory, if it has one.
    pub(super) fn load_values(&mut self) -> Option<Value> {
        let file = join(self.directory, VALUES_FILE);
        let body = self.exists(&file).then(|| self.body(&file))??;
        Some(Value::map(self.contents(&mut Scope::new(body, &file, self.directory), body), false))
    }

    pub(super) fn exists(&mut self, path: &str) -> bool {
        let path = self.source_of(path);
        self.files.exists(&path)
    }

    pub(super) fn body(&mut self, file: &str) -> Option<&'f Body> {
        let file = &self.source_of(file);
        match self.files.read(file) {
            Ok(parsed) => Some(&parsed.0),
            Err(reason) => {
                self.give_up(format!("{file} cannot be read: {reason}"));
                None
            }
        }
    }

    fn include_paths(&mut self, scope: &Scope<'f>, path: Option<&Value>) -> Vec<String> {
        let texts = path.into_iter().flat_map(Value::texts);
        let paths = Vec::from_iter(texts.filter_map(|path| PathPattern::new(&scope.directory, path)));
        match &paths[..] {
            [] => self.give_up(format!("{} includes a file that is not in the repository", scope.file)),
            [path] if path.known().is_some() => {}
            _ => self.give_up(format!("{} includes a file whose path is computed", scope.file)),
        }
        paths.iter().filter_map(PathPattern::known).map(str::to_owned).collect()
    }

    /// Attributes and blocks by name. A block with a label is a member of the map for its type.
    pub(super) fn contents(&mut self, scope: &mut Scope<'f>, body: &'f Body) -> Members {
        let mut members = Members::new();
        for attribute in body.attributes() {
            members.insert(attribute.key.as_str().to_owned(), self.evaluate(scope, &attribute.value));
        }
        let mut blocks: BTreeMap<&str, Members> = BTreeMap::new();
        for block in body.blocks().filter(|block| block.ident.as_str() != "include") {
            let all = blocks.entry(block.ident.as_str()).or_default();
            if block.ident.as_str() == "locals" {
                for name in block.body.attributes().map(|local| local.key.as_str()) {
                    all.insert(name.to_owned(), self.local(scope, name));
                }
            } else if block.labels.is_empty() {
                all.extend(self.contents(scope, &block.body));
            } else {
                all.insert(label(block).to_owned(), Value::map(self.contents(scope, &block.body), true));
            }
        }
        members.extend(
            blocks.into_iter().map(|(name, all)| (name.to_owned(), Value::map(all, name != "locals"))),
        );
        members
    }
}

fn label(block: &Block) -> &str {
    block.labels.first().map_or("", |label| label.as_str())
}
