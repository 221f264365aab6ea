//! One object for Kubernetes: who it is, and which part it plays in a release.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::settings::ReleaseName;

pub(super) const CLAIM: &str = "PersistentVolumeClaim";
const HOOK: &str = "helm.sh/hook";
const POLICY: &str = "helm.sh/resource-policy";
/// Follows the `generateName` of a hook in its key.
const GENERATED_SUFFIX: &str = "*";
pub(super) const MANAGED_BY: &str = "app.kubernetes.io/managed-by";
pub(super) const RELEASE_NAME: &str = "meta.helm.sh/release-name";
pub(super) const RELEASE_NAMESPACE: &str = "meta.helm.sh/release-namespace";

/// Kinds of Kubernetes itself that live in no namespace.
const CLUSTER_KINDS: [&str; 19] = [
    "APIService",
    "CertificateSigningRequest",
    "ClusterRole",
    "ClusterRoleBinding",
    "CSIDriver",
    "CSINode",
    "CustomResourceDefinition",
    "FlowSchema",
    "IngressClass",
    "MutatingWebhookConfiguration",
    "Namespace",
    "Node",
    "PersistentVolume",
    "PriorityClass",
    "PriorityLevelConfiguration",
    "RuntimeClass",
    "StorageClass",
    "ValidatingAdmissionPolicy",
    "ValidatingWebhookConfiguration",
];

/// Which object: the same one whatever version of its group it is written in.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ObjectKey {
    /// The API group; empty for the first one.
    pub group: String,
    /// The kind.
    pub kind: String,
    /// `None` for kinds that live in no namespace.
    pub namespace: Option<String>,
    /// The name.
    pub name: String,
}

impl ObjectKey {
    /// Reads the key of an object; `namespace` is where it goes if it does not say. `None` if it has no kind or name.
    pub fn of(body: &Value, namespace: &str) -> Option<Self> {
        let text = |pointer: &str| body.pointer(pointer)?.as_str().filter(|text| !text.is_empty());
        let kind = text("/kind")?;
        let group = text("/apiVersion")?.rsplit_once('/').map_or("", |(group, _)| group);
        let is_anywhere = CLUSTER_KINDS.contains(&kind) && (group.is_empty() || group.ends_with(".k8s.io"));
        let namespace = (!is_anywhere).then(|| text("/metadata/namespace").unwrap_or(namespace).to_owned());
        Some(Self {
            group: group.to_owned(),
            kind: kind.to_owned(),
            namespace,
            name: text("/metadata/name")?.to_owned(),
        })
    }

    /// Like [`Self::of`], but an object with only a `generateName` is named `PREFIX*`.
    pub fn of_hook(body: &Value, namespace: &str) -> Option<Self> {
        Self::of(body, namespace).or_else(|| {
            let prefix = body["metadata"]["generateName"].as_str().filter(|prefix| !prefix.is_empty())?;
            let mut named = body.clone();
            named["metadata"]["name"] = format!("{prefix}{GENERATED_SUFFIX}").into();
            Self::of(&named, namespace)
        })
    }

    /// Whether its data is secret.
    pub fn is_secret(&self) -> bool {
        self.group.is_empty() && self.kind == "Secret"
    }

    /// Whether it is a PersistentVolumeClaim.
    pub fn is_claim(&self) -> bool {
        self.group.is_empty() && self.kind == CLAIM
    }

    /// Whether it is a Job or a Pod.
    pub fn only_runs(&self) -> bool {
        matches!((&*self.group, &*self.kind), ("batch", "Job") | ("", "Pod"))
    }

    /// Whether its API group is not one of the Kubernetes project.
    pub fn is_custom(&self) -> bool {
        self.group.contains('.') && !self.group.ends_with(".k8s.io")
    }

    /// Whether it is a StatefulSet.
    pub fn is_stateful_set(&self) -> bool {
        self.group == "apps" && self.kind == "StatefulSet"
    }
}

impl std::fmt::Display for ObjectKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.namespace {
            Some(namespace) => write!(f, "{} {namespace}/{}", self.kind, self.name),
            None => write!(f, "{} {}", self.kind, self.name),
        }
    }
}

/// What an object is to its release.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Part {
    /// Installed, changed and removed with it.
    Resource,
    /// From the chart's `crds`: installed with the first revision, never changed, never removed.
    Definition,
    /// Made while Helm works, at these moments.
    Hook {
        /// Like `pre-upgrade`.
        events: Vec<String>,
    },
    /// Made by `helm test` only.
    Test,
}

