//! How each route of the API succeeds.

use plumbline_core::formats::notices::Notice;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::api::auto_apply::auto_apply_rule;
use plumbline_test_support::api::cloud_accounts::{KINDS, Kind};
use plumbline_test_support::api::gates::{approval_rule, fail_scan, waiver};
use plumbline_test_support::api::runs::uploads;
use plumbline_test_support::api::schedules::schedule;
use plumbline_test_support::instances::seeds;
use plumbline_test_support::plane::PASSWORD;
use serde_json::{Value, json};

use super::super::integrations::everything;
use super::super::inventory_rows::{self, ignore_rule};
use super::super::shell::Route;
use super::super::tenants::path_with;
use super::super::terraform_logins;
use super::stage::{AuditFixture, Person, Unit, text};

const FIRST: &str = "only for the first time";
const OWN: &str = "chosen by the person";

/// One request, and who it is from.
pub(super) struct Request {
    pub(super) method: String,
    pub(super) path: String,
    /// In whose chain entries of a unit belong.
    pub(super) unit: Unit,
    /// Nobody's, or somebody's, proved by the token or by what the body says.
    pub(super) user: Option<uuid::Uuid>,
    pub(super) token: Option<String>,
    pub(super) body: Option<Value>,
}

impl Request {
    /// Of a person in a unit, below `/api/v1`.
    pub(super) fn of(by: &Person, unit: &Unit, method: &str, path: &str) -> Self {
        Self {
            method: method.into(),
            path: format!("/api/v1/{path}"),
            unit: unit.clone(),
            user: Some(by.id.into()),
            token: Some(by.token.clone()),
            body: None,
        }
    }

    pub(super) fn with(self, body: Value) -> Self {
        Self { body: Some(body), ..self }
    }

    /// Without a token.
    fn unsigned(self) -> Self {
        Self { token: None, ..self }
    }
}

/// A request that succeeds, after everything that it needs was done.
pub(super) async fn request(stage: &AuditFixture, route: &Route) -> Request {
    let path = route.pattern.trim_start_matches("/api/v1/");
    if path == "api-keys/current" {
        let unit = stage.fresh().await;
        let (token, headers) = (stage.admin.token.as_str(), [("x-business-unit", unit.slug.as_str())]);
        let made = stage
            .plane()
            .call_with("POST", "/api/v1/api-keys", token, json!({ "name": "ci" }), &headers)
            .await
            .2;
        return Request {
            token: Some(text(&made["token"])),
            ..Request::of(&stage.admin, &unit, "GET", path)
        };
    } else if route.method == "GET" {
        return read(stage, route, path);
    }
    let unit = &stage.fresh().await;
    if let Some(request) = super::git_flow::request(stage, unit, &route.method, path).await {
        return request;
    }
    let feature = path.split('/').next().unwrap_or_default();
    match feature {
        "auth" | "me" | "sessions" | "terraform-logins" => sign_in(stage, unit, &route.method, path).await,
        "accepted-notices" => accepted_notices(stage, unit, &route.method, path).await,
        "teams" => super::teams::request(stage, unit, &route.method, path).await,
        "modules" | "host-aliases" => registry(stage, unit, &route.method, path).await,
        "pools" => pools(stage, unit, &route.method, path).await,
        "aws-logins" => Request::of(&stage.admin, unit, "PUT", path).with(crate::api::aws_logins::login()),
        "state-checks" => Request::of(&stage.admin, unit, "POST", path)
            .with(crate::api::state_check_rows::request(stage.plane(), unit.id).await),
        "rehearsals" => rehearsals(stage, unit, path).await,
        "users" => people(stage, unit, &route.method, path).await,
        "aws-accounts" | "azure-subscriptions" | "gcp-projects" | "clusters" => {
            let kind = KINDS.iter().find(|kind| kind.path == feature).unwrap();
            account(stage, unit, &route.method, path, kind).await
        }
        "variables" | "variable-sets" => variables(stage, unit, &route.method, path).await,
        "catalog" | "instances" => services(stage, unit, &route.method, path).await,
        "admin" | "freeze" if path != "admin/rekey" => maintenance(stage, unit, &route.method, path).await,
        "policies" => policies(stage, unit, &route.method, path).await,
        "drift" | "drift-repair-rules" | "inventory" => scans(stage, unit, &route.method, path).await,
        "workspaces" => workspaces(stage, unit, &route.method, path).await,
        "runs" | "approvals" => runs(stage, unit, &route.method, path).await,
        _ => others(stage, unit, &route.method, path).await,
    }
}

