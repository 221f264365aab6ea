//! The database goes back in time without anybody noticing, as after a failover to a lagging standby.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use http::{Method, StatusCode};
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::protocol::RunPhase;
use plumbline_core::orchestration::{executors, failovers, leases};
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::ports::BlobError;
use plumbline_core::state_backend::tfstates::service::write_names;
use plumbline_runtime::Function;
use plumbline_test_support::api::restores::recover;
use plumbline_test_support::executors::{FakeExecutor, NO_CHANGES};
use plumbline_test_support::plane::ADMIN_EMAIL;
use plumbline_test_support::store::hooked_store::{Before, Hooked};
use plumbline_test_support::store::state_client::lock_info;
use plumbline_test_support::world::WorkspaceFixture;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

use super::maintenance::world;
use super::restores::{back_up, restore};

const RESOURCES: [&str; 2] = ["a", "b"];
/// From the request for a run to its completion.
const STEPS: usize = 12;

/// A user who wants two resources, and executors that behave like Terraform.
struct Story<'w> {
    world: &'w WorkspaceFixture,
    /// Every creation in the cloud.
    ledger: Vec<&'static str>,
    step: usize,
    /// The standby has everything before the first step, and is promoted before the second.
    failover: (usize, usize),
    survives: bool,
}

fn state(serial: i64, names: &[&str]) -> Value {
    let resource = |name: &&str| json!({ "mode": "managed", "type": "terraform_data", "name": name, "instances": [{ "attributes": { "id": name } }] });
    json!({ "version": 4, "serial": serial, "lineage": "l", "resources": Vec::from_iter(names.iter().map(resource)) })
}

fn names_in(state: &Value) -> BTreeSet<String> {
    let resources = state["resources"].as_array().into_iter().flatten();
    resources.map(|one| one["name"].as_str().unwrap().to_owned()).collect()
}

async fn read_states(world: &WorkspaceFixture, keys: &str) -> Vec<Value> {
    let (rows, mut states) =
        (world.plane.db().conn().await.unwrap().query(keys, &[]).await.unwrap(), Vec::new());
    for row in rows {
        states.push(serde_json::from_slice(&world.plane.deps.blobs.get(row.get(0)).await.unwrap()).unwrap());
    }
    states
}

async fn current(world: &WorkspaceFixture) -> Value {
    read_states(world, "SELECT head_key FROM tfstates WHERE head_key IS NOT NULL")
        .await
        .pop()
        .unwrap_or_default()
}

async fn directory(world: &WorkspaceFixture) -> String {
    let head =
        world.plane.db().conn().await.unwrap().query_one("SELECT head_key FROM tfstates", &[]).await.unwrap();
    head.get::<_, &str>(0).rsplit_once('/').unwrap().0.to_owned()
}

async fn blocked(world: &WorkspaceFixture) -> Value {
    world.get(&format!("workspaces/{}", world.workspace)).await.1["blocked"].take()
}

/// Every executor has exited, and the reconciler notices.
async fn reconcile(world: &WorkspaceFixture) {
    let deps = world.plane.as_function(Function::Reconciler);
    let live = world.plane.db().conn().await.unwrap().query("SELECT id FROM executors", &[]).await.unwrap();
    for executor in live {
        let mut conn = deps.db.conn().await.unwrap();
        let tx = conn.begin().await.unwrap();
        executors::service::mark_stopped(&tx, executor.get(0), "it exited").await.unwrap();
        tx.commit().await.unwrap();
    }
    leases::judge_silent(&deps).await.unwrap();
    failovers::sweep(&deps).await.unwrap();
    world.run_sql("UPDATE tasks SET run_after = plumbline_now()").await;
}

