//! Use cases of runs, by stage. A stage imports only later stages and `records`; `queries` imports any of them.
//!
//! ```text
//! creation -> planning -> decision -> applying -> ending
//! ```
//!
//! This file only names what other features and crates use.

pub(super) mod applying;
pub(super) mod creation;
pub(super) mod decision;
pub(super) mod ending;
pub(super) mod planning;
pub(super) mod queries;
pub(super) mod records;

pub use self::applying::releases;
pub use self::applying::touched;
pub(crate) use self::creation::checks::check_releasable;
pub use self::creation::copies;
pub(crate) use self::creation::copies::trigger_proven;
pub(crate) use self::creation::{bases, batches, ordered, rehearsals, repairs, state_checks};
pub use self::creation::{scheduled, trigger};
pub(crate) use self::decision::facts::find_obstacle;
pub use self::decision::locks;
pub use self::decision::windows::before_release;
pub(crate) use self::decision::{automatic, carry_over, windows};
pub use self::ending::cancellation::cancel;
pub(crate) use self::ending::cancellation::{cancel_by, cancel_unless_ended};
pub use self::ending::{retention, start_waiting, sweeps};
pub(crate) use self::planning::policy_facts;
pub use self::planning::{chart_logins, module_credentials, scan_results};
pub use self::queries::{
    baselines, costs, downloads, find_branch, find_workspace_of, plans, search, steps, views,
};
pub(crate) use self::queries::{find_all, find_stored, get_placement};
pub(crate) use self::queries::{find_last_applied, find_workspace_of_task};
pub use self::queries::{held, review, verdicts, watches};
pub use self::records::access::operation_for;
pub(crate) use self::records::plan_views::visit_changes;
pub use self::records::reading::get;
pub use self::records::{artifacts, comments, logs, steps, variables};
pub use self::records::{early_diffs, expiry, external, notices, secrets};
pub(crate) use self::records::{executor_stops, followers};
pub(crate) use super::store::blockers;
pub(crate) use super::store::deployments::{find_later_commit, has_failed_after_apply};
pub(crate) use super::store::facts::effects_and_histories;
pub(crate) use super::store::git::effect;
pub(crate) use super::store::progress::reports as resource_reports;

/// Approvals and rejections by users.
pub mod approvals {
    pub use super::decision::approvals::*;
}

/// Use cases of executors: the ends of phases. Each is refused once the lease is lost.
pub mod reports {
    pub use super::applying::apply_done;
    pub use super::decision::begin::begin_apply;
    pub use super::ending::failures::attempt_failed;
    pub use super::planning::plan_result;
    pub(crate) use super::records::leases::require_lease;
    pub use super::records::reading::has_begun_apply;
}

/// The results of a run's gates.
pub mod gates {
    pub use super::planning::gates::blocked;
    pub use super::queries::findings::findings;
    pub(crate) use super::queries::findings::{blocking_findings, scan_findings};
}

/// Runs for clients of the HCP Terraform API.
pub mod remote {
    pub use super::creation::remote::create;
    pub use super::decision::confirmations;
    pub use super::queries::remote::{get, get_all, logs, statuses};
}
