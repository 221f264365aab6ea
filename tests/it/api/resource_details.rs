//! One resource of a state: its attributes, how they changed, and its history.

use http::StatusCode;
use plumbline_test_support::store::state_client::Backend;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

fn resource(name: &str, instance: &Value) -> Value {
    json!({ "mode": "managed", "type": "terraform_data", "name": name, "provider": "p", "instances": [instance] })
}

fn plain(name: &str, id: &str, size: i64) -> Value {
    resource(name, &json!({ "attributes": { "id": id, "size": size } }))
}

/// Returns the new version's ID.
async fn write(backend: &Backend, serial: i64, resources: &[Value]) -> String {
    let state = json!({ "version": 4, "terraform_version": "1.11.4", "serial": serial, "lineage": "l",
                        "outputs": {}, "resources": resources });
    assert_eq!(backend.write(None, &state.to_string()).await.0, StatusCode::OK);
    backend.versions().await[0]["id"].as_str().unwrap().to_owned()
}

async fn get(backend: &Backend, version: &str, route: &str, address: &str) -> Value {
    let (status, body) =
        backend.api("GET", &format!("state-versions/{version}/{route}?address={address}")).await;
    assert_eq!(status, StatusCode::OK, "{body}");
    body
}

fn events(history: &Value) -> Vec<String> {
    let line = |event: &Value| format!("{} {}", event["serial"], event["kind"].as_str().unwrap());
    history["events"].as_array().unwrap().iter().map(line).collect()
}

#[tokio::test]
async fn attributes_are_exact_masked_and_audited_also_in_a_diff() {
    let backend = Backend::start().await;
    let variable = json!({ "key": "k", "value": "from-a-variable", "is_secret": true });
    let path = format!("/api/v1/workspaces/{}/variables", backend.workspace);
    assert_eq!(
        backend.plane.call("POST", &path, backend.token.as_str(), variable).await.0,
        StatusCode::CREATED
    );
    let marks = json!([[{ "type": "get_attr", "value": "input" }]]);
    let vault =
        json!({ "attributes": { "id": "v", "input": "marked-elsewhere-1" }, "sensitive_attributes": marks });
    let app = |size: i64| {
        let attributes =
            json!({ "id": "a", "note": "x from-a-variable", "size": size, "url": "y marked-elsewhere-1" });
        resource("app", &json!({ "attributes": attributes, "dependencies": ["terraform_data.vault"] }))
    };
    write(&backend, 1, &[app(1), resource("vault", &vault)]).await;
    let version = write(&backend, 2, &[app(9_007_199_254_740_993), resource("vault", &vault)]).await;

    let shown = get(&backend, &version, "resource", "terraform_data.app").await;
    let values =
        Vec::from_iter(shown["attributes"].as_array().unwrap().iter().map(|one| one["json"].clone()));
    assert_eq!(
        values,
        [r#""a""#, r#""x (sensitive value)""#, "9007199254740993", r#""y (sensitive value)""#]
    );
    assert_eq!(shown["dependencies"], json!(["terraform_data.vault"]));
    let shown = get(&backend, &version, "resource", "terraform_data.vault").await;
    assert_eq!(shown["attributes"][1], json!({ "path": "input", "json": null, "withheld": "sensitive" }));
    assert_eq!(shown["dependents"], json!(["terraform_data.app"]));

    let diff = get(&backend, &version, "resource-diff", "terraform_data.app").await;
    let size = |json: &str| json!({ "path": "size", "json": json, "withheld": null });
    assert_eq!(diff["attributes"], json!([{ "before": size("1"), "after": size("9007199254740993") }]));
    assert_eq!(backend.audited().await.iter().filter(|action| *action == "state.read").count(), 3);

    for (address, refusal) in [("terraform_data.other", 404), ("a%00", 422)] {
        let path = format!("state-versions/{version}/resource?address={address}");
        assert_eq!(backend.api("GET", &path).await.0, refusal, "{address}");
    }
}

#[tokio::test]
async fn the_history_follows_a_move_and_marks_expired_versions() {
    let backend = Backend::start().await;
    write(&backend, 1, &[plain("old", "1", 1)]).await;
    write(&backend, 2, &[plain("old", "1", 2)]).await;
    write(&backend, 3, &[plain("new", "1", 2)]).await;
    write(&backend, 4, &[plain("new", "1", 2), plain("other", "9", 1)]).await;
    let version = write(&backend, 5, &[plain("new", "2", 2)]).await;
    let history = async || get(&backend, &version, "resource-history", "terraform_data.new").await;

    let whole = history().await;
    assert_eq!(events(&whole), ["5 replaced", "3 moved", "2 changed", "1 created"]);
    assert_eq!([&whole["end"], &whole["events"][1]["previous_address"]], ["complete", "terraform_data.old"]);
    assert!(whole["events"][0]["author_name"].is_string(), "{whole}");

    let expire = "UPDATE state_versions SET expired_at = plumbline_now() WHERE serial IN (1, 4)";
    backend.plane.db().conn().await.unwrap().batch(expire).await.unwrap();
    let cut = history().await;
    assert_eq!(events(&cut), ["5 replaced", "3 moved", "2 first_seen"]);
    assert_eq!(cut["end"], "oldest_version");
    assert_eq!([0, 1].map(|at| cut["events"][at]["spans_missing_versions"].clone()), [true, false]);
}

#[tokio::test]
async fn a_long_history_continues_without_a_gap_or_a_repeat() {
    let backend = Backend::start().await;
    let mut version = String::new();
    for serial in 1..=22 {
        version = write(&backend, serial, &[plain("a", "1", serial)]).await;
    }
    let first = get(&backend, &version, "resource-history", "terraform_data.a").await;
    assert_eq!((events(&first).last().unwrap().as_str(), &first["end"]), ("4 changed", &json!("limit")));
    let next = first["next"]["state_version_id"].as_str().unwrap();
    let rest = get(&backend, next, "resource-history", "terraform_data.a").await;
    assert_eq!(events(&rest), ["3 changed", "2 changed", "1 created"]);
}

#[tokio::test]
async fn the_history_marks_a_change_whose_apply_failed() {
    let world = WorkspaceFixture::new().await;
    let failure = world.applying().await.1.fail("permanent", "quota exceeded").await;
    assert_eq!(failure.0, StatusCode::NO_CONTENT);
    world.run_sql("UPDATE workspaces SET state_writes = 'runs_and_people'").await;
    let (unit, workspace) = (world.plane.unit("default").await, world.workspace.parse().unwrap());
    let backend = Backend { plane: world.plane, unit, workspace, token: world.token };
    write(&backend, 1, &[plain("a", "1", 1)]).await;
    let version = write(&backend, 2, &[plain("a", "1", 2)]).await;
    let assign = "UPDATE state_versions SET run_id = (SELECT id FROM runs) WHERE serial = 2";
    backend.plane.db().conn().await.unwrap().batch(assign).await.unwrap();

    let history = get(&backend, &version, "resource-history", "terraform_data.a").await;

    assert_eq!([0, 1].map(|at| history["events"][at]["has_run_failed"].clone()), [true, false]);
}
