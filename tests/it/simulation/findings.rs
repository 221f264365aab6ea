//! Predicts the objections that the review of a plan lists, whoever approves it.

use uuid::Uuid;

use super::cloud::Flaw;
use super::code::Item;
use super::model::{Model, Run};
use super::objections::{Codes, holding};
use super::operations::Switch;
use super::policies::Right;

impl Model {
    pub fn findings(&self, id: Uuid) -> Codes {
        let run = &self.runs[&id];
        [self.of_workspace(run), self.of_plan(run), self.of_request(run), self.undoings(id)]
            .into_iter()
            .flatten()
            .collect()
    }

    pub fn is_expired(&self, run: &Run) -> bool {
        run.expiry_hour.is_some_and(|hour| hour <= self.hours)
    }

    fn of_workspace(&self, run: &Run) -> Codes {
        let (history, inputs) = (&self.histories[&run.workspace], &run.plan().inputs);
        let others = || self.runs_of(run.workspace).map(|(_, other)| other);
        let is_new_upload = inputs.upload.is_some()
            && !others().any(|other| other.has_applied() && other.plan().inputs.upload == inputs.upload);
        let is_taken = history.edited_at > run.created_at || others().any(Run::is_active);
        let awaits_destroy = |dependent| {
            let mut runs = self.runs_of(dependent).map(|(_, run)| &run.progress);
            runs.any(|run| run.command == "destroy" && !run.is_finished) && self.is_deployed(dependent)
        };
        holding([
            ("uploads_disallowed", is_new_upload && self.is_on(Switch::PlanOnlyUploads, run.workspace)),
            ("locked", run.mutates() && history.locked_by.is_some()),
            ("blocked", run.mutates() && history.is_blocked),
            ("expired", self.is_expired(run)),
            ("stale", history.written_at > run.attempted_at),
            ("saved_plan", run.origin.is_saved && is_taken),
            ("dependent_first", inputs.is_destroy && run.workspace.dependent().is_some_and(awaits_destroy)),
            ("approval_rule", !self.demands(run).is_empty()),
            ("window", self.next_opening(run) != Some(self.hours)),
            ("guessed_environment", self.is_on(Switch::GuessedEnvironment, run.workspace)),
        ])
    }

    fn of_plan(&self, run: &Run) -> Codes {
        let (history, plan) = (&self.histories[&run.workspace], run.plan());
        let has = |flaw| plan.flaw == Some(flaw);
        let reported = || plan.changes.iter().filter(|_| !has(Flaw::NoEffects));
        holding([
            ("mock_outputs", has(Flaw::MockOutputs)),
            ("gate_findings", has(Flaw::Finding)),
            ("gate_closed", has(Flaw::Finding) && !self.is_on(Switch::ScanWarnings, run.workspace)),
            ("unclassified", has(Flaw::Deferral) || plan.invokes()),
            ("unknown", has(Flaw::NoEffects)),
            ("doubt", self.changed_inputs(run).contains(&true) || run.undoes_pull),
            (
                "notice",
                (plan.has(Item::Notice) && !history.has_accepted_notice) || run.lacks_promoted_variables,
            ),
            ("command", plan.hook().is_some()),
            ("caution", reported().any(|change| change.is_caution())),
            ("unknown_provider", reported().any(|change| change.item == Item::Widget)),
            // Drift counts only if it affects the plan.
            ("drift", plan.drift.is_some() && !plan.inputs.is_destroy),
        ])
    }

    fn of_request(&self, run: &Run) -> Codes {
        let (origin, inputs) = (&run.origin, &run.plan().inputs);
        let may_apply = |user| self.policies.may(user, run.workspace, Right::Apply);
        holding([
            ("code", !inputs.is_tracked_branch || origin.is_pinned || self.is_overtaken(run)),
            ("request", run.progress.command != "apply" || inputs.part.is_some()),
            ("request", origin.has_variables || origin.breaks_glass || run.is_released),
            ("starter_lost_access", !origin.starter.is_none_or(may_apply)),
        ])
    }

    /// Whether the server has learned of another commit for the workspace since the run chose its own.
    pub fn is_overtaken(&self, run: &Run) -> bool {
        // Without push runs, the server cannot tell whether a commit changes the workspace.
        let is_behind = Some(self.synced_at) > run.started_at && run.progress.commit != self.synced_commit;
        let newest = self.runs_of(run.workspace).map(|(_, one)| one).rfind(|one| one.follows_branch());
        let is_unseen =
            run.has_unsynced_commit && newest.is_none_or(|one| one.progress.commit != run.progress.commit);
        if run.workspace.is_prod || (is_unseen && is_behind) {
            return is_behind;
        }
        let others = self.runs_of(run.workspace).map(|(_, other)| other);
        others.filter(|other| other.progress.commit != run.progress.commit).any(|other| {
            let is_later_push = other.progress.source == "push" && Some(other.created_at) > run.started_at;
            let has_applied_unsynced_head = other.has_applied()
                && other.plan().inputs.is_tracked_branch
                && !(other.follows_branch() || other.origin.is_pinned)
                && other.started_at > Some(self.synced_at);
            is_later_push || (run.follows_branch() && has_applied_unsynced_head)
        })
    }
}
