//! The real Terraform with a `gcs` backend, against a Cloud Storage bucket that it may only read.

use axum::http::{Method, StatusCode, Uri};
use axum::{Json, Router};
use plumbline_test_support::executor::fake_callback::FakeCallback;
use plumbline_test_support::executor::world::ExecutorFixture;
use serde_json::{Value, json};

/// An empty bucket, as `roles/storage.objectViewer` sees it.
async fn read_only_bucket(method: Method, uri: Uri) -> (StatusCode, Json<Value>) {
    let error = |status: StatusCode, message: &str| {
        (status, Json(json!({ "error": { "code": status.as_u16(), "message": message } })))
    };
    match (method, uri.path()) {
        (Method::GET, "/storage/v1/b/states/o") => {
            (StatusCode::OK, Json(json!({ "kind": "storage#objects" })))
        }
        (Method::GET, _) => error(StatusCode::NOT_FOUND, "No such object"),
        _ => error(StatusCode::FORBIDDEN, "plan@example.com does not have storage.objects.create access"),
    }
}

#[tokio::test]
async fn a_new_stack_whose_state_the_plan_may_not_create_gets_the_next_step() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let code = format!(
        r#"terraform {{
  backend "gcs" {{
    bucket                  = "states"
    prefix                  = "new"
    access_token            = "read-only-token"
    storage_custom_endpoint = "http://{address}/storage/v1/"
  }}
}}"#
    );
    tokio::spawn(axum::serve(listener, Router::new().fallback(read_only_bucket)).into_future());
    let mut world = ExecutorFixture::with(&[("main.tf", &code)]);
    // Keeps Google's client away from the real metadata server.
    world.bundle.environment.insert("GCE_METADATA_HOST".into(), address.to_string());
    let fake = FakeCallback::start(world.bundle.clone()).await;
    fake.told().settings = Some(json!({ "external": { "backend_config": [] } }));

    let planned = world.start_against(fake).finish().await;

    let error = planned.fake.told().failed.clone().expect("a failure").error;
    assert!(error.contains("run `terraform init` once with write access"), "{error}");
}
