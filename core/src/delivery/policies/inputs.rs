//! The input of a policy test, and the values that must not appear in its result.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::formats::plans::{SensitiveValues, summarise};
use crate::formats::releases::add_secret_values;

/// The document that a policy test evaluates. It has no `Debug`, because it may contain secrets.
#[derive(Default)]
pub struct TestInput {
    /// The JSON that policies read as `input`.
    pub json: Vec<u8>,
    /// Whether the policies see masks instead of the sensitive values.
    pub is_redacted: bool,
    /// The values to remove from the result.
    pub sensitive: SensitiveValues,
    addresses: BTreeSet<String>,
}

impl TestInput {
    /// A plan whose sensitive values are already masked.
    pub(super) fn redacted(json: Vec<u8>) -> Self {
        Self { json, is_redacted: true, ..Self::default() }
    }

    /// A document that passed [`check`], with its real values.
    pub(super) fn supplied(json: Vec<u8>) -> Result<Self, String> {
        let document: Value = serde_json::from_slice(&json).map_err(|_| "invalid JSON")?;
        let manifests = document["manifests"].as_array();
        let mut sensitive = match SensitiveValues::of_plan(&json) {
            // Manifests do not have to be part of a plan.
            Err(_) if manifests.is_some() => SensitiveValues::default(),
            found => found?,
        };
        if manifests.is_some() {
            add_secret_values(&document, &mut sensitive);
        }
        let changes = document["resource_changes"].as_array().into_iter().flatten();
        let addresses = changes.filter_map(|change| change["address"].as_str()).map(str::to_owned).collect();
        Ok(Self { json, is_redacted: false, sensitive, addresses })
    }

    /// Masks sensitive values in the resource of a finding. The address of a planned resource stays intact, even if a
    /// sensitive value happens to be a part of it.
    pub fn scrub_resource(&self, resource: &str) -> String {
        if self.addresses.contains(resource) { resource.to_owned() } else { self.sensitive.scrub(resource) }
    }
}

/// Accepts a Terraform plan, or an object with a list of Kubernetes `manifests`.
pub(super) fn check(document: &Value) -> Result<(), String> {
    match document.get("manifests") {
        Some(Value::Array(_)) => Ok(()),
        Some(_) => Err("`manifests` must be a list of Kubernetes objects".into()),
        None if document["errored"] == true => {
            Err("planning ended with an error, so this plan lacks changes that policies would check".into())
        }
        None => summarise(document.to_string().as_bytes()).map(drop).map_err(|error| error.to_string()),
    }
}
