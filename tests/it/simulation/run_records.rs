//! What the model remembers about one run.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;
use uuid::Uuid;

use super::cloud::Plan;
use super::model::Tick;
use super::objections::Codes;
use super::operations::{User, Workspace};
use super::policies::Risk;
use super::standing::Seen;

/// How a run came about.
#[derive(Clone, Debug, Default)]
pub struct Origin {
    pub starter: Option<User>,
    /// Its authors besides the starter.
    pub authors: BTreeSet<User>,
    /// Whether it has another branch, an upload, one-off variables or options.
    pub is_customized: bool,
    /// Whether it has one-off variables or covers only some resources.
    pub is_experiment: bool,
    /// If it follows the branch: its commit, the revision of its code, and the pull requests whose merge it applies.
    pub commit_number: usize,
    pub revision: u32,
    pub merges: BTreeSet<i64>,
    /// Whether it uses the commit of an earlier run.
    pub is_pinned: bool,
    pub has_variables: bool,
    /// Whether it may be approved if it has no changes.
    pub approves_no_changes: bool,
    pub skips_empty_apply: bool,
    pub breaks_glass: bool,
    /// Whether it is a saved plan that nobody has confirmed.
    pub is_saved: bool,
}

/// The columns of a run that tell where it stands.
#[derive(Clone, Debug, Default)]
pub struct Progress {
    pub command: String,
    pub source: String,
    pub status: String,
    pub reason: Option<String>,
    pub commit: Option<String>,
    /// The number of the pull request that it plans, or applies before the merge.
    pub pull: Option<i64>,
    /// Whether it names the tracked branch, and one commit of it.
    pub is_on_branch: bool,
    pub is_pinned: bool,
    pub is_cancel_requested: bool,
    pub is_waiting: bool,
    pub is_held: bool,
    pub is_finished: bool,
    pub has_task: bool,
    /// Whether the task of its apply is not due yet.
    pub is_delayed: bool,
}

impl Progress {
    pub fn awaits_approval(&self) -> bool {
        self.status == "awaiting_approval" || (self.status == "planned" && !self.is_finished)
    }

    /// By a user.
    pub fn is_cancelled(&self) -> bool {
        self.status == "cancelled" && self.reason.as_deref() != Some("superseded")
    }

    /// Whether it ended unapplied although no user decided against it.
    pub fn is_replaceable(&self) -> bool {
        self.has_failed() || self.reason.as_deref() == Some("superseded")
    }

    pub fn has_failed(&self) -> bool {
        self.status == "failed" && self.reason.as_deref() != Some("superseded") && !self.is_cancel_requested
    }
}

#[derive(Clone, Copy, Debug)]
pub struct Vote {
    pub hour: u32,
    pub cast_at: Tick,
}

#[derive(Default)]
pub struct Run {
    pub workspace: Workspace,
    pub origin: Origin,
    pub progress: Progress,
    pub plan: Option<Plan>,
    /// Each user's approval of this plan itself. Repeating it has no effect.
    pub votes: BTreeMap<User, Vote>,
    /// Users whose vote in the product is accounted for.
    pub stored_voters: BTreeSet<User>,
    pub approver: Option<Approver>,
    /// When it was approved, the ID of the auto-apply rule that did so, and what was known then.
    pub approval: Option<Vote>,
    pub rule: Option<String>,
    pub seen: Seen,
    /// What `incidents` has put in the way of its apply.
    pub incidents: Codes,
    /// Whether a window or a freeze has held its apply, and whether no sweep has seen that window open yet.
    pub was_held: bool,
    pub has_window: bool,
    pub sync_requested_at: Option<Tick>,
    /// It cloned another commit than the last sync had seen.
    pub has_unsynced_commit: bool,
    /// The approved run that it plans again.
    pub replaces: Option<Uuid>,
    pub is_released: bool,
    pub is_announced: bool,
    /// Users whose approval was refused, and who do not try again.
    pub refused: BTreeSet<User>,
    /// The workspace's pool when the run was created, and its variable `size` when the run started.
    pub pool: Option<&'static str>,
    pub size: Option<u32>,
    /// Whether it planned a pull request while another held the workspace.
    pub undoes_pull: bool,
    /// Whether it promotes an apply that had one-off variables.
    pub lacks_promoted_variables: bool,
    pub created_at: Tick,
    /// The first and the last attempt to plan.
    pub started_at: Option<Tick>,
    pub attempted_at: Tick,
    pub planned_at: Tick,
    pub rejected_at: Option<Tick>,
    pub begun_at: Option<Tick>,
    pub ended_at: Option<Tick>,
    pub expiry_hour: Option<u32>,
    pub comparisons: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Approver {
    User,
    CarryOver,
    Rule,
    Repair,
    NoChanges,
    Schedule,
}

impl Approver {
    /// From the view of a run that no user's request has approved.
    pub fn of_automatic(run: &Value) -> Self {
        match run["automatic_approval"]["kind"].as_str() {
            Some("auto_apply") => Self::Rule,
            Some("drift_repair") => Self::Repair,
            Some("schedule") => Self::Schedule,
            Some(other) => panic!("the model does not know the automatic approver {other}"),
            None if run["carry_over"]["is_approved"] == true => Self::CarryOver,
            None => Self::NoChanges,
        }
    }

    pub fn is_reviewed(self) -> bool {
        matches!(self, Self::User | Self::CarryOver)
    }
}

impl Run {
    pub fn plan(&self) -> &Plan {
        self.plan.as_ref().expect("the run has a plan that passed its gates")
    }

    /// An apply that runs a command can change anything in place.
    pub fn risk(&self) -> Risk {
        let runs_command = self.plan().hook().is_some() && (self.mutates() || self.plan().has_changes());
        self.plan().risk().max(if runs_command { Risk::InPlace } else { Risk::NoOp })
    }

    /// Whether it holds its workspace.
    pub fn is_active(&self) -> bool {
        self.mutates() && !self.origin.is_saved && !self.progress.is_finished && !self.progress.is_waiting
    }

    /// Whether it is approved, and its apply has not begun.
    pub fn is_due(&self) -> bool {
        self.progress.status == "applying" && self.begun_at.is_none()
    }

    /// Whether its apply has begun or was skipped.
    pub fn has_applied(&self) -> bool {
        self.begun_at.is_some() || self.progress.status == "applied"
    }

    /// Whether it was applied successfully and as a whole.
    pub fn is_whole(&self) -> bool {
        self.progress.status == "applied" && self.plan().inputs.part.is_none()
    }

    /// Whether a push or an upstream workspace started it.
    pub fn follows_branch(&self) -> bool {
        ["push", "dependency"].contains(&self.progress.source.as_str())
    }

    pub fn mutates(&self) -> bool {
        ["apply", "destroy"].contains(&self.progress.command.as_str())
    }

    pub fn deviates(&self, plan: &Plan) -> bool {
        !plan.inputs.is_tracked_branch || plan.inputs.is_destroy || self.origin.has_variables
    }
}
