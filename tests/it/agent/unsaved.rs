//! State that never became a version: on an agent's host, and as a run's artifact.

use std::path::PathBuf;
use std::sync::Arc;

use http::Method;
use plumbline_agent::{Agent, Config};
use plumbline_core::formats::protocol::ArtifactKind;
use plumbline_core::platform::adapters::LocalLauncher;
use plumbline_runtime::Function;
use plumbline_test_support::agent::InProcess;
use plumbline_test_support::api::pools::{assign_pool, text};
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::polling::INTERVAL;
use plumbline_test_support::store::object_stores;
use plumbline_test_support::store::state_client::{lock_info, state};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

async fn quarantined(world: &WorkspaceFixture) -> Vec<Value> {
    let page = world.get(&format!("workspaces/{}/quarantined-states", world.workspace)).await.1;
    page["items"].as_array().unwrap().clone()
}

async fn unblock(world: &WorkspaceFixture) -> u16 {
    world
        .post(&format!("workspaces/{}/unblock", world.workspace), json!({ "note": "checked" }))
        .await
        .0
        .as_u16()
}

#[tokio::test]
async fn an_agent_delivers_the_newest_state_of_an_unknown_run_but_only_to_its_own_pool() {
    let (store, mut plane) = (object_stores::directory().await, TestPlane::start().await);
    plane.deps.blobs = store.blobs.clone();
    let (world, scratch) = (WorkspaceFixture::on(plane).await, tempfile::tempdir().unwrap());
    let other = world.add_workspace(json!({ "name": "other" })).await;
    let config = Config::new("https://plumbline.test", &scratch.path().join("token"), scratch.path());
    std::fs::write(&config.token_file, text(&assign_pool(&world).await["token"]["secret"])).unwrap();
    let newest = state(10, "l", "newest");
    let leave = |workspace: &str| {
        let spool = scratch.path().join(format!("private/executors/{workspace}-1/unsaved-state"));
        std::fs::create_dir_all(&spool).unwrap();
        let origin = json!({ "workspace_id": workspace, "run_id": uuid::Uuid::nil() }).to_string();
        for (name, content) in
            [("origin.json", &origin), ("state-9.json", &state(9, "l", "old")), ("state-10.json", &newest)]
        {
            std::fs::write(spool.join(name), content).unwrap();
        }
        spool
    };
    let run_agent = async || {
        let callback = InProcess(plumbline_callback::router(world.plane.as_function(Function::Callback)));
        let launcher = LocalLauncher::new(PathBuf::new(), scratch.path().join("unused"), Vec::new());
        let mut agent = Agent::open(config.clone(), Arc::new(callback), Arc::new(launcher)).unwrap();
        agent.sync().await.unwrap();
        agent.drain();
        while !agent.is_finished() {
            tokio::time::sleep(INTERVAL).await;
            agent.sync().await.unwrap();
        }
    };
    let (own, foreign) = (leave(&world.workspace), leave(&other));

    run_agent().await;

    assert!(!own.exists() && foreign.exists());
    assert_eq!(world.get(&format!("workspaces/{other}")).await.1["blocked"], Value::Null);
    let found = quarantined(&world).await.remove(0);
    assert_eq!(json!([found["reason"], found["serial"]]), json!(["unsaved", 10]));
    let path = format!("quarantined-states/{}", text(&found["id"]));
    let link = world.get(&format!("{path}/download?redirect=false")).await.1;
    assert_eq!(reqwest::get(text(&link["url"])).await.unwrap().text().await.unwrap(), newest);
    assert_eq!(unblock(&world).await, 409);
    assert_eq!(world.post(&format!("{path}/promote"), json!({})).await.1["serial"], 10);
    assert_eq!(unblock(&world).await, 200);

    // As if the agent had died before it removed the files.
    leave(&world.workspace);
    run_agent().await;
    assert!(!own.exists());
    assert_eq!(quarantined(&world).await.len(), 1);
    assert_eq!(world.get(&format!("workspaces/{}", world.workspace)).await.1["blocked"], Value::Null);
}

