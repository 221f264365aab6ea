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
//! 10. A plan has exactly the objections that the model predicts: in its review, and for each approver. Exactly the
//!     predicted authors are excluded, and exactly the predicted approvals carry over.
//! 11. A state check changes no workspace. No workspace list shows its hidden workspace, and a sweep deletes it.
//! 12. A proposed stack widens nobody's access: accounts, secrets and grants come from a directory rule or an admin.
//! 13. A proposal that is closed or taken back before its apply leaves nothing behind.
//! 14. A state never has two workspaces.
//! 15. A removed stack is destroyed only with a user's choice and approval. A schedule spares it until then, and if it is kept.
//! 16. Before the merge, no push or other pull request sees a move.
//! 17. State that an agent delivers blocks its workspace until a user has decided on it.
//! 18. When an apply begins, its approver could approve it then. A sweep ends exactly the held applies that could not begin.
//! 19. A warning of an undone change appears exactly when the plan touches a resource that was changed elsewhere.
//! 20. An approved plan with changes is applied, or is reported as not applied. A merge starts a run for every such plan.
//! 21. Every workspace has the status that the model predicts, which no experiment changes unless it is applied.
//! 22. No workspace, state or list of runs reads differently during or after a rehearsal.
//!
//! Operations come from two sources. `generator` draws random sequences. `rounds` starts from a plan that a rule would
//! approve, and adds one or two `disturbances`. Every kind of objection must be the only one in some round, because
//! a second objection would hide its absence. Properties 12 to 16 have their own episodes, in `stacks`.
//! `kinds` plays some rounds with a kept backend and with Helm, and `incidents` has the rounds for rare approvers and events.
//!
//! # Not checked yet
//!
//! - Forge reviews as approvals, automatic merges, forks and drafts. `git_flow` has examples of them.
//! - Shared outputs, cost limits, the policy and budget gates, and changes of a workspace's source.
//! - Helm, kept backends and `incidents` in random sequences. Failed applies of the first two, a kept state that moves, and
//!   Helm's own comparison with the cluster, which `executor::helm` covers.
//! - Catalog orders as approvers, and protected instances. `instances::simulation` drives the operations on instances.
//!
//! Only `stacks` loses and reorders webhooks, and workers do not die:
//! `git_flow::schedules` and `faults::schedule` cover those faults.
//!
//! # Adding an operation
//!
//! Add an `Action`, its arm in `World::perform`, and a row in `generator` or `disturbances`. Tell the model what the
//! request did. A new objection needs a row in `objections`, a condition in `findings`, and a disturbance.

mod administration;
mod authors;
mod carry_overs;
mod checks;
mod cloud;
mod code;
mod comments;
mod comparisons;
mod coverage;
mod deployments;
mod disturbances;
mod episode;
mod executor;
mod expiry;
mod findings;
mod generator;
mod hosts;
mod incidents;
mod kinds;
mod model;
mod objections;
mod observation;
mod operations;
mod outcomes;
mod planted_faults;
mod policies;
mod pools;
mod pull_records;
mod pulls;
mod rehearsals;
mod reports;
mod repository;
mod rounds;
mod run_records;
mod runs;
mod sequences;
mod settings;
mod setup;
mod shrinking;
mod stacks;
mod standing;
mod state_checks;
mod statuses;
mod triggers;
mod unsaved;
mod verdicts;
mod views;
mod votes;
mod workers;
mod workspaces;
mod world;

use coverage::{Coverage, Event};
use disturbances::DISTURBANCES;
use episode::Episode;
use generator::{POOL_ACTIONS, Theme};
use kinds::WorkspaceKind;
use model::Approver::{CarryOver, NoChanges, Repair, Rule, Schedule, User};
use model::Violation;
use operations::Word;
use plumbline_test_support::soak;
use shrinking::Failure;
use stacks::stories::{Act, Phrase, SCHEDULES, STORIES, Sequel};

/// The suite's own first seed, and the operations that the seeded tests share equally.
const SEED: u64 = 0;
const OPERATIONS: usize = 3_500;
const SEEDED_TESTS: usize = 5;
/// Seeds within which a test's events must occur.
const SEEDS_MAX: usize = 12;

