//! The `read_state` grant at the state backend and the state routes, for users and their API keys.

use easy_ext::ext;
use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::store::state_client::{Backend, insert_workspace, lock_info, state};
use serde_json::{Value, json};

const ALL_RIGHTS: [&str; 5] = ["plan", "apply", "approve", "edit_variables", "read_state"];

#[ext(StateGrantsExt)]
impl Backend {
    /// The status of each way to read the state, which has a version.
    async fn reads_as(&self, token: &str) -> Vec<u16> {
        let version = format!("state-versions/{}", self.versions().await[0]["id"].as_str().unwrap());
        let mut statuses = vec![self.send_as(token, "GET", &self.path(), "").await.0.as_u16()];
        for path in [
            format!("{version}/download"),
            format!("{version}/diff"),
            format!("{version}/outputs?sensitive=true"),
            format!("workspaces/{}/outputs?sensitive=true", self.workspace),
        ] {
            statuses.push(self.call_as(token, "GET", &path, Value::Null).await.0.as_u16());
        }
        statuses
    }
}

async fn with_state() -> Backend {
    let backend = Backend::start().await;
    assert_eq!(backend.write(None, &state(1, "one", "secret")).await.0, StatusCode::OK);
    backend
}

#[tokio::test]
async fn only_read_state_inside_its_selector_reads_a_state_and_only_until_it_is_revoked() {
    let backend = with_state().await;
    let viewer = backend.plane.user(Role::Viewer).await;
    backend.grant_to(&viewer, &ALL_RIGHTS[..4], json!({ "names": ["*"] })).await;
    backend.grant_to(&viewer, &["read_state"], json!({ "environments": ["prod"] })).await;
    assert_eq!(backend.reads_as(&viewer).await, [403; 5]);

    let grant = backend.grant_to(&viewer, &["read_state"], json!({ "environments": ["dev"] })).await;
    assert_eq!(backend.reads_as(&viewer).await, [200; 5]);
    assert_eq!(backend.audited().await.iter().filter(|action| *action == "state.read").count(), 5);

    backend.revoke_grant(&grant).await;
    assert_eq!(backend.reads_as(&viewer).await, [403; 5]);
}

#[tokio::test]
async fn no_grant_writes_locks_or_unlocks_a_state() {
    let backend = with_state().await;
    let viewer = backend.plane.user(Role::Viewer).await;
    backend.grant_to(&viewer, &ALL_RIGHTS, json!({ "names": ["*"] })).await;
    assert_eq!(backend.lock("held").await.0, StatusCode::OK);

    for (method, below, body) in [
        ("POST", "?ID=held", state(2, "one", "mine")),
        ("LOCK", "", lock_info("mine")),
        ("UNLOCK", "", lock_info("held")),
        ("UNLOCK", "", String::new()),
    ] {
        let (status, ..) = backend.send_as(&viewer, method, &(backend.path() + below), body).await;
        assert_eq!(status, StatusCode::FORBIDDEN, "{method} {below}");
    }
    assert_eq!((backend.versions().await.len(), backend.quarantined().await.len()), (1, 0));
}

#[tokio::test]
async fn a_key_has_its_owners_current_grants_within_its_capability_and_workspaces() {
    let backend = with_state().await;
    let other = insert_workspace(&backend.plane, backend.unit, "runs_only").await;
    let owner = backend.plane.user(Role::Admin).await;
    let mint = async |new: Value| {
        let (status, key) = backend.call_as(&owner, "POST", "api-keys", new).await;
        assert_eq!(status, StatusCode::CREATED, "{key}");
        key["token"].as_str().unwrap().to_owned()
    };
    let whole = mint(json!({ "name": "whole", "capability": "apply" })).await;
    let plans = mint(json!({ "name": "plans", "capability": "plan" })).await;
    let elsewhere =
        mint(json!({ "name": "elsewhere", "capability": "apply", "workspace_ids": [other] })).await;
    const DEMOTE: &str =
        "UPDATE memberships SET role = 'viewer' WHERE user_id IN (SELECT user_id FROM api_keys)";
    backend.plane.db().conn().await.unwrap().execute(DEMOTE, &[]).await.unwrap();
    assert_eq!(backend.reads_as(&whole).await, [403; 5]);

    let grant = backend.grant_to(&owner, &["read_state"], json!({ "names": ["*"] })).await;
    assert_eq!(backend.reads_as(&whole).await, [200; 5]);
    assert_eq!(backend.reads_as(&plans).await, [403; 5]);
    // Whether the workspace is hidden or refused depends on the order of a route's checks.
    assert!(backend.reads_as(&elsewhere).await.iter().all(|status| [403, 404].contains(status)));

    backend.revoke_grant(&grant).await;
    assert_eq!(backend.reads_as(&whole).await, [403; 5]);
}
