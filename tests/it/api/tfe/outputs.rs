//! Outputs, for users and for the runs of other workspaces.

use axum::body::Body;
use http::{Request, StatusCode, header};
use lambda_http::request::RequestContext;
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::platform::access::Role;
use plumbline_test_support::executors::{FakeExecutor, NO_CHANGES};
use plumbline_test_support::store::state_client::{Backend, state};
use plumbline_test_support::world::post;
use serde_json::{Value, json};

use super::{Tfe, refusal};

const BY_NAME: &str = "/organizations/default/workspaces/net";

/// Writes a state of the workspace `net` with a list and a sensitive output.
async fn write(backend: &Backend, serial: i64, zone: &str, password: &str) {
    let outputs = json!({
        "password": { "value": password, "type": "string", "sensitive": true },
        "zones": { "value": [zone], "type": ["list", "string"] },
    });
    let instance = json!({ "schema_version": 0, "attributes": { "id": "private" } });
    let resource = json!({
        "mode": "managed", "type": "terraform_data", "name": "one", "provider": "p", "instances": [instance],
    });
    let tfstate = json!({ "version": 4, "serial": serial, "lineage": "l", "outputs": outputs, "resources": [resource] });
    assert_eq!(backend.write(None, &tfstate.to_string()).await.0, StatusCode::OK);
}

fn by_id(backend: &Backend, below: &str) -> String {
    format!("/workspaces/ws-{}{below}", backend.workspace.0.simple())
}

fn path_of(output: &Value) -> String {
    format!("/state-version-outputs/{}", output["id"].as_str().unwrap())
}

#[tokio::test]
async fn outputs_are_listed_whole_and_a_sensitive_value_needs_the_right_to_read_the_state() {
    let backend = Backend::start().await;
    let admin = Tfe::new(&backend.plane, &backend.token);
    let viewer = Tfe::new(&backend.plane, &backend.plane.user(Role::Viewer).await);
    let current = by_id(&backend, "/current-state-version-outputs");
    assert_eq!(viewer.get(&current).await["data"], json!([]));

    // `/api/v1` withholds a value of the second length.
    for (serial, zone) in [(1, "a".to_owned()), (2, "b".repeat(100 << 10))] {
        write(&backend, serial, &zone, "hunter2-hunter2").await;
        let listed = viewer.get(&current).await;
        let (password, zones) = (&listed["data"][0], &listed["data"][1]);
        let expected = json!({
            "name": "zones", "sensitive": false, "value": [zone], "type": "array",
            "detailed-type": ["list", "string"],
        });
        assert_eq!(zones["attributes"], expected);
        assert_eq!(&viewer.get(&path_of(zones)).await["data"], zones);
        assert!(!listed.to_string().contains("hunter2"));
        assert_eq!(viewer.call("GET", &path_of(password), Value::Null).await.0, StatusCode::FORBIDDEN);
        assert_eq!(admin.get(&path_of(password)).await["data"]["attributes"]["value"], "hunter2-hunter2");

        let version = admin.get(&by_id(&backend, "/current-state-version?include=outputs")).await;
        assert_eq!(version["included"], listed["data"]);
        let of_version = format!("/state-versions/{}/outputs", version["data"]["id"].as_str().unwrap());
        assert_eq!(admin.get(&of_version).await["data"], listed["data"]);
        let workspace = admin.get(&format!("{BY_NAME}?include=outputs")).await;
        let related = &workspace["data"]["relationships"]["outputs"]["data"][0];
        assert_eq!(related, &json!({ "type": "workspace-outputs", "id": password["id"] }));
        assert_eq!(workspace["included"][1]["attributes"]["output-type"], "array");
    }
    assert_eq!(backend.audited().await.iter().filter(|action| *action == "state.read").count(), 2);
}

#[tokio::test]
async fn without_read_state_terraform_gets_a_sensitive_output_without_its_value_and_no_state() {
    let backend = Backend::start().await;
    write(&backend, 1, "a", "hunter2-hunter2").await;
    let token = backend.plane.user(Role::Viewer).await;
    backend.grant_to(&token, &["apply"], json!({ "names": ["net"] })).await;
    let applier = Tfe::new(&backend.plane, &token);
    let password = path_of(&applier.get(&by_id(&backend, "/current-state-version-outputs")).await["data"][0]);
    let version = applier.get(&by_id(&backend, "/current-state-version")).await;
    let download = format!("/state-versions/{}/download", version["data"]["id"].as_str().unwrap());
    let as_terraform = async |path: &str| {
        let request = Request::get(format!("/api/v2{path}")).header("terraform-version", "1.11.4");
        let request = request.header(header::AUTHORIZATION, format!("Bearer {token}"));
        plumbline_test_support::plane::read(backend.plane.send(request.body(Body::empty()).unwrap()).await)
            .await
    };

    let (status, _, output) = as_terraform(&password).await;
    let shown = ["sensitive", "value"].map(|name| &output["data"]["attributes"][name]);
    assert_eq!((status, json!(shown)), (StatusCode::OK, json!([true, null])));

    let of_api = backend
        .call_as(
            &token,
            "GET",
            &format!("workspaces/{}/outputs?sensitive=true", backend.workspace),
            Value::Null,
        )
        .await
        .1;
    let of_library = applier.call("GET", &password, Value::Null).await.2;
    let of_http = backend.send_as(&token, "GET", &backend.path(), "").await.2;
    let of_init = as_terraform(&download).await.2;
    let refusals = [of_api, of_library, of_init, serde_json::from_slice(&of_http).unwrap()];
    for refusal in refusals.map(|refusal| refusal.to_string()) {
        assert!(refusal.contains("a grant of read_state") && !refusal.contains("operator"), "{refusal}");
    }
}

