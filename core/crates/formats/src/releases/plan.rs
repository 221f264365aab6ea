//! Builds a release's plan from its last manifest, its new manifest, the live objects and their dry runs.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::additions::remove_additions;
use super::changes::attribute_changes;
use super::claims::{self, claims_of};
use super::estimate::estimate;
use super::generated::{Generated, is_generated};
use super::hook_objects::{HookEffect, HookObjects};
use super::hooks;
use super::manifest::Manifest;
use super::model::{
    Action, Conflicts, DryRun, Evidence, Fact, LiveRelease, ObjectChange, Operation, RENDERED_DIFFERENTLY,
    ReleasePlan, WantedRelease,
};
use super::objects::{Object, ObjectKey, Part, without_nulls};
use super::secrets::{masked, settle, settled};
use super::settings::ReleaseName;

/// Counters that the server increments with any change.
const COUNTERS: [&str; 3] = [
    "/metadata/generation",
    "/metadata/resourceVersion",
    "/metadata/annotations/deprecated.daemonset.template.generation",
];

/// How an object is written into a plan, given its key, its body and its earlier body.
type Show = fn(&ObjectKey, &Value, Option<&Value>) -> Value;

/// [`Evidence::unmasked_document`] without dry runs.
pub fn unmasked_document(
    release: &ReleaseName,
    wanted: Option<WantedRelease<'_>>,
    live: LiveRelease<'_>,
) -> Result<Value, Conflicts> {
    Evidence::default().unmasked_document(release, wanted, live)
}

impl Evidence {
    /// The plan of an upgrade, or of an uninstall if nothing is wanted.
    pub fn plan(
        &self,
        release: &ReleaseName,
        wanted: Option<WantedRelease<'_>>,
        live: LiveRelease<'_>,
    ) -> Result<ReleasePlan, Conflicts> {
        let renders = wanted.map(|wanted| wanted.manifest).zip(self.second_render.as_ref());
        Planner::new(release, renders, live, self, masked).plan(wanted)
    }

    /// The plan's [document](ReleasePlan::document) with the real values of Secrets and generated fields. It is the input
    /// of policies and must not be stored or shown.
    pub fn unmasked_document(
        &self,
        release: &ReleaseName,
        wanted: Option<WantedRelease<'_>>,
        live: LiveRelease<'_>,
    ) -> Result<Value, Conflicts> {
        Ok(self.unmasked_plan(release, wanted, live)?.document())
    }

    /// The plan behind [`Self::unmasked_document`]. It must not be stored or shown either.
    pub fn unmasked_plan(
        &self,
        release: &ReleaseName,
        wanted: Option<WantedRelease<'_>>,
        live: LiveRelease<'_>,
    ) -> Result<ReleasePlan, Conflicts> {
        Planner::new(release, None, live, self, |_, body, _| body.clone()).plan(wanted)
    }
}

struct Planner<'a> {
    release: &'a ReleaseName,
    there: LiveRelease<'a>,
    evidence: &'a Evidence,
    generated: Generated<'a>,
    last: BTreeMap<&'a ObjectKey, Value>,
    live: BTreeMap<ObjectKey, Value>,
    show: Show,
}

