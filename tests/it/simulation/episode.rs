//! One sequence of operations on an installation of its own.

use std::panic::AssertUnwindSafe;

use futures::FutureExt as _;
use plumbline_test_support::plane::TestPlane;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};

use super::generator::{Generator, Theme};
use super::model::Violation;
use super::operations::{Action, Operation, Outcome, PoolAction, Switch, User, Workspace};
use super::policies::Kind;
use super::world::World;

/// Generated operations of one seed. The operations that end its runs follow them.
const OPERATIONS: usize = 300;
const CLOSING_OPERATIONS_MAX: usize = 1_000;
/// What an act on a stack counts as, because it includes the steps of workers and executors.
const STACK_OPERATIONS: usize = 6;

pub struct Episode<'p> {
    pub world: World<'p>,
    /// Without those that were skipped.
    pub performed: Vec<(Operation, Outcome)>,
    /// If set, violations of other checks are ignored.
    sought: Option<&'static str>,
}

impl<'p> Episode<'p> {
    pub async fn start(plane: &'p TestPlane, sought: Option<&'static str>) -> Self {
        Self { world: Box::pin(World::start(plane)).await, performed: Vec::new(), sought }
    }

    /// Plays a seed up to its first violation. Without pool actions, the installation has no pools.
    pub async fn play(
        &mut self,
        seed: u64,
        theme: Theme,
        pool_actions: &[(u32, PoolAction)],
    ) -> Result<(), Violation> {
        if !pool_actions.is_empty() {
            let workspace = Workspace::all().next().unwrap();
            self.perform(Operation::by_admin(workspace, Action::Pool(PoolAction::CreatePools))).await?;
        }
        let mut pools = StdRng::seed_from_u64(!seed);
        // Drawn apart from the operations, because refreshes must be frequent and must not displace them.
        let mut refreshes = StdRng::seed_from_u64(seed);
        for operation in Generator::new(seed, theme) {
            if self.perform(operation).await? == Outcome::Skipped {
                continue;
            }
            for (percent, action) in pool_actions {
                if pools.random_ratio(*percent, 100) {
                    let user = if pools.random_ratio(1, 5) { operation.user } else { User::Admin };
                    self.perform(Operation { user, action: Action::Pool(*action), ..operation }).await?;
                }
            }
            if refreshes.random_ratio(1, 3) {
                self.perform(Operation::by_admin(operation.workspace, Action::RefreshEvidence)).await?;
            }
            if self.operations() == OPERATIONS {
                break;
            }
            if self.operations() % 100 == 99 {
                self.perform(Operation::by_admin(operation.workspace, Action::Expire)).await?;
            }
        }
        self.close().await?;
        let workspace = Workspace::all().next().unwrap();
        self.perform(Operation::by_admin(workspace, Action::Rehearse)).await.map(drop)
    }

    /// How many operations were performed, without the refreshes and pool actions.
    pub fn operations(&self) -> usize {
        self.performed
            .iter()
            .map(|(operation, _)| match operation.action {
                Action::RefreshEvidence | Action::Expire | Action::Rehearse | Action::Pool(_) => 0,
                Action::Stack(..) => STACK_OPERATIONS,
                _ => 1,
            })
            .sum()
    }

    /// Fails with the first violation that the operation reveals. A panic is a violation too, so that it is shortened.
    pub async fn perform(&mut self, operation: Operation) -> Result<Outcome, Violation> {
        let stepped = AssertUnwindSafe(Box::pin(self.world.step(operation))).catch_unwind().await;
        let outcome = stepped.unwrap_or_else(|panic| {
            let details = || panic.downcast_ref::<String>().cloned().unwrap_or_default();
            self.world.model.require(
                false,
                "no request or task fails unexpectedly",
                operation.workspace,
                details,
            );
            Outcome::Refused
        });
        if outcome != Outcome::Skipped {
            self.performed.push((operation, outcome));
        }
        let mut violations = self.world.model.violations.drain(..);
        violations.find(|one| self.sought.is_none_or(|check| check == one.check)).map_or(Ok(outcome), Err)
    }

    /// The admin performs the first of these actions that has something to act on, in any workspace.
    pub async fn perform_first(&mut self, actions: &[Action]) -> Result<Outcome, Violation> {
        for action in actions {
            for workspace in Workspace::all() {
                if self.perform(Operation::by_admin(workspace, *action)).await? != Outcome::Skipped {
                    return Ok(Outcome::Done);
                }
            }
        }
        Ok(Outcome::Skipped)
    }

    /// The admin removes each cause of waiting and follows the offered actions, which must end every run (property 7).
    pub async fn close(&mut self) -> Result<(), Violation> {
        use Action::{
            CheckPulls, CompareRecords, Delete, Execute, Follow, FollowComment, Launch, Unblock, Unlock, Work,
        };
        let mut actions = vec![Work, Execute, Action::Set(Switch::Freeze, false), Action::AwaitWindow];
        actions.extend([Action::Pool(PoolAction::RepairPools), Launch, Unlock, Unblock]);
        if !self.world.model.pulls.is_empty() {
            // A comment keeps asking for the approvals that the admin alone cannot give.
            actions.extend([Delete(Kind::ApprovalRule), FollowComment, CheckPulls]);
        }
        actions.extend([Follow, CompareRecords]);
        for _ in 0..CLOSING_OPERATIONS_MAX {
            if self.perform_first(&actions).await? == Outcome::Skipped {
                break;
            }
        }
        let Some(run) = self.world.model.runs.values().find(|run| !run.progress.is_finished) else {
            return Ok(());
        };
        let details = format!("{:?}", run.progress);
        Err(Violation {
            check: "7: following the offered actions ends every run",
            workspace: run.workspace,
            details,
        })
    }
}
