//! Files that runs get at their paths, although Git does not have them.

use http::StatusCode;
use plumbline_core::formats::variables::files::encode;
use plumbline_core::platform::access::Role;
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::VariablesExt as _;
use super::{SECRET, text};

fn file(path: &str, content: &str) -> Value {
    json!({ "path": path, "content": encode(content.as_bytes()) })
}

fn place(world: &WorkspaceFixture) -> String {
    format!("workspaces/{}/files", world.workspace)
}

#[tokio::test]
async fn only_an_admin_changes_a_file_that_can_be_code_and_the_variable_routes_cannot_reach_it() {
    let world = WorkspaceFixture::new().await;
    let operator = world.plane.user(Role::Operator).await;
    let put = async |path| world.api_as(&operator, "PUT", &place(&world), file(path, "")).await.0;
    assert_eq!([put("a.tfvars").await, put("override.tf").await], [StatusCode::OK, StatusCode::FORBIDDEN]);

    let stored = world.api("PUT", &place(&world), file("override.tf", "")).await.2;

    let id = text(&stored["id"]);
    let delete = async |place| world.api_as(&operator, "DELETE", &format!("{place}/{id}"), None).await.0;
    assert_eq!(
        [delete(place(&world)).await, delete(world.own()).await],
        [StatusCode::FORBIDDEN, StatusCode::NOT_FOUND]
    );
    let variable = json!({ "key": "path:main.tf", "value": " []", "is_secret": true });
    assert_eq!(world.api("POST", &world.own(), variable).await.0, StatusCode::UNPROCESSABLE_ENTITY);
    assert_eq!(
        [&world.get(&world.own()).await.1["items"], &world.effective().await["items"]],
        [&json!([]); 2]
    );
}

#[tokio::test]
async fn a_replaced_file_keeps_its_public_keys_and_only_runs_get_its_content() {
    let world = WorkspaceFixture::new().await;
    let mut first = file("./terraform.tfvars", "region = \"eu\"\nsize = 1");
    first["public_keys"] = json!(["size", "region"]);
    assert_eq!(world.api("PUT", &place(&world), first).await.0, StatusCode::OK);
    let content = format!("region = \"us\"\ntoken = \"{SECRET}\"");

    let stored = world.api("PUT", &place(&world), file("terraform.tfvars", &content)).await.2;

    assert_eq!([&stored["keys"], &stored["public_keys"]], [&json!(["region", "token"]), &json!(["region"])]);
    assert_eq!(world.get(&place(&world)).await.1["items"], json!([stored]));
    world.trigger("plan").await;
    let executor = FakeExecutor::start(&world.plane).await;
    let [given] = &executor.bundle.variables[..] else { panic!("one variable") };
    assert!(given.is_secret && given.value.starts_with(&encode(content.as_bytes())));
    let rows = format!("{:?}", world.plane.every_row().await);
    assert!(!rows.contains(SECRET) && !rows.contains(&given.value[..40]));
}

#[tokio::test]
async fn a_file_that_cannot_be_restored_or_redacted_is_refused() {
    let world = WorkspaceFixture::new().await;
    for (body, field) in [
        (file("../../../outside", ""), "path"),
        (file(".git/config", ""), "path"),
        (file("plumbline.yaml", ""), "path"),
        (file("a.tfvars", &format!("token = \"{SECRET}")), "content"),
        (file("large.txt", &"x".repeat(45 * 1024 + 1)), "content"),
    ] {
        let (status, _, problem) = world.api("PUT", &place(&world), body).await;
        assert_eq!(
            (status, &problem["field"]),
            (StatusCode::UNPROCESSABLE_ENTITY, &json!(field)),
            "{problem}"
        );
        assert!(!problem.to_string().contains(SECRET), "{problem}");
    }
}
