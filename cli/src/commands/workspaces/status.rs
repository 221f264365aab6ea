//! A workspace's status, as the server reports it.

use plumbline_core::formats::actions::{Action, Subject};
use serde::Deserialize;

use crate::output::Screen;

/// Most urgent first.
pub(super) const CODES: [&str; 9] = [
    "blocked",
    "awaiting_approval",
    "running",
    "waiting",
    "failed",
    "drifted",
    "not_applied",
    "in_sync",
    "unknown",
];

/// The fields of a workspace that have its status.
#[derive(Deserialize)]
pub(crate) struct Assessment {
    status: Option<Status>,
    /// Servers up to 0.5.0 send only this, and those up to 0.2.0 neither.
    health: Option<Health>,
}

#[derive(Deserialize)]
struct Status {
    #[serde(flatten)]
    first: Condition,
    others: Vec<Condition>,
}

#[derive(Deserialize)]
struct Health {
    status: String,
    reasons: Vec<Condition>,
}

#[derive(Default, Deserialize)]
pub(crate) struct Condition {
    pub(crate) code: String,
    #[serde(alias = "summary")]
    pub(crate) reason: String,
    run_id: Option<String>,
    #[serde(default, deserialize_with = "Action::if_known")]
    action: Option<Action>,
}

impl Assessment {
    pub(super) fn has_status(&self) -> bool {
        self.status.is_some()
    }

    /// The status, then the other conditions that apply.
    pub(crate) fn conditions(self) -> Vec<Condition> {
        match (self.status, self.health) {
            (Some(Status { first, others }), _) => [first].into_iter().chain(others).collect(),
            (None, Some(Health { status, reasons })) if reasons.is_empty() => {
                vec![Condition { code: status, ..Condition::default() }]
            }
            (None, health) => health.map(|health| health.reasons).unwrap_or_default(),
        }
    }
}

impl Condition {
    /// The status and its reason, then the command of its action. `workspace` is an argument of that command.
    pub(super) fn describe(self, screen: &Screen, workspace: &str) -> String {
        let action = self.action.or(self.run_id.as_ref().map(|_| Action::ShowRun));
        let mut subject = Subject::workspace(workspace);
        subject.run = self.run_id.unwrap_or(subject.run);
        let next = action.map(|action| format!("\nNext: {}", action.command(&subject))).unwrap_or_default();
        let separator = if self.reason.is_empty() { "" } else { ": " };
        screen.named(&format!("{}{separator}{}{next}", screen.status(&self.code), self.reason))
    }
}
