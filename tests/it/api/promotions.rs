//! What was applied in one environment is planned in the next one.

use std::collections::BTreeSet;

use easy_ext::ext;
use http::{Method, StatusCode};
use plumbline_core::formats::notices::Notice;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::api::cloud_accounts;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor};
use plumbline_test_support::plane::{TestPlane, slug};
use plumbline_test_support::world::{WorkspaceFixture, post};
use serde_json::{Value, json};

/// What the executors of these tests clone.
const COMMIT: &str = "c0ffee0000000000000000000000000000000000";

#[ext(PromotionsExt)]
impl WorkspaceFixture {
    async fn promote(&self, workspace: &str, body: Value) -> (StatusCode, Value) {
        self.post(&format!("environments/{workspace}/promote"), body).await
    }

    async fn promoted(&self, workspace: &str, body: Value) -> Value {
        let (status, promotion) = self.promote(workspace, body).await;
        assert_eq!(status, StatusCode::CREATED, "{promotion}");
        promotion
    }

    /// Applies whatever is due, and returns the run.
    async fn applied(&self) -> String {
        let (id, executor) = self.applying().await;
        assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
        id
    }

    async fn refused(&self, workspace: &str, body: Value, status: StatusCode, expected: &str) -> Value {
        let (answered, problem) = self.promote(workspace, body).await;
        assert_eq!((answered, slug(&problem)), (status, expected), "{problem}");
        problem
    }

    async fn made(&self, path: &str, body: Value) -> String {
        let (status, made) = self.post(path, body).await;
        assert_eq!(status, StatusCode::CREATED, "{made}");
        made["id"].as_str().unwrap().to_owned()
    }

    async fn workspace(&self, id: &str) -> Value {
        self.get(&format!("workspaces/{id}")).await.1
    }
}

fn text(value: &Value) -> &str {
    value.as_str().expect("a text")
}