#[tokio::test]
async fn an_output_in_which_a_run_found_a_secret_is_sensitive_until_an_apply_finds_none() {
    let backend = Backend::start().await;
    let (plane, token) = (&backend.plane, backend.token.as_str());
    let viewer = plane.user(Role::Viewer).await;
    let plan = async |workspace: Value, variables: Value| {
        let new = json!({ "workspace_id": workspace, "command": "plan", "variables": variables });
        backend.call_ok("POST", "runs", new).await;
        let executor = FakeExecutor::start(plane).await;
        executor.call(http::Method::POST, "secrets/shared", json!({})).await;
        executor
    };
    let report = async |executor: &FakeExecutor<'_>, tfstate: &str, names: Value| {
        let report = json!({ "tfstate_sha256": Sha256Digest::of(tfstate.as_bytes()), "names": names });
        assert_eq!(executor.call(http::Method::POST, "secrets/outputs", report).await.0, StatusCode::OK);
    };
    let write = async |tfstate: &str| assert_eq!(backend.write(None, tfstate).await.0, StatusCode::OK);
    let seen = async |of: &str| {
        backend.call_as(&viewer, "GET", &format!("{of}/outputs"), Value::Null).await.1["items"][0]["value"]
            .take()
    };
    let current = format!("workspaces/{}", backend.workspace);
    let (leaking, by_hand) = (state(1, "l", "db://hunter2-1"), state(2, "l", "db://hunter2-2"));

    let executor = plan(json!(backend.workspace), json!([])).await;
    report(&executor, &leaking, json!(["value"])).await;
    write(&leaking).await;
    assert_eq!(seen(&current).await, Value::Null);
    write(&by_hand).await;
    assert_eq!(seen(&current).await, Value::Null, "no run has examined this version");
    let listed = Tfe::new(plane, &viewer).get(&by_id(&backend, "/current-state-version-outputs")).await;
    assert!(listed["data"][0]["attributes"]["sensitive"] == true && !listed.to_string().contains("hunter2"));
    let revealed = backend.call_ok("GET", &format!("{current}/outputs?sensitive=true"), Value::Null).await;
    assert_eq!(revealed["items"][0]["value"], "db://hunter2-2");
    assert_eq!(backend.read().await.2, by_hand.as_bytes(), "the state itself has no mark");

    let app = json!({ "name": "app", "environment": "dev", "repo_url": "https://git.example.com/app.git" });
    let app = post(plane, token, "/api/v1/workspaces", app).await.1["id"].take();
    backend.call_ok("PUT", &format!("{current}/state-consumers"), json!({ "workspace_ids": [app] })).await;
    let reader = plan(app, json!([])).await;
    let redacted = reader.call(http::Method::POST, "secrets/shared", json!({})).await.1;
    assert_eq!(redacted["secrets"], json!(["db://hunter2-2"]));
    let shared =
        Tfe::new(plane, &reader.bundle.run_password).get(&format!("{BY_NAME}?include=outputs")).await;
    assert_eq!(shared["included"][0]["attributes"]["sensitive"], true);

    let older = format!("state-versions/{}", backend.versions().await[0]["id"].as_str().unwrap());
    let fixed = state(3, "l", "db://db");
    report(&executor, &fixed, json!([])).await;
    write(&fixed).await;
    assert_eq!(seen(&current).await, Value::Null, "a plan reveals no output");
    for finished in [executor, reader] {
        finished.fail("permanent", "done").await;
    }
    let run = backend
        .call_ok("POST", "runs", json!({ "workspace_id": backend.workspace, "command": "apply" }))
        .await;
    FakeExecutor::start(plane).await.plan(plumbline_test_support::executors::ADDS_ONE).await;
    backend.call_ok("POST", &format!("approvals/{}/approve", run["id"].as_str().unwrap()), json!({})).await;
    report(&FakeExecutor::start(plane).await, &fixed, json!([])).await;
    assert_eq!([seen(&current).await, seen(&older).await], [json!("db://db"), Value::Null]);

    let chosen = json!([{ "key": "a", "value": "db://db", "is_secret": true }]);
    report(&plan(json!(backend.workspace), chosen).await, &fixed, json!(["value"])).await;
    assert_eq!(seen(&current).await, "db://db", "a plan with one-off variables decides nothing");
}

