//! Finds pods whose image was changed in place, which their workload does not show. It needs only their metadata.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde::de::IgnoredAny;

/// The metadata of a pod.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub struct PodMeta {
    pub(super) namespace: String,
    pub(super) name: String,
    deletion_timestamp: Option<IgnoredAny>,
    labels: Labels,
    owner_references: Vec<Owner>,
    managed_fields: Vec<Manager>,
}

#[derive(Default, Deserialize)]
struct Labels {
    #[serde(rename = "pod-template-hash")]
    template_hash: Option<String>,
}

#[derive(Deserialize)]
struct Owner {
    kind: String,
    name: String,
}

#[derive(Deserialize)]
struct Manager {
    #[serde(default, rename = "fieldsV1")]
    fields: Fields,
}

#[derive(Default, Deserialize)]
struct Fields {
    #[serde(default, rename = "f:spec")]
    spec: Spec,
}

#[derive(Default, Deserialize)]
struct Spec {
    #[serde(default, rename = "f:containers")]
    containers: BTreeMap<String, Container>,
}

#[derive(Deserialize)]
struct Container {
    #[serde(rename = "f:image")]
    image: Option<IgnoredAny>,
    #[serde(rename = "f:name")]
    name: Option<IgnoredAny>,
}

impl PodMeta {
    /// The kind and name of its workload, if the field manager that created a container no longer manages its image. An image
    /// that an admission webhook has rewritten stays with that manager.
    pub(super) fn edited_workload(&self) -> Option<(&str, &str)> {
        let containers = || self.managed_fields.iter().flat_map(|manager| &manager.fields.spec.containers);
        let is_edited = containers().any(|(key, created)| {
            created.name.is_some()
                && created.image.is_none()
                && containers().any(|(other, one)| other == key && one.image.is_some())
        });
        let Owner { kind, name } =
            self.owner_references.first().filter(|_| is_edited && self.deletion_timestamp.is_none())?;
        match (&**kind, &self.labels.template_hash) {
            ("ReplicaSet", Some(hash)) => Some(("Deployment", name.strip_suffix(hash)?.strip_suffix('-')?)),
            _ => Some((kind, name)),
        }
    }
}
