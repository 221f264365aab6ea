//! The strings of one configuration file that may be paths, with the parts that cannot be evaluated marked as unknown.

use std::collections::BTreeSet;

use hcl_edit::expr::{Expression, FuncCall, Traversal, TraversalOperator};
use hcl_edit::structure::{Attribute, Body};
use hcl_edit::template::Element;
use hcl_edit::visit::{self, Visit};
use serde_json::Value;

/// Arguments that are paths however they are written.
const PATH_ARGUMENTS: [&str; 6] =
    ["chart", "context", "filename", "source_dir", "source_file", "source_path"];
const PROSE_ARGUMENTS: [&str; 3] = ["description", "error_message", "//"];
/// Functions that derive a name from a path, as in `basename(dirname(path.cwd))`.
const NAMING_FUNCTIONS: [&str; 8] =
    ["basename", "length", "regex", "regexall", "replace", "split", "substr", "trimprefix"];

/// A piece of a string.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Part {
    Text(String),
    /// `path.module`.
    Module,
    /// `path.root` or `path.cwd`.
    Root,
    Local(String),
    /// The name includes `var.`.
    Variable(String),
    Unknown,
}

/// How a string is used.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Usage {
    /// It may contain paths, as a command does.
    Text,
    Path,
    /// It is the directory of a `fileset` with this pattern.
    Set(Vec<Part>),
}

/// The result of scanning one file.
#[derive(Debug, Default)]
pub(super) struct Strings {
    pub used: BTreeSet<(Vec<Part>, Usage)>,
    /// A local value counts where it is used, so `"${path.module}/../.."` can be a prefix without being an input.
    pub locals: Vec<(String, Vec<Part>)>,
    /// The literal defaults of variables, named as in [`Part::Variable`].
    pub defaults: Vec<(String, Vec<Part>)>,
    is_naming: bool,
}

/// Whether [`Strings::has_path`] can be true for a file in the native syntax. Much faster than parsing it.
pub(super) fn may_have_path(text: &str) -> bool {
    let is_name = |character: char| character.is_ascii_alphanumeric() || character == '_';
    let has_name = |start: &str, next: char| {
        text.match_indices(start).any(|(at, _)| {
            !text[..at].ends_with(is_name)
                && text[at..].trim_start_matches(is_name).trim_start().starts_with([next, '/', '#'])
        })
    };
    text.contains("..")
        || has_name("path", '.')
        || ["file", "templatefile", "dirname"].iter().any(|function| has_name(function, '('))
        || PATH_ARGUMENTS.iter().any(|argument| has_name(argument, '='))
}

impl Strings {
    /// Whether a string is used as a path or can start a path. Without such a file, a module reads nothing.
    pub(super) fn has_path(&self) -> bool {
        let strings =
            self.used.iter().map(|(parts, _)| parts).chain(self.locals.iter().map(|(_, parts)| parts));
        self.used.iter().any(|(_, usage)| *usage != Usage::Text)
            || strings.flatten().any(|part| match part {
                Part::Text(text) => text.contains(".."),
                Part::Module | Part::Root => true,
                Part::Local(_) | Part::Variable(_) | Part::Unknown => false,
            })
    }

    pub(super) fn scan_native(&mut self, file: &Body) {
        file.attributes().for_each(|attribute| self.visit_attr(attribute));
        for block in file.blocks() {
            for attribute in block.body.attributes() {
                match (block.ident.as_str(), attribute.key.as_str()) {
                    ("module", "source") => {}
                    ("variable", "default") => {
                        let parts = self.evaluate(&attribute.value);
                        if let ([label], [Part::Text(_)]) = (&block.labels[..], &parts[..]) {
                            self.defaults.push((format!("var.{}", label.as_str()), parts.clone()));
                        }
                        self.add_text(parts);
                    }
                    ("locals", name) => {
                        let parts = self.evaluate(&attribute.value);
                        self.locals.push((name.to_owned(), parts));
                    }
                    _ => self.visit_attr(attribute),
                }
            }
            block.body.blocks().for_each(|inner| self.visit_block(inner));
        }
    }

