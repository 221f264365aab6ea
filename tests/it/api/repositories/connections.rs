//! Connecting and editing repositories. No worker runs: the hosts do not exist.

use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::store::state_client::insert_workspace;
use plumbline_test_support::world::{WorkspaceFixture, post};
use serde_json::{Value, json};

use crate::api::git_rows::connection;

/// The repository of the world's workspace.
const URL: &str = "https://git.example.com/infra.git";

fn token(name: &str, host: &str, prefix: &str) -> Value {
    json!({ "name": name, "kind": "token", "host": host, "path_prefix": prefix, "token": format!("planted-{name}") })
}

#[tokio::test]
async fn connecting_opts_in_the_workspaces_of_either_url_and_can_be_repeated() {
    let world = WorkspaceFixture::new().await;
    let unrelated = insert_workspace(&world.plane, world.plane.unit("default").await, "runs_only").await;
    let request = json!({ "url": "git@git.example.com:infra.git", "forge": "none" });

    let (status, first) = world.post("repositories", request.clone()).await;

    assert_eq!(status, StatusCode::CREATED, "{first}");
    assert_eq!((&first["workspace_ids"], &first["webhook_url"]), (&json!([world.workspace]), &json!(null)));
    let (_, git) = world.get(&format!("workspaces/{}/git", world.workspace)).await;
    assert_eq!((&git["repository_id"], &git["webhook_enabled"]), (&first["repository"]["id"], &json!(true)));
    assert_eq!(world.get(&format!("workspaces/{unrelated}/git")).await.1["webhook_enabled"], false);
    let (_, second) = world.post("repositories", request).await;
    assert_eq!(world.get("repositories").await.1["items"], json!([second["repository"]]));
    assert_eq!(world.live_tasks("repository_sync").await, 1);
}

#[tokio::test]
async fn connecting_again_names_the_workspaces_that_it_opts_in() {
    let world = WorkspaceFixture::new().await;
    let request = json!({ "url": URL, "forge": "none" });
    for _ in 0..2 {
        assert_eq!(world.post("repositories", request.clone()).await.1["warnings"], json!([]));
    }
    let git = format!("workspaces/{}/git", world.workspace);
    assert_eq!(edit(&world, &world.token, &git, json!({ "webhook_enabled": false })).await.0, 200);

    let (_, again) = world.post("repositories", request).await;

    assert!(
        again["warnings"].to_string().contains("connecting again enabled runs from Git for net,"),
        "{again}"
    );
}

#[tokio::test]
async fn an_invalid_connection_names_its_field_and_stores_nothing() {
    let world = WorkspaceFixture::new().await;
    let other = world.plane.unit("other-unit").await;
    let foreign_workspace = insert_workspace(&world.plane, other, "runs_only").await;
    let outsider = world.plane.member(other, Role::Admin).await;
    let path = "/api/v1/git-credentials";
    let (_, foreign) = post(&world.plane, &outsider, path, token("theirs", "git.example.com", "")).await;
    let (_, other_host) = world.post("git-credentials", token("other", "other.example.com", "")).await;
    let before = world.plane.every_row().await;

    for (field, value) in [
        ("url", json!("ftp://git.example.com/acme/infra.git")),
        ("forge", json!(null)),
        // The webhook integration has no secret.
        ("poll_only", json!(false)),
        ("workspace_ids", json!([foreign_workspace])),
        ("workspace_ids", json!([world.workspace])),
        ("api_credential_id", foreign["id"].clone()),
        ("api_credential_id", other_host["id"].clone()),
    ] {
        let mut request = connection("infra");
        request[field] = value;
        let (status, problem) = world.post("repositories", request).await;
        assert_eq!((status.as_u16(), &problem["field"]), (422, &json!(field)), "{problem}");
    }
    assert_eq!(world.plane.every_row().await, before);
}

#[tokio::test]
async fn an_edit_needs_the_current_etag() {
    let world = WorkspaceFixture::new().await;
    let admin = world.token.as_str();
    let (_, headers, _) = world.plane.call("POST", "/api/v1/repositories", admin, connection("infra")).await;
    let path = headers["location"].to_str().unwrap();
    let (_, headers, _) = world.plane.call("GET", path, admin, None).await;
    let seen = [("if-match", headers["etag"].to_str().unwrap())];
    let change = json!({ "allow_forks": true });

    assert_eq!(
        world.plane.call("PATCH", path, admin, change.clone()).await.0,
        StatusCode::PRECONDITION_REQUIRED
    );
    let (status, _, edited) = world.plane.call_with("PATCH", path, admin, change.clone(), &seen).await;
    assert_eq!(
        (status, &edited["allow_forks"], &edited["forge"]),
        (StatusCode::OK, &json!(true), &json!("forgejo"))
    );
    assert_eq!(
        world.plane.call_with("PATCH", path, admin, change, &seen).await.0,
        StatusCode::PRECONDITION_FAILED
    );
}

/// Returns the repository's path below `/api/v1`.
async fn connected(world: &WorkspaceFixture) -> String {
    let (_, result) = world.post("repositories", connection("infra")).await;
    format!("repositories/{}", result["repository"]["id"].as_str().unwrap())
}

async fn edit(world: &WorkspaceFixture, token: &str, path: &str, change: Value) -> (u16, Value) {
    let path = format!("/api/v1/{path}");
    let (status, _, body) = world.plane.call_with("PATCH", &path, token, change, &[("if-match", "*")]).await;
    (status.as_u16(), body)
}

