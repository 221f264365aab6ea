//! A round takes one plan that a rule would approve from its push to its apply, with disturbances on the way.

use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use super::code::Item;
use super::disturbances::{AFTER_APPROVAL, DISTURBANCES, Disturbance, push, rule};
use super::episode::Episode;
use super::executor::Stage;
use super::kinds::{self, WorkspaceKind};
use super::model::Violation;
use super::operations::{Action, Operation, Outcome, Switch, User, Verb, Workspace};
use super::policies::{Allow, Kind, Policy, Selector};

/// Rounds on one installation.
pub const ROUNDS: usize = 15;
/// It has an upstream workspace, and no dependent whose runs would slow the round down.
const APP: Workspace = Workspace { is_prod: false, stack: 2 };
const UPSTREAM: Workspace = Workspace { is_prod: false, stack: 1 };
const PROGRESS_OPERATIONS_MAX: usize = 200;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    Before,
    /// Replaces the push that starts the run.
    Trigger,
    /// The executor has planned, and has not reported it.
    Planning,
    /// Before a user approves the plan, if it still needs that.
    Vote,
    /// The apply has no executor yet.
    Queued,
    /// The executor is about to request `apply/begin`.
    Begin,
    /// Reverts what would disturb the next round.
    After,
}

#[derive(Clone, Copy, Debug)]
pub enum Step {
    /// As the admin.
    Do(Action),
    As(User, Action),
    Upstream(Action),
    /// Workers and executors do all that they can.
    Settle,
}

impl Episode<'_> {
    /// Plays a round for each disturbance. An undisturbed one comes first, and gives the workspace a state.
    pub async fn play_rounds(&mut self, disturbances: &[&Disturbance]) -> Result<(), Violation> {
        self.play_round(&[]).await?;
        for disturbance in disturbances {
            self.play_round(disturbance).await?;
        }
        Ok(())
    }

    /// A plan without changes gives the converted workspace its baseline.
    pub async fn play_kind(&mut self, kind: WorkspaceKind) -> Result<(), Violation> {
        self.take(&[Step::Do(Action::Convert(kind)), push(Item::Comment), Step::Settle]).await?;
        self.play_rounds(kinds::ROUNDS).await
    }

    /// Plays random pairs of disturbances, and moves some of their steps to another phase.
    pub async fn play_pairs(&mut self, seed: u64) -> Result<(), Violation> {
        const MOVABLE: [Phase; 5] =
            [Phase::Before, Phase::Planning, Phase::Vote, Phase::Queued, Phase::Begin];
        let (mut random, all) = (StdRng::seed_from_u64(seed), [DISTURBANCES, AFTER_APPROVAL].concat());
        let pairs = [(); ROUNDS].map(|()| {
            let mut pair = [(); 2].map(|()| all[random.random_range(0..all.len())]).concat();
            for (phase, _) in &mut pair {
                if MOVABLE.contains(phase) && random.random_ratio(1, 3) {
                    *phase = MOVABLE[random.random_range(0..MOVABLE.len())];
                }
            }
            pair
        });
        self.play_rounds(&pairs.each_ref().map(Vec::as_slice)).await
    }

    async fn play_round(&mut self, disturbance: &Disturbance) -> Result<(), Violation> {
        let steps = |phase| {
            Vec::from_iter(disturbance.iter().filter(|one| one.0 == phase).flat_map(|one| one.1).copied())
        };
        let mut trigger = steps(Phase::Trigger);
        trigger.extend(trigger.is_empty().then_some(push(Item::Service)));
        self.reset().await?;
        self.take(&[steps(Phase::Before), trigger].concat()).await?;
        self.progress_until(|stage| matches!(stage, Stage::Report(..))).await?;
        self.take(&steps(Phase::Planning)).await?;
        self.take(&[Action::Execute, Action::Execute, Action::Work].map(Step::Do)).await?;
        self.take(&steps(Phase::Vote)).await?;
        self.take(&[Step::As(User::Ben, Action::Decide(Verb::Approve))]).await?;
        self.take(&steps(Phase::Queued)).await?;
        self.progress_until(|stage| matches!(stage, Stage::Begin(_))).await?;
        self.take(&[steps(Phase::Begin), vec![Step::Settle], steps(Phase::After)].concat()).await?;
        self.close().await
    }

    /// Leaves one auto-apply rule, and no other policy or switch.
    async fn reset(&mut self) -> Result<(), Violation> {
        let policy = Policy { selector: Selector::All, terms: rule(Allow::Ordinary) };
        if !self.world.model.policies.all.values().eq([&policy]) {
            let kinds: Vec<Kind> =
                self.world.model.policies.all.values().map(|one| one.terms.kind()).collect();
            let actions = kinds.into_iter().map(Action::Delete).chain([Action::Add(policy)]);
            self.take(&Vec::from_iter(actions.map(Step::Do))).await?;
        }
        self.take(&Switch::ALL.map(|switch| Step::Do(Action::Set(switch, false)))).await
    }

    pub async fn take(&mut self, steps: &[Step]) -> Result<(), Violation> {
        for step in steps {
            match *step {
                Step::Do(action) => _ = self.perform(Operation::by_admin(APP, action)).await?,
                Step::As(user, action) => {
                    _ = self.perform(Operation { user, workspace: APP, action }).await?
                }
                Step::Upstream(action) => _ = self.perform(Operation::by_admin(UPSTREAM, action)).await?,
                Step::Settle => self.progress_until(|_| false).await?,
            }
        }
        Ok(())
    }

    /// Also stops when workers and executors have nothing to do.
    async fn progress_until(&mut self, is_reached: fn(&Stage<'_>) -> bool) -> Result<(), Violation> {
        for _ in 0..PROGRESS_OPERATIONS_MAX {
            if self.world.executors.iter().any(|one| one.workspace == APP && is_reached(&one.stage))
                || self.perform_first(&[Action::Work, Action::Execute, Action::Launch]).await?
                    == Outcome::Skipped
            {
                break;
            }
        }
        Ok(())
    }
}
