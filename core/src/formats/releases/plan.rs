//! Compares three sides of a release: what it gave the cluster last, what is live, what it is to give now.

use std::collections::BTreeMap;

use serde_json::Value;

use super::manifest::Manifest;
use super::merge::merge;
use super::model::{
    Action, Conflicts, Fact, LiveRelease, ObjectChange, Operation, ReleasePlan, WantedRelease,
};
use super::objects::{Object, ObjectKey, Part, annotation};
use super::scalars::without_nulls;
use super::secrets::{masked, settle, settled};
use super::settings::ReleaseName;

/// Objects as they are to be compared, by key.
type Bodies = BTreeMap<ObjectKey, Value>;
/// How an object is written into a plan, given its key, its body and its earlier body.
type Show = fn(&ObjectKey, &Value, Option<&Value>) -> Value;

/// What `helm upgrade --install` would do.
pub fn plan_upgrade(
    release: &ReleaseName,
    wanted: WantedRelease<'_>,
    live: LiveRelease<'_>,
) -> Result<ReleasePlan, Conflicts> {
    upgrade(release, wanted, live, masked)
}

/// What `helm uninstall` would do. Nothing, if nothing is installed.
pub fn plan_uninstall(release: &ReleaseName, live: LiveRelease<'_>) -> ReleasePlan {
    uninstall(release, live, masked)
}

/// The [document](ReleasePlan::document) of an upgrade, or of an uninstall if nothing is wanted, with the real values of
/// Secrets. It is the input of policies and must not be stored or shown.
pub fn unmasked_document(
    release: &ReleaseName,
    wanted: Option<WantedRelease<'_>>,
    live: LiveRelease<'_>,
) -> Result<Value, Conflicts> {
    let unmasked: Show = |_, body, _| body.clone();
    let plan = match wanted {
        Some(wanted) => upgrade(release, wanted, live, unmasked)?,
        None => uninstall(release, live, unmasked),
    };
    Ok(plan.document())
}

fn upgrade(
    release: &ReleaseName,
    wanted: WantedRelease<'_>,
    live: LiveRelease<'_>,
    show: Show,
) -> Result<ReleasePlan, Conflicts> {
    let operation = if live.history.latest().is_some() { Operation::Upgrade } else { Operation::Install };
    let sides = Sides::new(release, live, show);
    let (mut changes, mut conflicts) = (Vec::new(), Vec::new());
    for object in wanted.manifest.objects() {
        match object.part {
            Part::Resource => match sides.change(object) {
                Some(change) => changes.push(change),
                None => conflicts.push(object.key.clone()),
            },
            Part::Definition => changes.push(sides.definition(object, operation)),
            Part::Hook { .. } | Part::Test => {}
        }
    }
    if !conflicts.is_empty() {
        return Err(Conflicts(conflicts));
    }
    let is_wanted = |key: &ObjectKey| wanted.manifest.resources().any(|object| object.key == *key);
    let gone = live.manifest.resources().filter(|object| !is_wanted(&object.key));
    changes.extend(gone.filter_map(|object| sides.removal(object, operation)));
    let latest = live.history.latest();
    let mut facts = vec![
        fact("chart", latest.map(|latest| latest.chart.as_str()), Some(wanted.chart)),
        fact("status", latest.map(|latest| latest.status.as_str()), Some("deployed")),
    ];
    facts.extend(hooks(wanted.manifest, Some(live.hooks), operation));
    Ok(ReleasePlan {
        release: release.clone(),
        operation,
        facts,
        changes,
        objects: wanted
            .manifest
            .objects()
            .iter()
            .map(|object| show(&object.key, &settled(object), None))
            .collect(),
    })
}

fn uninstall(release: &ReleaseName, live: LiveRelease<'_>, show: Show) -> ReleasePlan {
    let sides = Sides::new(release, live, show);
    let mut facts = Vec::new();
    if let Some(latest) = live.history.latest() {
        facts.push(fact("chart", Some(&latest.chart), None));
        facts.push(fact("status", Some(latest.status.as_str()), None));
        facts.extend(hooks(live.hooks, None, Operation::Uninstall));
    }
    ReleasePlan {
        release: release.clone(),
        operation: Operation::Uninstall,
        facts,
        // Helm removes in about the opposite order.
        changes: live
            .manifest
            .resources()
            .rev()
            .filter_map(|object| sides.removal(object, Operation::Uninstall))
            .collect(),
        objects: Vec::new(),
    }
}

struct Sides<'a> {
    release: &'a ReleaseName,
    last: Bodies,
    live: Bodies,
    show: Show,
}