#[tokio::test]
async fn outputs_that_lambda_cannot_return_are_refused_with_the_reason() {
    let backend = Backend::start().await;
    let path = format!("/api/v2{}", by_id(&backend, "/current-state-version-outputs"));
    let get = async |is_on_lambda: bool| {
        let mut request =
            Request::get(&path).header(header::AUTHORIZATION, format!("Bearer {}", backend.token));
        if is_on_lambda {
            request = request.extension(RequestContext::ApiGatewayV2(Default::default()));
        }
        backend.plane.send(request.body(Body::empty()).unwrap()).await
    };
    assert_eq!(get(true).await.status(), StatusCode::OK);

    // A quotation mark takes two bytes in the state, and four in Lambda's response.
    write(&backend, 1, &"\"".repeat(1536 << 10), "password").await;

    assert_eq!(
        refusal(&plumbline_test_support::plane::read(get(true).await).await),
        (413, "response-too-large")
    );
    assert_eq!(get(false).await.status(), StatusCode::OK);
}

#[tokio::test]
async fn a_run_reads_only_shared_outputs_as_they_were_when_it_began() {
    let backend = Backend::start().await;
    let (plane, token) = (&backend.plane, backend.token.as_str());
    write(&backend, 1, "a", "first-password").await;
    let app = json!({ "name": "app", "environment": "dev", "repo_url": "https://git.example.com/app.git" });
    let app = post(plane, token, "/api/v1/workspaces", app).await.1["id"].take();
    let alias = json!({ "host": "app.terraform.io", "organization": "acme" });
    assert_eq!(post(plane, token, "/api/v1/host-aliases", alias).await.0, StatusCode::CREATED);
    let plan = json!({ "workspace_id": app, "command": "plan" });
    assert_eq!(post(plane, token, "/api/v1/runs", plan).await.0, StatusCode::CREATED);
    let executor = FakeExecutor::start(plane).await;
    let run = Tfe::new(plane, &executor.bundle.run_password);
    let read = async |path: &str| run.call("GET", path, Value::Null).await;
    let current = by_id(&backend, "/current-state-version");
    let version = Tfe::new(plane, token).get(&current).await;
    let download = format!("/state-versions/{}/download", version["data"]["id"].as_str().unwrap());
    for path in [BY_NAME, "/organizations/default/workspaces/missing", current.as_str(), download.as_str()] {
        assert_eq!(refusal(&read(path).await), (403, "state-not-shared"), "{path}");
    }

    let consumers = format!("/api/v1/workspaces/{}/state-consumers", backend.workspace);
    let shared = plane.call("PUT", &consumers, token, json!({ "workspace_ids": [app] })).await;
    assert_eq!(shared.0, StatusCode::OK);
    executor.call(http::Method::POST, "secrets/shared", json!({})).await;
    write(&backend, 2, "b", "second-password").await;

    run.get("/organizations/acme/entitlement-set").await;
    assert_eq!(read("/organizations/other/entitlement-set").await.0, StatusCode::NOT_FOUND);
    let workspace = run.get("/organizations/acme/workspaces/net?include=outputs").await;
    assert_eq!(workspace["included"][1]["attributes"]["value"], json!(["a"]));
    let password = run.get(&path_of(&workspace["included"][0])).await;
    assert_eq!(password["data"]["attributes"]["value"], "first-password");
    let url = run.get(&current).await["data"]["attributes"]["hosted-state-download-url"].take();
    assert_eq!(format!("/{}", url.as_str().unwrap()), download);
    let reduced = run.get(&download).await;
    assert_eq!((&reduced["serial"], &reduced["resources"]), (&json!(1), &json!([])));
    for (method, below) in [("POST", "/actions/lock"), ("POST", "/state-versions"), ("GET", "/vars")] {
        let status = run.call(method, &by_id(&backend, below), Value::Null).await.0;
        assert_eq!(status, StatusCode::UNAUTHORIZED, "{below}");
    }

    assert_eq!(executor.plan(NO_CHANGES).await.0, StatusCode::NO_CONTENT);
    assert_eq!(read(&download).await.0, StatusCode::UNAUTHORIZED);
}

#[tokio::test]
async fn outputs_shared_with_the_unit_reach_a_later_workspace_until_the_list_is_replaced() {
    let backend = Backend::start().await;
    write(&backend, 1, "a", "first-password").await;
    let consumers = format!("workspaces/{}/state-consumers", backend.workspace);
    backend.call_ok("PUT", &consumers, json!({ "workspace_ids": [], "all_workspaces": true })).await;
    let app = json!({ "name": "app", "environment": "dev", "repo_url": "https://git.example.com/app.git" });
    let app = backend.call_ok("POST", "workspaces", app).await["id"].take();
    backend.call_ok("POST", "runs", json!({ "workspace_id": app, "command": "plan" })).await;
    let executor = FakeExecutor::start(&backend.plane).await;
    let run = Tfe::new(&backend.plane, &executor.bundle.run_password);

    let read = run.get(&format!("{BY_NAME}?include=outputs")).await;
    assert_eq!(read["included"][1]["attributes"]["value"], json!(["a"]));

    backend.call_ok("PUT", &consumers, json!({ "workspace_ids": [] })).await;
    assert_eq!(refusal(&run.call("GET", BY_NAME, Value::Null).await), (403, "state-not-shared"));
}
