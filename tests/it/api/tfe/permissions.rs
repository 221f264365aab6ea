//! Calls every route of `/api/v2` as every kind of caller. The table in `routes.md` is the oracle.

mod audit;
mod protocols;

use std::collections::{BTreeMap, BTreeSet};

use plumbline_api::tfe::{Access, ROUTES, ids};
use plumbline_core::platform::access::{Capability, Role};
use plumbline_test_support::executors::FakeExecutor;
use plumbline_test_support::plane::Answer;
use plumbline_test_support::store::state_client::{Backend, insert_workspace, state};
use serde_json::{Value, json};
use uuid::Uuid;

use super::{Tfe, attributes, refusal};
use crate::api::terraform_logins::log_in;

const REFERENCE: &str = include_str!("routes.md");
const PROJECT: &str = "confidential";

struct Row {
    method: &'static str,
    path: &'static str,
    /// `None` for a route that is open to anyone.
    least: Option<(Role, Capability)>,
    rights: Vec<&'static str>,
    is_for_runs: bool,
}

impl Row {
    fn all() -> Vec<Self> {
        let parse = |line: &'static str| {
            let cells = Vec::from_iter(line.split('|').map(str::trim));
            let ["", route, role, key, rights, run, ""] = cells[..] else { return None };
            let (method, path) = route.strip_suffix('`')?.split_once(" `")?;
            let least =
                (role != "anyone").then(|| (Role::parse(role).unwrap(), Capability::parse(key).unwrap()));
            Some(Self {
                method, path, least, rights: rights.split(", ").collect(), is_for_runs: run == "✓"
            })
        };
        REFERENCE.lines().filter_map(parse).collect()
    }

    fn guarded() -> Vec<Self> {
        Self::all().into_iter().filter(|row| row.least.is_some()).collect()
    }

    fn names_object(&self) -> bool {
        self.path.contains("{id}")
            || self.path.contains("{name}")
            || ["/runs", "/vars", "/state-versions"].contains(&self.path)
    }

    fn deletes_object(&self) -> bool {
        self.path.ends_with("/safe-delete") || (self.method == "DELETE" && self.path.ends_with('}'))
    }
}

/// What a request refers to.
struct Objects {
    organization: &'static str,
    name: &'static str,
    /// By the first segment of the path.
    ids: BTreeMap<&'static str, String>,
}

impl Objects {
    /// A workspace with a state, an upload and a run.
    async fn create(backend: &Backend) -> Self {
        let own = format!("workspaces/{}", backend.workspace);
        assert!(backend.write(None, &state(1, "one", "value")).await.0.is_success());
        backend.call_ok("PUT", &own, json!({ "tags": { "project": PROJECT } })).await;
        backend.call_ok("PUT", &format!("{own}/upload-mode"), json!({ "uploads": "apply" })).await;
        let run = json!({ "workspace_id": backend.workspace, "command": "plan" });
        let run: Uuid = backend.call_ok("POST", "runs", run).await["id"].as_str().unwrap().parse().unwrap();

        let tfe = Tfe::new(&backend.plane, &backend.token);
        let workspace = ids::format(ids::WORKSPACE, backend.workspace);
        let own = format!("/workspaces/{workspace}");
        let upload = attributes(json!({ "auto-queue-runs": false }));
        let upload = tfe.ok("POST", &format!("{own}/configuration-versions"), upload).await;
        let version = tfe.get(&format!("{own}/current-state-version")).await;
        let outputs = tfe.get(&format!("{own}/current-state-version-outputs")).await;
        let variable = tfe.ok("POST", &format!("{own}/vars"), attributes(json!({ "key": "size" }))).await;
        let id = |resource: &Value| resource["id"].as_str().unwrap().to_owned();
        let ids = BTreeMap::from([
            ("workspaces", workspace),
            ("vars", id(&variable["data"])),
            ("configuration-versions", id(&upload["data"])),
            ("state-versions", id(&version["data"])),
            ("state-version-outputs", id(&outputs["data"][0])),
            ("runs", ids::format(ids::RUN, run)),
            ("plans", ids::format(ids::PLAN, run)),
            ("applies", ids::format(ids::APPLY, run)),
            ("cost-estimates", ids::format("ce-", run)),
        ]);
        Self { organization: "default", name: "net", ids }
    }

