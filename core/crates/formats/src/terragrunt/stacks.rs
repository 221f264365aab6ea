//! The directories that stack files generate, and the templates that they copy.
//!
//! Change detection needs this without running Terragrunt. Runs never plan from it: they call `terragrunt stack generate`.
//! Invariant: a directory that a stack may generate counts as generated.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::swap;

use serde::{Deserialize, Serialize};

use super::configs::Evaluator;
use super::environments::Environment;
use super::paths::{PathPattern, ancestors, join};
use super::scopes::Scope;
use super::units::is_remote;
use super::{Files, STACK_DIRECTORY, STACK_FILE, UNIT_FILE, is_in_stack_directory};
use crate::evaluation::{UNKNOWN, Value};

/// Levels of nested stacks that are followed.
const DEPTH_MAX: usize = 8;
static NO_VARIABLES: BTreeMap<String, String> = BTreeMap::new();

/// The result of `terragrunt stack generate`. It is stored unencrypted, so it has only paths from the repository root.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GeneratedStack {
    /// By directory, including the units of nested stacks.
    pub units: BTreeMap<String, GeneratedUnit>,
}

/// One unit of a [`GeneratedStack`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GeneratedUnit {
    /// The directories of its upstream units. Terragrunt omits those that it cannot evaluate.
    pub dependencies: BTreeSet<String>,
}

/// Where the files of a directory come from.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Origin {
    /// No stack generates it.
    #[default]
    Committed,
    /// A stack generates it, or may do so.
    Generated {
        /// The directory of the committed stack file.
        stack: String,
        /// The directory that is copied. `None` if the source is remote or computed.
        template: Option<String>,
    },
    /// It is in the output directory of a stack that does not generate it.
    Removed,
}

/// What a stack file and its local nested stacks declare.
#[derive(Clone, Debug, Default)]
pub struct Stack {
    /// The template of each unit with a known directory.
    pub units: BTreeMap<String, Option<String>>,
    /// The local sources of units and nested stacks.
    pub templates: BTreeSet<String>,
    /// The other sources. They can contain credentials.
    pub remote_sources: BTreeSet<String>,
    /// Whether it needs `values` from another stack, or is a committed copy of a nested stack.
    pub is_nested: bool,
}

/// A `unit` or `stack` block.
struct Component {
    is_unit: bool,
    directory: PathPattern,
    template: Option<String>,
    remote_source: Option<String>,
    block: Value,
}

impl Origin {
    /// Reads the stack files above a directory.
    pub fn of(files: &mut dyn Files<'_>, directory: &str) -> Self {
        let mut evaluator = Evaluator::new(files, directory, Environment::Given(&NO_VARIABLES));
        evaluator.follow_stacks();
        evaluator.unit.origin
    }
}

impl Stack {
    /// Reads the stack file of a directory.
    pub fn read(files: &mut dyn Files<'_>, directory: &str) -> Self {
        let is_copy = Origin::of(files, directory) != Origin::Committed;
        let mut evaluator = Evaluator::new(files, directory, Environment::Given(&NO_VARIABLES));
        let mut stack = Self::default();
        for one in evaluator.components(directory, None, &|_| true, 0) {
            let unit = one.directory.known().filter(|_| one.is_unit);
            stack.units.extend(unit.map(|unit| (unit.to_owned(), one.template.clone())));
            stack.templates.extend(one.template);
            stack.remote_sources.extend(one.remote_source);
        }
        Self { is_nested: is_copy || evaluator.unit.lacks_values, ..stack }
    }
}

impl Component {
    fn new(stack: &str, is_unit: bool, block: &Value) -> Option<Self> {
        let text = |name| block.get(name).unwrap_or(&Value::Error).as_text();
        let path = match block.get("no_dot_terragrunt_stack") {
            None | Some(Value::Null | Value::Bool(false)) => format!("{STACK_DIRECTORY}/{}", text("path")),
            Some(Value::Bool(true)) => format!("./{}", text("path")),
            Some(_) => format!("./{UNKNOWN}/{}", text("path")),
        };
        let mut sources = block.get("source").into_iter().flat_map(Value::texts).peekable();
        let first = sources.peek().map(|source| (*source).to_owned());
        let remote_source = first.filter(|_| sources.all(|source| is_remote(source) || source.contains('?')));
        let template = PathPattern::new(stack, text("source")).filter(|_| remote_source.is_none());
        Some(Self {
            is_unit,
            directory: PathPattern::new(stack, &path)?,
            template: template.and_then(|path| path.known().map(str::to_owned)),
            remote_source,
            block: block.clone(),
        })
    }

    /// Stands for the blocks of a stack file that cannot be evaluated.
    fn unknown(stack: &str) -> Self {
        let directory = PathPattern(join(stack, &UNKNOWN.to_string()));
        Self { is_unit: false, directory, template: None, remote_source: None, block: Value::Error }
    }
}

