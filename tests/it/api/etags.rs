//! Conditional requests on the routes that clients poll.

use http::{StatusCode, header};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::json;

use super::shell::routes;
use super::tenants::{Foreign, path_with};

#[tokio::test]
async fn polled_routes_answer_304_to_their_own_tag_but_only_after_authentication() {
    let unit = Foreign::start().await;
    let token = unit.plane().admin_token().await;
    let routes = routes();
    for polled in ["runs/{id}", "runs/{id}/steps", "tasks/{id}", "instances/{id}"] {
        let pattern = format!("/api/v1/{polled}");
        let route = routes.iter().find(|route| route.method == "GET" && route.pattern == pattern).unwrap();
        let path = path_with(route, unit.id_for(route), &unit.ids);
        let (status, headers, body) = unit.plane().call("GET", &path, token.as_str(), None).await;
        assert_eq!(status, StatusCode::OK, "{polled}: {body}");
        let cached = [("if-none-match", headers[header::ETAG].to_str().unwrap())];

        let (status, again, _) = unit.plane().call_with("GET", &path, token.as_str(), None, &cached).await;
        assert_eq!(
            (status, &again[header::ETAG]),
            (StatusCode::NOT_MODIFIED, &headers[header::ETAG]),
            "{polled}"
        );
        assert_eq!(
            unit.plane().call_with("GET", &path, None, None, &cached).await.0,
            StatusCode::UNAUTHORIZED
        );
    }
}

#[tokio::test]
async fn a_changed_run_gets_a_new_tag() {
    let world = WorkspaceFixture::new().await;
    let run = world.trigger("plan").await;
    let path = format!("/api/v1/runs/{run}");
    let (_, before, _) = world.plane.call("GET", &path, world.token.as_str(), None).await;
    world.post(&format!("runs/{run}/cancel"), json!({})).await;

    let cached = [("if-none-match", before[header::ETAG].to_str().unwrap())];
    let (status, after, body) =
        world.plane.call_with("GET", &path, world.token.as_str(), None, &cached).await;

    assert_eq!((status, &body["status"]), (StatusCode::OK, &json!("cancelled")));
    assert_ne!(after[header::ETAG], before[header::ETAG]);
}

#[tokio::test]
async fn a_workspace_keeps_its_version_tag_and_is_not_cached() {
    let world = WorkspaceFixture::new().await;
    let path = format!("/api/v1/workspaces/{}", world.workspace);
    let (_, headers, _) = world.plane.call("GET", &path, world.token.as_str(), None).await;
    assert_eq!(headers[header::ETAG], "\"v1\"");
    assert_eq!(headers[header::CACHE_CONTROL], "no-store");
}
