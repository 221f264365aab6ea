//! Locks and state versions.

use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use http::StatusCode;
use md5::Digest as _;
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::formats::protocol::RunPhase;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_core::state_backend::tfstates::{LockInfo, service};
use plumbline_runtime::Function;
use plumbline_test_support::plane::{Answer, TestPlane};
use plumbline_test_support::store::object_stores::{self, Store};
use plumbline_test_support::store::state_client::{Backend, insert_workspace, lock_info, state};
use serde_json::{Value, json};

use super::{Tfe, attributes, refusal};

/// A workspace whose object store takes presigned requests.
async fn start() -> (Backend, Store) {
    let store = object_stores::s3::s3s_fs().await;
    let mut plane = TestPlane::start().await;
    plane.deps.blobs = store.blobs.clone();
    (Backend::on(plane).await, store)
}

/// Terraform with an `apply` key.
struct Client<'a> {
    tfe: Tfe<'a>,
    workspace: WorkspaceId,
}

impl<'a> Client<'a> {
    async fn new(backend: &'a Backend) -> Self {
        let tfe = Tfe::with_key(&backend.plane, &backend.token, "apply", &[]).await;
        Self { tfe, workspace: backend.workspace }
    }

    async fn call(&self, method: &str, below: &str, body: Value) -> Answer {
        self.tfe.call(method, &format!("/workspaces/ws-{}/{below}", self.workspace.0.simple()), body).await
    }

    async fn act(&self, action: &str) -> Answer {
        self.call("POST", &format!("actions/{action}"), attributes(json!({ "reason": "testing" }))).await
    }

    async fn current(&self) -> Answer {
        self.call("GET", "current-state-version", Value::Null).await
    }

    /// Creates a pending version for this content.
    async fn announce(&self, serial: i64, body: &str) -> Value {
        let announced = json!({ "serial": serial, "lineage": "l", "md5": md5_of(body), "force": true });
        let (status, _, mut document) = self.call("POST", "state-versions", attributes(announced)).await;
        assert_eq!(status, StatusCode::CREATED, "{document}");
        document["data"].take()
    }

    /// Announces and uploads a state.
    async fn upload(&self, serial: i64, body: &str) -> Value {
        let pending = self.announce(serial, body).await;
        put(&pending, "hosted-state-upload-url", body).await;
        put(&pending, "hosted-json-state-upload-url", "{}").await;
        pending
    }

    async fn finalize(&self, pending: &Value) -> Answer {
        let path = format!("/state-versions/{}", pending["id"].as_str().unwrap());
        self.tfe.call("GET", &path, Value::Null).await
    }

    async fn write(&self, serial: i64, body: &str) -> Answer {
        self.finalize(&self.upload(serial, body).await).await
    }

    async fn download(&self, version: &Value) -> Answer {
        let url = version["data"]["attributes"]["hosted-state-download-url"].as_str().unwrap();
        self.tfe.call("GET", url.split_once("/api/v2").unwrap().1, Value::Null).await
    }
}

fn md5_of(body: &str) -> String {
    hex::encode(md5::Md5::digest(body))
}

async fn put(pending: &Value, url: &str, body: &str) {
    let request = reqwest::Client::new().put(pending["attributes"][url].as_str().unwrap());
    let answer =
        request.header("content-type", "application/octet-stream").body(body.to_owned()).send().await;
    assert!(answer.unwrap().status().is_success());
}

async fn is_staged(backend: &Backend, pending: &Value) -> bool {
    let id: uuid::Uuid = pending["id"].as_str().unwrap().trim_start_matches("sv-").parse().unwrap();
    let mut found = false;
    for extension in ["tfstate", "json"] {
        let key = format!("staging/tfstates/{}/{id}.{extension}", backend.unit);
        found |= backend.plane.deps.blobs.head(&key).await.unwrap().is_some();
    }
    found
}