impl Story<'_> {
    /// Returns whether whoever was about to act is still alive.
    async fn next(&mut self) -> bool {
        let ((lost_from, promoted_at), step) = (self.failover, self.step);
        self.step += 1;
        if step == lost_from {
            back_up(&self.world.plane).await;
        }
        if step == promoted_at {
            restore(&self.world.plane).await;
        }
        step != promoted_at || self.survives
    }

    /// Does what is due. Returns `false` once the workspace is blocked or has both resources.
    async fn act(&mut self) -> bool {
        let world = self.world;
        if self.step > self.failover.1 {
            reconcile(world).await;
        }
        self.next().await;
        if self.step - 1 == self.failover.1 {
            reconcile(world).await;
        }
        let runs = world.get("runs").await.1;
        let run = &runs["items"][0];
        if let Some(executor) = FakeExecutor::try_start(&world.plane).await {
            match executor.bundle.phase {
                RunPhase::Plan => self.plan(&executor).await,
                RunPhase::Apply => _ = Box::pin(self.apply(&executor)).await,
            }
        } else if run["status"] == "awaiting_approval" {
            world.post(&format!("approvals/{}/approve", run["id"].as_str().unwrap()), json!({})).await;
        } else if !blocked(world).await.is_null() || names_in(&current(world).await).len() == RESOURCES.len()
        {
            return self.step <= self.failover.1;
        } else {
            world.trigger("apply").await;
        }
        true
    }

    async fn plan(&self, executor: &FakeExecutor<'_>) {
        let known = names_in(&current(self.world).await);
        let change = |name| json!({ "address": format!("terraform_data.{name}"), "mode": "managed", "change": { "actions": ["create"] } });
        let mut plan: Value = serde_json::from_str(NO_CHANGES).unwrap();
        plan["resource_changes"] =
            RESOURCES.iter().filter(|name| !known.contains(**name)).map(change).collect();
        assert_eq!(executor.plan(&plan.to_string()).await.0, StatusCode::NO_CONTENT);
    }

    /// Stops at the first refusal.
    async fn apply(&mut self, executor: &FakeExecutor<'_>) -> Option<()> {
        let (lock, mut last) = (executor.bundle.executor_id.to_string(), current(self.world).await);
        let info: Value = serde_json::from_str(&lock_info(&lock)).unwrap();
        let call = async |method, path: &str, body| {
            executor.call(method, path, body).await.0.is_success().then_some(())
        };
        (self.next().await && executor.begin_apply().await.0.is_success()).then_some(())?;
        self.next().await.then_some(())?;
        call(Method::POST, "state/lock", info.clone()).await?;
        for (at, name) in RESOURCES.into_iter().enumerate() {
            if !names_in(&last).contains(name) {
                self.next().await.then_some(())?;
                self.ledger.push(name);
                self.next().await.then_some(())?;
                last = state(last["serial"].as_i64().unwrap_or(0) + 1, &RESOURCES[..=at]);
                call(Method::PUT, &format!("state?ID={lock}"), last.clone()).await?;
            }
        }
        self.next().await.then_some(())?;
        call(Method::DELETE, "state/lock", info).await?;
        self.next().await.then_some(())?;
        let sha256 = Sha256Digest::of(last.to_string().as_bytes());
        call(Method::POST, &format!("apply/complete?tfstate_sha256={sha256}"), json!({})).await
    }

    /// The resources in the state, in quarantine, or named as unrecorded.
    async fn accounted_for(&self) -> BTreeSet<String> {
        let world = self.world;
        let mut names = names_in(&current(world).await);
        let quarantined =
            read_states(world, "SELECT key FROM quarantined_states WHERE resolved_at IS NULL").await;
        names.extend(quarantined.iter().flat_map(names_in));
        if let Some(run) = blocked(world).await["run_id"].as_str() {
            let unrecorded = world.get(&format!("runs/{run}/unrecorded-resources")).await.1;
            let addresses =
                unrecorded["items"].as_array().unwrap().iter().map(|one| one["address"].as_str().unwrap());
            names.extend(addresses.map(|address| address.replace("terraform_data.", "")));
        }
        names
    }
}

async fn play(world: &WorkspaceFixture, failover: (usize, usize), survives: bool) -> Story<'_> {
    let mut story = Story { world, ledger: Vec::new(), step: 0, failover, survives };
    while Box::pin(story.act()).await {
        assert!(story.step < 4 * STEPS, "{failover:?} does not end: {}", world.get("runs").await.1);
    }
    story
}

