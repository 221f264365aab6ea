//! How the routes of Terraform's backend and of the executors succeed.

use md5::Digest as _;
use plumbline_core::delivery::gates::{GateKind, GateMode, conclude};
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::formats::protocol::state_checks::StateReport;
use plumbline_core::formats::protocol::{ArtifactKind, VERSION};
use plumbline_test_support::api::cloud_accounts;
use plumbline_test_support::executors::{
    FakeExecutor, claim_and_prepare, external_report, external_tfstate, nonce,
};
use plumbline_test_support::instances::seeds;
use plumbline_test_support::instances::workload_identity::eks_cluster;
use plumbline_test_support::keyless_scans::queue_scans;
use plumbline_test_support::store::state_client::{announce, lock_info, state};
use plumbline_tfstate::{ADOPTION_FILE, ADOPTIONS, Call, METHODS, UPLOADS};
use serde_json::{Value, json};

use super::requests::Request;
use super::stage::{AuditFixture, Unit, text};

const LOCK: &str = "l-1";

/// Method and path of every route of Terraform's backend.
pub(super) fn routes() -> Vec<(&'static str, String)> {
    let path = |on_lock: &bool| {
        let lock = if *on_lock { "/lock" } else { "" };
        format!("/api/v1/state/{{workspace_id}}{lock}")
    };
    let protocol = METHODS.iter().map(|(method, on_lock, _)| (*method, path(on_lock)));
    let uploads = UPLOADS
        .iter()
        .chain(&ADOPTIONS)
        .chain(&["/unlock", ADOPTION_FILE])
        .map(|below| ("POST", format!("/api/v1/state/{{workspace_id}}{below}")));
    protocol.chain(uploads).collect()
}

/// The body that takes or releases a lock.
pub(super) fn lock(id: &str) -> Value {
    serde_json::from_str(&lock_info(id)).unwrap()
}

fn call_of(method: &str, path: &str) -> Call {
    if path.ends_with("/unlock") {
        return Call::Unlock;
    }
    let on_lock = path.ends_with("/lock");
    METHODS.iter().find(|(name, lock, _)| *name == method && *lock == on_lock).unwrap().2
}

fn some_state() -> Value {
    serde_json::from_str(&state(1, "l", "a")).unwrap()
}

/// A request to Terraform's backend that succeeds, of a person.
pub(super) async fn state_request(stage: &AuditFixture, method: &str, path: &str) -> Request {
    let unit = &stage.fresh().await;
    let workspace = stage.workspace(unit).await;
    if path.ends_with(ADOPTION_FILE) {
        let place = format!("state/{workspace}{ADOPTION_FILE}");
        let empty = json!({ "version": 4, "serial": 1, "lineage": "l", "outputs": {}, "resources": [] });
        return Request::of(&stage.admin, unit, method, &place).with(empty);
    }
    if path.contains("/uploads") || path.contains("/adoptions") {
        return upload(stage, unit, workspace, path).await;
    }
    let call = call_of(method, path);
    if call == Call::Read {
        assert!(stage.write_state(workspace, "", 1).await.is_success());
    }
    let path = path.trim_start_matches("/api/v1/").replace("{workspace_id}", &workspace.to_string());
    let request = Request::of(&stage.admin, unit, method, &path);
    if call == Call::Unlock {
        let place = format!("/api/v1/state/{workspace}/lock");
        let locked = stage.plane().call("POST", &place, stage.superadmin.token.as_str(), lock(LOCK)).await;
        assert!(locked.0.is_success(), "{}", locked.2);
    }
    // One of the ways to unlock is to force it: with an empty body.
    let is_forced = method == "UNLOCK" && path.ends_with("/lock");
    match call {
        Call::Write => request.with(some_state()),
        Call::Lock => request.with(lock(LOCK)),
        Call::Unlock if !is_forced => request.with(lock(LOCK)),
        Call::Read | Call::Purge | Call::Unlock => request,
    }
}

