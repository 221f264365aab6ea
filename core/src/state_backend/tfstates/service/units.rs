//! The outputs of the Terragrunt units that a run depends on.

use serde_json::Value;

use super::{StateBody, find_head, read_shared};
use crate::Deps;
use crate::formats::protocol::units::{UnitOutputs, UnitRequest, UpstreamUnit};
use crate::platform::attempts::{ExecutorCaller, RunReader};
use crate::state_backend::tfstates::{StateError, store};

/// The workspace of a directory in the caller's repository, and its shared outputs if Plumbline stores its state.
#[plumbline_macros::boxed]
pub async fn upstream_unit(
    deps: &Deps,
    caller: &ExecutorCaller,
    request: &UnitRequest,
) -> Result<UpstreamUnit, StateError> {
    // The database cannot compare a text with a NUL, and no directory has one.
    let directory = request.directory.replace('\0', "/");
    let (own, units) = store::list_units(&deps.db.conn().await?, caller.workspace_id, &directory).await?;
    let found = own.peers(&units, |unit| unit.relation);
    let has_same_name =
        |id| units.iter().any(|(unit, stage)| unit.id == id && own.has_same_terraform_workspace(stage));
    let lineages = found.iter().map(|unit| unit.lineage.clone()).collect::<Option<_>>().unwrap_or_default();
    let workspace = found.first().map(|unit| unit.name.clone());
    let mut redacted_outputs = Vec::new();
    let outputs = match found.as_slice() {
        all if all.iter().all(|unit| !unit.is_managed) => {
            let conn = deps.db.conn().await?;
            for unit in all {
                let id = find_head(&conn, unit.id).await?.map(|head| head.version_id);
                if let Some(digest) = request.outputs_sha256 {
                    store::add_backend_read(&conn, caller.run_id, (unit.id, id), digest).await?;
                } else if let Some(id) = id {
                    let version = store::find_version(&conn, None, id).await?;
                    redacted_outputs.extend(version.into_iter().flat_map(|one| one.redacted_outputs));
                }
            }
            UnitOutputs::InBackend
        }
        [unit] if !has_same_name(unit.id) => UnitOutputs::Refused(format!(
            "the upstream workspace {} has another Terraform workspace name, so Terragrunt would not read its outputs; \
             give both the same name with `plumb workspace update --terraform-workspace`",
            unit.name
        )),
        [unit] => {
            let reader = RunReader {
                executor_id: caller.executor_id,
                business_unit_id: caller.business_unit_id,
                run_id: caller.run_id,
                workspace_id: caller.workspace_id,
            };
            match read_shared(deps, &reader, unit.id).await {
                Ok(StateBody::Empty) => UnitOutputs::NoState,
                Ok(StateBody::Inline { bytes, .. }) => outputs_in(&bytes, &unit.name),
                Ok(StateBody::Elsewhere(_)) => unreadable(&unit.name),
                Err(StateError::NotShared) => UnitOutputs::Refused(format!(
                    "the workspace {0} does not share its outputs with this workspace; an admin can grant access with \
                     `plumb workspace share-state {0} --with NAME`",
                    unit.name
                )),
                Err(error) => return Err(error),
            }
        }
        all => UnitOutputs::Refused(format!(
            "the upstream unit {directory} has several workspaces ({}), so its outputs are ambiguous; select one with \
             `plumb workspace git NAME --depends-on UPSTREAM`",
            Vec::from_iter(all.iter().map(|unit| unit.name.as_str())).join(", ")
        )),
    };
    Ok(UpstreamUnit { workspace, outputs, lineages, redacted_outputs })
}

fn outputs_in(state: &[u8], workspace: &str) -> UnitOutputs {
    match serde_json::from_slice::<Value>(state).ok().and_then(|state| state["outputs"].as_object().cloned())
    {
        Some(outputs) => UnitOutputs::Shared(outputs),
        None => unreadable(workspace),
    }
}

fn unreadable(workspace: &str) -> UnitOutputs {
    UnitOutputs::Refused(format!("the outputs of the workspace {workspace} cannot be read"))
}
