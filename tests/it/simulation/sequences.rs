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
use super::operations::Source::{Tracked, Upload};
use super::operations::User::Ann;
use super::operations::{Action, Extent, Extra, Operation, PoolAction, Switch, Verb, Workspace};
use super::policies::Allow;
use super::rounds::Step::{self, As, Do, Settle, Upstream};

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

#[tokio::test]
async fn a_workspace_without_runs_from_git_learns_that_its_plan_is_behind_the_branch() {
    let prod = Workspace { is_prod: true, stack: 0 };
    super::play(&mut Coverage::default(), "make test TEST=simulation::sequences", async |episode| {
        episode.perform(Operation::by_admin(prod, apply(Extra::Plain))).await?;
        episode.take(&[Settle, push(Item::Service), Settle]).await?;
        let model = &episode.world.model;
        assert!(model.findings(model.runs_of(prod).next().unwrap().0).contains("code"));
        Ok(())
    })
    .await;
}

#[tokio::test]
async fn an_offered_approval_is_refused_with_its_reason_after_uploads_are_disallowed() {
    let upload = [Do(MergePull), Do(Start(Apply, Upload(Item::Cache), Extra::Plain)), Settle];
    let refused = [Do(Action::Set(Switch::PlanOnlyUploads, true)), Do(Action::FollowComment)];
    play(&[DEPLOYED, PULL, &upload, &refused], |model| {
        let comment = &model.pulls.values().next().unwrap().comment;
        assert!(comment.contains("cannot continue: uploads disallowed"), "{comment}");
    })
    .await;
}

#[tokio::test]
async fn a_push_that_waited_for_its_upstream_rebuilds_what_a_later_run_destroyed() {
    let waiting = [NO_RULE, Upstream(Action::Push(Item::Service, Extent::WithDependent)), Settle];
    let destroyed = [Do(Start(Destroy, Tracked, Extra::Plain)), Settle, APPROVE, Settle];
    let rebuilt = [Upstream(Decide(Verb::Approve)), Settle, APPROVE, Settle];
    play(&[DEPLOYED, &waiting, &destroyed, &rebuilt], |model| {
        let destroy = last_apply(model);
        assert!(model.is_deployed(destroy.workspace) && destroy.plan().inputs.is_destroy);
    })
    .await;
}

#[tokio::test]
async fn an_apply_ends_the_drift_although_the_pool_changes_before_its_approval() {
    let drifted =
        [Do(Pool(PoolAction::CreatePools)), Do(Tamper), Do(Start(Drift, Tracked, Extra::Plain)), Settle];
    let moved =
        [Do(apply(Extra::Plain)), Settle, Do(Pool(PoolAction::AssignPool(Some("east")))), APPROVE, Settle];
    play(&[DEPLOYED, &drifted, &moved], |model| assert!(last_apply(model).plan().drift.is_some())).await;
}

#[tokio::test]
async fn the_failed_plan_of_a_destroy_of_uploaded_code_changes_no_status() {
    let uploaded = [Do(Start(Apply, Upload(Item::Cache), Extra::Plain)), Settle, APPROVE, Settle];
    let failed = [Do(Start(Destroy, Tracked, Extra::Plain)), Do(Launch), Do(Execute), Do(FailExecutor)];
    play(&[DEPLOYED, &uploaded, &failed], |model| {
        let destroy = &model.runs.values().next_back().unwrap().progress;
        assert!(destroy.has_failed() && !destroy.is_on_branch);
    })
    .await;
}

#[tokio::test]
async fn a_comment_leads_through_the_retry_of_a_failed_upstream_run() {
    let planning = [NO_RULE, Upstream(Action::Push(Item::Service, Extent::Alone)), Do(Work), Do(Launch)];
    let failed = [Upstream(Execute), Upstream(FailExecutor), Settle];
    let retried = [Do(MergePull), Settle, Do(Action::FollowComment), Settle];
    super::play(&mut Coverage::default(), "make test TEST=simulation::sequences", async |episode| {
        episode.take(&[DEPLOYED, &planning, &failed, PULL, &retried].concat()).await?;
        episode.close().await?;
        assert!(
            episode.world.model.runs.values().any(|run| run.has_applied() && !run.origin.merges.is_empty())
        );
        Ok(())
    })
    .await;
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