#[tokio::test]
async fn every_kind_of_objection_occurs_as_the_only_one() {
    let mut coverage = Coverage::default();
    for rounds in DISTURBANCES.chunks(rounds::ROUNDS) {
        let command = "make test TEST=simulation::every_kind_of_objection";
        play(&mut coverage, command, async |episode| episode.play_rounds(rounds).await).await;
    }
    println!("{coverage}");
    assert!(coverage.never_alone().is_empty(), "never the only objection: {:?}", coverage.never_alone());
    assert_eq!(
        coverage.missing(&[User, CarryOver, Rule, Repair, Schedule, NoChanges].map(Event::Applied)),
        []
    );
    assert_eq!(
        coverage.missing(&[
            Event::AutomaticPlan,
            Event::AnnouncedFailure,
            Event::SweptStateCheck,
            Event::Rehearsed
        ]),
        []
    );
    assert_eq!(coverage.missing(&[false, true].map(|is_excluded| Event::ComparedAuthor { is_excluded })), []);
}

#[tokio::test]
async fn every_reason_alone_ends_an_approval() {
    let (mut coverage, command) = (Coverage::default(), "make test TEST=simulation::every_reason");
    for rounds in disturbances::AFTER_APPROVAL.chunks(rounds::ROUNDS) {
        play(&mut coverage, command, async |episode| episode.play_rounds(rounds).await).await;
    }
    assert_eq!(coverage.missing(&standing::LAPSES.map(Event::Lapsed)), []);
    assert_eq!(coverage.missing(&[Event::AwaitedSync]), []);
    assert_eq!(coverage.missing(&[Event::Withdrawn, Event::Applied(CarryOver)]), []);
}

#[tokio::test]
async fn every_kind_of_approver_is_asked_again() {
    let (mut coverage, command) = (Coverage::default(), "make test TEST=simulation::every_kind_of_approver");
    play(&mut coverage, command, async |episode| episode.play_rounds(incidents::ROUNDS).await).await;
    println!("{coverage}");
    assert_eq!(coverage.missing(&[User, Rule, Repair, Schedule, NoChanges].map(Event::Stopped)), []);
}

#[tokio::test]
async fn a_kept_backend_breaks_no_property() {
    play_kind(WorkspaceKind::KeptBackend, "make test TEST=simulation::a_kept").await;
}

#[tokio::test]
async fn a_helm_release_breaks_no_property() {
    play_kind(WorkspaceKind::Helm, "make test TEST=simulation::a_helm").await;
}

#[tokio::test]
async fn a_merge_applies_a_requested_plan() {
    let (mut coverage, command) = (Coverage::default(), "make test TEST=simulation::a_merge");
    let rounds = [disturbances::UNDETECTED_PULL];
    play(&mut coverage, command, async |episode| episode.play_rounds(&rounds).await).await;
    assert_eq!(coverage.missing(&[Event::MergedPlan { is_applied: true }, Event::Applied(CarryOver)]), []);
}

#[tokio::test]
async fn a_schedule_spares_a_removed_or_kept_stack() {
    let (mut coverage, command) = (Coverage::default(), "make test TEST=simulation::a_schedule");
    for story in SCHEDULES {
        play(&mut coverage, command, async |episode| episode.play_story(story).await).await;
    }
    assert_eq!(coverage.missing(&[Event::ScheduledPlan { is_unwanted: true }, Event::ScheduledDestroy]), []);
}

#[tokio::test]
async fn no_disturbance_seed_breaks_a_property() {
    simulate(&[User, Rule].map(Event::Applied), async |episode, seed| episode.play_pairs(seed).await).await;
}

#[tokio::test]
async fn no_run_or_administration_seed_breaks_a_property() {
    let events = [Event::Applied(User), Event::Applied(Rule), Event::StoredVerdict];
    simulate(&events, async |episode, seed| episode.play(seed, Theme::Runs, &[]).await).await;
}

#[tokio::test]
async fn no_pull_request_seed_breaks_a_property() {
    let mut events =
        [Word::Plan, Word::Approve, Word::Reject, Word::Retry, Word::Cancel].map(Event::Accepted).to_vec();
    events.extend([Event::AcceptedWithOptions, Event::AcceptedAsOffered]);
    events.extend([Event::KeptVote, Event::Applied(CarryOver)]);
    events.extend([false, true].map(|is_approved| Event::ComparedCarryOver { is_approved }));
    let theme = |seed: u64| if seed.is_multiple_of(2) { Theme::AfterMerge } else { Theme::BeforeMerge };
    simulate(&events, async |episode, seed| episode.play(seed, theme(seed), &[]).await).await;
}

