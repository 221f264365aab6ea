//! Whether the configuration of a resource sets an argument. A plan does not tell: it omits `dynamic` blocks and
//! `ignore_changes`. Values are followed through locals, variables and module calls, as far as emptiness is evident.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::rc::Rc;

use hcl_edit::expr::{Expression, Traversal, TraversalOperator};
use hcl_edit::structure::{Block, Body};
use serde_json::Value;

use super::files::Files;
use super::syntax::{each, labelled, parse_literals, parse_native_file};

/// Expressions that are examined for one argument. It also ends a cycle of references.
const STEPS_MAX: usize = 100;

/// The name and content of each file of a module, by the names of its calls joined with dots. `None` if one is unreadable.
pub type ModuleFiles<'a> = &'a dyn Fn(&str) -> Option<Files>;

/// The configuration of a plan. Modules are parsed on first use.
pub(crate) struct Arguments<'a> {
    files: ModuleFiles<'a>,
    /// The plan's `variables`.
    variables: &'a Value,
    modules: RefCell<HashMap<String, Option<Rc<Source>>>>,
    steps_left: Cell<usize>,
}

#[derive(Default)]
struct Source {
    native: Vec<Body>,
    json: Vec<Value>,
}

impl Source {
    fn parse(files: Files) -> Option<Self> {
        let mut source = Self::default();
        for (name, bytes) in files {
            if name.ends_with(".json") {
                source.json.push(parse_literals(&name, &bytes).ok()?);
            } else {
                source.native.push(parse_native_file(&bytes).ok()?);
            }
        }
        Some(source)
    }

    fn blocks(&self, kind: &str, labels: &[&str]) -> Vec<&Body> {
        let all = self.native.iter().flat_map(|file| named(file, kind, labels));
        all.map(|block| &block.body).collect()
    }

    /// The block, unless an override file may change it.
    fn only(&self, kind: &str, labels: &[&str]) -> Option<&Body> {
        let is_in_json =
            self.json.iter().any(|file| labelled(&file[kind]).any(|(label, _)| label == labels[0]));
        let blocks = self.blocks(kind, labels);
        (blocks.len() == 1 && !is_in_json).then(|| blocks[0])
    }
}

fn named<'b>(body: &'b Body, kind: &str, labels: &[&str]) -> Vec<&'b Block> {
    let has_labels =
        |block: &Block| block.labels.iter().map(|label| label.as_str()).eq(labels.iter().copied());
    body.blocks().filter(|block| block.ident.as_str() == kind && has_labels(block)).collect()
}

fn value<'b>(body: &'b Body, name: &str) -> Option<&'b Expression> {
    body.get_attribute(name).map(|attribute| &attribute.value)
}

impl<'a> Arguments<'a> {
    pub(crate) fn new(files: ModuleFiles<'a>, variables: &'a Value) -> Self {
        Self { files, variables, modules: RefCell::default(), steps_left: Cell::default() }
    }

    /// `Some(true)` if the argument has a value to which a plan reverts, and `Some(false)` if it is absent or empty.
    /// `None` if that is not evident, or changes of the value are ignored. The address has no instance keys.
    pub(crate) fn is_enforced(&self, address: &str, argument: &str) -> Option<bool> {
        let (module, labels) = locate(address)?;
        let source = self.source(&module)?;
        let types = source.json.iter().flat_map(|file| labelled(&file["resource"]));
        let in_json: Vec<&Value> = types
            .filter(|(kind, _)| *kind == labels[0])
            .flat_map(|(_, resources)| each(&resources[labels[1]]))
            .collect();
        let mentions = |body: &&Value| {
            !body[argument].is_null() || labelled(&body["dynamic"]).any(|(name, _)| name == argument)
        };
        let bodies = source.blocks("resource", &labels);
        if in_json.iter().any(mentions) || bodies.len() + in_json.len() == 0 {
            return None;
        }
        let mut values = Vec::new();
        self.steps_left.set(STEPS_MAX);
        for body in &bodies {
            values.extend(named(body, argument, &[]).iter().map(|_| Some(true)));
            let dynamic = named(body, "dynamic", &[argument]).into_iter();
            let expressions =
                dynamic.filter_map(|block| value(&block.body, "for_each")).chain(value(body, argument));
            values.extend(expressions.map(|expression| self.has_value(&module, expression)));
        }
        if values.iter().all(|value| *value == Some(false)) {
            return Some(false);
        }
        let is_plain = bodies.len() == 1 && in_json.is_empty() && !ignores(bodies[0], argument);
        (is_plain && values.contains(&Some(true))).then_some(true)
    }

    /// Whether `ignore_changes` evidently covers the argument. The address has no instance keys.
    pub(crate) fn is_ignored(&self, address: &str, argument: &str) -> bool {
        let Some((module, labels)) = locate(address) else { return false };
        let Some(source) = self.source(&module) else { return false };
        source.blocks("resource", &labels).iter().any(|body| ignores(body, argument))
    }