#[tokio::test]
async fn no_seeded_failover_creates_a_resource_twice_or_loses_one() {
    let mut outcomes = BTreeSet::new();
    for seed in 0..30 {
        let mut rng = StdRng::seed_from_u64(seed);
        let lost_from = rng.random_range(0..STEPS);
        let (failover, survives) =
            ((lost_from, rng.random_range(lost_from + 1..=STEPS)), rng.random_bool(0.5));
        let world = world().await;

        let story = play(&world, failover, survives).await;

        let (created, accounted) = (
            BTreeSet::from_iter(story.ledger.iter().map(|name| (*name).to_owned())),
            story.accounted_for().await,
        );
        let context = format!("seed {seed}: {failover:?}, survives: {survives}, ledger: {:?}", story.ledger);
        assert_eq!(created.len(), story.ledger.len(), "{context}");
        assert!(created.is_subset(&accounted), "{context}: only {accounted:?}");
        let is_blocked = !blocked(&world).await.is_null();
        assert!(!is_blocked || failover.1 > 4, "{context}: blocked although no apply had begun");
        outcomes.insert(is_blocked);
    }
    assert_eq!(outcomes.len(), 2);
}

#[tokio::test]
async fn a_lost_state_is_quarantined_and_either_decision_is_final() {
    // Before the approval, after it, after the start, and between the last write and the completion.
    for (failover, decision) in
        [((2, STEPS), "promote"), ((3, STEPS), "discard"), ((6, STEPS), "promote"), ((9, 10), "discard")]
    {
        let world = world().await;
        play(&world, failover, true).await;
        assert!(!blocked(&world).await.is_null(), "{failover:?}");

        let path = format!("workspaces/{}", world.workspace);
        let quarantined = world.get(&format!("{path}/quarantined-states")).await.1["items"].take();
        assert_eq!(
            (quarantined.as_array().unwrap().len(), &quarantined[0]["serial"]),
            (1, &json!(2)),
            "{failover:?}"
        );
        let id = quarantined[0]["id"].as_str().unwrap();
        assert!(world.post(&format!("quarantined-states/{id}/{decision}"), json!({})).await.0.is_success());
        assert_eq!(
            world.post(&format!("{path}/unblock"), json!({ "note": "checked" })).await.0,
            StatusCode::OK
        );

        world.applying().await;
    }
}

/// The next statement finds another Postgres server.
async fn change_server(world: &WorkspaceFixture) {
    world.run_sql("UPDATE workspaces SET compared_server_at = 'epoch'").await;
    world.run_sql("UPDATE state_versions SET server_started_at = 'epoch'").await;
}

#[tokio::test]
async fn a_crashed_repeated_or_refused_write_blocks_nothing_and_a_lost_write_of_a_user_does() {
    for (stray, has_failed_over, is_lost) in [
        (state(3, &["c"]), false, false),
        (state(2, &RESOURCES), true, false),
        (state(1, &["c"]), true, false),
        (json!("cut"), true, false),
        (state(3, &["c"]), true, true),
    ] {
        let world = world().await;
        play(&world, (0, 1), true).await;
        let later = format!("{}/{}.tfstate", directory(&world).await, uuid::Uuid::now_v7());
        world.plane.deps.blobs.put(&later, stray.to_string().into(), "application/json").await.unwrap();
        if has_failed_over {
            change_server(&world).await;
        }
        let run = world.planned().await;
        world.post(&format!("approvals/{run}/approve"), json!({})).await;

        let executor = FakeExecutor::start(&world.plane).await;
        let statuses = [executor.begin_apply().await.0, executor.begin_apply().await.0];

        assert_eq!(statuses.map(|status| status.is_success()), [!is_lost; 2], "{stray}");
        assert_eq!(blocked(&world).await.is_null(), !is_lost, "{stray}");
    }
}

