//! Runs whose state stays in the configuration's own backend.
//!
//! Invariants: no apply begins unless it found the pinned state, at the serial that was planned. Only the tracked branch, an
//! apply or an admin sets the pin or the copy: the code of a pull request decides what its plan reports.

mod acceptance;
mod reports;

use crate::delivery::runs::RunError;
use crate::delivery::runs::service::records::notices;
use crate::delivery::runs::store::{self, StoredRun};
use crate::formats::actions::Action;
use crate::formats::ids::{RunId, StateVersionId};
use crate::formats::notices::{Notice, OUTDATED_UPSTREAM_OUTPUTS, OUTPUTS_FROM_COPY};
use crate::formats::protocol::{Bundle, RunPhase};
use crate::platform::db::{DbError, Query};
use crate::state_backend::tfstates::{external, pins};
use crate::targets::workspaces::{backends, lookups};
pub use acceptance::{BackendAcceptance, accept};
pub use reports::{commit_copy, report};

/// Whether a plan is still current although its state differs from the copy: the copy has not changed since the plan began,
/// so it is the older one. Only the apply can see a newer state in the backend.
pub(super) fn is_ahead_of_copy(run: &StoredRun, head: Option<StateVersionId>) -> bool {
    run.backend.is_external() && head == run.run.base_state_version_id
}

/// The planned and the current place of an external state, if its workspace has been adopted since.
pub(super) async fn find_adoption(
    query: &impl Query,
    run: &StoredRun,
) -> Result<Option<(String, String)>, DbError> {
    let is_adopted =
        run.backend.is_external() && !backends::find(query, run.run.workspace_id).await?.is_external();
    Ok(is_adopted.then(|| ("in the workspace's own backend".into(), "stored in Plumbline".into())))
}

/// Refuses an apply unless it found the state that was planned, and that state is still the pinned one.
pub(crate) async fn check_before_apply(query: &impl Query, run: &StoredRun) -> Result<(), RunError> {
    if !run.backend.is_external() {
        return Ok(());
    }
    let planned = store::external::find_found(query, run.run.id, RunPhase::Plan).await?;
    let prepared = store::external::find_found(query, run.run.id, RunPhase::Apply).await?;
    let (Some(planned), Some(prepared)) = (planned, prepared) else {
        return Err(RunError::StalePlan { planned: "in its own backend".into(), now: "not reported".into() });
    };
    let pin = external::find_pin(query, run.run.workspace_id).await?;
    let now = if !planned.is_same(&prepared) {
        prepared.to_string()
    } else if pin.is_none() || pins::mismatch(pin.as_ref(), &planned).is_some() {
        "not the state that is pinned for the workspace".to_owned()
    } else if let Some(rival) = external::find_rival(query, run.run.workspace_id, &planned).await? {
        format!("also the state of the workspace {rival}")
    } else {
        return Ok(());
    };
    Err(RunError::StalePlan { planned: planned.to_string(), now })
}

/// The copy is behind from the moment an apply begins, until a run has pulled the state again.
pub(crate) async fn apply_begun(query: &impl Query, run: &StoredRun) -> Result<(), DbError> {
    if run.backend.is_external() {
        external::set_confirmed(query, run.run.workspace_id, false).await?;
    }
    Ok(())
}

/// Adds to the reason of a block what only the user can clean up.
pub(crate) async fn explain_block(
    query: &impl Query,
    run: &StoredRun,
    reason: &str,
) -> Result<String, DbError> {
    let Some(found) = store::external::find_found(query, run.run.id, RunPhase::Plan).await? else {
        return Ok(reason.to_owned());
    };
    let workspace = lookups::argument(query, run.run.workspace_id).await?;
    let tool = run.run.tool.as_deref().unwrap_or("terraform");
    let tool = if run.backend.wrapper.is_some() { "terragrunt" } else { tool };
    Ok(format!(
        "{}. The apply may have left a lock in {}, which Plumbline cannot release. When its executor has stopped, run \
         `{tool} plan` in a checkout to see the lock ID, and `{tool} force-unlock ID`. Then refresh Plumbline's copy of the \
         state with `plumb run plan {workspace}`",
        reason.trim_end_matches('.'),
        found.location,
    ))
}

/// Tells a plan that read shared outputs from the copy of an external state how current they are.
pub(crate) async fn note_copies_read(query: &impl Query, run: RunId) -> Result<(), DbError> {
    let found = store::external::copies_read(query, run).await?.into_iter().map(|(name, confirmed_at)| {
        let read = format!("The outputs of {name} were read from Plumbline's copy of its state");
        match confirmed_at {
            Some(at) => {
                let at = at.format("%Y-%m-%d %H:%M UTC");
                Notice::warning(OUTPUTS_FROM_COPY, format!("{read}, which may lack changes made elsewhere"))
                    .remedy(format!(
                        "The copy was last confirmed at {at}. Point terraform_remote_state at that workspace's own backend"
                    ))
            }
            None => Notice::warning(OUTDATED_UPSTREAM_OUTPUTS, format!("{read}, which may be outdated"))
                .resolved_by(
                    "Before you start a new run, refresh the copy with a plan of that workspace.",
                    Action::StartRun { command: "plan".into(), workspace: Some(name) },
                ),
        }
    });
    notices::add(query, run, &Vec::from_iter(found)).await
}

/// Whether a pull request has added the workspace, and no run had found a state in its backend when the plan began. The plan
/// itself can find one, so the result is stored for the apply.
pub(crate) async fn pin_new_stack(tx: &impl Query, bundle: &Bundle) -> Result<bool, DbError> {
    let id = bundle.workspace_id;
    let is_new = match bundle.phase {
        RunPhase::Plan => Some(
            store::external::git_facts(tx, id).await?.is_added
                && external::find_pin(tx, id).await?.is_none_or(|pin| pin.lineage.is_none()),
        ),
        RunPhase::Apply => None,
    };
    store::external::pin_new_stack(tx, bundle.run_id, is_new).await
}
