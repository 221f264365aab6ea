//! Applying an open pull request, which then holds its workspace.

use plumbline_core::platform::access::Role;
use plumbline_core::targets::forges::StatusState::{Failure, Pending, Success};
use plumbline_test_support::forges::{BOB, Host as _, Verdict};
use serde_json::{Value, json};

use super::harness::{Flow, assert_says};

impl Flow {
    /// Opens and applies a pull request that adds `NAME/new.tf`. Bob must be linked.
    pub(super) async fn apply_before_merge(&self, name: &str) -> i64 {
        self.configure(name, json!({ "apply_mode": "before_merge" })).await;
        let number = self.open(name, &format!("{name}/new.tf")).await;
        self.forge.review(BOB, number, Verdict::Approve).await;
        self.settle().await;
        assert_says(self.command(BOB, number, "apply").await, "applied (held)");
        number
    }

    pub(super) async fn holder(&self, name: &str) -> Value {
        self.get(&format!("{}/git", self.workspace(name))).await["held_by_pull_request_id"].clone()
    }
}

#[tokio::test]
async fn a_reviewed_pull_request_is_applied_and_holds_its_workspace_until_the_merge() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    let number = flow.open("vpc", "net/vpc.tf").await;
    let head = flow.forge.tip("vpc").await;
    flow.settle().await;
    assert_says(flow.command(BOB, number, "apply").await, "Nothing here is applied before merging");

    flow.configure("net", json!({ "apply_mode": "before_merge" })).await;
    assert_says(flow.command(BOB, number, "apply").await, "no approval of its current head");
    flow.forge.review(BOB, number, Verdict::Approve).await;
    flow.forge.set_check(&head, "lint", Failure).await;
    assert_says(flow.command(BOB, number, "apply").await, "checks that have not passed: lint");
    assert_eq!((flow.runs("net").await.len(), flow.status(&head, "apply").await), (1, Some(Pending)));

    flow.forge.set_check(&head, "lint", Success).await;
    flow.command(BOB, number, "apply").await;
    assert_eq!(flow.status(&head, "apply").await, Some(Success));
    assert_eq!(flow.holder("net").await, flow.list("pull-requests").await[0]["id"]);
    let (run, pull_request) = (flow.latest("net").await, flow.list("pull-requests").await.remove(0));
    for field in ["id", "number", "title", "url"] {
        assert_eq!(run["pull_request"][field], pull_request[field], "{field}: {run}");
    }

    let own = flow.trigger("net", "apply").await;
    flow.trigger("net", "plan").await;
    flow.settle().await;
    assert_eq!(
        flow.history("net").await[1..],
        ["pull_request apply applied", "user apply pending", "user plan planned"]
    );
    assert_says(&flow.get(&own).await["waiting"], "pull request");

    flow.merge(number).await;
    assert_eq!(flow.holder("net").await, Value::Null);
    assert_eq!(flow.get(&own).await["status"], "awaiting_approval");
    flow.ok("POST", &format!("{own}/cancel"), json!({})).await;
    flow.settle().await;
    assert_eq!(flow.last("net").await, "push apply no_changes");
    assert_eq!(flow.applied(), ["net/vpc.tf=1"]);
}

#[tokio::test]
async fn closing_or_unlocking_releases_the_workspace_and_offers_the_revert() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    let (closed, unlocked) = (flow.apply_before_merge("net").await, flow.apply_before_merge("db").await);

    flow.forge.close(closed).await;
    flow.say(BOB, unlocked, "plumb unlock").await;

    let entries = flow.audited("pull_request.unlock").await;
    assert_eq!(entries.len(), 2);
    for (name, is_by_user) in [("net", false), ("db", true)] {
        assert_eq!(flow.holder(name).await, Value::Null, "{name}");
        assert_eq!(flow.last(name).await, "push apply awaiting_approval", "{name}");
        let entry = entries.iter().find(|entry| entry["workspace_id"] == flow.workspaces[name]).unwrap();
        assert_eq!(entry["resource_type"], "pull_request");
        assert_eq!(entry["user_id"].is_string(), is_by_user, "{entry}");
    }
    flow.approve("net").await;
    flow.settle().await;
    assert_eq!(flow.applied(), ["net/new.tf=1", "db/new.tf=1", "net/new.tf="]);
}

#[tokio::test]
async fn the_approval_of_an_apply_run_is_not_offered_while_the_forge_objects() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    flow.configure("net", json!({ "apply_mode": "before_merge" })).await;
    flow.add_rule("net", json!({ "approvers_min": 2 })).await;
    let number = flow.open("vpc", "net/vpc.tf").await;
    flow.forge.review(BOB, number, Verdict::Approve).await;
    flow.settle().await;
    assert_says(flow.command(BOB, number, "apply").await, "**Next:** Review `net`");

    flow.forge.review(BOB, number, Verdict::RequestChanges).await;
    flow.settle().await;
    assert_says(flow.comment(number).await.body, "**Next:** This pull request cannot be applied yet");
}
