//! Decides the stage, display name and position of each workspace in the comment.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use crate::delivery::pull_requests::directories::argument;
use crate::delivery::pull_requests::model::{Detail, PullRequestRunRole as Role, Report, ReportRow, Revert};
use crate::delivery::pull_requests::omissions::Omission;
use crate::delivery::runs::{EndReason, Run, RunStatus};
use crate::formats::forges::PullRequestStatus;
use crate::formats::notices::MOCK_OUTPUTS;
use crate::formats::plans::RiskClass;

const NAME_CHARS_MAX: usize = 120;
const ENVIRONMENT_CHARS_MAX: usize = 40;

/// How far a workspace has come, in the order of the headline.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stage {
    StillDeployed,
    Failed,
    Rejected,
    Cancelled,
    NotApplied,
    PartlyApplied,
    /// A later run took the place of its own, and the plans do not show whether it included the change.
    Uncertain,
    AwaitingConfirmation,
    AwaitingApproval,
    Applying,
    Planning,
    Waiting,
    NotPlanned,
    Superseded,
    Deferred,
    Planned,
    Applied,
    Reverted,
    Moved,
    Removed,
    Unchanged,
}

impl Stage {
    pub(super) fn label(self) -> &'static str {
        match self {
            Self::StillDeployed => "still deployed",
            Self::Deferred => "deferred",
            Self::Reverted => "reverted",
            Self::Moved => "moved",
            Self::Failed => "failed",
            Self::Rejected => "rejected",
            Self::Cancelled => "cancelled",
            Self::NotApplied => "not applied",
            Self::PartlyApplied => "partly applied",
            Self::Uncertain => "possibly not applied",
            Self::AwaitingConfirmation => "awaiting confirmation",
            Self::AwaitingApproval => "awaiting approval",
            Self::Applying => "applying",
            Self::Planning => "planning",
            Self::Waiting => "waiting",
            Self::NotPlanned => "not planned",
            Self::Superseded => "superseded",
            Self::Planned => "planned",
            Self::Applied => "applied",
            Self::Removed => "removed",
            Self::Unchanged => "unchanged",
        }
    }

    pub(super) fn is_unsuccessful(self) -> bool {
        matches!(self, Self::Failed | Self::Rejected | Self::Cancelled)
    }

    pub(super) fn is_in_progress(self) -> bool {
        matches!(self, Self::Applying | Self::Planning | Self::Waiting)
    }

    pub(super) fn of(run: &Run) -> Self {
        match run.status {
            _ if run.status_reason == Some(EndReason::Superseded) => Self::Superseded,
            _ if run.status_reason == Some(EndReason::Rejected) => Self::Rejected,
            RunStatus::Failed => Self::Failed,
            RunStatus::Cancelled => Self::Cancelled,
            RunStatus::Pending => Self::Waiting,
            RunStatus::Running | RunStatus::Planning => Self::Planning,
            RunStatus::AwaitingApproval => Self::AwaitingApproval,
            RunStatus::Applying if run.waiting.is_some() => Self::Waiting,
            RunStatus::Applying => Self::Applying,
            RunStatus::Planned | RunStatus::Applied if run.has_changes == Some(false) => Self::Unchanged,
            RunStatus::Planned => Self::Planned,
            RunStatus::Applied => Self::Applied,
        }
    }
}

/// A workspace as the comment shows it.
pub(super) struct Entry<'a> {
    pub(super) row: &'a ReportRow,
    /// The apply run, or else the plan. `None` also if the merged change had nothing to apply.
    pub(super) run: Option<&'a Run>,
    pub(super) stage: Stage,
    /// How much of this plan the readers may see.
    pub(super) detail: Detail,
    pub(super) is_outdated: bool,
    pub(super) is_provisional: bool,
    has_namesake: bool,
    pub(super) is_anonymous: bool,
}

impl<'a> Entry<'a> {
    /// The affected workspaces and then the related runs, each with failures first, then by descending risk and by name.
    pub(super) fn list(report: &'a Report) -> Vec<Self> {
        let rows = || report.rows.iter().chain(&report.related);
        let mut names: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for ReportRow { workspace, .. } in rows() {
            names.entry(&workspace.name).or_default().insert(&workspace.environment);
        }
        let mut entries = Vec::from_iter(
            rows().map(|row| Self::new(report, row, names[row.workspace.name.as_str()].len() > 1)),
        );
        entries.sort_by_key(|entry| {
            let row: &'a ReportRow = entry.row;
            let workspace = &row.workspace;
            let urgency = Reverse((entry.stage.is_unsuccessful(), entry.risk()));
            (entry.role(), urgency, &workspace.name, &workspace.environment, workspace.workspace_id)
        });
        entries
    }

    /// The name, with the environment if the name is ambiguous. `escape` formats each of them.
    pub(super) fn name(&self, escape: fn(&str, usize) -> String) -> String {
        let mut name = escape(&self.row.workspace.name, NAME_CHARS_MAX);
        if self.is_anonymous {
            name = "a workspace".to_owned();
        } else if self.has_namesake {
            name = format!("{name} in {}", escape(&self.row.workspace.environment, ENVIRONMENT_CHARS_MAX));
        }
        name + match self.role() {
            None => "",
            Some(Role::Revert) => " (revert)",
            Some(Role::Dependent) => " (dependent)",
            Some(Role::Later) => " (later change)",
            Some(Role::Blocker | Role::Plan | Role::Apply | Role::Merge) => " (blocking run)",
        }
    }

    /// `None` for an affected workspace.
    pub(super) fn role(&self) -> Option<Role> {
        self.row.listed.as_ref().map(|one| one.role)
    }