/// Random sequences seldom get this far.
#[tokio::test]
async fn unlocking_an_applied_pull_request_breaks_no_property() {
    let (mut coverage, command) = (Coverage::default(), "make test TEST=simulation::unlocking");
    play(&mut coverage, command, async |episode| episode.play_rounds(&[disturbances::UNLOCKED_PULL]).await)
        .await;
    assert_eq!(
        coverage.missing(&[
            Event::Accepted(Word::Apply),
            Event::ApplyBeforeMerge,
            Event::Accepted(Word::Unlock)
        ]),
        []
    );
}

#[tokio::test]
async fn the_author_of_an_unapplied_change_cannot_approve_another_plan_that_contains_it() {
    for round in disturbances::UNAPPLIED_CHANGES {
        play(&mut Coverage::default(), "make test TEST=simulation::the_author", async |episode| {
            episode.play_rounds(&[round]).await?;
            let mut runs = episode.world.model.runs.values();
            assert!(runs.any(|run| run.refused.contains(&operations::User::Ann)), "{round:?}");
            Ok(())
        })
        .await;
    }
}

#[tokio::test]
async fn no_pool_seed_breaks_a_property() {
    let mut events = POOL_ACTIONS.map(|(_, action)| Event::Pool(action)).to_vec();
    events.extend([Event::PoolApply, Event::LaunchAfterReassignment, Event::WarmLaunch]);
    events.extend(statuses::STATUSES.map(Event::Status));
    events.extend(["failed", "in_sync"].map(Event::StatusAfterExperiment));
    // The inverted seed gives other sequences than the test without pools has.
    simulate(&events, async |episode, seed| episode.play(!seed, Theme::Runs, &POOL_ACTIONS).await).await;
}

#[tokio::test]
async fn no_stack_seed_breaks_a_property() {
    let mut events = Vec::from_iter(STORIES.concat().into_iter().map(Event::Stack));
    events.extend([Phrase::Confirm, Phrase::Destroy, Phrase::Apply].map(Act::Say).map(Event::Refused));
    events.extend([Sequel::Lost, Sequel::Reordered].map(Event::Delivery));
    events.extend([false, true].map(|has_rule| Event::Credentials { has_rule }));
    events.extend([Event::Discarded, Event::PlannedMove, Event::Destroyed, Event::Archived]);
    simulate(&events, async |episode, seed| episode.play_stacks(seed).await).await;
}

async fn play_kind(kind: WorkspaceKind, command: &str) {
    let mut coverage = Coverage::default();
    play(&mut coverage, command, async |episode| episode.play_kind(kind).await).await;
    assert_eq!(coverage.missing(&[User, CarryOver, Rule, Schedule].map(Event::Applied)), []);
    assert_eq!(coverage.missing(&[User, Rule].map(Event::Stopped)), []);
}

/// Plays seeds until the test's share of the operations is done, and every event has occurred.
async fn simulate(events: &[Event], script: impl AsyncFn(&mut Episode<'_>, u64) -> Result<(), Violation>) {
    let (operations, mut coverage) = (soak::operations().unwrap_or(OPERATIONS), Coverage::default());
    for (played, seed) in (1..).zip(soak::seed(SEED)..) {
        let command = format!("make soak WHAT=simulation SEED={seed} OPERATIONS=1");
        play(&mut coverage, &command, async |episode| script(episode, seed).await).await;
        let missing = coverage.missing(events);
        if coverage.operations * SEEDED_TESTS >= operations {
            if missing.is_empty() || operations < OPERATIONS {
                break;
            }
            assert!(SEEDS_MAX > played, "no seed led to {missing:?}");
        }
    }
    println!("{coverage}");
}

async fn play(
    coverage: &mut Coverage,
    command: &str,
    script: impl AsyncFnOnce(&mut Episode<'_>) -> Result<(), Violation>,
) {
    let plane = Box::pin(setup::plane()).await;
    let mut episode = Episode::start(&plane, None).await;
    if let Err(violation) = Box::pin(script(&mut episode)).await {
        let found = episode.performed.len();
        println!("`{command}` fails after {found} operations; shortening the sequence: {}", violation.check);
        println!("{}", violation.details);
        let mut failure = Failure { violation, performed: episode.performed };
        Box::pin(failure.shorten(shrinking::BUDGET)).await;
        panic!("{}\nReproduce it with: {command}", failure.describe());
    }
    coverage.add(&episode);
}