async fn accepted_notices(stage: &AuditFixture, unit: &Unit, method: &str, path: &str) -> Request {
    let executor = stage.planning(unit).await;
    executor.report_notices(&[Notice::warning("ignored_setting", "The run ignores a setting")]).await;
    let body = json!({ "run_id": executor.bundle.run_id, "code": "ignored_setting" });
    if method == "POST" {
        return Request::of(&stage.admin, unit, method, path).with(body);
    }
    let accepted = stage.made(unit, "POST", "accepted-notices", body).await;
    Request::of(&stage.admin, unit, method, &path.replace("{id}", &text(&accepted["items"][0]["id"])))
}

async fn rehearsals(stage: &AuditFixture, unit: &Unit, path: &str) -> Request {
    stage.versions(unit).await;
    let id = crate::api::rehearsal_rows::insert(stage.plane(), unit.id).await;
    let request = Request::of(&stage.admin, unit, "POST", &path.replace("{id}", &id));
    if path.contains('{') { request } else { request.with(crate::api::rehearsal_rows::request(1)) }
}

async fn pools(stage: &AuditFixture, unit: &Unit, method: &str, path: &str) -> Request {
    let id = uuid::Uuid::now_v7();
    super::super::pool_rows::ensure(stage.plane(), unit.id, id).await;
    let fill = |path: String, name: &str| path.replace(name, &id.to_string());
    let filled = ["{id}", "{token_id}", "{agent_id}"].into_iter().fold(path.to_owned(), fill);
    let request = Request::of(&stage.admin, unit, method, &filled);
    if path == "pools" || method == "PATCH" { request.with(json!({ "name": "other" })) } else { request }
}

async fn registry(stage: &AuditFixture, unit: &Unit, method: &str, path: &str) -> Request {
    use super::super::module_rows::{alias, module};
    let (place, new) = if path.starts_with("modules") {
        ("modules", module("vpc"))
    } else {
        ("host-aliases", alias("acme"))
    };
    if path == place {
        return Request::of(&stage.admin, unit, method, path).with(new);
    }
    let id = stage.id(unit, place, new).await;
    let request = Request::of(&stage.admin, unit, method, &path.replace("{id}", &id));
    if method == "PATCH" { request.with(json!({ "shared": true })) } else { request }
}

/// Reads are of the unit that has one of everything.
fn read(stage: &AuditFixture, route: &Route, path: &str) -> Request {
    let platforms = ["admin/", "auth/issuer-keys", "auth/jwt-secrets", "catalog/", "fleet", "runtime-config"];
    let is_platforms = platforms.iter().any(|one| path.starts_with(one)) || path.ends_with("/sign-on");
    let by = if is_platforms { &stage.superadmin } else { &stage.admin };
    let id = if path.contains('{') { stage.whole.id_for(route) } else { "" };
    let path = path_with(route, id, &stage.whole.ids);
    Request::of(by, &stage.default_unit(), "GET", path.trim_start_matches("/api/v1/"))
}

