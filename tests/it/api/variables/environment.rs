//! Environment variables: keys of their own, merged and pinned like Terraform variables.

use http::StatusCode;
use plumbline_core::formats::protocol::Variable;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::secrets::{Domain, Place};
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor};
use plumbline_test_support::plane::slug;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::VariablesExt as _;
use super::{SECRET, text};

fn env(key: &str, value: &str) -> Value {
    json!({"key": key, "category": "env", "value": value})
}

fn described(variables: &[Variable]) -> Vec<(&str, &str, bool)> {
    variables.iter().map(|one| (one.key.as_str(), one.value.as_str(), one.warn_if_unused)).collect()
}

async fn approve<'a>(world: &'a WorkspaceFixture, run: &str) -> FakeExecutor<'a> {
    let (status, answer) = world.post(&format!("approvals/{run}/approve"), json!({})).await;
    assert_eq!(status, StatusCode::OK, "{answer}");
    FakeExecutor::start(&world.plane).await
}

#[tokio::test]
async fn environment_variables_of_every_scope_are_merged_apart_from_terraform_variables_and_pinned() {
    let world = WorkspaceFixture::new().await;
    let set = world.variable_set(json!({"name": "shared", "all_workspaces": true})).await;
    let namesake = world.set(&world.own(), json!({"key": "A", "value": "terraform"})).await;
    assert_eq!(namesake["category"], "terraform");
    world.set("variables", json!({"key": "D", "value": "terraform"})).await;
    for (place, value, keys) in [
        ("variables".to_owned(), "unit", &["A", "B", "C", "D"][..]),
        (format!("variable-sets/{set}/variables"), "set", &["B", "C", "D"]),
        (world.own(), "workspace", &["C"]),
    ] {
        for key in keys {
            assert_eq!(world.set(&place, env(key, value)).await["category"], "env");
        }
    }
    let again = world.api("POST", "variables", env("D", "twice")).await;
    assert_eq!((again.0, slug(&again.2)), (StatusCode::CONFLICT, "variable-exists"));
    let one = format!("{}/{}", world.own(), text(&world.set(&world.own(), env("D", "[1]")).await["id"]));
    for change in [json!({"is_hcl": true}), json!({"category": "terraform"})] {
        assert_eq!(world.api("PATCH", &one, change).await.0, StatusCode::UNPROCESSABLE_ENTITY);
    }
    let own = json!([{"key": "D", "category": "env", "value": SECRET, "is_secret": true}]);
    let body = json!({"workspace_id": world.workspace, "command": "apply", "variables": own});
    let (status, run) = world.post("runs", body).await;
    assert_eq!(status, StatusCode::CREATED, "{run}");
    let id = text(&run["id"]);

    let plan = FakeExecutor::start(&world.plane).await;
    assert_eq!(plan.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
    world.set(&world.own(), env("A", "too late")).await;
    let apply = approve(&world, id).await;

    for bundle in [&plan.bundle, &apply.bundle] {
        assert_eq!(described(&bundle.variables), [("A", "terraform", true), ("D", "terraform", false)]);
        let expected =
            [("A", "unit", false), ("B", "set", false), ("C", "workspace", true), ("D", SECRET, true)];
        assert_eq!(described(&bundle.environment_variables), expected);
    }
    let (_, shown) = world.get(&format!("runs/{id}/variables")).await;
    let last = &shown["items"][5];
    assert_eq!((&last["key"], &last["category"], &last["value"]), (&json!("D"), &json!("env"), &json!(null)));
    assert_eq!(last["overrides"].as_array().map(Vec::len), Some(3), "{last}");
    let (_, uses) = world.get("audit?action=run.secrets_use").await;
    assert_eq!(uses["items"][0]["details"]["variables"], json!(["D"]), "{uses}");
    super::planted_nowhere(&world.plane).await;
}

#[tokio::test]
async fn a_run_that_was_pinned_before_there_were_categories_is_applied_with_its_variables() {
    const PIN: &str = "UPDATE runs SET pinned_variables = $2, pinned_variables_sealed = $3 WHERE id = $1";
    let world = WorkspaceFixture::new().await;
    let id = world.trigger("apply").await;
    assert_eq!(FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
    let row: uuid::Uuid = id.parse().unwrap();
    let pins = json!([{"key": "a", "is_secret": false, "is_hcl": false, "source": {"scope": "run"}, "overrides": []}]);
    let values = r#"[{"key":"a","value":"old","is_secret":false,"is_hcl":false}]"#;
    let place = Place { table: "runs", column: "pinned_variables_sealed", row };
    let sealed = world.plane.deps.keys.seal(Domain::Variables, place, values).unwrap();
    world.plane.db().conn().await.unwrap().execute(PIN, &[&row, &pins, &sealed]).await.unwrap();

    let apply = approve(&world, &id).await;

    assert_eq!(described(&apply.bundle.variables), [("a", "old", true)]);
    assert!(apply.bundle.environment_variables.is_empty());
}