    /// The run whose counts, risk and gates the table shows.
    pub(super) fn shown(&self) -> Option<&'a Run> {
        self.row.record.as_ref().or(self.run)
    }

    /// The labels that qualify the stage, with a leading space; empty if there are none.
    pub(super) fn labels(&self) -> String {
        let labels = [
            (self.is_outdated, "outdated"),
            (self.is_provisional, "provisional"),
            (self.row.has_notice(MOCK_OUTPUTS), "uses mock outputs"),
            (self.is_applying_earlier_commit(), "still applying an earlier commit"),
            (self.row.workspace.is_held, "held"),
            (self.row.is_preview && self.row.apply.is_none(), "destroy preview"),
            (
                self.row.workspace.is_removed && !matches!(self.stage, Stage::Removed | Stage::Moved),
                "removed",
            ),
        ];
        let labels: Vec<&str> =
            labels.into_iter().filter_map(|(is_set, label)| is_set.then_some(label)).collect();
        if labels.is_empty() { String::new() } else { format!(" ({})", labels.join(", ")) }
    }

    /// Whether a push has arrived during an apply.
    pub(super) fn is_applying_earlier_commit(&self) -> bool {
        self.row.earlier.iter().any(|run| Stage::of(run) == Stage::Applying)
    }

    /// The option that selects the workspace in a command.
    pub(super) fn selector(&self) -> String {
        format!("-w {}", self.argument())
    }

    pub(super) fn argument(&self) -> String {
        let id = self.row.workspace.workspace_id.to_string();
        if self.has_namesake { id } else { argument(&self.row.workspace.name, &id).to_owned() }
    }

    /// Whether it has a run that is neither withdrawn nor replaced.
    pub(super) fn is_current(&self) -> bool {
        self.run.is_some()
            && !matches!(
                self.stage,
                Stage::Superseded
                    | Stage::Cancelled
                    | Stage::Rejected
                    | Stage::Deferred
                    | Stage::NotApplied
                    | Stage::PartlyApplied
                    | Stage::Uncertain
            )
    }

    /// Whether its run is approved, and waits for a time window, a freeze or a pause.
    pub(super) fn is_postponed(&self) -> bool {
        self.stage == Stage::Waiting && self.run.is_some_and(|run| run.status == RunStatus::Applying)
    }

    /// Whether the plan finished but could not be parsed.
    pub(super) fn is_unreadable(&self) -> bool {
        self.shown().is_some_and(|run| run.has_changes == Some(true) && run.risk.is_none())
    }

    /// An unreadable plan ranks as the most dangerous.
    fn risk(&self) -> Option<RiskClass> {
        if self.is_unreadable() { Some(RiskClass::StatefulDestroy) } else { self.shown()?.risk }
    }

    fn new(report: &Report, row: &'a ReportRow, has_namesake: bool) -> Self {
        let is_merged = report.pull.status == PullRequestStatus::Merged;
        let is_landed = is_merged && report.is_landed;
        let mut run =
            row.apply.as_ref().or(row.plan.as_ref().filter(|_| !is_landed || row.has_only_failed_plan()));
        let is_current =
            !row.workspace.is_outdated && run.is_none_or(|run| Stage::of(run) == Stage::Unchanged);
        // Nothing is left to apply because the pull request has been applied already.
        if let Some(early) =
            row.record.as_ref().filter(|early| is_current && early.status == RunStatus::Applied)
        {
            run = Some(early);
        }
        let is_open = report.pull.status == PullRequestStatus::Open;
        let is_deployed = matches!(row.revert, Some(Revert::Outstanding(_)));
        let stage = match run.map(Stage::of) {
            Some(stage) if is_deployed && row.workspace.is_removed && row.apply.is_some() => stage,
            stage if is_deployed && (!is_open || stage == Some(Stage::Unchanged)) => Stage::StillDeployed,
            _ if row.revert.is_some() && !is_open => Stage::Reverted,
            _ if row.is_not_applied() && row.omission != Omission::All => Stage::PartlyApplied,
            _ if row.is_not_applied() => Stage::NotApplied,
            _ if row.is_uncertain() => Stage::Uncertain,
            Some(Stage::Unchanged) if row.is_moved() => Stage::Moved,
            None if is_open && !row.is_kept() => Stage::NotPlanned,
            None | Some(Stage::Unchanged) if row.workspace.is_removed => Stage::Removed,
            None if is_landed => Stage::Unchanged,
            _ if is_merged && row.apply.is_none() && !is_landed => Stage::Waiting,
            None => Stage::NotPlanned,
            Some(Stage::Failed) if row.is_deferred && row.apply.is_none() => Stage::Deferred,
            Some(Stage::Failed) if is_open && row.apply.is_none() && row.may_lack_credentials() => {
                Stage::AwaitingConfirmation
            }
            Some(Stage::Planned | Stage::AwaitingApproval) if row.is_carrying_over => Stage::Planning,
            Some(stage) => stage,
        };
        let is_preview = is_open && row.apply.is_none() && run.is_some();
        Self {
            row,
            run,
            stage,
            is_outdated: is_preview && row.workspace.is_outdated,
            is_provisional: is_preview && row.workspace.is_provisional && stage != Stage::Deferred,
            detail: row.detail(report.detail),
            // A proposed workspace is no namesake in the business unit yet.
            has_namesake: has_namesake || row.has_namesake,
            is_anonymous: report.detail == Detail::Counts
                && row.listed.as_ref().is_some_and(|one| !one.is_local),
        }
    }
}