#[tokio::test]
async fn an_opt_in_needs_an_admin_is_audited_and_queues_reports() {
    const OPEN: &str = "
        INSERT INTO pull_requests (id, business_unit_id, repository_id, number, status, needs_sync)
        SELECT id, business_unit_id, id, 1, 'open', false FROM repositories WHERE forge = 'forgejo'";
    for (field, off, on) in [
        ("atlantis_commands", json!(false), json!(true)),
        ("required_checks_only", json!(false), json!(true)),
        ("non_approving_bots", json!([]), json!(["renovate[bot]"])),
    ] {
        let world = WorkspaceFixture::new().await;
        let path = connected(&world).await;
        world.plane.db().conn().await.unwrap().execute(OPEN, &[]).await.unwrap();
        let operator = world.plane.member(world.plane.unit("default").await, Role::Operator).await;
        assert_eq!(edit(&world, &operator, &path, json!({ field: on })).await.0, 403);
        assert_eq!(edit(&world, &world.token, &path, json!({ field: off })).await.0, 200);
        assert_eq!(world.live_tasks("forge_report").await, 0, "{field} is off by default");

        assert_eq!(edit(&world, &world.token, &path, json!({ field: on })).await.1[field], on);

        assert_eq!(world.live_tasks("forge_report").await, 1, "{field}");
        let (_, audit) = world.get("audit?action=repository.update").await;
        assert_eq!(audit["items"][0]["details"]["repository"][field], on);
        for (change, expected) in [(json!({ "auto_merge": true }), &on), (json!({ field: off }), &off)] {
            assert_eq!(edit(&world, &world.token, &path, change).await.0, 200);
            assert_eq!(&world.get(&path).await.1[field], expected, "{field}");
        }
    }
}

#[tokio::test]
async fn an_invalid_opt_in_names_its_field_and_changes_nothing() {
    let world = WorkspaceFixture::new().await;
    let path = connected(&world).await;
    let before = world.get(&path).await;

    for (field, value) in [
        ("atlantis_commands", json!(true)),
        ("required_checks_only", json!(true)),
        ("non_approving_bots", json!(["two\nlines"])),
        ("non_approving_bots", json!(vec!["bot"; 21])),
    ] {
        let change = json!({ "forge": "none", field: value });
        let (status, problem) = edit(&world, &world.token, &path, change).await;
        assert_eq!((status, &problem["field"]), (422, &json!(field)), "{problem}");
    }
    assert_eq!(world.get(&path).await, before);
}

#[tokio::test]
async fn a_credential_that_is_reserved_for_the_api_is_not_in_a_bundle() {
    let world = WorkspaceFixture::new().await;
    world.post("git-credentials", token("clone", "git.example.com", "")).await;
    let (_, api) = world.post("git-credentials", token("api", "git.example.com", "infra.git")).await;
    let bundle = async || {
        world.trigger("plan").await;
        serde_json::to_string(&FakeExecutor::start(&world.plane).await.bundle).unwrap()
    };
    assert!(bundle().await.contains("planted-api"), "it is not reserved yet");

    let request =
        json!({ "url": URL, "forge": "forgejo", "poll_only": true, "api_credential_id": api["id"] });
    assert_eq!(world.post("repositories", request).await.0, StatusCode::CREATED);

    let sent = bundle().await;
    assert!(sent.contains("planted-clone") && !sent.contains("planted-api"));
}

#[tokio::test]
async fn the_default_apply_mode_reaches_new_and_switched_workspaces_but_no_plan_only_one() {
    let world = WorkspaceFixture::new().await;
    let (_, result) = world.post("repositories", json!({ "url": URL, "forge": "none" })).await;
    let path = format!("repositories/{}", result["repository"]["id"].as_str().unwrap());
    let old = format!("workspaces/{}/git", world.workspace);
    assert_eq!(edit(&world, &world.token, &path, json!({ "switch_workspaces": true })).await.0, 422);

    edit(&world, &world.token, &path, json!({ "default_apply_mode": "plan_only" })).await;
    let request =
        json!({ "name": "later", "environment": "dev", "repo_url": URL, "tf_working_dir": "later" });
    let (_, created) = world.post("workspaces", request).await;
    let new = format!("workspaces/{}/git", created["id"].as_str().unwrap());
    assert_eq!(world.get(&old).await.1["apply_mode"], "after_merge");
    assert_eq!(world.get(&new).await.1["apply_mode"], "plan_only");

    let change = json!({ "default_apply_mode": "before_merge", "switch_workspaces": true });
    assert_eq!(edit(&world, &world.token, &path, change).await.1["default_apply_mode"], "before_merge");
    assert_eq!(world.get(&old).await.1["apply_mode"], "before_merge");
    assert_eq!(world.get(&new).await.1["apply_mode"], "plan_only");
    let (_, audit) = world.get("audit?action=repository.update").await;
    assert_eq!(audit["items"][0]["details"]["switched_workspace_ids"], json!([world.workspace]));

    for (mode, status) in [("plan_only", 200), ("after_merge", 422)] {
        let change = json!({ "default_apply_mode": mode, "switch_workspaces": true });
        assert_eq!(edit(&world, &world.token, &path, change).await.0, status);
    }
}
