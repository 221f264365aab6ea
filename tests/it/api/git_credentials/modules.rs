//! A plan requests the credential of each module repository.

use http::Method;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor};
use plumbline_test_support::world::WorkspaceFixture;

use super::*;

async fn token(executor: &FakeExecutor<'_>, url: &str) -> Value {
    let (status, answer) = executor.call(Method::POST, "module-credential", json!({ "repo_url": url })).await;
    assert_eq!(status, StatusCode::OK, "{answer}");
    answer["credential"]["secret"]["token"].clone()
}

#[tokio::test]
async fn only_a_terraform_plan_gets_the_credential_that_covers_a_module_and_its_use_is_recorded() {
    const COVERED: &str = "https://modules.example.com/team/network.git";
    let world = WorkspaceFixture::new().await;
    for name in ["team", "platform"] {
        let mut credential = token_for("modules.example.com", &format!("for-{name}"));
        credential["name"] = json!(name);
        credential["path_prefix"] = json!(name);
        world.plane.store_credential(&world.token, credential).await;
    }
    let other = world.plane.unit("other").await;
    let admin = world.plane.member(other, Role::Admin).await;
    world.plane.store_credential(&admin, token_for("elsewhere.example.com", "not-ours")).await;
    let run = world.trigger("apply").await;
    let executor = FakeExecutor::start(&world.plane).await;

    assert_eq!(token(&executor, COVERED).await, "for-team");
    assert_eq!(token(&executor, "https://modules.example.com/platform/dns").await, "for-platform");

    for url in [
        "https://modules.example.com/third/network.git",
        "https://elsewhere.example.com/team/network.git",
        "http://modules.example.com/team/network.git",
        "ssh://git@modules.example.com/team/network.git",
        "",
    ] {
        assert_eq!(token(&executor, url).await, Value::Null, "{url}");
    }
    let conn = world.plane.db().conn().await.unwrap();
    conn.execute("UPDATE workspaces SET kind = 'helm'", &[]).await.unwrap();
    assert_eq!(token(&executor, COVERED).await, Value::Null, "a chart has no modules");
    conn.execute("UPDATE workspaces SET kind = 'terraform'", &[]).await.unwrap();
    assert_eq!(executor.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
    assert_eq!(world.post(&format!("approvals/{run}/approve"), json!({})).await.0, StatusCode::OK);
    let applying = FakeExecutor::start(&world.plane).await;
    assert_eq!(token(&applying, COVERED).await, Value::Null, "an apply downloads no modules");
    let uses = world.audit_actions(&run).await;
    assert_eq!(uses.iter().filter(|action| *action == "git_credential.use").count(), 2, "{uses:?}");
}