#[tokio::test]
async fn a_lost_apply_is_found_without_another_one_and_before_its_state_is_exported_or_deleted() {
    for first in ["sweep", "cancel", "recovery", "export", "delete", "quarantine"] {
        let world = world().await;
        let path = format!("workspaces/{}", world.workspace);
        let mut story =
            Story { world: &world, ledger: Vec::new(), step: 0, failover: (2, usize::MAX), survives: true };
        while names_in(&current(&world).await).len() < RESOURCES.len() {
            Box::pin(story.act()).await;
        }
        restore(&world.plane).await;
        change_server(&world).await;

        match first {
            "sweep" => reconcile(&world).await,
            "cancel" => {
                let run = world.get("runs").await.1["items"][0]["id"].take();
                world.post(&format!("runs/{}/cancel", run.as_str().unwrap()), json!({})).await;
                reconcile(&world).await;
            }
            "recovery" => drop(recover(&world.plane).await),
            "export" => {
                world
                    .run_sql(
                        "UPDATE launch_budget SET paused_at = now(), paused_by = 'a', pause_reason = 'b'",
                    )
                    .await;
                assert_ne!(world.get("current-states").await.1["items"][0]["doubts"], json!([]));
            }
            "delete" => {
                let token = world.plane.login(ADMIN_EMAIL).await;
                let (_, _, refusal) =
                    world.plane.call("DELETE", &format!("/api/v1/{path}"), token.as_str(), None).await;
                assert_eq!(refusal["type"], "urn:plumbline:problem:workspace-has-resources");
            }
            _ => {
                assert_eq!(world.get(&format!("{path}/quarantined-states")).await.1["items"][0]["serial"], 2)
            }
        }

        // The recovery ends all sessions.
        let world = WorkspaceFixture { token: world.plane.login(ADMIN_EMAIL).await, ..world };
        let run = world.get("runs").await.1["items"][0].take();
        assert_eq!(
            (&run["status"], &run["id"]),
            (&json!("cancelled"), &blocked(&world).await["run_id"]),
            "{first}"
        );
        let unblock = json!({ "note": "checked", "discard_newer_state": true });
        assert_eq!(world.post(&format!("{path}/unblock"), unblock).await.0, StatusCode::OK);
        let unrecorded =
            world.get(&format!("runs/{}/unrecorded-resources", run["id"].as_str().unwrap())).await.1;
        assert_eq!(unrecorded["items"].as_array().unwrap().len(), RESOURCES.len(), "{first}");
    }
}

#[tokio::test]
async fn an_empty_apply_is_not_skipped_before_its_workspace_is_compared() {
    let world = world().await;
    change_server(&world).await;
    let body = json!({ "workspace_id": world.workspace, "command": "apply",
                       "auto_approve_if_no_changes": true, "auto_approve_skip_apply": true });
    let run = world.post("runs", body).await.1;

    FakeExecutor::start(&world.plane).await.plan(NO_CHANGES).await;

    assert_eq!(world.status(run["id"].as_str().unwrap()).await, "applying");
    assert_eq!(world.live_tasks("run_apply").await, 1);
}

#[tokio::test]
async fn a_restart_that_loses_nothing_is_compared_once_and_a_later_push_hides_no_lost_state() {
    let world = world().await;
    play(&world, (0, 1), true).await;
    let deps = world.plane.as_function(Function::Reconciler);
    change_server(&world).await;
    assert_eq!((failovers::sweep(&deps).await.unwrap(), failovers::sweep(&deps).await.unwrap()), (1, 0));
    assert!(blocked(&world).await.is_null());

    let lost = format!("{}/{}.tfstate", directory(&world).await, uuid::Uuid::now_v7());
    deps.blobs.put(&lost, state(3, &["c"]).to_string().into(), "application/json").await.unwrap();
    change_server(&world).await;
    let first =
        world.get(&format!("workspaces/{}/state-versions", world.workspace)).await.1["items"][1]["id"].take();
    let rollback = format!("state-versions/{}/rollback", first.as_str().unwrap());
    assert!(world.post(&rollback, json!({})).await.0.is_success());
    failovers::sweep(&deps).await.unwrap();

    let quarantined = read_states(&world, "SELECT key FROM quarantined_states").await;
    assert_eq!(quarantined, [state(3, &["c"])]);
}

#[tokio::test]
async fn a_server_whose_store_lacks_its_states_is_not_ready() {
    let world = world().await;
    play(&world, (0, 1), true).await;
    assert_eq!(world.get("health/ready").await.0, StatusCode::OK);
    for key in world.plane.deps.blobs.list_after(&directory(&world).await, None).await.unwrap().unwrap() {
        world.plane.deps.blobs.delete(&key).await.unwrap();
    }
    let status = async |path| world.plane.call("GET", path, "", None).await.0;
    assert_eq!(status("/api/v1/health/ready").await, StatusCode::SERVICE_UNAVAILABLE);
    assert_eq!(status("/api/v1/health/ready?object_store=false").await, StatusCode::OK);
}

