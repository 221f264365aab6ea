//! Clients that send their API token to every URL, with an object store that rejects it as Amazon S3 does.

use std::time::Duration;

use axum::body::Body;
use http::{Request, StatusCode, header};
use md5::Digest as _;
use plumbline_core::platform::ports::STAGED_BYTES_MAX;
use plumbline_test_support::api::runs::uploads::archive;
use plumbline_test_support::plane::{Answer, TestPlane, read};
use plumbline_test_support::store::object_stores::{self, Store};
use plumbline_test_support::store::state_client::state;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::{Tfe, attributes, refusal};

/// The header that identifies a client.
type Client = (&'static str, &'static str);

const OLD_TERRAFORM: Client = ("terraform-version", "1.5.7");
const PYTFE: Client = ("user-agent", "pytfe/1.0");

async fn start() -> (WorkspaceFixture, Store) {
    let store = object_stores::s3::s3s_fs().await;
    let mut plane = TestPlane::start().await;
    plane.deps.blobs = store.blobs.clone();
    let world = WorkspaceFixture::on(plane).await;
    world.run_sql("UPDATE workspaces SET uploads = 'apply', state_writes = 'runs_and_people'").await;
    (world, store)
}

/// Sends a request with the token, to the API or to the object store.
async fn send(world: &WorkspaceFixture, client: Client, method: &str, url: &str, body: Vec<u8>) -> Answer {
    let url = url.strip_prefix(&*world.plane.deps.public_url).unwrap_or(url);
    if url.starts_with('/') {
        let request = Request::builder().method(method).uri(url).header(client.0, client.1);
        let request = request.header(header::AUTHORIZATION, format!("Bearer {}", world.token));
        return read(world.plane.send(request.body(Body::from(body)).unwrap()).await).await;
    }
    let request = reqwest::Client::builder().build().unwrap().request(method.parse().unwrap(), url);
    let response = request.bearer_auth(&world.token).body(body).send().await.unwrap();
    (response.status(), response.headers().clone(), response.text().await.unwrap().into())
}

/// Posts to a route of the workspace, and returns the resource.
async fn post(world: &WorkspaceFixture, client: Client, route: &str, fields: Value) -> Value {
    let path = format!("/api/v2/workspaces/ws-{}/{route}", world.workspace.replace('-', ""));
    let (status, _, mut document) =
        send(world, client, "POST", &path, attributes(fields).to_string().into()).await;
    assert!(status.is_success(), "{route}: {document}");
    document["data"].take()
}

async fn create_upload(world: &WorkspaceFixture, client: Client) -> (Value, String) {
    let version = post(world, client, "configuration-versions", json!({ "auto-queue-runs": false })).await;
    let url = version["attributes"]["upload-url"].as_str().unwrap().to_owned();
    (version, url)
}

async fn status_of(world: &WorkspaceFixture, resource: &Value) -> Value {
    let path = format!("/{}/{}", resource["type"].as_str().unwrap(), resource["id"].as_str().unwrap());
    Tfe::new(&world.plane, &world.token).get(&path).await["data"]["attributes"]["status"].take()
}

#[tokio::test]
async fn terraform_before_1_6_uploads_code_through_the_api() {
    let (world, _store) = start().await;
    let put = async |url: &str, body: Vec<u8>| send(&world, OLD_TERRAFORM, "PUT", url, body).await;
    let (version, url) = create_upload(&world, OLD_TERRAFORM).await;

    for attempt in ["first", "repeated"] {
        let (status, _, body) = put(&url, archive("main.tf")).await;
        assert_eq!(status, StatusCode::OK, "{attempt}: {body}");
    }

    assert_eq!(status_of(&world, &version).await, "uploaded");
    let (version, url) = create_upload(&world, ("terraform-version", "0.14.11")).await;
    let oversized = vec![0; usize::try_from(STAGED_BYTES_MAX).unwrap() + 1];
    assert_eq!(refusal(&put(&url, oversized).await), (413, "body-too-large"));
    let later_expiry = url.replace("/uploads/00", "/uploads/01");
    assert_eq!(refusal(&put(&later_expiry, archive("main.tf")).await), (404, "not-found"));
    assert_eq!(status_of(&world, &version).await, "pending");
    for client in [("terraform-version", "1.6.0"), ("terraform-version", "1.11.4"), PYTFE] {
        let presigned = create_upload(&world, client).await.1;
        assert_eq!(put(&presigned, Vec::new()).await.0, StatusCode::BAD_REQUEST, "{client:?}");
    }
}

#[tokio::test]
async fn pytfe_uploads_a_state_through_the_api_until_the_url_expires() {
    let (mut world, _store) = start().await;
    let tfstate = state(1, "l", "a");
    let announced = json!({ "serial": 1, "lineage": "l", "md5": hex::encode(md5::Md5::digest(&tfstate)) });
    post(&world, PYTFE, "actions/lock", json!({})).await;
    let version = post(&world, PYTFE, "state-versions", announced.clone()).await;

    for (name, body) in
        [("hosted-state-upload-url", tfstate.as_str()), ("hosted-json-state-upload-url", "{}")]
    {
        let url = version["attributes"][name].as_str().unwrap();
        assert_eq!(send(&world, PYTFE, "PUT", url, body.into()).await.0, StatusCode::OK, "{name}");
    }

    assert_eq!(status_of(&world, &version).await, "finalized");
    std::sync::Arc::make_mut(&mut world.plane.deps.limits).upload_url_age = Duration::ZERO;
    let version = post(&world, PYTFE, "state-versions", announced).await;
    let expired = version["attributes"]["hosted-state-upload-url"].as_str().unwrap();
    assert_eq!(refusal(&send(&world, PYTFE, "PUT", expired, tfstate.into()).await), (404, "not-found"));
}

#[tokio::test]
async fn pytfe_gets_a_plan_without_a_redirect() {
    let world = WorkspaceFixture::new().await;
    let path = format!("/api/v2/plans/plan-{}/json-output", world.planned().await.replace('-', ""));

    let (status, _, plan) = send(&world, PYTFE, "GET", &path, Vec::new()).await;

    assert_eq!(status, StatusCode::OK);
    assert!(plan["resource_changes"].is_array(), "{plan}");

    world.run_sql("UPDATE blobs SET key = key || '-missing'").await;
    assert_eq!(refusal(&send(&world, PYTFE, "GET", &path, Vec::new()).await), (500, "internal"));
}