    /// Well-formed references to nothing, in an organization.
    fn missing(&self, organization: &'static str) -> Self {
        let zeroed = |id: &str| {
            let (prefix, digits) = id.split_once('-').unwrap();
            format!("{prefix}-{}", "0".repeat(digits.len()))
        };
        let ids = self.ids.iter().map(|(kind, id)| (*kind, zeroed(id))).collect();
        Self { organization, name: "nothing", ids }
    }

    /// `fields` replaces the attributes and the comment, where a number is invalid.
    async fn call(&self, tfe: &Tfe<'_>, row: &Row, fields: Option<u8>) -> Answer {
        let mut path = row.path.replace("{org}", self.organization).replace("{name}", self.name);
        path = path.replace("{variable}", &self.ids["vars"]);
        if path == "/state-versions" {
            let Self { organization, name, .. } = self;
            path = format!("{path}?filter[organization][name]={organization}&filter[workspace][name]={name}");
        }
        if path.contains("{id}") {
            let id = self.ids.get(row.path.split('/').nth(1).unwrap());
            path = path.replace("{id}", id.unwrap_or_else(|| panic!("no object for {}", row.path)));
        }
        let workspace = json!({ "data": { "type": "workspaces", "id": self.ids["workspaces"] } });
        let mut body = json!({ "data": { "relationships": { "workspace": workspace } } });
        if let Some(number) = fields {
            body["data"]["attributes"] = json!(number);
            body["comment"] = json!(number);
        }
        tfe.call(row.method, &path, if row.method == "GET" { Value::Null } else { body }).await
    }

    /// An allowed caller sends an invalid body, so that the objects stay as they are for the next caller.
    async fn check(&self, tfe: &Tfe<'_>, who: &str, row: &Row, is_allowed: bool) {
        if is_allowed && row.deletes_object() {
            return;
        }
        let (status, _, body) = self.call(tfe, row, is_allowed.then_some(7)).await;
        let what = format!("{who}: {} {}: {status} {body}", row.method, row.path);
        if is_allowed {
            let is_hidden = body["errors"][0]["detail"] == ids::not_found().detail.as_str();
            assert!(
                ![401, 403].contains(&status.as_u16()) && !status.is_server_error() && !is_hidden,
                "{what}"
            );
        } else {
            assert_eq!(status, 403, "{what}");
        }
    }
}

/// Every row, except where authentication records its use.
async fn stored(backend: &Backend) -> BTreeMap<String, String> {
    let mut rows = backend.plane.every_row().await;
    rows.retain(|table, _| !["api_keys", "sessions", "user_presence"].contains(&table.as_str()));
    rows
}

#[test]
fn the_reference_lists_every_route_and_no_other() {
    let (mut listed, rows) = (BTreeSet::new(), Row::all());
    for row in &rows {
        listed.insert((row.method, row.path, if row.least.is_some() { "guarded" } else { "open" }));
        listed.extend(row.is_for_runs.then_some((row.method, row.path, "run")));
    }
    let kind = |access: Access| match access {
        Access::Open => "open",
        Access::Run => "run",
        Access::May(_) | Access::Granted(_) => "guarded",
    };
    let served =
        BTreeSet::from_iter(ROUTES.iter().map(|route| (route.method, route.path, kind(route.access))));
    assert_eq!(served, listed);
    assert_eq!(served.len(), ROUTES.len(), "a route is declared twice");
}

#[tokio::test]
async fn each_role_and_capability_opens_its_routes_and_no_others() {
    let backend = Backend::start().await;
    let (plane, objects) = (&backend.plane, Objects::create(&backend).await);
    let mut callers = Vec::new();
    for role in [Role::Viewer, Role::Operator, Role::Admin] {
        let session = plane.user(role).await;
        for token in [&log_in(plane, &session).await.1, &session] {
            callers.push((Tfe::new(plane, token), role, Capability::Admin));
        }
    }
    for capability in Capability::ALL {
        let key = Tfe::with_key(plane, &backend.token, capability.as_str(), &[]).await;
        callers.push((key, Role::Admin, capability));
    }
    for (tfe, role, capability) in &callers {
        let who = format!("{role:?} with {capability:?}");
        for row in Row::guarded() {
            let is_allowed = row.least.is_some_and(|least| *role >= least.0 && *capability >= least.1);
            objects.check(tfe, &who, &row, is_allowed).await;
        }
    }
    for token in ["", "plb_unknown", "plw_unknown", "unknown"] {
        for row in Row::guarded() {
            let answer = objects.call(&Tfe::new(plane, token), &row, None).await;
            assert_eq!(refusal(&answer), (401, "unauthenticated"), "{token}: {} {}", row.method, row.path);
        }
    }
}

