//! Workspaces that keep their backend: settings, the pin, staleness and the read-only copy.

use plumbline_core::formats::ids::StateVersionId;
use plumbline_core::formats::notices::Notice;
use plumbline_core::formats::protocol::PinnedState;
use plumbline_core::formats::protocol::units::outputs_digest;
use plumbline_test_support::executors::{external_report, external_tfstate};
use plumbline_test_support::plane::slug;
use plumbline_test_support::store::resources::index_queued;

use super::*;

async fn change(world: &WorkspaceFixture, workspace: &str, change: Value) -> (StatusCode, Value) {
    let path = format!("/api/v1/workspaces/{workspace}/backend");
    let (status, _, answer) = world.plane.call("PUT", &path, world.token.as_str(), change).await;
    (status, answer)
}

async fn external() -> WorkspaceFixture {
    let world = WorkspaceFixture::new().await;
    let (status, answer) = change(&world, &world.workspace, json!({ "state_mode": "external" })).await;
    assert_eq!(status, StatusCode::OK, "{answer}");
    world
}

/// Reports a backend, sends the copy if it is asked for, and returns the verdict.
async fn report(
    world: &WorkspaceFixture,
    executor: &FakeExecutor<'_>,
    key: &str,
    serial: Option<i64>,
) -> Value {
    let (status, verdict) = executor.call(Method::POST, "external-state", external_report(key, serial)).await;
    assert_eq!(status, StatusCode::OK, "{verdict}");
    if let Some(url) = verdict["upload"]["request"]["url"].as_str() {
        let key = url.split('?').next().unwrap().split("/blobs/").nth(1).unwrap();
        let body = external_tfstate(serial.unwrap());
        world.plane.deps.blobs.put(key, body.into(), "application/json").await.unwrap();
        let commit =
            format!("external-state/copies/{}/commit", verdict["upload"]["upload_id"].as_str().unwrap());
        assert_eq!(executor.call(Method::POST, &commit, json!({})).await.0, StatusCode::NO_CONTENT);
    }
    verdict
}

/// Plans a new run with these fields, and returns its ID and the problem with its state.
async fn plan(world: &WorkspaceFixture, mut run: Value, key: &str, serial: Option<i64>) -> (String, Value) {
    run.as_object_mut().unwrap().entry("workspace_id").or_insert_with(|| json!(world.workspace));
    let (status, run) = world.post("runs", run).await;
    assert_eq!(status, StatusCode::CREATED, "{run}");
    let mut executor = FakeExecutor::start(&world.plane).await;
    let problem = report(world, &executor, key, serial).await["problem"].take();
    if problem["severity"] == "error" {
        executor.fail("permanent", "refused").await;
    } else {
        // The fake takes its plan's base from the bundle.
        executor.bundle.state = serial.map(|serial| PinnedState {
            version_id: StateVersionId(uuid::Uuid::nil()),
            serial,
            lineage: "kept".into(),
            size_bytes: 1,
            sha256: plumbline_core::formats::digest::Sha256Digest::of(b""),
        });
        let (status, answer) = executor.plan(ADDS_ONE).await;
        assert_eq!(status, StatusCode::NO_CONTENT, "{answer}");
    }
    (run["id"].as_str().unwrap().to_owned(), problem)
}

async fn approved<'w>(world: &'w WorkspaceFixture, run: &str) -> FakeExecutor<'w> {
    let (status, answer) = world.post(&format!("approvals/{run}/approve"), json!({})).await;
    assert_eq!(status, StatusCode::OK, "{answer}");
    FakeExecutor::start(&world.plane).await
}

async fn workspace(world: &WorkspaceFixture) -> Value {
    world.get(&format!("workspaces/{}", world.workspace)).await.1
}

async fn versions(world: &WorkspaceFixture) -> Vec<Value> {
    let (_, page) = world.get(&format!("workspaces/{}/state-versions", world.workspace)).await;
    page["items"].as_array().unwrap().clone()
}