async fn sign_in(stage: &AuditFixture, unit: &Unit, method: &str, path: &str) -> Request {
    let member = stage.member(unit).await;
    let email = format!("{}@plumbline.test", member.id.0.simple());
    let credentials = json!({ "email": email, "password": PASSWORD });
    let request = Request::of(&member, unit, method, path);
    match path {
        "auth/accept-invite" | "auth/invitation" => {
            let new = json!({ "email": format!("{}@plumbline.test", unit.slug) });
            let id = stage.id(unit, "users", new).await;
            let invite = stage.made(unit, "POST", &format!("users/{id}/invite"), None).await;
            let mut body = json!({ "token": invite["token"] });
            if path == "auth/accept-invite" {
                body["password"] = json!(OWN);
            }
            Request { user: id.parse().ok(), ..request.unsigned().with(body) }
        }
        "auth/ci-token" => {
            let body = json!({ "token": stage.ci_token(unit).await, "business_unit": unit.slug });
            Request { user: None, ..request.unsigned().with(body) }
        }
        "auth/issuer-keys" => {
            stage.trusted(unit).await;
            Request::of(&stage.superadmin, unit, method, path).with(json!({ "at_once": true }))
        }
        "auth/oidc/token" => request.unsigned().with(json!({ "code": stage.code(&member).await })),
        "auth/jwt-secrets" => Request::of(&stage.superadmin, unit, method, path).with(json!({})),
        "auth/refresh" => {
            let pair = stage.made(unit, "POST", "auth/token", credentials).await;
            request.unsigned().with(json!({ "refresh_token": pair["refresh_token"] }))
        }
        "auth/token" => request.unsigned().with(credentials),
        "me/password" => request.with(json!({ "current_password": PASSWORD, "new_password": OWN })),
        "terraform-logins" => request.with(plumbline_test_support::api::terraform_logins::consent()),
        "terraform-logins/{id}" => {
            let (id, _) = terraform_logins::log_in(stage.plane(), &member.token).await;
            Request::of(&member, unit, method, &format!("terraform-logins/{id}"))
        }
        "sessions/{id}" => {
            let (_, _, sessions) =
                stage.plane().call("GET", "/api/v1/sessions", member.token.as_str(), None).await;
            let own = text(&sessions["items"][0]["id"]);
            Request::of(&member, unit, method, &format!("sessions/{own}"))
        }
        _ => request,
    }
}

async fn people(stage: &AuditFixture, unit: &Unit, method: &str, path: &str) -> Request {
    let membership = |unit: &Unit| json!([{ "business_unit_id": unit.id, "role": "viewer" }]);
    let new = json!({ "email": format!("{}@plumbline.test", unit.slug), "memberships": membership(unit) });
    if path == "users" {
        return Request::of(&stage.superadmin, unit, method, path).with(new);
    }
    let member = stage.member(unit).await.id;
    let request = Request::of(&stage.superadmin, unit, method, &path.replace("{id}", &member.to_string()));
    match (method, path) {
        ("PATCH", _) => {
            // What concerns the person, and a membership.
            let alone = stage.made(unit, "POST", "users", json!({ "email": "alone@plumbline.test" })).await;
            let body = json!({ "display_name": "Ada", "add_memberships": membership(unit) });
            let path = path.replace("{id}", &text(&alone["id"]));
            Request::of(&stage.superadmin, unit, method, &path).with(body)
        }
        ("PUT", _) => request.with(json!({ "password": FIRST })),
        ("POST", "users/{id}/enable") => {
            stage.made(unit, "POST", &format!("users/{member}/disable"), None).await;
            request
        }
        ("DELETE", "users/{id}/sign-on") => {
            let link = "UPDATE users SET oidc_issuer = 'https://id.example.com', oidc_subject = id::text WHERE id = $1";
            stage.plane().db().conn().await.unwrap().execute(link, &[&member]).await.unwrap();
            request
        }
        ("DELETE", "users/{id}/invite") => {
            stage.made(unit, "POST", &format!("users/{member}/invite"), None).await;
            request
        }
        _ => request,
    }
}

async fn account(stage: &AuditFixture, unit: &Unit, method: &str, path: &str, kind: &Kind) -> Request {
    if method == "POST" && path == kind.path {
        return Request::of(&stage.admin, unit, method, path).with((kind.new)());
    }
    let id = stage.id(unit, kind.path, (kind.new)()).await;
    let request = Request::of(&stage.admin, unit, method, &path.replace("{id}", &id));
    if method == "PUT" { request.with((kind.replacement)()) } else { request }
}

