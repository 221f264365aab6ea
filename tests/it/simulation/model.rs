//! What the model remembers about runs and workspaces. It learns from the operations, never from the product's decisions.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::authors::Pushes;
use super::cloud::{Cloud, Plan};
use super::code::Item;
use super::coverage::Event;
use super::kinds::WorkspaceKind;
use super::objections::Codes;
use super::operations::{Switch, User, Workspace};
use super::policies::Policies;
use super::pulls::{Posted, Pull};
pub use super::run_records::{Approver, Origin, Progress, Run, Vote};

/// A logical time, which orders events.
pub type Tick = u32;

/// A broken property.
#[derive(Clone, Debug)]
pub struct Violation {
    /// The property's number and the part of it. A shortened sequence must fail the same check.
    pub check: &'static str,
    pub workspace: Workspace,
    pub details: String,
}

#[derive(Default)]
pub struct Model {
    pub policies: Policies,
    pub histories: BTreeMap<Workspace, History>,
    /// By ID, and so oldest first.
    pub runs: BTreeMap<Uuid, Run>,
    /// Those that are on, each with its [`Switch::scope`].
    pub switches: BTreeSet<(Switch, Option<Workspace>)>,
    /// By number.
    pub pulls: BTreeMap<i64, Pull>,
    pub posted: Option<Posted>,
    pub pushes: Pushes,
    /// The runs that have reported a plan since the worker last ran.
    pub new_plans: Vec<Uuid>,
    /// The workspaces of state checks, each with the hour of its check.
    pub hidden_workspaces: BTreeMap<Uuid, u32>,
    pub events: Vec<Event>,
    /// Virtual time that has passed.
    pub hours: u32,
    pub now: Tick,
    /// When the worker last read the repository, and the head of the tracked branch then.
    pub synced_at: Tick,
    pub synced_commit: Option<String>,
    /// The predicted objections that were compared with a decision of the product.
    pub decisions: Vec<(Approver, Codes)>,
    pub violations: Vec<Violation>,
}

/// What users and applies have done to a workspace.
#[derive(Default)]
pub struct History {
    pub kind: WorkspaceKind,
    /// The newest revision of its code that an apply of the whole workspace has deployed.
    pub revision: u32,
    /// The pull request whose apply was approved last, unless it has unlocked the workspace.
    pub holder: Option<i64>,
    /// Versions that an apply with a user's approval has replaced.
    pub replaced: BTreeSet<(Item, u32)>,
    /// Edits that a user has rejected.
    pub rejected: BTreeSet<(Item, u32)>,
    /// The version of its output, if that came from something other than the tracked branch with the stored variables.
    pub deviating_output: Option<u32>,
    /// The newest version of the upstream output that it has applied with a user's approval.
    pub reviewed_upstream: u32,
    /// The authors of the applies that changed its output, until a dependent run inherits them.
    pub output_authors: BTreeSet<User>,
    /// The authors that a promotion inherits from its last whole apply. `None` before the first.
    pub deployed_authors: Option<BTreeSet<User>>,
    /// The stored variable `size`.
    pub size: Option<u32>,
    pub size_in_file: Option<u32>,
    /// The first and the last write of its secret, whose value stays the same.
    pub secret_set_at: Option<Tick>,
    pub secret_written_at: Option<Tick>,
    pub schedules_paused_at: Option<Tick>,
    /// The last edit of its settings.
    pub edited_at: Tick,
    /// The last write of its state.
    pub written_at: Tick,
    /// The writes of the service from a laptop, and by applies.
    pub laptop_writes: Vec<Tick>,
    pub service_writes: Vec<Tick>,
    pub has_accepted_notice: bool,
    pub checks: super::statuses::Checks,
    pub locked_by: Option<User>,
    pub is_blocked: bool,
    pub undecided_states: usize,
    pub pool: Option<&'static str>,
}

impl Model {
    pub fn require(
        &mut self,
        holds: bool,
        check: &'static str,
        workspace: Workspace,
        details: impl FnOnce() -> String,
    ) {
        if !holds {
            self.violations.push(Violation { check, workspace, details: details() });
        }
    }

    pub fn tick(&mut self) -> Tick {
        self.now += 1;
        self.now
    }

    pub fn created(&mut self, id: Uuid, workspace: Workspace, origin: Origin) {
        let (created_at, pool) = (self.tick(), self.history(workspace).pool);
        self.runs.insert(id, Run { workspace, origin, created_at, pool, ..Run::default() });
    }