#[tokio::test]
async fn settings_hold_no_secret_and_never_leave_a_state_behind() {
    let world = external().await;
    for entry in ["secret_key=hunter2", "address=https://me:hunter2@example.com", "../outside.hcl"] {
        let (status, problem) = change(&world, &world.workspace, json!({ "backend_config": [entry] })).await;
        assert_eq!((status, &problem["field"]), (StatusCode::UNPROCESSABLE_ENTITY, &json!("backend_config")));
        assert!(!problem.to_string().contains("hunter2"), "{problem}");
    }
    let (_, changed) =
        change(&world, &world.workspace, json!({ "backend_config": ["./a.hcl", "key=app"] })).await;
    assert_eq!(changed["backend_config"], json!(["a.hcl", "key=app"]));

    plan(&world, json!({ "command": "plan" }), "app", Some(1)).await;
    assert!(!format!("{:?}", world.plane.every_row().await).contains("must-not-be-stored"));
    let (_, problem) = change(&world, &world.workspace, json!({ "state_mode": "managed" })).await;
    assert!(problem["detail"].as_str().unwrap().contains("plumb workspace adopt"), "{problem}");

    world.run_sql("UPDATE workspaces SET state_mode = 'managed', backend_config = '{}'").await;
    let (_, problem) = change(&world, &world.workspace, json!({ "state_mode": "external" })).await;
    assert_eq!(problem["field"], "state_mode", "Plumbline has a state now: {problem}");
}

#[tokio::test]
async fn the_write_of_an_apply_whose_copy_failed_is_no_change_made_elsewhere() {
    let world = external().await;
    let (run, _) = plan(&world, json!({ "command": "apply" }), "app", Some(1)).await;
    let executor = approved(&world, &run).await;
    report(&world, &executor, "app", Some(1)).await;
    assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
    executor.call(Method::POST, "external-state", external_report("app", Some(2))).await;
    executor.apply_done().await;

    // Without a copy of serial 2, another serial cannot be compared by resource.
    for (serial, warnings) in [(2, 0), (3, 1)] {
        let (run, _) =
            plan(&world, json!({ "command": "plan", "branch": "other" }), "app", Some(serial)).await;
        let (_, review) = world.get(&format!("runs/{run}/review")).await;
        assert_eq!(review["undoes"].as_array().unwrap().len(), warnings, "{review}");
    }
}

#[tokio::test]
async fn an_apply_reaches_its_terraform_workspace_as_its_plan_did() {
    let world = external().await;
    world.run_sql("UPDATE workspaces SET terraform_workspace = 'qa'").await;
    // The plan finds a state, after which the stack is no longer new.
    let (run, _) = plan(&world, json!({ "command": "apply" }), "app", Some(1)).await;
    world.run_sql("UPDATE runs SET is_new_stack = true").await;
    world.post(&format!("approvals/{run}/approve"), json!({})).await;

    let (_, launch) = claim_and_prepare(&world.plane).await.unwrap();
    let (_, bundle) = trade(&world.plane, &launch.ticket, &nonce(1)).await;

    assert_eq!((&bundle["phase"], &bundle["is_new_stack"]), (&json!("apply"), &json!(true)), "{bundle}");
}

#[tokio::test]
async fn only_the_tracked_branch_or_an_admin_sets_the_pin() {
    let world = external().await;
    let on = |branch: &str, command: &str| json!({ "command": command, "branch": branch });
    let accept = format!("workspaces/{}/backend/accept", world.workspace);

    assert_eq!(plan(&world, on("feature", "plan"), "other", Some(9)).await.1, Value::Null);
    assert_eq!(plan(&world, on("feature", "apply"), "other", Some(9)).await.1["severity"], "error");
    assert_eq!(workspace(&world).await["external_state"]["location"], Value::Null);
    assert_eq!(versions(&world).await.len(), 0);

    assert_eq!(plan(&world, json!({ "command": "plan" }), "app", Some(1)).await.1, Value::Null);
    assert_eq!(workspace(&world).await["external_state"]["location"], "s3 (bucket=states, key=app)");
    assert_eq!(world.post(&accept, json!({ "start_empty": true })).await.0, StatusCode::UNPROCESSABLE_ENTITY);

    let twin = world.add_workspace(json!({})).await;
    change(&world, &twin, json!({ "state_mode": "external" })).await;
    let (_, problem) =
        plan(&world, json!({ "command": "apply", "workspace_id": twin }), "app", Some(1)).await;
    assert!(problem["summary"].as_str().unwrap().contains("belongs to the workspace net"), "{problem}");

    assert_eq!(plan(&world, json!({ "command": "drift" }), "moved", None).await.1["severity"], "error");
    let (run, problem) = plan(&world, json!({ "command": "plan" }), "moved", Some(1)).await;
    assert_eq!((&problem["code"], &problem["severity"]), (&json!("unaccepted_backend"), &json!("warning")));
    assert_eq!(workspace(&world).await["health"]["reasons"][0]["code"], "unaccepted_backend");
    let (_, accepted) = world.post(&accept, json!({ "run_id": run })).await;
    assert_eq!(accepted["external_state"]["location"], "s3 (bucket=states, key=moved)", "{accepted}");
    assert_eq!(accepted["external_state"]["unaccepted"], Value::Null);
}