#[tokio::test]
async fn what_was_applied_is_planned_in_a_copy_that_waits_for_an_approval() {
    let world = WorkspaceFixture::new().await;
    let applied = world.applied().await;

    let promotion = world.promoted(&world.workspace, json!({ "region": "eu-west-1" })).await;

    let target = text(&promotion["workspace_id"]);
    assert_ne!(target, world.workspace);
    assert_eq!((&promotion["promoted_from"], &promotion["promoted_to"]), (&json!("dev"), &json!("staging")));
    assert_eq!((&promotion["created"], &promotion["commit_sha"]), (&json!(true), &json!(COMMIT)));
    let copy = world.workspace(target).await;
    assert_eq!((&copy["environment"], &copy["region"]), (&json!("staging"), &json!("eu-west-1")));
    let run = text(&promotion["run_id"]);
    let executor = FakeExecutor::start(&world.plane).await;
    assert_eq!(executor.bundle.source.commit.as_deref(), Some(COMMIT), "not the branch's newest");
    assert!(executor.bundle.state.is_none(), "a state of its own, which is empty");
    assert_eq!(executor.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
    assert_eq!(world.status(run).await, "awaiting_approval");
    assert_eq!(world.status(&applied).await, "applied");
    let actions = ["run.trigger", "workspace.promote"];
    assert_eq!(world.audit_actions(run).await[..2], actions);

    let again = world.promoted(&world.workspace, json!({})).await;
    assert_eq!((&again["created"], &again["workspace_id"]), (&json!(false), &promotion["workspace_id"]));
    assert!(world.run(text(&again["run_id"])).await["waiting"].is_object(), "one run after the other");
}

#[tokio::test]
async fn a_copy_has_accounts_tags_versions_and_plain_variables_and_no_secret() {
    let world = WorkspaceFixture::new().await;
    let mut links = json!({ "tags": { "team": "net" }, "tool_version": "1.10.5", "webhook_enabled": true,
                            "state_backend": "platform", "region": "eu-west-1", "repo_ref": "release" });
    for (kind, field, id) in [
        (0, "state_aws_account_id", "account_id"),
        (1, "azure_subscription_id", "subscription_id"),
        (2, "gcp_project_id", "project_id"),
        (3, "cluster_id", "id"),
    ] {
        let kind = &cloud_accounts::KINDS[kind];
        let (status, made) = world.post(kind.path, (kind.new)()).await;
        assert_eq!(status, StatusCode::CREATED, "{made}");
        links[field] = made[id].clone();
    }
    let own = format!("/api/v1/workspaces/{}", world.workspace);
    let any = [("If-Match", "*")];
    let (status, _, source) = world.plane.call_with("PUT", &own, &*world.token, links.clone(), &any).await;
    assert_eq!(status, StatusCode::OK, "{source}");
    let variables = format!("workspaces/{}/variables", world.workspace);
    world.made(&variables, json!({ "key": "size", "value": "{ n = 2 }", "is_hcl": true })).await;
    world.made(&variables, json!({ "key": "password", "value": "hush", "is_secret": true })).await;
    world.made(&variables, json!({ "key": "TZ", "category": "env", "value": "UTC" })).await;
    let set = world.made("variable-sets", json!({ "name": "of-dev" })).await;
    let attach = format!("/api/v1/variable-sets/{set}/workspaces/{}", world.workspace);
    assert_eq!(world.plane.call("PUT", &attach, &*world.token, None).await.0, StatusCode::NO_CONTENT);
    world.applied().await;

    let promotion = world.promoted(&world.workspace, json!({})).await;

    let target = text(&promotion["workspace_id"]);
    let copy = world.workspace(target).await;
    for (field, value) in links.as_object().unwrap() {
        let expected = if field == "webhook_enabled" { &json!(false) } else { value };
        assert_eq!(&copy[field], expected, "{field}");
    }
    let shared = ["region", "state_aws_account_id", "azure_subscription_id", "gcp_project_id", "cluster_id"];
    assert_eq!(promotion["shared_with_source"], json!(shared));
    assert_eq!(promotion["variables_not_copied"], json!(["password"]));
    assert_eq!(promotion["variable_sets_not_attached"], json!(["of-dev"]));
    let (_, copied) = world.get(&format!("workspaces/{target}/variables")).await;
    let [size, zone] = copied["items"].as_array().unwrap().as_slice() else { panic!("two, not {copied}") };
    assert_eq!((&zone["key"], &zone["category"]), (&json!("TZ"), &json!("env")));
    assert_eq!((&size["value"], &size["is_hcl"]), (&json!("{ n = 2 }"), &json!(true)));
}

#[tokio::test]
async fn var_files_and_the_terraform_workspace_are_never_copied_to_the_next_environment() {
    let world = WorkspaceFixture::new().await;
    let deployment = |name: &str| {
        json!({ "name": "app", "environment": "dev", "repo_url": "https://git.example.com/app.git",
                "var_files": ["common.tfvars", format!("./env/{name}.tfvars")], "terraform_workspace": name })
    };
    let source = world.made("workspaces", deployment("dev-a")).await;
    let sibling = world.made("workspaces", deployment("dev-b")).await;
    assert_eq!(world.post("workspaces", deployment("dev-b")).await.0, StatusCode::CONFLICT);
    assert_eq!(world.workspace(&source).await["var_files"], json!(["common.tfvars", "env/dev-a.tfvars"]));

    let mut request = json!({ "branch": "main" });
    let inputs =
        [("var_files", json!(["env/staging-a.tfvars"])), ("terraform_workspace", json!("staging-a"))];
    for (field, value) in &inputs {
        let (status, problem) = world.promote(&source, request.clone()).await;
        assert_eq!((status, &problem["field"]), (StatusCode::UNPROCESSABLE_ENTITY, &json!(field)));
        request[field] = value.clone();
    }
    let promotion = world.promoted(&source, request).await;

    let copy = world.workspace(text(&promotion["workspace_id"])).await;
    assert!(inputs.iter().all(|(field, value)| copy[field] == *value), "{copy}");
    let again = world.promoted(&source, json!({ "branch": "main" })).await;
    assert_eq!(again["workspace_id"], promotion["workspace_id"]);
    let (_, problem) = world.promote(&sibling, json!({ "branch": "main" })).await;
    assert_eq!(problem["field"], "var_files", "the sibling needs a target of its own");

    let (path, any) = (format!("/api/v1/workspaces/{sibling}"), [("If-Match", "*")]);
    let cleared = json!({ "var_files": [], "terraform_workspace": null });
    let (_, _, edited) = world.plane.call_with("PUT", &path, &*world.token, cleared, &any).await;
    assert_eq!((&edited["var_files"], &edited["terraform_workspace"]), (&json!([]), &Value::Null));
}

#[tokio::test]
async fn many_promotions_at_once_make_one_counterpart() {
    let world = WorkspaceFixture::new().await;
    world.applied().await;
    // By name of the branch: each is a run of its own, and none is refused because another is there.
    let promote = || world.promote(&world.workspace, json!({ "branch": "main" }));
    let answers = futures::future::join_all((0..16).map(|_| promote())).await;
    let targets: BTreeSet<&str> = answers.iter().map(|(_, answer)| text(&answer["workspace_id"])).collect();
    let created = answers.iter().filter(|(_, answer)| answer["created"] == true).count();
    assert_eq!((targets.len(), created), (1, 1));
    let conn = world.plane.db().conn().await.unwrap();
    let count = async |sql: &str| -> i64 { conn.query_one(sql, &[]).await.unwrap().get(0) };
    assert_eq!(count("SELECT count(*) FROM workspaces").await, 2);
    assert_eq!(count("SELECT count(*) FROM runs WHERE trigger_source = 'promotion'").await, 16);
    assert_eq!(
        count("SELECT count(*) FROM runs WHERE trigger_source = 'promotion' AND NOT waiting").await,
        1
    );
}

#[tokio::test]
async fn an_account_is_named_once_and_its_workspace_is_found_again() {
    let world = WorkspaceFixture::new().await;
    world.applied().await;
    let new = json!({ "name": "renamed", "environment": "staging", "aws_account_id": "222222222222",
                      "region": "eu-west-1", "repo_url": "https://git.example.com/infra.git" });
    let mut others = Vec::new();
    for (field, value) in [("region", "eu-west-1"), ("region", "us-east-1")] {
        let mut new = new.clone();
        new[field] = json!(value);
        others.push(world.made("workspaces", new).await);
    }
    // Of the same name and somewhere else: names do not decide.
    let elsewhere =
        json!({ "name": "net", "environment": "staging", "repo_url": "https://git.example.com/other.git" });
    world.made("workspaces", elsewhere).await;

    let problem = world.refused(&world.workspace, json!({}), StatusCode::CONFLICT, "target-ambiguous").await;
    assert_eq!(problem["environment"], "staging");
    let named = world.promoted(&world.workspace, json!({ "region": "us-east-1" })).await;
    let remembered = world.promoted(&world.workspace, json!({})).await;
    assert_eq!((&named["workspace_id"], &named["created"]), (&json!(others[1]), &json!(false)));
    assert_eq!(remembered["workspace_id"], named["workspace_id"]);

    let other = json!({ "gcp_project_id": "another" });
    let status = StatusCode::UNPROCESSABLE_ENTITY;
    let problem = world.refused(&world.workspace, other, status, "invalid-field").await;
    assert_eq!(problem["field"], "gcp_project_id");
}

#[tokio::test]
async fn only_what_was_proven_goes_on_and_only_along_the_chain() {
    let world = WorkspaceFixture::new().await;
    let refused = async |body, status, slug| world.refused(&world.workspace, body, status, slug).await;
    refused(json!({}), StatusCode::CONFLICT, "nothing-applied").await;
    world.planned().await;
    refused(json!({}), StatusCode::CONFLICT, "nothing-applied").await;
    let unproven = world.promoted(&world.workspace, json!({ "branch": "hotfix" })).await;
    assert_eq!(unproven["commit_sha"], Value::Null);
    assert_eq!(world.run(text(&unproven["run_id"])).await["branch"], "hotfix");

    let at = async |environment: &str| {
        let own = format!("/api/v1/workspaces/{}", world.workspace);
        let change = json!({ "environment": environment });
        let (status, ..) =
            world.plane.call_with("PUT", &own, &*world.token, change, &[("If-Match", "*")]).await;
        assert_eq!(status, StatusCode::OK);
    };
    at("prod").await;
    refused(json!({ "branch": "main" }), StatusCode::CONFLICT, "last-environment").await;
    at("sandbox").await;
    refused(json!({ "branch": "main" }), StatusCode::BAD_REQUEST, "not-promoted").await;

    let chain = json!({ "environments": "sandbox,prod" });
    let path = "/api/v1/integrations/promotion";
    let (status, _, answer) =
        world.plane.call_with("PUT", path, &*world.token, chain, &[("If-Match", "*")]).await;
    assert_eq!(status, StatusCode::OK, "{answer}");
    let promotion = world.promoted(&world.workspace, json!({ "branch": "main" })).await;
    assert_eq!(promotion["promoted_to"], "prod");
    for bad in ["prod", "dev,dev", "dev,a b"] {
        let change = json!({ "environments": bad });
        let (status, _, problem) =
            world.plane.call_with("PUT", path, &*world.token, change, &[("If-Match", "*")]).await;
        assert_eq!((status, &problem["field"]), (StatusCode::UNPROCESSABLE_ENTITY, &json!("environments")));
    }
}

#[tokio::test]
async fn a_destroyed_environment_proves_nothing_and_neither_does_a_part_of_one() {
    let world = WorkspaceFixture::new().await;
    let apply = async |body: Value| {
        let mut body = body;
        body["workspace_id"] = json!(world.workspace);
        let id = world.made("runs", body).await;
        assert_eq!(FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
        let (status, answer) = world.post(&format!("approvals/{id}/approve"), json!({})).await;
        assert_eq!(status, StatusCode::OK, "{answer}");
        let executor = FakeExecutor::start(&world.plane).await;
        assert_eq!(executor.begin_apply().await.0, StatusCode::NO_CONTENT);
        assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
    };
    let refused =
        async || world.refused(&world.workspace, json!({}), StatusCode::CONFLICT, "nothing-applied").await;
    apply(json!({ "command": "apply", "options": { "targets": ["null_resource.one"] } })).await;
    refused().await;
    apply(json!({ "command": "apply" })).await;
    world.promoted(&world.workspace, json!({})).await;
    // The promoted run's task is older than those of the next one.
    FakeExecutor::start(&world.plane).await;
    apply(json!({ "command": "destroy", "allow_destroy": true })).await;
    refused().await;
}

#[tokio::test]
async fn a_chart_is_promoted_to_another_cluster_or_not_at_all() {
    let world = WorkspaceFixture::new().await;
    let cluster = async |name: &str| {
        let mut new = cloud_accounts::cluster();
        new["name"] = json!(name);
        world.made("clusters", new).await
    };
    let (here, there) = (cluster("here").await, cluster("there").await);
    let new = json!({ "name": "web", "environment": "dev", "repo_url": "https://git.example.com/web.git",
                      "kind": "helm", "cluster_id": here });
    let chart = world.made("workspaces", new).await;
    let to = |cluster: Option<&str>| {
        cluster.map_or(json!({ "branch": "main" }), |id| json!({ "branch": "main", "cluster_id": id }))
    };
    for same in [None, Some(here.as_str())] {
        let status = StatusCode::UNPROCESSABLE_ENTITY;
        assert_eq!(world.refused(&chart, to(same), status, "invalid-field").await["field"], "cluster_id");
    }
    let promotion = world.promoted(&chart, to(Some(&there))).await;
    assert_eq!(world.workspace(text(&promotion["workspace_id"])).await["cluster_id"], json!(there));
    assert_eq!(promotion["shared_with_source"], json!([]));
    assert_eq!(world.promoted(&chart, to(None)).await["workspace_id"], promotion["workspace_id"]);
}

#[tokio::test]
async fn nothing_is_left_of_a_promotion_that_is_refused_half_way() {
    let world = WorkspaceFixture::new().await;
    let before = world.plane.every_row().await;
    let unregistered = json!({ "branch": "main", "gcp_project_id": "nobody-knows-it" });
    let status = StatusCode::UNPROCESSABLE_ENTITY;
    let problem = world.refused(&world.workspace, unregistered, status, "invalid-field").await;
    assert_eq!(problem["field"], "gcp_project_id");
    let long = json!({ "branch": "main", "message": "m".repeat(1_001) });
    assert_eq!(world.refused(&world.workspace, long, status, "invalid-field").await["field"], "message");
    let bad = json!({ "branch": "--upload-pack=x" });
    assert_eq!(world.refused(&world.workspace, bad, status, "invalid-field").await["field"], "branch");
    assert_eq!(world.plane.every_row().await, before);
}

#[tokio::test]
async fn another_units_workspace_is_not_promoted_and_operators_promote_none() {
    let world = WorkspaceFixture::new().await;
    let promote = async |plane: &TestPlane, token: &str, id: &str| {
        post(plane, token, &format!("/api/v1/environments/{id}/promote"), json!({ "branch": "main" })).await.0
    };
    let other = world.plane.unit("other").await;
    let stranger = world.plane.member(other, Role::Admin).await;
    assert_eq!(promote(&world.plane, &stranger, &world.workspace).await, StatusCode::NOT_FOUND);
    let missing = uuid::Uuid::now_v7().to_string();
    assert_eq!(promote(&world.plane, &world.token, &missing).await, StatusCode::NOT_FOUND);
    let operator = world.plane.user(Role::Operator).await;
    assert_eq!(promote(&world.plane, &operator, &world.workspace).await, StatusCode::FORBIDDEN);
}

#[tokio::test]
async fn a_workspace_that_a_promotion_creates_has_the_executor_profile_of_its_source() {
    let mut world = WorkspaceFixture::new().await;
    world.plane.define_profiles(&json!({ "tools": { "business_units": ["*"] } }));
    world.select_profile("tools").await;

    let promotion = world.promoted(&world.workspace, json!({ "branch": "main" })).await;

    let target = world.workspace(promotion["workspace_id"].as_str().unwrap()).await;
    let run = world.run(promotion["run_id"].as_str().unwrap()).await;
    assert_eq!([&target["executor_profile"], &run["executor_profile"]], ["tools", "tools"]);
    let entries = world.get("audit?action=workspace.create").await.1;
    assert_eq!(entries["items"][0]["details"]["executor_profile"]["to"], "tools");
}

#[tokio::test]
async fn a_copy_gets_the_grants_and_rules_of_its_sources_name_only_when_that_is_confirmed() {
    let world = WorkspaceFixture::new().await;
    world.applied().await;
    let viewer = world.plane.user(Role::Viewer).await;
    let email = world.read_as(&viewer, "me").await["email"].clone();
    let net = json!({ "names": ["net"] });
    let grant = world.made("grants", json!({ "user": email, "rights": ["approve"], "selector": net })).await;
    let rule = world
        .made("auto-apply-rules", json!({ "name": "net", "selector": net, "max_risk": "in_place" }))
        .await;
    let ids = |selections: &Value| {
        Value::from_iter(selections.as_array().unwrap().iter().map(|one| one["id"].clone()))
    };
    let before = world.plane.every_row().await;

    let problem =
        world.refused(&world.workspace, json!({}), StatusCode::CONFLICT, "access-unconfirmed").await;

    assert_eq!(
        (ids(&problem["selectors"]), &problem["environment"]),
        (json!([grant, rule]), &json!("staging"))
    );
    assert!(text(&problem["detail"]).contains("auto-apply rule net (name net)"), "{problem}");
    assert_eq!(world.plane.every_row().await, before);

    let promotion = world.promoted(&world.workspace, json!({ "confirm_access": true })).await;
    let selectors = &promotion["selectors"];
    assert_eq!(
        [ids(&selectors["gained"]), ids(&selectors["carried"])],
        [json!([grant, rule]), json!([grant, rule])]
    );
    for action in ["workspace.create", "workspace.promote"] {
        let entries = world.get(&format!("audit?action={action}")).await.1;
        assert_eq!(entries["items"][0]["details"]["selectors"], *selectors, "{action}");
    }
    let again = world.promoted(&world.workspace, json!({})).await;
    assert_eq!(again.get("selectors"), None, "an existing target gains nothing");
}

#[tokio::test]
async fn rules_that_name_the_next_environment_or_all_workspaces_need_no_confirmation() {
    let world = WorkspaceFixture::new().await;
    for (name, selector) in [
        ("all", json!({ "names": ["*"] })),
        ("dev", json!({ "names": ["net"], "environments": ["dev"] })),
        ("staging", json!({ "environments": ["staging"] })),
    ] {
        world
            .made("auto-apply-rules", json!({ "name": name, "selector": selector, "max_risk": "additive" }))
            .await;
    }

    let selectors = world.promoted(&world.workspace, json!({ "branch": "main" })).await["selectors"].take();

    let gained = Vec::from_iter(selectors["gained"].as_array().unwrap().iter().map(|one| text(&one["name"])));
    assert_eq!((gained, &selectors["carried"]), (vec!["all", "staging"], &json!([])));
}

#[tokio::test]
async fn the_proven_commit_is_planned_in_the_next_environments_own_directory() {
    let world = WorkspaceFixture::new().await;
    let (own, any) = (format!("/api/v1/workspaces/{}", world.workspace), [("If-Match", "*")]);
    let moved = json!({ "tf_working_dir": "envs/dev" });
    assert_eq!(world.plane.call_with("PUT", &own, &*world.token, moved, &any).await.0, StatusCode::OK);
    world.applied().await;
    let in_staging = async |name: &str, directory: &str| {
        let repository = "https://git.example.com/infra.git";
        let new = json!({ "name": name, "environment": "staging", "repo_url": repository, "tf_working_dir": directory });
        world.made("workspaces", new).await
    };
    let unrelated = in_staging("dns", "dns").await;
    let invalid = async |body: Value| {
        let status = StatusCode::UNPROCESSABLE_ENTITY;
        let problem = world.refused(&world.workspace, body, status, "invalid-field").await;
        assert_eq!(problem["field"], "target_workspace_id");
        text(&problem["detail"]).to_owned()
    };
    assert!(invalid(json!({})).await.contains("a copy would use the directory envs/dev"));

    let staging = in_staging("staging", "envs/staging").await;
    let promotion = world.promoted(&world.workspace, json!({})).await;

    assert_eq!((&promotion["workspace_id"], &promotion["created"]), (&json!(staging), &json!(false)));
    let run = world.run(text(&promotion["run_id"])).await;
    assert_eq!([&run["workspace_id"], &run["commit_sha"]], [staging.as_str(), COMMIT]);

    assert!(invalid(json!({ "target_workspace_id": world.workspace })).await.contains("in staging"));
    for body in [json!({ "target_workspace_id": unrelated }), json!({})] {
        assert_eq!(world.promoted(&world.workspace, body).await["workspace_id"], unrelated);
    }
}

#[tokio::test]
async fn a_copy_names_the_approval_rules_that_are_bound_to_its_source() {
    let world = WorkspaceFixture::new().await;
    world
        .made("approval-rules", json!({ "name": "dev", "risk_min": "additive", "environment": "dev" }))
        .await;
    let bound = world
        .made(
            "approval-rules",
            json!({ "name": "bound", "risk_min": "additive", "workspace_id": world.workspace }),
        )
        .await;

    let selectors = world.promoted(&world.workspace, json!({ "branch": "main" })).await["selectors"].take();

    assert_eq!(
        Vec::from_iter(selectors["lost"].as_array().unwrap().iter().map(|one| text(&one["id"]))),
        [bound]
    );
}

#[tokio::test]
async fn a_failed_step_after_the_apply_needs_attention_and_is_not_promoted() {
    let world = WorkspaceFixture::new().await;
    let (failed, executor) = world.applying().await;
    let notices =
        json!({ "notices": [Notice::error("post_apply_failed", "The hook failed")], "notices_omitted": 0 });
    let path = format!("steps/{}/notices", executor.position("After Apply"));
    assert_eq!(executor.call(Method::PUT, &path, notices).await.0, StatusCode::NO_CONTENT);
    executor.apply_done().await;

    let reason = world.workspace(&world.workspace).await["health"]["reasons"][0].take();
    assert_eq!([&reason["code"], &reason["run_id"]], ["post_apply_failed", &failed]);
    world.refused(&world.workspace, json!({}), StatusCode::CONFLICT, "nothing-applied").await;

    world.applied().await;
    assert_eq!(world.workspace(&world.workspace).await["health"]["reasons"], json!([]));
    world.promoted(&world.workspace, json!({})).await;
}

#[tokio::test]
async fn a_promoted_run_names_the_one_off_variables_that_it_lacks() {
    let world = WorkspaceFixture::new().await;
    let variables = json!([{ "key": "size", "value": "77", "is_secret": false }]);
    let id = world
        .made("runs", json!({ "workspace_id": world.workspace, "command": "apply", "variables": variables }))
        .await;
    FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await;
    world.post(&format!("approvals/{id}/approve"), json!({})).await;
    let executor = FakeExecutor::start(&world.plane).await;
    executor.begin_apply().await;
    executor.apply_done().await;

    let promotion = world.promoted(&world.workspace, json!({})).await;
    FakeExecutor::start(&world.plane).await.plan(ADDS_ONE).await;

    let notice = world.run(text(&promotion["run_id"])).await["notices"][0].take();
    assert!(
        notice["code"] == "variables_not_promoted" && text(&notice["summary"]).ends_with(": size"),
        "{notice}"
    );
}

#[tokio::test]
async fn a_workspace_is_not_copied_without_its_variant_or_the_values_of_its_workflow() {
    let project = json!({ "workspace": "default", "branch": "main", "workflow": "gold" });
    for (column, value, reason) in [
        ("variant", json!({ "variables": { "STAGE": "dev" } }), "--each STAGE=VALUE"),
        ("atlantis_project", project, "the Atlantis workflow gold"),
    ] {
        let world = WorkspaceFixture::new().await;
        world.run_sql(&format!("UPDATE workspaces SET {column} = '{value}'")).await;

        let path = format!("/api/v1/environments/{}/promote", world.workspace);
        let (status, _, problem) =
            world.plane.call("POST", &path, world.token.as_str(), json!({ "branch": "main" })).await;

        assert!(status == 422 && problem.to_string().contains(reason), "{problem}");
    }
}

#[tokio::test]
async fn a_promotion_does_not_undo_a_later_commit_of_its_target() {
    let world = WorkspaceFixture::new().await;
    let apply = async |workspace: &str, commit: &str| {
        let (_, run) = world.post("runs", json!({ "workspace_id": workspace, "command": "apply" })).await;
        let mut executor = FakeExecutor::start(&world.plane).await;
        executor.bundle.source.commit = Some(commit.repeat(40));
        executor.plan(ADDS_ONE).await;
        world.post(&format!("approvals/{}/approve", text(&run["id"])), json!({})).await;
        let executor = FakeExecutor::start(&world.plane).await;
        executor.begin_apply().await;
        assert_eq!(executor.apply_done().await.0, StatusCode::NO_CONTENT);
    };
    apply(&world.workspace, "a").await;
    let first = world.promoted(&world.workspace, json!({})).await;
    world.post(&format!("runs/{}/cancel", text(&first["run_id"])), json!({})).await;
    apply(text(&first["workspace_id"]), "b").await;

    let problem =
        world.refused(&world.workspace, json!({}), StatusCode::UNPROCESSABLE_ENTITY, "invalid-field").await;
    assert!(text(&problem["detail"]).contains("later commit bbbbbbb of main"), "{problem}");

    // Going back on purpose stays possible, and its review says what it undoes.
    let copy = world
        .post(&format!("runs/{}/repeat", text(&first["run_id"])), json!({ "at_same_commit": true }))
        .await
        .1;
    let executor = FakeExecutor::start(&world.plane).await;
    let history = json!({ "commits": [], "total": 0, "missing": 1 });
    executor
        .call(
            Method::PUT,
            "code",
            json!({ "applied_commit": "b".repeat(40), "history": history, "other_paths": [] }),
        )
        .await;
    executor.plan(ADDS_ONE).await;
    let (_, review) = world.get(&format!("runs/{}/review", text(&copy["id"]))).await;
    assert!(review["undoes"][0]["message"].to_string().contains("which applied a later commit"), "{review}");

    apply(&world.workspace, "c").await;
    assert_eq!(world.promoted(&world.workspace, json!({})).await["commit_sha"], "c".repeat(40));
}
