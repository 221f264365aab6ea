//! The list of all rules, a workspace's rules in sentences, and the list of exceptions.

use std::time::Duration;

use plumbline_core::platform::access::Role;
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

async fn create(world: &WorkspaceFixture, path: &str, body: Value) -> String {
    let (status, created) = world.post(path, body).await;
    assert!(status.is_success(), "{path}: {status} {created}");
    created["id"].as_str().unwrap_or_default().to_owned()
}

/// The statements of one topic, as one text.
async fn answer(world: &WorkspaceFixture, token: &str, workspace: &str, topic: &str) -> String {
    let rules = world.read_as(token, &format!("workspaces/{workspace}/rules")).await;
    let answer = rules["answers"].as_array().unwrap().iter().find(|one| one["topic"] == topic).unwrap();
    Vec::from_iter(answer["statements"].as_array().unwrap().iter().map(|one| one["text"].as_str().unwrap()))
        .join(" ")
}

fn column<'a>(page: &'a Value, field: &str) -> Vec<&'a str> {
    page["items"].as_array().unwrap().iter().map(|one| one[field].as_str().unwrap_or("-")).collect()
}

#[tokio::test]
async fn a_workspace_has_the_rules_that_list_it() {
    let world = WorkspaceFixture::new().await;
    let prod =
        world.add_workspace(json!({ "name": "db", "environment": "live", "tf_working_dir": "db" })).await;
    let selector = json!({ "environments": ["live"] });
    let window = json!({ "days": ["mon"], "from": "09:00", "to": "16:00", "zone": "UTC" });
    let rule = json!({ "name": "two", "selector": selector, "risk_min": "replace", "approvers_min": 2, "window": window });
    let rule = create(&world, "approval-rules", rule).await;
    create(
        &world,
        "auto-apply-rules",
        json!({ "name": "small", "selector": selector, "max_risk": "destroy", "max_changes": 5 }),
    )
    .await;
    let of = async |workspace: &str, topic| answer(&world, &world.token, workspace, topic).await;

    let approval = of(&prod, "approval").await;
    assert!(
        approval.starts_with("A replacement, a deletion or wider access needs 2 approvers."),
        "{approval}"
    );
    assert!(approval.ends_with(" Any other change needs 1 approver, who can be its author."), "{approval}");
    assert!(
        of(&prod, "time").await.ends_with("is approved and applied only from 09:00 to 16:00 on mon (UTC).")
    );
    assert!(of(&prod, "automation").await.contains(
        "at most 5 resources are applied automatically. A plan that an approval rule matches is not."
    ));
    assert_eq!(of(&world.workspace, "time").await, "As soon as it is approved.");
    assert_eq!(of(&world.workspace, "automation").await, "Nothing. Every apply run needs a user's approval.");

    let all = world.read_as(&world.token, "rules").await;
    assert_eq!(column(&all, "name"), ["scan", "policy", "budget", "bundled", "two", "small"]);
    assert_eq!(
        (&all["items"][4]["workspaces"], &all["items"][0]["workspace_count"]),
        (&json!(["db"]), &json!(2))
    );
    assert_eq!(
        column(&world.read_as(&world.token, &format!("workspaces?rule={rule}")).await, "name"),
        ["db"]
    );
}

#[tokio::test]
async fn the_answers_say_what_overrides_a_rule() {
    let world = WorkspaceFixture::new().await;
    create(
        &world,
        "auto-apply-rules",
        json!({ "name": "all", "selector": { "names": ["*"] }, "max_risk": "additive" }),
    )
    .await;
    world.run_sql("UPDATE workspaces SET state_writes = 'runs_and_people', environment_guessed = true").await;
    let of = async |topic| answer(&world, &world.token, &world.workspace, topic).await;

    assert!(of("approval").await.ends_with("from their own machine, without a run, gates or approval."));
    assert!(of("automation").await.starts_with("Nothing is applied automatically until an admin confirms"));
}

#[tokio::test]
async fn only_a_manager_of_grants_sees_whom_they_are_for() {
    let world = WorkspaceFixture::new().await;
    create(&world, "teams", json!({ "name": "dba" })).await;
    let grant = create(
        &world,
        "grants",
        json!({ "team": "dba", "rights": ["apply"], "selector": { "names": ["*"] } }),
    )
    .await;
    let viewer = world.plane.user(Role::Viewer).await;

    assert!(answer(&world, &world.token, &world.workspace, "access").await.contains("grant of apply to dba"));
    let shown = answer(&world, &viewer, &world.workspace, "access").await;
    assert!(shown.contains("An admin can list them.") && !shown.contains("dba"), "{shown}");
    assert!(world.get(&format!("workspaces?rule={grant}")).await.0.is_client_error());
}

#[tokio::test]
async fn the_list_of_exceptions_has_every_kind_and_warns_before_one_ends() {
    let mut world = WorkspaceFixture::new().await;
    let other = world.add_workspace(json!({ "name": "db", "tf_working_dir": "db" })).await;
    let run = world.trigger("plan").await;
    let waiver =
        json!({ "gate": "scan", "rule": "CKV_1", "reason": "vendor fix", "days": 10, "workspace_id": other });
    create(&world, "gate-waivers", waiver).await;
    create(
        &world,
        "inventory/ignore-rules",
        json!({ "match_type": "asset_type", "pattern": "ec2:vpc", "note": "default" }),
    )
    .await;
    world
        .run_sql(&format!(
            "INSERT INTO gate_baseline_entries (id, business_unit_id, workspace_id, rule, resource, reason, run_id)
             SELECT gen_random_uuid(), business_unit_id, workspace_id, 'CKV_' || n, 'a.b', 'legacy', id FROM runs, generate_series(1, 3) n;
             INSERT INTO accepted_notices (id, business_unit_id, workspace_id, code, summary)
             SELECT gen_random_uuid(), business_unit_id, workspace_id, 'ignored_setting', 'x' FROM runs WHERE id = '{run}';
             INSERT INTO drift_acceptances (id, business_unit_id, workspace_id, address, attribute, value, reason)
             SELECT gen_random_uuid(), business_unit_id, workspace_id, 'a.b', 'ingress', '*', 'EKS' FROM runs"
        ))
        .await;
    let subjects = async |token: &str, query: &str| {
        let page = world.read_as(token, &format!("exceptions{query}")).await;
        let mut subjects = column(&page, "subject");
        subjects.sort_unstable();
        subjects.join("; ")
    };

    let own = "3 scan findings; ignored_setting: x; ingress of a.b";
    assert_eq!(
        subjects(&world.token, "").await,
        "3 scan findings; asset type ec2:vpc; ignored_setting: x; ingress of a.b; scan rule CKV_1"
    );
    assert_eq!(subjects(&world.token, &format!("?workspace_id={}", world.workspace)).await, own);
    assert_eq!(subjects(&world.scoped_key(&world.workspace).await, "").await, own);
    let waiver = world.read_as(&world.token, "exceptions?kind=waiver").await["items"][0].take();
    assert_eq!(
        json!([waiver["workspace_name"], waiver["reason"], waiver["ends_soon"]]),
        json!(["db", "vendor fix", false])
    );
    assert!(waiver["created_by_name"].is_string());

    for (days, expected) in [(0, 0), (4, 1), (7, 0)] {
        world.plane.advance(Duration::from_hours(24 * days)).await;
        world.token = world.plane.user(Role::Admin).await;
        assert_eq!(world.get("overview").await.1["ending_exceptions"].as_array().unwrap().len(), expected);
    }
}
