//! Schedules as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::ids::{BusinessUnitId, RunId, ScheduleId, UserId, WorkspaceId};
use crate::formats::protocol::RunCommand;
use crate::formats::text::words;

words! {
    /// What may begin by itself.
    ScheduledCommand {
        /// A plan that is only looked at.
        Plan => "plan",
        /// A look whether the real world still is as the state says.
        Drift => "drift",
        /// The destruction of everything, once a person has approved it.
        Destroy => "destroy",
    }
}

impl From<ScheduledCommand> for RunCommand {
    fn from(command: ScheduledCommand) -> Self {
        match command {
            ScheduledCommand::Plan => Self::Plan,
            ScheduledCommand::Drift => Self::Drift,
            ScheduledCommand::Destroy => Self::Destroy,
        }
    }
}

/// When runs of a workspace begin by themselves.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct Schedule {
    /// Its id.
    pub id: ScheduleId,
    /// The tenant.
    pub business_unit_id: BusinessUnitId,
    /// Where the runs are.
    pub workspace_id: WorkspaceId,
    /// What people call it.
    pub name: String,
    /// What the runs are for.
    pub command: ScheduledCommand,
    /// Minute, hour, day of the month, month and day of the week; or a word such as `@daily`.
    pub cron: String,
    /// Whose clock it is, such as `Europe/Vienna`.
    pub time_zone: String,
    /// Whether it runs. A paused one does not.
    pub enabled: bool,
    /// The next three times; none while it is paused.
    pub next_times: Vec<DateTime<Utc>>,
    /// What became of the time that was due last.
    pub last: Option<LastTime>,
    /// Rises at every edit: the value behind `ETag` and `If-Match`.
    pub version: i32,
    /// Who made it. It goes on without them.
    pub created_by: Option<UserId>,
    /// When it was made.
    pub created_at: DateTime<Utc>,
    /// When it was edited last.
    pub updated_at: DateTime<Utc>,
}

/// What became of a time that was due: a run, or a reason why there is none.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = LastScheduledTime)]
pub struct LastTime {
    /// The time.
    pub due_at: DateTime<Utc>,
    /// The run that was started.
    pub run_id: Option<RunId>,
    /// Why none was started.
    pub refusal: Option<String>,
}

/// A schedule to make; nothing is checked yet.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewSchedule {
    /// One line; unique in the workspace.
    pub name: String,
    /// What the runs are for.
    pub command: ScheduledCommand,
    /// Such as `0 3 * * 1-5` or `@daily`.
    pub cron: String,
    /// Such as `Europe/Vienna`.
    #[serde(default = "utc")]
    pub time_zone: String,
    /// `false` makes it paused.
    #[serde(default = "yes")]
    pub enabled: bool,
}

fn utc() -> String {
    "UTC".into()
}

fn yes() -> bool {
    true
}

/// An edit: what is absent stays as it is.
#[derive(Clone, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields, default)]
#[expect(missing_docs, reason = "the fields are those of NewSchedule")]
pub struct ScheduleChange {
    pub name: Option<String>,
    pub command: Option<ScheduledCommand>,
    pub cron: Option<String>,
    pub time_zone: Option<String>,
    pub enabled: Option<bool>,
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
        }
    }
}
