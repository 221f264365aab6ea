//! What the health and the status of a workspace depend on, beside its drift verdict.

use chrono::{DateTime, Utc};
use serde::Deserialize;
use serde_json::Value;

use crate::delivery::drift::ChangedInput;
use crate::delivery::evidence::Tip;
use crate::delivery::runs::RunStatus;
use crate::formats::ids::RunId;
use crate::formats::protocol::RunCommand;

#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(super) struct Evidence {
    pub(super) history: History,
    pub(super) now: DateTime<Utc>,
    /// The reason for a block, and the run that caused it.
    pub(super) blocked: Option<(String, Option<RunId>)>,
    /// The run that did not find the pinned external state, until an admin accepts what it found.
    pub(super) unaccepted_in: Option<RunId>,
    pub(super) is_directory_missing: bool,
    pub(super) is_locked: bool,
    pub(super) is_frozen: bool,
    pub(super) is_paused: bool,
    pub(super) has_repository: bool,
    /// Plumbline stores the state, and it has no resources.
    pub(super) is_state_empty: bool,
    pub(super) tip: Option<Tip>,
    /// When the last sync started, if it could not read the branch.
    pub(super) unreadable_at: Option<DateTime<Utc>>,
    /// The last drift check found only changes of the code.
    pub(super) is_drift_only_unapplied: bool,
    /// Why that check's result may be outdated.
    pub(super) drift_doubt: Option<String>,
}

/// The stored part. The field names are those of `delivery/evidence/sql/health.sql`.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(super) struct History {
    /// An apply that began and failed, and that no later run has resolved.
    pub(super) failed_apply_id: Option<RunId>,
    pub(super) failed_apply_error: Option<String>,
    /// The last apply, if a later step of its run failed.
    pub(super) failed_after_apply: Option<RunId>,
    /// The latest run of the tracked branch that has a result.
    pub(super) latest_id: Option<RunId>,
    pub(super) latest_error: Option<String>,
    pub(super) has_latest_failed: bool,
    /// It failed because the state was not adopted at that time.
    pub(super) has_failed_unadopted: bool,
    /// It found the state in another backend, while Plumbline still has none.
    pub(super) is_unadopted: bool,
    /// Its plan changes a resource that was changed elsewhere.
    pub(super) undoes_outside_change: bool,
    /// Discovery found the state in another backend.
    pub(super) lacks_declared_state: bool,
    /// The latest run of the branch that reached its gates, if a gate failed.
    pub(super) failed_gate_id: Option<RunId>,
    pub(super) failed_gate_error: Option<String>,
    /// Whether any of that run's scan findings were added to the baseline. Others may still block.
    pub(super) has_accepted_findings: bool,
    /// That run's gate results. Null if it used break-glass.
    pub(super) gate_results: Value,
    /// The latest planned run of the branch, and the notice of a `check` block that failed in it.
    pub(super) checked_id: Option<RunId>,
    pub(super) failed_check: Option<Value>,
    pub(super) has_quarantine: bool,
    /// Whether any apply has ended, also of an experiment.
    pub(super) has_applied: bool,
    /// No run wrote the current state, and none has compared it with the code.
    pub(super) has_outside_write: bool,
    pub(super) comparison: Option<Comparison>,
    pub(super) open_run: Option<OpenRun>,
}

/// The run that last compared the whole tracked branch with what is deployed.
#[derive(Clone, Debug, Deserialize)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts")]
pub(super) struct Comparison {
    pub(super) run_id: RunId,
    pub(super) command: RunCommand,
    pub(super) is_applied: bool,
    pub(super) has_changes: Option<bool>,
    pub(super) at: Option<DateTime<Utc>>,
    pub(super) commit: Option<String>,
    pub(super) commit_seen_at: DateTime<Utc>,
    pub(super) is_commit_unsynced: bool,
    /// It took its commit from another run.
    pub(super) is_promoted: bool,
    #[serde(default)]
    pub(super) is_incomplete: bool,
    /// The codes of its notices, unless it was applied.
    #[serde(default)]
    pub(super) codes: Vec<String>,
    /// The branch is not included, because [`Evidence::tip`] is not stored.
    pub(super) changed_input: Option<ChangedInput>,
}

/// The most urgent of the unfinished runs that can apply, or that plan the tracked branch.
#[derive(Clone, Debug, Deserialize)]
pub(super) struct OpenRun {
    pub(super) id: RunId,
    pub(super) command: RunCommand,
    pub(super) status: RunStatus,
    /// Whether it waits for its workspace.
    pub(super) is_queued: bool,
    /// Whether it is approved, and its apply has not begun.
    pub(super) is_due: bool,
    /// What it waits for, if that is recorded on the run.
    pub(super) hold: Option<String>,
    /// The summary of a plan that awaits approval.
    #[serde(default)]
    pub(super) changes: Value,
}
