//! The names that the expressions of one file can refer to.

use std::collections::HashMap;

use hcl_edit::expr::Expression;
use hcl_edit::structure::Body;

use super::configs::Evaluator;
use super::paths::parent;
use crate::evaluation::{Context, Members, Progress, Value, evaluate};

/// One file, as it is evaluated for one unit.
pub(super) struct Scope<'f> {
    pub file: String,
    /// `get_terragrunt_dir()`: for an included file, the directory of the file that includes it.
    pub directory: String,
    /// The label and directory of each include. An included file has only its own.
    pub parents: Vec<(String, String)>,
    /// The value of `include`.
    pub exposed: Value,
    /// Local values that have not been evaluated yet.
    pending: HashMap<&'f str, &'f Expression>,
    locals: Members,
}

impl<'f> Scope<'f> {
    pub(super) fn new(body: &'f Body, file: &str, directory: &str) -> Self {
        let locals = body.get_blocks("locals").flat_map(|block| block.body.attributes());
        Self {
            file: file.to_owned(),
            directory: directory.to_owned(),
            parents: Vec::new(),
            exposed: Value::unknown(),
            pending: locals.map(|local| (local.key.as_str(), &local.value)).collect(),
            locals: Members::new(),
        }
    }
}

impl<'f> Evaluator<'f, '_> {
    pub(super) fn evaluate(&mut self, scope: &mut Scope<'f>, expression: &'f Expression) -> Value {
        evaluate(&mut InFile { evaluator: self, scope }, expression)
    }

    /// A local value that refers to itself is an error.
    pub(super) fn local(&mut self, scope: &mut Scope<'f>, name: &str) -> Value {
        if let Some(expression) = scope.pending.remove(name) {
            let value = self.evaluate(scope, expression);
            scope.locals.insert(name.to_owned(), value);
        }
        scope.locals.get(name).cloned().unwrap_or(Value::Error)
    }
}

struct InFile<'a, 'f, 'r> {
    evaluator: &'a mut Evaluator<'f, 'r>,
    scope: &'a mut Scope<'f>,
}

impl Context for InFile<'_, '_, '_> {
    fn progress(&mut self) -> &mut Progress {
        &mut self.evaluator.progress
    }

    fn lookup(&mut self, root: &str, name: Option<&str>) -> Value {
        match (root, name) {
            ("local", Some(name)) => self.evaluator.local(self.scope, name),
            ("include", Some(name)) => self.scope.exposed.index(&Value::text(name)),
            ("include", None) => self.scope.exposed.clone(),
            ("values", _) => {
                let Evaluator { values, unit, directory, progress, .. } = &mut *self.evaluator;
                unit.lacks_values |=
                    values.is_none() && !progress.is_guarded && parent(&self.scope.file) == *directory;
                let values = values.clone().unwrap_or_else(Value::unknown);
                name.map(|name| values.index(&Value::text(name))).unwrap_or(values)
            }
            _ => Value::unknown(),
        }
    }

    fn call(&mut self, name: &str, arguments: &[Value]) -> Value {
        self.evaluator.call(self.scope, name, arguments)
    }
}