async fn variables(stage: &AuditFixture, unit: &Unit, method: &str, path: &str) -> Request {
    let new = json!({ "key": "k", "value": "v" });
    let set = stage.id(unit, "variable-sets", json!({ "name": "shared" })).await;
    let workspace = stage.workspace(unit).await;
    let attached = format!("variable-sets/{set}/workspaces/{workspace}");
    let place = if path.starts_with("variables") { "variables" } else { "variable-sets/{id}/variables" };
    let place = place.replace("{id}", &set);
    let variable = if method == "POST" { String::new() } else { stage.id(unit, &place, new.clone()).await };
    let body = match (method, path) {
        ("POST", "variables/check") => Some(json!({ "items": [new] })),
        ("POST", "variable-sets") => Some(json!({ "name": "another" })),
        ("PATCH", "variable-sets/{id}") => Some(json!({ "priority": 1 })),
        _ if path.ends_with("/import") => Some(json!({ "content": "k = 1" })),
        ("POST", _) => Some(new),
        ("PATCH", _) => Some(json!({ "value": "w" })),
        ("DELETE", "variable-sets/{id}/workspaces/{workspace_id}") => {
            stage.made(unit, "PUT", &attached, None).await;
            None
        }
        _ => None,
    };
    let id = if path.starts_with("variables") { &variable } else { &set };
    let path = path.replace("{variable_id}", &variable).replace("{workspace_id}", &workspace.to_string());
    let request = Request::of(&stage.admin, unit, method, &path.replace("{id}", id));
    Request { body, ..request }
}

async fn services(stage: &AuditFixture, unit: &Unit, method: &str, path: &str) -> Request {
    if path.starts_with("catalog/namespaces") {
        let new = json!({ "cluster": "prod", "namespace": uuid::Uuid::now_v7(), "business_unit": unit.slug });
        if method == "POST" {
            return Request::of(&stage.superadmin, unit, method, path).with(new);
        }
        let id = stage.id(unit, "catalog/namespaces", new).await;
        return Request::of(&stage.superadmin, unit, method, &path.replace("{id}", &id));
    }
    if path.starts_with("catalog") {
        let by = Request::of(&stage.superadmin, unit, method, &path.replace("{service}", "web"));
        if path.ends_with("resume") {
            stage.made(unit, "POST", "catalog/web/pause", json!({})).await;
        }
        // A preview of no instance: nobody here would finish its tasks.
        let file = if path.ends_with("previews") || path.ends_with("scans") {
            "services: {}".into()
        } else {
            seeds::catalog_file()
        };
        return by.with(if path.contains("{service}") { json!({}) } else { json!({ "catalog": file }) });
    }
    if path == "instances" {
        return Request::of(&stage.admin, unit, method, path).with(seeds::order());
    }
    let id = uuid::Uuid::now_v7().to_string();
    let (status, by, body) = match (method, path.rsplit('/').next().unwrap()) {
        (_, "retry") => ("failed", &stage.admin, None),
        (_, "cancel-deletion") => ("deleting", &stage.admin, None),
        (_, "force-delete") => ("deleting", &stage.superadmin, Some(json!({ "mode": "forget" }))),
        (_, "hold") => ("ready", &stage.superadmin, (method == "POST").then(|| json!({ "reason": "audit" }))),
        (_, "previews") => ("ready", &stage.admin, Some(json!({}))),
        ("PATCH", _) => ("ready", &stage.admin, Some(json!({ "ttl": "2d" }))),
        _ => ("ready", &stage.admin, None),
    };
    seeds::insert(stage.plane(), unit.id, &id, status).await;
    if path.ends_with("/hold") {
        stage.execute(&format!("UPDATE instances SET operator_hold = 'earlier' WHERE id = '{id}'")).await;
    } else if path.ends_with("/withdraw") {
        seeds::await_approval(stage.plane(), &id, &stage.planned(&stage.fresh().await).await).await;
    }
    Request { body, ..Request::of(by, unit, method, &path.replace("{id}", &id)) }
}

