//! Secret files: variables whose key starts with `file:`.

use http::StatusCode;
use plumbline_core::formats::variables::files;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::VariablesExt as _;
use super::{SECRET, text};

fn file(key: &str) -> Value {
    json!({ "key": key, "category": "env", "value": files::encode(SECRET.as_bytes()), "is_secret": true })
}

#[tokio::test]
async fn a_file_is_secret_base64_under_a_name_that_a_variable_may_have() {
    let world = WorkspaceFixture::new().await;
    for (change, field) in [
        (json!({ "is_secret": false }), "is_secret"),
        (json!({ "value": "apiVersion: v1" }), "value"),
        (json!({ "key": "file:PATH" }), "key"),
        (json!({ "key": "file:../x" }), "key"),
        (json!({ "key": "file:file:A" }), "key"),
        (json!({ "key": "file:helm:tls.key", "category": "terraform" }), "key"),
        (json!({ "category": "terraform", "is_hcl": true }), "is_hcl"),
    ] {
        let mut new = file("file:A");
        new.as_object_mut().unwrap().extend(change.as_object().unwrap().clone());
        let (status, _, problem) = world.api("POST", &world.own(), new).await;
        assert_eq!(
            (status, &problem["field"]),
            (StatusCode::UNPROCESSABLE_ENTITY, &json!(field)),
            "{change}"
        );
    }
    let made = world.set(&world.own(), file("file:A")).await;
    let (_, effective) = world.get(&format!("{}/effective", world.own())).await;
    assert_eq!([&made["masked_tail"], &effective["items"][0]["masked_tail"]], [&Value::Null; 2]);
    let path = format!("{}/{}", world.own(), text(&made["id"]));
    let revealed = world.api("PATCH", &path, json!({ "is_secret": false, "value": "YWJj" })).await;
    assert_eq!(revealed.0, StatusCode::UNPROCESSABLE_ENTITY);
}

#[tokio::test]
async fn files_and_texts_of_one_name_compete() {
    let world = WorkspaceFixture::new().await;
    let set = world.variable_set(json!({ "name": "shared", "all_workspaces": true })).await;
    for key in ["file:A", "file:B"] {
        world.set(&format!("variable-sets/{set}/variables"), file(key)).await;
    }
    world.set("variables", json!({ "key": "A", "category": "env", "value": "unit" })).await;
    world.set(&world.own(), json!({ "key": "B", "category": "env", "value": "own" })).await;
    world.trigger("plan").await;

    let executor = FakeExecutor::start(&world.plane).await;

    let keys = Vec::from_iter(executor.bundle.environment_variables.iter().map(|one| one.key.as_str()));
    assert_eq!(keys, ["file:A", "B"]);
}
