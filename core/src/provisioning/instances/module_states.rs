//! Reads the outputs of a Terraform instance from its state. Not inside a transaction.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::InstanceError;
use super::outputs::Installed;
use super::store::StoredInstance;
use crate::Deps;
use crate::formats::catalog::Module;
use crate::formats::ids::{InstanceId, StateVersionId};
use crate::state_backend::tfstates::{self, StateOutput};
use crate::targets::workspaces::hidden;

/// The outputs that the tenant can read. The values stay in the state, because the worker has no key to seal them.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct ModuleOutputs {
    pub(super) names: BTreeSet<String>,
    /// `None` if it was not recorded: the newest one is read.
    pub(super) version_id: Option<StateVersionId>,
}

/// The recorded outputs in plaintext.
pub(super) async fn open(
    deps: &Deps,
    found: &StoredInstance,
) -> Result<BTreeMap<String, String>, InstanceError> {
    let ModuleOutputs { names, version_id } = &found.module_outputs;
    if names.is_empty() {
        return Ok(BTreeMap::new());
    }
    Ok(select(&read(deps, found.instance.id, *version_id).await?.1, names))
}

/// The outputs after an apply of `module`. Unless that `is_complete`, the state can still have the previous names.
pub(super) async fn installed(
    deps: &Deps,
    found: &StoredInstance,
    module: &Module,
    is_complete: bool,
) -> Result<Installed, InstanceError> {
    // Unreadable outputs must not block the apply that replaces them.
    let old = open(deps, found).await.unwrap_or_default();
    let (version_id, all) = read(deps, found.instance.id, None).await?;
    let names = module.outputs.iter().chain(old.keys().filter(|_| !is_complete));
    let new = select(&all, &names.cloned().collect());
    let endpoint =
        all.iter().find(|one| Some(&one.name) == module.endpoint_output.as_ref() && !one.sensitive);
    // A destroy removes outputs, and an apply can fail before it writes a renamed one. That leaves the record, unless it is wrong now.
    if !is_complete && new.iter().all(|(name, value)| old.get(name) == Some(value)) && old.len() > new.len() {
        return Ok(Installed {
            endpoint: found.instance.endpoint.clone(),
            ..Installed::comparing(&old, &old)
        });
    }
    let compared = Installed::comparing(&old, &new);
    Ok(Installed {
        endpoint: endpoint.map(|one| text(&one.value)).or(found
            .instance
            .endpoint
            .clone()
            .filter(|_| !is_complete)),
        has_same_outputs: compared.has_same_outputs && found.module_outputs.version_id.is_some(),
        module_outputs: Some(ModuleOutputs { names: new.into_keys().collect(), version_id }),
        ..compared
    })
}

async fn read(
    deps: &Deps,
    id: InstanceId,
    version: Option<StateVersionId>,
) -> Result<(Option<StateVersionId>, Vec<StateOutput>), InstanceError> {
    let workspace = hidden::find(&deps.db.conn().await?, id).await?;
    let Some(workspace) = workspace else { return Ok((None, Vec::new())) };
    let (version, found) = tfstates::service::unmasked_outputs(deps, workspace, version).await?.unzip();
    Ok((
        version,
        found.into_iter().flat_map(|found| found.items).filter(|one| one.withheld.is_none()).collect(),
    ))
}

fn select(all: &[StateOutput], names: &BTreeSet<String>) -> BTreeMap<String, String> {
    all.iter()
        .filter(|one| names.contains(&one.name))
        .map(|one| (one.name.clone(), text(&one.value)))
        .collect()
}

fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
