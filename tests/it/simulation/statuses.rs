//! Predicts the status of every workspace after each operation (property 21). The prediction ignores experiments, so one
//! that changes a status fails it.

use std::collections::BTreeSet;

use plumbline_core::delivery::evidence::Selection;
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::orchestration::overviews::health;
use plumbline_runtime::Function;
use serde_json::json;
use uuid::Uuid;

use super::cloud::Flaw;
use super::coverage::Event;
use super::kinds::WorkspaceKind;
use super::model::{Progress, Run, Tick};
use super::operations::{Switch, Workspace};
use super::world::World;

pub const STATUSES: [&str; 9] = [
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

/// What the drift checks of a workspace have found.
#[derive(Default)]
pub struct Checks {
    /// When the drift that is still reported was first found.
    drifted_at: Option<Tick>,
    /// The check whose result is reported, unless something has outdated it.
    current: Option<Uuid>,
    /// The ended runs that are accounted for.
    seen: BTreeSet<Uuid>,
}

impl World<'_> {
    pub async fn check_statuses(&mut self) {
        let ids = Vec::from_iter(self.workspaces.values().copied().map(WorkspaceId));
        let conn = self.plane.as_function(Function::Api).db.conn().await.unwrap();
        let assessed = health::assess(&conn, &Selection::Page(ids)).await.unwrap();
        drop(conn);
        for (workspace, id) in self.workspaces.clone() {
            self.follow_checks(workspace);
            let (status, predicted) = (&assessed[&WorkspaceId(id)].status, self.predict(workspace));
            let code = status.first.code.as_str();
            let is_experiment = |(id, run): (Uuid, &Run)| run.progress.is_finished && !self.is_of_branch(id);
            let has_experiment = self.model.runs_of(workspace).next_back().is_some_and(is_experiment);
            if !predicted.contains(&code) {
                let runs = String::from_iter(
                    self.model.runs_of(workspace).map(|(id, run)| self.describe_run(id, run)),
                );
                let details = || format!("predicted {predicted:?}, found {}{runs}", json!(status));
                self.model.require(false, "21: a workspace has the predicted status", workspace, details);
            }
            if predicted.len() == 1 {
                self.model.events.push(Event::Status(code));
                self.model.events.extend(has_experiment.then_some(Event::StatusAfterExperiment(code)));
            } else {
                self.model.events.push(Event::UndecidedStatus);
            }
        }
    }

    fn describe_run(&self, id: Uuid, run: &Run) -> String {
        let Progress { command, source, status, reason, commit, .. } = &run.progress;
        let commit = commit.as_ref().map(|commit| self.repository.commits[commit].number);
        let plan = run.plan.as_ref().map(|plan| (plan.has_changes(), plan.drift.is_some(), plan.flaw));
        let (ticks, is_of_branch) =
            ((run.started_at, run.planned_at, run.begun_at, run.ended_at), self.is_of_branch(id));
        format!(
            "\n{id} {source} {command} {status} {reason:?} of branch: {is_of_branch}, commit {commit:?}, {plan:?} at {ticks:?}"
        )
    }

    /// Two statuses are possible where the result depends on what a sweep or a sync has seen so far.
    fn predict(&self, workspace: Workspace) -> Vec<&'static str> {
        let (history, runs) = (&self.model.histories[&workspace], || self.model.runs_of(workspace));
        // An apply counts as lost only once it has ended.
        let is_applying = runs().any(|(_, run)| run.begun_at.is_some() && !run.progress.is_finished);
        if (history.is_blocked && !is_applying) || history.undecided_states > 0 {
            return vec!["blocked"];
        }
        let open = runs().filter(|(id, run)| {
            !run.progress.is_finished
                && run.progress.status != "planned"
                && (run.mutates() || self.is_of_branch(*id))
        });
        let urgency = |(_, run): &(Uuid, &Run)| {
            (!run.progress.awaits_approval(), run.progress.is_waiting, !run.mutates())
        };
        if let Some((_, run)) = open.min_by_key(urgency) {
            return match run {
                _ if run.progress.awaits_approval() => vec!["awaiting_approval"],
                _ if run.progress.is_waiting => vec!["waiting"],
                _ if run.is_due() && self.model.is_on(Switch::Freeze, workspace) => vec!["waiting"],
                _ if run.is_due() && run.was_held => vec!["waiting", "running"],
                _ => vec!["running"],
            };
        }
        let of_branch = || runs().filter(|(id, _)| self.is_of_branch(*id));
        let latest = of_branch().rfind(|(_, run)| run.plan.is_some() || has_failed(run));
        let is_gated = |run: &Run| run.progress.reason.as_deref() == Some("gate_closed");
        let gated = of_branch()
            .rfind(|(_, run)| run.progress.command != "drift" && (run.plan.is_some() || is_gated(run)));
        if latest.is_some_and(|(_, run)| has_failed(run))
            || gated.is_some_and(|(_, run)| is_gated(run))
            || self.has_failed_apply(workspace)
        {
            return vec!["failed"];
        }
        let applied = runs().filter(|(_, run)| run.begun_at.is_some()).max_by_key(|(_, run)| run.ended_at);
        let (applied_at, planned_at) =
            (applied.and_then(|(_, run)| run.ended_at), latest.map(|(_, run)| run.planned_at));
        let is_managed = self.kind(workspace) == WorkspaceKind::Managed;
        let written_at = history.laptop_writes.last().copied().filter(|_| is_managed);
        let undoes = latest.is_some_and(|(_, run)| {
            run.begun_at.is_none() && applied_at < run.started_at && self.model.follows_laptop(run)
        });
        if history.checks.drifted_at.is_some()
            || (applied_at.is_some() && written_at > applied_at.max(planned_at))
            || undoes
        {
            return vec!["drifted"];
        }
        let is_empty = is_managed && self.clouds[&workspace].is_empty();
        let Some((mut id, mut run)) = latest else {
            return vec![if is_empty { "not_applied" } else { "unknown" }];
        };
        if let Some((other, apply)) = applied.filter(|_| applied_at > run.started_at)
            && self.is_of_branch(other)
            && (run.begun_at.is_some() || apply.progress.commit == run.progress.commit)
        {
            (id, run) = (other, apply);
        }
        let is_overtaken = applied.is_some_and(|(other, _)| other != id && applied_at > run.started_at)
            || run.ended_at.is_some_and(|at| history.written_at > at && is_managed);
        if is_overtaken {
            return vec![if is_empty { "not_applied" } else { "unknown" }];
        }
        let (plan, is_applied) = (run.plan(), run.progress.status == "applied");
        if plan.inputs.is_destroy || (is_empty && !is_applied && plan.has_changes()) {
            return vec!["not_applied"];
        }
        let result = match run.progress.command.as_str() {
            "drift" if history.checks.current != Some(id) => "unknown",
            _ if !is_applied && plan.has_changes() => "not_applied",
            _ if plan.flaw == Some(Flaw::Deferral) => "unknown",
            _ => "in_sync",
        };
        if history.size != run.size || history.secret_set_at.max(history.secret_written_at) > run.started_at {
            return vec!["unknown"];
        }
        let synced =
            self.model.synced_commit.as_ref().filter(|tip| Some(*tip) != run.progress.commit.as_ref());
        match synced.map(|tip| self.repository.commits[tip].tree[workspace.stack].revision) {
            None => vec![result],
            Some(revision) if revision > plan.inputs.revisions[workspace.stack] => vec!["unknown"],
            // Only a sync that has seen both commits knows that their inputs are equal.
            Some(_) if workspace.is_prod || run.has_unsynced_commit || run.origin.is_pinned => {
                vec![result, "unknown"]
            }
            Some(_) => vec![result],
        }
    }

    /// Whether the run is no experiment.
    fn is_of_branch(&self, id: Uuid) -> bool {
        let run = &self.model.runs[&id];
        if run.progress.pull.is_some() || run.origin.is_experiment {
            return false;
        }
        if run.progress.command == "destroy" {
            let has_failed_to_plan = run.progress.status == "failed" && run.plan.is_none();
            return run.progress.is_on_branch && (run.begun_at.is_some() || has_failed_to_plan);
        }
        let number =
            |run: &Run| run.progress.commit.as_ref().map(|commit| self.repository.commits[commit].number);
        let mut earlier =
            self.model.runs_of(run.workspace).filter(|(other, _)| *other < id).map(|(_, run)| run);
        let is_at_tip = |run: &&Run| {
            run.progress.is_on_branch
                && !run.progress.is_pinned
                && run.progress.pull.is_none()
                && number(run).is_some()
        };
        run.progress.is_on_branch
            && (!run.progress.is_pinned
                || earlier.rfind(is_at_tip).is_none_or(|tip| number(tip) <= number(run)))
    }

    fn has_failed_apply(&self, workspace: Workspace) -> bool {
        let runs = || self.model.runs_of(workspace);
        let Some((id, failed)) =
            runs().rfind(|(_, run)| run.begun_at.is_some() && run.progress.status == "failed")
        else {
            return false;
        };
        let resolves = |(other, run): (Uuid, &Run)| {
            let Some(plan) = run.plan.as_ref().filter(|plan| plan.inputs.part.is_none()) else {
                return false;
            };
            let is_same_code = (run.progress.is_on_branch, run.progress.pull)
                == (failed.progress.is_on_branch, failed.progress.pull);
            other > id
                && run.started_at >= failed.ended_at
                && match run.begun_at {
                    Some(_) if run.progress.status == "applied" => {
                        plan.inputs.is_tracked_branch || is_same_code
                    }
                    _ => !plan.has_changes() && self.is_of_branch(other),
                }
        };
        !runs().any(resolves)
    }

    /// Accounts for the runs that have ended since the last operation.
    fn follow_checks(&mut self, workspace: Workspace) {
        let mut checks = std::mem::take(&mut self.model.history(workspace).checks);
        let (history, runs) = (&self.model.histories[&workspace], || self.model.runs_of(workspace));
        for (id, run) in runs().filter(|(_, run)| run.progress.is_finished) {
            let is_at_tip = self.is_of_branch(id) && !run.progress.is_pinned;
            if !checks.seen.insert(id) {
                continue;
            }
            let is_complete = |flaw| !matches!(flaw, Some(Flaw::Deferral | Flaw::MockOutputs));
            match &run.plan {
                Some(plan) if run.progress.command == "drift" && is_at_tip => {
                    let overlaps = runs().any(|(_, apply)| {
                        apply.begun_at.is_some() && apply.ended_at.is_none_or(|at| Some(at) > run.started_at)
                    });
                    let is_valid =
                        !overlaps && history.written_at < run.attempted_at && is_complete(plan.flaw);
                    checks.current = is_valid.then_some(id);
                    if is_valid {
                        checks.drifted_at = plan.drift.and(checks.drifted_at.or(run.ended_at));
                    }
                }
                Some(plan) if run.has_applied() => {
                    let is_full = run.progress.status == "applied"
                        && run.progress.command == "apply"
                        && self.is_of_branch(id)
                        && !["promotion", "repetition", "drift_repair"]
                            .contains(&run.progress.source.as_str())
                        && is_complete(plan.flaw)
                        && self.kind(workspace) != WorkspaceKind::Helm;
                    checks.drifted_at = checks.drifted_at.filter(|at| !is_full || Some(*at) > run.started_at);
                }
                _ => {}
            }
        }
        self.model.history(workspace).checks = checks;
    }
}

fn has_failed(run: &Run) -> bool {
    run.progress.status == "failed"
        && !matches!(run.progress.reason.as_deref(), Some("cancelled" | "rejected" | "superseded"))
}
