//! Compares a merged change with what the runs that took the place of its own run have applied.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use crate::formats::plans::{ChangeKind, PlanAction, PlanChange};

/// The addresses that are stored for a change that was applied in part.
const NAMED_MAX: usize = 10;

/// How much of a merged change was not applied. It is stored.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "of", rename_all = "snake_case")]
pub(crate) enum Omission {
    #[default]
    Nothing,
    /// Some of the `count` resources whose change is missing or incomplete.
    Part {
        addresses: Vec<String>,
        count: usize,
    },
    All,
    /// A plan can no longer be read.
    Unknown,
}

impl Omission {
    pub(crate) fn is_certain(&self) -> bool {
        matches!(self, Self::Part { .. } | Self::All)
    }
}

/// The changes of resources that one or more plans make: by address and action, the attributes that get a known value.
#[derive(Default)]
pub(crate) struct Effects(BTreeMap<(String, &'static str), Attributes>);

#[derive(Default)]
struct Attributes {
    paths: BTreeSet<String>,
    is_cut: bool,
}

impl Effects {
    pub(crate) fn add(&mut self, change: PlanChange, is_applied: bool) {
        if change.kind != ChangeKind::Resource || matches!(change.action, PlanAction::NoOp | PlanAction::Read)
        {
            return;
        }
        let entry = self.0.entry((change.address, change.action.as_str())).or_default();
        entry.is_cut |= change.attributes_left_out > 0;
        // An unknown value follows from another change, and the attributes of a deleted resource say nothing.
        let own = change.attributes.iter().filter(|one| is_applied || !one.known_after_apply);
        if !matches!(change.action, PlanAction::Delete | PlanAction::Forget) {
            entry.paths.extend(own.map(|one| without_indexes(&one.path)));
        }
    }

    /// What `applied` lacks of these changes. Another value for the same attribute is a further change, not a revert.
    pub(crate) fn omitted_by(&self, applied: &Self) -> Omission {
        let (mut missing, mut has_any) = (BTreeSet::new(), false);
        for ((address, action), planned) in &self.0 {
            let find = |action: PlanAction| applied.0.get(&(address.clone(), action.as_str()));
            // A new resource has every value of the code.
            let is_recreated = *action == PlanAction::Update.as_str() && find(PlanAction::Replace).is_some();
            let later = applied.0.get(&(address.clone(), *action));
            let count = |later: &Attributes| planned.paths.iter().filter(|path| later.has(path)).count();
            let made = later.map(count);
            let is_whole = is_recreated || made == Some(planned.paths.len());
            has_any |= is_whole || made.is_some_and(|made| made > 0);
            missing.extend((!is_whole).then_some(address));
        }
        match missing.len() {
            0 => Omission::Nothing,
            _ if !has_any => Omission::All,
            count => {
                Omission::Part { addresses: missing.into_iter().take(NAMED_MAX).cloned().collect(), count }
            }
        }
    }
}

impl Attributes {
    fn has(&self, path: &str) -> bool {
        let contains = |outer: &str, inner: &str| {
            inner.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
        };
        self.is_cut
            || self.paths.contains(path)
            || self.paths.iter().any(|own| contains(own, path) || contains(path, own))
    }
}

/// An element that another change adds to a list shifts the indexes after it.
fn without_indexes(path: &str) -> String {
    let is_index = |part: &str| part.split_once(']').is_some_and(|(index, _)| index.parse::<u32>().is_ok());
    let parts = path
        .split('[')
        .map(|part| if is_index(part) { part.trim_start_matches(char::is_numeric) } else { part });
    Vec::from_iter(parts).join("[")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Each entry is `ADDRESS ACTION PATH…`. A path that ends in `?` is known only after the apply.
    fn effects(entries: &[&str], is_applied: bool) -> Effects {
        let mut effects = Effects::default();
        for entry in entries {
            let words = Vec::from_iter(entry.split(' '));
            let attribute = |path: &&str| json!({ "path": path.trim_end_matches('?'), "known_after_apply": path.ends_with('?') });
            let change = json!({
                "address": words[0], "kind": "resource", "action": words[1], "risk": [],
                "attributes": Vec::from_iter(words[2..].iter().map(attribute)),
            });
            effects.add(serde_json::from_value(change).unwrap(), is_applied);
        }
        effects
    }

    #[test]
    fn a_later_run_omits_the_changes_that_its_plan_lacks() {
        let part = |address: &str| Omission::Part { addresses: vec![address.to_owned()], count: 1 };
        let cases: [(&[&str], &[&str], Omission); 11] = [
            (&["a create size"], &["a create size tags", "b create"], Omission::Nothing),
            (&["a create size"], &["b create size"], Omission::All),
            (&["a create", "b delete id"], &["a create"], part("b")),
            (&["a update size tags.team"], &["a update size tags.owner"], part("a")),
            (&["a update size"], &["a update image"], Omission::All),
            (&["a delete size"], &["a update size"], Omission::All),
            (&["a delete size"], &["a delete image"], Omission::Nothing),
            (&["a update size"], &["a replace zone"], Omission::Nothing),
            (&["a update size arn?"], &["a update size?"], Omission::Nothing),
            (&["a update rule[0].port tags"], &["a update rule[12].port tags.team"], Omission::Nothing),
            (&["a update size"], &["a update size_max"], Omission::All),
        ];
        for (planned, applied, expected) in cases {
            assert_eq!(
                effects(planned, false).omitted_by(&effects(applied, true)),
                expected,
                "{planned:?} {applied:?}"
            );
        }
    }
}