#[tokio::test]
async fn a_lock_belongs_to_one_key_and_excludes_every_other_writer() {
    let backend = Backend::start().await;
    let (first, second) = (Client::new(&backend).await, Client::new(&backend).await);
    assert_eq!(refusal(&first.act("unlock").await), (409, "state-not-locked"));
    assert_eq!(first.act("lock").await.2["data"]["attributes"]["locked"], true);

    assert_eq!(refusal(&first.act("lock").await), (409, "state-locked"), "two processes can share a key");
    assert_eq!(refusal(&second.act("lock").await), (409, "state-locked"));
    assert_eq!(backend.lock("http").await.0, StatusCode::LOCKED);
    assert_eq!(second.act("unlock").await.2["errors"][0]["title"], "The workspace is locked by User");
    assert_eq!(second.act("force-unlock").await.0, StatusCode::FORBIDDEN);

    assert_eq!(first.act("force-unlock").await.2["data"]["attributes"]["locked"], false, "its own lock");
    assert_eq!(second.act("lock").await.0, StatusCode::OK);
    let admin = Client { tfe: Tfe::new(&backend.plane, &backend.token), workspace: backend.workspace };
    assert_eq!(admin.act("force-unlock").await.0, StatusCode::OK);
    assert_eq!(backend.audited().await, ["state.lock", "state.unlock", "state.lock", "state.force_unlock"]);

    let (run, info) = (backend.executor(RunPhase::Apply).await, lock_info("run"));
    let info = LockInfo::parse(info.as_bytes()).unwrap();
    service::locks::lock(&backend.plane.deps, &run, backend.workspace, &info).await.unwrap();
    assert_eq!(admin.act("unlock").await.2["errors"][0]["title"], "The workspace is locked by Run");
    assert_eq!(refusal(&admin.act("force-unlock").await), (423, "holder-may-live"));
}

#[tokio::test]
async fn state_versions_are_listed_in_numbered_pages() {
    let (backend, _store) = start().await;
    let client = Client::new(&backend).await;
    let (_, _, workspace) = client.act("lock").await;
    let name = workspace["data"]["attributes"]["name"].as_str().unwrap();
    for serial in 1..=3 {
        assert_eq!(client.write(serial, &state(serial, "l", "x")).await.0, StatusCode::OK);
    }
    let list = format!("/state-versions?filter[organization][name]=default&filter[workspace][name]={name}");

    for (number, serials) in [(1, json!([3, 2])), (2, json!([1])), (3, json!([]))] {
        let page = client.tfe.get(&format!("{list}&page[size]=2&page[number]={number}")).await;
        let listed = page["data"].as_array().unwrap().iter().map(|one| one["attributes"]["serial"].clone());
        assert_eq!(Value::from_iter(listed), serials);
        assert_eq!(page["meta"]["pagination"]["total-count"], 3);
    }
}

#[tokio::test]
async fn a_state_of_20_mb_is_written_and_read_without_passing_through_a_function() {
    let (backend, _store) = start().await;
    let client = Client::new(&backend).await;
    assert_eq!(client.current().await.0, StatusCode::NOT_FOUND);
    let body = state(1, "l", &"x".repeat(10 << 20));
    client.act("lock").await;

    let pending = client.upload(1, &body).await;
    let (status, _, version) = client.finalize(&pending).await;

    assert_eq!(status, StatusCode::OK, "{version}");
    assert_eq!(version["data"]["attributes"]["status"], "finalized");
    assert!(!is_staged(&backend, &pending).await);
    put(&pending, "hosted-state-upload-url", "replaced too late").await;
    assert_eq!(client.finalize(&pending).await.2, version);
    assert_eq!(client.act("unlock").await.0, StatusCode::OK);
    assert_eq!(client.current().await.2, version);
    let (status, headers, _) = client.download(&version).await;
    assert_eq!(status, StatusCode::TEMPORARY_REDIRECT);
    let answer = reqwest::get(headers["location"].to_str().unwrap()).await.unwrap();
    assert_eq!(md5_of(&answer.text().await.unwrap()), md5_of(&body));
}

#[tokio::test]
async fn a_missing_corrupted_or_older_state_changes_nothing() {
    let (backend, _store) = start().await;
    let (client, other) = (Client::new(&backend).await, Client::new(&backend).await);
    client.act("lock").await;
    assert_eq!(client.write(5, &state(5, "l", "a")).await.0, StatusCode::OK);
    let body = state(6, "l", "b");

    let pending = client.announce(6, &body).await;
    assert_eq!(refusal(&client.finalize(&pending).await), (409, "upload-unresolved"));
    put(&pending, "hosted-state-upload-url", &body[..body.len() - 9]).await;
    assert_eq!(other.finalize(&pending).await.0, StatusCode::NOT_FOUND);
    assert_eq!(refusal(&client.finalize(&pending).await), (422, "invalid-field"));
    assert!(!is_staged(&backend, &pending).await);
    assert_eq!(refusal(&client.write(4, &state(4, "l", "c")).await), (409, "state-refused"));
    for wrong in [json!({ "serial": 6, "lineage": "l" }), json!({ "serial": 6, "lineage": "l", "md5": "x" })]
    {
        let answer = client.call("POST", "state-versions", attributes(wrong)).await;
        assert_eq!(refusal(&answer), (422, "invalid-field"));
    }

    assert_eq!((backend.versions().await.len(), backend.quarantined().await.len()), (1, 0));
    assert_eq!(client.act("unlock").await.0, StatusCode::OK);
}

