//! What another business unit has does not exist: one sweep over every route with an id in its path, with ids of things
//! that are really there.

use std::collections::BTreeMap;

use http::{Method, StatusCode};
use plumbline_core::formats::protocol::ArtifactKind;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::secrets::{Domain, Place};
use plumbline_test_support::api::cloud_accounts::KINDS;
use plumbline_test_support::api::schedules::schedule;
use plumbline_test_support::executors::{ADDS_ONE, FakeExecutor};
use plumbline_test_support::instances::seeds;
use plumbline_test_support::plane::{Answer, TestPlane};
use plumbline_test_support::store::state_client::{Backend, state};
use serde_json::{Value, json};

use super::git_rows;
use super::inventory_rows;
use super::shell::{Route, routes};

/// An id of nothing.
const NOTHING: &str = "01890000-0000-7000-8000-000000000000";

/// A variable set, and a variable of each owner.
const VARIABLES: [(&str, &str); 4] = [
    ("variable-sets", "01890000-0000-7000-8000-0000000000c1"),
    ("variables", "01890000-0000-7000-8000-0000000000c2"),
    ("variables of variable-sets", "01890000-0000-7000-8000-0000000000c3"),
    ("variables of workspaces", "01890000-0000-7000-8000-0000000000c4"),
];

const FILE: &str = "01890000-0000-7000-8000-0000000000c5";

/// What decides about plans.
const GATES: [(&str, &str); 4] = [
    ("accepted-notices", "01890000-0000-7000-8000-000000001155"),
    ("auto-apply-rules", "01890000-0000-7000-8000-0000000000d7"),
    ("gate-waivers", "01890000-0000-7000-8000-0000000000d1"),
    ("approval-rules", "01890000-0000-7000-8000-0000000000d2"),
];

/// What begins by itself, and what somebody said.
const SCHEDULE: &str = "01890000-0000-7000-8000-0000000000e1";
const COMMENT: &str = "01890000-0000-7000-8000-0000000000e2";

const UPLOAD: &str = "01890000-0000-7000-8000-000000001146";

const TEAM: &str = "01890000-0000-7000-8000-0000000000a7";

const GRANT: &str = "01890000-0000-7000-8000-000000001132";

/// What was ordered from the catalog.
const INSTANCE: &str = "01890000-0000-7000-8000-0000000000f1";

/// A unit that has one of everything that has an id.
pub(super) struct Foreign {
    pub(super) backend: Backend,
    /// By the segment of the path that they follow.
    pub(super) ids: BTreeMap<&'static str, String>,
}

impl Foreign {
    pub(super) async fn start() -> Self {
        Self::on(Backend::start().await).await
    }

