//! Holds, dependencies and reviews in workspaces that apply before the merge.
//!
//! A pull request that also changes `prod/late` is not merged automatically, so it keeps its hold.

use plumbline_core::targets::forges::StatusState;
use plumbline_test_support::forges::{ALICE, BOB, Host as _};
use serde_json::json;

use super::pull::{APPLY, APPROVE, DECIDE, MERGE, RETRY};
use super::{CAROL, Day, job, resource};

pub(super) async fn waiting_for_a_holder(day: &Day<'_>) {
    let pull = day.add(ALICE, &["prod/early"], "second").await;
    let holder = day.add(ALICE, &["prod/early", "prod/late"], "holder").await;
    pull.follow_until(APPROVE).await;
    holder.follow_until(MERGE).await.has(&["applied (held)"]);

    let outdated = pull.shows(&["(outdated)"]).await;
    assert_eq!(outdated.next(), format!("Wait until {holder} is merged or closed."));
    pull.review(BOB).await;
    pull.shows(&["Reply to `bob`", "the state has changed"]).await;

    holder.finish(1).await.has(&["2 applied"]);
    pull.follow_until(APPROVE).await.lacks(&["Reply to", "outdated", "to destroy"]);
    let last = pull.finish(1).await;
    last.has(&["Merged as", "1 applied", "terraform_data.second", "`bob`", "[`prod-early`](http"]);
    last.lacks(&["Nothing to apply"]);
}

pub(super) async fn dependent_workspace(day: &Day<'_>) {
    const OUTPUTS: &str = "prod/net/outputs.tf";
    let [one, two, three] =
        [1, 2, 3].map(|at| format!("output \"subnet\" {{\n  value = \"subnet-{at}\"\n}}\n"));
    let reader = format!(
        "data \"terraform_remote_state\" \"net\" {{\n  backend = \"http\"\n  config = {{ address = \"{}\" }}\n}}\n{}",
        day.net_state,
        resource("db", "data.terraform_remote_state.net.outputs.subnet")
    );
    let deferred = day.open(ALICE, &[(OUTPUTS, Some(&one)), ("prod/db/db.tf", Some(&reader))]).await;
    deferred.follow_until(APPROVE).await.has(&["1 deferred, 1 planned"]);
    deferred.finish(2).await.has(&[": 2 applied"]);

    let replica = resource("replica", "1");
    let both = day.open(ALICE, &[(OUTPUTS, Some(&two)), ("prod/db/replica.tf", Some(&replica))]).await;
    both.command(ALICE, &format!("{} -p prod-net", both.follow_until(APPLY).await.offer("apply"))).await;
    // The new output changes the plan of `prod-db`.
    both.follow_until(APPROVE).await.has(&[": 1 planned, 1 applied", "terraform_data.db"]);
    both.finish(2).await.has(&[": 2 applied", "terraform_data.replica"]);

    let upstream = day.write(OUTPUTS, &three).await;
    upstream.follow_until(DECIDE).await.has(&["[`prod-db` (dependent)](", "terraform_data.db"]);
    // The run of the automatic merge may still be planning.
    upstream.shows(&[": 1 applied (", "; dependents: 1 awaiting approval"]).await;
    upstream.finish(2).await.has(&["dependents: 1 applied"]);
}

pub(super) async fn failure_and_unlock(day: &Day<'_>) {
    let pull = day.write("prod/half/job.tf", &job("exit 1")).await;
    pull.follow_until(RETRY).await.has(&["1 failed"]);
    pull.command(ALICE, "plumb unlock").await;
    pull.shows(&["[`prod-half` (revert)](", "awaiting approval"]).await;

    let other = day.add(ALICE, &["modules/shared"], "alarm").await;
    other.follow_until(APPROVE).await.has(&["to destroy", &format!("**may undo** {pull}")]);
    other.close().await;

    pull.push("prod/half/job.tf", &job("echo fixed")).await;
    pull.finish(2).await.has(&["Merged as", "1 applied"]).lacks(&["still deployed"]);
}

pub(super) async fn closing_after_the_apply(day: &Day<'_>) {
    day.write("dev/early/size.tf", &resource("size", "1")).await.finish(1).await;

    // The revert is an update in place, which the auto-apply rule covers.
    let code = resource("size", "2");
    let pull =
        day.open(ALICE, &[("dev/early/size.tf", Some(&code)), ("prod/late/size.tf", Some(&code))]).await;
    pull.follow_until(MERGE).await.has(&["applied (held)", "plans a revert, which needs approval"]);
    pull.close().await;
    pull.follow_until(DECIDE).await.has(&["still deployed", "`dev-early` (revert)"]);
    pull.follow_until("Reopen").await.has(&["1 reverted"]);
}

/// Changes the branch protection, so it must be the last story.
pub(super) async fn branch_protection(day: &Day<'_>) {
    day.repository.protect(json!({ "required_approvals": 2 })).await;
    let pull = day.add(ALICE, &["prod/strict"], "vault").await;
    day.repository.set_check(&pull.head().await, "optional/lint", StatusState::Failure).await;
    let blocked = pull.follow_until("cannot be applied yet").await;
    blocked.has(&["1 of the 2 approvals"]).lacks(&["optional/lint"]);

    day.repository.comment(ALICE, pull.number, blocked.offer("apply")).await;
    pull.shows(&["Reply to `alice`: This pull request cannot be applied", "| planned"]).await;

    pull.review(CAROL).await;
    pull.shows(&[APPLY]).await;
    pull.finish(1).await.has(&["Merged as", "1 applied", "`bob`, `carol`"]);
}
