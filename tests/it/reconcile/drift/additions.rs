//! Unmanaged additions: how checks, applies, other states and acceptances change them.

use http::{Method, StatusCode};
use plumbline_core::delivery::drift::additions::service::resolve_indexed;
use plumbline_core::formats::plans::additions::{PlanAdditions, find_additions};
use plumbline_core::platform::access::Role;
use plumbline_core::platform::tasks::{self, TaskClass, TaskKind};
use plumbline_core::state_backend::resources;
use plumbline_runtime::Function;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

use super::reports::{apply, report, start};
use super::{CLEAN, DriftExt as _, is, subscribe};

const SEPARATE_RULES: &str = r#"resource "aws_security_group" "db" {}"#;
const IGNORED_RULES: &str =
    "resource \"aws_security_group\" \"db\" {\n ingress {}\n lifecycle {\n ignore_changes = all\n}\n}";

/// What an executor finds in a group that has these ports open in the state and in the cloud.
fn found(source: &str, in_state: &[u16], in_cloud: &[u16]) -> PlanAdditions {
    let group = |ports: &[u16]| {
        let rule = |port| json!({ "protocol": "tcp", "from_port": port, "to_port": port, "cidr_blocks": ["0.0.0.0/0"] });
        json!({ "id": "sg-1", "ingress": ports.iter().map(rule).collect::<Value>() })
    };
    let resource = json!({ "address": "aws_security_group.db", "type": "aws_security_group", "values": group(in_cloud),
        "sensitive_values": {} });
    let change = json!({ "before": group(in_state), "after": group(in_cloud), "before_sensitive": {}, "after_sensitive": {} });
    let plan = json!({
        "format_version": "1.2",
        "prior_state": { "values": { "root_module": { "resources": [resource] } } },
        "resource_drift": [{ "address": "aws_security_group.db", "change": change }],
    });
    let files = |_: &str| Some(vec![("main.tf".to_owned(), source.as_bytes().to_vec())]);
    find_additions(plan.to_string().as_bytes(), &files, &|_| None).unwrap()
}

async fn finish_plan(executor: &FakeExecutor<'_>, plan: &str, found: &PlanAdditions) {
    let reported = executor.call(Method::PUT, "plan/additions", json!(found)).await;
    assert_eq!(reported.0, StatusCode::NO_CONTENT, "{}", reported.1);
    let done = executor.plan(plan).await;
    assert_eq!(done.0, StatusCode::NO_CONTENT, "{}", done.1);
}

async fn check(world: &WorkspaceFixture, found: &PlanAdditions) -> Value {
    let id = world.trigger("drift").await;
    finish_plan(&FakeExecutor::start(&world.plane).await, CLEAN, found).await;
    world.run(&id).await
}

async fn apply_with(world: &WorkspaceFixture, options: Value, found: &PlanAdditions) {
    let id = start(world, json!({ "command": "apply", "options": options })).await;
    finish_plan(&FakeExecutor::start(&world.plane).await, ADDS_ONE, found).await;
    apply(world, &id).await;
}

/// The drift status, and the values of the additions that are not accepted.
async fn status(world: &WorkspaceFixture) -> Value {
    let report = report(world).await;
    let items = report["additions"]["items"].as_array().unwrap().iter();
    let open: Vec<&Value> =
        items.filter(|one| one["acceptance_id"].is_null()).map(|one| &one["value"]).collect();
    assert_eq!(report["unmanaged_additions"], open.len(), "{report}");
    json!([report["drift_status"], open])
}