/// Begins an upload or an adoption of a state, or commits one whose bytes have come.
async fn upload(stage: &AuditFixture, unit: &Unit, workspace: WorkspaceId, path: &str) -> Request {
    let body = state(1, "l", "a");
    let begin = json!({
        "serial": 1, "lineage": "l", "size_bytes": body.len(), "md5": hex::encode(md5::Md5::digest(&body)),
        "sha256": Sha256Digest::of(body.as_bytes()),
    });
    let (below, begin, committed) = if path.contains("/adoptions") {
        let adoption = json!({ "source": "s3 (bucket=b)", "tfstate": begin });
        ("adoptions", adoption.clone(), adoption)
    } else {
        ("uploads", begin, json!({}))
    };
    let place = format!("state/{workspace}/{below}");
    let begins = Request::of(&stage.admin, unit, "POST", &place).with(begin.clone());
    if path.ends_with(below) {
        return begins;
    }
    let headers = [("x-business-unit", unit.slug.as_str())];
    let path = format!("/api/v1/{place}");
    let token = stage.admin.token.as_str();
    let (status, _, begun) = stage.plane().call_with("POST", &path, token, begin, &headers).await;
    assert!(status.is_success(), "{begun}");
    let begun = begun.get("upload").unwrap_or(&begun);
    stage.store(&begun["request"], body.as_bytes()).await;
    let commit = format!("{place}/{}/commit", text(&begun["upload_id"]));
    Request::of(&stage.admin, unit, "POST", &commit).with(committed)
}

/// A request of an executor that succeeds.
pub(super) async fn executor_request(stage: &AuditFixture, method: &str, path: &str) -> Request {
    let unit = &stage.fresh().await;
    let below = path.trim_start_matches("/executor/v1/");
    if below == "trade" {
        return trade(stage, unit).await;
    }
    if below == "identity-token" {
        // The first of all makes the keys, too.
        let executor = stage.trusted(unit).await;
        return of(&executor, unit, method, below).with(json!({ "for": "aws" }));
    }
    if below.starts_with("agents") {
        let pool = stage.made(unit, "POST", "pools", json!({ "name": "lab" })).await;
        let agent =
            plumbline_test_support::fake_agent::FakeAgent::register(stage.plane(), &pool["token"], 1).await;
        let (token, body) = match below {
            "agents" => (pool["token"]["secret"].as_str().unwrap().to_owned(), json!(agent.description)),
            "agents/unsaved-state" => {
                let workspace = stage.workspace(unit).await;
                let assign = format!(
                    "UPDATE workspaces SET pool_id = '{}' WHERE id = '{workspace}'",
                    text(&pool["id"])
                );
                stage.plane().db().conn().await.unwrap().batch(&assign).await.unwrap();
                let origin = json!({ "workspace_id": workspace, "run_id": uuid::Uuid::nil() });
                (
                    agent.secret,
                    json!({ "origin": origin, "file": announce(None, 1, "l", &state(1, "l", "unsaved")) }),
                )
            }
            _ => (agent.secret, json!({ "agent": agent.description, "executors": [] })),
        };
        let (method, path) = (method.into(), path.into());
        return Request {
            method,
            path,
            unit: unit.clone(),
            user: None,
            token: Some(token),
            body: Some(body),
        };
    }
    if below == "module-credential" {
        let executor = stage.planning(unit).await;
        let login =
            json!({ "name": "modules", "kind": "token", "host": "modules.example.com", "token": "planted" });
        stage.made(unit, "POST", "git-credentials", login).await;
        let request = json!({ "repo_url": "https://modules.example.com/org/network.git" });
        return of(&executor, unit, method, below).with(request);
    }
    if below.starts_with("external-state") {
        return external_state(stage, unit, below).await;
    }
    if below == "chart-logins" {
        let executor = stage.planning(unit).await;
        let chart = format!("UPDATE workspaces SET kind = 'helm' WHERE business_unit_id = '{}'", unit.id);
        stage.execute(&chart).await;
        let login =
            json!({ "name": "charts", "kind": "token", "host": "charts.example.com", "token": "planted" });
        stage.made(unit, "POST", "git-credentials", login).await;
        let repositories = json!({ "repositories": ["https://charts.example.com/stable"] });
        return of(&executor, unit, method, below).with(repositories);
    }
    if let Some(report) = below.strip_prefix("instance/") {
        return instance(stage, unit, report).await;
    }
    if below == "warm/poll" {
        let token = Some(plumbline_test_support::queue::warm::launch_one(stage.plane()).await.ticket);
        let (method, path) = (method.into(), path.into());
        return Request { method, path, unit: unit.clone(), user: None, token, body: None };
    }
    if below == "rehearsal" {
        return rehearsal(stage, unit).await;
    }
    if below == "state-check" {
        return state_check(stage, unit).await;
    }
    if below == "self-test/report" {
        return self_test(stage, unit).await;
    }
    if let Some(route) = below.strip_prefix("inventory/") {
        return inventory(stage, unit, route).await;
    }
    let plans = ["heartbeat", "code", "steps", "reports", "scan-result", "plan", "fail"];
    let by_planner = plans.iter().any(|one| below.starts_with(one))
        || (below.starts_with("artifacts") && method == "POST");
    if by_planner {
        return plan(stage, unit, method, below).await;
    }
    if below == "apply/begin" {
        let executor = stage.approved(unit).await;
        let sha256 = executor.bundle.plan.as_ref().unwrap().sha256;
        return of(&executor, unit, method, below).with(json!({ "plan_sha256": sha256 }));
    }
    let executor = stage.applying(unit).await;
    match below {
        "apply/unsaved" => of(&executor, unit, method, below),
        "apply/touched" => of(&executor, unit, method, below).with(json!({ "resources": [] })),
        "apply/progress" => of(&executor, unit, method, below).with(json!({ "resources": [] })),
        "apply/complete" => of(&executor, unit, method, below).with(json!({ "summary": null })),
        "release" => of(&executor, unit, method, below).with(json!({ "namespace": "shop", "name": "web" })),
        "plan-keys" | "secrets/shared" => of(&executor, unit, method, below),
        "secrets/deployed" => of(&executor, unit, method, below).with(json!({ "present": [], "absent": [] })),
        "secrets/outputs" => of(&executor, unit, method, below)
            .with(json!({ "tfstate_sha256": Sha256Digest::of(b"state"), "names": ["url"] })),
        "adopted-outputs" => of(&executor, unit, method, below).with(json!({ "backends": [] })),
        "upstream-unit" => of(&executor, unit, method, below).with(json!({ "directory": "live/vpc" })),
        "adopted-upstreams" => of(&executor, unit, method, below).with(json!({ "locations": [] })),
        "downloads" => of(&executor, unit, method, below).with(json!({ "sha256": Sha256Digest::of(b"zip") })),
        "downloads/uploads" => of(&executor, unit, method, below)
            .with(json!({ "sha256": Sha256Digest::of(b"zip"), "size_bytes": 3, "is_replacement": false })),
        "artifacts/{kind}" => of(&executor, unit, method, "artifacts/plan_file"),
        _ => its_state(stage, &executor, unit, method, below).await,
    }
}

