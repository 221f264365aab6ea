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
//! 9. A run executes only in the pool that it was created with, or in none, and a revoked pool token gets nothing.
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
mod hosts;
mod model;
mod observation;
mod operations;
mod policies;
mod pools;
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
    ADMINISTRATION, AFTER_MERGE, APPROVALS, AUTOMATION, BEFORE_MERGE, DEPENDENCIES, DRIFT, POOL_ACTIONS,
    THEMES, theme_of,
};
use model::Approver::{self, CarryOver, NoChanges, Repair, Rule, User};
use operations::{PoolAction, Word};
use pulls::Event;
use shrinking::Failure;

/// The suite's own first seed, and the operations of all tests together.
const SEED: u64 = 0;
const OPERATIONS: usize = 3_150;
/// Seeds within which every pool event must occur.
const POOL_SEEDS_MAX: usize = 10;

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

/// Plays seeds again with pools and warm executors, until every event has occurred.
#[tokio::test]
async fn no_pool_seed_breaks_a_property() {
    let mut events = POOL_ACTIONS.map(|(_, action)| Event::Pool(action)).to_vec();
    events.extend([Event::PoolApply, Event::LaunchAfterReassignment, Event::WarmLaunch]);
    let operations = plumbline_test_support::soak::operations().unwrap_or(OPERATIONS);
    let themes = [AUTOMATION, DEPENDENCIES, ADMINISTRATION];
    let mut coverage = Coverage::default();
    for (played, seed) in (1..)
        .zip((plumbline_test_support::soak::seed(SEED)..).filter(|seed| themes.contains(&theme_of(*seed))))
    {
        Box::pin(play(seed, &POOL_ACTIONS, &mut coverage)).await;
        let missing = coverage.missing(&events);
        assert!(missing.is_empty() || POOL_SEEDS_MAX > played, "no seed led to {missing:?}");
        if coverage.operations * THEMES >= operations && (missing.is_empty() || operations < OPERATIONS) {
            break;
        }
    }
    println!("{coverage}");
}

/// Plays the seeds of these themes, until their share of the operations is done. They must reach these approvers and events.
#[expect(clippy::print_stdout, reason = "`make soak` shows the counts")]
async fn simulate(themes: &[usize], approvers: &[Approver], events: &[Event]) {
    let operations = plumbline_test_support::soak::operations().unwrap_or(OPERATIONS);
    let mut coverage = Coverage::default();
    for seed in (plumbline_test_support::soak::seed(SEED)..).filter(|seed| themes.contains(&theme_of(*seed)))
    {
        Box::pin(play(seed, &[], &mut coverage)).await;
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

#[expect(clippy::print_stdout, reason = "shortening takes a while")]
async fn play(seed: u64, pool_actions: &[(u32, PoolAction)], coverage: &mut Coverage) {
    let plane = setup::plane().await;
    let mut episode = Episode::start(&plane).await;
    if let Err(violation) = episode.play(seed, pool_actions).await {
        let found = episode.performed.len();
        println!("seed {seed} fails after {found} operations; shortening the sequence: {}", violation.check);
        let mut failure = Failure { violation, performed: episode.performed };
        failure.shorten(shrinking::BUDGET).await;
        panic!(
            "{}\nReproduce it with: make soak WHAT=simulation SEED={seed} OPERATIONS=1",
            failure.describe()
        );
    }
    coverage.add(&episode);
}