    /// In the unit and on the plane of a backend.
    pub(super) async fn on(backend: Backend) -> Self {
        for value in ["a", "b"] {
            let serial = if value == "a" { 1 } else { 2 };
            assert_eq!(backend.write(None, &state(serial, "l", value)).await.0, StatusCode::OK);
        }
        backend.write(Some("never-held"), &state(3, "l", "late")).await;
        let accounts = Self::accounts(&backend).await;
        let admin = backend.plane.member(backend.unit, Role::Admin).await;
        let scan = json!({ "mode": "enforce" });
        let (status, _, set) = backend
            .plane
            .call_with("PUT", "/api/v1/integrations/checkov", admin.as_str(), scan, &[("if-match", "*")])
            .await;
        assert_eq!(status, StatusCode::OK, "{set}");
        let body = json!({ "workspace_id": backend.workspace, "command": "apply" });
        let (status, _, run) = backend.plane.call("POST", "/api/v1/runs", backend.token.as_str(), body).await;
        assert_eq!(status, StatusCode::CREATED, "{run}");
        let executor = FakeExecutor::start(&backend.plane).await;
        executor.log(1, 0, b"cloned").await;
        executor.estimate_costs().await;
        assert_eq!(executor.plan(ADDS_ONE).await.0, StatusCode::NO_CONTENT);
        let version = backend.versions().await[0]["id"].clone();
        let token = backend.token.as_str();
        let me = backend.plane.call("GET", "/api/v1/me", token, None).await.2;
        let own_sessions = backend.plane.call("GET", "/api/v1/sessions", token, None).await.2;
        let quarantined = backend.quarantined().await[0]["id"].clone();
        let credential =
            json!({ "name": "forge", "kind": "token", "host": "git.example.com", "token": "planted" });
        let path = "/api/v1/git-credentials";
        let (status, _, credential) =
            backend.plane.call("POST", path, backend.token.as_str(), credential).await;
        assert_eq!(status, StatusCode::CREATED, "{credential}");
        let policy = json!({ "name": "theirs", "rego": "package main" });
        let policy = backend.plane.call("POST", "/api/v1/policies", backend.token.as_str(), policy).await.2;
        let text = |id: &Value| id.as_str().unwrap().to_owned();
        let (key, rule) = (Self::api_key(&backend).await, Self::trust_rule(&backend).await);
        let variables = VARIABLES.map(|(name, id)| (name, id.to_owned()));
        let mut ids = BTreeMap::from([
            ("api-keys", key),
            // The platform's: every unit sees the same.
            ("runtime-config", "auth.access_token_expire_minutes".to_owned()),
            ("ci-trust-rules", rule),
            ("business-units", backend.unit.to_string()),
            ("users", text(&me["id"])),
            ("sessions", text(&own_sessions["items"][0]["id"])),
            ("teams", TEAM.to_owned()),
            ("workspaces", backend.workspace.to_string()),
            ("environments", backend.workspace.to_string()),
            ("drift", backend.workspace.to_string()),
            ("inventory", inventory_rows::ID.to_string()),
            ("drift-repair-rules", inventory_rows::ID.to_string()),
            ("runs", text(&run["id"])),
            ("approvals", text(&run["id"])),
            ("tasks", executor.bundle.task_id.to_string()),
            ("state-versions", text(&version)),
            ("git-credentials", text(&credential["id"])),
            ("policies", text(&policy["id"])),
            ("quarantined-states", text(&quarantined)),
        ]);
        ids.insert("terraform-logins", super::terraform_logins::log_in(&backend.plane, token).await.0);
        ids.insert("deleted-workspaces", Self::deleted_workspace(&backend).await);
        ids.insert("grants", GRANT.to_owned());
        ids.extend(["modules", "host-aliases"].map(|name| (name, super::module_rows::ID.to_string())));
        ids.insert("pools", super::pool_rows::ID.to_string());
        ids.insert("rehearsals", super::rehearsal_rows::insert(&backend.plane, backend.unit).await);
        ids.insert("state-checks", super::state_check_rows::insert(&backend.plane, backend.unit).await);
        ids.extend(accounts);
        ids.extend(variables);
        ids.extend(GATES.into_iter().chain(git_rows::IDS).map(|(name, id)| (name, id.to_owned())));
        ids.extend([("schedules", SCHEDULE.to_owned()), ("comments", COMMENT.to_owned())]);
        ids.extend([("catalog", seeds::PREVIEW.to_owned()), ("instances", INSTANCE.to_owned())]);
        seeds::offer(&backend.plane).await;
        seeds::insert(&backend.plane, backend.unit, INSTANCE, "ready").await;
        seeds::add_preview_and_namespace(&backend.plane, INSTANCE).await;
        // What would hold a lock, a replay and an unblocking up if the caller got that far.
        let conn = backend.plane.db().conn().await.unwrap();
        conn.batch(
            "UPDATE finished_tasks SET outcome = 'dead';
             DELETE FROM tasks WHERE kind = 'policy_check';
             UPDATE workspaces SET blocked_at = plumbline_now(), blocked_reason = 'looked at'",
        )
        .await
        .unwrap();
        drop(conn);
        assert_eq!(backend.lock("l-1").await.0, StatusCode::OK);
        let foreign = Self { backend, ids };
        foreign.ensure_variables().await;
        foreign.ensure_team().await;
        foreign.ensure_gates().await;
        foreign.ensure_grant().await;
        foreign.ensure_schedule_and_comment().await;
        foreign.insert_upload().await;
        foreign.ensure_git_rows().await;
        super::pool_rows::ensure(foreign.plane(), foreign.backend.unit, super::pool_rows::ID).await;
        super::module_rows::ensure(foreign.plane(), foreign.backend.unit).await;
        inventory_rows::ensure(foreign.plane(), foreign.backend.unit, inventory_rows::ID).await;
        foreign
    }