    /// An executor has redeemed its ticket for the run's plan. Every attempt reads the state, but only the first the variables.
    pub fn attempted(&mut self, id: Uuid) {
        let (now, size) = (self.tick(), self.histories[&self.runs[&id].workspace].size);
        let run = self.run(id);
        run.attempted_at = now;
        if run.started_at.is_none() {
            (run.started_at, run.size) = (Some(now), size);
        }
    }

    pub fn history(&mut self, workspace: Workspace) -> &mut History {
        self.histories.entry(workspace).or_default()
    }

    pub fn run(&mut self, id: Uuid) -> &mut Run {
        self.runs.get_mut(&id).expect("the run has been seen")
    }

    /// Oldest first.
    pub fn runs_of(&self, workspace: Workspace) -> impl DoubleEndedIterator<Item = (Uuid, &Run)> {
        self.runs.iter().filter(move |(_, run)| run.workspace == workspace).map(|(id, run)| (*id, run))
    }

    /// A user has approved the run's plan, which overrides earlier rejections of its changes.
    pub fn voted(&mut self, id: Uuid, user: User) {
        let vote = Vote { hour: self.hours, cast_at: self.tick() };
        let run = self.runs.get_mut(&id).expect("the run has been seen");
        run.votes.entry(user).or_insert(vote);
        run.stored_voters.insert(user);
        run.origin.is_saved = false;
        for (item, value) in run.plan.iter().flat_map(Plan::writes) {
            self.histories.entry(run.workspace).or_default().rejected.remove(&(item, value.edit));
        }
    }

    /// A user has rejected the run's plan, which also discards its approvals and those of the plans that it replaced.
    pub fn rejected(&mut self, id: Uuid) {
        self.run(id).rejected_at = Some(self.tick());
        if !self.runs[&id].mutates() {
            for earlier in self.earlier_plans(id) {
                self.run(earlier).votes.clear();
            }
        }
        let run = self.runs.get_mut(&id).expect("the run has been seen");
        run.votes.clear();
        self.events.extend(run.approver.map(|_| Event::Withdrawn));
        let changes = run.plan.iter().flat_map(Plan::own_writes).map(|(item, value)| (item, value.edit));
        self.histories.entry(run.workspace).or_default().rejected.extend(changes);
    }

    /// The run's apply is about to change the cloud, and to give a changed output this version.
    pub fn writes(&mut self, id: Uuid, cloud: &Cloud, version: u32) {
        self.history(self.runs[&id].workspace).written_at = self.tick();
        let run = &self.runs[&id];
        let (history, plan) = (self.histories.entry(run.workspace).or_default(), run.plan());
        history.service_writes.extend(plan.changes_service().then_some(self.now));
        if plan.output.is_some() && run.deviates(plan) {
            history.deviating_output = Some(version);
        }
        for (item, value) in plan.writes().filter(|_| run.approver.is_some_and(Approver::is_reviewed)) {
            history.replaced.insert((item, cloud.value(item).version));
            history.replaced.remove(&(item, value.version));
            if item == Item::Upstream && !plan.inputs.is_destroy {
                history.reviewed_upstream = value.version;
            }
        }
    }

    /// The run has ended as applied.
    pub fn applied(&mut self, id: Uuid) {
        let run = &self.runs[&id];
        let (history, plan) = (self.histories.entry(run.workspace).or_default(), run.plan());
        if plan.output.is_some() {
            history.output_authors.extend(run.origin.own_authors());
        }
        self.events.extend(run.progress.pull.map(|_| Event::ApplyBeforeMerge));
        self.events.extend(run.pool.map(|_| Event::PoolApply));
        self.events.extend(run.approver.map(Event::Applied));
        if plan.inputs.part.is_some() {
            return;
        }
        if run.progress.source != "drift_repair" {
            history.deployed_authors = Some(run.origin.authors_of_copy());
        }
        if plan.changes.is_empty() || run.approver.is_some_and(Approver::is_reviewed) {
            history.rejected.clear();
        }
        // An admin has scheduled the end of whatever was deployed, so the rebuild undoes nothing.
        if plan.inputs.is_destroy && run.progress.source == "schedule" {
            history.replaced.clear();
        }
        if !plan.inputs.is_destroy {
            history.revision = history.revision.max(plan.inputs.revisions[run.workspace.stack]);
        }
        history.deviating_output = history.deviating_output.filter(|_| run.deviates(plan));
    }
}
