//! What an approved plan said, kept so that its apply can be checked against it.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::changes::attribute_changes;
use super::generated::{Generated, counterparts, is_generated};
use super::ignored::IgnoredField;
use super::manifest::Manifest;
use super::model::{Action, ObjectChange, ReleasePlan};
use super::objects::{Object, ObjectKey};
use super::secrets::settled;
use super::tolerance::is_autoscaled;
use crate::text::abridge;

/// Fields that one difference names.
const PATHS_MAX: usize = 5;

/// The paths of the fields that change in an object, with their values before.
type Fields = BTreeMap<String, Value>;

/// It holds the values of Secrets. Its results name objects and fields only.
#[derive(Default, Serialize, Deserialize)]
pub struct Expectation {
    created: BTreeSet<ObjectKey>,
    deleted: BTreeSet<ObjectKey>,
    updated: Vec<(ObjectKey, Fields)>,
    /// The template and body of each rendered resource, with generated values marked.
    rendered: Vec<(Option<String>, Value)>,
}

impl Expectation {
    /// `rendered` is what the plan was made from, and `second` another render of it.
    pub fn new(plan: &ReleasePlan, rendered: Option<&Manifest>, second: Option<&Manifest>) -> Self {
        let keys = |action| with_action(plan, action).map(|change| change.key.clone()).collect();
        let generated = rendered.zip(second).map(|(first, second)| Generated::between(first, second));
        let generated = generated.unwrap_or_default();
        let resources = rendered.into_iter().flat_map(Manifest::resources);
        Self {
            created: keys(Action::Create),
            deleted: keys(Action::Delete),
            updated: updates(plan).map(|(change, paths)| (change.key.clone(), paths)).collect(),
            rendered: resources
                .map(|object| (object.template.clone(), generated.mark(object, settled(object))))
                .collect(),
        }
    }

    /// The objects that a later plan deletes and the approved one did not.
    pub fn unplanned_deletions(&self, later: &ReleasePlan) -> Vec<String> {
        let deleted = with_action(later, Action::Delete).map(|change| &change.key);
        deleted.filter(|key| !self.deleted.contains(key)).map(ToString::to_string).collect()
    }

    /// The objects that the approved plan deletes and a later one keeps, for example for a new resource policy.
    pub fn kept_deletions(&self, later: &ReleasePlan) -> Vec<String> {
        let kept = later.changes.iter().filter(|change| change.action != Action::Delete);
        kept.filter(|change| self.deleted.contains(&change.key))
            .map(|change| change.key.to_string())
            .collect()
    }

