//! Which kinds of objects there are: a table, and what custom resource definitions add.

use std::sync::LazyLock;

use serde_json::Value;

/// One kind in the one version that is served.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Kind {
    /// Empty for the core group.
    pub group: String,
    pub version: String,
    pub plural: String,
    pub kind: String,
    pub short_names: Vec<String>,
    pub is_namespaced: bool,
}

/// Group, version, plural, kind, short names; below them the kinds without a namespace.
type Row = (&'static str, &'static str, &'static str, &'static str, &'static [&'static str]);

const IN_NAMESPACES: &[Row] = &[
    ("", "v1", "configmaps", "ConfigMap", &["cm"]),
    ("", "v1", "endpoints", "Endpoints", &["ep"]),
    ("", "v1", "events", "Event", &["ev"]),
    ("", "v1", "limitranges", "LimitRange", &["limits"]),
    ("", "v1", "persistentvolumeclaims", "PersistentVolumeClaim", &["pvc"]),
    ("", "v1", "pods", "Pod", &["po"]),
    ("", "v1", "replicationcontrollers", "ReplicationController", &["rc"]),
    ("", "v1", "resourcequotas", "ResourceQuota", &["quota"]),
    ("", "v1", "secrets", "Secret", &[]),
    ("", "v1", "serviceaccounts", "ServiceAccount", &["sa"]),
    ("", "v1", "services", "Service", &["svc"]),
    ("apps", "v1", "controllerrevisions", "ControllerRevision", &[]),
    ("apps", "v1", "daemonsets", "DaemonSet", &["ds"]),
    ("apps", "v1", "deployments", "Deployment", &["deploy"]),
    ("apps", "v1", "replicasets", "ReplicaSet", &["rs"]),
    ("apps", "v1", "statefulsets", "StatefulSet", &["sts"]),
    ("autoscaling", "v2", "horizontalpodautoscalers", "HorizontalPodAutoscaler", &["hpa"]),
    ("batch", "v1", "cronjobs", "CronJob", &["cj"]),
    ("batch", "v1", "jobs", "Job", &[]),
    ("coordination.k8s.io", "v1", "leases", "Lease", &[]),
    ("networking.k8s.io", "v1", "ingresses", "Ingress", &["ing"]),
    ("networking.k8s.io", "v1", "networkpolicies", "NetworkPolicy", &["netpol"]),
    ("policy", "v1", "poddisruptionbudgets", "PodDisruptionBudget", &["pdb"]),
    ("rbac.authorization.k8s.io", "v1", "rolebindings", "RoleBinding", &[]),
    ("rbac.authorization.k8s.io", "v1", "roles", "Role", &[]),
];

const IN_CLUSTER: &[Row] = &[
    ("", "v1", "namespaces", "Namespace", &["ns"]),
    ("", "v1", "nodes", "Node", &["no"]),
    ("", "v1", "persistentvolumes", "PersistentVolume", &["pv"]),
    (
        "admissionregistration.k8s.io",
        "v1",
        "mutatingwebhookconfigurations",
        "MutatingWebhookConfiguration",
        &[],
    ),
    (
        "admissionregistration.k8s.io",
        "v1",
        "validatingwebhookconfigurations",
        "ValidatingWebhookConfiguration",
        &[],
    ),
    ("apiextensions.k8s.io", "v1", "customresourcedefinitions", "CustomResourceDefinition", &["crd", "crds"]),
    ("networking.k8s.io", "v1", "ingressclasses", "IngressClass", &[]),
    ("rbac.authorization.k8s.io", "v1", "clusterrolebindings", "ClusterRoleBinding", &[]),
    ("rbac.authorization.k8s.io", "v1", "clusterroles", "ClusterRole", &[]),
    ("scheduling.k8s.io", "v1", "priorityclasses", "PriorityClass", &["pc"]),
    ("storage.k8s.io", "v1", "storageclasses", "StorageClass", &["sc"]),
];

/// What `kubectl get all` shows.
const IN_ALL: [&str; 9] = [
    "cronjobs",
    "daemonsets",
    "deployments",
    "horizontalpodautoscalers",
    "jobs",
    "pods",
    "replicasets",
    "services",
    "statefulsets",
];

/// The resource that holds definitions of more kinds.
pub(crate) const DEFINITIONS: &str = "customresourcedefinitions.apiextensions.k8s.io";
/// The resource of namespaces.
pub(crate) const NAMESPACES: &str = "namespaces";

static BUILT_IN: LazyLock<Vec<Kind>> = LazyLock::new(|| {
    let with = |is_namespaced| {
        move |(group, version, plural, kind, short_names): &Row| Kind {
            group: (*group).to_owned(),
            version: (*version).to_owned(),
            plural: (*plural).to_owned(),
            kind: (*kind).to_owned(),
            short_names: short_names.iter().map(|&name| name.to_owned()).collect(),
            is_namespaced,
        }
    };
    let mut kinds: Vec<Kind> =
        IN_NAMESPACES.iter().map(with(true)).chain(IN_CLUSTER.iter().map(with(false))).collect();
    kinds.sort_by(|one, other| (&one.group, &one.plural).cmp(&(&other.group, &other.plural)));
    kinds
});

/// The kinds that are always there, ordered by group.
pub(crate) fn built_in() -> &'static [Kind] {
    &BUILT_IN
}

impl Kind {
    /// What a custom resource definition adds: its storage version, as nothing converts between versions here.
    pub(crate) fn defined_by(definition: &Value) -> Option<Self> {
        let spec = &definition["spec"];
        let text = |value: &Value| value.as_str().map(str::to_owned);
        let version = spec["versions"].as_array()?.iter().find(|version| version["storage"] == true)?;
        let short_names = spec["names"]["shortNames"].as_array().map(Vec::as_slice).unwrap_or_default();
        Some(Self {
            group: text(&spec["group"])?,
            version: text(&version["name"])?,
            plural: text(&spec["names"]["plural"])?,
            kind: text(&spec["names"]["kind"])?,
            short_names: short_names.iter().filter_map(text).collect(),
            is_namespaced: spec["scope"] == "Namespaced",
        })
    }

    /// `deployments.apps`; `pods` in the core group.
    pub(crate) fn resource(&self) -> String {
        if self.group.is_empty() { self.plural.clone() } else { format!("{}.{}", self.plural, self.group) }
    }

    /// `Deployment.apps`, as messages have it.
    pub(crate) fn full_kind(&self) -> String {
        if self.group.is_empty() { self.kind.clone() } else { format!("{}.{}", self.kind, self.group) }
    }

    /// `apps/v1`; `v1` in the core group.
    pub(crate) fn api_version(&self) -> String {
        if self.group.is_empty() { self.version.clone() } else { format!("{}/{}", self.group, self.version) }
    }

    pub(crate) fn singular(&self) -> String {
        self.kind.to_lowercase()
    }

    pub(crate) fn is_in_all(&self) -> bool {
        IN_ALL.contains(&self.plural.as_str())
    }
}
