//! The strings of one configuration file that may be paths, with the parts that cannot be evaluated marked as unknown.

use std::collections::BTreeSet;

use hcl_edit::expr::{Expression, FuncCall, TraversalOperator};
use hcl_edit::structure::{Attribute, Body};
use hcl_edit::visit::{self, Visit};
use serde_json::Value;

use crate::evaluation::{
    Context, Progress, UNKNOWN, Value as Partial, builtins, evaluate, evaluate_template, split_symbol,
};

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
    progress: Progress,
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
                let parts = parts(&evaluate_template(self, &template));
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

    fn evaluate(&mut self, expression: &Expression) -> Vec<Part> {
        parts(&evaluate(self, expression))
    }

    /// `None` if the arguments have not been scanned.
    fn scan_call(&mut self, call: &FuncCall) -> Option<Partial> {
        let arguments: Vec<&Expression> = call.args.iter().collect();
        match (call.name.name.as_str(), arguments.as_slice()) {
            ("abspath" | "pathexpand", [path]) => return Some(evaluate(self, path)),
            ("dirname", [path]) => {
                return Some(Partial::text(format!("{}/..", evaluate(self, path).as_text())));
            }
            ("format", [Expression::String(_), ..]) => {
                return Some(self.build(&arguments, |values| builtins::call("format", values)));
            }
            ("join", [Expression::String(separator), Expression::Array(items)]) => {
                return Some(self.build(&Vec::from_iter(items.iter()), |items| {
                    builtins::call(
                        "join",
                        &[Partial::text(separator.as_str()), Partial::list(items.to_vec())],
                    )
                }));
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
        Some(Partial::unknown())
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

    /// Builds a text from operands. Those that the result lacks, other than a format, count on their own.
    fn build(&mut self, operands: &[&Expression], function: impl Fn(&[Partial]) -> Partial) -> Partial {
        let values = Vec::from_iter(operands.iter().map(|operand| evaluate(self, operand)));
        let result = function(&values);
        for value in &values {
            if !value.as_text().contains('%') && !result.as_text().contains(value.as_text()) {
                self.discard(value);
            }
        }
        result
    }
}

/// A file is scanned without the rest of its module, so references stay symbols.
impl Context for Strings {
    fn progress(&mut self) -> &mut Progress {
        &mut self.progress
    }

    fn lookup(&mut self, root: &str, name: Option<&str>) -> Partial {
        name.map_or_else(Partial::unknown, |name| Partial::symbol(&format!("{root}.{name}")))
    }

    /// Only texts are evaluated. Every branch and member of another expression counts, because a missed path is a missed run.
    fn intercept(&mut self, expression: &Expression) -> Option<Partial> {
        let scanned = match expression {
            Expression::String(_)
            | Expression::StringTemplate(_)
            | Expression::HeredocTemplate(_)
            | Expression::Parenthesis(_) => return None,
            Expression::Traversal(traversal) => {
                match (traversal.expr.as_variable(), &traversal.operators[..]) {
                    (Some(_), [only]) if matches!(only.value(), TraversalOperator::GetAttr(_)) => {
                        return None;
                    }
                    _ => None,
                }
            }
            Expression::FuncCall(call) => self.scan_call(call),
            _ => None,
        };
        Some(scanned.unwrap_or_else(|| {
            visit::visit_expr(self, expression);
            Partial::unknown()
        }))
    }

    fn discard(&mut self, value: &Partial) {
        self.add_text(parts(value));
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

fn parts(value: &Partial) -> Vec<Part> {
    let mut pieces = value.as_text().split(UNKNOWN);
    let start = pieces.next().filter(|text| !text.is_empty() || value.known().is_some());
    let mut parts = Vec::from_iter(start.map(|text| Part::Text(text.to_owned())));
    for piece in pieces {
        let (symbol, text) = split_symbol(piece).unwrap_or(("", piece));
        parts.push(match symbol.split_once('.') {
            Some(("path", "module")) => Part::Module,
            Some(("path", "root" | "cwd")) => Part::Root,
            Some(("var", _)) => Part::Variable(symbol.to_owned()),
            Some(("local", name)) => Part::Local(name.to_owned()),
            _ => Part::Unknown,
        });
        parts.extend((!text.is_empty()).then(|| Part::Text(text.to_owned())));
    }
    parts
}
