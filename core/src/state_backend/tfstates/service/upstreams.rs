//! Finds the workspaces whose old state, from before their adoption, a run reads, and serves their current outputs.

use super::outputs::outputs_of;
use super::sharing::note_backend_read;
use super::{StateBody, read_shared};
use crate::Deps;
use crate::formats::configurations::StateIdentity;
use crate::formats::ids::BusinessUnitId;
use crate::formats::protocol::{AdoptedOutput, AdoptedUpstream};
use crate::platform::attempts::{ExecutorCaller, RunReader};
use crate::state_backend::tfstates::store::{self, Adopted};
use crate::state_backend::tfstates::{StateError, StateOutput, external};

/// The other workspaces of the caller's business unit that were adopted from these locations. Records the run as
/// their reader, and as a reader of the workspaces that keep their state there.
#[plumbline_macros::boxed]
pub async fn adopted_upstreams(
    deps: &Deps,
    caller: &ExecutorCaller,
    locations: &[String],
) -> Result<Vec<AdoptedUpstream>, StateError> {
    let read: std::collections::BTreeMap<&String, StateIdentity> =
        locations.iter().filter_map(|location| Some((location, StateIdentity::parse(location)?))).collect();
    let unit = caller.business_unit_id;
    let kept = external::list_locations(&deps.db.conn().await?, unit, caller.workspace_id).await?;
    for (id, location) in kept {
        let source = StateIdentity::parse(&location.to_string());
        if source.is_some_and(|source| read.values().any(|reader| source.is_read_by(reader))) {
            note_backend_read(deps, caller, id).await?;
        }
    }
    let all = store::list_adopted(&deps.db.conn().await?, unit, caller.workspace_id).await?;
    let mut found = Vec::new();
    for adopted in all {
        let Some(source) = identity_of(&adopted) else { continue };
        let matching: Vec<_> = read.iter().filter(|(_, reader)| source.is_read_by(reader)).collect();
        if matching.is_empty() {
            continue;
        }
        note_backend_read(deps, caller, adopted.id).await?;
        let is_outdated = !has_same_outputs(deps, unit, &adopted).await?;
        found.extend(matching.into_iter().map(|(location, _)| AdoptedUpstream {
            location: (*location).clone(),
            workspace: adopted.name.clone(),
            is_outdated,
        }));
    }
    Ok(found)
}

/// The current outputs of the workspaces that were adopted from these backend types and share with the caller's
/// workspace. A reader of a workspace that is left out reads the old state, which [`adopted_upstreams`] then reports.
#[plumbline_macros::boxed]
pub async fn adopted_outputs(
    deps: &Deps,
    caller: &ExecutorCaller,
    backends: &[String],
) -> Result<Vec<AdoptedOutput>, StateError> {
    let ExecutorCaller { executor_id, business_unit_id, run_id, workspace_id, .. } = *caller;
    let reader = RunReader { executor_id, business_unit_id, run_id, workspace_id };
    let conn = deps.db.conn().await?;
    let all = store::list_adopted(&conn, business_unit_id, workspace_id).await?;
    let heads = store::list_shared_heads(&conn, business_unit_id, workspace_id).await?;
    drop(conn);
    let sources = Vec::from_iter(all.iter().filter_map(|adopted| Some((adopted, identity_of(adopted)?))));
    let (mut found, mut room) = (Vec::new(), deps.limits.inline_state_bytes_max);
    for (adopted, source) in &sources {
        let is_wanted = adopted.head_version_id.is_some_and(|head| heads.contains(&head))
            && source.is_complete()
            && backends.iter().any(|backend| source.is_readable_with(backend))
            && sources.iter().filter(|(_, other)| other == source).count() == 1;
        if !is_wanted {
            continue;
        }
        let tfstate = match read_shared(deps, &reader, adopted.id).await {
            Ok(StateBody::Inline { bytes, .. }) => String::from_utf8_lossy(&bytes).into_owned(),
            Ok(StateBody::Empty | StateBody::Elsewhere(_)) => continue,
            Err(StateError::Db(error)) => return Err(error.into()),
            Err(error) => {
                tracing::warn!(workspace.id = %adopted.id, %error, "failed to serve the outputs of an adopted state");
                continue;
            }
        };
        // All of them must fit one response, as JSON strings.
        let Some(left) = room.checked_sub(serde_json::json!(tfstate).to_string().len()) else { continue };
        room = left;
        found.push(AdoptedOutput {
            location: adopted.source.clone(),
            workspace: adopted.name.clone(),
            tfstate,
        });
    }
    Ok(found)
}

/// `None` if the reader cannot name the old state.
fn identity_of(adopted: &Adopted) -> Option<StateIdentity> {
    StateIdentity::parse(&adopted.source).filter(|source| !source.is_local() || adopted.is_same_repository)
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
        match outputs_of(deps, &version.as_written(), true).await {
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