    async fn deleted_workspace(backend: &Backend) -> String {
        let (plane, token) = (&backend.plane, backend.token.as_str());
        let id = plumbline_test_support::store::state_client::insert_workspace(
            plane,
            backend.unit,
            "runs_and_people",
        )
        .await;
        let body: Value = serde_json::from_str(&state(1, "l", "last")).unwrap();
        assert_eq!(plane.call("POST", &format!("/api/v1/state/{id}"), token, body).await.0, StatusCode::OK);
        let path = format!("/api/v1/workspaces/{id}?force=true");
        assert_eq!(plane.call("DELETE", &path, token, None).await.0, StatusCode::NO_CONTENT);
        id.to_string()
    }

    /// A variable of each owner, and a set that is attached: made again where somebody who may has removed them.
    pub(super) async fn ensure_variables(&self) {
        const ENSURE: &str = "
            WITH set AS (
                INSERT INTO variable_sets (id, business_unit_id, name) VALUES ($3, $1, 'shared') ON CONFLICT DO NOTHING
            ), attached AS (
                INSERT INTO variable_set_workspaces (business_unit_id, variable_set_id, workspace_id)
                VALUES ($1, $3, $2) ON CONFLICT DO NOTHING
            )
            INSERT INTO variables (id, business_unit_id, variable_set_id, workspace_id, key, value_sealed, value_bytes,
                                   is_secret, is_hcl)
            VALUES ($4, $1, NULL, NULL, 'k', $7, 1, false, false), ($5, $1, $3, NULL, 'k', $8, 1, false, false),
                   ($6, $1, NULL, $2, 'k', $9, 1, false, false),
                   ($10, $1, NULL, $2, 'path:old.tfvars', $11, 1, true, false) ON CONFLICT DO NOTHING";
        let id = |name: &str| self.ids[name].parse::<uuid::Uuid>().unwrap();
        let (workspace, set) = (id("workspaces"), id("variable-sets"));
        let variables = [
            id("variables"),
            id("variables of variable-sets"),
            id("variables of workspaces"),
            FILE.parse().unwrap(),
        ];
        let sealed = variables.map(|row| {
            let place = Place { table: "variables", column: "value_sealed", row };
            self.plane().deps.keys.seal(Domain::Variables, place, "v").unwrap()
        });
        let ([of_unit, of_set, of_workspace, file], [one, two, three, four]) = (&variables, &sealed);
        let unit = &self.backend.unit;
        let conn = self.plane().db().conn().await.unwrap();
        conn.execute(
            ENSURE,
            &[unit, &workspace, &set, of_unit, of_set, of_workspace, one, two, three, file, four],
        )
        .await
        .unwrap();
    }

    async fn insert_upload(&self) {
        const INSERT: &str = "
            INSERT INTO source_uploads (id, business_unit_id, workspace_id, status, sha256, size_bytes)
            VALUES ($1, $2, $3, 'uploaded', sha256(''), 0)";
        let id = UPLOAD.parse::<uuid::Uuid>().unwrap();
        let conn = self.plane().db().conn().await.unwrap();
        conn.execute(INSERT, &[&id, &self.backend.unit, &self.backend.workspace]).await.unwrap();
    }

