//! The same credentials let the plan of a chart into the repositories that it comes from.

use http::Method;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor};
use plumbline_test_support::world::WorkspaceFixture;

use super::*;

async fn logins(executor: &FakeExecutor<'_>, repositories: &[&str]) -> Value {
    let body = json!({ "repositories": repositories });
    let (status, answer) = executor.call(Method::POST, "chart-logins", body).await;
    assert_eq!(status, StatusCode::OK, "{answer}");
    answer["logins"].clone()
}

#[tokio::test]
async fn the_plan_of_a_chart_gets_the_logins_for_its_repositories_and_nobody_else_does() {
    let world = WorkspaceFixture::new().await;
    for (name, prefix, token) in [("all", "", "for-all"), ("team", "charts/team", "for-team")] {
        let mut credential = token_for("charts.example.com", token);
        credential["name"] = json!(name);
        credential["path_prefix"] = json!(prefix);
        world.plane.store_credential(&world.token, credential).await;
    }
    let other = world.plane.unit("other").await;
    let stranger = world.plane.member(other, Role::Admin).await;
    world.plane.store_credential(&stranger, token_for("elsewhere.example.com", "not-ours")).await;
    let asked = [
        "https://charts.example.com/charts/team/stable",
        "oci://charts.example.com/web",
        "https://elsewhere.example.com",
        "http://charts.example.com",
        "file://../sub",
        "",
    ];
    let run = world.trigger("apply").await;
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(logins(&executor, &asked).await, json!([]), "terraform fetches no charts");
    let conn = world.plane.db().conn().await.unwrap();
    conn.execute("UPDATE workspaces SET kind = 'helm'", &[]).await.unwrap();

    let got = logins(&executor, &asked).await;

    let name = &got[0]["username"];
    assert_eq!(
        got,
        json!([{ "repository": asked[0], "username": name, "password": "for-team" },
               { "repository": asked[1], "username": name, "password": "for-all" }])
    );
    let uses = world.audit_actions(&run).await;
    assert_eq!(uses.iter().filter(|action| *action == "git_credential.use").count(), 2, "{uses:?}");

    conn.execute("UPDATE workspaces SET kind = 'terraform'", &[]).await.unwrap();
    assert_eq!(executor.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
    assert_eq!(world.post(&format!("approvals/{run}/approve"), json!({})).await.0, StatusCode::OK);
    let applying = FakeExecutor::start(&world.plane).await;
    conn.execute("UPDATE workspaces SET kind = 'helm'", &[]).await.unwrap();
    assert_eq!(logins(&applying, &asked).await, json!([]), "what is applied was packed before");
}
