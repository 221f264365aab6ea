//! Reads both syntaxes into Terraform's JSON syntax, in which an expression is a template, and evaluates the templates
//! with the variables and local values of a module.

use std::collections::BTreeSet;

use hcl_edit::expr::{Expression, ObjectKey};
use hcl_edit::template::Element;
use serde_json::{Map, Value};

use super::syntax;
use crate::evaluation::{self, Context, Members, Progress, Value as Partial};

/// Stands for the parts of a text that cannot be evaluated.
pub(super) const UNKNOWN: char = '\u{fffd}';
/// Expressions that are evaluated for one value.
const STEPS_MAX: usize = 20_000;
const TEMPLATE_BYTES_MAX: usize = 16 << 10;

/// Parses a file with its expressions. A name that ends in `.json` selects the JSON syntax. The error never quotes the file.
pub fn parse_templates(name: &str, bytes: &[u8]) -> Result<Value, String> {
    parse_with(name, bytes, convert)
}

/// [`parse_templates`] for display: a template with `%{ if }` or `%{ for }` keeps its source.
pub(super) fn parse_as_written(name: &str, bytes: &[u8]) -> Result<Value, String> {
    parse_with(name, bytes, as_written)
}

fn as_written(expression: &Expression) -> Value {
    match (expression, convert(expression)) {
        (Expression::Array(items), _) => items.iter().map(as_written).collect(),
        (_, Value::String(text)) if text.contains(UNKNOWN) => expression.to_string().trim().into(),
        (_, converted) => converted,
    }
}

fn parse_with(name: &str, bytes: &[u8], convert: fn(&Expression) -> Value) -> Result<Value, String> {
    if name.ends_with(".json") {
        return syntax::parse_literals(name, bytes);
    }
    syntax::parse_native_file(bytes).map(|file| syntax::body(&file, convert))
}

fn convert(expression: &Expression) -> Value {
    let escaped = |text: &str| text.replace("${", "$${").replace("%{", "%%{");
    let element = |element: &Element| match element {
        Element::Literal(text) => escaped(text.as_str()),
        Element::Interpolation(inner) => format!("${{{}}}", inner.expr),
        Element::Directive(_) => UNKNOWN.to_string(),
    };
    match expression {
        Expression::Null(_) => Value::Null,
        Expression::String(text) => escaped(text.as_str()).into(),
        Expression::Number(number) => number.value().to_string().into(),
        Expression::Bool(flag) => (*flag.value()).into(),
        Expression::StringTemplate(parts) => parts.iter().map(element).collect::<String>().into(),
        Expression::HeredocTemplate(text) => text.template.iter().map(element).collect::<String>().into(),
        Expression::Array(items) => items.iter().map(convert).collect(),
        Expression::Object(object) => {
            let members = object.iter().map(|(key, value)| {
                let key = match key {
                    ObjectKey::Ident(name) => name.as_str(),
                    ObjectKey::Expression(key) => key.as_str().unwrap_or("\u{fffd}"),
                };
                (key.to_owned(), convert(value.expr()))
            });
            members.collect::<Map<_, _>>().into()
        }
        other => format!("${{{other}}}").into(),
    }
}

/// What `var` and `local` refer to in one module.
pub(super) struct Scope<'a> {
    variable: &'a dyn Fn(&str) -> Option<&'a Value>,
    locals: &'a Map<String, Value>,
}

impl<'a> Scope<'a> {
    pub(super) fn new(
        variable: &'a dyn Fn(&str) -> Option<&'a Value>,
        locals: &'a Map<String, Value>,
    ) -> Self {
        Self { variable, locals }
    }

    /// The text at a path of keys and indexes, with [`UNKNOWN`] for what cannot be evaluated. `None` if there is none.
    pub(super) fn text(&self, value: &Value, path: &[&str]) -> Option<String> {
        match (value, path.split_first()) {
            (Value::Object(members), Some((key, rest))) => self.text(members.get(*key)?, rest),
            (Value::Array(items), Some((key, rest))) => match key.parse::<usize>() {
                Ok(index) => self.text(items.get(index)?, rest),
                // A block.
                Err(_) => self.text(items.last()?, path),
            },
            _ => {
                let whole = self.start(Partial::unknown()).value(value);
                let found = path.iter().fold(whole, |value, key| value.index(&Partial::text(*key)));
                matches!(found, Partial::Text(_) | Partial::Either(_))
                    .then(|| found.as_text().replace(evaluation::UNKNOWN, "\u{fffd}"))
            }
        }
    }

    /// The texts that these values compare with `terraform.workspace`, and the keys of the maps that it indexes.
    pub(super) fn workspace_names(&self, values: &[Value]) -> BTreeSet<String> {
        let mut evaluation = self.start(Partial::symbol("workspace"));
        for value in self.locals.values().chain(values) {
            evaluation.value(value);
        }
        evaluation.progress.expected.remove("workspace").unwrap_or_default()
    }

    fn start(&self, workspace: Partial) -> InModule<'_, 'a> {
        let mut progress = Progress::limited(STEPS_MAX, TEMPLATE_BYTES_MAX);
        progress.keeps_alternatives = false;
        InModule { scope: self, workspace, progress, named: Members::new() }
    }
}

struct InModule<'s, 'a> {
    scope: &'s Scope<'a>,
    workspace: Partial,
    progress: Progress,
    /// The variables and local values that have been evaluated.
    named: Members,
}

impl InModule<'_, '_> {
    fn value(&mut self, value: &Value) -> Partial {
        match value {
            Value::Null => Partial::Null,
            Value::Bool(flag) => Partial::Bool(*flag),
            Value::Number(number) => Partial::text(number.to_string()),
            Value::String(text) if text.len() > TEMPLATE_BYTES_MAX => Partial::unknown(),
            Value::String(text) => {
                let value = match text.contains('{').then(|| super::parse_template(text)) {
                    None => Partial::text(text),
                    Some(Ok(template)) => evaluation::evaluate_template(self, &template),
                    Some(Err(_)) => Partial::Error,
                };
                match value {
                    Partial::Text(text) => Partial::text(text.replace(UNKNOWN, "\0")),
                    Partial::Error => Partial::unknown(),
                    other => other,
                }
            }
            Value::Array(items) => Partial::list(items.iter().map(|item| self.value(item)).collect()),
            Value::Object(members) => {
                let known = members.iter().filter(|(key, _)| !key.contains(UNKNOWN) && !key.contains("${"));
                let known = Members::from_iter(known.map(|(key, member)| (key.clone(), self.value(member))));
                let is_open = known.len() < members.len();
                Partial::map(known, is_open)
            }
        }
    }
}

impl Context for InModule<'_, '_> {
    fn progress(&mut self) -> &mut Progress {
        &mut self.progress
    }

    fn lookup(&mut self, root: &str, name: Option<&str>) -> Partial {
        let written = match (root, name) {
            ("path", Some("module" | "root")) => return Partial::text("."),
            ("terraform", Some("workspace")) => return self.workspace.clone(),
            ("var", Some(name)) => (self.scope.variable)(name),
            ("local", Some(name)) => self.scope.locals.get(name),
            _ => None,
        };
        let Some((written, name)) = written.zip(name) else { return Partial::unknown() };
        let key = format!("{root}.{name}");
        if let Some(value) = self.named.get(&key) {
            return value.clone();
        }
        // A value that refers to itself gets this one.
        self.named.insert(key.clone(), Partial::unknown());
        let value = self.value(written);
        self.named.insert(key, value.clone());
        value
    }
}