#[tokio::test]
async fn the_state_of_a_deleted_workspace_keeps_its_approval_rules_until_an_admin_decides() {
    for is_accepted in [false, true] {
        let world = external().await;
        let edit = async |method: &str, id: &str, body: Option<Value>| {
            let (path, any) = (format!("/api/v1/workspaces/{id}"), [("If-Match", "*")]);
            let (status, _, answer) =
                world.plane.call_with(method, &path, world.token.as_str(), body, &any).await;
            assert!(status.is_success(), "{answer}");
        };
        let gold = json!({ "tags": { "tier": "gold" } });
        world.post("approval-rules", json!({ "name": "gold", "risk_min": "no_op", "selector": gold })).await;
        edit("PUT", &world.workspace, Some(gold.clone())).await;
        plan(&world, json!({ "command": "plan" }), "ledger", Some(1)).await;
        let successor = world.add_workspace(json!({})).await;
        edit("DELETE", &world.workspace, None).await;
        change(&world, &successor, json!({ "state_mode": "external" })).await;
        let apply = json!({ "command": "apply", "workspace_id": successor });

        plan(&world, apply.clone(), "copy", Some(1)).await.1["severity"]
            .as_str()
            .expect("a copy has the same resources");
        let (run, problem) = plan(&world, apply.clone(), "ledger", Some(1)).await;
        assert_eq!([&problem["code"], &problem["severity"]], ["unaccepted_backend", "error"]);
        assert!(problem["summary"].as_str().unwrap().ends_with("approval rules: gold"), "{problem}");

        if is_accepted {
            world.post(&format!("workspaces/{successor}/backend/accept"), json!({ "run_id": run })).await;
        } else {
            edit("PUT", &successor, Some(gold)).await;
        }
        assert_eq!(plan(&world, apply, "ledger", Some(1)).await.1, Value::Null);
    }
}

#[tokio::test]
async fn an_old_run_does_not_settle_what_a_later_one_found_and_points_out_a_rename() {
    let world = external().await;
    let accept = format!("workspaces/{}/backend/accept", world.workspace);
    plan(&world, json!({ "command": "plan" }), "app", Some(1)).await;
    let (old, _) = plan(&world, json!({ "command": "plan" }), "moved", Some(1)).await;
    let (later, problem) = plan(&world, json!({ "command": "plan" }), "typo", Some(1)).await;
    let old_text = Notice::warning("of_release_0_5_0", "Old").remedy("Run `plumb run plan net`.");
    let (conn, reported) =
        (world.plane.db().conn().await.unwrap(), [serde_json::from_value(problem).unwrap(), old_text]);
    plumbline_core::delivery::runs::notices::add(&conn, later.parse().unwrap(), &reported).await.unwrap();
    drop(conn);

    let (_, accepted) = world.post(&accept, json!({ "run_id": old })).await;
    assert_eq!(accepted["external_state"]["unaccepted"]["run_id"], later, "{accepted}");

    let remedy = async || world.run(&later).await["notices"].to_string();
    assert!(!remedy().await.contains("renamed"));
    world.run_sql("UPDATE workspaces SET former_names = ARRAY[name], name = 'edge'").await;
    for text in ["accept-backend edge --run", "use `edge` instead. Run `plumb run plan net`"] {
        assert!(remedy().await.contains(text), "{}", remedy().await);
    }
}

