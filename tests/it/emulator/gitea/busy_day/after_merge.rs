//! Failures and approvals in workspaces that apply after the merge.

use http::Method;
use plumbline_test_support::forges::{ALICE, BOB};
use serde_json::Value;

use super::pull::{APPROVE, DECIDE, MERGE, RETRY};
use super::{BOT, Day, UNLINKED, job};

pub(super) async fn failure_and_revert(day: &Day<'_>) {
    failure_and_repair(day, "revert", None).await;
}

pub(super) async fn failure_and_fix(day: &Day<'_>) {
    failure_and_repair(day, "fix", Some(&job("echo fixed"))).await;
}

pub(super) async fn failure_and_retry(day: &Day<'_>) {
    let pull = day.write("prod/retry/job.tf", &job(&format!("test -e {}", day.quota.display()))).await;
    pull.follow_until(RETRY).await.lacks(&["plumb run repeat"]);
    let mention = pull.wait("a mention of the author", async || pull.find("@alice").await).await;
    mention
        .has(&["**failed**", "changed `terraform_data.first` before it failed", RETRY])
        .lacks(&["**Next:**"]);

    std::fs::write(&day.quota, "").unwrap();
    // The second plan replaces the tainted resource, so it needs its own approval.
    pull.finish(2).await.has(&["1 applied", "[failed]("]);
}

pub(super) async fn three_in_one_workspace(day: &Day<'_>) {
    let mut pulls = Vec::new();
    for name in ["one", "two", "three"] {
        pulls.push(day.add(ALICE, &["prod/queue"], name).await);
    }
    for pull in &pulls {
        pull.follow_until(MERGE).await;
    }
    pulls[0].finish(1).await;
    for (earlier, pull) in pulls.iter().zip(&pulls[1..]) {
        pull.shows(&["**same resource changes**", "after the apply of", &earlier.to_string(), APPROVE]).await;
        pull.finish(2).await.has(&["1 applied (1 to add)"]);
    }
}

pub(super) async fn rejected_change(day: &Day<'_>) {
    let rejected = day.add(UNLINKED, &["prod/reject"], "unwanted").await;
    rejected.follow_until(APPROVE).await;
    // An unlinked author could be one of the approvers, so one approval is too few.
    rejected.review(BOB).await;
    rejected.merge().await;
    rejected.command(BOB, rejected.follow_until(DECIDE).await.offer("reject")).await;
    rejected.shows(&["1 rejected"]).await;

    let pull = day.add(ALICE, &["prod/reject"], "wanted").await;
    let note = format!("**also contains** the **rejected** change of {rejected}");
    pull.follow_until(APPROVE).await.has(&[&note, "terraform_data.unwanted"]);
    pull.follow_until(MERGE).await.has(&["`bob`, `carol`"]);
    pull.finish(2).await.has(&["1 applied"]);
}

pub(super) async fn rebase_over_a_bot(day: &Day<'_>) {
    let pull = day.add(ALICE, &["prod/rebase"], "cache").await;
    let approved = pull.follow_until(MERGE).await;
    day.add(BOT, &["prod/bot"], "upgrade").await.finish(1).await.has(&["1 applied"]);

    let (old, path) = (pull.head().await, format!("/pulls/{}/update?style=rebase", pull.number));
    day.repository.send(ALICE, Method::POST, &path, Value::Null).await;
    let head = pull.wait("the rebase", async || Some(pull.head().await).filter(|head| *head != old)).await;
    let rebased = pull.shows(&[&head[..7], "| planned", MERGE]).await;
    rebased.has(&["`bob`"]).lacks(&["Approvals dropped", approved.link("prod-rebase")]);

    // No step asks for this plan. It keeps the approval too.
    pull.command(ALICE, "atlantis plan").await;
    pull.follow_until(MERGE).await.lacks(&["Approvals dropped", rebased.link("prod-rebase")]);
    pull.finish(1).await.has(&["1 applied"]);
}

async fn failure_and_repair(day: &Day<'_>, name: &str, repaired: Option<&str>) {
    let path = format!("prod/{name}/job.tf");
    let broken = day.write(&path, &job("exit 1")).await;
    let failed = broken.follow_until(RETRY).await;

    let repair = day.open(ALICE, &[(path.as_str(), repaired)]).await;
    repair.finish(1).await.has(&["1 applied"]);

    broken.shows(&[&format!("again by {repair}")]).await;
    let last = broken.finish(1).await;
    last.has(&["1 failed", "2 to add", "`bob`", "provisioner error", failed.link(&format!("prod-{name}"))]);
    last.lacks(&["to destroy", "echo fixed"]);
    broken.status_tells_of_failure(&repair).await;
}
