//! Who stays an author of the copies of a run, and so cannot approve them under a `not_author` rule.

use plumbline_test_support::plane::slug;

use super::*;

/// Posts as a user, and plans the run that this starts.
async fn planned_by(world: &WorkspaceFixture, token: &str, path: &str, body: Value) -> String {
    let (status, answer) = post(&world.plane, token, &format!("/api/v1/{path}"), body).await;
    assert_eq!(status, StatusCode::CREATED, "{path}: {answer}");
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
    executor.bundle.run_id.to_string()
}

/// Whether the rule excludes the user from approving the run, which is cancelled afterwards.
async fn is_author(world: &WorkspaceFixture, token: &str, run: &str) -> bool {
    let (status, answer) =
        post(&world.plane, token, &format!("/api/v1/approvals/{run}/approve"), json!({})).await;
    assert!(status == StatusCode::OK || slug(&answer) == "approval-not-counted", "{answer}");
    assert!(world.post(&format!("runs/{run}/cancel"), json!({})).await.0.is_success());
    status != StatusCode::OK
}

/// A workspace under a `not_author` rule, and an operator's token.
async fn guarded() -> (WorkspaceFixture, String) {
    let world = WorkspaceFixture::new().await;
    let rule = json!({ "name": "four eyes", "risk_min": "no_op", "not_author": true });
    assert_eq!(world.post("approval-rules", rule).await.0, StatusCode::CREATED);
    let operator = world.plane.user(Role::Operator).await;
    (world, operator)
}

#[tokio::test]
async fn a_user_who_chose_the_branch_variables_or_options_is_an_author_of_every_copy() {
    let (world, ann) = guarded().await;
    for (mut new, has_chosen) in [
        (json!({ "branch": "mine" }), true),
        (json!({ "variables": [{ "key": "size", "value": "2", "is_secret": false }] }), true),
        (json!({ "options": { "targets": ["terraform_data.a"] } }), true),
        (json!({ "branch": "main" }), false),
    ] {
        (new["workspace_id"], new["command"]) = (json!(world.workspace), json!("plan"));
        let mut run = planned_by(&world, &ann, "runs", new.clone()).await;
        for action in ["promote", "repeat", "repeat"] {
            run = planned_by(&world, &world.token, &format!("runs/{run}/{action}"), json!({})).await;
            assert_eq!(is_author(&world, &ann, &run).await, has_chosen, "{action} of {new}");
        }
    }
}

#[tokio::test]
async fn a_user_who_chose_the_commit_is_an_author_of_its_repeat_and_its_promotion() {
    let (world, ann) = guarded().await;
    let first = world.planned().await;
    assert!(is_author(&world, &world.token, &first).await);
    let same_commit = json!({ "at_same_commit": true });
    let chosen = planned_by(&world, &ann, &format!("runs/{first}/repeat"), same_commit.clone()).await;
    assert!(is_author(&world, &ann, &chosen).await);

    let copy = planned_by(&world, &world.token, &format!("runs/{chosen}/repeat"), same_commit).await;
    let approve = format!("/api/v1/approvals/{copy}/approve");
    assert_eq!(slug(&post(&world.plane, &ann, &approve, json!({})).await.1), "approval-not-counted");
    let reviewer = world.plane.user(Role::Operator).await;
    assert_eq!(post(&world.plane, &reviewer, &approve, json!({})).await.1["status"], "applying");
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
    assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);

    let promote = format!("environments/{}/promote", world.workspace);
    let promoted = planned_by(&world, &world.token, &promote, json!({ "region": "eu-west-1" })).await;
    assert!(is_author(&world, &ann, &promoted).await);
}