    /// The changes in the cluster that a later plan reverts and the approved one did not show, each with its object.
    /// `rendered` is the later plan's manifest. `autoscalers` are live objects; those of other kinds are skipped.
    pub fn unplanned_reverts<'a>(
        &self,
        later: &'a ReleasePlan,
        rendered: Option<&Manifest>,
        autoscalers: &[&Value],
        ignored: &[IgnoredField],
    ) -> Vec<(&'a ObjectKey, String)> {
        let removed = with_action(later, Action::Create).filter(|change| change.given.is_some());
        let removed = removed.filter(|change| !self.created.contains(&change.key));
        let mut found = Vec::from_iter(removed.map(|one| (&one.key, format!("the deletion of {}", one.key))));
        for (change, mut paths) in updates(later) {
            let key = &change.key;
            let planned = self.updated.iter().find(|(known, _)| known == key).map(|(_, planned)| planned);
            let rerendered = rendered.map(|now| self.rerendered(key, now, &later.release.namespace));
            let (rerendered, reverted) = (rerendered.unwrap_or_default(), change.reverted());
            paths.retain(|path, before| match planned.and_then(|planned| planned.get(path)) {
                _ if ignored.iter().any(|field| field.covers(key, path)) => false,
                // An autoscaler keeps changing the value that the plan resets.
                Some(planned) => planned != &*before && !is_autoscaled(change, path, autoscalers),
                // `lookup` or the date can change a field that nobody has edited.
                None => !rerendered || reverted.contains(path),
            });
            if !paths.is_empty() {
                found.push((key, format!("a change to {} of {key}", list(paths.into_keys()))));
            }
        }
        found
    }

    /// Whether an object is rendered otherwise than for the approved plan.
    fn rerendered(&self, key: &ObjectKey, now: &Manifest, namespace: &str) -> bool {
        now.resources().find(|object| object.key == *key).is_some_and(|object| {
            let (wanted, body) = (ObjectKey::of(&object.body, namespace), settled(object));
            let planned =
                self.rendered.iter().find(|(_, planned)| ObjectKey::of(planned, namespace) == wanted);
            let changes = attribute_changes(planned.map(|(_, planned)| planned), Some(&body));
            changes.iter().any(|change| !is_generated(change.before, change.after))
        })
    }

    /// How the manifest that Helm installed differs from the approved one, apart from generated values.
    pub fn render_differences(&self, installed: &Manifest, namespace: &str) -> Vec<String> {
        let planned: Vec<Object> = (self.rendered.iter())
            .filter_map(|(template, body)| Object::new(body.clone(), template.as_deref(), namespace))
            .collect();
        // Read like the planned ones, so that the keys of cluster-scoped objects are equal.
        let installed: Vec<Object> = (installed.resources())
            .filter_map(|object| Object::new(settled(object), object.template.as_deref(), namespace))
            .collect();
        let pairs = counterparts(&planned.iter().collect::<Vec<_>>(), &installed.iter().collect::<Vec<_>>());
        let mut found = Vec::new();
        for (planned, actual) in planned.iter().zip(&pairs) {
            let Some(actual) = actual else {
                found.push(format!("{} was planned but not rendered", planned.key));
                continue;
            };
            let changes = attribute_changes(Some(&planned.body), Some(&actual.body)).into_iter();
            let changes = changes.filter(|change| !is_generated(change.before, change.after));
            let paths: Vec<String> = changes.map(|change| change.path).collect();
            if !paths.is_empty() {
                found.push(format!("{} of {} was rendered differently", list(paths), actual.key));
            }
        }
        let paired: BTreeSet<&ObjectKey> = pairs.iter().flatten().map(|object| &object.key).collect();
        let unplanned = installed.iter().filter(|object| !paired.contains(&object.key));
        found.extend(unplanned.map(|object| format!("{} was rendered but not planned", object.key)));
        found
    }

    /// Whether the approved plan updates this object.
    pub fn updates(&self, key: &ObjectKey) -> bool {
        self.updated.iter().any(|(known, _)| known == key)
    }
}

impl ReleasePlan {
    /// For a plan of the manifest that was just installed: how the cluster differs from it.
    pub fn remaining_differences(&self) -> Vec<String> {
        let missing = with_action(self, Action::Create).filter(|change| !self.only_reverts_tolerated(change));
        let missing = missing.map(|change| format!("{} does not exist", change.key));
        let different = updates(self).filter(|(change, _)| !self.only_reverts_tolerated(change)).map(
            |(change, paths)| {
                format!("{} of {} does not match the manifest", list(paths.into_keys()), change.key)
            },
        );
        missing.chain(different).collect()
    }
}

fn with_action(plan: &ReleasePlan, action: Action) -> impl Iterator<Item = &ObjectChange> {
    plan.changes.iter().filter(move |change| change.action == action)
}

fn updates(plan: &ReleasePlan) -> impl Iterator<Item = (&ObjectChange, Fields)> {
    with_action(plan, Action::Update).chain(with_action(plan, Action::Adopt)).map(|change| {
        let changes = attribute_changes(change.before.as_ref(), change.after.as_ref());
        (
            change,
            changes
                .into_iter()
                .map(|field| (field.path, field.before.cloned().unwrap_or_default()))
                .collect(),
        )
    })
}

fn list(paths: impl IntoIterator<Item = String>) -> String {
    abridge(&Vec::from_iter(paths), PATHS_MAX)
}
