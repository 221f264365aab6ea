//! A seeded simulation of several users on one installation: real handlers, database roles and Postgres, a fake forge, a
//! scripted executor and a virtual clock. A small model, which shares no code with the product, checks these properties:
//!
//! 1. Every apply had approvals of exactly its effects, from users who were entitled then, or lay within a rule.
//! 2. Automation never undoes what a user applied, or applies what a user rejected.
//! 3. Nobody gains a right on a workspace without an admin's action that showed and audited the gain.
//! 4. A dependent never applies before its upstream's change is deployed, and a group is destroyed in reverse order.
//! 5. A secret that one view hides from a user appears in no other view of that user.
//! 6. The record of a finished run or pull request only grows, or says that it expired.
//! 7. Every waiting run names a cause, and following the offered actions ends it.
//!
//! # Not checked yet
//!
//! - Properties 6 and 7 for pull requests, and comment commands with the apply before a merge. A pull request has no
//!   append-only list of its runs, and its comment does not always offer a next step.
//! - Property 6 for a plan or log that retention has deleted, which looks as if it had never existed, and for the approval
//!   rules of a finished run, which are the current ones.
//! - Catalog orders as approvers. `instances::simulation` drives the operations on instances.
//!
//! Webhooks arrive once and in order, and workers do not die: `git_flow::schedules` and `faults::schedule` cover those faults.
//!
//! # Adding an operation
//!
//! Add an `Action`, its weights in `generator`, and its arm in `World::perform`. Tell the model what the request did.

mod administration;
mod checks;
mod cloud;
mod code;
mod coverage;
mod episode;
mod executor;
mod generator;
mod model;
mod observation;
mod operations;
mod policies;
mod repository;
mod runs;
mod setup;
mod shrinking;
mod views;
mod workers;
mod workspaces;
mod world;

use coverage::Coverage;
use episode::Episode;
use model::Approver::{self, CarryOver, NoChanges, Repair, Rule, User};
use shrinking::Failure;

/// The suite's own first seed, and the operations of both tests together.
const SEED: u64 = 0;
const OPERATIONS: usize = 2_700;

#[tokio::test]
async fn no_even_seed_breaks_a_property() {
    Box::pin(simulate(0, &[User, CarryOver, Rule, NoChanges])).await;
}

#[tokio::test]
async fn no_odd_seed_breaks_a_property() {
    Box::pin(simulate(1, &[User, Repair])).await;
}

/// Plays every second seed, until half of the operations are done. The themes of those seeds must reach these approvers.
#[expect(clippy::print_stdout, reason = "`make soak` shows the counts")]
async fn simulate(parity: u64, approvers: &[Approver]) {
    let operations = crate::soak::operations().unwrap_or(OPERATIONS);
    let mut coverage = Coverage::default();
    for seed in (crate::soak::seed(SEED)..).filter(|seed| seed % 2 == parity) {
        let plane = setup::plane().await;
        let mut episode = Episode::start(&plane).await;
        if let Err(violation) = episode.play(seed).await {
            let found = episode.performed.len();
            println!(
                "seed {seed} fails after {found} operations; shortening the sequence: {}",
                violation.check
            );
            let mut failure = Failure { violation, performed: episode.performed };
            failure.shorten(shrinking::BUDGET).await;
            panic!(
                "{}\nReproduce it with: make soak WHAT=simulation SEED={seed} OPERATIONS=1",
                failure.describe()
            );
        }
        coverage.add(&episode);
        if coverage.operations * 2 >= operations {
            break;
        }
    }
    println!("{coverage}");
    if operations >= OPERATIONS {
        coverage.assert_sufficient(approvers);
    }
}