/// Writes a state with one resource or none, and indexes it as the worker does.
async fn write_state(
    world: &WorkspaceFixture,
    workspace: &str,
    serial: u32,
    resource: Option<(&str, Value)>,
) {
    // Written as text: Terraform puts a resource's type before its instances.
    let resource = resource.map(|(kind, attributes)| {
        format!(r#"{{"mode":"managed","type":"{kind}","name":"it","provider":"provider.aws","instances":[{{"attributes":{attributes}}}]}}"#)
    });
    let state = format!(
        r#"{{"version":4,"serial":{serial},"lineage":"l","resources":[{}]}}"#,
        resource.unwrap_or_default()
    );
    world.run_sql("UPDATE workspaces SET state_writes = 'runs_and_people'").await;
    let request = http::Request::post(format!("/api/v1/state/{workspace}"))
        .header("authorization", format!("Bearer {}", world.token));
    assert_eq!(world.plane.send(request.body(state.into()).unwrap()).await.status(), StatusCode::OK);
    index_states(world).await;
}

async fn index_states(world: &WorkspaceFixture) {
    let worker = world.plane.as_function(Function::Worker);
    resources::sweeps::enqueue_due(&world.plane.as_function(Function::Reconciler)).await.unwrap();
    let claimed =
        tasks::service::claim(&worker.db, TaskClass::Short, "worker", 20, &worker.limits).await.unwrap();
    for task in claimed.iter().filter(|task| task.kind == TaskKind::StateIndex) {
        resources::tasks::index(&worker, task).await.unwrap();
        resolve_indexed(&worker, task).await.unwrap();
        tasks::service::finish_together(&worker.db.conn().await.unwrap(), &[(task, None)]).await.unwrap();
    }
}

const SSH: &str = "tcp 22 from 0.0.0.0/0";
const HTTP: &str = "tcp 80 from 0.0.0.0/0";

#[tokio::test]
async fn an_addition_is_drift_is_notified_once_and_outlasts_applies_until_it_is_removed() {
    for source in [SEPARATE_RULES, IGNORED_RULES] {
        let world = WorkspaceFixture::new().await;
        subscribe(&world, "drifted").await;
        let run = check(&world, &found(source, &[], &[22])).await;
        assert_eq!(
            (&run["has_changes"], &run["notices"][0]["code"]),
            (&json!(true), &json!("unmanaged_additions")),
            "{run}"
        );
        let first = report(&world).await;
        assert_eq!(status(&world).await, json!(["drifted", [SSH]]));
        assert!(first["verdict"]["summary"].as_str().unwrap().contains("1 unmanaged addition."), "{first}");
        let leaks = "SELECT count(*) FROM tasks WHERE payload::text LIKE '%0.0.0.0%'";
        assert_eq!((world.messages().await, world.plane.count(leaks).await), (1, 0));

        apply_with(&world, json!({}), &found(source, &[], &[22])).await;
        assert_eq!(status(&world).await, json!(["drifted", [SSH]]));
        check(&world, &found(source, &[22], &[22])).await;
        assert_eq!(report(&world).await["additions"]["items"], first["additions"]["items"]);
        assert_eq!(world.messages().await, 1);

        // No check sees the second rule before a targeted apply absorbs it.
        apply_with(&world, json!({ "targets": ["a.b"] }), &found(source, &[22], &[22, 80])).await;
        assert_eq!((status(&world).await, world.messages().await), (json!(["drifted", [SSH, HTTP]]), 2));
        check(&world, &found(source, &[22, 80], &[80])).await;
        assert_eq!(status(&world).await, json!(["drifted", [HTTP]]));
        apply_with(&world, json!({}), &found(source, &[22, 80], &[])).await;
        assert_eq!(status(&world).await, json!(["clean", []]));
    }
}

#[tokio::test]
async fn a_rule_that_another_state_of_the_unit_manages_is_no_addition() {
    let world = WorkspaceFixture::new().await;
    let other = world.add_workspace(json!({})).await;
    let rule = json!({ "security_group_id": "sg-1", "ip_protocol": "6", "from_port": 22, "to_port": 22, "cidr_ipv4": "0.0.0.0/0" });
    let open = found(SEPARATE_RULES, &[], &[22]);
    check(&world, &open).await;
    assert_eq!(status(&world).await, json!(["drifted", [SSH]]));

    write_state(&world, &other, 1, Some(("aws_vpc_security_group_ingress_rule", rule))).await;
    assert_eq!(status(&world).await, json!(["clean", []]), "it was codified, and no check is needed");
    assert_eq!(check(&world, &open).await["has_changes"], false);

    world.trigger("drift").await;
    let started = FakeExecutor::start(&world.plane).await;
    write_state(&world, &other, 2, None).await;
    finish_plan(&started, CLEAN, &open).await;
    assert_eq!(
        status(&world).await,
        json!(["clean", []]),
        "the rule may have been destroyed during the check"
    );
    check(&world, &open).await;
    assert_eq!(status(&world).await, json!(["drifted", [SSH]]), "it only left the state");

    write_state(&world, &world.workspace, 1, None).await;
    assert_eq!(status(&world).await, json!(["clean", []]), "the group was destroyed");
}

#[tokio::test]
async fn a_check_that_could_not_examine_additions_confirms_nothing() {
    let world = WorkspaceFixture::new().await;
    write_state(&world, &world.workspace, 1, Some(("aws_security_group", json!({ "id": "sg-1" })))).await;
    // An executor of release 0.2.0 does not report them.
    world.look(CLEAN).await;
    assert_eq!(report(&world).await["verdict"]["outcome"], "not_checked");
    check(&world, &PlanAdditions::default()).await;
    assert_eq!(report(&world).await["verdict"]["outcome"], "confirmed");

    check(&world, &found(SEPARATE_RULES, &[], &[22])).await;
    world.look(CLEAN).await;
    assert_eq!(world.drift().await, is("drifted", true, true));
    check(&world, &PlanAdditions { is_truncated: true, ..PlanAdditions::default() }).await;
    assert_eq!((status(&world).await, world.drift().await.2), (json!(["drifted", [SSH]]), true));
}

#[tokio::test]
async fn a_confirmation_names_the_access_that_was_only_partly_checked() {
    let world = WorkspaceFixture::new().await;
    check(&world, &found(IGNORED_RULES, &[22], &[22])).await;
    let verdict = &report(&world).await["verdict"];
    assert_eq!([&verdict["outcome"], &verdict["code"]], ["confirmed", "partly_checked"]);
    let summary = "No drift in the last check, moments ago. Access in aws_security_group.db.ingress was only partly checked.";
    let health = &world.get(&format!("workspaces/{}", world.workspace)).await.1["health"];
    assert_eq!([&health["status"], &health["summary"]], ["ok", summary]);
    let fleet = &world.get("drift/summary").await.1["verdict"];
    assert_eq!(fleet["summary"], "No drift in 1 workspace. Access was only partly checked in 1.");

    check(&world, &found(IGNORED_RULES, &[22], &[])).await;
    assert_eq!(report(&world).await["verdict"]["code"], "no_drift");
}

#[tokio::test]
async fn after_an_upgrade_additions_are_neither_ruled_out_nor_reported_until_the_index_is_rebuilt() {
    let world = WorkspaceFixture::new().await;
    subscribe(&world, "drifted").await;
    let other = world.add_workspace(json!({})).await;
    let rule = json!({ "security_group_id": "sg-1", "ip_protocol": "6", "from_port": 22, "to_port": 22, "cidr_ipv4": "0.0.0.0/0" });
    write_state(&world, &other, 1, Some(("aws_vpc_security_group_ingress_rule", rule))).await;
    write_state(&world, &world.workspace, 1, Some(("aws_security_group", json!({ "id": "sg-1" })))).await;
    check(&world, &PlanAdditions::default()).await;
    // The data as the migrations leave it.
    world.run_sql("UPDATE drift_reports SET partly_checked = NULL").await;
    world.run_sql("UPDATE state_indexes SET format = 2").await;
    world.run_sql("DELETE FROM managed_members").await;
    let summary = async || report(&world).await["verdict"]["summary"].as_str().unwrap().to_owned();
    assert!(summary().await.starts_with("Not checked: the result predates the check for access"));

    let open = found(SEPARATE_RULES, &[], &[22, 80]);
    check(&world, &open).await;
    assert!(summary().await.starts_with("Not checked: the resource index was being rebuilt"));
    assert_eq!((status(&world).await, world.messages().await), (json!(["clean", []]), 0));

    index_states(&world).await;
    check(&world, &open).await;
    assert_eq!(status(&world).await, json!(["drifted", [HTTP]]));
}

#[tokio::test]
async fn additions_are_accepted_by_id_or_pattern_and_revoked_with_an_audit_entry() {
    let world = WorkspaceFixture::new().await;
    subscribe(&world, "drifted").await;
    let path = format!("drift/{}/acceptances", world.workspace);
    check(&world, &found(SEPARATE_RULES, &[], &[22, 80])).await;
    let ssh = report(&world).await["additions"]["items"][0]["id"].clone();
    for (body, field) in [
        (json!({ "reason": "why" }), "value"),
        (json!({ "value": "*", "reason": " " }), "reason"),
        (json!({ "value": "*", "address": "a\0", "reason": "why" }), "address"),
        (json!({ "addition_id": ssh, "address": "*", "reason": "why" }), "addition_id"),
    ] {
        let (code, problem) = world.post(&path, body).await;
        assert_eq!((code, &problem["field"]), (StatusCode::UNPROCESSABLE_ENTITY, &json!(field)), "{problem}");
    }

    let (code, exact) = world.post(&path, json!({ "addition_id": ssh, "reason": "vendor" })).await;
    assert_eq!((code, &exact["value"]), (StatusCode::CREATED, &json!(SSH)), "{exact}");
    world.post(&path, json!({ "value": "*", "attribute": "egress", "reason": "outbound" })).await;
    assert_eq!(status(&world).await, json!(["drifted", [HTTP]]));
    world.post(&path, json!({ "value": "tcp 8* from *", "address": "*.db", "reason": "controller" })).await;
    assert_eq!(status(&world).await, json!(["clean", []]));
    check(&world, &found(SEPARATE_RULES, &[], &[22, 80, 8080])).await;
    assert_eq!((status(&world).await, world.messages().await), (json!(["clean", []]), 1));

    let viewer = world.plane.user(Role::Viewer).await;
    let seen = world.read_as(&viewer, &format!("drift/{}", world.workspace)).await;
    assert!(seen["additions"]["are_values_hidden"] == true && !seen.to_string().contains("tcp"), "{seen}");
    assert_eq!(seen["additions"]["items"][0]["address"], "aws_security_group.db");

    let revoke = format!("/api/v1/{path}/{}", exact["id"].as_str().unwrap());
    for expected in [StatusCode::NO_CONTENT, StatusCode::NOT_FOUND] {
        assert_eq!(world.plane.call("DELETE", &revoke, world.token.as_str(), None).await.0, expected);
    }
    assert_eq!(status(&world).await, json!(["drifted", [SSH]]));
    assert_eq!(report(&world).await["additions"]["acceptances"].as_array().unwrap().len(), 2);
    assert_eq!(world.get("audit?action=drift.accept").await.1["items"].as_array().unwrap().len(), 3);
    let revoked = &world.get("audit?action=drift.revoke").await.1["items"][0];
    assert_eq!(
        (&revoked["details"]["reason"], &revoked["workspace_id"]),
        (&json!("vendor"), &json!(world.workspace))
    );
}