    /// A team with one direct member: created again if a request deleted either.
    pub(super) async fn ensure_team(&self) {
        const ENSURE: &str = "
            WITH team AS (INSERT INTO teams (id, business_unit_id, name) VALUES ($1, $2, 'theirs') ON CONFLICT DO NOTHING)
            INSERT INTO team_users (team_id, business_unit_id, user_id) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING";
        let id = |name: &str| self.ids[name].parse::<uuid::Uuid>().unwrap();
        let conn = self.plane().db().conn().await.unwrap();
        conn.execute(ENSURE, &[&id("teams"), &self.backend.unit, &id("users")]).await.unwrap();
    }

    /// A waiver and an approval rule: made again where somebody who may has ended or removed them.
    pub(super) async fn ensure_gates(&self) {
        const AUTO_APPLY: &str = "
            INSERT INTO auto_apply_rules (id, business_unit_id, name, selector, max_risk)
            VALUES ($1, $2, 'theirs', '{\"names\": [\"none\"]}', 'no_op') ON CONFLICT DO NOTHING";
        const WAIVER: &str = "
            INSERT INTO gate_waivers (id, business_unit_id, gate, rule, reason, expires_at)
            VALUES ($1, $2, 'scan', 'CKV_1', 'known', plumbline_now() + interval '300 days')
            ON CONFLICT (id) DO UPDATE SET expires_at = excluded.expires_at";
        const RULE: &str = "
            INSERT INTO approval_rules (id, business_unit_id, name, risk_min, approvers_min, not_author, approvers)
            VALUES ($1, $2, 'theirs', 'stateful_destroy', 1, false, '{}') ON CONFLICT DO NOTHING";
        const NOTICE: &str = "
            INSERT INTO accepted_notices (id, business_unit_id, workspace_id, code, summary)
            VALUES ($1, $2, $3, 'ignored_setting', 'Theirs') ON CONFLICT DO NOTHING";
        let conn = self.plane().db().conn().await.unwrap();
        let id = self.ids["accepted-notices"].parse::<uuid::Uuid>().unwrap();
        conn.execute(NOTICE, &[&id, &self.backend.unit, &self.backend.workspace]).await.unwrap();
        for (name, statement) in
            [("gate-waivers", WAIVER), ("approval-rules", RULE), ("auto-apply-rules", AUTO_APPLY)]
        {
            let id = self.ids[name].parse::<uuid::Uuid>().unwrap();
            conn.execute(statement, &[&id, &self.backend.unit]).await.unwrap();
        }
    }

    /// A schedule, and a comment of nobody who is here: made again where somebody who may has removed them.
    pub(super) async fn ensure_schedule_and_comment(&self) {
        const SCHEDULED: &str = "
            INSERT INTO schedules (id, business_unit_id, workspace_id, name, command, cron, time_zone, grantee_id)
            VALUES ($1, $2, $3, 'theirs', 'plan', '@daily', 'UTC', gen_random_uuid()) ON CONFLICT DO NOTHING";
        const SAID: &str = "
            INSERT INTO run_comments (id, business_unit_id, run_id, author, text)
            VALUES ($1, $2, $3, 'somebody', 'why now?') ON CONFLICT DO NOTHING";
        let conn = self.plane().db().conn().await.unwrap();
        for (name, of, statement) in [("schedules", "workspaces", SCHEDULED), ("comments", "runs", SAID)] {
            let id = |name: &str| self.ids[name].parse::<uuid::Uuid>().unwrap();
            conn.execute(statement, &[&id(name), &self.backend.unit, &id(of)]).await.unwrap();
        }
    }

    /// A grant that matches no workspace: created again if a test has deleted it.
    pub(super) async fn ensure_grant(&self) {
        const ENSURE: &str = r#"
            INSERT INTO grants (id, business_unit_id, user_id, rights, selector)
            SELECT $1, $2, user_id, ARRAY['plan'], '{"names": ["nothing"]}'::jsonb FROM memberships
            WHERE business_unit_id = $2 ORDER BY user_id LIMIT 1 ON CONFLICT DO NOTHING"#;
        let id = GRANT.parse::<uuid::Uuid>().unwrap();
        let conn = self.plane().db().conn().await.unwrap();
        conn.execute(ENSURE, &[&id, &self.backend.unit]).await.unwrap();
    }

