//! What Helm would do with a release. A [`ReleasePlan`] has no secrets.

use std::collections::BTreeMap;

use serde_json::Value;

use super::history::History;
use super::manifest::Manifest;
use super::objects::ObjectKey;
use super::settings::ReleaseName;

/// What is asked for.
#[derive(Clone, Copy)]
pub struct WantedRelease<'a> {
    /// Name and version of the chart, joined by a dash as Helm does.
    pub chart: &'a str,
    /// The rendered chart.
    pub manifest: &'a Manifest,
}

/// What is there.
#[derive(Clone, Copy)]
pub struct LiveRelease<'a> {
    /// Every revision; empty if nothing is installed.
    pub history: &'a History,
    /// What [`History::base`] gave the cluster.
    pub manifest: &'a Manifest,
    /// Its hooks.
    pub hooks: &'a Manifest,
    /// What of it, and of what is asked for, is in the cluster now, as the server answers.
    pub objects: &'a [Value],
}

/// What the API server and a second render add to a plan. It may hold secrets.
#[derive(Default)]
pub struct Evidence {
    /// The dry runs of existing objects. An object without one is estimated from its manifests.
    pub dry_runs: BTreeMap<ObjectKey, DryRun>,
    /// Another render of the wanted chart. What differs in it is generated on every render.
    pub second_render: Option<Manifest>,
    /// The PersistentVolumeClaims in the namespaces of the release's StatefulSets.
    pub claims: Vec<Value>,
    /// The manifest of an interrupted revision. The apply first rolls it back, which deletes what it added.
    pub interrupted: Manifest,
    /// Whether the last manifest was rendered from the same chart and values.
    pub has_same_inputs: bool,
    /// More facts for the plan, such as warnings.
    pub facts: Vec<Fact>,
}

/// An existing object as the API server would store it.
pub struct DryRun {
    /// With the new manifest applied.
    pub next: Value,
    /// With the last manifest applied again. Where this differs from the live object, somebody edited it.
    pub last: Option<Value>,
}

/// What Helm is going to do with a release.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation {
    /// The first revision.
    Install,
    /// The next one.
    Upgrade,
    /// The end.
    Uninstall,
}

/// What becomes of one object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// It is made, maybe again.
    Create,
    /// It is changed.
    Update,
    /// It is removed. If the change has an `after`, a hook creates it again.
    Delete,
    /// It goes from the release and stays in the cluster.
    Forget,
    /// It is there, carries the release's marks, and comes into the release.
    Adopt,
    /// It stays as it is.
    Keep,
}

/// One object of a plan.
#[derive(Clone, Debug, PartialEq)]
pub struct ObjectChange {
    /// Which one.
    pub key: ObjectKey,
    /// What becomes of it.
    pub action: Action,
    /// The chart's file that it comes from.
    pub template: Option<String>,
    /// As it is now; `None` if it is not there.
    pub before: Option<Value>,
    /// As it will be; `None` if it goes.
    pub after: Option<Value>,
    /// As the release left it, if others have changed or removed it since.
    pub given: Option<Value>,
}

/// Something that changes, or not, about the release itself: its chart, its status, a hook.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fact {
    /// Like `chart`.
    pub name: String,
    /// As it is now.
    pub before: Option<String>,
    /// As it will be.
    pub after: Option<String>,
}

const WARNING: &str = "warning for ";
const KEPT: &str = "kept ";
/// The warning for an object whose manifest changes by itself.
pub(super) const RENDERED_DIFFERENTLY: &str = "the chart and values are unchanged, but render differently now; \
    the chart may use lookup, the revision, or a value that it generated at the install";

impl Fact {
    /// Something that a reviewer should know about an object. It is no change.
    pub fn warning(key: &ObjectKey, text: &str) -> Self {
        Self { name: format!("{WARNING}{key}"), before: Some(text.into()), after: Some(text.into()) }
    }

    /// The object and the text, if this is a warning.
    pub fn as_warning(&self) -> Option<String> {
        Some(format!("{}: {}", self.name.strip_prefix(WARNING)?, self.after.as_ref()?))
    }

    /// A claim that outlives its StatefulSet.
    pub(super) fn kept_claim(key: &ObjectKey) -> Self {
        let text = Some("stays in the cluster with its data".to_owned());
        Self { name: format!("{KEPT}{key}"), before: text.clone(), after: text }
    }
}

/// Everything that a reviewer and a policy need to know.
#[derive(Clone, Debug, PartialEq)]
pub struct ReleasePlan {
    /// Which release.
    pub release: ReleaseName,
    /// What Helm is going to do.
    pub operation: Operation,
    /// What of the release itself changes. One that is not as it should be has a change here, whatever its objects
    /// are like.
    pub facts: Vec<Fact>,
    /// Every object, in Helm's order.
    pub changes: Vec<ObjectChange>,
    /// The rendered objects, hooks and tests included: what policies judge.
    pub objects: Vec<Value>,
}

/// Objects that are in the cluster and belong to somebody else: Helm would refuse to take them over.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("Helm ownership conflict: {} already in the cluster but not managed by this release", list(.0))]
pub struct Conflicts(pub Vec<ObjectKey>);

fn list(keys: &[ObjectKey]) -> String {
    let names: Vec<String> = keys.iter().map(ToString::to_string).collect();
    format!("{} {}", names.join(", "), if keys.len() == 1 { "is" } else { "are" })
}
