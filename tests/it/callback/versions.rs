//! Executors and agents of another protocol version. Their requests are written out as version 1 sends them.

use md5::Digest as _;
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::protocol::ArtifactKind;
use plumbline_test_support::api::pools::assign_pool;
use plumbline_test_support::executors::{ADDS_ONE, claim_and_prepare, external_tfstate, nonce};
use plumbline_test_support::fake_agent::{FakeAgent, RUNNING, try_register};
use plumbline_test_support::world::post;

use super::*;

async fn redeem(world: &WorkspaceFixture, protocol: u32, ticket: &str) -> Answer {
    let request = json!({ "protocol": protocol, "ticket": ticket, "nonce": nonce(1),
                          "can_scan_inventory": true, "capabilities": ["self_test"] });
    send(world, "POST", "/executor/v1/trade", None, request.to_string()).await
}

fn assert_names_both(text: &Value, other: u32) {
    let versions = format!("protocol version {other}, but the server requires version {VERSION}");
    assert!(text.as_str().is_some_and(|text| text.contains(&versions)), "{text}");
}

#[tokio::test]
async fn an_executor_of_another_version_fails_its_run_which_names_both() {
    let world = WorkspaceFixture::new().await;
    for other in [1, VERSION + 1] {
        let run = world.trigger("plan").await;
        let (_, launch) = claim_and_prepare(&world.plane).await.unwrap();
        refused("a wrong ticket", &redeem(&world, other, "wrong").await, StatusCode::GONE, "ticket-void");

        let answer = redeem(&world, other, &launch.ticket).await;

        refused("another version", &answer, StatusCode::BAD_REQUEST, "protocol-unsupported");
        assert_eq!(world.status(&run).await, "failed");
        assert_names_both(&world.run(&run).await["error"], other);
    }
}

#[tokio::test]
async fn an_old_executor_of_a_pool_names_the_agent_to_upgrade() {
    let world = WorkspaceFixture::new().await;
    let pool = assign_pool(&world).await;
    let agent = FakeAgent::register(&world.plane, &pool["token"], 1).await;
    let run = world.trigger("plan").await;

    redeem(&world, 1, &agent.sync().await.remove(0).ticket.unwrap()).await;

    let run = world.run(&run).await;
    assert_eq!([&run["status"], &run["agent"]], ["failed", "host"]);
    assert!(run["error"].to_string().contains("upgrade agent host in pool"), "{run}");
    assert_names_both(&run["error"], 1);
}

#[tokio::test]
async fn an_unknown_route_is_400_so_that_no_executor_skips_a_check() {
    let world = WorkspaceFixture::new().await;
    for path in ["nonsense", "steps", "plan/complete", "instance/extras", "instance/done"] {
        let answer = send(&world, "POST", &format!("/executor/v1/{path}"), None, "{}").await;
        refused(path, &answer, StatusCode::BAD_REQUEST, "protocol-unsupported");
    }
}

#[tokio::test]
async fn an_old_agent_gets_no_task_and_its_runs_say_why() {
    let world = WorkspaceFixture::new().await;
    let pool = assign_pool(&world).await;
    let mut old = json!({ "name": "host", "version": "0.5.0", "profiles": [], "slots": 2,
                          "platform": { "architecture": "x86_64", "user": "root", "tmpdir": "/tmp" } });
    let (_, registered) = try_register(&world.plane, &pool["token"], old.clone()).await;
    let secret = registered["secret"].as_str().unwrap();
    let sync = async |agent: &Value| {
        let body = json!({ "agent": agent, "executors": [] });
        let (status, response) = post(&world.plane, secret, "/executor/v1/agents/sync", body).await;
        assert_eq!(status, StatusCode::OK, "{response}");
        response["executors"].as_array().unwrap().len()
    };
    let run = world.trigger("plan").await;

    assert_eq!(sync(&old).await, 0);

    let waiting = world.run(&run).await;
    assert_eq!(waiting["waiting_code"], "pool_version");
    assert_names_both(&waiting["waiting"]["reason"], 1);
    let body = json!({ "origin": { "workspace_id": world.workspace, "run_id": run }, "file": described(&external_tfstate(1)) });
    let (status, receipt) = post(&world.plane, secret, "/executor/v1/agents/unsaved-state", body).await;
    assert!(status == StatusCode::OK && receipt["upload"].is_object(), "{receipt}");

    old["protocol"] = json!(VERSION);
    assert_eq!(sync(&old).await, 1);
}

