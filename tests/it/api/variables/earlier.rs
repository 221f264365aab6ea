//! Earlier secret values: which runs get them for redaction, and when they are deleted.

use easy_ext::ext;
use http::{Method, StatusCode};
use plumbline_core::delivery::runs::sweeps::forget_values;
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::platform::access::Role;
use plumbline_runtime::Function;
use plumbline_test_support::executors::{FakeExecutor, NO_CHANGES};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::VariablesExt as _;
use super::text;

#[ext(EarlierExt)]
impl WorkspaceFixture {
    /// Replaces the variable `token`.
    async fn set_token(&self, value: &str, is_secret: bool) {
        for variable in self.get(&self.own()).await.1["items"].as_array().unwrap() {
            self.api("DELETE", &format!("{}/{}", self.own(), text(&variable["id"])), None).await;
        }
        self.set(&self.own(), json!({ "key": "token", "value": value, "is_secret": is_secret })).await;
    }

    /// The earlier values that a plan gets. The plan sends `report`.
    async fn earlier_values(&self, report: Value) -> Vec<String> {
        let own = json!([{ "key": "own", "value": "only-ever-planned", "is_secret": true }]);
        self.post("runs", json!({ "workspace_id": self.workspace, "command": "plan", "variables": own }))
            .await;
        let executor = FakeExecutor::start(&self.plane).await;
        assert_eq!(executor.call(Method::POST, "secrets/deployed", report).await.0, StatusCode::OK);
        assert_eq!(executor.plan(NO_CHANGES).await.0, StatusCode::NO_CONTENT);
        let mut values = executor.bundle.secrets.clone();
        values.sort();
        values
    }

    async fn pass_retention(&mut self) {
        self.plane.advance(self.plane.deps.limits.run_secret_age * 2).await;
        self.token = self.plane.user(Role::Admin).await;
        forget_values(&self.plane.as_function(Function::Reconciler)).await.unwrap();
    }
}

fn report(present: &[&str], absent: &[&str]) -> Value {
    let digests =
        |values: &[&str]| Vec::from_iter(values.iter().map(|value| Sha256Digest::of(value.as_bytes())));
    json!({ "present": digests(present), "absent": digests(absent) })
}

#[tokio::test]
async fn a_value_is_kept_from_its_apply_until_a_later_apply_leaves_a_state_without_it() {
    let mut world = WorkspaceFixture::new().await;
    world.set_token("applied-1", true).await;
    world.applying().await.1.apply_done().await;
    world.set_token("half-applied-2", true).await;
    let failure = json!({ "kind": "permanent", "error": "quota exceeded", "is_state_whole": true });
    world.applying().await.1.call(Method::POST, "fail", failure).await;
    world.set_token("planned-3", true).await;
    world.earlier_values(report(&[], &["applied-1", "half-applied-2"])).await;
    world.set_token("adopted-4", true).await;
    world.earlier_values(report(&["adopted-4"], &[])).await;
    world.set_token("current-5", true).await;
    world.pass_retention().await;
    assert_eq!(world.earlier_values(report(&[], &[])).await, ["adopted-4", "applied-1", "half-applied-2"]);

    let (_, executor) = world.applying().await;
    executor
        .call(Method::POST, "secrets/deployed", report(&["applied-1"], &["adopted-4", "half-applied-2"]))
        .await;
    executor.apply_done().await;
    assert_eq!(world.earlier_values(report(&[], &[])).await.len(), 3, "a rollback may bring them back");
    world.pass_retention().await;
    assert_eq!(world.earlier_values(report(&[], &[])).await, ["applied-1"]);

    world.set_token("applied-1", false).await;
    assert_eq!(world.earlier_values(report(&[], &[])).await, ["current-5"], "the other one is public now");
}
