//! The text that ends the log of a phase. It uses only facts that do not change once the phase has ended.

use super::{PhaseStatus, RemoteOptions, phase_status};
use crate::delivery::gates::GateMode;
use crate::delivery::runs::decision::Objection;
use crate::delivery::runs::{CostChange, EndReason, Run};
use crate::formats::notices::Notices;
use crate::formats::protocol::RunPhase;
use crate::formats::text::is_displayable;

/// What a summary reports.
#[derive(Clone, Copy, Debug)]
pub struct Summary<'a> {
    pub run: &'a Run,
    pub remote: RemoteOptions,
    pub cost_change: Option<&'a CostChange>,
    /// Those of the phase.
    pub notices: &'a Notices,
    /// What spoke against the plan when it was made. Empty for an apply.
    pub(crate) findings: &'a [Objection],
    /// Commands, cautions and resource types that the findings leave out. `None` if the plan was not examined.
    pub(crate) omitted: Option<u32>,
    /// The run's page in the console.
    pub url: &'a str,
}

impl Summary<'_> {
    /// The summary of a phase that has ended, without control characters.
    pub fn text(&self, phase: RunPhase) -> String {
        let mut lines = if phase == RunPhase::Plan { self.review() } else { Vec::new() };
        let status = phase_status(self.run, phase);
        for notice in &self.notices.notices {
            // Terraform exits 0 after a finished phase, and its users take "Error" to mean that it does not.
            let label = match status {
                PhaseStatus::Finished => notice.label().replace("Error", "Warning"),
                _ => notice.label(),
            };
            lines.push(format!("{label}: {}", notice.headline()));
            lines.extend(notice.remedy.iter().map(|remedy| format!("  {remedy}")));
        }
        if self.notices.notices_omitted > 0 {
            lines.push(format!("Notices not shown: {}", self.notices.notices_omitted));
        }
        lines.extend(match (phase, status) {
            (RunPhase::Plan, PhaseStatus::Finished) => self.saved_plan(),
            _ => self.failure(),
        });
        lines.push(format!("Details: {}\n", self.url));
        lines.join("\n").chars().filter(|character| is_displayable(*character)).collect()
    }

    fn review(&self) -> Vec<String> {
        let mut lines = self.effects();
        lines.extend(self.run.risk.map(|risk| format!("Risk: {}", risk.as_str())));
        for result in self.run.gates.iter().filter(|result| result.mode != GateMode::Off) {
            let (gate, mode) = (result.gate.as_str(), result.mode.as_str());
            lines.push(format!("Gate {gate} ({mode}): {}", result.describe()));
        }
        if let Some(cost) = self.cost_change {
            let unpriced = match cost.unpriced {
                0 => String::new(),
                count => format!(" (resources without a price: {count})"),
            };
            lines.push(format!("Cost: {:+.2} {} per month{unpriced}", cost.monthly, cost.currency));
        }
        lines
    }

    /// Cautions, then commands, then what the plan undoes.
    fn effects(&self) -> Vec<String> {
        let (mut cautions, mut commands, mut undoes) = (Vec::new(), Vec::new(), Vec::new());
        for finding in self.findings {
            match finding {
                Objection::Caution(_) => cautions.push(format!("Caution: {finding}")),
                Objection::Command(command) => {
                    commands.push(format!("Command: {}", command.source));
                    // Terraform would interpret a line that is JSON.
                    commands.extend(
                        command.text.iter().flat_map(|text| text.lines()).map(|line| format!("  | {line}")),
                    );
                }
                Objection::Undoes(_) | Objection::Upstream { .. } => {
                    undoes.push(format!("Warning: {finding}"))
                }
                _ => {}
            }
        }
        commands.extend(match self.omitted {
            None => Some("Warning: the plan was not examined for commands and cautions".to_owned()),
            Some(0) => None,
            Some(count) => Some(format!("Effects not shown: {count}")),
        });
        [cautions, commands, undoes].concat().iter().map(|line| line.replace('\n', " ")).collect()
    }

    fn saved_plan(&self) -> Option<String> {
        self.remote.is_saved.then(|| match self.run.plan_expires_at {
            Some(time) => {
                format!("The saved plan can be applied until {}.", time.format("%Y-%m-%d %H:%M UTC"))
            }
            None => "The saved plan cannot be applied: this workspace accepts uploaded code only for plans."
                .into(),
        })
    }

    fn failure(&self) -> Option<String> {
        let outcome = match self.run.status_reason? {
            EndReason::NoChanges => return None,
            EndReason::Cancelled | EndReason::Superseded | EndReason::UnitArchived => "The run was cancelled",
            EndReason::Rejected => "The plan was rejected",
            EndReason::Expired
            | EndReason::StalePlan
            | EndReason::WorkspaceLocked
            | EndReason::Lost
            | EndReason::Error
            | EndReason::TimedOut
            | EndReason::GateClosed => "The run failed",
        };
        let error = self.run.error.as_ref().filter(|error| !error.eq_ignore_ascii_case(outcome));
        Some(error.map_or_else(|| format!("{outcome}."), |error| format!("{outcome}: {error}")))
    }
}