/// An object. It may hold secrets.
#[derive(Clone)]
pub struct Object {
    /// Which one.
    pub key: ObjectKey,
    /// What it is to its release.
    pub part: Part,
    /// The chart's file that it was rendered from, if Helm says so.
    pub template: Option<String>,
    /// All of it, without empty fields.
    pub body: Value,
    /// The body as rendered, if it has null fields. Helm sends them, which resets those fields.
    pub(super) with_nulls: Option<Value>,
}

impl Object {
    /// Whether it is a StatefulSet that creates claims.
    pub fn has_claim_templates(&self) -> bool {
        self.key.is_stateful_set() && super::claims::templates(&self.body).next().is_some()
    }

    /// `None` if the body has no kind or name.
    pub(super) fn new(rendered: Value, template: Option<&str>, namespace: &str) -> Option<Self> {
        let body = without_nulls(rendered.clone());
        let with_nulls = (rendered != body).then_some(rendered);
        let part = part(&body, template);
        // Helm accepts a generated name only for a hook, which it never has to find again.
        let key = if matches!(part, Part::Hook { .. } | Part::Test) {
            ObjectKey::of_hook(&body, namespace)?
        } else {
            ObjectKey::of(&body, namespace)?
        };
        Some(Self { key, part, template: template.map(str::to_owned), body, with_nulls })
    }

    /// Whether the API server chooses its name, so that its key identifies no live object.
    pub fn has_generated_name(&self) -> bool {
        self.body["metadata"]["name"].as_str().is_none_or(str::is_empty)
    }

    /// Its `apiVersion`.
    pub fn api_version(&self) -> &str {
        self.body["apiVersion"].as_str().unwrap_or_default()
    }

    /// Whether this is the CustomResourceDefinition of the object with that key.
    pub fn defines(&self, key: &ObjectKey) -> bool {
        let spec = &self.body["spec"];
        self.key.kind == "CustomResourceDefinition"
            && spec["group"] == key.group
            && spec["names"]["kind"] == key.kind
    }

    /// Whether `helm upgrade` leaves an object in the cluster when the chart drops it. It reads the live object.
    pub(super) fn survives_upgrade(live: &Value) -> bool {
        annotation(live, POLICY) == Some("keep")
    }

    /// Whether `helm uninstall` leaves this object in the cluster. It reads the release's manifest.
    pub(super) fn survives_uninstall(&self) -> bool {
        annotation(&self.body, POLICY).is_some_and(|policy| policy.trim().eq_ignore_ascii_case("keep"))
    }
}

impl ReleaseName {
    /// Whether a live object has the metadata without which Helm does not adopt it into this release.
    pub fn owns(&self, live: &Value) -> bool {
        live["metadata"]["labels"][MANAGED_BY] == "Helm"
            && annotation(live, RELEASE_NAME) == Some(&self.name)
            && annotation(live, RELEASE_NAMESPACE) == Some(&self.namespace)
    }
}

/// Removes fields without a value, at every depth: the server does not keep them.
pub(super) fn without_nulls(value: Value) -> Value {
    match value {
        Value::Object(object) => Value::Object(
            object
                .into_iter()
                .filter(|(_, value)| !value.is_null())
                .map(|(key, value)| (key, without_nulls(value)))
                .collect(),
        ),
        Value::Array(items) => Value::Array(items.into_iter().map(without_nulls).collect()),
        value => value,
    }
}

fn annotation<'a>(body: &'a Value, name: &str) -> Option<&'a str> {
    body.get("metadata")?.get("annotations")?.get(name)?.as_str()
}

fn part(body: &Value, template: Option<&str>) -> Part {
    if template.is_some_and(is_in_crds_directory) {
        return Part::Definition;
    }
    let Some(hook) = annotation(body, HOOK) else { return Part::Resource };
    let events: Vec<String> =
        hook.split(',').map(|event| event.trim().to_lowercase()).filter(|event| !event.is_empty()).collect();
    if events.iter().all(|event| event.starts_with("test")) {
        return Part::Test;
    }
    Part::Hook { events }
}

/// Whether a path such as `app/charts/db/crds/a.yaml` is in the `crds` directory at the top of a chart or subchart.
/// `templates/crds`, or a chart that is called `crds`, holds ordinary templates, which Helm updates and deletes.
fn is_in_crds_directory(path: &str) -> bool {
    top_level_entry(path) == Some("crds")
}

/// The file or directory at the top of the chart or subchart that a path is in. `None` for a packed subchart.
pub fn top_level_entry(path: &str) -> Option<&str> {
    // Chart names and directories alternate.
    path.split('/').skip(1).step_by(2).find(|directory| *directory != "charts")
}
