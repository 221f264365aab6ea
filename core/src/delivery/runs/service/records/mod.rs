//! What every stage reads and writes: logs, steps, artifacts, notices, variables and the audit trail. Imports no stage.

pub(crate) mod access;
pub mod artifacts;
pub mod comments;
pub mod compression;
pub(crate) mod doubts;
pub mod early_diffs;
pub(crate) mod executor_stops;
pub mod expiry;
pub mod external;
pub(crate) mod followers;
pub(crate) mod leases;
pub mod logs;
pub mod notices;
pub(crate) mod outside_changes;
pub(crate) mod plan_views;
pub(crate) mod reading;
pub(crate) mod remedies;
pub mod secrets;
pub(crate) mod staleness;
pub mod steps;
pub(crate) mod uploads;
pub mod variables;

use serde_json::json;

use crate::delivery::runs::{Run, RunError, rules};
use crate::formats::ids::{BusinessUnitId, RunId};
use crate::platform::access::{Actor, TraceParent};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::Tx;
use crate::platform::tasks::{NewTask, TaskKind};

/// An audit entry about a run.
pub(crate) fn entry(run: &Run, actor: Actor, action: Action, details: serde_json::Value) -> Entry {
    Entry::new(Some(run.business_unit_id), actor, action, "run", run.id, details)
        .in_workspace(run.workspace_id)
        .in_run(run.id)
}

/// The task for a phase of a run.
pub(crate) fn task(
    kind: TaskKind,
    unit: BusinessUnitId,
    run: RunId,
    priority: i32,
    traceparent: Option<TraceParent>,
) -> NewTask {
    NewTask { priority, traceparent, ..NewTask::new(kind, unit, run, format!("{}:{run}", kind.as_str())) }
}

/// Records that an admin has opened policies, budget and approval rules for a run.
pub(crate) async fn record_break_glass(
    tx: &Tx<'_>,
    run: &Run,
    actor: Actor,
    reason: &str,
) -> Result<(), RunError> {
    let details = json!({ "reason": reason, "status": run.status, "gates": run.gates });
    let entry = entry(run, actor, Action::RunBreakGlass, details);
    audit::service::record(tx, &entry).await?;
    Ok(())
}

/// An emergency has a reason that others can read later.
pub(crate) fn check_break_glass(reason: Option<&str>) -> Result<(), RunError> {
    match reason {
        Some(reason) if reason.trim().is_empty() => {
            Err(RunError::Invalid { field: "break_glass".into(), reason: "must give a reason".into() })
        }
        reason => check_words("break_glass", reason),
    }
}

/// Refuses a person's words that are too long to be kept.
pub(crate) fn check_words(field: &str, words: Option<&str>) -> Result<(), RunError> {
    rules::fits_history(words)
        .map_err(|reason| RunError::Invalid { field: field.into(), reason: reason.into() })
}
