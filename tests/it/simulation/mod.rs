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
//! 8. A health or drift verdict is never stale, whenever the stored evidence is refreshed.
//!
//! # Not checked yet
//!
//! - Forge reviews as approvals, automatic merges, forks and drafts. `git_flow` has examples of them.
//! - Property 6 for the approval rules of a finished run, which are the current ones.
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
mod comments;
mod coverage;
mod episode;
mod executor;
mod expiry;
mod generator;
mod model;
mod observation;
mod operations;
mod policies;
mod pull_records;
mod pulls;
mod repository;
mod runs;
mod setup;
mod shrinking;
mod verdicts;
mod views;
mod workers;
mod workspaces;
mod world;

use coverage::Coverage;
use episode::Episode;
use generator::{
    ADMINISTRATION, AFTER_MERGE, APPROVALS, AUTOMATION, BEFORE_MERGE, DEPENDENCIES, DRIFT, THEMES, theme_of,
};
use model::Approver::{self, CarryOver, NoChanges, Repair, Rule, User};
use operations::Word;
use pulls::Event;
use shrinking::Failure;

/// The suite's own first seed, and the operations of all tests together.
const SEED: u64 = 0;
const OPERATIONS: usize = 3_150;

#[tokio::test]
async fn no_automation_or_administration_seed_breaks_a_property() {
    Box::pin(simulate(&[AUTOMATION, ADMINISTRATION], &[User, Rule, NoChanges], &[])).await;
}

#[tokio::test]
async fn no_approval_dependency_or_drift_seed_breaks_a_property() {
    Box::pin(simulate(&[APPROVALS, DEPENDENCIES, DRIFT], &[User, Repair], &[])).await;
}

#[tokio::test]
async fn no_pull_request_seed_breaks_a_property() {
    let mut events = Word::ALL.map(Event::Accepted).to_vec();
    events.extend([Event::AcceptedWithOptions, Event::AcceptedAsOffered, Event::AutomaticPlan]);
    events.extend([Event::KeptVote, Event::ApplyBeforeMerge, Event::AnnouncedFailure]);
    Box::pin(simulate(&[AFTER_MERGE, BEFORE_MERGE], &[User, CarryOver], &events)).await;
}

/// Plays the seeds of these themes, until their share of the operations is done. They must reach these approvers and events.
#[expect(clippy::print_stdout, reason = "`make soak` shows the counts")]
async fn simulate(themes: &[usize], approvers: &[Approver], events: &[Event]) {
    let operations = crate::soak::operations().unwrap_or(OPERATIONS);
    let mut coverage = Coverage::default();
    for seed in (crate::soak::seed(SEED)..).filter(|seed| themes.contains(&theme_of(*seed))) {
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
        // Any change of the product shifts a sequence, so a rare event gets a second share in which to occur.
        let shares = if operations >= OPERATIONS && !coverage.missing(events).is_empty() { 2 } else { 1 };
        if coverage.operations * THEMES >= operations * themes.len() * shares {
            break;
        }
    }
    println!("{coverage}");
    if operations >= OPERATIONS {
        coverage.assert_sufficient(approvers, events);
    }
}