    /// The trust rule: made again where somebody who may has removed it.
    pub(super) async fn ensure_trust_rule(&self) {
        const ENSURE: &str = "
            INSERT INTO ci_trust_rules (id, business_unit_id, name, issuer, audience, subject, capability, confined,
                                        key_minutes)
            VALUES ($1, $2, 'theirs', 'https://token.example.com', 'a', 'repo:acme/infra', 'plan', false, 15)
            ON CONFLICT DO NOTHING";
        let id = self.ids["ci-trust-rules"].parse::<uuid::Uuid>().unwrap();
        let conn = self.plane().db().conn().await.unwrap();
        conn.execute(ENSURE, &[&id, &self.backend.unit]).await.unwrap();
    }

    /// The policy: brought back where somebody who may has deleted it.
    pub(super) async fn ensure_policy(&self) {
        let conn = self.plane().db().conn().await.unwrap();
        conn.batch("UPDATE policies SET deleted_at = NULL WHERE name = 'theirs'").await.unwrap();
    }

    /// An account of each kind, in use by the workspace.
    async fn accounts(backend: &Backend) -> BTreeMap<&'static str, String> {
        let (plane, token) = (&backend.plane, backend.token.as_str());
        let mut ids = BTreeMap::new();
        let mut links = json!({});
        for kind in &KINDS {
            let path = format!("/api/v1/{}", kind.path);
            let (status, _, made) = plane.call("POST", &path, token, (kind.new)()).await;
            assert_eq!(status, StatusCode::CREATED, "{made}");
            ids.insert(kind.path, made["id"].as_str().unwrap().to_owned());
            links[kind.link] = made[kind.linked_by].clone();
        }
        let path = format!("/api/v1/workspaces/{}", backend.workspace);
        let (status, _, linked) = plane.call_with("PUT", &path, token, links, &[("if-match", "*")]).await;
        assert_eq!(status, StatusCode::OK, "{linked}");
        ids
    }

    async fn api_key(backend: &Backend) -> String {
        let admin = backend.plane.member(backend.unit, Role::Admin).await;
        let body = json!({ "name": "theirs" });
        let (_, _, key) = backend.plane.call("POST", "/api/v1/api-keys", admin.as_str(), body).await;
        key["id"].as_str().unwrap().to_owned()
    }

    async fn trust_rule(backend: &Backend) -> String {
        let admin = backend.plane.member(backend.unit, Role::Admin).await;
        let body = json!({ "name": "theirs", "issuer": "https://token.example.com", "audience": "a",
                           "subject": "repo:acme/infra" });
        let (_, _, rule) = backend.plane.call("POST", "/api/v1/ci-trust-rules", admin.as_str(), body).await;
        rule["id"].as_str().unwrap().to_owned()
    }

    pub(super) fn plane(&self) -> &TestPlane {
        &self.backend.plane
    }

    /// The id that belongs into a route's path.
    pub(super) fn id_for(&self, route: &Route) -> &str {
        let feature = route.pattern.split('/').nth(3).unwrap();
        self.ids.get(feature).unwrap_or_else(|| panic!("no {feature} with an id are made here"))
    }
}

/// Those whose path names something of a unit. Tunables and the catalog belong to the platform.
fn routes_with_ids() -> Vec<Route> {
    let of_a_unit = |route: &Route| {
        !["/api/v1/runtime-config/", "/api/v1/catalog/"].iter().any(|one| route.pattern.starts_with(one))
    };
    routes().into_iter().filter(|route| route.pattern.contains('{') && of_a_unit(route)).collect()
}

