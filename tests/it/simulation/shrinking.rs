//! Shortens a failing sequence, by replaying it without some of its operations.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use super::episode::Episode;
use super::model::Violation;
use super::operations::{Action, Operation, Outcome};
use super::setup;

/// What shortening may cost, in replayed operations.
pub const BUDGET: usize = 6_000;
/// What starting an installation costs, in operations.
const START_COST: usize = 50;
/// How many of the last runs are tried as the first run of the sequence.
const LAST_RUNS_MAX: usize = 5;

pub struct Failure {
    pub violation: Violation,
    pub performed: Vec<(Operation, Outcome)>,
}

impl Failure {
    /// Removes whole workspaces, then early runs, then ever smaller groups of operations. Steps of workers and executors are not removed
    /// on purpose: they are skipped once their run is gone.
    pub async fn shorten(&mut self, mut budget: usize) {
        let workspaces = BTreeSet::from_iter(self.performed.iter().map(|(operation, _)| operation.workspace));
        let is_idle = |operation: &Operation, outcome| {
            outcome == Outcome::Refused || matches!(operation.action, Action::Read(_) | Action::Record)
        };
        self.try_without(&mut budget, |_, operation, outcome| is_idle(operation, outcome)).await;
        for workspace in workspaces {
            let is_there =
                |operation: &Operation| operation.workspace == workspace && !operation.action.is_global();
            if workspace != self.violation.workspace {
                self.try_without(&mut budget, |_, operation, _| is_there(operation)).await;
            }
        }
        self.drop_early_runs(&mut budget).await;
        let mut size = self.choices();
        while size > 1 {
            size = size.div_ceil(3);
            let mut start = 0;
            while start < self.choices() {
                let group = start..start + size;
                if !self.try_without(&mut budget, |choice, _, _| group.contains(&choice)).await {
                    start += size;
                }
            }
        }
    }

    /// One line for each operation, and one for all steps of workers and executors between two of them.
    pub fn describe(&self) -> String {
        let mut text = String::new();
        let is_progress = |(operation, _): &(Operation, Outcome)| operation.action.is_progress();
        for group in self.performed.chunk_by(|one, next| is_progress(one) && is_progress(next)) {
            let line = match group[0] {
                (operation, _) if operation.action.is_progress() => {
                    let steps = group.chunk_by(|(one, _), (next, _)| step(one) == step(next));
                    let steps = steps.map(|same| format!("{} x{}", step(&same[0].0), same.len()));
                    format!("    ({})", Vec::from_iter(steps).join(", "))
                }
                (operation, Outcome::Refused) => format!("{operation}: refused"),
                (operation, _) => operation.to_string(),
            };
            writeln!(text, "  {line}").unwrap();
        }
        let Violation { check, workspace, details } = &self.violation;
        format!("{text}In {workspace}, this does not hold: {check}\n{details}")
    }

    /// Tries to keep only the last few runs, with all the rules and branches from before them.
    async fn drop_early_runs(&mut self, budget: &mut usize) {
        let choices = self
            .performed
            .iter()
            .map(|(operation, _)| operation.action)
            .filter(|action| !action.is_progress());
        let starts =
            choices.enumerate().filter(|(_, action)| matches!(action, Action::Start(..) | Action::Push(..)));
        for first in Vec::from_iter(starts.map(|(choice, _)| choice)).into_iter().rev().take(LAST_RUNS_MAX) {
            let is_early = |choice, operation: &Operation, _| {
                choice < first
                    && matches!(operation.action, Action::Start(..) | Action::Push(..) | Action::Decide(_))
            };
            if self.try_without(budget, is_early).await {
                return;
            }
        }
    }

    /// How many operations are not mere progress.
    fn choices(&self) -> usize {
        self.performed.iter().filter(|(operation, _)| !operation.action.is_progress()).count()
    }

    /// Keeps the shorter sequence if it fails the same check. `removes` also gets the operation's index among the choices.
    async fn try_without(
        &mut self,
        budget: &mut usize,
        removes: impl Fn(usize, &Operation, Outcome) -> bool,
    ) -> bool {
        let (mut kept, mut choice) = (Vec::new(), 0);
        for (operation, outcome) in &self.performed {
            if operation.action.is_progress() || !removes(choice, operation, *outcome) {
                kept.push(*operation);
            }
            choice += usize::from(!operation.action.is_progress());
        }
        if kept.len() == self.performed.len() || *budget == 0 {
            return false;
        }
        let plane = setup::plane().await;
        let mut episode = Episode::start(&plane, Some(self.violation.check)).await;
        let mut found = None;
        for operation in kept {
            found = episode.perform(operation).await.err();
            if found.is_some() {
                break;
            }
        }
        *budget = budget.saturating_sub(START_COST + episode.performed.len().max(episode.operations()));
        found.map(|violation| *self = Self { violation, performed: episode.performed }).is_some()
    }
}

fn step(operation: &Operation) -> String {
    match operation.action {
        Action::Execute => operation.workspace.to_string(),
        other => format!("{other:?}"),
    }
}
