//! The credentials that the executors of an agent pool get.

use http::{Method, StatusCode};
use plumbline_core::targets::git_credentials::GitSecret;
use plumbline_test_support::api::pools::{assign_pool, redeem, update_pool};
use plumbline_test_support::fake_agent::FakeAgent;
use plumbline_test_support::fake_github::{FakeGithub, LOGIN, Mood};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::GitCredentialsExt as _;
use super::apps::app;
use super::{plane, token_for};

const HOST: &str = "git.example.com";

fn url(prefix: &str) -> String {
    format!("https://{HOST}/{prefix}/network")
}

#[tokio::test]
async fn a_pool_gets_only_its_repositorys_credential_and_those_that_it_lists() {
    let world = WorkspaceFixture::new().await;
    for name in ["infra", "listed", "production"] {
        let mut credential = token_for(HOST, &format!("for-{name}"));
        credential["name"] = json!(name);
        credential["path_prefix"] = json!(name);
        world.plane.store_credential(&world.token, credential).await;
    }
    let pool = assign_pool(&world).await;
    for (name, status) in [("\0", StatusCode::UNPROCESSABLE_ENTITY), ("listed", StatusCode::OK)] {
        assert_eq!(update_pool(&world, &pool, json!({ "git_credentials": [name] })).await.0, status);
    }
    world.trigger("plan").await;

    let executor = FakeAgent::register(&world.plane, &pool["token"], 1).await.start().await;

    let bundled =
        Vec::from_iter(executor.bundle.source.credentials.iter().map(|one| one.path_prefix.as_str()));
    assert_eq!(bundled, ["listed", "infra"]);
    for (name, expected) in [
        ("infra", "for-infra"),
        ("listed", "for-listed"),
        ("production", "plumb pool update dc --git-credentials 'listed,production'"),
    ] {
        for (kind, route, body) in [
            ("terraform", "module-credential", json!({ "repo_url": url(name) })),
            ("helm", "chart-logins", json!({ "repositories": [url(name)] })),
        ] {
            world.run_sql(&format!("UPDATE workspaces SET kind = '{kind}'")).await;
            let response = executor.call(Method::POST, route, body).await.1.to_string();
            assert!(response.contains(expected) && !response.contains("for-production"), "{response}");
        }
    }
}

/// A pool with a queued run, whose repository selects an App.
async fn queue_with_app(github: &FakeGithub) -> (WorkspaceFixture, Value, String) {
    let world = WorkspaceFixture::on(plane().await).await;
    world.plane.store_credential(&world.token, app(HOST, &github.url, &github.private_key())).await;
    let pool = assign_pool(&world).await;
    let run = world.trigger("plan").await;
    (world, pool, run)
}

#[tokio::test]
async fn a_pool_gets_an_apps_token_and_never_its_key() {
    let github = FakeGithub::start().await;
    let (world, pool, _) = queue_with_app(&github).await;

    let executor = FakeAgent::register(&world.plane, &pool["token"], 1).await.start().await;

    let GitSecret::Token { username, token } = &executor.bundle.source.credentials[0].secret else {
        panic!("the bundle has no token")
    };
    assert_eq!(format!("{username}:{token}"), LOGIN);
    let (_, module) =
        executor.call(Method::POST, "module-credential", json!({ "repo_url": url("team") })).await;
    assert_eq!(module["credential"]["secret"]["token"], json!(token));
}

#[tokio::test]
async fn a_pools_run_fails_with_the_cause_if_the_forge_gives_no_token() {
    let github = FakeGithub::start().await;
    *github.mood.lock().unwrap() = Mood::Babbles;
    let (world, pool, run) = queue_with_app(&github).await;

    assert!(redeem(&world.plane, &pool).await.0.is_client_error());

    let run = world.run(&run).await;
    assert!(
        run["status"] == "failed" && run["error"].to_string().contains("cannot create a Git token"),
        "{run}"
    );
}
