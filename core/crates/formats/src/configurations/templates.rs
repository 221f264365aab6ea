//! Reads both syntaxes into Terraform's JSON syntax, in which an expression is a template, and evaluates the templates that
//! consist of literals, locals, variables and `merge`.

use std::cell::Cell;

use hcl_edit::expr::{Expression, ObjectKey, TraversalOperator};
use hcl_edit::template::Element;
use serde_json::{Map, Value};

use super::syntax;

/// Stands for the parts of a text that cannot be evaluated.
pub(super) const UNKNOWN: char = '\u{fffd}';
/// Templates that are evaluated for one value. It also ends a cycle of references.
const STEPS_MAX: usize = 40;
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
    let text = String::from_utf8_lossy(bytes);
    if name.ends_with(".json") {
        return syntax::parse(&text, true);
    }
    syntax::parse_native(&text.trim_start_matches('\u{feff}').replace("\r\n", "\n"))
        .map(|file| syntax::body(&file, convert))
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
            let members = object.iter().filter_map(|(key, value)| {
                let key = match key {
                    ObjectKey::Ident(name) => name.as_str(),
                    ObjectKey::Expression(key) => key.as_str()?,
                };
                Some((key.to_owned(), convert(value.expr())))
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
    steps_left: Cell<usize>,
}

impl<'a> Scope<'a> {
    pub(super) fn new(
        variable: &'a dyn Fn(&str) -> Option<&'a Value>,
        locals: &'a Map<String, Value>,
    ) -> Self {
        Self { variable, locals, steps_left: Cell::default() }
    }

    /// The text at a path of keys and indexes, with [`UNKNOWN`] for what cannot be evaluated. `None` if there is none.
    pub(super) fn text(&self, value: &Value, path: &[&str]) -> Option<String> {
        self.steps_left.set(STEPS_MAX);
        self.at(value, path)
    }

    fn at(&self, value: &Value, path: &[&str]) -> Option<String> {
        match (value, path.split_first()) {
            (Value::String(text), _) => self.template(text, path),
            (Value::Number(number), None) => Some(number.to_string()),
            (Value::Object(members), Some((key, rest))) => self.at(members.get(*key)?, rest),
            (Value::Array(items), Some((key, rest))) => match key.parse::<usize>() {
                Ok(index) => self.at(items.get(index)?, rest),
                // A block.
                Err(_) => self.at(items.last()?, path),
            },
            _ => None,
        }
    }

    fn template(&self, text: &str, path: &[&str]) -> Option<String> {
        let steps_left = self.steps_left.get().checked_sub(1).filter(|_| text.len() <= TEMPLATE_BYTES_MAX);
        let Some((steps_left, Ok(template))) = steps_left.map(|left| (left, super::parse_template(text)))
        else {
            return Some(UNKNOWN.into());
        };
        self.steps_left.set(steps_left);
        if let [Element::Interpolation(only)] = Vec::from_iter(template.iter())[..] {
            return self.expression(&only.expr, path);
        }
        let part = |element: &Element| match element {
            Element::Literal(text) => text.as_str().to_owned(),
            Element::Interpolation(inner) => {
                self.expression(&inner.expr, &[]).unwrap_or_else(|| UNKNOWN.into())
            }
            Element::Directive(_) => UNKNOWN.into(),
        };
        path.is_empty().then(|| template.iter().map(part).collect())
    }

    fn expression(&self, expression: &Expression, path: &[&str]) -> Option<String> {
        let unknown = || Some(UNKNOWN.to_string());
        let traversal = match expression {
            Expression::Traversal(traversal) => traversal,
            Expression::Parenthesis(enclosed) => return self.expression(enclosed.inner(), path),
            Expression::String(_) | Expression::Number(_) => return self.at(&convert(expression), path),
            Expression::Object(_) if !path.is_empty() => return self.at(&convert(expression), path),
            Expression::FuncCall(call) if call.name.name.as_str() == "merge" && !call.args.expand_final() => {
                let maps = Vec::from_iter(call.args.iter());
                return maps.into_iter().rev().find_map(|map| self.expression(map, path));
            }
            _ => return unknown(),
        };
        let keys = traversal.operators.iter().map(|operator| match operator.value() {
            TraversalOperator::GetAttr(name) => Some(name.as_str().to_owned()),
            TraversalOperator::Index(key) => self.expression(key, &[]).filter(|key| !key.contains(UNKNOWN)),
            _ => None,
        });
        let Some(keys) = keys.collect::<Option<Vec<String>>>() else { return unknown() };
        let keys = Vec::from_iter(keys.iter().map(String::as_str).chain(path.iter().copied()));
        let (value, rest) = match (traversal.expr.as_variable().map(|root| root.as_str()), keys.split_first())
        {
            (Some("path"), _) => return Some(".".into()),
            (Some("var"), Some((name, rest))) => ((self.variable)(name), rest),
            (Some("local"), Some((name, rest))) => (self.locals.get(*name), rest),
            _ => return unknown(),
        };
        value.map_or_else(unknown, |value| self.at(value, rest))
    }
}
