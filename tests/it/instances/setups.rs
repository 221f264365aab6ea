//! Instances in a setup file.

use http::StatusCode;
use plumbline_test_support::instances::world::{CATALOG, CatalogFixture};
use serde_json::json;

#[tokio::test]
async fn an_input_that_the_setup_file_omits_is_unset() {
    let world = CatalogFixture::start().await;
    let id = world.order_with(json!({ "colour": "red" })).await;
    world.work().await.done().await;
    let before = world.instance(&id).await;
    let entry = json!({ "name": before["name"], "service_type": "web", "size": "small" });
    let file = format!("business_unit: blue\ninstances: [{entry}]\nversion: 1");
    let (_, diff) = world.call("POST", "setup/diff", json!({ "file": file })).await;
    let change = &diff["changes"][0];
    assert_eq!(change["fields"][0]["to"], json!({ "colour": null }), "{diff}");

    let (status, batch) =
        world.call("POST", "setup/apply", json!({ "file": file, "changes": [change["id"]] })).await;

    assert_eq!(status, StatusCode::OK, "{batch}");
    assert_eq!(world.instance(&id).await["inputs"], json!({}));
    assert_eq!(world.call("POST", "setup/diff", json!({ "file": file })).await.1["changes"], json!([]));
}

#[tokio::test]
async fn nested_inputs_are_unset_and_defaults_are_no_change() {
    let world = CatalogFixture::start().await;
    let schema = "days: { default: 1 }, disk: { type: object, additionalProperties: false, properties: { size: { type: integer } } }";
    world.apply(&CATALOG.replace("colour: { enum: [red, blue] }", schema)).await;
    let id = world.order_with(json!({ "disk": { "size": 20 } })).await;
    world.work().await.done().await;
    let name = world.instance(&id).await["name"].take();

    for (inputs, patch) in [
        (json!({ "disk": { "size": 20 } }), json!(null)),
        (json!({ "disk": { "size": 20 }, "days": 1 }), json!(null)),
        (json!({}), json!({ "disk": null })),
        (json!({ "disk": {} }), json!({ "disk": { "size": null } })),
    ] {
        let entry = json!({ "name": name, "service_type": "web", "size": "small", "inputs": inputs });
        let file = format!("business_unit: blue\ninstances: [{entry}]\nversion: 1");
        let (status, diff) = world.call("POST", "setup/diff", json!({ "file": file })).await;
        assert_eq!((status, &diff["changes"][0]["fields"][0]["to"]), (StatusCode::OK, &patch), "{diff}");
    }
}
