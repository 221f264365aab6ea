//! Secret values in the errors that tenants read.

use plumbline_test_support::executor::helm::world::one_helm;
use serde_json::json;

use super::live::Live;

#[tokio::test(flavor = "multi_thread")]
async fn the_error_of_an_instance_shows_no_value_of_its_secrets() {
    let Some(helm) = one_helm() else { return };
    let live = Live::real(&helm).await;
    let id = live.world.order_with(json!({ "odd": "quotes-a-secret" })).await;
    live.settle().await;
    let instance = live.world.instance(&id).await;
    let error = instance["error"].as_str().unwrap_or_default();
    assert!(error.contains("\"(secret)_(secret)\" is invalid"), "{instance}");
    let shown = format!("{instance}{}", live.events().await);
    assert!(!shown.contains("hunter2") && !shown.contains("aHVudGVy"), "{shown}");
}