#[tokio::test]
async fn a_write_without_the_lock_that_it_began_with_is_quarantined() {
    let (backend, _store) = start().await;
    let (client, other) = (Client::new(&backend).await, Client::new(&backend).await);
    client.act("lock").await;
    assert_eq!(refusal(&other.write(1, &state(1, "l", "a")).await), (409, "state-quarantined"));

    let pending = client.upload(1, &state(1, "l", "b")).await;
    assert_eq!(backend.send_as(&backend.token, "UNLOCK", &backend.path(), "").await.0, StatusCode::OK);
    assert_eq!(client.act("lock").await.0, StatusCode::OK);

    assert_eq!(refusal(&client.finalize(&pending).await), (409, "state-quarantined"));
    assert_eq!((backend.versions().await.len(), backend.quarantined().await.len()), (0, 2));
}

#[tokio::test]
async fn an_upload_that_its_client_never_finalizes_is_committed_by_the_unlock_or_the_sweep() {
    let (backend, _store) = start().await;
    let client = Client::new(&backend).await;
    client.act("lock").await;
    client.upload(1, &state(1, "l", "a")).await;
    assert_eq!(client.act("unlock").await.0, StatusCode::OK);
    assert_eq!(backend.versions().await.len(), 1);

    client.act("lock").await;
    client.upload(2, &state(2, "l", "b")).await;
    let abandoned = client.announce(3, "never sent").await;
    put(&abandoned, "hosted-json-state-upload-url", "{}").await;
    let reconciler = backend.plane.as_function(Function::Reconciler);
    let sweep = async |seconds: u64| {
        backend.plane.advance(Duration::from_secs(seconds)).await;
        service::sweep_uploads(&reconciler).await.unwrap()
    };
    assert_eq!((sweep(61).await, sweep(61).await), (1, 1), "verified, then committed");
    assert_eq!(backend.versions().await[0]["serial"], 2);

    assert_eq!(sweep(25 * 3600).await, 3, "the rows are deleted");
    plumbline_core::targets::objects::sweep(&reconciler).await.unwrap();
    assert!(!is_staged(&backend, &abandoned).await);
}

#[tokio::test]
async fn an_older_client_sends_the_state_inline() {
    let backend = Backend::start().await;
    let client = Client::new(&backend).await;
    let write = async |body: &str, md5: &str| {
        let inline = json!({ "serial": 1, "md5": md5, "state": STANDARD.encode(body) });
        client.call("POST", "state-versions", attributes(inline)).await
    };
    let body = state(1, "l", "a");
    assert_eq!(refusal(&write(&body, &md5_of(&body)).await), (409, "state-quarantined"));
    client.act("lock").await;
    assert_eq!(refusal(&write(&body, &md5_of("other")).await), (422, "invalid-field"));

    let (status, _, version) = write(&body, &md5_of(&body)).await;

    assert_eq!(status, StatusCode::CREATED, "{version}");
    assert_eq!(write(&body, &md5_of(&body)).await.2, version, "a repeated request");
    assert_eq!(client.download(&version).await.2, serde_json::from_str::<Value>(&body).unwrap());
    let viewer = Tfe::new(&backend.plane, &backend.plane.user(Role::Viewer).await);
    let viewer = Client { tfe: viewer, workspace: backend.workspace };
    assert_eq!(viewer.download(&version).await.0, StatusCode::FORBIDDEN);
    let large = state(2, "l", &"x".repeat(1 << 20));
    assert_eq!(write(&large, &md5_of(&large)).await.0, StatusCode::CREATED);
}

#[tokio::test]
async fn an_oversized_inline_state_is_refused_with_the_version_that_can_write_it() {
    let mut plane = TestPlane::start().await;
    std::sync::Arc::make_mut(&mut plane.deps.limits).inline_state_bytes_max = 1000;
    let backend = Backend::on(plane).await;
    let client = Client::new(&backend).await;
    for (bytes, slug) in [(1000, "state-too-large"), (4000, "body-too-large")] {
        let body = state(1, "l", &"x".repeat(bytes));
        let inline = json!({ "md5": md5_of(&body), "state": STANDARD.encode(&body) });

        let answer = client.call("POST", "state-versions", attributes(inline)).await;

        assert_eq!(refusal(&answer), (413, slug));
        assert!(answer.2.to_string().contains("Terraform 1.6 or newer"), "{}", answer.2);
    }
}

