//! What one plan does that another does not, attribute by attribute. `resource_drift` is ignored: most new attributes show there.

use std::collections::{BTreeMap, BTreeSet};

use plumbline_formats::protocol::rehearsals::Findings;
use plumbline_formats::protocol::rehearsals::RehearsalKind::{
    self, Changes, Irreversible, NoNewChanges, PendingChanges, Replaces, StateOnly, Unstable,
};
use plumbline_formats::text::abridge;
use serde_json::Value;

use super::plans::{Change, FAIL, NO_OP, Plan, items};

const PATHS_MAX: usize = 6;

/// Where two objects differ.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Path {
    exact: String,
    /// Without list indexes, and without the keys inside a sensitive value.
    shown: String,
    /// Whether only the second plan knows the value, so that it cannot be compared.
    was_unknown: bool,
}

/// How one resource or output differs.
#[derive(Debug, Default)]
struct Difference {
    resource_type: String,
    /// Of the first and the second plan, if they differ.
    actions: Option<[String; 2]>,
    /// The attributes that force the second plan's replacement.
    forcing: BTreeSet<String>,
    planned: BTreeSet<Path>,
    refreshed: BTreeSet<Path>,
    unstable: BTreeSet<Path>,
    raises_schema: bool,
}

/// The differences of two plans, by address.
#[derive(Debug)]
pub(super) struct Comparison {
    differences: BTreeMap<String, Difference>,
    /// The addresses that the first plan changes.
    pending: Vec<String>,
}

impl Comparison {
    pub(super) fn of(first: &Plan, second: &Plan) -> Self {
        let mut differences = BTreeMap::<String, Difference>::new();
        let changes = [first.changes(), second.changes()];
        for (address, Change { kind: resource_type, .. }) in
            changes.iter().flatten().collect::<BTreeMap<_, _>>()
        {
            let found = changes.each_ref().map(|all| all.get(address));
            let pair = found.map(|change| change.map_or(&Value::Null, |change| change.values));
            let actions = found.map(|change| change.map_or(NO_OP, |change| &change.action).to_owned());
            if actions.iter().all(|action| action == NO_OP) {
                continue;
            }
            let difference = differences.entry(address.clone()).or_default();
            let creates =
                *resource_type != "output" && actions.iter().all(|action| action.contains("create"));
            let walk = Walk { ignores_new_attributes: creates, ignores_null: false };
            walk.compare(
                pair.map(Side::of_change),
                &Path::default(),
                Place::Attributes,
                &mut difference.planned,
            );
            if pair[0]["importing"]["id"] != pair[1]["importing"]["id"] {
                difference.planned.insert(Path { shown: "import ID".into(), ..Path::default() });
            }
            difference.unstable = difference.planned.extract_if(.., |path| path.was_unknown).collect();
            let forcing = items(&pair[1]["replace_paths"]).iter().filter_map(|path| path[0].as_str());
            difference.forcing = forcing.map(str::to_owned).collect();
            difference.resource_type = (*resource_type).to_owned();
            difference.actions = Some(actions).filter(|[first, second]| first != second);
        }
        let before = first.refreshed();
        for (address, resource) in second.refreshed() {
            let Some(earlier) = before.get(&address) else { continue };
            let difference = differences.entry(address).or_default();
            let walk = Walk { ignores_new_attributes: false, ignores_null: true };
            let sides = [*earlier, resource].map(Side::of_state);
            walk.compare(sides, &Path::default(), Place::Attributes, &mut difference.refreshed);
            difference.resource_type = resource["type"].as_str().unwrap_or_default().to_owned();
            difference.raises_schema =
                resource["schema_version"].as_u64() > earlier["schema_version"].as_u64();
        }
        let pending =
            changes[0].iter().filter(|(_, change)| ![NO_OP, "read", FAIL].contains(&change.action.as_str()));
        Self { differences, pending: pending.map(|(address, _)| address.clone()).collect() }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.differences
            .values()
            .all(|one| one.actions.is_none() && one.planned.is_empty() && one.refreshed.is_empty())
    }

    /// Lists as unstable what also differs between two plans of the same version.
    pub(super) fn subtract(&mut self, noise: &Self) {
        for (address, difference) in &mut self.differences {
            // An instance whose key is a timestamp has another address in each plan.
            let sibling = || {
                let resource = &address[..=address.rfind("[\"").filter(|_| address.ends_with(']'))?];
                let following = noise.differences.range(resource.to_owned()..);
                let mut instances =
                    following.take_while(|(other, _)| other.starts_with(resource)).map(|(_, one)| one);
                instances.find(|one| one.actions.is_some() && one.actions == difference.actions)
            };
            let Some(noise) = noise.differences.get(address).or_else(sibling) else { continue };
            difference.unstable.extend(&difference.planned & &noise.planned);
            difference.planned = &difference.planned - &noise.planned;
            difference.refreshed = &difference.refreshed - &noise.refreshed;
            if difference.actions.is_some() && difference.actions == noise.actions {
                difference.actions = None;
                difference.unstable.insert(Path { shown: "action".into(), ..Path::default() });
            }
        }
    }

