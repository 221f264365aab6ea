//! One write stores all settings of a workspace, and shows and audits the grants and rules that it gains or loses.

use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_core::targets::workspaces::option_table::TABLE;
use plumbline_test_support::plane::slug;
use plumbline_test_support::store::state_client::{Backend, state};
use serde_json::{Value, json};

fn new_workspace(fields: &Value) -> Value {
    let mut new =
        json!({ "name": "shop", "environment": "dev", "repo_url": "https://git.example.com/shop.git" });
    new.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    new
}

/// One value for each setting that also has its own route, except the AWS profiles.
fn separate_settings() -> Value {
    json!({ "description": "Storefront", "uploads": "plan", "executor_profile": "large", "wrapper": "terragrunt",
            "state_writes": "runs_and_people", "execution_mode": "local" })
}

async fn start() -> Backend {
    let mut backend = Backend::start().await;
    backend.plane.define_profiles(&json!({ "large": { "business_units": ["*"] } }));
    backend
}

async fn audited(backend: &Backend, action: &str) -> Vec<Value> {
    let log = backend.call_ok("GET", &format!("audit?action={action}"), Value::Null).await;
    log["items"].as_array().unwrap().iter().map(|entry| entry["details"].clone()).collect()
}

fn kinds(selections: &Value) -> Vec<&str> {
    selections.as_array().unwrap().iter().map(|one| one["kind"].as_str().unwrap()).collect()
}

#[tokio::test]
async fn a_creation_and_an_edit_each_store_all_settings_with_one_version_and_one_audit_entry() {
    let (backend, settings) = (start().await, separate_settings());
    let path = format!("workspaces/{}", backend.workspace);
    let before = backend.call_ok("GET", &path, Value::Null).await["version"].as_i64().unwrap();

    let created = backend.call_ok("POST", "workspaces", new_workspace(&settings)).await;
    let edited = backend.call_ok("PUT", &path, settings.clone()).await;

    for (workspace, version) in [(&created, 1), (&edited, before + 1)] {
        let stored = backend
            .call_ok("GET", &format!("workspaces/{}", workspace["id"].as_str().unwrap()), Value::Null)
            .await;
        for (field, value) in settings.as_object().unwrap() {
            assert_eq!([&workspace[field], &stored[field]], [value, value], "{field}");
        }
        assert_eq!(stored["version"], version);
        assert!(workspace["warnings"][0].to_string().contains("plan role"), "{workspace}");
    }
    assert_eq!(audited(&backend, "workspace.create").await[0]["uploads"]["to"], "plan");
    let updates = audited(&backend, "workspace.update").await;
    let changed = json!(["wrapper", "description", "execution_mode", "executor_profile", "uploads"]);
    assert_eq!(Vec::from_iter(updates.iter().map(|details| &details["changed"])), [&changed]);
}

#[tokio::test]
async fn a_setting_that_is_refused_leaves_nothing_of_the_write() {
    let backend = start().await;
    assert!(backend.write(None, &state(1, "one", "value")).await.0.is_success());
    let path = format!("workspaces/{}", backend.workspace);
    let stored = async || {
        let mut rows = backend.plane.every_row().await;
        ["workspaces", "audit_entries"].map(|table| rows.remove(table).unwrap())
    };
    let before = stored().await;

    for (field, value) in [
        ("executor_profile", json!("missing")),
        ("description", json!("d".repeat(1_001))),
        ("aws_profiles", json!({ "dns": "222222222222" })),
        ("backend_config", json!(["bucket=states"])),
        ("state_writes", json!("runs_only")),
    ] {
        let mut settings = separate_settings();
        settings[field] = value;
        let expected = if field == "state_writes" { "execution_mode" } else { field };
        for (method, path) in [("POST", "workspaces"), ("PUT", path.as_str())] {
            let (status, problem) =
                backend.call_as(&backend.token, method, path, new_workspace(&settings)).await;
            assert_eq!((status.as_u16(), problem["field"].as_str()), (422, Some(expected)), "{problem}");
        }
    }
    // The state backend refuses this one, after everything else is stored.
    let external = json!({ "name": "shop", "description": "Storefront", "state_mode": "external" });
    assert_eq!(backend.call_as(&backend.token, "PUT", &path, external).await.1["field"], "state_mode");
    assert_eq!(stored().await, before);
}

