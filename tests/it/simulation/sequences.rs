//! Sequences that random seeds reach only rarely, each with the outcome that a user expects.

use super::code::Item;
use super::coverage::Coverage;
use super::disturbances::{APPROVE, NO_RULE, NOT_AUTHOR, PULL, add, apply, push, rule};
use super::model::{Approver, Model, Run};
use super::operations::Action::{
    ApplyOnLaptop, Decide, Execute, FailExecutor, KillExecutor, Launch, MergePull, OpenPull, Pool,
    PushBranch, RunSchedule, Start, Tamper, Unblock, Wait, Work,
};
use super::operations::Command::{Apply, Destroy, Drift};
use super::operations::Source::Tracked;
use super::operations::User::Ann;
use super::operations::{Action, Extent, Extra, PoolAction, Verb};
use super::policies::Allow;
use super::rounds::Step::{self, As, Do, Settle};

/// Gives the workspace a state.
const DEPLOYED: &[Step] = &[add(rule(Allow::Ordinary)), push(Item::Service), Settle];

#[tokio::test]
async fn a_schedule_rebuilds_without_the_one_off_variable_that_its_destroy_ended() {
    let one_off = [Do(apply(Extra::Variable)), Settle, APPROVE, Settle];
    let night = [Do(RunSchedule(Destroy)), Settle, Do(RunSchedule(Apply)), Settle];
    play(&[DEPLOYED, &one_off, &night], |model| {
        assert_eq!(last_apply(model).approver, Some(Approver::Schedule));
    })
    .await;
}

#[tokio::test]
async fn rejecting_a_pull_request_keeps_the_approval_of_a_merged_one_that_its_plan_contains() {
    let merge = [NO_RULE, Do(Decide(Verb::ApprovePull)), Do(MergePull), Do(Work), Do(Launch), Do(Execute)];
    let second =
        [Do(FailExecutor), Settle, As(Ann, PushBranch(Item::Cache, Extent::Alone)), Do(OpenPull), Settle];
    let retry = [Do(Decide(Verb::RejectPull)), Settle, Do(Action::FollowComment), Settle];
    play(&[DEPLOYED, PULL, &merge, &second, &retry], |model| {
        assert!(model.runs.values().any(|run| run.rejected_at.is_some()));
        assert_eq!(last_apply(model).approver, Some(Approver::CarryOver));
    })
    .await;
}

#[tokio::test]
async fn a_destroy_after_a_lost_first_apply_names_only_what_a_laptop_changed() {
    let planned = [Do(Tamper), push(Item::Service), Settle, APPROVE, Do(Launch)];
    let lost = [Do(Execute), Do(Execute), Do(Execute), Do(KillExecutor), Do(Wait { hours: 25 })];
    let laptop = [Do(ApplyOnLaptop), Do(Unblock), Do(Start(Destroy, Tracked, Extra::Plain)), Settle];
    play(&[&planned, &lost, &laptop], |model| {
        assert_eq!(model.runs.values().next().unwrap().progress.reason.as_deref(), Some("lost"));
        assert!(model.findings(*model.runs.keys().next_back().unwrap()).contains("outside_change"));
    })
    .await;
}

#[tokio::test]
async fn the_author_of_an_unapplied_change_cannot_approve_it_after_weeks() {
    let unapplied = [NOT_AUTHOR, push(Item::Service), Settle, As(Ann, Decide(Verb::Cancel))];
    let later =
        [Do(Wait { hours: 40 * 24 }), Do(apply(Extra::Plain)), Settle, As(Ann, Decide(Verb::Approve))];
    play(&[DEPLOYED, &unapplied, &later], |model| {
        let run = model.runs.values().rfind(|run| run.mutates()).unwrap();
        assert!(run.progress.awaits_approval() && run.votes.is_empty());
    })
    .await;
}

#[tokio::test]
async fn a_pool_changes_at_each_step_of_a_drift_check() {
    let check = [Do(Start(Drift, Tracked, Extra::Plain)), Do(Launch), Do(Execute), Do(Execute), Do(Execute)];
    for at in 1..=check.len() {
        let (before, after) = check.split_at(at);
        let drifted = [Do(Pool(PoolAction::CreatePools)), Do(Tamper)];
        let moved = [Do(Pool(PoolAction::AssignPool(Some("east"))))];
        play(&[DEPLOYED, &drifted, before, &moved, after, &[Settle]], |model| {
            assert!(model.runs.values().next_back().unwrap().plan().drift.is_some());
        })
        .await;
    }
}

async fn play(steps: &[&[Step]], check: impl FnOnce(&Model)) {
    super::play(&mut Coverage::default(), "make test TEST=simulation::sequences", async |episode| {
        episode.take(&steps.concat()).await?;
        check(&episode.world.model);
        Ok(())
    })
    .await;
}

/// The newest run, which must have applied.
fn last_apply(model: &Model) -> &Run {
    let run = model.runs.values().rfind(|run| run.mutates()).unwrap();
    assert_eq!(run.progress.status, "applied");
    run
}