#[tokio::test]
async fn an_old_agent_keeps_the_executors_that_it_had_before_the_upgrade() {
    let world = WorkspaceFixture::new().await;
    let pool = assign_pool(&world).await;
    let mut agent = FakeAgent::register(&world.plane, &pool["token"], 2).await;
    world.trigger("plan").await;
    let executor = agent.start().await;
    agent.description.protocol = 1;
    let next = world.trigger("plan").await;

    let assigned = agent.report(executor.launch.executor_id, RUNNING).await;

    assert!(matches!(&assigned[..], [only] if only.stop.is_none()), "{assigned:?}");
    assert_eq!(executor.heartbeat().await.1["cancel"], "no");
    assert_eq!(world.run(&next).await["waiting_code"], "pool_version");
}

#[tokio::test]
async fn an_apply_of_the_first_version_saves_its_state_and_finishes() {
    let world = WorkspaceFixture::new().await;
    let run = world.trigger("apply").await;
    FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await;
    assert_eq!(world.post(&format!("approvals/{run}/approve"), json!({})).await.0, StatusCode::OK);
    let executor = FakeExecutor::start(&world.plane).await;
    let (step, state) = (executor.bundle.steps[0].position, external_tfstate(1));
    let (sha256, lock) = (Sha256Digest::of(state.as_bytes()), json!({ "ID": "held" }));
    let started = json!({ "step": { "position": step, "report": { "status": "running" }, "age_ms": 1 } });
    let logged = json!({ "log": { "position": step, "offset": 0, "bytes": "YQ==" } });
    let call = async |method: &str, path: &str, body: Value| {
        let (status, answer) = executor.call(method.parse().unwrap(), path, body).await;
        assert!(status.is_success(), "{path}: {status} {answer}");
        answer
    };

    call("POST", "secrets/shared", Value::Null).await;
    call("POST", "apply/begin", json!({ "plan_sha256": executor.bundle.plan.as_ref().unwrap().sha256 }))
        .await;
    call("POST", "state/lock", lock.clone()).await;
    call("POST", "reports", json!({ "reports": [started, logged] })).await;
    assert_eq!(executor.log(step, 1, b"b").await.1["next_offset"], 2);
    let beat = call("POST", "heartbeat", Value::Null).await;
    assert!(beat["cancel"] == "no" && beat["lease_seconds"].is_u64(), "{beat}");
    call(
        "POST",
        "apply/touched",
        json!({ "resources": [{ "address": "a.b", "action": "create", "id": "i" }] }),
    )
    .await;
    call("POST", "apply/progress", json!({ "resources": [], "result": { "is_complete": true } })).await;
    call("POST", "apply/unsaved", Value::Null).await;
    call("POST", "secrets/outputs", json!({ "tfstate_sha256": sha256, "names": [] })).await;
    call("POST", "state?ID=held", serde_json::from_str(&state).unwrap()).await;
    call("POST", "state/unlock", lock).await;
    call("PUT", &format!("steps/{step}/notices"), json!({ "notices": [], "notices_omitted": 0 })).await;
    call("PUT", &format!("steps/{step}"), json!({ "status": "succeeded" })).await;
    assert_eq!(executor.upload(ArtifactKind::Outputs, b"{}").await, StatusCode::NO_CONTENT);
    call("POST", "secrets/deployed", json!({ "present": [], "absent": [] })).await;
    call("POST", &format!("apply/complete?tfstate_sha256={sha256}"), json!({ "summary": null })).await;

    assert_eq!(world.status(&run).await, "applied");
    assert_eq!(world.plane.count("SELECT count(*) FROM state_versions").await, 1);
}

fn described(state: &str) -> Value {
    json!({ "serial": 1, "lineage": "kept", "size_bytes": state.len(), "md5": hex::encode(md5::Md5::digest(state)),
            "sha256": Sha256Digest::of(state.as_bytes()) })
}
