//! The statuses of a run and the moves between them. SQL guards are derived from this table.

use serde::{Deserialize, Serialize};

use crate::text::words;

words! {
    /// Status of a run.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, utoipa::ToSchema)]
    #[serde(rename_all = "snake_case")]
    pub enum RunStatus {
        /// Queued until the workspace and an executor are available.
        Pending => "pending",
        /// An executor is preparing the run.
        Running => "running",
        /// The plan is in progress.
        Planning => "planning",
        /// The plan is complete. This is the final status of a plan-only run.
        Planned => "planned",
        /// The plan must be approved or rejected.
        AwaitingApproval => "awaiting_approval",
        /// The approved plan is being applied.
        Applying => "applying",
        /// The apply completed successfully.
        Applied => "applied",
        /// Ended with an error.
        Failed => "failed",
        /// Cancelled before any changes were applied.
        Cancelled => "cancelled",
    } with parse
}

impl RunStatus {
    /// Every status.
    pub const ALL: [Self; 9] = [
        Self::Pending,
        Self::Running,
        Self::Planning,
        Self::Planned,
        Self::AwaitingApproval,
        Self::Applying,
        Self::Applied,
        Self::Failed,
        Self::Cancelled,
    ];

    /// Where a run may go from here. An empty slice is the end.
    pub fn next(self) -> &'static [Self] {
        match self {
            Self::Pending => &[Self::Running, Self::Failed, Self::Cancelled],
            Self::Running => {
                &[Self::Planning, Self::Planned, Self::AwaitingApproval, Self::Failed, Self::Cancelled]
            }
            Self::Planning => &[Self::Planned, Self::AwaitingApproval, Self::Failed, Self::Cancelled],
            Self::Planned => &[Self::AwaitingApproval, Self::Failed, Self::Cancelled],
            Self::AwaitingApproval => &[Self::Applying, Self::Failed, Self::Cancelled],
            // Cancelling mid-apply would leave real resources half-made: it ends as failed, with a reason.
            Self::Applying => &[Self::Applied, Self::Failed],
            Self::Applied | Self::Failed | Self::Cancelled => &[],
        }
    }

    /// Whether the move is legal.
    pub fn may_become(self, to: Self) -> bool {
        self.next().contains(&to)
    }

    /// The words of every status that may become this one: the SQL guard `status = ANY($n)`.
    pub fn sources(self) -> Vec<&'static str> {
        Self::ALL.into_iter().filter(|from| from.may_become(self)).map(Self::as_str).collect()
    }

    /// Whether nothing can happen to the run any more.
    pub fn is_terminal(self) -> bool {
        self.next().is_empty()
    }
}

impl std::fmt::Display for RunStatus {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.as_str())
    }
}