    /// `keys` leads from the top of the file to `value`.
    pub(super) fn scan_json<'v>(&mut self, keys: &mut Vec<&'v str>, value: &'v Value) {
        match value {
            Value::Array(items) => items.iter().for_each(|item| self.scan_json(keys, item)),
            Value::Object(members) => {
                for (key, member) in members {
                    keys.push(key);
                    self.scan_json(keys, member);
                    keys.pop();
                }
            }
            Value::String(text) if !matches!(keys[..], ["module", _, "source"]) => {
                let name = keys.last().copied().unwrap_or_default();
                let is_plain = !text.contains('{') && !text.contains("..");
                if is_plain && !PATH_ARGUMENTS.contains(&name) && !matches!(keys[..], ["locals", _]) {
                    return;
                }
                let Ok(template) = crate::configurations::parse_template(text) else { return };
                let parts = self.template(template.iter());
                if let ["locals", _] = keys[..] {
                    self.locals.push((name.to_owned(), parts));
                } else {
                    self.add_argument(name, parts);
                }
            }
            _ => {}
        }
    }

    fn add_argument(&mut self, name: &str, parts: Vec<Part>) {
        if PATH_ARGUMENTS.contains(&name) {
            self.used.insert((parts, Usage::Path));
        } else if !PROSE_ARGUMENTS.contains(&name) {
            self.add_text(parts);
        }
    }

    fn add_text(&mut self, parts: Vec<Part>) {
        let may_be_path = |part: &Part| match part {
            Part::Text(text) => text.contains("../"),
            Part::Module | Part::Root | Part::Local(_) => true,
            Part::Variable(_) | Part::Unknown => false,
        };
        if !self.is_naming && parts.iter().any(may_be_path) {
            self.used.insert((parts, Usage::Text));
        }
    }

    /// Also scans the operands of everything that is unknown.
    fn evaluate(&mut self, expression: &Expression) -> Vec<Part> {
        let known = match expression {
            Expression::String(text) => Some(vec![Part::Text(text.as_str().to_owned())]),
            Expression::StringTemplate(template) => Some(self.template(template.iter())),
            Expression::HeredocTemplate(heredoc) => Some(self.template(heredoc.template.iter())),
            Expression::Parenthesis(inner) => Some(self.evaluate(inner.inner())),
            Expression::Traversal(traversal) => reference(traversal).map(|part| vec![part]),
            Expression::FuncCall(call) => self.call(call),
            _ => None,
        };
        known.unwrap_or_else(|| {
            visit::visit_expr(self, expression);
            vec![Part::Unknown]
        })
    }

    fn template<'e>(&mut self, elements: impl Iterator<Item = &'e Element>) -> Vec<Part> {
        let mut parts = Vec::new();
        for element in elements {
            match element {
                Element::Literal(text) => parts.push(Part::Text(text.as_str().to_owned())),
                Element::Interpolation(inner) => parts.extend(self.evaluate(&inner.expr)),
                Element::Directive(directive) => {
                    self.visit_directive(directive);
                    parts.push(Part::Unknown);
                }
            }
        }
        parts
    }

    /// `None` if the arguments have not been scanned.
    fn call(&mut self, call: &FuncCall) -> Option<Vec<Part>> {
        let arguments: Vec<&Expression> = call.args.iter().collect();
        match (call.name.name.as_str(), arguments.as_slice()) {
            ("abspath" | "pathexpand", [path]) => return Some(self.evaluate(path)),
            ("dirname", [path]) => {
                return Some([self.evaluate(path), vec![Part::Text("/..".into())]].concat());
            }
            ("format", [Expression::String(format), values @ ..]) => {
                return Some(self.format(format, values));
            }
            ("join", [Expression::String(separator), Expression::Array(items)]) => {
                let items: Vec<Vec<Part>> = items.iter().map(|item| self.evaluate(item)).collect();
                return Some(items.join(&Part::Text(separator.as_str().to_owned())));
            }
            ("fileset", [directory, pattern]) => {
                let used = (self.evaluate(directory), Usage::Set(self.evaluate(pattern)));
                self.used.insert(used);
            }
            (name, [path, others @ ..]) if name.starts_with("file") || name == "templatefile" => {
                self.add_path(path);
                others.iter().for_each(|other| self.visit_expr(other));
            }
            (name, _) if NAMING_FUNCTIONS.contains(&name) => {
                let was_naming = std::mem::replace(&mut self.is_naming, true);
                arguments.iter().for_each(|argument| self.visit_expr(argument));
                self.is_naming = was_naming;
            }
            _ => return None,
        }
        Some(vec![Part::Unknown])
    }

    fn add_path(&mut self, path: &Expression) {
        if let Expression::Conditional(choice) = path {
            self.visit_expr(&choice.cond_expr);
            self.add_path(&choice.true_expr);
            self.add_path(&choice.false_expr);
        } else {
            let parts = self.evaluate(path);
            self.used.insert((parts, Usage::Path));
        }
    }

    /// Only `%s` and `%v` are evaluated. Everything from the first other verb on is unknown.
    fn format(&mut self, format: &str, values: &[&Expression]) -> Vec<Part> {
        let (mut pieces, mut values) = (format.split('%'), values.iter());
        let mut parts = vec![Part::Text(pieces.next().unwrap_or_default().to_owned())];
        for piece in pieces {
            let Some((text, value)) =
                piece.strip_prefix(['s', 'v']).and_then(|text| Some((text, values.next()?)))
            else {
                parts.push(Part::Unknown);
                break;
            };
            parts.extend(self.evaluate(value));
            parts.push(Part::Text(text.to_owned()));
        }
        values.for_each(|value| self.visit_expr(value));
        parts
    }
}

impl Visit for Strings {
    fn visit_attr(&mut self, attribute: &Attribute) {
        let parts = self.evaluate(&attribute.value);
        self.add_argument(attribute.key.as_str(), parts);
    }

    fn visit_expr(&mut self, expression: &Expression) {
        let parts = self.evaluate(expression);
        self.add_text(parts);
    }
}

fn reference(traversal: &Traversal) -> Option<Part> {
    let [operator] = traversal.operators.as_slice() else { return None };
    let TraversalOperator::GetAttr(name) = operator.value() else { return None };
    match (traversal.expr.as_variable()?.as_str(), name.as_str()) {
        ("path", "module") => Some(Part::Module),
        ("path", "root" | "cwd") => Some(Part::Root),
        ("var", name) => Some(Part::Variable(format!("var.{name}"))),
        ("local", name) => Some(Part::Local(name.to_owned())),
        _ => None,
    }
}