#[tokio::test]
async fn of_two_workspaces_with_one_location_only_the_one_that_an_admin_chose_applies() {
    let world = external().await;
    let repository = workspace(&world).await["repo_url"].take();
    let twin = world.add_workspace(json!({ "repo_url": repository, "var_files": ["prod.tfvars"] })).await;
    world.run_sql("UPDATE workspaces SET tf_working_dir = '.', state_mode = 'external'").await;
    let apply = async |id: &str| {
        plan(&world, json!({ "command": "apply", "workspace_id": id }), "app", Some(1)).await
    };
    let choose = async |id: &str, run| {
        world.post(&format!("workspaces/{id}/backend/accept"), json!({ "run_id": run })).await.0
    };

    let (first, problem) = apply(&world.workspace).await;
    assert!(problem["summary"].as_str().unwrap().contains("only one can manage it"), "{problem}");
    let (second, problem) = apply(&twin).await;
    assert_eq!(problem["severity"], "error");

    assert_eq!(choose(&twin, second).await, StatusCode::OK);
    assert_eq!(apply(&world.workspace).await.1["severity"], "error");
    let (run, problem) = apply(&twin).await;
    assert_eq!(problem, Value::Null);

    let executor = approved(&world, &run).await;
    report(&world, &executor, "app", Some(1)).await;
    assert_eq!(choose(&world.workspace, first).await, StatusCode::OK);
    let begin = json!({ "plan_sha256": executor.bundle.plan.as_ref().unwrap().sha256 });
    assert_eq!(slug(&executor.call(Method::POST, "apply/begin", begin).await.1), "stale-plan");
}

#[tokio::test]
async fn a_state_that_another_workspace_stores_is_pinned_only_once_an_admin_accepts_it() {
    let world = external().await;
    plan(&world, json!({ "command": "plan" }), "app", Some(1)).await;
    world.run_sql("UPDATE workspaces SET state_mode = 'managed'").await;
    world.run_sql("DELETE FROM state_pins").await;
    let twin = world.add_workspace(json!({})).await;
    change(&world, &twin, json!({ "state_mode": "external" })).await;
    let request = json!({ "command": "plan", "workspace_id": twin });

    let (run, problem) = plan(&world, request.clone(), "app", Some(1)).await;
    assert!(problem["summary"].as_str().unwrap().contains("belongs to the workspace net"), "{problem}");

    world.post(&format!("workspaces/{twin}/backend/accept"), json!({ "run_id": run })).await;
    assert_eq!(plan(&world, request, "app", Some(1)).await.1, Value::Null);
}

#[tokio::test]
async fn a_copy_under_another_key_is_applied_only_once_an_admin_accepts_it() {
    let world = external().await;
    plan(&world, json!({ "command": "plan" }), "app", Some(2)).await;
    let twin = world.add_workspace(json!({})).await;
    change(&world, &twin, json!({ "state_mode": "external" })).await;
    let request = json!({ "command": "apply", "workspace_id": twin });

    let (run, problem) = plan(&world, request.clone(), "copy", Some(1)).await;
    assert!(problem["summary"].as_str().unwrap().contains("lineage of the workspace net"), "{problem}");
    assert_eq!(world.status(&run).await, "failed");

    world.post(&format!("workspaces/{twin}/backend/accept"), json!({ "run_id": run })).await;
    assert_eq!(plan(&world, request, "copy", Some(1)).await.1, Value::Null);
    assert_eq!(plan(&world, json!({ "command": "plan" }), "app", Some(2)).await.1, Value::Null);
}

#[tokio::test]
async fn an_auto_apply_rule_warns_if_it_covers_a_kept_state() {
    let world = external().await;
    for (name, warns) in [("net", true), ("other", false)] {
        let rule = json!({ "name": name, "selector": { "names": [name] }, "max_risk": "in_place" });
        let (status, rule) = world.post("auto-apply-rules", rule).await;
        assert_eq!(
            (status, rule["warnings"].to_string().contains("kept backend")),
            (StatusCode::CREATED, warns)
        );
    }
}

#[tokio::test]
async fn an_apply_begins_only_on_the_planned_serial_and_leaves_a_copy() {
    let world = external().await;
    plan(&world, json!({ "command": "plan" }), "app", Some(1)).await;
    // The copy stays at serial 1, because this is not the tracked branch.
    let apply = || json!({ "command": "apply", "branch": "feature" });
    for found in [None, Some(("app", 3)), Some(("other", 2))] {
        let (run, _) = plan(&world, apply(), "app", Some(2)).await;
        let executor = approved(&world, &run).await;
        if let Some((key, serial)) = found {
            report(&world, &executor, key, Some(serial)).await;
        }
        assert_eq!(slug(&executor.begin_apply().await.1), "stale-plan", "{found:?}");
        assert_eq!(world.run(&run).await["status_reason"], "stale_plan");
    }

    let (run, _) = plan(&world, apply(), "app", Some(2)).await;
    let executor = approved(&world, &run).await;
    report(&world, &executor, "app", Some(2)).await;
    assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
    assert_eq!(workspace(&world).await["external_state"]["copy_confirmed_at"], Value::Null);
    let lock = executor.call(Method::POST, "state/lock", json!({ "ID": "l" })).await;
    assert_eq!(slug(&lock.1), "state-external");
    report(&world, &executor, "app", Some(3)).await;
    executor.apply_done().await;
    assert_eq!(Vec::from_iter(versions(&world).await.iter().map(|one| one["serial"].clone())), [3, 1]);
    assert!(workspace(&world).await["external_state"]["copy_confirmed_at"].is_string());
}