/// The path with an id in it, and whatever else it needs; what stands below the id is there, too.
pub(super) fn path_with(route: &Route, id: &str, ids: &BTreeMap<&'static str, String>) -> String {
    let feature = route.pattern.split('/').nth(3).unwrap();
    let below = ids.get(format!("variables of {feature}").as_str()).map_or(NOTHING, String::as_str);
    let path = route.pattern.replace("{kind}", ArtifactKind::PlanText.as_str());
    let path = path
        .replace("{version}", if feature == "modules" { "1.0.0" } else { "1" })
        .replace("{variable_id}", below)
        .replace("{file_id}", FILE)
        .replace("{comment_id}", &ids["comments"])
        .replace("{acceptance_id}", &ids["inventory"])
        .replace("{token_id}", &ids["pools"])
        .replace("{agent_id}", &ids["pools"])
        .replace("{upload_id}", UPLOAD)
        .replace("{preview_id}", seeds::PREVIEW)
        .replace("{user_id}", &ids["users"])
        .replace("{service}", "web")
        .replace("{workspace_id}", &ids["workspaces"]);
    let path = path.replace("{id}", id).replace("{run_id}", id).replace("{key}", id);
    if route.pattern.contains("/state-versions/{id}/resource") {
        return path + "?address=terraform_data.one";
    }
    if path.ends_with("/logs") { path + "?position=1" } else { path }
}

/// A body that would be taken.
pub(super) fn body_for(route: &Route) -> Option<Value> {
    let body = match (route.method.as_str(), route.pattern.as_str()) {
        ("PUT", "/api/v1/business-units/{id}") => json!({ "name": "Taken over" }),
        ("PUT", "/api/v1/users/{id}/password") => json!({ "password": "known to a stranger" }),
        ("PUT", "/api/v1/workspaces/{id}") => json!({ "environment": "prod" }),
        ("POST", pattern) if pattern.ends_with("/schedules") => schedule("theirs too"),
        ("POST", pattern) if pattern.ends_with("/comments") => json!({ "text": "why now?" }),
        (_, pattern) if pattern.ends_with("/variables/import") => json!({ "content": "imported = 1" }),
        ("POST", pattern) if pattern.ends_with("/variables") => json!({ "key": "k", "value": "v" }),
        ("PUT", pattern) if pattern.ends_with("/files") => {
            json!({ "path": "a.tfvars", "content": "ayA9IDE=" })
        }
        ("PUT", "/api/v1/aws-logins") => super::aws_logins::login(),
        ("PUT", "/api/v1/runtime-config/{key}") => json!({ "value": 60 }),
        ("PUT", pattern) if pattern.ends_with("/aws-profiles") => json!({ "aws_profiles": {} }),
        ("PUT", pattern) if pattern.ends_with("/description") => json!({ "description": "theirs" }),
        ("PUT", pattern) if pattern.ends_with("/execution-mode") => json!({ "execution_mode": "remote" }),
        ("PUT", pattern) if pattern.ends_with("/executor-profile") => json!({ "profile": "default" }),
        ("PUT", pattern) if pattern.ends_with("/upload-mode") => json!({ "uploads": "off" }),
        ("PUT", pattern) if pattern.ends_with("/state-consumers") => json!({ "workspace_ids": [] }),
        (_, pattern) if pattern.ends_with("/backend/accept") => json!({ "start_empty": true }),
        (_, "/api/v1/catalog/namespaces") => {
            json!({ "cluster": "prod", "namespace": "a", "business_unit": "default" })
        }
        (_, pattern) if pattern.ends_with("/force-delete") => json!({ "mode": "skip_hooks" }),
        ("POST", "/api/v1/instances/{id}/hold") => json!({ "reason": "audit" }),
        (_, "/api/v1/setup/diff" | "/api/v1/setup/apply") => super::setup::no_changes(),
        (_, "/api/v1/selectors/preview") => json!({ "selector": { "names": ["*"] } }),
        (_, "/api/v1/admin/aws-prices") => {
            json!({ "region": "global", "offer": "AmazonRoute53", "published_on": "2026-05-04", "prices": { "hosted zone": "0.5" } })
        }
        (_, "/api/v1/admin/pause" | "/api/v1/freeze") => json!({ "reason": "maintenance" }),
        (_, pattern) if pattern.ends_with("/lock") => json!({ "reason": "by hand" }),
        (_, pattern) if pattern.ends_with("/acceptances") => json!({ "value": "*", "reason": "legacy" }),
        (_, pattern) if pattern.ends_with("/baseline") => json!({ "reason": "legacy" }),
        (_, pattern) if pattern.ends_with("/unblock") => json!({ "note": "looked at it" }),
        _ => json!({}),
    };
    route.has_body().then_some(body)
}

