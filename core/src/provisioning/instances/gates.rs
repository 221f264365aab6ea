//! The gates of a Helm instance: those of the catalog's business unit. The executor checks them before it changes the cluster.

use super::tasks::{is_of_rollout, lost};
use super::wishes::Cause;
use super::{InstanceError, comparisons_store, gates_store, store};
use crate::Deps;
use crate::delivery::gates::terms::InstanceTerms;
use crate::delivery::gates::{self, GateMode, GateModes};
use crate::delivery::runs::RunError;
use crate::formats::ids::{BusinessUnitId, InstanceId};
use crate::formats::protocol::{InstanceFindings, InstanceGates, Operation};
use crate::platform::access::Scope;
use crate::platform::attempts::InstanceCaller;
use crate::platform::db::{DbError, Query};
use crate::platform::limits::Limits;
use crate::platform::tasks::{self, ClaimedTask, TaskKind};
use crate::provisioning::previews;
use crate::targets::git_credentials::uses::{self, UsedBy};

/// The gate settings of an attempt.
#[plumbline_macros::boxed]
pub async fn settings(deps: &Deps, caller: &InstanceCaller) -> Result<InstanceGates, InstanceError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let task = tasks::service::lock_held(&tx, caller.lease).await.map_err(lost)?;
    let Some((unit, modes)) = find_modes(&tx, &deps.limits, caller.instance_id, caller.operation).await?
    else {
        return Ok(InstanceGates::off());
    };
    let scan = gates::service::scan_options(&tx, unit).await?;
    let terms = terms(&tx, &task).await?;
    let (mut settings, opened) =
        gates::service::for_instance(&tx, deps, unit, terms.modes(modes)).await.map_err(RunError::from)?;
    settings.baseline.extend(terms.baseline());
    // A rollout may install other content, because it halts if that is faulty.
    let package = match is_of_rollout(&task) {
        true => None,
        false => {
            comparisons_store::installation(&tx, caller.instance_id).await?.and_then(|left| left.package)
        }
    };
    if let Some(repository) = &settings.policies.repository {
        uses::record(&tx, &opened, UsedBy::Task(caller.lease.task_id), &repository.source.repo_url).await?;
    }
    let is_changed = comparisons_store::is_changed(&tx, caller.instance_id).await?;
    tx.commit().await?;
    Ok(InstanceGates { settings, scan, package, is_changed })
}

/// The terms of an attempt that has begun.
pub(super) async fn terms(query: &impl Query, task: &ClaimedTask) -> Result<InstanceTerms, DbError> {
    let (preview, is_change) = match Cause::of(task) {
        Cause::Preview(preview) => (Some(preview), true),
        cause => (None, matches!(cause, Cause::Resize { .. }) || task.kind == TaskKind::InstanceDeprovision),
    };
    let (accepted, is_installed) = gates_store::terms(query, InstanceId(task.subject_id), preview).await?;
    Ok(InstanceTerms { accepted, is_repair: is_installed && !is_change })
}

/// Stores the findings of an attempt: in its preview, or as an event for the tenant.
#[plumbline_macros::boxed]
pub async fn report(
    deps: &Deps,
    caller: &InstanceCaller,
    findings: &InstanceFindings,
) -> Result<(), InstanceError> {
    let shortened = |line: &String| -> String {
        line.chars().filter(|c| !c.is_control()).take(InstanceFindings::LINE_CHARS_MAX).collect()
    };
    let lines: Vec<String> = findings.lines.iter().take(InstanceFindings::LINES_MAX).map(shortened).collect();
    let (id, task_id) = (caller.instance_id, caller.lease.task_id);
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    // The instance is locked before its task.
    store::lock(&tx, Scope::All, id).await?;
    let task = tasks::service::lock_held(&tx, caller.lease).await.map_err(lost)?;
    let message = lines.join("\n");
    if let Cause::Preview(preview) = Cause::of(&task) {
        previews::service::record_findings(&tx, preview, id, &lines).await?;
    } else if !lines.is_empty() && !gates_store::is_reported(&tx, id, task_id, &message).await? {
        let place = (caller.business_unit_id, id);
        store::add_event(&tx, deps.ids, place, ("gate_findings", &message), Some(task_id)).await?;
    }
    Ok(tx.commit().await?)
}

/// The catalog's business unit and its modes. `None` for a deletion or health check, which no gate blocks.
async fn find_modes(
    query: &impl Query,
    limits: &Limits,
    id: InstanceId,
    operation: Operation,
) -> Result<Option<(BusinessUnitId, GateModes)>, DbError> {
    if matches!(operation, Operation::Verify | Operation::Deprovision) {
        return Ok(None);
    }
    let Some(catalog) = gates_store::find_catalog(query, id).await? else { return Ok(None) };
    let unit = catalog.unit;
    let mut modes = GateModes { budget: GateMode::Off, ..gates::service::modes(query, unit, limits).await? };
    if catalog.predates_chart_scan {
        modes = gates::charts::modes_of_existing(query, unit, modes).await?;
    }
    Ok(Some((unit, modes)))
}
