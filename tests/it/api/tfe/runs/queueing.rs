//! When a remote run is created, and when it starts.

use plumbline_core::delivery::runs::service::sweeps;
use plumbline_runtime::Function;

use super::*;

#[tokio::test]
async fn an_upload_starts_one_run_while_its_key_is_valid() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    let path = format!("/workspaces/{}/configuration-versions", terraform.workspace);
    let put = async |version: &Value| {
        let url = version["data"]["attributes"]["upload-url"].as_str().unwrap();
        let request =
            Request::put(&url[url.find("/api/v2/").unwrap()..]).body(Body::from(archive("main.tf")));
        world.plane.send(request.unwrap()).await.status().as_u16()
    };
    let first = terraform.api.ok("POST", &path, Value::Null).await;
    let second = terraform.api.ok("POST", &path, Value::Null).await;

    assert_eq!([put(&first).await, put(&first).await], [200, 200]);
    world.run_sql("UPDATE api_keys SET revoked_at = now(), revoked_reason = 'revoked'").await;
    assert_eq!(put(&second).await, 422);

    let runs = world.get("runs").await.1["items"].take();
    assert_eq!((runs.as_array().unwrap().len(), &runs[0]["command"]), (1, &json!("apply")));
    let by_session = Tfe::new(&world.plane, &world.token).call("POST", &path, Value::Null).await;
    assert_eq!(refusal(&by_session), (422, "invalid-field"));
}

#[tokio::test]
async fn an_apply_waits_for_a_users_state_lock_and_names_the_holder() {
    let world = WorkspaceFixture::new().await;
    let terraform = Terraform::of(&world).await;
    world.run_sql("UPDATE workspaces SET state_writes = 'runs_and_people'").await;
    let action = |name: &str| format!("/workspaces/{}/actions/{name}", terraform.workspace);
    let reconciler = world.plane.as_function(Function::Reconciler);
    terraform.api.ok("POST", &action("lock"), Value::Null).await;

    let id = terraform.start(false, json!({})).await;

    assert_eq!(sweeps::start_waiting(&reconciler).await.unwrap(), 0);
    assert!(terraform.is_workspace_free().await);
    let path = terraform.log_path("plans/plan", &id).await;
    let log = terraform.log(&path, 0).await;
    assert!(log.contains("the state is locked by API key"), "{log}");
    terraform.api.ok("POST", &action("unlock"), Value::Null).await;
    assert!(!terraform.is_workspace_free().await);
    assert_eq!(terraform.log(&path, 0).await, log);

    // The `http` backend's unlock leaves the start to the sweep.
    terraform.act(&id, "cancel").await;
    terraform.api.ok("POST", &action("lock"), Value::Null).await;
    let older = terraform.start(false, json!({})).await;
    world.run_sql("UPDATE tfstates SET lock_id = NULL, lock_info = NULL, lock_user_id = NULL").await;
    terraform.start(false, json!({})).await;
    assert_eq!(sweeps::start_waiting(&reconciler).await.unwrap(), 1);
    assert!(world.run(&older).await["waiting"].is_null());
}
