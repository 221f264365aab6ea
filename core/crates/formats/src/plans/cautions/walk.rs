//! Visits what differs in one change, and lets the first rule that applies decide on it.

use std::collections::{BTreeSet, HashMap};

use serde_json::Value;

use super::attributes::{DOCUMENTS, RULE_LISTS};
use super::rules::{EVERY, Rule};
use super::{Harm, names, pairs, scopes};
use crate::plans::diff::paths::Step;
use crate::plans::drift::paths::{Path, has_mark};
use crate::plans::risk::{MEMBER_LISTS, is_hidden, items};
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
        let is_opaque =
            *unknown == true || is_hidden(after) || (is_hidden(before) && !items(after).is_empty());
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
        // Members leave all the time. Losing most of them at once is a mistake more often than not.
        let may_shrink = matches!(&self.names[..], [name] if MEMBER_LISTS.contains(&name.as_str()))
            && after.len() * 2 >= before.len();
        for [old_at, new_at] in pairs::differing(before, after) {
            let old = old_at.map_or(&Value::Null, |at| &before[at]);
            let [new, unknown] = new_at.map_or([&Value::Null; 2], |at| [&after[at], &unknown[at]]);
            if (new.is_null() && !self.is_update)
                || (new_at.is_none() && may_shrink)
                || is_housekeeping(old, new)
            {
                continue;
            }
            if new_at.is_none() && old.is_object() && pairs::setting_name(old).is_none() {
                // A removed block is one finding, even if it is empty.
                found.extend(self.harm(old, new, false).map(|harm| (path.clone(), harm)));
                continue;
            }
            let depth = path.len();
            path.extend(new_at.or(old_at).filter(|_| old.is_object() || new.is_object()).map(Step::At));
            let is_further_block = old_at.is_none()
                && !before.is_empty()
                && new.is_object()
                && pairs::setting_name(new).is_none()
                && !names::selects(RULE_LISTS, self.kind, &self.names);
            let was_new = self.is_new;
            self.is_new |= is_further_block;
            self.visit([old, new, unknown], path, found);
            self.is_new = was_new;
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
                let relevant = scopes::rules(kind, names).filter(|rule| rule.covers_new || !*is_new);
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

/// Whether a lifecycle rule only moves objects to another class, or is new and spares current data. Cloud Storage and
/// image registries say so in values, where patterns of names cannot see it.
fn is_housekeeping(old: &Value, new: &Value) -> bool {
    let keeps = |rule: &Value| {
        let action = &rule["action"][0]["type"];
        rule.is_null() || action == "SetStorageClass" || action == "AbortIncompleteMultipartUpload"
    };
    let exceeds = |name: &str, least| new["condition"][0][name].as_u64() > Some(least);
    let spares = exceeds("num_newer_versions", 1)
        || exceeds("days_since_noncurrent_time", 3)
        || new["condition"][0]["tag_state"] == "UNTAGGED"
        || new["selection"]["tagStatus"] == "untagged";
    // An unknown item is null too.
    new.is_object() && ((keeps(old) && keeps(new)) || (old.is_null() && spares))
}