async fn policies(stage: &AuditFixture, unit: &Unit, method: &str, path: &str) -> Request {
    let new = json!({ "name": "tags", "rego": "package main" });
    let body = match (method, path) {
        ("POST", "policies") => Some(new.clone()),
        ("POST", "policies/test") => {
            Some(json!({ "plan_json": { "format_version": "1.2", "complete": true } }))
        }
        ("POST", "policies/verify") => Some(json!({ "rego": "package main", "tests_rego": "package test" })),
        ("PUT", _) => Some(json!({ "severity": "info" })),
        _ => None,
    };
    let id = if path.contains("{id}") { stage.id(unit, "policies", new).await } else { String::new() };
    let path = path.replace("{id}", &id).replace("{version}", "1");
    Request { body, ..Request::of(&stage.admin, unit, method, &path) }
}

/// The unit has no cloud account, so a requested scan lists nothing.
async fn scans(stage: &AuditFixture, unit: &Unit, method: &str, path: &str) -> Request {
    // Also the ID of an ignore rule, an asset and an acceptance.
    let id = stage.workspace(unit).await.0;
    inventory_rows::ensure(stage.plane(), unit.id, id).await;
    let body = match path {
        "inventory/ignore-rules" | "inventory/ignore-rules/dry-run" => Some(ignore_rule("temporary")),
        "drift/{id}/acceptances" => Some(json!({ "value": "tcp 443 *", "reason": "ingress controller" })),
        "drift-repair-rules" => Some(inventory_rows::repair_rule("tags")),
        "drift/{id}/repair" => {
            inventory_rows::add_drift(stage.plane(), id).await;
            None
        }
        "inventory/import-blocks" => Some(json!({ "ids": [id] })),
        "inventory/scans" => Some(json!({})),
        _ => None,
    };
    let path = path.replace("{acceptance_id}", "{id}").replace("{id}", &id.to_string());
    Request { body, ..Request::of(&stage.admin, unit, method, &path) }
}