impl<'a> Sides<'a> {
    fn new(release: &'a ReleaseName, live: LiveRelease<'_>, show: Show) -> Self {
        let found = live.objects.iter().filter_map(|body| {
            let key = ObjectKey::of(body, &release.namespace)?;
            let mut body = without_nulls(body.clone());
            settle(&key, &mut body);
            // What the server says of it is not ours to give, and changes by itself.
            body.as_object_mut()?.remove("status");
            body.get_mut("metadata")?.as_object_mut()?.remove("managedFields");
            Some((key, body))
        });
        let last = live.manifest.resources().map(|object| (object.key.clone(), settled(object)));
        Self { release, last: last.collect(), live: found.collect(), show }
    }

    /// `None` if the object belongs to somebody else.
    fn change(&self, object: &Object) -> Option<ObjectChange> {
        let key = &object.key;
        let next = settled(object);
        let last = self.last.get(key);
        let Some(live) = self.live.get(key) else {
            return Some(ObjectChange {
                after: Some((self.show)(key, &next, None)),
                // If the release has given it before, somebody has removed it.
                given: last.map(|last| (self.show)(key, last, None)),
                ..plain(object, Action::Create)
            });
        };
        if last.is_none() && !self.owns(live) {
            return None;
        }
        let after = merge(key, last, &next, live);
        let given = last.map(|last| merge(key, Some(last), last, live)).filter(|given| given != live);
        let action = match last {
            None => Action::Adopt,
            Some(_) if after == *live => Action::Keep,
            Some(_) => Action::Update,
        };
        Some(ObjectChange {
            before: Some((self.show)(key, live, None)),
            after: Some((self.show)(key, &after, Some(live))),
            given: given.map(|given| (self.show)(key, &given, Some(live))),
            ..plain(object, action)
        })
    }

    /// Helm installs definitions that are missing with the first revision, and never touches them again.
    fn definition(&self, object: &Object, operation: Operation) -> ObjectChange {
        let live = self.live.get(&object.key);
        if operation == Operation::Install && live.is_none() {
            return ObjectChange { after: Some(object.body.clone()), ..plain(object, Action::Create) };
        }
        ObjectChange { before: live.cloned(), after: live.cloned(), ..plain(object, Action::Keep) }
    }

    /// `None` if the object is gone already.
    fn removal(&self, object: &Object, operation: Operation) -> Option<ObjectChange> {
        let live = self.live.get(&object.key)?;
        let is_kept = match operation {
            Operation::Install | Operation::Upgrade => Object::survives_upgrade(live),
            Operation::Uninstall => object.survives_uninstall(),
        };
        let before = Some((self.show)(&object.key, live, None));
        Some(ObjectChange { before, ..plain(object, if is_kept { Action::Forget } else { Action::Delete }) })
    }

    /// Whether the object carries the marks without which Helm does not take it into the release.
    fn owns(&self, live: &Value) -> bool {
        live.pointer("/metadata/labels/app.kubernetes.io~1managed-by").and_then(Value::as_str) == Some("Helm")
            && annotation(live, "meta.helm.sh/release-name") == Some(&self.release.name)
            && annotation(live, "meta.helm.sh/release-namespace") == Some(&self.release.namespace)
    }
}

fn plain(object: &Object, action: Action) -> ObjectChange {
    ObjectChange {
        key: object.key.clone(),
        action,
        template: object.template.clone(),
        before: None,
        after: None,
        given: None,
    }
}

fn fact(name: &str, before: Option<&str>, after: Option<&str>) -> Fact {
    Fact { name: name.into(), before: before.map(str::to_owned), after: after.map(str::to_owned) }
}

/// The hooks that run with an operation. One that is as it was in the live release is no change.
fn hooks(wanted: &Manifest, live: Option<&Manifest>, operation: Operation) -> Vec<Fact> {
    let moments = match operation {
        Operation::Install => ["pre-install", "post-install"],
        Operation::Upgrade => ["pre-upgrade", "post-upgrade"],
        Operation::Uninstall => ["pre-delete", "post-delete"],
    };
    let mut found = Vec::new();
    for object in wanted.objects() {
        let Part::Hook { events } = &object.part else { continue };
        let events: Vec<&str> =
            events.iter().map(String::as_str).filter(|event| moments.contains(event)).collect();
        if events.is_empty() {
            continue;
        }
        let runs = format!("runs at {}", events.join(" and "));
        let mut known = live.into_iter().flat_map(Manifest::objects).filter(|known| known.key == object.key);
        let before = match known.next() {
            Some(known) if known.body == object.body => Some(runs.clone()),
            Some(_) => Some("previous definition".to_owned()),
            None => None,
        };
        found.push(Fact { name: format!("hook {}", object.key), before, after: Some(runs) });
    }
    found
}
