//! Comment commands, and the account links that they need.

use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_test_support::forges::{BOB, Host as _};
use serde_json::json;

use super::harness::{Flow, HOST, assert_says};

impl Flow {
    /// Starts linking the owner of a token to an account, and returns the comment that completes the link.
    async fn request_link(&self, token: &str, login: &str) -> String {
        let (status, link) =
            self.call(token, "POST", "forge-identities", json!({ "host": HOST, "login": login })).await;
        assert_eq!(status, StatusCode::CREATED, "{link}");
        format!("plumb link {}", link["code"].as_str().unwrap())
    }
}

#[tokio::test]
async fn only_a_linked_operator_approves_and_only_the_plans_that_they_saw() {
    let flow = Flow::github().await;
    flow.link("erin", Role::Viewer).await;
    let number = flow.open("vpc", "net/vpc.tf").await;
    flow.settle().await;
    assert_says(flow.command(BOB, number, "approve").await, "not linked");
    assert_says(flow.command("erin", number, "approve").await, "Reply to `erin`");

    let user = flow.plane.user(Role::Operator).await;
    let exposed = flow.request_link(&user, BOB).await;
    assert_says(flow.say("dave", number, &exposed).await, "not issued for your account");
    assert_says(flow.say(BOB, number, &exposed).await, "has expired");
    let link = flow.request_link(&user, BOB).await;
    assert_says(flow.say(BOB, number, &link).await, "Your account is linked");
    let linked = flow.audited("forge_identity.link").await;
    assert_eq!((linked.len(), &linked[0]["details"]["login"]), (1, &json!(BOB)));

    // The first comment is seen before the new head has a plan, and the second one after.
    let stale = format!("plumb approve {}", flow.code(number).await);
    flow.push("vpc", "net/vpc.tf", 2).await;
    assert_says(flow.say(BOB, number, &stale).await, "no plan to approve");
    assert_says(flow.say(BOB, number, &stale).await, "does not name the current plans");

    let approve = format!("plumb approve {}", flow.code(number).await);
    let remark = flow.forge.comment(BOB, number, "Looks good").await;
    flow.forge.next_second().await;
    flow.forge.edit_comment(remark, &approve).await;
    flow.poll().await;
    assert_says(flow.comment(number).await.body, "Edited comments are ignored");
    assert!(flow.audited("run.vote").await.is_empty());

    assert_says(flow.say(BOB, number, &approve).await, "| `bob` |");
    let votes = flow.audited("run.vote").await;
    assert_eq!((votes.len(), &votes[0]["user_id"]), (1, &linked[0]["user_id"]));
    assert_eq!(votes[0]["run_id"], flow.latest("net").await["id"]);
    assert!(flow.applied().is_empty());
}

#[tokio::test]
async fn a_command_is_executed_once_and_only_for_the_workspace_that_it_names() {
    let flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    flow.push("both", "db/users.tf", 1).await;
    let number = flow.open("both", "net/vpc.tf").await;
    flow.receive().await;

    assert_says(flow.say(BOB, number, "plumb cancel -w db").await, "1 cancelled, 1 planned");
    assert_says(flow.say("dave", number, "plumb help").await, "plumb unlock");
    assert_says(flow.say(BOB, number, "plumb plan -target=all").await, "Unexpected argument");

    let command = flow.forge.comment(BOB, number, "plumb plan -w db").await;
    let repeated = flow.outbox();
    for _ in 0..2 {
        flow.deliver(&repeated).await;
        flow.drain().await;
    }
    flow.poll().await;
    assert_eq!(flow.history("db").await, ["pull_request plan cancelled", "pull_request plan planned"]);
    assert_eq!(flow.history("net").await, ["pull_request plan planned"]);
    assert_eq!(flow.forge.reactions(command).await.len(), 1);
}
