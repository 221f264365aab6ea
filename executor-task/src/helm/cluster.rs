//! What the cluster knows, and has of the objects that a plan is about.

use std::collections::BTreeMap;

use plumbline_core::formats::releases::{Capabilities, Manifest, Object, ObjectKey, Part};
use serde_json::{Value, json};

use super::client::{self, Client};
use crate::error::StepError;
use crate::logs::Log;

/// The cluster, as far as a plan must know it.
pub(super) struct Cluster<'a> {
    client: &'a Client<'a>,
    log: &'a Log,
    kinds: Kinds,
}

/// By group and kind: the version that the server prefers.
type Kinds = BTreeMap<(String, String), String>;

impl<'a> Cluster<'a> {
    /// Asks which kinds there are.
    pub(super) async fn ask(client: &'a Client<'a>, log: &'a Log) -> Result<Self, StepError> {
        let table = client.kubectl(log, &["api-resources", "--no-headers"]).await?;
        Ok(Self { client, log, kinds: kinds(&String::from_utf8_lossy(&table)) })
    }

    /// What it says of itself, if it lacks a kind that these definitions are to bring.
    pub(super) async fn told(&self, definitions: &Manifest) -> Result<Option<Capabilities>, StepError> {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let is_known = |definition: &Object| {
            let spec = &definition.body["spec"];
            self.kinds.contains_key(&(text(&spec["group"]), text(&spec["names"]["kind"])))
        };
        if definitions.objects().iter().all(is_known) {
            return Ok(None);
        }
        self.log.line("Skipping server-side validation: some of the chart's CRDs are not installed yet");
        let version = self.client.kubectl(self.log, &["version", "--output=json"]).await?;
        let version: Value = client::json("kubectl version", &version)?;
        let versions = self.client.kubectl(self.log, &["api-versions"]).await?;
        let versions = String::from_utf8_lossy(&versions);
        let kinds = self.kinds.iter().map(|((_, kind), version)| format!("{version}/{kind}"));
        Ok(Some(Capabilities {
            version: text(&version["serverVersion"]["gitVersion"]),
            api_versions: versions.lines().map(str::to_owned).chain(kinds).collect(),
        }))
    }

    /// The objects of these manifests as the server has them. Those that are not there are left out.
    pub(super) async fn live(&self, manifests: &[&Manifest]) -> Result<Vec<Value>, StepError> {
        let session = self.client.session;
        let objects = manifests.iter().flat_map(|manifest| manifest.objects());
        let wanted: BTreeMap<&ObjectKey, Value> =
            objects.filter_map(|object| Some((&object.key, name(&self.kinds, object)?))).collect();
        if wanted.is_empty() {
            return Ok(Vec::new());
        }
        let items: Vec<Value> = wanted.into_values().collect();
        let path = session.layout.given.join("objects.json");
        let failed = || StepError::machine("failed to write the object list for kubectl");
        std::fs::write(&path, json!({ "apiVersion": "v1", "kind": "List", "items": items }).to_string())
            .map_err(failed())?;
        session.isolation.share(&path).map_err(failed())?;
        let file = format!("--filename={}", path.display());
        let answer =
            self.client.kubectl(self.log, &["get", "--ignore-not-found", "--output=json", &file]).await?;
        if answer.iter().all(u8::is_ascii_whitespace) {
            return Ok(Vec::new());
        }
        // One object comes without a list around it.
        let mut found: Value = client::json("kubectl get", &answer)?;
        match found.get_mut("items") {
            Some(Value::Array(items)) => Ok(std::mem::take(items)),
            _ => Ok(vec![found]),
        }
    }
}

/// What to ask for. `None` for hooks, and for kinds that the server does not know: it has none of them.
fn name(kinds: &Kinds, object: &Object) -> Option<Value> {
    if !matches!(object.part, Part::Resource | Part::Definition) {
        return None;
    }
    let ObjectKey { group, kind, namespace, name } = &object.key;
    let version = kinds.get(&(group.clone(), kind.clone()))?;
    let metadata = match namespace {
        Some(namespace) => json!({ "name": name, "namespace": namespace }),
        None => json!({ "name": name }),
    };
    Some(json!({ "apiVersion": version, "kind": kind, "metadata": metadata }))
}

/// Reads the table of `kubectl api-resources`. Its second column may be empty, so it is read from its end: version, whether
/// namespaced, kind.
fn kinds(table: &str) -> Kinds {
    let row = |line: &str| {
        let mut words = line.split_whitespace().rev();
        let (kind, _, version) = (words.next()?, words.next()?, words.next()?);
        let group = version.rsplit_once('/').map_or("", |(group, _)| group);
        Some(((group.to_owned(), kind.to_owned()), version.to_owned()))
    };
    table.lines().filter_map(row).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn kinds_are_known_with_and_without_short_names() {
        let kinds = kinds(
            "bindings                          v1                 true    Binding\n\
             deployments          deploy       apps/v1            true    Deployment\n\
             leases                            coordination.k8s.io/v1   true    Lease\n",
        );
        let version = |group: &str, kind: &str| kinds.get(&(group.into(), kind.into())).map(String::as_str);
        assert_eq!(version("", "Binding"), Some("v1"));
        assert_eq!(version("apps", "Deployment"), Some("apps/v1"));
        assert_eq!(version("coordination.k8s.io", "Lease"), Some("coordination.k8s.io/v1"));
        assert_eq!(version("", "Deployment"), None);
    }
}