    fn source(&self, module: &str) -> Option<Rc<Source>> {
        let read = || (self.files)(module).and_then(Source::parse).map(Rc::new);
        self.modules.borrow_mut().entry(module.to_owned()).or_insert_with(read).clone()
    }

    /// Whether an expression is neither null, empty nor false.
    fn has_value(&self, module: &str, expression: &Expression) -> Option<bool> {
        self.steps_left.set(self.steps_left.get().checked_sub(1)?);
        let inner = |expression: &Expression| self.has_value(module, expression);
        match expression {
            Expression::Null(_) => Some(false),
            Expression::Bool(flag) => Some(*flag.value()),
            Expression::String(text) => Some(!text.is_empty()),
            Expression::Array(items) => Some(!items.is_empty()),
            Expression::Object(members) => Some(!members.is_empty()),
            Expression::HeredocTemplate(_) => Some(true),
            Expression::Parenthesis(enclosed) => inner(enclosed.inner()),
            Expression::Conditional(choice) => {
                // A condition can also be the string "false", so only a false one is evident.
                let otherwise = inner(&choice.false_expr);
                otherwise.filter(|_| {
                    inner(&choice.cond_expr) == Some(false) || inner(&choice.true_expr) == otherwise
                })
            }
            Expression::ForExpr(each) => {
                inner(&each.intro.collection_expr).filter(|has_items| !has_items || each.cond.is_none())
            }
            Expression::FuncCall(call) => match call.name.name.as_str() {
                "jsonencode" | "file" | "templatefile" => Some(true),
                "concat" | "merge" => {
                    let parts: Vec<_> = call.args.iter().map(inner).collect();
                    if parts.contains(&Some(true)) {
                        Some(true)
                    } else {
                        parts.iter().all(Option::is_some).then_some(false)
                    }
                }
                // Only for strings is the first value that is not empty certain to be chosen.
                "coalesce" => call
                    .args
                    .iter()
                    .last()
                    .filter(|last| last.to_string().trim().starts_with("data."))
                    .and_then(inner),
                "toset" | "tolist" | "tomap" => inner(call.args.get(0)?),
                _ => None,
            },
            Expression::Traversal(traversal) => self.follow(module, traversal),
            _ => None,
        }
    }

    fn follow(&self, module: &str, traversal: &Traversal) -> Option<bool> {
        let (first, rest) = traversal.operators.split_first()?;
        let TraversalOperator::GetAttr(name) = first.value() else { return None };
        let (name, source) = (name.as_str(), self.source(module)?);
        match (traversal.expr.as_variable()?.as_str(), rest.is_empty()) {
            ("data", _) => (name == "aws_iam_policy_document").then_some(true),
            ("local", true) => {
                let all = source.blocks("locals", &[]).into_iter().filter_map(|body| value(body, name));
                let [local] = all.collect::<Vec<_>>()[..] else { return None };
                self.has_value(module, local)
            }
            ("var", true) if module.is_empty() => {
                let given = self.variables[name].get("value")?;
                let is_empty = given.as_array().is_some_and(Vec::is_empty)
                    || given.as_object().is_some_and(serde_json::Map::is_empty);
                // A variable from the environment or the command line is recorded as its text.
                let is_text = given.as_str().is_some_and(|text| !text.contains("Statement"));
                (!is_text || given == "")
                    .then_some(!(is_empty || given.is_null() || given == "" || *given == false))
            }
            ("var", true) => {
                let (caller, call) = module.rsplit_once('.').unwrap_or(("", module));
                let (calling, declaration) = (self.source(caller)?, source.only("variable", &[name])?);
                let default =
                    value(declaration, "default").and_then(|default| self.has_value(module, default));
                let Some(given) = value(calling.only("module", &[call])?, name) else { return default };
                // With `nullable = false`, null stands for the default.
                let may_take_default = default == Some(true) && value(declaration, "nullable").is_some();
                self.has_value(caller, given).filter(|has_value| *has_value || !may_take_default)
            }
            _ => None,
        }
    }
}

/// The key of a resource's module, and the resource's type and name.
fn locate(address: &str) -> Option<(String, [&str; 2])> {
    let parts: Vec<&str> = address.split('.').collect();
    let (calls, labels) = parts.split_last_chunk::<2>()?;
    Some((calls.iter().skip(1).step_by(2).copied().collect::<Vec<_>>().join("."), *labels))
}

fn ignores(resource: &Body, argument: &str) -> bool {
    let lists = named(resource, "lifecycle", &[])
        .into_iter()
        .filter_map(|block| value(&block.body, "ignore_changes"));
    lists.map(ToString::to_string).any(|list| {
        list.split(|c: char| !c.is_alphanumeric() && c != '_').any(|word| word == argument || word == "all")
    })
}