#[tokio::test]
async fn each_right_opens_its_routes_inside_its_selector_and_no_others() {
    let backend = Backend::start().await;
    let objects = Objects::create(&backend).await;
    let viewer = Tfe::new(&backend.plane, &backend.plane.user(Role::Viewer).await);
    let mut rows = Row::guarded();
    rows.retain(|row| row.least.is_some_and(|least| least.0 > Role::Viewer));
    for right in ["plan", "apply", "approve", "edit_variables", "read_state"] {
        for name in ["net", "another"] {
            let grant = backend.grant_to(&viewer.token, &[right], json!({ "names": [name] })).await;
            let who = format!("{right} on {name}");
            for row in &rows {
                objects.check(&viewer, &who, row, name == "net" && row.rights.contains(&right)).await;
            }
            backend.revoke_grant(&grant).await;
        }
    }
}

#[tokio::test]
async fn objects_of_another_unit_or_outside_a_key_are_answered_like_nothing_and_stay_as_they_are() {
    let backend = Backend::start().await;
    let (plane, objects) = (&backend.plane, Objects::create(&backend).await);
    let other_admin = plane.member(plane.unit("other-unit").await, Role::Admin).await;
    let foreign = Tfe::with_key(plane, &other_admin, "admin", &[]).await;
    let session = Tfe::new(plane, &other_admin);
    let sibling = insert_workspace(plane, backend.unit, "runs_and_people").await;
    backend.call_ok("PUT", &format!("workspaces/{sibling}"), json!({ "name": "sibling" })).await;
    let confined = Tfe::with_key(plane, &backend.token, "admin", &[sibling]).await;
    let via_own_unit = Objects { organization: "other-unit", name: objects.name, ids: objects.ids.clone() };
    let before = stored(&backend).await;

    for row in Row::guarded() {
        let what = format!("{} {}", row.method, row.path);
        let mut hidden = Vec::new();
        if row.path.contains("{org}") {
            hidden.push((&foreign, &objects, objects.missing("nowhere")));
        }
        if row.names_object() {
            hidden.push((&foreign, &via_own_unit, objects.missing("other-unit")));
            hidden.push((&session, &via_own_unit, objects.missing("other-unit")));
            hidden.push((&confined, &objects, objects.missing("default")));
        } else if row.method == "GET"
            && !["/varsets", "/registry-modules"].iter().any(|end| row.path.ends_with(end))
        {
            for (tfe, asked) in [(&foreign, &via_own_unit), (&confined, &objects)] {
                let (status, _, body) = asked.call(tfe, &row, None).await;
                let text = body.to_string();
                assert_eq!(status, 200, "{what}: {text}");
                assert!(
                    !text.contains(&objects.ids["workspaces"]) && !text.contains(PROJECT),
                    "{what}: {text}"
                );
            }
        } else {
            assert_eq!(objects.call(&confined, &row, None).await.0, 403, "{what}");
        }
        for (tfe, real, missing) in hidden {
            let (real, missing) = (real.call(tfe, &row, None).await, missing.call(tfe, &row, None).await);
            assert_eq!(refusal(&real), (404, "not-found"), "{what}");
            assert_eq!(real.2, missing.2, "{what}");
        }
    }
    assert_eq!(stored(&backend).await, before);
}

#[tokio::test]
async fn the_password_of_another_units_run_opens_no_route() {
    let backend = Backend::start().await;
    let plane = &backend.plane;
    let unit = plane.unit("other-unit").await;
    let run = json!({ "workspace_id": insert_workspace(plane, unit, "runs_only").await, "command": "plan" });
    let (status, run) = backend.call_as(&plane.member(unit, Role::Admin).await, "POST", "runs", run).await;
    assert_eq!(status, 201, "{run}");
    let executor = FakeExecutor::start(plane).await;
    let tfe = Tfe::new(plane, &executor.bundle.run_password);
    tfe.get("/organizations/other-unit/entitlement-set").await;

    let objects = Objects::create(&backend).await;
    let missing = objects.missing("nowhere");
    for row in Row::guarded() {
        let (real, missing) = (objects.call(&tfe, &row, None).await, missing.call(&tfe, &row, None).await);
        let expected: &[u16] = if row.is_for_runs { &[403, 404] } else { &[401] };
        assert!(expected.contains(&real.0.as_u16()), "{} {}: {}", row.method, row.path, real.2);
        assert_eq!(real.2, missing.2, "{} {}", row.method, row.path);
    }
}