async fn call(foreign: &Foreign, route: &Route, id: &str, token: &str) -> Answer {
    let headers = [("if-match", "*"), ("idempotency-key", "k")];
    let path = path_with(route, id, &foreign.ids);
    foreign.plane().call_with(&route.method, &path, token, body_for(route), &headers).await
}

#[tokio::test]
async fn what_another_unit_has_is_answered_like_nothing_on_every_route_and_stays_as_it_is() {
    let foreign = Foreign::start().await;
    let plane = foreign.plane();
    let other = plane.unit("other-unit").await;
    let stranger = plane.member(other, Role::Admin).await;
    let before = plane.every_row().await;
    let mut asked = 0;
    for route in &routes_with_ids() {
        let answer = call(&foreign, route, foreign.id_for(route), &stranger).await;
        let what = format!("{} {}", route.method, route.pattern);
        // Changing units is for superadmins: a unit's admin is told so, whichever unit it is.
        let of_units = route.pattern.starts_with("/api/v1/business-units/") && route.method != "GET";
        let refusal = if of_units
            || ["/force-delete", "/hold", "/sign-on"].iter().any(|end| route.pattern.ends_with(end))
        {
            403
        } else {
            404
        };
        assert_eq!(answer.0, refusal, "{what}: {}", answer.2);
        let nothing = call(&foreign, route, NOTHING, &stranger).await;
        assert_eq!((answer.0, &answer.2), (nothing.0, &nothing.2), "{what}");
        asked += 1;
    }
    assert!(asked > 25, "{asked} routes have an id in their path");
    assert_eq!(plane.every_row().await, before);

    // The ids are right, and nothing but the unit is in the way.
    let superadmin = plane.admin_token().await;
    for route in routes_with_ids().iter().filter(|route| route.method == "GET") {
        let token = if route.pattern.ends_with("/sign-on") { &superadmin } else { &foreign.backend.token };
        let answer = call(&foreign, route, foreign.id_for(route), token).await;
        let there = answer.0.is_success() || answer.0 == StatusCode::TEMPORARY_REDIRECT;
        assert!(there, "{}: {} {}", route.pattern, answer.0, answer.2);
    }
}

