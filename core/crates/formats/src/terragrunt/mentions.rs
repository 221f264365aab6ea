//! The paths that a unit passes to its module, in inputs, environment variables and generated files.

use std::collections::HashSet;
use std::rc::Rc;

use super::configs::Evaluator;
use super::paths::PathPattern;
use crate::evaluation::{ROOT, UNKNOWN, Value};

const WORD_ENDS: [char; 17] =
    [' ', '\t', '\r', '\n', '"', '\'', ';', ':', ',', '=', '(', ')', '{', '}', '|', '&', '\\'];

impl Evaluator<'_, '_> {
    /// Call it after the source is known: relative paths start at a copy of the module that also has the unit's files.
    pub(super) fn add_mentions(&mut self, layer: &Value) {
        let modules = self.unit.modules.iter().filter_map(PathPattern::known);
        let starts = Vec::from_iter(modules.chain([self.directory]).map(str::to_owned));
        let arguments = layer.get("terraform").and_then(|block| block.get("extra_arguments"));
        let blocks = arguments.into_iter().flat_map(Value::members);
        let variables = blocks.filter_map(|(_, block)| block.get("env_vars"));
        let passed = ["inputs", "generate"].into_iter().filter_map(|name| layer.get(name));
        for text in texts(passed.chain(variables).collect()) {
            let mut previous = "";
            // The whole text can be a path with spaces.
            let whole = Some(text).filter(|text| !text.contains([UNKNOWN, '$', '\n']));
            for word in whole.into_iter().chain(text.split(WORD_ENDS)).filter(|word| !word.is_empty()) {
                self.add_mention(&starts, word, previous == "source");
                previous = word;
            }
        }
    }

    fn add_mention(&mut self, starts: &[String], word: &str, is_source: bool) {
        // A leading `/` is what remains of `${path.module}/`.
        let relative = word.trim_start_matches('/').trim_start_matches("./");
        let path = match word.find(ROOT) {
            Some(at) => &word[at..],
            None if relative.starts_with("../") || (is_source && word.starts_with("./")) => relative,
            None => return,
        };
        // `$` starts an interpolation that Terraform or a shell evaluates.
        let path =
            path.split_once('$').map_or_else(|| path.to_owned(), |(start, _)| format!("{start}{UNKNOWN}"));
        for pattern in starts.iter().filter_map(|start| PathPattern::new(start, &path)) {
            // Such as `get_repo_root()`, which is a prefix or a label, and holds every other unit.
            let is_above = pattern.known().is_some_and(|path| {
                let prefix = format!("{path}/");
                path.is_empty() || starts.iter().any(|start| format!("{start}/").starts_with(&prefix))
            });
            if !is_above {
                let paths = if is_source { &mut self.unit.calls } else { &mut self.unit.mentions };
                paths.insert(pattern);
            }
        }
    }
}

/// Every text in the values. Collections can share members, so each is visited once.
fn texts(mut pending: Vec<&Value>) -> Vec<&str> {
    let (mut found, mut seen) = (Vec::new(), HashSet::new());
    while let Some(value) = pending.pop() {
        match value {
            Value::Text(text) => found.push(text.as_str()),
            Value::List(items) | Value::Either(items) if seen.insert(Rc::as_ptr(items).cast::<()>()) => {
                pending.extend(items.iter());
            }
            Value::Map { members, .. } if seen.insert(Rc::as_ptr(members).cast::<()>()) => {
                pending.extend(members.values());
            }
            Value::List(_)
            | Value::Either(_)
            | Value::Map { .. }
            | Value::Bool(_)
            | Value::Null
            | Value::Error => {}
        }
    }
    found
}