fn of(executor: &FakeExecutor<'_>, unit: &Unit, method: &str, below: &str) -> Request {
    Request {
        method: method.into(),
        path: format!("/executor/v1/{below}"),
        unit: unit.clone(),
        user: None,
        token: Some(executor.bundle.token.clone()),
        body: None,
    }
}

/// A plan's report of its own backend, which has no state; or the commit of the copy of one.
async fn external_state(stage: &AuditFixture, unit: &Unit, below: &str) -> Request {
    let executor = stage.planning(unit).await;
    let keep =
        format!("UPDATE workspaces SET state_mode = 'external' WHERE business_unit_id = '{}'", unit.id);
    stage.execute(&keep).await;
    let run = executor.bundle.run_id;
    stage.execute(&format!("UPDATE runs SET backend = backend_of(workspace_id) WHERE id = '{run}'")).await;
    if below == "external-state" {
        return of(&executor, unit, "POST", below).with(external_report("app", None));
    }
    let (_, verdict) =
        executor.call(http::Method::POST, "external-state", external_report("app", Some(1))).await;
    stage.store(&verdict["upload"]["request"], external_tfstate(1).as_bytes()).await;
    of(&executor, unit, "POST", &below.replace("{id}", &text(&verdict["upload"]["upload_id"])))
}

/// A run that is given a credential of each sort, about to get them.
async fn trade(stage: &AuditFixture, unit: &Unit) -> Request {
    let forge = json!({ "name": "forge", "kind": "token", "host": "git.example.com", "token": "planted" });
    stage.made(unit, "POST", "git-credentials", forge).await;
    stage.made(unit, "POST", "aws-accounts", cloud_accounts::aws()).await;
    let secret = json!({ "key": "k", "value": "hunter2-hunter2", "is_secret": true });
    stage.made(unit, "POST", "variables", secret).await;
    let workspace = stage.workspace(unit).await;
    let link = json!({ "state_aws_account_id": cloud_accounts::ACCOUNT });
    stage.made(unit, "PUT", &format!("workspaces/{workspace}"), link).await;
    let run = stage.id(unit, "runs", json!({ "workspace_id": workspace, "command": "plan" })).await;
    let ticket = loop {
        let (task, launch) = claim_and_prepare(stage.plane()).await.expect("a task is due");
        if task.subject_id.to_string() == run {
            break launch.ticket;
        }
    };
    Request {
        method: "POST".into(),
        path: "/executor/v1/trade".into(),
        unit: unit.clone(),
        user: None,
        token: None,
        body: Some(json!({ "protocol": VERSION, "ticket": ticket, "nonce": nonce(1) })),
    }
}

