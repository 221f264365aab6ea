//! The runs that await approval in all of a user's business units, and those that wait for the user.

use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor};
use plumbline_test_support::world::{WorkspaceFixture, post};
use serde_json::{Value, json};

/// The token and email address of a new member.
async fn user(world: &WorkspaceFixture, role: Role) -> (String, Value) {
    let token = world.plane.user(role).await;
    let email = world.read_as(&token, "me").await["email"].clone();
    (token, email)
}

async fn create(world: &WorkspaceFixture, token: &str, path: &str, body: Value) -> Value {
    let (status, made) = post(&world.plane, token, &format!("/api/v1/{path}"), body).await;
    assert!(status.is_success(), "{path}: {made}");
    made
}

/// Plans an apply of a new workspace in the user's unit.
async fn plan_in(world: &WorkspaceFixture, token: &str, name: &str) {
    let repo_url = format!("https://git.example.com/{name}.git");
    let body = json!({ "name": name, "environment": "prod", "repo_url": repo_url });
    let workspace = create(world, token, "workspaces", body).await;
    create(world, token, "runs", json!({ "workspace_id": workspace["id"], "command": "apply" })).await;
    assert_eq!(FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
}

/// `unit/workspace` of each listed run.
async fn listed(world: &WorkspaceFixture, token: &str, query: &str) -> String {
    let page = world.read_as(token, &format!("approvals?{query}")).await;
    let place = |item: &Value| {
        let [unit, workspace] = [&item["business_unit_slug"], &item["run"]["workspace_name"]];
        format!("{}/{}", unit.as_str().unwrap(), workspace.as_str().unwrap())
    };
    Vec::from_iter(page["items"].as_array().unwrap().iter().map(place)).join(" ")
}

#[tokio::test]
async fn the_list_covers_the_active_units_of_the_user_with_the_role_in_each() {
    let world = WorkspaceFixture::new().await;
    world.planned().await;
    for slug in ["blue", "green"] {
        let admin = world.plane.member(world.plane.unit(slug).await, Role::Admin).await;
        plan_in(&world, &admin, "web").await;
    }
    world
        .run_sql(
            "INSERT INTO memberships (user_id, business_unit_id, role)
             SELECT w.created_by, u.id, 'viewer' FROM workspaces w, business_units u WHERE w.name = 'net' AND u.slug = 'blue'",
        )
        .await;
    let (member, superadmin) = (&world.token, &world.plane.admin_token().await);

    assert_eq!(listed(&world, member, "").await, "blue/web default/net");
    assert_eq!(listed(&world, member, "for_me=true").await, "default/net");
    assert_eq!(listed(&world, member, "business_unit=blue").await, "blue/web");
    assert_eq!(listed(&world, member, "business_unit=green").await, "");
    let first = world.read_as(member, "approvals?limit=1").await;
    assert_eq!(
        json!([first["total"], first["for_me"], first["items"][0]["is_for_me"]]),
        json!([2, 1, false])
    );
    let cursor = format!("cursor={}", first["next_cursor"].as_str().unwrap());
    assert_eq!(listed(&world, member, &cursor).await, "default/net");

    assert_eq!(listed(&world, superadmin, "for_me=true").await, "green/web blue/web default/net");
    world.run_sql("UPDATE business_units SET archived_at = now() WHERE slug = 'green'").await;
    assert_eq!(listed(&world, superadmin, "").await, "blue/web default/net");
}

#[tokio::test]
async fn a_run_waits_for_the_users_whose_approval_would_advance_it() {
    let world = WorkspaceFixture::new().await;
    let admin = &world.token;
    let author = world.read_as(admin, "me").await["email"].clone();
    let (dba, second_dba) = (user(&world, Role::Operator).await, user(&world, Role::Operator).await);
    let (sre, outsider) = (user(&world, Role::Viewer).await, user(&world, Role::Operator).await);
    let grant = json!({ "user": sre.1, "rights": ["approve"], "selector": { "names": ["net"] } });
    create(&world, admin, "grants", grant).await;
    for (team, members) in [("dba", json!([dba.1, second_dba.1, author])), ("sre", json!([sre.1]))] {
        create(&world, admin, "teams", json!({ "name": team, "members": members })).await;
        let rule = json!({ "name": team, "environment": "dev", "risk_min": "no_op", "teams": [team],
                           "approvers_min": 1, "not_author": true });
        create(&world, admin, "approval-rules", rule).await;
    }
    let run = world.planned().await;
    plan_in(&world, admin, "web").await;
    let (both, ruled, free) = ("default/web default/net", "default/net", "default/web");

    for (token, expected) in [(admin, free), (&dba.0, both), (&sre.0, ruled), (&outsider.0, free)] {
        assert_eq!(listed(&world, token, "for_me=true").await, expected);
    }
    create(&world, &dba.0, &format!("approvals/{run}/approve"), json!({})).await;
    for (token, expected) in [(&dba.0, free), (&second_dba.0, free), (&sre.0, ruled)] {
        assert_eq!(listed(&world, token, "for_me=true").await, expected);
    }
    // The vote no longer counts, so the team is asked again.
    let email = dba.1.as_str().unwrap();
    world.run_sql(&format!("UPDATE users SET disabled_at = now() WHERE email = '{email}'")).await;
    assert_eq!(listed(&world, &second_dba.0, "for_me=true").await, both);
}
