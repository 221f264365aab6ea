//! What repair rules do after a drift check, and after the plan of a repair. The caller has locked the workspace.

use serde_json::json;

use super::rules;
use super::service::{create, rules_of};
use super::store::repairs as store;
use crate::Deps;
use crate::delivery::notifications::{self, News};
use crate::delivery::runs::repairs::Starter;
use crate::delivery::runs::{Run, RunError, notices};
use crate::formats::actions::Action;
use crate::formats::ids::RunId;
use crate::formats::notices::{DRIFT_REPAIR_REFUSED, DRIFT_REPAIR_STOPPED, Notice};
use crate::platform::access::Actor;
use crate::platform::audit::{self, Entry};
use crate::platform::db::{DbError, Tx};
use crate::targets::variables::VariableError;
use crate::targets::workspaces::Workspace;

/// A check has put drift in the report. Starts a repair if the rules allow all of it, or stops repairing if it keeps returning.
#[plumbline_macros::boxed]
pub(crate) async fn consider(
    tx: &Tx<'_>,
    deps: &Deps,
    workspace: &Workspace,
    check: &Run,
) -> Result<(), RunError> {
    let allowed = rules_of(tx, workspace).await?;
    if allowed.is_empty() {
        return Ok(());
    }
    let facts = store::facts(tx, workspace.id).await?;
    if facts.stop.is_some() || facts.running().is_some() {
        return Ok(());
    }
    if let Some(reason) = facts.returning() {
        return stop(tx, deps, check, &reason).await;
    }
    let Some(applied) = facts.applied.as_ref().filter(|_| facts.refusals(&allowed).is_empty()) else {
        return Ok(());
    };
    let names = rules::names(&allowed, &facts.drift());
    match create(tx, deps, workspace, Starter::Rule(&names), &facts, applied).await {
        Ok(_) => Ok(()),
        Err(RunError::Db(error) | RunError::Variables(VariableError::Db(error))) => Err(error.into()),
        // A run is refused before anything of it is written, and the check keeps its result.
        Err(refusal) => {
            let notice = Notice::warning(DRIFT_REPAIR_REFUSED, "The automatic drift repair could not start");
            Ok(notices::add(tx, check.id, &[notice.detail(refusal.to_string())]).await?)
        }
    }
}

async fn stop(tx: &Tx<'_>, deps: &Deps, check: &Run, reason: &str) -> Result<(), RunError> {
    let (unit, id) = (check.business_unit_id, check.workspace_id);
    store::stop(tx, id, reason).await?;
    let notice =
        Notice::warning(DRIFT_REPAIR_STOPPED, format!("Automatic drift repair has stopped: {reason}"))
            .resolved_by(
                "Someone may be handling an incident. When it is over, resume the repair.",
                Action::ResumeRepair,
            );
    notices::add(tx, check.id, &[notice]).await?;
    notifications::service::announce(tx, deps.ids, check, News::Drifted).await?;
    let entry = Entry::new(
        Some(unit),
        Actor::System,
        audit::Action::DriftRepairStop,
        "workspace",
        id,
        json!({ "reason": reason }),
    );
    Ok(audit::service::record(tx, &entry.in_workspace(id).in_run(check.id)).await?)
}

/// The plan of a repair that a rule started, compared with the current rules.
pub(crate) struct Assessment {
    /// Names of the rules that allow the plan, or else of those that started the repair.
    pub(crate) rule: String,
    /// The resource types of the rules.
    pub(crate) types: Vec<String>,
    /// What the plan does besides restoring what the rules allow.
    pub(crate) beyond: Vec<String>,
}

/// `None` if a user started the repair.
pub(crate) async fn assess(
    tx: &Tx<'_>,
    workspace: &Workspace,
    id: RunId,
) -> Result<Option<Assessment>, DbError> {
    let Some(repair) = store::find_automatic(tx, id).await? else { return Ok(None) };
    let allowed = rules_of(tx, workspace).await?;
    let beyond = rules::objections(&allowed, &repair.drift, repair.restoration.as_ref());
    let plan = repair.restoration.filter(|_| beyond.is_empty());
    let rule = plan.map_or(repair.rule, |plan| rules::names(&allowed, &plan.restored));
    let types = allowed.into_iter().flat_map(|rule| rule.resource_types).collect();
    Ok(Some(Assessment { rule, types, beyond }))
}

/// Shows in the drift report why a repair needs a user.
pub(crate) async fn record_refusal(tx: &Tx<'_>, id: RunId, reasons: &[String]) -> Result<(), DbError> {
    store::set_reasons(tx, id, reasons).await
}