#[tokio::test]
async fn the_copy_is_never_used_as_the_state_and_does_not_prevent_deletion() {
    let world = external().await;
    for serial in [1, 2] {
        plan(&world, json!({ "command": "plan" }), "app", Some(serial)).await;
    }
    world
        .run_sql(
            "UPDATE workspaces SET state_writes = 'runs_and_people'; UPDATE state_versions SET opaque = true",
        )
        .await;
    let (id, older) = (&world.workspace, versions(&world).await[1]["id"].take());
    let pushed: Value = serde_json::from_str(&external_tfstate(3)).unwrap();
    for (method, path, body) in [
        ("GET", format!("state/{id}"), None),
        ("POST", format!("state/{id}"), Some(pushed)),
        ("POST", format!("state/{id}/lock"), Some(json!({ "ID": "l" }))),
        ("POST", format!("state/{id}/unlock"), Some(json!({ "ID": "l" }))),
        ("DELETE", format!("workspaces/{id}/state-lock"), None),
        ("POST", format!("workspaces/{id}/accept-next-lineage"), None),
        ("POST", format!("state-versions/{}/rollback", older.as_str().unwrap()), None),
    ] {
        let (_, _, problem) =
            world.plane.call(method, &format!("/api/v1/{path}"), world.token.as_str(), body).await;
        assert_eq!(slug(&problem), "state-external", "{method} {path}: {problem}");
    }
    // A managed state that cannot be read would need `force`.
    let deleted =
        world.plane.call("DELETE", &format!("/api/v1/workspaces/{id}"), world.token.as_str(), None).await;
    assert_eq!(deleted.0, StatusCode::NO_CONTENT, "{}", deleted.2);
}

#[tokio::test]
async fn a_reader_of_the_copy_is_told_how_current_it_is() {
    let world = external().await;
    plan(&world, json!({ "command": "plan" }), "app", Some(1)).await;
    let reader = world.add_workspace(json!({})).await;
    for expected in ["outputs_from_copy", "outdated_upstream_outputs"] {
        let (_, run) = world.post("runs", json!({ "workspace_id": reader, "command": "plan" })).await;
        let (run, executor) = (run["id"].as_str().unwrap(), FakeExecutor::start(&world.plane).await);
        let read = format!(
            "INSERT INTO shared_reads SELECT '{run}', workspace_id, head_version_id, head_sha256 FROM tfstates
             WHERE workspace_id = '{}'",
            world.workspace
        );
        world.run_sql(&read).await;
        executor.plan(NO_CHANGES).await;
        let notices = world.run(run).await["notices"].take();
        assert!(notices.as_array().unwrap().iter().any(|notice| notice["code"] == expected), "{notices}");
        plan(&world, json!({ "command": "plan" }), "moved", None).await;
    }
}

