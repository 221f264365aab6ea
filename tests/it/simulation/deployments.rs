//! What the earlier runs of a workspace have deployed or rejected, and which of those decisions a plan may undo.

use uuid::Uuid;

use super::cloud::Flaw;
use super::model::{Approver, Model, Run, Tick};
use super::objections::{Codes, holding};
use super::operations::Workspace;
use super::pulls::PullStatus;

/// How an apply differs from that of a push.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Deviation {
    ScheduledDestroy,
    EarlierCommit,
    Other,
}

impl Model {
    pub fn undoings(&self, id: Uuid) -> Codes {
        let run = &self.runs[&id];
        if run.plan().is_inert() {
            return Codes::new();
        }
        holding([
            ("undoes_deployment", self.undone_deviation(run).is_some()),
            ("outside_change", self.follows_laptop(run)),
            ("upstream", self.read_deviation(run).is_some()),
            ("rejected_change", self.repeated_rejection(id).is_some()),
        ])
    }

    /// When a user last rejected changes that the run's plan may repeat.
    pub fn repeated_rejection(&self, id: Uuid) -> Option<Tick> {
        let run = &self.runs[&id];
        let rejected =
            self.runs_of(run.workspace).filter(|(other, one)| *other != id && one.rejected_at.is_some());
        let repeated = rejected
            .filter(|(_, one)| !run.plan().is_inert() && self.may_repeat(run, one) && !self.is_settled(one));
        repeated.filter_map(|(_, one)| one.rejected_at).max()
    }

    /// A pull request does not undo its own apply.
    pub fn undone_deviation(&self, run: &Run) -> Option<Deviation> {
        let apply = self.deviating_apply(run.workspace, self.now)?;
        self.deviation(apply)
            .filter(|_| run.progress.pull.is_none() || apply.progress.pull != run.progress.pull)
    }

    /// Whether an apply has ended since the last successful destroy, or the first one has written a state.
    pub fn is_deployed(&self, workspace: Workspace) -> bool {
        let (applies, written_at) = (self.applies(workspace), self.histories[&workspace].written_at);
        let is_first = !applies.iter().any(|run| run.is_whole());
        let counted = applies.into_iter().filter(|run| {
            let has_written = run.begun_at.is_some_and(|at| at < written_at);
            (run.ended_at.is_some() || (is_first && has_written)) && !run.plan().invokes()
        });
        let mut decisive = counted.filter(|run| run.is_whole() || !run.plan().inputs.is_destroy);
        decisive.next_back().is_some_and(|run| !run.plan().inputs.is_destroy)
    }

    /// Oldest first, with failed and running ones. A skipped apply of other code says nothing about the workspace.
    pub fn applies(&self, workspace: Workspace) -> Vec<&Run> {
        let mut applies =
            Vec::from_iter(self.runs_of(workspace).map(|(_, run)| run).filter(|run| run.has_applied()));
        applies.retain(|run| {
            run.begun_at.is_some() || run.plan().inputs.position.is_some() || run.plan().inputs.is_destroy
        });
        applies.sort_by_key(|run| run.begun_at.or(run.ended_at));
        applies
    }

    /// The open pull request that has applied, or is about to.
    pub fn holder(&self, workspace: Workspace) -> Option<i64> {
        let number = self.histories[&workspace].holder?;
        let mut own = self.runs_of(workspace).filter(|(_, run)| run.progress.pull == Some(number));
        let is_used = own.any(|(_, run)| run.has_applied() || run.progress.status == "applying");
        (is_used && self.pulls[&number].synced_end.is_none()).then_some(number)
    }

    fn deviation(&self, apply: &Run) -> Option<Deviation> {
        let inputs = &apply.plan().inputs;
        let is_merged = apply.progress.pull.is_some_and(|number| self.merged_at(number).is_some());
        let was_ahead = |(_, earlier): (Uuid, &Run)| {
            earlier.has_applied()
                && earlier.ended_at.is_some_and(|at| at < apply.planned_at)
                && earlier.plan().inputs.position > inputs.position
        };
        if inputs.is_destroy && apply.progress.source == "schedule" {
            Some(Deviation::ScheduledDestroy)
        } else if inputs.is_destroy || apply.origin.has_variables || !(inputs.is_tracked_branch || is_merged)
        {
            Some(Deviation::Other)
        } else {
            (apply.origin.is_pinned && self.runs_of(apply.workspace).any(was_ahead))
                .then_some(Deviation::EarlierCommit)
        }
    }