#[tokio::test]
async fn a_new_workspace_has_the_declared_default_of_every_option() {
    let backend = start().await;
    let created = backend.call_ok("POST", "workspaces", new_workspace(&json!({}))).await;
    let path = format!("workspaces/{}", created["id"].as_str().unwrap());

    let defaults = TABLE.iter().map(|option| (option.name, (option.default)())).collect();
    let edited = backend.call_ok("PUT", &path, defaults).await;

    for option in TABLE {
        assert_eq!(edited.get(option.name), Some(&created[option.name]), "{}", option.name);
    }
    // The upload mode no longer depends on the repository.
    assert_eq!(audited(&backend, "workspace.update").await[0]["changed"], json!(["uploads"]));
}

#[tokio::test]
async fn an_unknown_or_mistyped_field_is_named_in_every_part_of_a_request() {
    let backend = start().await;
    let path = format!("workspaces/{}", backend.workspace);
    let both = [("POST", "workspaces"), ("PUT", path.as_str())];
    for (routes, fields, field, reason) in [
        (&both[..], json!({ "early": true }), "early", "unknown field `early`, expected one of `name`, "),
        (&both, json!({ "backend": {} }), "backend", "unknown field"),
        (&both, json!({ "var_files": [1] }), "var_files[0]", "invalid type"),
        (&both, json!({ "wrapper": "make" }), "wrapper", "unknown variant"),
        (&both, json!({ "early_diff": "yes" }), "early_diff", "invalid type"),
        (&both, json!({ "aws_profiles": { "dns": 1 } }), "aws_profiles.dns", "invalid type"),
        (&both[..1], json!({ "confirm_access": true }), "confirm_access", "unknown field"),
        (&both[1..], json!({ "kind": "helm" }), "kind", "unknown field"),
        (&both[1..], json!({ "set_tags": null }), "set_tags", "invalid type"),
    ] {
        for (method, path) in routes {
            let (status, problem) =
                backend.call_as(&backend.token, method, path, new_workspace(&fields)).await;
            assert_eq!((status.as_u16(), problem["field"].as_str()), (422, Some(field)), "{problem}");
            assert!(problem["detail"].as_str().unwrap().contains(reason), "{problem}");
        }
    }
    let (_, problem) = backend.call_as(&backend.token, "POST", "workspaces", json!({ "pool": "none" })).await;
    assert_eq!(problem["field"], "name", "{problem}");
}

#[tokio::test]
async fn a_workspace_scoped_key_sets_no_more_in_one_edit_than_at_the_single_routes() {
    let backend = start().await;
    let new = json!({ "name": "scoped", "capability": "admin", "workspace_ids": [backend.workspace] });
    let key = backend.call_ok("POST", "api-keys", new).await["token"].as_str().unwrap().to_owned();
    let path = format!("workspaces/{}", backend.workspace);
    for (change, expected) in [
        (json!({ "description": "Network", "execution_mode": "local" }), 200),
        (json!({ "uploads": "apply" }), 403),
        (json!({ "executor_profile": "large" }), 403),
        (json!({ "aws_profiles": {} }), 403),
        (json!({ "wrapper": "terragrunt" }), 403),
    ] {
        assert_eq!(
            backend.call_as(&key, "PUT", &path, change.clone()).await.0.as_u16(),
            expected,
            "{change}"
        );
    }

    let viewer = backend.plane.user(Role::Viewer).await;
    backend.grant_to(&viewer, &["apply"], json!({ "names": ["net"] })).await;
    let moved = json!({ "environment": "prod", "confirm_access": true });
    let (status, problem) = backend.call_as(&key, "PUT", &path, moved).await;
    assert_eq!((status.as_u16(), &problem["field"]), (422, &json!("environment")), "{problem}");
}