/// Records the calls, and fails one kind of them.
#[derive(Clone, Debug, Default)]
struct Calls(Arc<Mutex<(Vec<&'static str>, &'static str)>>);

#[async_trait::async_trait]
impl Before for Calls {
    fn can_list(&self) -> bool {
        true
    }

    async fn other(&self, call: &'static str) -> Result<(), BlobError> {
        let mut seen = self.0.lock().unwrap();
        seen.0.push(call);
        if seen.1 == call { Err(BlobError::Unavailable("it is down".into())) } else { Ok(()) }
    }
}

#[tokio::test]
async fn an_apply_takes_two_requests_and_waits_for_the_store_without_a_block() {
    let (mut world, calls) = (world().await, Calls::default());
    world.plane.deps.blobs =
        Arc::new(Hooked { store: world.plane.deps.blobs.clone(), before: calls.clone() });
    for failing in ["", "", "get", "replace"] {
        let run = world.planned().await;
        world.post(&format!("approvals/{run}/approve"), json!({})).await;
        let executor = FakeExecutor::start(&world.plane).await;
        *calls.0.lock().unwrap() = (Vec::new(), failing);

        let body = json!({ "plan_sha256": executor.bundle.plan.as_ref().unwrap().sha256 });
        let token = executor.bundle.token.as_str();
        let status = world.plane.call("POST", "/executor/v1/apply/begin", token, body).await.0;

        if failing.is_empty() {
            assert_eq!((status, calls.0.lock().unwrap().0.len()), (StatusCode::NO_CONTENT, 2));
        } else {
            assert_eq!(status, StatusCode::SERVICE_UNAVAILABLE, "{failing}");
            calls.0.lock().unwrap().1 = "";
            assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT, "{failing}");
        }
        assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
    }
    assert!(blocked(&world).await.is_null());
}

#[tokio::test]
async fn the_recovery_after_a_restore_reports_an_apply_without_a_state_once() {
    let world = world().await;
    back_up(&world.plane).await;
    let (run, _) = world.applying().await;
    restore(&world.plane).await;

    let findings = recover(&world.plane).await;

    assert_eq!((findings.len(), &findings[0]["detail"]), (1, &json!(format!("run {run}"))));
    assert!(recover(&world.plane).await.is_empty());
}

#[tokio::test]
async fn the_alerts_count_blocked_workspaces_and_applies_that_cannot_save() {
    let world = world().await;
    let counts = async || {
        let all = failovers::count_troubles(&world.plane.as_function(Function::Api).db.conn().await.unwrap())
            .await
            .unwrap();
        [all.unsaved_applies, all.blocked_workspaces]
    };
    let (_, executor) = world.applying().await;
    assert_eq!(executor.call(Method::POST, "apply/unsaved", Value::Null).await.0, StatusCode::NO_CONTENT);
    assert_eq!(counts().await, [1, 0]);
    world.plane.advance(Duration::from_secs(91)).await;
    assert_eq!(counts().await, [0, 0]);
    reconcile(&world).await;
    assert_eq!(counts().await, [0, 1]);
}

#[tokio::test]
async fn the_object_store_names_the_workspace_of_each_state_until_it_is_deleted() {
    let world = world().await;
    play(&world, (0, 1), true).await;
    let deps = world.plane.as_function(Function::Reconciler);
    let key = format!("{}.json", directory(&world).await);

    for name in ["first", "renamed"] {
        world.run_sql(&format!("UPDATE workspaces SET name = '{name}', environment = 'prod'")).await;
        assert_eq!((write_names(&deps).await.unwrap(), write_names(&deps).await.unwrap()), (1, 0));
        let names: Value = serde_json::from_slice(&deps.blobs.get(&key).await.unwrap()).unwrap();
        assert_eq!(names, json!({ "business_unit": "default", "environment": "prod", "workspace": name }));
    }

    world.run_sql("DELETE FROM workspaces").await;
    let conn = world.plane.db().conn().await.unwrap();
    let released = conn.query("SELECT FROM object_removals WHERE key LIKE '%.json' AND class = 'state' AND (key = $1 OR key LIKE '%/last-apply.json')", &[&key]).await;
    assert_eq!(released.unwrap().len(), 2);
}