impl<'a> Planner<'a> {
    fn new(
        release: &'a ReleaseName,
        renders: Option<(&'a Manifest, &Manifest)>,
        there: LiveRelease<'a>,
        evidence: &'a Evidence,
        show: Show,
    ) -> Self {
        let mut live = BTreeMap::new();
        for body in there.objects {
            let Some(key) = ObjectKey::of(body, &release.namespace) else { continue };
            let body = comparable(&key, body.clone());
            // The kind of a custom resource does not tell whether it is cluster-scoped.
            if key.namespace.is_some() && body["metadata"]["namespace"].is_null() {
                live.insert(ObjectKey { namespace: None, ..key.clone() }, body.clone());
            }
            live.insert(key, body);
        }
        let last = there.manifest.resources().map(|object| (&object.key, settled(object))).collect();
        let generated = renders.map(|(first, second)| Generated::between(first, second)).unwrap_or_default();
        Self { release, there, evidence, generated, last, live, show }
    }

    fn plan(&self, wanted: Option<WantedRelease<'_>>) -> Result<ReleasePlan, Conflicts> {
        let Some(wanted) = wanted else { return Ok(self.uninstall()) };
        let latest = self.there.history.latest();
        let operation = if latest.is_some() { Operation::Upgrade } else { Operation::Install };
        let mut facts = vec![
            fact("chart", latest.map(|latest| latest.chart.as_str()), Some(wanted.chart)),
            fact("status", latest.map(|latest| latest.status.as_str()), Some("deployed")),
        ];
        facts.extend(self.hooks(wanted.manifest, self.there.hooks, operation));
        let rolled_back =
            self.evidence.interrupted.resources().filter(|object| !self.last.contains_key(&object.key));
        let rolled_back = rolled_back.filter_map(|object| self.removal(object, operation));
        let mut changes: Vec<ObjectChange> =
            rolled_back.filter(|change| change.action == Action::Delete).collect();
        let deleted: BTreeSet<ObjectKey> = changes.iter().map(|change| change.key.clone()).collect();
        let mut conflicts = Vec::new();
        for object in wanted.manifest.objects() {
            match object.part {
                Part::Resource if deleted.contains(&object.key) => {
                    changes.push(ObjectChange {
                        after: Some(self.rendered(object, None)),
                        ..plain(object, Action::Create)
                    });
                }
                Part::Resource => match self.change(object) {
                    Some(change) => changes.push(change),
                    None => conflicts.push(object.key.clone()),
                },
                Part::Definition => changes.push(self.definition(object, operation, &mut facts)),
                Part::Hook { .. } | Part::Test => {}
            }
        }
        if !conflicts.is_empty() {
            return Err(Conflicts(conflicts));
        }
        let kept: BTreeSet<&ObjectKey> = wanted.manifest.resources().map(|object| &object.key).collect();
        let gone = self.there.manifest.resources().filter(|object| !kept.contains(&object.key));
        changes.extend(gone.filter_map(|object| self.removal(object, operation)));
        if self.evidence.has_same_inputs {
            facts.extend(self.rendered_differently(wanted.manifest, &changes));
        }
        let objects = wanted.manifest.objects().iter().map(|object| self.rendered(object, None)).collect();
        let plan = ReleasePlan { release: self.release.clone(), operation, facts, changes, objects };
        Ok(self.finish(plan, Some(wanted.manifest)))
    }

    fn uninstall(&self) -> ReleasePlan {
        let (operation, mut facts) = (Operation::Uninstall, Vec::new());
        if let Some(latest) = self.there.history.latest() {
            facts.push(fact("chart", Some(&latest.chart), None));
            facts.push(fact("status", Some(latest.status.as_str()), None));
            facts.extend(self.hooks(self.there.hooks, &Manifest::default(), operation));
        }
        // Helm deletes in about the opposite order.
        let resources = self.there.manifest.resources().rev();
        let changes = resources.filter_map(|object| self.removal(object, operation)).collect();
        let plan =
            ReleasePlan { release: self.release.clone(), operation, facts, changes, objects: Vec::new() };
        self.finish(plan, None)
    }

    /// Adds the objects of hooks, the claims of StatefulSets, and the facts that only the cluster could tell.
    fn finish(&self, mut plan: ReleasePlan, wanted: Option<&Manifest>) -> ReleasePlan {
        for effect in HookObjects::of(wanted, self.there.hooks, self.there.history).effects(&self.live) {
            self.add_hook_effect(&mut plan, effect);
        }
        let mut deleted = Vec::new();
        for change in
            plan.changes.iter().filter(|change| matches!(change.action, Action::Update | Action::Delete))
        {
            let Some(before) = change.before.as_ref().filter(|_| change.key.is_stateful_set()) else {
                continue;
            };
            for claim in claims_of(before, &self.evidence.claims) {
                let Some(object) = Object::new(claim.clone(), None, &self.release.namespace) else {
                    continue;
                };
                let after = change.after.as_ref().filter(|_| change.action == Action::Update);
                if claims::is_deleted(before, after, claim) {
                    let warning = plan.data_warning(&change.key);
                    plan.facts.extend(warning.map(|text| Fact::warning(&object.key, text)));
                    let before = Some(comparable(&object.key, claim.clone()));
                    deleted.push(ObjectChange { before, ..plain(&object, Action::Delete) });
                } else if change.after.is_none() {
                    plan.facts.push(Fact::kept_claim(&object.key));
                }
            }
        }
        plan.changes.extend(deleted);
        plan.facts.extend(self.evidence.facts.iter().cloned());
        plan
    }

    fn add_hook_effect(&self, plan: &mut ReleasePlan, effect: HookEffect<'_>) {
        let HookEffect { hook, remains, warning, is_restored } = effect;
        let key = &hook.key;
        plan.facts.extend(warning);
        let live = self.live.get(key).filter(|live| live["metadata"]["deletionTimestamp"].is_null());
        let after = remains.then(|| match live {
            None => self.rendered(hook, None),
            // Without the server's defaults, every field that it has filled in would look removed.
            Some(live) => {
                let last = self.there.hooks.objects().iter().find(|last| last.key == *key).map(settled);
                let after = estimate(&last.unwrap_or_default(), &settled(hook), live);
                self.generated.mark(hook, (self.show)(key, &after, Some(live)))
            }
        });
        match plan.changes.iter_mut().find(|change| change.key == *key) {
            // The same object is, or was, also a resource of the release.
            Some(change) if live.is_none() || change.action == Action::Delete => {}
            Some(change) => (change.action, change.after) = (Action::Delete, change.after.take().or(after)),
            None if is_restored => {}
            None => {
                let action = if live.is_some() { Action::Delete } else { Action::Create };
                let before = live.map(|live| (self.show)(key, live, None));
                plan.changes.push(ObjectChange { before, after, ..plain(hook, action) });
            }
        }
    }

    /// `None` if the object belongs to somebody else.
    fn change(&self, object: &Object) -> Option<ObjectChange> {
        let key = &object.key;
        let last = self.last.get(key);
        let Some(live) = self.live.get(key) else {
            return Some(ObjectChange {
                after: Some(self.rendered(object, None)),
                // If it was in the last manifest, somebody has deleted it.
                given: last.map(|last| (self.show)(key, last, None)),
                ..plain(object, Action::Create)
            });
        };
        if last.is_none() && !self.release.owns(live) {
            return None;
        }
        let (after, given) = match self.evidence.dry_runs.get(key) {
            Some(DryRun { next, last: reapplied }) => {
                let given = reapplied.clone().zip(last).map(|(mut given, last)| {
                    remove_additions(&mut given, last);
                    result(key, given, live)
                });
                (result(key, next.clone(), live), given)
            }
            None => (
                estimate(last.unwrap_or(&Value::Null), &settled(object), live),
                last.map(|last| estimate(last, last, live)),
            ),
        };
        let action = match last {
            None => Action::Adopt,
            Some(_) if after == *live => Action::Keep,
            Some(_) => Action::Update,
        };
        let after = (self.show)(key, &after, Some(live));
        Some(ObjectChange {
            before: Some((self.show)(key, live, None)),
            after: Some(if action == Action::Keep { after } else { self.generated.mark(object, after) }),
            given: given.filter(|given| given != live).map(|given| (self.show)(key, &given, Some(live))),
            ..plain(object, action)
        })
    }

    /// Only the first install touches an object from `crds/`. It has a dry run if Helm would apply it over an existing one.
    fn definition(&self, object: &Object, operation: Operation, facts: &mut Vec<Fact>) -> ObjectChange {
        let (key, live) = (&object.key, self.live.get(&object.key));
        let mut after = live.cloned();
        match (live, self.evidence.dry_runs.get(key)) {
            (None, _) if operation == Operation::Install => {
                return ObjectChange { after: Some(object.body.clone()), ..plain(object, Action::Create) };
            }
            (None, _) => facts.push(Fact::warning(key, NOT_INSTALLED)),
            (Some(live), Some(dry_run)) => after = Some(result(key, dry_run.next.clone(), live)),
            (Some(live), None) => {
                if estimate(&object.body, &object.body, live)["spec"] != live["spec"] {
                    let why = "Helm does not update CRDs from crds/, and the chart's version differs; apply it with kubectl";
                    facts.push(Fact::warning(key, why));
                }
            }
        }
        let action = if after.as_ref() == live { Action::Keep } else { Action::Update };
        ObjectChange { before: live.cloned(), after, ..plain(object, action) }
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

    /// A warning for each change that comes from the manifest, unless it is marked as generated.
    fn rendered_differently(&self, wanted: &Manifest, changes: &[ObjectChange]) -> Vec<Fact> {
        let next: BTreeMap<_, _> = wanted
            .resources()
            .map(|object| (&object.key, self.generated.mark(object, settled(object))))
            .collect();
        let differs = |change: &&ObjectChange| {
            let fields = attribute_changes(self.last.get(&change.key), next.get(&change.key));
            change.action != Action::Keep
                && fields.iter().any(|field| !is_generated(field.after, field.before))
        };
        changes
            .iter()
            .filter(differs)
            .map(|change| Fact::warning(&change.key, RENDERED_DIFFERENTLY))
            .collect()
    }

    fn hooks(&self, wanted: &Manifest, last: &Manifest, operation: Operation) -> Vec<Fact> {
        hooks::facts(wanted, last, operation, |object, earlier| self.rendered(object, earlier))
    }

    /// An object of a manifest as the plan shows it.
    fn rendered(&self, object: &Object, earlier: Option<&Object>) -> Value {
        let shown = (self.show)(&object.key, &settled(object), earlier.map(settled).as_ref());
        self.generated.mark(object, shown)
    }
}

/// Why a CRD that was added to a chart's `crds/` is missing.
pub const NOT_INSTALLED: &str = "Helm does not install CRDs from crds/ on an upgrade; apply it with kubectl";

/// An object from the server, without the fields that change by themselves.
pub(super) fn comparable(key: &ObjectKey, body: Value) -> Value {
    let mut body = without_nulls(body);
    settle(key, &mut body);
    if let Value::Object(fields) = &mut body {
        fields.remove("status");
        if let Some(Value::Object(metadata)) = fields.get_mut("metadata") {
            metadata.remove("managedFields");
        }
    }
    body
}

/// The result of a dry run, to be compared with the live object.
fn result(key: &ObjectKey, body: Value, live: &Value) -> Value {
    let mut body = comparable(key, body);
    for pointer in COUNTERS {
        if let Some((counter, current)) = body.pointer_mut(pointer).zip(live.pointer(pointer)) {
            counter.clone_from(current);
        }
    }
    body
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