async fn workspaces(stage: &AuditFixture, unit: &Unit, method: &str, path: &str) -> Request {
    let repository = json!({ "repo_url": "https://git.example.com/infra.git" });
    let mut new = json!({ "name": "net", "environment": "dev" });
    new["repo_url"] = repository["repo_url"].clone();
    let workspace = stage.workspace(unit).await;
    let own = format!("workspaces/{workspace}");
    let mut variable = String::new();
    let body = match (method, path) {
        ("POST", "workspaces") => Some(new),
        ("POST", "workspaces/assign") => {
            Some(json!({ "assignments": [{ "pattern": workspace.to_string(), "environment": "prod" }] }))
        }
        ("POST", "workspaces/discover" | "workspaces/import") => Some(repository),
        ("PUT", "workspaces/{id}/aws-profiles") => Some(json!({ "aws_profiles": {} })),
        ("PUT", "workspaces/{id}/backend") => Some(json!({ "state_mode": "external" })),
        ("POST", "workspaces/{id}/backend/accept") => {
            stage.made(unit, "PUT", &format!("{own}/backend"), json!({ "state_mode": "external" })).await;
            Some(json!({ "start_empty": true }))
        }
        ("PUT", "workspaces/{id}/description") => Some(json!({ "description": "Core network" })),
        ("PUT", "workspaces/{id}/execution-mode") => Some(json!({ "execution_mode": "remote" })),
        ("PUT", "workspaces/{id}/executor-profile") => Some(json!({ "profile": "default" })),
        ("PUT", "workspaces/{id}/upload-mode") => Some(json!({ "uploads": "plan" })),
        ("POST", below) if below.contains("/uploads") => return upload(stage, unit, path, &own).await,
        ("PUT", "workspaces/{id}/state-consumers") => Some(json!({ "workspace_ids": [] })),
        ("PUT", "workspaces/{id}/files") => Some(json!({ "path": "a.tfvars", "content": "ayA9IDE=" })),
        ("PUT", _) => Some(json!({ "environment": "prod" })),
        ("DELETE", "workspaces/{id}/state-lock") => {
            let lock = format!("/api/v1/state/{workspace}/lock");
            let token = stage.superadmin.token.as_str();
            let locked = stage.plane().call("POST", &lock, token, super::machines::lock("l-1")).await;
            assert!(locked.0.is_success(), "{}", locked.2);
            None
        }
        ("POST", "workspaces/{id}/unblock") => {
            let block = "UPDATE workspaces SET blocked_at = plumbline_now(), blocked_reason = 'lost'";
            stage.execute(&format!("{block} WHERE id = '{workspace}'")).await;
            Some(json!({ "note": "looked at it" }))
        }
        ("POST", "workspaces/{id}/baseline") => {
            let run = stage.id(unit, "runs", json!({ "workspace_id": workspace, "command": "plan" })).await;
            fail_scan(&stage.executor(&run).await).await;
            Some(json!({ "reason": "legacy" }))
        }
        ("POST", "workspaces/{id}/schedules") => Some(schedule("nightly")),
        ("POST", "workspaces/{id}/lock") => Some(json!({ "reason": "by hand" })),
        ("POST", "workspaces/{id}/unlock") => {
            let lock = "UPDATE workspaces SET locked_at = plumbline_now(), locked_by = id, locked_who = 'x'";
            stage.execute(&format!("{lock}, locked_reason = 'r' WHERE id = '{workspace}'")).await;
            None
        }
        ("POST", "workspaces/{id}/accept-next-lineage") => {
            assert!(stage.write_state(workspace, "", 1).await.is_success());
            None
        }
        ("DELETE", "workspaces/{id}/files/{file_id}") => {
            let new = json!({ "path": "a.tfvars", "content": "ayA9IDE=" });
            let file = text(&stage.made(unit, "PUT", &format!("{own}/files"), new).await["id"]);
            return Request::of(&stage.admin, unit, method, &format!("{own}/files/{file}"));
        }
        ("POST", "workspaces/{id}/variables/import") => Some(json!({ "content": "k = 1" })),
        (_, with_variables) if with_variables.contains("/variables") => {
            let new = json!({ "key": "k", "value": "v" });
            if method != "POST" {
                variable = stage.id(unit, &format!("{own}/variables"), new.clone()).await;
            }
            match method {
                "POST" => Some(new),
                "PATCH" => Some(json!({ "value": "w" })),
                _ => None,
            }
        }
        _ => None,
    };
    let path = path.replace("{id}", &workspace.to_string()).replace("{variable_id}", &variable);
    Request { body, ..Request::of(&stage.admin, unit, method, &path) }
}

/// `own` is the path of a workspace.
async fn upload(stage: &AuditFixture, unit: &Unit, path: &str, own: &str) -> Request {
    stage.made(unit, "PUT", &format!("{own}/upload-mode"), json!({ "uploads": "plan" })).await;
    let created = stage.made(unit, "POST", &format!("{own}/uploads"), json!({})).await;
    uploads::send(stage.plane(), &created, uploads::archive("main.tf")).await;
    let path = path.replace("workspaces/{id}", own).replace("{upload_id}", &text(&created["id"]));
    Request::of(&stage.admin, unit, "POST", &path).with(json!({}))
}

async fn runs(stage: &AuditFixture, unit: &Unit, method: &str, path: &str) -> Request {
    let (id, body) = match path {
        "runs" => {
            let workspace = stage.workspace(unit).await;
            (String::new(), json!({ "workspace_id": workspace, "command": "plan" }))
        }
        "runs/{id}/promote" | "runs/{id}/repeat" => (stage.plan_only(unit).await, json!({})),
        "runs/{id}/comments" => (stage.plan_only(unit).await, json!({ "text": "why now?" })),
        "runs/{id}/comments/{comment_id}" => {
            let run = stage.plan_only(unit).await;
            let comments = format!("runs/{run}/comments");
            let comment = stage.id(unit, &comments, json!({ "text": "why now?" })).await;
            return Request::of(&stage.admin, unit, method, &format!("{comments}/{comment}"));
        }
        _ => (stage.planned(unit).await, json!({})),
    };
    let path = path.replace("{id}", &id).replace("{run_id}", &id);
    Request::of(&stage.admin, unit, method, &path).with(body)
}

