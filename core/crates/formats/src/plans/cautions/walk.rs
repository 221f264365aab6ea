//! Visits what differs in one change, and lets the first rule that applies decide on it.

use std::collections::{BTreeSet, HashMap};

use serde_json::Value;

use super::attributes::{DOCUMENTS, EVERY, RULES, Rule};
use super::{Harm, names, pairs};
use crate::plans::diff::paths::Step;
use crate::plans::drift::paths::{Path, has_mark};
use crate::plans::risk::{is_hidden, items};
use crate::yaml::{self, Dialect};

/// Larger JSON or YAML documents in attributes are compared as texts.
const DOCUMENT_BYTES_MAX: usize = 256 << 10;

/// The rules that select an attribute, by whether the object is new, its type and the path. Plans repeat these often.
pub(super) type Matches = HashMap<(bool, String), Vec<&'static Rule>>;

/// A value before the change, after it, and its part of `after_unknown`.
type Sides<'v> = [&'v Value; 3];
type Found<'v> = Vec<(Path<'v>, Harm)>;

pub(super) struct Walk<'a> {
    /// The resource type as the tables name it.
    pub(super) kind: &'a str,
    /// Whether the change leaves every existing object alone.
    pub(super) is_new: bool,
    /// Otherwise, everything that the provider fills in is unknown or missing, which means nothing.
    pub(super) is_update: bool,
    pub(super) computed: &'a [String],
    pub(super) matches: &'a mut Matches,
    /// The path as the tables name it, without positions.
    pub(super) names: Vec<String>,
}

impl Walk<'_> {
    pub(super) fn run<'v>(mut self, change: &'v Value) -> Found<'v> {
        let mut found = Vec::new();
        self.visit(
            ["before", "after", "after_unknown"].map(|side| &change[side]),
            &mut Vec::new(),
            &mut found,
        );
        found
    }

    fn visit<'v>(&mut self, sides: Sides<'v>, path: &mut Path<'v>, found: &mut Found<'v>) {
        let [before, after, unknown] = sides;
        let is_opaque = *unknown == true || is_hidden(before) || is_hidden(after);
        if !is_opaque && (before.is_array() || after.is_array()) {
            self.visit_items(sides, path, found);
        } else if !is_opaque && (before.is_object() || after.is_object()) {
            self.visit_members(sides, path, found);
        } else if let Some([before, after]) = self.documents(before, after).filter(|_| !is_opaque) {
            let mut inside = Vec::new();
            self.visit([&before, &after, &Value::Null], &mut Vec::new(), &mut inside);
            found.extend(inside.first().map(|(_, harm)| (path.clone(), *harm)));
        } else {
            found.extend(self.harm(before, after, is_opaque).map(|harm| (path.clone(), harm)));
        }
    }

    fn visit_members<'v>(&mut self, sides: Sides<'v>, path: &mut Path<'v>, found: &mut Found<'v>) {
        let setting = pairs::setting_name(sides[1]).or_else(|| pairs::setting_name(sides[0]));
        let keys = sides.into_iter().filter_map(Value::as_object).flat_map(|object| object.keys());
        for key in keys.collect::<BTreeSet<_>>() {
            let inner @ [before, after, unknown] = sides.map(|side| &side[key]);
            let is_unchanged = before == after && !has_mark(unknown);
            let is_computed =
                (after.is_null() && !self.is_update) || (path.is_empty() && self.computed.contains(key));
            if is_unchanged || is_computed {
                continue;
            }
            let depth = self.names.len();
            self.names.push(names::plain(key));
            self.names.extend(setting.filter(|_| key == "value").map(names::plain));
            path.push(Step::Name(key));
            self.visit(inner, path, found);
            path.pop();
            self.names.truncate(depth);
        }
    }

    fn visit_items<'v>(&mut self, sides: Sides<'v>, path: &mut Path<'v>, found: &mut Found<'v>) {
        let [before, after, unknown] = sides;
        let (before, after) = (items(before), items(after));
        for [old_at, new_at] in pairs::differing(before, after) {
            let old = old_at.map_or(&Value::Null, |at| &before[at]);
            let [new, unknown] = new_at.map_or([&Value::Null; 2], |at| [&after[at], &unknown[at]]);
            if new.is_null() && !self.is_update {
                continue;
            }
            if new_at.is_none() && old.is_object() && pairs::setting_name(old).is_none() {
                // A removed block is one finding, even if it is empty.
                found.extend(self.harm(old, new, false).map(|harm| (path.clone(), harm)));
                continue;
            }
            let depth = path.len();
            path.extend(new_at.or(old_at).filter(|_| old.is_object() || new.is_object()).map(Step::At));
            self.visit([old, new, unknown], path, found);
            path.truncate(depth);
        }
    }

    fn documents(&self, before: &Value, after: &Value) -> Option<[Value; 2]> {
        let parse = |side: &Value| {
            let text = side.as_str().unwrap_or_default().as_bytes();
            let fitting = Some(text).filter(|text| text.len() <= DOCUMENT_BYTES_MAX)?;
            match fitting {
                [] => Some(Value::Null),
                _ => yaml::parse(fitting, Dialect::Helm).ok()?.to_helm_json(Dialect::Helm).ok(),
            }
        };
        let is_document = |side: &Value| side.is_object() || side.is_array();
        let may_be = after.as_str().is_some_and(|text| text.contains(':'));
        if !may_be || !names::selects(DOCUMENTS, self.kind, &self.names) {
            return None;
        }
        Some([parse(before)?, parse(after).filter(is_document)?])
    }

    fn harm(&mut self, before: &Value, after: &Value, is_opaque: bool) -> Option<Harm> {
        // Outside an update, a new hidden value is ordinary: a password, for example.
        let is_empty = |side: &Value| side.is_null() || side == "";
        if is_empty(before) && if is_opaque { !self.is_update } else { is_empty(after) } {
            return None;
        }
        let Self { kind, is_new, names, .. } = self;
        let rules =
            self.matches.entry((*is_new, format!("{kind}:{}", names.join(".")))).or_insert_with(|| {
                let relevant = RULES.iter().filter(|rule| rule.covers_new || !*is_new);
                relevant.filter(|rule| names::selects(rule.patterns, kind, names)).collect()
            });
        rules.iter().find_map(|rule| {
            let is_harmful = if is_opaque {
                (rule.patterns != EVERY && rule.condition.may_hold(before)).then_some(true)
            } else {
                rule.condition.holds(before, after)
            };
            is_harmful.map(|is_harmful| rule.harm.filter(|_| is_harmful))
        })?
    }
}
