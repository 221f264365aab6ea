//! Finds the workspaces whose old state, from before their adoption, a run has read.

use super::outputs::outputs_of;
use crate::Deps;
use crate::formats::configurations::StateIdentity;
use crate::formats::ids::BusinessUnitId;
use crate::formats::protocol::AdoptedUpstream;
use crate::platform::attempts::ExecutorCaller;
use crate::state_backend::tfstates::store::{self, Adopted};
use crate::state_backend::tfstates::{StateError, StateOutput};

/// The other workspaces of the caller's business unit that were adopted from these locations.
#[plumbline_macros::boxed]
pub async fn adopted_upstreams(
    deps: &Deps,
    caller: &ExecutorCaller,
    locations: &[String],
) -> Result<Vec<AdoptedUpstream>, StateError> {
    let read: std::collections::BTreeMap<&String, StateIdentity> =
        locations.iter().filter_map(|location| Some((location, StateIdentity::parse(location)?))).collect();
    let unit = caller.business_unit_id;
    let all = store::list_adopted(&deps.db.conn().await?, unit, caller.workspace_id).await?;
    let mut found = Vec::new();
    for adopted in all {
        let source = StateIdentity::parse(&adopted.source)
            .filter(|source| !source.is_local() || adopted.is_same_repository);
        let matching: Vec<_> =
            read.iter().filter(|(_, identity)| source.as_ref() == Some(*identity)).collect();
        if matching.is_empty() {
            continue;
        }
        let is_outdated = !has_same_outputs(deps, unit, &adopted).await?;
        found.extend(matching.into_iter().map(|(location, _)| AdoptedUpstream {
            location: (*location).clone(),
            workspace: adopted.name.clone(),
            is_outdated,
        }));
    }
    Ok(found)
}

/// False also if the adopted version has expired, or the outputs cannot be compared.
async fn has_same_outputs(deps: &Deps, unit: BusinessUnitId, adopted: &Adopted) -> Result<bool, StateError> {
    let (Some(then), Some(now)) = (adopted.adopted_version_id, adopted.head_version_id) else {
        return Ok(false);
    };
    if then == now {
        return Ok(true);
    }
    let mut both: Vec<Vec<StateOutput>> = Vec::new();
    for id in [then, now] {
        let version = store::find_version(&deps.db.conn().await?, Some(unit), id).await?;
        let Some(version) = version else { return Ok(false) };
        match outputs_of(deps, &version, true).await {
            Ok(outputs)
                if !outputs.truncated && outputs.items.iter().all(|output| output.withheld.is_none()) =>
            {
                // The size depends on how the state is indented.
                both.push(
                    outputs
                        .items
                        .into_iter()
                        .map(|output| StateOutput { size_bytes: None, ..output })
                        .collect(),
                );
            }
            _ => return Ok(false),
        }
    }
    Ok(both[0] == both[1])
}