/// A report about an instance that is being installed.
async fn instance(stage: &AuditFixture, unit: &Unit, report: &str) -> Request {
    let id = stage.id(unit, "instances", seeds::order()).await;
    let token = loop {
        let (task, launch) = claim_and_prepare(stage.plane()).await.expect("a task is due");
        if task.subject_id.to_string() == id {
            let (_, bundle) =
                plumbline_test_support::executors::trade(stage.plane(), &launch.ticket, &nonce(1)).await;
            break text(&bundle["token"]);
        }
    };
    if report == "identity-token" {
        // The entry goes to the unit that owns the cluster.
        stage
            .made(unit, "POST", "aws-accounts", plumbline_test_support::api::issuer_keys::trusting_aws())
            .await;
        let cluster = stage.id(unit, "clusters", eks_cluster()).await;
        stage.execute(&format!("UPDATE instances SET cluster_id = '{cluster}' WHERE id = '{id}'")).await;
    }
    let body = match report {
        "fail" => json!({ "kind": "permanent", "error": "enough" }),
        "identity-token" => json!({ "for": "cluster" }),
        "findings" => json!({ "lines": ["Warning (scan): CKV_K8S_8"] }),
        _ => json!({}),
    };
    Request {
        method: "POST".into(),
        path: format!("/executor/v1/instance/{report}"),
        unit: unit.clone(),
        user: None,
        token: Some(token),
        body: Some(body),
    }
}

/// The token of the unit's next executor.
async fn next_token(stage: &AuditFixture, unit: &Unit) -> String {
    loop {
        let (task, launch) = claim_and_prepare(stage.plane()).await.expect("a task is due");
        if task.business_unit_id == unit.id {
            let (_, bundle) =
                plumbline_test_support::executors::trade(stage.plane(), &launch.ticket, &nonce(1)).await;
            return text(&bundle["token"]);
        }
    }
}

async fn rehearsal(stage: &AuditFixture, unit: &Unit) -> Request {
    let run = stage.run(unit, "plan").await;
    let (executor, id) =
        (stage.executor(&run).await, crate::api::rehearsal_rows::insert(stage.plane(), unit.id).await);
    let workspace = executor.bundle.workspace_id;
    let link = format!(
        "UPDATE rehearsal_workspaces SET run_id = '{run}' WHERE rehearsal_id = '{id}' AND workspace_id = '{workspace}';
         UPDATE runs SET trigger_source = 'rehearsal' WHERE id = '{run}'"
    );
    stage.execute(&link).await;
    of(&executor, unit, "POST", "rehearsal").with(json!({ "installation": "succeeded", "findings": [] }))
}

async fn state_check(stage: &AuditFixture, unit: &Unit) -> Request {
    let request = crate::api::state_check_rows::request(stage.plane(), unit.id).await;
    stage.made(unit, "POST", "state-checks", request).await;
    let run = text(&stage.made(unit, "GET", "runs", None).await["items"][0]["id"]);
    of(&stage.executor(&run).await, unit, "POST", "state-check").with(json!(StateReport::default()))
}

async fn self_test(stage: &AuditFixture, unit: &Unit) -> Request {
    stage.made(unit, "POST", "admin/self-test", json!({})).await;
    Request {
        method: "POST".into(),
        path: "/executor/v1/self-test/report".into(),
        unit: unit.clone(),
        user: None,
        token: Some(next_token(stage, unit).await),
        body: Some(json!({})),
    }
}

/// A request of an executor that scans an OIDC account.
async fn inventory(stage: &AuditFixture, unit: &Unit, route: &str) -> Request {
    stage.made(unit, "POST", "aws-accounts", plumbline_test_support::api::issuer_keys::trusting_aws()).await;
    stage.made(unit, "POST", "inventory/scans", json!({})).await;
    queue_scans(stage.plane(), unit.id, 1).await;
    let token = next_token(stage, unit).await;
    let body = match route {
        "identity-token" => json!({ "for": "aws" }),
        "report" => json!({ "step": 0, "event": { "page": { "assets": [] } } }),
        "fail" => json!({ "kind": "permanent", "error": "enough" }),
        _ => json!({}),
    };
    Request {
        method: "POST".into(),
        path: format!("/executor/v1/inventory/{route}"),
        unit: unit.clone(),
        user: None,
        token: Some(token),
        body: Some(body),
    }
}

