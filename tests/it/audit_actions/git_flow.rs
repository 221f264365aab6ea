//! The actions of the Git flow and the changelog.

use plumbline_core::platform::audit::Action;
use plumbline_test_sources::shipped_sources;
use plumbline_test_support::forges::{ALICE, Host as _};
use plumbline_test_support::plane::TestPlane;
use serde_json::json;

use super::{Story, ok, row};
use crate::api::connected::Connected;
use crate::api::git_rows::hold;

pub(super) async fn git_flow() -> TestPlane {
    let connected = Connected::start().await;
    let (plane, admin) = (&connected.world.plane, connected.world.token.as_str());
    let repository = format!("repositories/{}", connected.repository);
    ok(plane, admin, "PATCH", &repository, json!({ "allow_forks": true })).await;

    let link =
        ok(plane, admin, "POST", "forge-identities", json!({ "host": "127.0.0.1", "login": ALICE })).await;
    let number = connected.open("bucket", "").await;
    connected.forge.comment(ALICE, number, &format!("plumb link {}", link["code"].as_str().unwrap())).await;
    connected.sync(number).await;
    let identity = format!("forge-identities/{}", link["identity"]["id"].as_str().unwrap());
    ok(plane, admin, "DELETE", &identity, None).await;

    let entry = ok(plane, admin, "POST", "changelog", json!({ "title": "Moved the network" })).await;
    ok(plane, admin, "DELETE", &format!("changelog/{}", entry["id"].as_str().unwrap()), None).await;
    ok(plane, admin, "POST", "changelog/sync", json!({ "repository_id": connected.repository })).await;

    connected.world.trigger("apply").await;
    let waiting = connected.world.trigger("apply").await;
    hold(plane, &waiting).await;
    ok(plane, admin, "POST", &format!("runs/{waiting}/release"), None).await;
    connected.world.plane
}

#[test]
fn the_git_flow_tests_name_every_action_that_is_left_to_them() {
    let sources = shipped_sources("tests/it/git_flow");
    for action in Action::ALL.iter().filter(|action| row(**action).0 == Story::AppliedPullRequest) {
        let name = action.as_str();
        assert!(
            sources.iter().any(|(_, code)| code.contains(name)),
            "no test in tests/it/git_flow asserts {name}"
        );
    }
}