impl Evaluator<'_, '_> {
    /// Sets the unit's origin and values. Returns its `autoinclude` block.
    pub(super) fn follow_stacks(&mut self) -> Option<Value> {
        let own = self.directory;
        let is_above = |pattern: &PathPattern| ancestors(own).any(|path| pattern.matches(path));
        // Outermost first, because an inner stack file may be a committed copy.
        for stack in Vec::from_iter(ancestors(own).skip(1)).into_iter().rev() {
            if !self.files.exists(&join(stack, STACK_FILE)) {
                continue;
            }
            let mut found = self.components(stack, None, &is_above, 0);
            found.retain(|one| is_above(&one.directory));
            let exact = found.iter().find(|one| one.is_unit && one.directory.known() == Some(own));
            let is_copied = [UNIT_FILE, STACK_FILE].map(|name| join(own, name)).iter().any(|file| {
                let source = self.source_of(file);
                source != *file && self.files.exists(&source)
            });
            let is_unknown = |one: &Component| one.template.is_none() || one.directory.known().is_none();
            if exact.is_some() || is_copied || found.iter().any(is_unknown) {
                let template = exact.and_then(|one| one.template.clone());
                if template.is_none() && found.iter().all(|one| one.remote_source.is_none()) {
                    self.give_up(format!("its path or source in {} is computed", join(stack, STACK_FILE)));
                }
                self.unit.origin = Origin::Generated { stack: stack.to_owned(), template };
                self.unit.lacks_values = false;
                self.unit
                    .mentions
                    .extend(found.iter().filter_map(|one| one.template.clone().map(PathPattern)));
                self.values = exact?.block.get("values").cloned();
                return exact?.block.get("autoinclude").cloned();
            }
            (self.unit, self.templates) = Default::default();
            if own.starts_with(&format!("{}/", join(stack, STACK_DIRECTORY))) {
                self.unit.origin = Origin::Removed;
                break;
            }
        }
        None
    }

    /// The path in the repository from which a generated path is copied. Any other path is returned unchanged.
    pub(super) fn source_of(&mut self, path: &str) -> String {
        let source = ancestors(path).find_map(|above| {
            Some(
                format!("{}{}", self.templates.get(above)?, &path[above.len()..])
                    .trim_matches('/')
                    .to_owned(),
            )
        });
        // With `no_dot_terragrunt_stack`, the template is copied over the committed files.
        let is_copied = |source: &String| is_in_stack_directory(path) || self.files.exists(source);
        source.filter(is_copied).unwrap_or_else(|| path.to_owned())
    }

    /// The blocks of a stack file, and of the nested stacks whose directories are wanted.
    fn components(
        &mut self,
        directory: &str,
        values: Option<Value>,
        is_wanted: &dyn Fn(&PathPattern) -> bool,
        depth: usize,
    ) -> Vec<Component> {
        let contents = (depth < DEPTH_MAX).then(|| self.load_stack(directory, values)).flatten();
        let Some(contents) = contents else { return vec![Component::unknown(directory)] };
        let mut found = Vec::new();
        for kind in ["unit", "stack"] {
            let blocks = contents.get(kind).into_iter().flat_map(Value::members);
            found.extend(blocks.filter_map(|(_, block)| Component::new(directory, kind == "unit", block)));
        }
        let mut nested = Vec::new();
        for one in &found {
            let (Some(path), Some(template)) = (one.directory.known(), &one.template) else { continue };
            self.templates.insert(path.to_owned(), template.clone());
            if !one.is_unit && is_wanted(&one.directory) {
                let values = one.block.get("values").cloned().unwrap_or_else(Value::unknown);
                nested.extend(self.components(path, Some(values), is_wanted, depth + 1));
            }
        }
        found.extend(nested);
        found
    }

    /// Evaluates a stack file in its own directory, and adds the files that it reads to the unit.
    fn load_stack(&mut self, directory: &str, values: Option<Value>) -> Option<Value> {
        let file = join(directory, STACK_FILE);
        let body =
            self.body(&file).filter(|body| !body.has_blocks("include") && !self.progress.is_exhausted)?;
        let mut inner = Evaluator::new(&mut *self.files, directory, self.environment);
        let mut exchange = |inner: &mut Evaluator<'_, '_>| {
            swap(&mut inner.unit, &mut self.unit);
            swap(&mut inner.progress, &mut self.progress);
            swap(&mut inner.templates, &mut self.templates);
        };
        exchange(&mut inner);
        inner.values = values.or_else(|| inner.load_values());
        let contents = inner.contents(&mut Scope::new(body, &file, directory), body);
        exchange(&mut inner);
        Some(Value::map(contents, true))
    }
}