#[tokio::test]
async fn promoting_never_forgets_what_another_writer_has_added() {
    let with = |serial: i64, name: &str| state(serial, "l", "any").replace("\"one\"", &format!("\"{name}\""));
    for (imported, status) in [(None, 200), (Some(2), 409), (Some(9), 409)] {
        let world = WorkspaceFixture::new().await;
        let (_, apply) = world.applying().await;
        let lock: Value = serde_json::from_str(&lock_info("own")).unwrap();
        apply.call(Method::POST, "state/lock", lock.clone()).await;
        let written = apply
            .call(Method::PUT, "state?ID=own", serde_json::from_str(&with(1, "destroyed")).unwrap())
            .await;
        assert!(written.0.is_success(), "{written:?}");
        apply.call(Method::DELETE, "state/lock", lock).await;
        apply.upload(ArtifactKind::ErroredState, with(4, "created").as_bytes()).await;
        apply.fail("permanent", "terraform apply failed").await;
        if let Some(serial) = imported {
            world.run_sql("UPDATE workspaces SET state_writes = 'runs_and_people'").await;
            let path = format!("state/{}", world.workspace);
            let pushed = world.post(&path, serde_json::from_str(&with(serial, "imported")).unwrap()).await;
            assert!(pushed.0.is_success(), "{pushed:?}");
        }

        let path = format!("quarantined-states/{}/promote", text(&quarantined(&world).await[0]["id"]));
        let (found, answer) = world.post(&path, json!({})).await;
        assert_eq!(found, status, "{answer}");
        assert_eq!(
            answer.to_string().contains("forget terraform_data.imported."),
            imported.is_some(),
            "{answer}"
        );
    }
}

#[tokio::test]
async fn an_encrypted_state_is_promoted_only_if_it_continues_the_current_one() {
    let encrypted = |serial: i64| json!({ "serial": serial, "lineage": "l", "encrypted_data": "AAAA" });
    for (is_written_since, status) in [(false, 200), (true, 409)] {
        let world = WorkspaceFixture::new().await;
        world.run_sql("UPDATE workspaces SET state_writes = 'runs_and_people'").await;
        let path = format!("state/{}", world.workspace);
        assert!(world.post(&path, encrypted(1)).await.0.is_success());
        let (_, apply) = world.applying().await;
        apply.upload(ArtifactKind::ErroredState, encrypted(4).to_string().as_bytes()).await;
        apply.fail("permanent", "terraform apply failed").await;
        if is_written_since {
            assert!(world.post(&path, encrypted(2)).await.0.is_success());
        }

        let path = format!("quarantined-states/{}/promote", text(&quarantined(&world).await[0]["id"]));
        let (found, answer) = world.post(&path, json!({})).await;

        assert_eq!(found, status, "{answer}");
        assert_eq!(answer.to_string().contains("cannot be compared"), is_written_since, "{answer}");
    }
}

#[tokio::test]
async fn the_last_state_of_a_deleted_workspace_can_be_a_quarantined_one() {
    let world = WorkspaceFixture::new().await;
    let (_, apply) = world.applying().await;
    apply.upload(ArtifactKind::ErroredState, state(4, "l", "errored").as_bytes()).await;
    apply.fail("permanent", "terraform apply failed").await;
    let key = world.plane.text("SELECT key FROM quarantined_states").await.unwrap();

    let path = format!("/api/v1/workspaces/{}?force=true", world.workspace);
    assert_eq!(world.plane.call("DELETE", &path, world.token.as_str(), None).await.0, 204);

    let link = world.get(&format!("deleted-workspaces/{}/state?redirect=false", world.workspace)).await.1;
    assert!(text(&link["url"]).contains(&key), "{link}");
}

#[tokio::test]
async fn an_errored_state_is_quarantined_and_needs_a_decision() {
    let world = WorkspaceFixture::new().await;
    let (run, apply) = world.applying().await;
    for _ in 0..2 {
        assert_eq!(apply.upload(ArtifactKind::ErroredState, state(4, "l", "errored").as_bytes()).await, 204);
    }
    apply.fail("permanent", "terraform apply failed").await;

    let all = quarantined(&world).await;
    let [found] = all.as_slice() else { panic!("{all:?}") };
    assert_eq!(json!([found["reason"], found["run_id"]]), json!(["unsaved", run]));
    assert_eq!(unblock(&world).await, 409);
    assert_eq!(
        world.post(&format!("quarantined-states/{}/promote", text(&found["id"])), json!({})).await.1["serial"],
        4
    );
    assert_eq!(unblock(&world).await, 200);
}
