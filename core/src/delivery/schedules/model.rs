//! Schedules as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::ids::{BusinessUnitId, RunId, ScheduleId, UserId, WorkspaceId};
use crate::formats::protocol::RunCommand;
use crate::formats::runs::RunStatus;
use crate::formats::text::words;

words! {
    /// The command that a schedule runs.
    ScheduledCommand {
        /// A plan-only run.
        Plan => "plan",
        /// A drift check, which compares the real infrastructure with the state.
        Drift => "drift",
        /// An apply of the tracked branch. A plan with changes needs approval.
        Apply => "apply",
        /// A destroy run, which needs approval.
        Destroy => "destroy",
    }
}

impl From<ScheduledCommand> for RunCommand {
    fn from(command: ScheduledCommand) -> Self {
        match command {
            ScheduledCommand::Plan => Self::Plan,
            ScheduledCommand::Drift => Self::Drift,
            ScheduledCommand::Apply => Self::Apply,
            ScheduledCommand::Destroy => Self::Destroy,
        }
    }
}

/// A cron schedule that starts runs in a workspace.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Schedule {
    /// Schedule ID.
    pub id: ScheduleId,
    /// ID of the business unit that owns the schedule.
    pub business_unit_id: BusinessUnitId,
    /// ID of the workspace in which runs are started.
    pub workspace_id: WorkspaceId,
    /// Schedule name.
    pub name: String,
    /// The command to run.
    pub command: ScheduledCommand,
    /// Five-field cron expression (minute, hour, day of month, month, day of week) or a shortcut such as `@daily`.
    pub cron: String,
    /// IANA time zone, such as `Europe/Vienna`.
    pub time_zone: String,
    /// `false` while the schedule is paused.
    pub enabled: bool,
    /// Whether the schedule approves its own runs.
    pub auto_approve: bool,
    /// The next three scheduled times. Empty while the schedule is paused.
    pub next_times: Vec<DateTime<Utc>>,
    /// Result of the most recent scheduled time.
    pub last: Option<LastTime>,
    /// Status of the last run that the schedule started.
    pub last_run_status: Option<RunStatus>,
    /// Incremented on every update. Used in `ETag` and `If-Match`.
    pub version: i32,
    /// ID of the user who created the schedule. It keeps running if that user is removed.
    pub created_by: Option<UserId>,
    /// When the schedule was created.
    pub created_at: DateTime<Utc>,
    /// When the schedule was last updated.
    pub updated_at: DateTime<Utc>,
}

/// Result of a scheduled time: the run that was started, or the reason it was skipped.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = LastScheduledTime)]
pub struct LastTime {
    /// The scheduled time.
    pub due_at: DateTime<Utc>,
    /// ID of the run that was started.
    pub run_id: Option<RunId>,
    /// Why no run was started.
    pub refusal: Option<String>,
}

/// Request to create a schedule.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewSchedule {
    /// Schedule name, unique in the workspace.
    pub name: String,
    /// The command to run.
    pub command: ScheduledCommand,
    /// Cron expression, such as `0 3 * * 1-5` or `@daily`.
    pub cron: String,
    /// IANA time zone, such as `Europe/Vienna`. Defaults to `UTC`.
    #[serde(default = "utc")]
    pub time_zone: String,
    /// Set to `false` to create the schedule paused.
    #[serde(default = "yes")]
    pub enabled: bool,
    /// Lets an `apply` or `destroy` schedule approve its own runs. Requires the admin role.
    #[serde(default)]
    pub auto_approve: bool,
}

pub(super) fn utc() -> String {
    "UTC".into()
}

pub(super) fn yes() -> bool {
    true
}

/// Request to update a schedule. Omitted fields are unchanged.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields, default)]
pub struct ScheduleChange {
    pub name: Option<String>,
    pub command: Option<ScheduledCommand>,
    pub cron: Option<String>,
    pub time_zone: Option<String>,
    pub enabled: Option<bool>,
    pub auto_approve: Option<bool>,
}

impl ScheduleChange {
    /// What the schedule would be after the edit; still to be checked.
    pub fn over(self, now: &Schedule) -> NewSchedule {
        NewSchedule {
            name: self.name.unwrap_or_else(|| now.name.clone()),
            command: self.command.unwrap_or(now.command),
            cron: self.cron.unwrap_or_else(|| now.cron.clone()),
            time_zone: self.time_zone.unwrap_or_else(|| now.time_zone.clone()),
            enabled: self.enabled.unwrap_or(now.enabled),
            // An approval of one command is none of another.
            auto_approve: self
                .auto_approve
                .unwrap_or(now.auto_approve && self.command.is_none_or(|new| new == now.command)),
        }
    }
}