#[tokio::test]
async fn an_admin_can_write_only_the_first_state_of_a_workspace_that_init_created() {
    let (backend, _store) = start().await;
    let tfe = Tfe::with_key(&backend.plane, &backend.token, "admin", &[]).await;
    let new = attributes(json!({ "name": "web" }));
    let created = tfe.ok("POST", "/organizations/default/workspaces", new).await;
    let id = created["data"]["id"].as_str().unwrap().trim_start_matches("ws-");
    let admin = Client { tfe, workspace: WorkspaceId(id.parse().unwrap()) };
    let mut operator = Client::new(&backend).await;
    operator.workspace = admin.workspace;
    assert_eq!(refusal(&operator.act("lock").await), (403, "forbidden"));

    assert_eq!(admin.act("lock").await.0, StatusCode::OK);
    assert_eq!(admin.write(1, &state(1, "l", "a")).await.0, StatusCode::OK);
    assert_eq!(admin.act("unlock").await.0, StatusCode::OK);

    assert_eq!(admin.current().await.2["data"]["attributes"]["serial"], 1);
    assert_eq!(refusal(&admin.act("lock").await), (403, "forbidden"));
}

#[tokio::test]
async fn a_state_that_only_runs_write_or_that_is_kept_elsewhere_is_refused_with_the_remedy() {
    let backend = Backend::start().await;
    let mut client = Client::new(&backend).await;
    client.workspace = insert_workspace(&backend.plane, backend.unit, "runs_only").await;
    let announced = attributes(json!({ "serial": 1, "lineage": "l", "md5": md5_of("") }));
    for answer in [client.act("lock").await, client.call("POST", "state-versions", announced.clone()).await] {
        assert_eq!(refusal(&answer), (403, "forbidden"));
        let command = "plumb workspace update net --state-writes runs_and_people";
        assert!(answer.2.to_string().contains(command), "{}", answer.2);
    }

    let keep = "UPDATE workspaces SET state_mode = 'external' WHERE id = $1";
    backend.plane.db().conn().await.unwrap().execute(keep, &[&client.workspace]).await.unwrap();
    for answer in [
        client.act("lock").await,
        client.act("force-unlock").await,
        client.current().await,
        client.call("GET", "current-state-version-outputs", Value::Null).await,
        client.call("POST", "state-versions", announced).await,
    ] {
        assert_eq!(refusal(&answer), (403, "state-external"));
    }
}

#[tokio::test]
async fn a_refused_forced_push_names_the_remedy_and_releases_only_its_own_lock() {
    let backend = Backend::start().await;
    let (client, other) = (Client::new(&backend).await, Client::new(&backend).await);
    backend.write(None, &state(5, "l", "current")).await;
    let push = async |client: &Client<'_>, serial: i64, lineage: &str| {
        // Serial 3 is announced with the checksum of the head.
        let body = if serial == 3 { state(5, "l", "current") } else { state(serial, lineage, "backup") };
        let forced = json!({
            "serial": serial, "lineage": lineage, "md5": md5_of(&body), "state": STANDARD.encode(&body),
        });
        let request = http::Request::post(format!(
            "/api/v2/workspaces/ws-{}/state-versions",
            client.workspace.0.simple()
        ))
        .header("authorization", format!("Bearer {}", client.tfe.token))
        .header("terraform-version", "1.5.7");
        let request = request.body(axum::body::Body::from(attributes(forced).to_string())).unwrap();
        plumbline_test_support::plane::read(backend.plane.send(request).await).await
    };
    client.act("lock").await;
    assert_eq!(refusal(&push(&other, 5, "l").await), (409, "state-quarantined"));
    assert_eq!(refusal(&other.act("lock").await), (409, "state-locked"));

    for (serial, lineage) in [(5, "l"), (4, "l"), (3, "l"), (6, "other")] {
        let refused = push(&client, serial, lineage).await.2;
        assert!(refused.to_string().contains("plumb state rollback"), "{refused}");
        assert_eq!(client.act("lock").await.0, StatusCode::OK);
    }
    for attempt in ["first", "repeated"] {
        assert_eq!(push(&client, 6, "l").await.0, StatusCode::CREATED, "{attempt}");
    }
    assert_eq!((backend.versions().await.len(), backend.quarantined().await.len()), (2, 1));
}
