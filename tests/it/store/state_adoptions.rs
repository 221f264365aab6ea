//! Adoptions over HTTP: who may adopt, and which state an adoption may replace.

use std::io::Write as _;

use easy_ext::ext;
use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::plane::slug;
use plumbline_test_support::store::state_adoptions::adoption;
use plumbline_test_support::store::state_client::{Backend, insert_workspace, state};
use serde_json::{Value, json};

const S3: Option<&str> = Some("s3 (bucket=states, key=app.tfstate)");
const EMPTY: &str = r#"{"version":4,"serial":1,"lineage":"empty","outputs":{},"resources":[]}"#;

#[ext(StateAdoptionsExt)]
impl Backend {
    async fn effect(&self, source: Option<&str>, body: &str) -> Value {
        let (status, answer) = self.adopt(source, body).await;
        assert_eq!(status, StatusCode::OK, "{answer}");
        answer["effect"].clone()
    }

    async fn refusal(&self, source: Option<&str>, body: &str) -> String {
        let before = self.versions().await;
        let (status, problem) = self.adopt(source, body).await;
        assert_eq!((status, slug(&problem)), (StatusCode::CONFLICT, "adoption-refused"), "{problem}");
        assert_eq!(self.versions().await, before);
        problem["detail"].as_str().unwrap().to_owned()
    }
}

#[tokio::test]
async fn only_an_admin_adopts_also_where_only_runs_write_and_it_is_audited() {
    let mut backend = Backend::start().await;
    backend.workspace = insert_workspace(&backend.plane, backend.unit, "runs_only").await;
    let body = state(7, "l", &"x".repeat(6 << 20));
    let adoption = adoption(S3, &body);
    let commit = backend.begin_adoption(&adoption, &body).await.unwrap();

    let operator = backend.plane.user(Role::Operator).await;
    for path in [&format!("{}/adoptions", backend.path()), &commit] {
        let (status, ..) = backend.plane.call("POST", path, operator.as_str(), adoption.clone()).await;
        assert_eq!(status, StatusCode::FORBIDDEN, "{path}");
    }
    let as_upload = commit.replace("/adoptions/", "/uploads/");
    assert_eq!(backend.post(&as_upload, &json!({})).await.0, StatusCode::FORBIDDEN);
    for effect in ["stored", "unchanged"] {
        assert_eq!(backend.post(&commit, &adoption).await.1["effect"], effect);
    }

    let versions = backend.versions().await;
    assert_eq!((versions.len(), &versions[0]["size_bytes"]), (1, &json!(body.len())));
    assert_eq!(backend.audited().await, ["state.adopt"]);
    let log = backend.api("GET", "audit?action=state.adopt").await.1;
    assert_eq!(log["items"][0]["details"]["source"].as_str(), S3);
}

#[tokio::test]
async fn an_adoption_follows_the_old_state_until_the_state_changes_here() {
    let backend = Backend::start().await;
    assert_eq!(backend.effect(S3, &state(3, "l", "a")).await, "stored");
    assert_eq!(backend.effect(S3, &state(3, "l", "a")).await, "unchanged");
    assert_eq!(backend.effect(S3, &state(5, "l", "b")).await, "updated");
    assert!(backend.refusal(S3, &state(4, "l", "a")).await.contains("serial 5 was adopted"));
    assert!(backend.refusal(S3, &state(9, "other", "a")).await.contains("accept-next-lineage"));
    assert!(backend.refusal(None, EMPTY).await.contains("cannot start empty"));

    backend.write(None, &state(6, "l", "here")).await;

    assert_eq!(backend.effect(S3, &state(5, "l", "b")).await, "superseded");
    for serial in [6, 7] {
        assert!(backend.refusal(S3, &state(serial, "l", "there")).await.contains("changed both"));
    }
    backend.api("POST", &format!("workspaces/{}/accept-next-lineage", backend.workspace)).await;
    assert_eq!(backend.effect(S3, &state(1, "other", "a")).await, "stored");
}

