//! Links between users and forge accounts.

use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_test_support::forges::{ALICE, BOB, Host as _};
use plumbline_test_support::world::{WorkspaceFixture, post};
use serde_json::json;

use super::connected::Connected;
use super::git_rows::link;

const PATH: &str = "/api/v1/forge-identities";

#[tokio::test]
async fn a_code_is_shown_once_and_neither_stored_nor_cached() {
    let world = WorkspaceFixture::new().await;
    let headers = [("idempotency-key", "k")];
    let request = async || world.plane.call_with("POST", PATH, world.token.as_str(), link(), &headers).await;

    let (first, second) = (request().await, request().await);

    assert_eq!(first.0, StatusCode::CREATED, "{}", first.2);
    assert_eq!(first.1["cache-control"], "no-store");
    assert_ne!(first.2["code"], second.2["code"]);
    let (_, list) = world.get("forge-identities").await;
    assert_eq!(list["items"], json!([second.2["identity"]]), "the second request replaces the first");
    let stored = format!("{list} {:?}", world.plane.every_row().await);
    for response in [first.2, second.2] {
        assert!(!stored.contains(response["code"].as_str().unwrap()));
    }
}

#[tokio::test]
async fn users_see_and_remove_their_own_links_and_admins_see_all() {
    let world = WorkspaceFixture::new().await;
    let viewer = world.plane.user(Role::Viewer).await;
    let (_, own) = post(&world.plane, &viewer, PATH, link()).await;
    let (_, other) = world.post("forge-identities", link()).await;

    let (_, _, list) = world.plane.call("GET", PATH, viewer.as_str(), None).await;
    assert_eq!(list["items"], json!([own["identity"]]));
    assert_eq!(world.get("forge-identities").await.1["items"], json!([other["identity"], own["identity"]]));
    for (made, expected) in [(other, StatusCode::NOT_FOUND), (own, StatusCode::NO_CONTENT)] {
        let path = format!("{PATH}/{}", made["identity"]["id"].as_str().unwrap());
        assert_eq!(world.plane.call("DELETE", &path, viewer.as_str(), None).await.0, expected);
    }
}

#[tokio::test]
async fn an_invalid_host_or_login_is_named() {
    let world = WorkspaceFixture::new().await;
    for (field, value) in
        [("host", ""), ("host", "https://github.com"), ("host", "github.com/ada"), ("login", "@")]
    {
        let mut new = link();
        new[field] = json!(value);
        let (status, problem) = world.post("forge-identities", new).await;
        assert_eq!((status.as_u16(), &problem["field"]), (422, &json!(field)), "{value}: {problem}");
    }
}

#[tokio::test]
async fn only_the_named_account_confirms_a_link() {
    let connected = Connected::start().await;
    let world = &connected.world;
    let number = connected.open("bucket", "").await;

    for (author, is_confirmed) in [(BOB, false), (ALICE, true)] {
        let (_, made) = world.post("forge-identities", json!({ "host": "127.0.0.1", "login": ALICE })).await;
        let command = format!("plumb link {}", made["code"].as_str().unwrap());
        connected.forge.comment(author, number, &command).await;
        connected.sync(number).await;
        let (_, list) = world.get("forge-identities").await;
        assert_eq!(list["items"][0]["is_confirmed"], is_confirmed, "{author}");
    }
}