/// Routes are walked in the order of their paths, so `admin/resume` ends the pause before any run needs an executor.
async fn maintenance(stage: &AuditFixture, unit: &Unit, method: &str, path: &str) -> Request {
    let reason = json!({ "reason": "maintenance" });
    let by = if path == "freeze" { &stage.admin } else { &stage.superadmin };
    let request = Request::of(by, unit, method, path);
    match (method, path) {
        (_, "admin/after-restore") => request.with(json!({})),
        (_, "admin/aws-prices") => request.with(json!({
            "region": "global", "offer": "AmazonRoute53", "published_on": "2026-05-04", "prices": { "hosted zone": "0.5" }
        })),
        (_, "admin/resume") | ("DELETE", "admin/self-test") => request,
        (_, "admin/self-test") => request.with(json!({})),
        ("DELETE", "freeze") => {
            stage.made(unit, "PUT", path, reason).await;
            request
        }
        _ => request.with(reason),
    }
}

async fn others(stage: &AuditFixture, unit: &Unit, method: &str, path: &str) -> Request {
    let by_admin = |path: &str| Request::of(&stage.admin, unit, method, path);
    let by_superadmin = |path: &str| Request::of(&stage.superadmin, unit, method, path);
    let key = json!({ "name": "ci" });
    let rule =
        json!({ "name": "r", "issuer": "https://token.example.com", "audience": "a", "subject": "repo:a/b" });
    let forge = json!({ "name": "forge", "kind": "token", "host": "git.example.com", "token": "planted" });
    match (method, path) {
        ("POST", "admin/rekey") => {
            // The one that is under way is another one's only when it has ended.
            let end = "UPDATE rekeys SET status = 'done', finished_at = plumbline_now()";
            stage.execute(end).await;
            by_superadmin(path)
        }
        ("POST", "api-keys") => by_admin(path).with(key),
        (_, path) if path.starts_with("api-keys/") => {
            // A key is made by a person for themselves.
            let headers = [("x-business-unit", unit.slug.as_str())];
            let token = stage.admin.token.as_str();
            let made = stage.plane().call_with("POST", "/api/v1/api-keys", token, key, &headers).await.2;
            let id = text(&made["id"]);
            let request = by_admin(&path.replace("{id}", &id));
            if path.ends_with("rotate") { request.with(json!({})) } else { request }
        }
        ("POST", "business-units") => {
            by_superadmin(path).with(json!({ "slug": format!("{}-more", unit.slug), "name": "Unit" }))
        }
        (_, path) if path.starts_with("business-units/") => {
            if path.ends_with("unarchive") {
                let archive = format!("business-units/{}/archive", unit.id);
                stage.made(&stage.default_unit(), "POST", &archive, None).await;
            }
            let request = Request::of(
                &stage.superadmin,
                &stage.default_unit(),
                method,
                &path.replace("{id}", &unit.id.to_string()),
            );
            if method == "PUT" { request.with(json!({ "name": "Another" })) } else { request }
        }
        ("POST", "ci-trust-rules") => by_admin(path).with(rule),
        ("DELETE", "ci-trust-rules/{id}") => {
            let id = stage.id(unit, "ci-trust-rules", rule).await;
            by_admin(&path.replace("{id}", &id))
        }
        ("POST", "auto-apply-rules" | "auto-apply-rules/dry-run") => {
            by_admin(path).with(auto_apply_rule("dev"))
        }
        (_, "auto-apply-rules/{id}") => {
            let id = stage.id(unit, "auto-apply-rules", auto_apply_rule("dev")).await;
            let request = by_admin(&path.replace("{id}", &id));
            if method == "PATCH" { request.with(json!({ "max_changes": 5 })) } else { request }
        }
        ("POST", "gate-waivers") => by_admin(path).with(waiver("CKV_1")),
        ("POST", "approval-rules") => by_admin(path).with(approval_rule("two")),
        ("DELETE", "gate-waivers/{id}") | (_, "approval-rules/{id}") => {
            let (place, new) = match path.strip_suffix("/{id}").unwrap() {
                place @ "gate-waivers" => (place, waiver("CKV_1")),
                place => (place, approval_rule("two")),
            };
            let request = by_admin(&path.replace("{id}", &stage.id(unit, place, new).await));
            if method == "PATCH" { request.with(json!({ "approvers_min": 3 })) } else { request }
        }
        ("POST", "grants") => by_admin(path).with(super::super::grants::grant(stage.admin.id)),
        (_, "grants/{id}") => {
            let id = stage.id(unit, "grants", super::super::grants::grant(stage.admin.id)).await;
            let request = by_admin(&path.replace("{id}", &id));
            if method == "PUT" { request.with(json!({ "rights": ["approve"] })) } else { request }
        }
        ("POST", "setup/diff" | "setup/apply") => by_admin(path).with(crate::api::setup::no_changes()),
        ("POST", "selectors/preview") => by_admin(path).with(json!({ "selector": { "names": ["*"] } })),
        ("POST", "git-credentials") => by_admin(path).with(forge),
        (_, path) if path.starts_with("git-credentials/") => {
            let id = stage.id(unit, "git-credentials", forge).await;
            let request = by_admin(&path.replace("{id}", &id));
            match method {
                "PATCH" => request.with(json!({ "token": "planted anew" })),
                "POST" => request.with(json!({ "repo_url": "https://git.example.com/infra.git" })),
                _ => request,
            }
        }
        (_, path) if path.starts_with("integrations/") => {
            let name = path.trim_start_matches("integrations/").trim_end_matches("/test");
            let all = everything(|what| format!("planted-{what}-1234"));
            let (_, body) = all.into_iter().find(|(known, _)| *known == name).unwrap();
            if method == "PUT" {
                return by_admin(path).with(body);
            }
            let set = format!("integrations/{name}");
            stage.made(unit, "PUT", &set, body).await;
            by_admin(path)
        }
        ("POST", "environments/{id}/promote") => {
            let workspace = stage.workspace(unit).await.to_string();
            by_admin(&path.replace("{id}", &workspace)).with(json!({ "branch": "main" }))
        }
        ("POST", "presence") => by_admin(path).with(json!({ "bu_slug": unit.slug })),
        ("GET", "deleted-workspaces/{id}/state") => {
            let (workspace, _) = stage.versions(unit).await;
            stage.made(unit, "DELETE", &format!("workspaces/{workspace}?force=true"), None).await;
            by_admin(&path.replace("{id}", &workspace.to_string()))
        }
        (_, path) if path.starts_with("quarantined-states/") => {
            by_admin(&path.replace("{id}", &stage.quarantined(unit).await))
        }
        (_, "runtime-config/{key}") => {
            let path = "runtime-config/auth.access_token_expire_minutes";
            if method == "PUT" {
                return by_superadmin(path).with(json!({ "value": 61 }));
            }
            stage.made(unit, "PUT", path, json!({ "value": 62 })).await;
            by_superadmin(path)
        }
        (_, "schedules/{id}") => {
            let place = format!("workspaces/{}/schedules", stage.workspace(unit).await);
            let request = by_admin(&path.replace("{id}", &stage.id(unit, &place, schedule("nightly")).await));
            if method == "PATCH" { request.with(json!({ "enabled": false })) } else { request }
        }
        ("POST", "state-versions/{id}/rollback") => {
            by_admin(&path.replace("{id}", &stage.versions(unit).await.1))
        }
        ("POST", "tasks/{id}/replay") => by_admin(&path.replace("{id}", &stage.dead_letter(unit).await)),
        _ => panic!("how does {method} {path} succeed?"),
    }
}
