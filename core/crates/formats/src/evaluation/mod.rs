//! Partial evaluation of HCL expressions, for Terraform modules and Terragrunt configurations.
//!
//! A conditional that cannot be decided gives both branches, and anything unknown becomes a wildcard. Every operand is
//! evaluated, so that a [`Context`] sees each file that may be read.

pub(crate) mod builtins;
mod expressions;
mod values;

use std::collections::{BTreeMap, BTreeSet};

use hcl_edit::expr::Expression;

pub(crate) use expressions::{evaluate, evaluate_template};
pub(crate) use values::{Members, ROOT, UNKNOWN, Value, split_symbol};

/// Defines the names and functions of an expression.
pub(crate) trait Context {
    fn progress(&mut self) -> &mut Progress;

    /// The value of `root.name`, or of `root` alone.
    fn lookup(&mut self, root: &str, name: Option<&str>) -> Value;

    fn call(&mut self, name: &str, arguments: &[Value]) -> Value {
        builtins::call(name, arguments)
    }

    /// A value to use instead of evaluating the expression.
    fn intercept(&mut self, _expression: &Expression) -> Option<Value> {
        None
    }

    /// Receives the operands and bodies of a template directive, whose result is unknown.
    fn discard(&mut self, _value: &Value) {}
}

/// The limits and findings that nested evaluations share. The default has no limits.
#[derive(Debug)]
pub(crate) struct Progress {
    steps_left: usize,
    depth_left: usize,
    text_bytes_max: usize,
    /// Otherwise a value with alternatives is unknown.
    pub keeps_alternatives: bool,
    /// Whether an expression was skipped because of a limit.
    pub is_exhausted: bool,
    /// Whether the current expression is inside `try` or `can`.
    pub is_guarded: bool,
    /// For each [symbol](Value::symbol), the texts that it is compared with and the keys of the maps that it indexes.
    pub expected: BTreeMap<String, BTreeSet<String>>,
}

/// Nested expressions, including those of the local values and files that they refer to.
const DEPTH_MAX: usize = 96;

impl Progress {
    pub(crate) fn limited(steps_max: usize, text_bytes_max: usize) -> Self {
        Self { steps_left: steps_max, depth_left: DEPTH_MAX, text_bytes_max, ..Self::default() }
    }

    /// Records a text, the items of a list or the keys of a map as values of `symbol`, if that is a symbol.
    pub(crate) fn expect(&mut self, symbol: &Value, among: &Value) {
        if let Some((name, "")) = symbol.as_text().strip_prefix(UNKNOWN).and_then(split_symbol) {
            let texts = among.texts().chain(among.members().map(|(key, _)| key.as_str()));
            let known = texts.filter(|text| !text.contains(UNKNOWN)).map(str::to_owned);
            self.expected.entry(name.to_owned()).or_default().extend(known);
        }
    }
}

impl Default for Progress {
    fn default() -> Self {
        Self {
            steps_left: usize::MAX,
            depth_left: usize::MAX,
            text_bytes_max: usize::MAX,
            keeps_alternatives: true,
            is_exhausted: false,
            is_guarded: false,
            expected: BTreeMap::new(),
        }
    }
}