#[tokio::test]
async fn a_creation_and_a_rename_return_and_audit_the_grants_and_rules_that_they_gain_or_lose() {
    let backend = start().await;
    let (viewer, shop) = (backend.plane.user(Role::Viewer).await, json!({ "names": ["shop"] }));
    let grant = backend.grant_to(&viewer, &["apply"], shop.clone()).await;
    let rule = json!({ "name": "small", "selector": shop, "max_risk": "additive" });
    backend.call_ok("POST", "auto-apply-rules", rule).await;
    let rule = json!({ "name": "two", "risk_min": "no_op", "environment": "prod" });
    backend.call_ok("POST", "approval-rules", rule).await;

    let created =
        backend.call_ok("POST", "workspaces", new_workspace(&json!({ "environment": "prod" }))).await;
    let gained = &created["selectors"]["gained"];
    assert_eq!(kinds(gained), ["grant", "auto_apply", "approval_rule"]);
    assert_eq!(
        [&gained[0]["id"], &gained[1]["summary"]],
        [grant.as_str(), "auto-apply rule small (name shop)"]
    );
    assert_eq!(audited(&backend, "workspace.create").await[0]["selectors"], created["selectors"]);

    let path = format!("workspaces/{}", created["id"].as_str().unwrap());
    let renamed = backend.call_ok("PUT", &path, json!({ "name": "store" })).await;
    assert_eq!(kinds(&renamed["selectors"]["lost"]), ["grant", "auto_apply"]);
    assert_eq!(audited(&backend, "workspace.update").await[0]["selectors"], renamed["selectors"]);
    let unselected = backend.call_ok("PUT", &path, json!({ "repo_ref": "next" })).await;
    assert_eq!(unselected.get("selectors"), None);
}

#[tokio::test]
async fn a_grant_follows_its_workspace_into_another_environment_only_when_that_is_confirmed() {
    let backend = start().await;
    let (viewer, path) =
        (backend.plane.user(Role::Viewer).await, format!("workspaces/{}", backend.workspace));
    backend.grant_to(&viewer, &["plan"], json!({ "names": ["*"] })).await;
    backend.grant_to(&viewer, &["approve"], json!({ "names": ["net"], "environments": ["dev", "qa"] })).await;
    let unaffected = backend.call_ok("PUT", &path, json!({ "environment": "qa" })).await;
    assert_eq!(unaffected.get("selectors"), None);
    let by_name = backend.grant_to(&viewer, &["apply"], json!({ "names": ["net"] })).await;

    let assign = json!({ "assignments": [{ "pattern": ".", "environment": "prod" }] });
    for (method, path, body) in
        [("PUT", path.as_str(), json!({ "environment": "prod" })), ("POST", "workspaces/assign", assign)]
    {
        let (status, problem) = backend.call_as(&backend.token, method, path, body).await;
        assert_eq!((status, slug(&problem)), (StatusCode::CONFLICT, "access-unconfirmed"), "{problem}");
        assert_eq!([&problem["environment"], &problem["selectors"][0]["id"]], ["prod", by_name.as_str()]);
        assert_eq!(kinds(&problem["selectors"]), ["grant"]);
    }
    assert_eq!(backend.call_ok("GET", &path, Value::Null).await["environment"], "qa");

    let moved = backend.call_ok("PUT", &path, json!({ "environment": "prod", "confirm_access": true })).await;
    assert_eq!(moved["selectors"]["carried"][0]["id"], by_name);
    assert_eq!(audited(&backend, "workspace.update").await[0]["selectors"], moved["selectors"]);
}

#[tokio::test]
async fn a_workspace_leaves_an_approval_rule_only_when_that_is_confirmed() {
    let backend = start().await;
    let path = format!("workspaces/{}", backend.workspace);
    backend.call_ok("PUT", &path, json!({ "tags": { "tier": "gold" } })).await;
    let selector = json!({ "names": ["n*"], "environments": ["dev"], "tags": { "tier": "gold" } });
    let rule = json!({ "name": "gold", "risk_min": "no_op", "selector": selector });
    let rule = backend.call_ok("POST", "approval-rules", rule).await;

    let assign = json!({ "assignments": [{ "pattern": ".", "environment": "qa" }] });
    let edits = [
        json!({ "tags": { "owner": "ada" } }),
        json!({ "set_tags": { "Tier": "silver" } }),
        json!({ "remove_tags": ["tier"] }),
        json!({ "name": "core" }),
        json!({ "environment": "qa" }),
    ];
    let requests = edits.map(|edit| ("PUT", path.as_str(), edit));
    for (method, path, body) in requests.into_iter().chain([("POST", "workspaces/assign", assign)]) {
        let (status, problem) = backend.call_as(&backend.token, method, path, body).await;
        assert_eq!((status, slug(&problem)), (StatusCode::CONFLICT, "access-unconfirmed"), "{problem}");
        assert_eq!(problem["selectors"][0]["id"], rule["id"]);
    }

    let tagged = backend.call_ok("PUT", &path, json!({ "set_tags": { "Owner": "ada" } })).await;
    assert_eq!(tagged["tags"], json!({ "owner": "ada", "tier": "gold" }));
    let lifted = backend
        .call_ok("PUT", &path, json!({ "remove_tags": ["TIER", "missing"], "confirm_access": true }))
        .await;
    assert_eq!(
        [&lifted["tags"], &lifted["selectors"]["lost"][0]["id"]],
        [&json!({ "owner": "ada" }), &rule["id"]]
    );
}