async fn plan(stage: &AuditFixture, unit: &Unit, method: &str, below: &str) -> Request {
    let executor = stage.planning(unit).await;
    let text_of_plan = b"a plan in words";
    let announced = json!({ "kind": ArtifactKind::PlanText, "size_bytes": text_of_plan.len(),
                            "sha256": Sha256Digest::of(text_of_plan) });
    let (path, body) = match below {
        "plan/blocked" => {
            let gates = [conclude(GateKind::Scan, GateMode::Enforce, Err("it crashed".into()))];
            let (results, sha256) = executor.upload_gates(&gates).await;
            (below.to_owned(), json!({ "gates": results, "gates_sha256": sha256 }))
        }
        "plan/result" => (below.to_owned(), stage.finished_plan(&executor).await),
        "code" => (below.to_owned(), json!({ "other_paths": [] })),
        "steps/{position}" => ("steps/1".into(), json!({ "status": "running" })),
        "steps/{position}/log" => ("steps/1/log?offset=0".into(), json!("a line")),
        "steps/{position}/notices" => {
            ("steps/1/notices".into(), json!({ "notices": [], "notices_omitted": 0 }))
        }
        "plan/additions" => (
            below.to_owned(),
            json!({ "found": [], "undecided": [], "partly_checked": [], "is_truncated": false }),
        ),
        "reports" => (below.to_owned(), json!({ "reports": [{ "code": { "other_paths": [] } }] })),
        "plan/early-diff" => (
            below.to_owned(),
            json!({ "changes": [{ "address": "a.b", "kind": "resource", "action": "create", "risk": [] }], "omitted": 0 }),
        ),
        "plan/prices" => (below.to_owned(), json!({ "regions": {} })),
        "plan/dependencies" => (below.to_owned(), json!({ "directories": [] })),
        "plan/usage" => (below.to_owned(), json!({ "dependencies": [] })),
        "plan/restoration" => (
            below.to_owned(),
            json!({ "plan_json_sha256": "ab".repeat(32), "restored": [], "objections": [] }),
        ),
        "scan-result" => (below.to_owned(), json!({ "input_sha256": "ab".repeat(32), "findings": [] })),
        "artifacts" => (below.to_owned(), announced),
        "artifacts/{kind}/commit" => {
            let (_, begun) = executor.call(http::Method::POST, "artifacts", announced).await;
            stage.store(&begun["request"], text_of_plan).await;
            ("artifacts/plan_text/commit".into(), json!({}))
        }
        "fail" => (below.to_owned(), json!({ "kind": "permanent", "error": "enough" })),
        _ => (below.to_owned(), json!({})),
    };
    of(&executor, unit, method, &path).with(body)
}

/// What an apply does with the state.
async fn its_state(
    stage: &AuditFixture,
    executor: &FakeExecutor<'_>,
    unit: &Unit,
    method: &str,
    below: &str,
) -> Request {
    let uploads = below.starts_with("state/uploads");
    let call = (!uploads).then(|| call_of(method, below));
    if call != Some(Call::Lock) {
        assert!(executor.call(http::Method::POST, "state/lock", lock(LOCK)).await.0.is_success());
    }
    if call == Some(Call::Read) {
        let write = format!("state?ID={LOCK}");
        assert!(executor.call(http::Method::POST, &write, some_state()).await.0.is_success());
    }
    let body = some_state().to_string();
    let md5: String = md5::Md5::digest(&body).iter().map(|byte| format!("{byte:02x}")).collect();
    let announced = json!({ "lock_id": LOCK, "serial": 1, "lineage": "l", "size_bytes": body.len(), "md5": md5,
                            "sha256": Sha256Digest::of(body.as_bytes()) });
    match (call, below) {
        (Some(Call::Read | Call::Purge), _) => of(executor, unit, method, below),
        (Some(Call::Write), _) => of(executor, unit, method, &format!("state?ID={LOCK}")).with(some_state()),
        (Some(Call::Lock | Call::Unlock), _) => of(executor, unit, method, below).with(lock(LOCK)),
        (None, "state/uploads") => of(executor, unit, method, below).with(announced),
        (None, _) => {
            let (_, begun) = executor.call(http::Method::POST, "state/uploads", announced).await;
            stage.store(&begun["request"], body.as_bytes()).await;
            let id = text(&begun["upload_id"]);
            of(executor, unit, method, &below.replace("{id}", &id)).with(json!({}))
        }
    }
}