#[tokio::test]
async fn ids_of_another_unit_in_parameters_and_bodies_find_nothing() {
    let foreign = Foreign::start().await;
    let plane = foreign.plane();
    let other = plane.unit("other-unit").await;
    let stranger = plane.member(other, Role::Admin).await;
    let id = |feature: &str| foreign.ids[feature].as_str();
    for path in [
        format!("runs?workspace_id={}", id("workspaces")),
        format!("tasks?subject_id={}", id("runs")),
        format!("audit?workspace_id={}", id("workspaces")),
        format!("audit?run_id={}", id("runs")),
        format!("runs?cursor={}", id("runs")),
        format!("workspaces?cursor={NOTHING}"),
        format!("deliveries?repository_id={}", id("repositories")),
        format!("pull-requests?repository_id={}", id("repositories")),
        format!("accepted-notices?workspace_id={}", id("workspaces")),
        "repositories".into(),
        "forge-identities".into(),
        "modules".into(),
        "module-usage/workspaces".into(),
        "host-aliases".into(),
        "pools".into(),
        "teams".into(),
        "changelog".into(),
        "inventory/assets".into(),
        "inventory/ignore-rules".into(),
        "drift-repair-rules".into(),
    ] {
        let own = plane.call("GET", &format!("/api/v1/{path}"), stranger.as_str(), None).await;
        assert_eq!((own.0, &own.2["items"]), (StatusCode::OK, &json!([])), "{path}");
    }
    let chain = format!("/api/v1/audit/export?chain_id={}", id("business-units"));
    let (status, _, export) = plane.call("GET", &chain, stranger.as_str(), None).await;
    let told = export["items"].as_array().is_some_and(|entries| !entries.is_empty());
    assert!(!told, "{status}: {export}");
    let membership = json!([{ "business_unit_id": id("business-units"), "role": "viewer" }]);
    let own = plane.call("GET", "/api/v1/me", stranger.as_str(), None).await.2;
    let myself = format!("/api/v1/users/{}", own["id"].as_str().unwrap());
    for (method, path, body) in [
        ("POST", "/api/v1/runs", json!({ "workspace_id": id("workspaces"), "command": "plan" })),
        ("POST", "/api/v1/users", json!({ "email": "new@plumbline.test", "memberships": membership })),
        ("PATCH", &myself, json!({ "add_memberships": membership })),
        ("PATCH", &myself, json!({ "remove_memberships": [id("business-units")] })),
        ("POST", "/api/v1/accepted-notices", json!({ "run_id": id("runs"), "code": "ignored_setting" })),
        ("POST", "/api/v1/changelog/sync", json!({ "repository_id": id("repositories") })),
        ("POST", "/api/v1/variables/check", json!({ "variable_set_id": id("variable-sets") })),
        ("POST", "/api/v1/variables/check", json!({ "workspace_id": id("workspaces") })),
        ("POST", "/api/v1/inventory/import-blocks", json!({ "ids": [id("inventory")] })),
        ("POST", "/api/v1/presence", json!({ "bu_slug": "default" })),
    ] {
        let (status, _, problem) = plane.call(method, path, stranger.as_str(), body).await;
        assert_eq!(status, StatusCode::NOT_FOUND, "{method} {path}: {problem}");
    }
    let path = format!("/api/v1/users?business_unit_id={}", id("business-units"));
    let (_, _, nobody) = plane.call("GET", &path, stranger.as_str(), None).await;
    assert_eq!(nobody["items"], json!([]));
    // Neither by the header may a member of one unit see another.
    let headers = [("x-business-unit", "default")];
    let path = format!("/api/v1/runs/{}", id("runs"));
    let (status, ..) = plane.call_with(Method::GET.as_str(), &path, stranger.as_str(), None, &headers).await;
    assert_eq!(status, StatusCode::FORBIDDEN);
}

#[tokio::test]
async fn a_state_version_is_compared_with_no_version_of_another_unit() {
    let foreign = Foreign::start().await;
    let plane = foreign.plane();
    let other = plane.unit("other-unit").await;
    let stranger = plane.member(other, Role::Admin).await;
    let workspace =
        plumbline_test_support::store::state_client::insert_workspace(plane, other, "runs_and_people").await;
    let path = format!("/api/v1/state/{workspace}");
    let written = foreign.backend.send_as(&stranger, "POST", &path, state(1, "l", "own")).await;
    assert_eq!(written.0, StatusCode::OK);
    let list = format!("/api/v1/workspaces/{workspace}/state-versions");
    let (_, _, versions) = plane.call("GET", &list, stranger.as_str(), None).await;
    let own = versions["items"][0]["id"].as_str().unwrap();
    let theirs = &foreign.ids["state-versions"];
    let diff = format!("/api/v1/state-versions/{own}/diff?against={theirs}");
    let (status, _, problem) = plane.call("GET", &diff, stranger.as_str(), None).await;
    assert_eq!(status, StatusCode::NOT_FOUND, "{problem}");
}