    /// A deviation lasts from the start of its apply until an ordinary whole apply has succeeded.
    fn deviating_apply(&self, workspace: Workspace, at: Tick) -> Option<&Run> {
        let decisive = self.applies(workspace).into_iter().rfind(|run| match self.deviation(run) {
            Some(_) => run.begun_at.is_some_and(|begun| begun <= at),
            None => run.is_whole() && run.ended_at <= Some(at),
        });
        decisive.filter(|run| self.deviation(run).is_some())
    }

    /// Whether the plan changes the service as a laptop left it (property 19).
    pub fn follows_laptop(&self, run: &Run) -> bool {
        let history = &self.histories[&run.workspace];
        let written_at = history.laptop_writes.iter().rfind(|at| **at < run.attempted_at);
        let is_replaced =
            |since: &Tick| history.service_writes.iter().any(|at| (since..&run.planned_at).contains(&at));
        run.plan().changes_service() && written_at.is_some_and(|at| !is_replaced(at))
    }

    /// The start of the apply by which the upstream workspace deviates, or did when the plan started, unless a user has
    /// approved the result here.
    pub fn read_deviation(&self, run: &Run) -> Option<Tick> {
        let upstream = run.workspace.upstreams().next()?;
        let mut reviewed = self.applies(run.workspace);
        reviewed.retain(|own| {
            own.is_whole() && own.approver.is_some_and(Approver::is_reviewed) && own.plan().has_changes()
        });
        (run.started_at.into_iter().chain([self.now]))
            .filter_map(|at| self.deviating_apply(upstream, at))
            .rfind(|apply| {
                apply.ended_at.is_none() || reviewed.iter().all(|own| own.started_at < apply.ended_at)
            })?
            .begun_at
    }

    fn may_repeat(&self, run: &Run, rejected: &Run) -> bool {
        let (new, old) = (run.plan(), rejected.plan());
        let overlaps = [new.flaw, old.flaw].contains(&Some(Flaw::NoEffects))
            || !new.addresses().is_disjoint(&old.addresses())
            || (new.hook().is_some() && old.hook().is_some());
        let may_have_code = |number| {
            // The push of a merge can arrive before the pull request's own event.
            let may_be_merge = self.pulls[&number].synced_end.is_none()
                && run.progress.pull.is_none()
                && !self.applies_merge(run);
            run.progress.pull == Some(number) || self.merged_at(number).is_some() || may_be_merge
        };
        overlaps
            && rejected.progress.source != "drift_repair"
            && (!old.inputs.is_destroy || new.changes.iter().any(|change| change.after.is_none()))
            && rejected.progress.pull.is_none_or(may_have_code)
    }

    /// Whether a user has since approved the tracked branch with the rejected code, or it had nothing to apply.
    fn is_settled(&self, rejected: &Run) -> bool {
        let (old, merged_at) =
            (&rejected.plan().inputs, rejected.progress.pull.and_then(|number| self.merged_at(number)));
        self.applies(rejected.workspace).iter().any(|later| {
            let is_older = later.origin.is_pinned && later.plan().inputs.position < old.position;
            let has_code = later.created_at >= merged_at.unwrap_or(rejected.created_at)
                && later.progress.source != "drift_repair"
                && !is_older;
            later.is_whole()
                && later.ended_at > rejected.rejected_at
                && self.deviation(later).is_none()
                && (later.approver.is_some_and(Approver::is_reviewed) || !later.plan().has_changes())
                && (has_code || !(old.is_tracked_branch || merged_at.is_some()))
        })
    }

    /// Whether it is the first run of the branch after a merge that was neither replaced nor failed.
    fn applies_merge(&self, run: &Run) -> bool {
        let runs = || self.runs_of(run.workspace).map(|(_, other)| other);
        (runs().filter_map(|plan| self.merged_at(plan.progress.pull?)))
            .filter_map(|at| {
                runs()
                    .find(|one| one.created_at > at && one.follows_branch() && !one.progress.is_replaceable())
            })
            .any(|first| first.created_at == run.created_at)
    }

    fn merged_at(&self, number: i64) -> Option<Tick> {
        self.pulls[&number].synced_end.filter(|_| self.pulls[&number].status == PullStatus::Merged)
    }
}
