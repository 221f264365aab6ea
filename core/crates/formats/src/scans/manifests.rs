//! The rendered objects of a chart as Checkov's input.
//!
//! Checkov silently skips an object that it cannot parse, and names pods by their labels, which change with a chart's version.
//! So each object gets its own file, which shows whether it was checked and gives its findings the plan's address.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::checkov::finding;
use crate::gates::{Finding, Severity};
use crate::releases::{Manifest, Object};

/// The rule of an object that Checkov skipped.
pub(crate) const OBJECT_NOT_SCANNED: &str = "object-not-scanned";

/// Built-in kinds for which Checkov always reports at least one check.
const CHECKED_KINDS: [&str; 17] = [
    "ClusterRole",
    "ClusterRoleBinding",
    "ConfigMap",
    "CronJob",
    "DaemonSet",
    "Deployment",
    "Ingress",
    "Job",
    "Pod",
    "ReplicaSet",
    "ReplicationController",
    "Role",
    "RoleBinding",
    "Secret",
    "Service",
    "ServiceAccount",
    "StatefulSet",
];

/// The objects to scan, by file name.
pub struct ScannedObjects<'a>(BTreeMap<String, &'a Object>);

impl<'a> ScannedObjects<'a> {
    /// Includes hooks and tests. CRDs are left out: they are large, and no check applies to them.
    pub fn of(manifest: &'a Manifest) -> Self {
        let objects = manifest.objects().iter().filter(|one| one.key.kind != "CustomResourceDefinition");
        Self(objects.enumerate().map(|(index, object)| (format!("{index}.json"), object)).collect())
    }

    /// The name and content of each file.
    pub fn files(&self) -> impl Iterator<Item = (&str, String)> {
        self.0.iter().map(|(file, object)| (file.as_str(), scanned(object).to_string()))
    }

    /// A blocking finding for each object that has checks, but whose file is not among `checked`.
    pub fn unscanned(&self, checked: &BTreeSet<String>) -> Vec<Finding> {
        let message = "Checkov skipped this object; it does so if any `name` field contains #, { or }";
        let skipped = self.0.iter().filter(|(file, object)| {
            CHECKED_KINDS.contains(&object.key.kind.as_str()) && !checked.contains(*file)
        });
        let unscanned = finding(OBJECT_NOT_SCANNED, Severity::Block, message);
        skipped.map(|(file, _)| Finding { place: Some(file.clone()), ..unscanned.clone() }).collect()
    }

    /// Replaces Checkov's resource names and files with the objects' addresses and templates.
    pub fn locate(&self, findings: &mut [Finding]) {
        for finding in findings {
            let file = finding.place.as_deref().and_then(|place| place.split(':').next());
            if let Some(object) = file.and_then(|file| self.0.get(file)) {
                finding.resource = Some(object.key.to_string());
                finding.place.clone_from(&object.template);
            }
        }
    }
}

/// Without the data of Secrets and ConfigMaps, which no check reads.
fn scanned(object: &Object) -> Value {
    let (key, mut body) = (&object.key, object.body.clone());
    if key.is_secret() || (key.group.is_empty() && key.kind == "ConfigMap") {
        let fields = body.as_object_mut().into_iter();
        fields.for_each(|all| {
            all.retain(|name, _| !["data", "stringData", "binaryData"].contains(&name.as_str()))
        });
    }
    if let Some(metadata) = body.get_mut("metadata").and_then(Value::as_object_mut) {
        // Checkov assumes the namespace `default`, which is a finding, and skips an object without a name.
        metadata.extend(key.namespace.as_deref().map(|namespace| ("namespace".to_owned(), namespace.into())));
        if let Some(prefix) = metadata.get("generateName").cloned() {
            metadata.entry("name").or_insert(prefix);
        }
    }
    body
}

#[cfg(test)]
mod tests {
    use super::*;

    const CHART: &str = "---
# Source: app/templates/all.yaml
{apiVersion: v1, kind: Secret, metadata: {name: login}, stringData: {password: hunter2}}
---
{apiVersion: v1, kind: Pod, metadata: {name: migrate, annotations: {helm.sh/hook: pre-install}}}
---
{apiVersion: example.com/v1, kind: Widget, metadata: {name: one}}
";

    #[test]
    fn hooks_are_scanned_secret_data_is_not_and_a_skipped_object_blocks_under_its_address() {
        let manifest = Manifest::parse(CHART.as_bytes(), "shop").unwrap();
        let objects = ScannedObjects::of(&manifest);
        let text: String = objects.files().map(|(_, content)| content).collect();
        assert!(text.contains("migrate") && text.contains(r#""namespace":"shop""#), "{text}");
        assert!(!text.contains("password"), "{text}");

        let mut findings = objects.unscanned(&BTreeSet::from(["0.json".to_owned()]));
        objects.locate(&mut findings);
        let [found] = &findings[..] else { panic!("{findings:?}") };
        assert_eq!((found.rule.as_str(), found.severity), (OBJECT_NOT_SCANNED, Severity::Block));
        assert_eq!(found.resource.as_deref(), Some("Pod shop/migrate"));
        assert_eq!(found.place.as_deref(), Some("app/templates/all.yaml"));
    }
}
