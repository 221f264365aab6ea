//! Compares a merged change with what the runs that took the place of its own run have applied.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::formats::plans::{AttributeChange, ChangeKind, OUTPUTS_PART, PlanAction, PlanChange};

/// The addresses that are stored for a change that was applied in part.
const NAMED_MAX: usize = 10;
/// Stands for a sensitive value. It is not JSON, and a line has no line break.
const SENSITIVE: &str = "\n";

/// How much of a merged change was not applied. It is stored.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "of", rename_all = "snake_case")]
pub(crate) enum Omission {
    #[default]
    Nothing,
    /// Some of the `count` resources and outputs whose change is missing or incomplete.
    Part {
        addresses: Vec<String>,
        count: usize,
    },
    All,
    /// A plan can no longer be read, or hides values that may differ.
    Unknown,
}

impl Omission {
    pub(crate) fn is_certain(&self) -> bool {
        matches!(self, Self::Part { .. } | Self::All)
    }
}

/// What one or more plans do, by address and action.
#[derive(Default)]
pub(crate) struct Effects(BTreeMap<(String, &'static str), Values>);

/// Each value is a path without indexes, and the JSON of a scalar or a line.
#[derive(Default)]
struct Values {
    added: BTreeSet<(String, String)>,
    removed: BTreeSet<(String, String)>,
    /// The paths whose value the plan does not show.
    hidden: BTreeSet<String>,
    is_cut: bool,
    /// Of the unredacted changes, so equal ones prove what hidden values cannot.
    digests: BTreeSet<String>,
}

impl Effects {
    /// `parts` are those of the plan's [`crate::formats::protocol::Effect`].
    pub(crate) fn add(&mut self, change: PlanChange, parts: &BTreeMap<String, String>) {
        if !matches!(change.kind, ChangeKind::Resource | ChangeKind::Output) {
            return;
        }
        let others = [("move", &change.previous_address), ("import", &change.import_id)];
        for (action, _) in others.into_iter().filter(|(_, source)| source.is_some()) {
            self.0.entry((change.address.clone(), action)).or_default();
        }
        if matches!(change.action, PlanAction::NoOp | PlanAction::Read) {
            return;
        }
        let digest =
            parts.get(if change.kind == ChangeKind::Output { OUTPUTS_PART } else { &change.address });
        let values = self.0.entry((change.address, change.action.as_str())).or_default();
        values.digests.extend(digest.cloned());
        if !matches!(change.action, PlanAction::Delete | PlanAction::Forget) {
            values.is_cut |= change.attributes_left_out > 0;
            values.add(&change.attributes);
        }
    }

    /// What `applied` lacks of these changes.
    pub(crate) fn omitted_by(&self, applied: &Self) -> Omission {
        let (mut missing, mut has_any, mut is_unknown) = (BTreeSet::new(), false, false);
        for ((address, action), planned) in &self.0 {
            let find = |action| applied.0.get(&(address.clone(), action));
            let is_update = *action == PlanAction::Update.as_str();
            let later = find(*action).or_else(|| find(PlanAction::Replace.as_str()).filter(|_| is_update));
            let made = later.map(|later| planned.made_by(later)).unwrap_or_default();
            let is_whole = later.is_some() && !made.contains(&Some(false));
            has_any |=
                is_whole || made.iter().any(|one| *one != Some(false)) || (later.is_some() && !is_update);
            is_unknown |= made.contains(&None);
            missing.extend((!is_whole).then_some(address));
        }
        match missing.len() {
            0 if is_unknown => Omission::Unknown,
            0 => Omission::Nothing,
            _ if !has_any => Omission::All,
            count => {
                Omission::Part { addresses: missing.into_iter().take(NAMED_MAX).cloned().collect(), count }
            }
        }
    }
}

impl Values {
    fn add(&mut self, attributes: &[AttributeChange]) {
        let (mut before, mut after) = (BTreeSet::new(), BTreeSet::new());
        for one in attributes {
            let path = without_indexes(&one.path);
            for (value, sign, found) in [(&one.before, "- ", &mut before), (&one.after, "+ ", &mut after)] {
                let lines = one.lines.iter().filter_map(|line| line.strip_prefix(sign));
                found.extend(lines.map(|line| (path.clone(), line.to_owned())));
                // An unknown value follows from another change.
                value
                    .iter()
                    .filter(|_| !one.known_after_apply)
                    .for_each(|value| flatten(&path, value, found));
            }
            after.extend(
                (one.sensitive && !one.known_after_apply).then(|| (path.clone(), SENSITIVE.to_owned())),
            );
            self.hidden.extend((one.known_after_apply || one.sensitive).then_some(path));
        }
        self.added.extend(after.difference(&before).cloned());
        self.removed.extend(before.difference(&after).cloned());
    }

    /// For each value that this change sets or only removes, whether the later one does so too. `None` where a plan
    /// does not show that.
    fn made_by(&self, later: &Self) -> Vec<Option<bool>> {
        if !self.digests.is_disjoint(&later.digests) {
            return Vec::new();
        }
        let is_hidden = |path: &str| {
            let contains = |outer: &String| {
                path.strip_prefix(outer.as_str())
                    .is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
            };
            later.is_cut || later.hidden.iter().any(contains)
        };
        let find = |all: &BTreeSet<_>, value: &(String, String)| {
            let is_made = all.contains(value) && value.1 != SENSITIVE;
            (is_made || !is_hidden(&value.0)).then_some(is_made)
        };
        let set = BTreeSet::from_iter(self.added.iter().map(|(path, _)| path));
        let added = self.added.iter().map(|value| find(&later.added, value));
        let removed = self.removed.iter().filter(|(path, _)| !set.contains(path));
        added
            .chain(removed.map(|value| find(&later.removed, value)))
            .chain(self.is_cut.then_some(None))
            .collect()
    }
}

/// A plan lists a block as a whole or by its parts.
fn flatten(path: &str, value: &Value, found: &mut BTreeSet<(String, String)>) {
    match value {
        Value::Null => {}
        Value::Array(items) => items.iter().for_each(|item| flatten(&format!("{path}[]"), item, found)),
        Value::Object(fields) => {
            fields.iter().for_each(|(key, item)| flatten(&format!("{path}.{key}"), item, found))
        }
        scalar => _ = found.insert((path.to_owned(), scalar.to_string())),
    }
}

/// An element that another change adds to a list shifts the indexes after it, and a key may be quoted or not.
fn without_indexes(path: &str) -> String {
    let mut parts = path.split('[');
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        plain += &match part.split_once(']') {
            Some((index, rest)) if index.parse::<u32>().is_ok() => format!("[]{rest}"),
            Some((key, rest)) => format!(".{}{rest}", key.trim_matches('"')),
            None => format!("[{part}"),
        };
    }
    plain
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Each entry is `ADDRESS ACTION PATH=BEFORE>AFTER…`, with JSON values, `?` for one that is known after the apply, or `*`
    /// for a sensitive one. The word `cut` stands for attributes that are left out, and `#DIGEST` for the change's digest.
    fn effects(entries: &str) -> Effects {
        let mut effects = Effects::default();
        for entry in entries.split("; ") {
            let words = Vec::from_iter(entry.split(' '));
            let attribute = |text: &&str| {
                let parts = Vec::from_iter(text.split(['=', '>']));
                let [before, after] = [parts[1], parts[2]].map(|value| value.parse::<Value>().ok());
                json!({ "path": parts[0], "before": before, "after": after, "known_after_apply": parts[2] == "?",
                    "sensitive": parts[2] == "*" })
            };
            let change = json!({
                "address": words[0], "kind": if words[0] == "out" { "output" } else { "resource" }, "risk": [],
                "action": words[1].replace("move", "no_op"), "previous_address": (words[1] == "move").then_some("old"),
                "attributes": Vec::from_iter(words.iter().filter(|word| word.contains('=')).map(attribute)),
                "attributes_left_out": u32::from(words.contains(&"cut")),
            });
            let digest = words.iter().find(|word| word.starts_with('#'));
            let parts = BTreeMap::from_iter(digest.map(|digest| (words[0].to_owned(), (*digest).to_owned())));
            effects.add(serde_json::from_value(change).unwrap(), &parts);
        }
        effects
    }

    #[test]
    fn a_later_run_omits_the_changes_that_its_plan_lacks() {
        let part = |address: &str| Omission::Part { addresses: vec![address.to_owned()], count: 1 };
        let cases = [
            ("a create size=>1", "a create size=>1 zone=>2; b create", Omission::Nothing),
            ("a create size=>1", "a create size=>2", part("a")),
            ("a create", "b create", Omission::All),
            ("a create; b delete id=1>", "a create", part("b")),
            ("a create; out create", "a create", part("out")),
            ("a move", "b create", Omission::All),
            ("a update size=1>2 tags.team=>1", "a update size=1>2 tags.owner=>1", part("a")),
            ("a update size=1>3", "a update size=1>2", Omission::All),
            ("a update size=1>", "a update zone=1>2", Omission::All),
            ("a update args=[1,2]>[1,3]", "a update args=[1,2]>[1,2,4]", Omission::All),
            ("a update args[1]=2>3", "a update args=[1,2]>[4,1,3]", Omission::Nothing),
            ("a delete size=1>", "a update size=1>2", Omission::All),
            ("a delete size=1>", "a delete size=2>", Omission::Nothing),
            ("a update size=1>2", "a replace size=1>2 zone=1>2", Omission::Nothing),
            ("a update size=1>2 arn=1>?", "a update size=1>2", Omission::Nothing),
            ("a update size=1>2", "a update size=1>?", Omission::Unknown),
            ("a update size=1>2 zone=1>2", "a update size=1>2 cut", Omission::Unknown),
            ("a update size=1>2", "a update size=1>2 cut", Omission::Nothing),
            ("a update size=1>2 cut #1", "a update size=1>2 #2", Omission::Unknown),
            ("a update size=1>2 cut #1", "a update size=1>2 cut #1", Omission::Nothing),
            ("a update key=>* #1", "a update key=>* #2", Omission::Unknown),
            ("a update key=>* #1", "a update key=>* #1", Omission::Nothing),
            ("a update key=>*", "a update size=1>2", Omission::All),
            ("a update key=>* size=1>2", "a update key=>*", part("a")),
            ("a delete cut", "a delete cut", Omission::Nothing),
            ("a update tags=>{\"a/b\":1}", "a update tags[\"a/b\"]=>1", Omission::Nothing),
        ];
        for (planned, applied, expected) in cases {
            assert_eq!(effects(planned).omitted_by(&effects(applied)), expected, "{planned}, then {applied}");
        }
    }
}