#[tokio::test]
async fn an_adoption_replaces_an_empty_state_only_if_it_never_held_a_resource() {
    let mut backend = Backend::start().await;
    assert_eq!(backend.adopt(None, &state(1, "l", "a")).await.0, StatusCode::UNPROCESSABLE_ENTITY);
    assert_eq!(backend.effect(None, EMPTY).await, "stored");
    assert_eq!(backend.effect(None, &EMPTY.replace("empty", "again")).await, "unchanged");
    assert_eq!(backend.effect(S3, &state(1, "l", "a")).await, "stored");

    backend.workspace = insert_workspace(&backend.plane, backend.unit, "runs_and_people").await;
    assert!(backend.refusal(S3, &state(1, "l", "a")).await.contains("workspace net already has this state"));
    backend.write(None, &state(0, "empty", "a")).await;
    backend.write(None, EMPTY).await;
    assert!(backend.refusal(S3, &state(1, "m", "a")).await.contains("a different lineage"));
}

#[tokio::test]
async fn a_state_has_one_workspace_whatever_its_source_unless_only_the_lineage_is_shared() {
    let mut backend = Backend::start().await;
    assert_eq!(backend.effect(Some("an uploaded file"), &state(1, "l", "a")).await, "stored");

    backend.workspace = insert_workspace(&backend.plane, backend.unit, "runs_only").await;
    assert!(backend.refusal(S3, &state(2, "l", "b")).await.contains("workspace net already has this state"));
    let sibling = state(1, "l", "a").replace(r#""id":"x""#, r#""id":"y""#);
    assert_eq!(backend.effect(Some("an uploaded file"), &sibling).await, "stored");
}

#[tokio::test]
async fn of_two_concurrent_adoptions_of_one_state_one_is_refused() {
    let mut backend = Backend::start().await;
    let body = state(1, "l", "a");
    let adoption = adoption(S3, &body);
    let first = backend.begin_adoption(&adoption, &body).await.unwrap();
    backend.workspace = insert_workspace(&backend.plane, backend.unit, "runs_only").await;
    let second = backend.begin_adoption(&adoption, &body).await.unwrap();

    let (first, second) = tokio::join!(backend.post(&first, &adoption), backend.post(&second, &adoption));

    let mut statuses = [first.0, second.0];
    statuses.sort_unstable();
    assert_eq!(statuses, [StatusCode::OK, StatusCode::CONFLICT], "{first:?} {second:?}");
}

#[tokio::test]
async fn a_file_replaces_a_wrong_state_on_request_and_frees_its_lineage() {
    let mut backend = Backend::start().await;
    backend.effect(S3, &state(5, "wrong", "a")).await;
    let path = format!("{}/adoptions/file?source=a+file", backend.path());

    for (query, lineage, status) in [
        ("", "right", StatusCode::CONFLICT),
        ("&replace=true", "wrong", StatusCode::UNPROCESSABLE_ENTITY),
        ("&replace=true", "right", StatusCode::OK),
    ] {
        let (path, file) = (format!("{path}{query}"), state(5, lineage, "a").into_bytes());
        let (seen, _, answer) = backend.send_as(backend.token.as_str(), "POST", &path, file).await;
        assert_eq!(seen, status, "{answer:?}");
    }

    backend.workspace = insert_workspace(&backend.plane, backend.unit, "runs_only").await;
    assert_eq!(backend.effect(S3, &state(5, "wrong", "a")).await, "stored");
}

#[tokio::test]
async fn no_rollback_or_promotion_gives_a_workspace_the_state_of_another() {
    let mut backend = Backend::start().await;
    let (first, body) = (backend.workspace, state(9, "l", "a"));
    let allow = format!("workspaces/{first}/accept-next-lineage");
    backend.write(None, &body).await;
    let old = backend.versions().await[0]["id"].as_str().unwrap().to_owned();
    backend.api("POST", &allow).await;
    backend.write(None, &state(1, "m", "a")).await;
    backend.workspace = insert_workspace(&backend.plane, backend.unit, "runs_and_people").await;
    assert_eq!(backend.write(None, &body).await.0, StatusCode::OK);
    backend.workspace = first;
    backend.api("POST", &allow).await;
    backend.write(Some("lost"), &body).await;
    let quarantined = backend.quarantined().await[0]["id"].as_str().unwrap().to_owned();

    let responses = [
        backend.api("POST", &format!("state-versions/{old}/rollback")).await,
        backend.api("POST", &format!("quarantined-states/{quarantined}/promote")).await,
    ];

    for (status, problem) in responses {
        assert_eq!((status, slug(&problem)), (StatusCode::CONFLICT, "state-refused"), "{problem}");
        assert!(problem["detail"].as_str().unwrap().contains("workspace net already has"), "{problem}");
    }
    assert_eq!(backend.versions().await[0]["lineage"], "m");
    assert_eq!(backend.quarantined().await[0]["resolution"], Value::Null);
}

#[tokio::test]
async fn a_state_that_was_pushed_by_hand_counts_as_adopted() {
    let backend = Backend::start().await;
    for serial in [3, 9] {
        backend.write(None, &state(serial, "l", "here")).await;
    }
    assert_eq!(backend.effect(S3, &state(3, "l", "here")).await, "superseded");
    assert!(backend.refusal(S3, &state(4, "l", "there")).await.contains("changed both"));
}

#[tokio::test]
async fn what_happens_during_the_upload_is_not_overwritten() {
    let backend = Backend::start().await;
    let body = state(9, "l", "old");
    let adoption = adoption(S3, &body);

    let commit = backend.begin_adoption(&adoption, &body).await.unwrap();
    backend.lock("held").await;
    assert_eq!(backend.post(&commit, &adoption).await.0, StatusCode::LOCKED);
    backend.unlock("held").await;
    let commit = backend.begin_adoption(&adoption, &body).await.unwrap();
    backend.write(None, &state(1, "new", "here")).await;
    assert_eq!(slug(&backend.post(&commit, &adoption).await.1), "adoption-refused");

    assert_eq!(backend.versions().await[0]["lineage"], "new");
    let conn = backend.plane.db().conn().await.unwrap();
    let pending = conn.query("SELECT 1 FROM state_uploads WHERE status = 'pending'", &[]).await.unwrap();
    assert!(pending.is_empty(), "nothing is left for the sweep to quarantine");
}

#[tokio::test]
async fn an_admin_adopts_a_compressed_file_in_one_request() {
    let backend = Backend::start().await;
    let gzip = |bytes: &[u8]| {
        let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        encoder.write_all(bytes).unwrap();
        encoder.finish().unwrap()
    };
    let body = state(7, "l", &"x".repeat(3 << 20));
    let (file, path) = (gzip(body.as_bytes()), format!("{}/adoptions/file", backend.path()));
    let with_source = format!("{path}?source=a+file");
    let (admin, operator) = (backend.token.as_str(), backend.plane.user(Role::Operator).await);

    for (token, path, file, status) in [
        (operator.as_str(), &with_source, file.clone(), StatusCode::FORBIDDEN),
        (admin, &path, file.clone(), StatusCode::UNPROCESSABLE_ENTITY),
        (admin, &with_source, file[..100].to_vec(), StatusCode::UNPROCESSABLE_ENTITY),
        (admin, &with_source, gzip(&vec![b' '; 1 << 20]).repeat(65), StatusCode::PAYLOAD_TOO_LARGE),
        (admin, &path, EMPTY.into(), StatusCode::OK),
        (admin, &with_source, file, StatusCode::OK),
    ] {
        let (seen, _, answer) = backend.send_as(token, "POST", path, file).await;
        assert_eq!(seen, status, "{answer:?}");
    }

    let versions = backend.versions().await;
    assert_eq!((versions.len(), &versions[0]["size_bytes"]), (2, &json!(body.len())));
    let log = backend.api("GET", "audit?action=state.adopt").await.1["items"].to_string();
    assert!(log.contains(r#""source":"a file""#), "{log}");
}