#[tokio::test]
async fn a_self_approving_schedule_follows_its_workspace_into_another_environment_only_when_that_is_confirmed()
 {
    let backend = start().await;
    let path = format!("workspaces/{}", backend.workspace);
    let schedules = format!("{path}/schedules");
    backend
        .call_ok("POST", &schedules, json!({ "name": "asks", "command": "destroy", "cron": "@daily" }))
        .await;
    backend.call_ok("PUT", &path, json!({ "environment": "qa" })).await;
    let paused = json!({ "name": "teardown", "command": "destroy", "cron": "@daily", "auto_approve": true, "enabled": false });
    let schedule = backend.call_ok("POST", &schedules, paused).await;
    backend.call_ok("PUT", &path, json!({ "name": "core", "environment": "qa" })).await;

    let (status, problem) =
        backend.call_as(&backend.token, "PUT", &path, json!({ "environment": "prod" })).await;
    assert_eq!((status, slug(&problem)), (StatusCode::CONFLICT, "access-unconfirmed"), "{problem}");
    assert_eq!(kinds(&problem["selectors"]), ["schedule"]);

    backend.call_ok("PUT", &path, json!({ "environment": "prod", "confirm_access": true })).await;
    assert_eq!(
        audited(&backend, "workspace.update").await[0]["selectors"]["carried"][0]["id"],
        schedule["id"]
    );
}

#[tokio::test]
async fn linking_an_unregistered_aws_account_returns_a_warning() {
    let backend = start().await;
    let path = format!("workspaces/{}", backend.workspace);
    for (account, warns) in [("444455556666", true), ("global", false)] {
        let edited = backend.call_ok("PUT", &path, json!({ "aws_account_id": account })).await;
        assert_eq!(edited["warnings"].to_string().contains("plumb account aws create"), warns, "{edited}");
    }
}

#[tokio::test]
async fn a_risky_setting_returns_its_warning_only_when_it_is_turned_on() {
    let backend = start().await;
    let path = format!("workspaces/{}", backend.workspace);
    for (settings, warning) in [
        (json!({ "uploads": "plan" }), "without leaving a commit"),
        (
            json!({ "state_writes": "runs_and_people", "execution_mode": "local" }),
            "without gates or approvals",
        ),
        (json!({ "build_command": "make package" }), "secret environment variables"),
    ] {
        for warns in [true, false] {
            let edited = backend.call_ok("PUT", &path, settings.clone()).await;
            assert_eq!(edited["warnings"].to_string().contains(warning), warns, "{edited}");
        }
    }
}

#[tokio::test]
async fn the_text_warnings_of_a_write_are_its_notices() {
    let backend = Backend::start().await;
    let workspace = format!("workspaces/{}", backend.workspace);
    let rule = json!({ "name": "dev", "selector": { "names": ["*"] }, "max_risk": "additive", "allow": ["aws_route"] });
    for (method, path, body, codes) in [
        (
            "PUT",
            workspace.clone(),
            json!({ "state_writes": "runs_and_people", "build_command": "make" }),
            &["build_gets_secrets"][..],
        ),
        (
            "PUT",
            format!("{workspace}/execution-mode"),
            json!({ "execution_mode": "local" }),
            &["local_execution"],
        ),
        (
            "PUT",
            format!("{workspace}/upload-mode"),
            json!({ "uploads": "plan" }),
            &["no_plan_role", "uploads_allowed"],
        ),
        (
            "PUT",
            format!("{workspace}/state-consumers"),
            json!({ "workspace_ids": [], "all_workspaces": true }),
            &["sensitive_outputs_shared"],
        ),
        (
            "POST",
            "repositories".into(),
            json!({ "url": "https://git.test/a/unused.git", "forge": "none" }),
            &["unused_repository"],
        ),
        ("POST", "auto-apply-rules".into(), rule, &["allow_waives"]),
    ] {
        let written = backend.call_ok(method, &path, body).await;
        let all = |field| {
            Value::from_iter(written["notices"].as_array().unwrap().iter().map(|one| one[field].clone()))
        };
        assert_eq!((all("code"), &all("summary")), (json!(codes), &written["warnings"]), "{path}");
    }
}