#[tokio::test]
async fn readers_of_a_backend_notice_changed_outputs_without_sharing() {
    let world = external().await;
    let copy = async |serial: i64| {
        plan(&world, json!({ "command": "plan" }), "app", Some(serial)).await;
        index_queued(&world.plane).await;
    };
    copy(1).await;
    world
        .run_sql(
            "UPDATE tfstates SET adopted_from = 's3 (bucket=old, key=app)' WHERE head_version_id IS NOT NULL",
        )
        .await;
    let upstream = workspace(&world).await;
    let unit = |value: &str| {
        let printed = json!({ "id": { "sensitive": false, "type": "string", "value": value } });
        let digest = outputs_digest(printed.as_object().unwrap());
        ("upstream-unit", json!({ "directory": upstream["tf_working_dir"], "outputs_sha256": digest }))
    };
    let location = |location: &str| ("adopted-upstreams", json!({ "locations": [location] }));
    let mut readers = Vec::new();
    for (name, (route, read), has_changed) in [
        ("unit", unit("one"), true),
        ("ahead", unit("changed at serial 10"), false),
        ("kept", location("s3 (bucket=states, key=app)"), true),
        ("adopted", location("s3 (bucket=old, key=app)"), true),
        ("unrelated", location("s3 (bucket=states, key=other)"), false),
    ] {
        let fields = json!({ "name": name, "repo_url": upstream["repo_url"], "tf_working_dir": name });
        let (id, mut run) = (world.add_workspace(fields).await, String::new());
        for (command, planned) in [("drift", NO_CHANGES), ("apply", ADDS_ONE)] {
            // A later plan with changes would end the confirmation by itself, unless it is of another branch.
            let branch = (command == "apply").then_some("feature");
            let new = json!({ "workspace_id": id, "command": command, "branch": branch });
            run = world.post("runs", new).await.1["id"].as_str().unwrap().to_owned();
            let executor = FakeExecutor::start(&world.plane).await;
            assert_eq!(executor.call(Method::POST, route, read.clone()).await.0, StatusCode::OK);
            assert_eq!(executor.plan(planned).await.0, StatusCode::NO_CONTENT);
        }
        assert!(!world.run(&run).await["notices"].to_string().contains("copy"), "{name}");
        readers.push((name, id, run, has_changed));
    }

    // Serial 2 has the outputs of serial 1.
    for serial in [2, 10] {
        copy(serial).await;
        for (name, id, run, has_changed) in &readers {
            let is_outdated = if serial == 10 { *has_changed } else { *name == "ahead" };
            let (code, doubts) = if is_outdated {
                ("inputs_changed", json!(["shared_outputs_changed"]))
            } else {
                ("no_drift", json!([]))
            };
            let reader = world.get(&format!("workspaces/{id}")).await.1;
            assert_eq!(reader["drift_verdict"]["code"], code, "{name} at {serial}");
            assert_eq!(world.run(run).await["doubt_codes"], doubts, "{name} at {serial}");
        }
    }
}

#[tokio::test]
async fn of_several_stacks_in_a_directory_a_unit_reads_that_of_its_own_environment() {
    let world = WorkspaceFixture::new().await;
    let add = async |directory: &str, environment: &str, name: Option<&str>| {
        let fields = json!({
            "name": format!("{directory}-{environment}"), "environment": environment, "terraform_workspace": name,
            "repo_url": "https://git.example.com/live.git", "tf_working_dir": directory,
        });
        world.add_workspace(fields).await
    };
    for (environment, name) in [("dev", None), ("prod", None), ("live", Some("blue"))] {
        add("vpc", environment, name).await;
    }
    for (environment, name, expected) in [
        ("prod", None, "vpc-prod does not share"),
        ("other", Some("blue"), "vpc-live does not share"),
        ("dev", Some("green"), "vpc-dev has another Terraform workspace name"),
        ("test", None, "several workspaces (vpc-dev, vpc-prod)"),
    ] {
        world
            .post("runs", json!({ "workspace_id": add("app", environment, name).await, "command": "plan" }))
            .await;
        let executor = FakeExecutor::start(&world.plane).await;

        let answer = executor.call(Method::POST, "upstream-unit", json!({ "directory": "vpc" })).await.1;

        assert!(answer["outputs"]["refused"].as_str().unwrap().contains(expected), "{answer}");
        executor.plan(NO_CHANGES).await;
    }
}

#[tokio::test]
async fn a_unit_never_reads_the_workspace_of_another_variant() {
    let world = WorkspaceFixture::new().await;
    let mut last = String::new();
    for (directory, stage) in [("vpc", "dev"), ("app", "prod")] {
        let fields = json!({ "name": directory, "repo_url": "https://git.example.com/live.git", "tf_working_dir": directory });
        last = world.add_workspace(fields).await;
        let variant = json!({ "variables": { "STAGE": stage } });
        let conn = world.plane.db().conn().await.unwrap();
        conn.execute("UPDATE workspaces SET variant = $2 WHERE name = $1", &[&directory, &variant])
            .await
            .unwrap();
    }
    world.post("runs", json!({ "workspace_id": last, "command": "plan" })).await;
    let executor = FakeExecutor::start(&world.plane).await;

    let answer = executor.call(Method::POST, "upstream-unit", json!({ "directory": "vpc" })).await.1;

    assert_eq!((&answer["workspace"], &answer["outputs"]), (&json!(null), &json!("in_backend")));
}
