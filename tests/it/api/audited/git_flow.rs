//! Successful requests for the routes of the Git flow and the changelog.

use serde_json::json;

use super::super::git_rows::{connection, hold, link};
use super::requests::Request;
use super::stage::{AuditFixture, Unit, text};

/// `None` for a route of another feature.
pub(super) async fn request(stage: &AuditFixture, unit: &Unit, method: &str, path: &str) -> Option<Request> {
    let connect = async || {
        text(&stage.made(unit, "POST", "repositories", connection("infra")).await["repository"]["id"])
    };
    let entry = json!({ "title": "Moved the network" });
    let (id, body) = match path {
        "repositories" => (String::new(), Some(connection("infra"))),
        "repositories/{id}" => (connect().await, Some(json!({ "allow_forks": true }))),
        "repositories/{id}/sync" => (connect().await, None),
        "repositories/{id}/rules" => {
            (connect().await, Some(json!({ "set": [{ "pattern": "x", "ignore": true }] })))
        }
        "changelog" => (String::new(), Some(entry)),
        "changelog/sync" => (String::new(), Some(json!({ "repository_id": connect().await }))),
        "changelog/{id}" => (stage.id(unit, "changelog", entry).await, None),
        "forge-identities" => (String::new(), Some(link())),
        "forge-identities/{id}" => {
            (text(&stage.made(unit, "POST", "forge-identities", link()).await["identity"]["id"]), None)
        }
        "workspaces/{id}/git" => {
            (stage.workspace(unit).await.to_string(), Some(json!({ "apply_mode": "plan_only" })))
        }
        "runs/{id}/release" => {
            let new = json!({ "workspace_id": stage.workspace(unit).await, "command": "apply" });
            stage.id(unit, "runs", new.clone()).await;
            let waiting = stage.id(unit, "runs", new).await;
            hold(stage.plane(), &waiting).await;
            (waiting, None)
        }
        _ => return None,
    };
    Some(Request { body, ..Request::of(&stage.admin, unit, method, &path.replace("{id}", &id)) })
}