    pub(super) fn report(self, findings: &mut Findings) {
        let mut is_same = true;
        for (address, difference) in self.differences {
            let mut add = |kind, text: &str| {
                let summary = format!("{}: {text}", difference.resource_type);
                findings.add(kind, summary, Some(address.clone()));
            };
            match difference.classify() {
                Some((kind, text)) => {
                    is_same = false;
                    add(kind, &text);
                }
                None if !difference.refreshed.is_empty() => add(StateOnly, &list(&difference.refreshed)),
                None => {}
            }
            if !difference.unstable.is_empty() {
                add(Unstable, &list(&difference.unstable));
            }
            if difference.raises_schema {
                add(Irreversible, "an apply raises its schema version");
            }
        }
        for address in self.pending {
            findings.add(PendingChanges, "planned with or without the upgrade", Some(address));
        }
        if is_same {
            findings.add(NoNewChanges, "", None);
        }
    }
}

impl Difference {
    fn classify(&self) -> Option<(RehearsalKind, String)> {
        let Some([from, to]) = &self.actions else {
            return (!self.planned.is_empty()).then(|| (Changes, list(&self.planned)));
        };
        let is_replaced = |action: &str| action.contains("delete") && action.contains("create");
        Some(if to == "delete" {
            (Replaces, "deleted".into())
        } else if is_replaced(to) && !from.contains("delete") {
            let forcing = Vec::from_iter(self.forcing.iter().cloned());
            (Replaces, if forcing.is_empty() { "replaced".into() } else { abridge(&forcing, PATHS_MAX) })
        } else if (from.as_str(), to.as_str()) == (NO_OP, "update") && !self.planned.is_empty() {
            (Changes, list(&self.planned))
        } else {
            (Changes, format!("{to} instead of {from}"))
        })
    }
}

fn list(paths: &BTreeSet<Path>) -> String {
    let shown = BTreeSet::from_iter(
        paths.iter().map(|path| if path.shown.is_empty() { "value" } else { &path.shown }),
    );
    abridge(&Vec::from_iter(shown.into_iter().map(str::to_owned)), PATHS_MAX)
}

/// One plan's view of a value.
#[derive(Clone, Copy)]
struct Side<'a> {
    before: &'a Value,
    after: &'a Value,
    unknown: &'a Value,
    sensitive: [&'a Value; 2],
}

impl<'a> Side<'a> {
    fn of_change(change: &'a Value) -> Self {
        let sensitive = [&change["before_sensitive"], &change["after_sensitive"]];
        Self {
            before: &change["before"],
            after: &change["after"],
            unknown: &change["after_unknown"],
            sensitive,
        }
    }

    fn of_state(resource: &'a Value) -> Self {
        let sensitive = [&resource["sensitive_values"]; 2];
        Self { before: &Value::Null, after: &resource["values"], unknown: &Value::Null, sensitive }
    }

    fn at(self, key: impl serde_json::value::Index + Copy) -> Self {
        let sensitive = self.sensitive.map(|mark| if *mark == true { mark } else { &mark[key] });
        Self { before: &self.before[key], after: &self.after[key], unknown: &self.unknown[key], sensitive }
    }

    fn changes(self) -> bool {
        *self.unknown == true || self.before != self.after
    }
}

/// What the keys of an object are. Plans have no schema, so an object in a list is taken for a block.
#[derive(Clone, Copy, PartialEq)]
enum Place {
    Attributes,
    MapKeys,
}

#[derive(Clone, Copy)]
struct Walk {
    /// Whether to skip an attribute that only one version has.
    ignores_new_attributes: bool,
    ignores_null: bool,
}

impl Walk {
    /// Adds the paths that only one side changes, that get different values, or that stop being sensitive. Null equals absent.
    fn compare(self, sides: [Side<'_>; 2], path: &Path, place: Place, found: &mut BTreeSet<Path>) {
        let [first, second] = sides;
        if *first.unknown == true {
            found.extend((!second.after.is_null()).then(|| Path { was_unknown: true, ..path.clone() }));
            return;
        }
        if self.ignores_null && (first.after.is_null() || second.after.is_null()) {
            return;
        }
        let values = [first.before, first.after, second.before, second.after, second.unknown];
        let is_scalar = |value: &&Value| !(value.is_null() || value.is_array() || value.is_object());
        if *second.unknown == true || values[..4].iter().any(is_scalar) {
            let is_unknown = *second.unknown == true;
            let is_revealed =
                *first.sensitive[1] == true && *second.sensitive[1] != true && !second.after.is_null();
            if first.changes() != second.changes()
                || (first.changes() && (is_unknown || is_revealed || first.after != second.after))
            {
                found.insert(path.clone());
            }
            return;
        }
        for index in 0..values.iter().map(|value| items(value).len()).max().unwrap_or_default() {
            let path = Path { exact: format!("{}[{index}]", path.exact), ..path.clone() };
            self.compare(sides.map(|side| side.at(index)), &path, Place::Attributes, found);
        }
        let is_secret = sides.iter().flat_map(|side| side.sensitive).any(|mark| *mark == true);
        let is_new = self.ignores_new_attributes
            && place == Place::Attributes
            && sides.iter().all(|it| it.after.is_object());
        for key in
            BTreeSet::from_iter(values.iter().filter_map(|value| value.as_object()).flat_map(|it| it.keys()))
        {
            if is_new && sides.iter().any(|side| side.after.get(key).or(side.unknown.get(key)).is_none()) {
                continue;
            }
            let shown = match (is_secret, path.shown.as_str()) {
                (true, shown) => shown.to_owned(),
                (false, "") => key.clone(),
                (false, shown) => format!("{shown}.{key}"),
            };
            let path = Path { exact: format!("{}.{key:?}", path.exact), shown, was_unknown: false };
            self.compare(sides.map(|side| side.at(key)), &path, Place::MapKeys, found);
        }
    }
}
