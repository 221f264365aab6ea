//! The current emulator migrates and opens a database and object store that a release wrote.

mod continued;
mod pull_requests;
mod recorded;

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use plumbline_core::platform::db::{Connect, Db, MIGRATIONS, PgMode, Query as _, migrate};
use plumbline_core::platform::rekeys::SEALED_COLUMNS;
use plumbline_core::platform::secrets::Place;
use plumbline_core::platform::tasks::{self, TaskClass, TaskKind};
use plumbline_core::state_backend::resources::{self, INDEX_FORMAT};
use plumbline_emulator::postgres::{Cluster, Settings};
use plumbline_emulator::{Emulator, Options, Wakes};
use plumbline_test_support::cli::server::Plumb;
use plumbline_test_support::emulator::program::{programs, scratch};
use plumbline_test_support::emulator::session::{Session, client};
use reqwest::Method;
use serde_json::{Value, json};

use super::{fixture, read_fixture};

const POSTGRES_PASSWORD: &str = "fake-postgres-password";
const DAY: Duration = Duration::from_hours(24);

#[derive(Clone, Copy)]
struct Release {
    version: &'static str,
    last_migration: i32,
    /// The release's `INDEX_FORMAT`.
    index_format: i32,
    /// The default of an installation that the release created.
    drift_interval_hours: u32,
    /// The default of `retention.enabled` in such an installation.
    has_retention: bool,
}

const RELEASE_0_1_0: Release = Release {
    version: "0.1.0",
    last_migration: 1084,
    index_format: 1,
    drift_interval_hours: 0,
    has_retention: false,
};
const RELEASE_0_2_0: Release = Release {
    version: "0.2.0",
    last_migration: 1107,
    index_format: 2,
    drift_interval_hours: 0,
    has_retention: false,
};
const RELEASE_0_3_0: Release = Release {
    version: "0.3.0",
    last_migration: 1152,
    index_format: 3,
    drift_interval_hours: 24,
    has_retention: false,
};
const RELEASE_0_4_0: Release = Release {
    version: "0.4.0",
    last_migration: 1183,
    index_format: 3,
    drift_interval_hours: 24,
    has_retention: true,
};
const RELEASE_0_5_0: Release = Release { version: "0.5.0", last_migration: 1208, ..RELEASE_0_4_0 };
const RELEASE_0_6_0: Release = Release { version: "0.6.0", last_migration: 1231, ..RELEASE_0_5_0 };

#[tokio::test(flavor = "multi_thread")]
async fn data_written_by_release_0_1_0_opens_after_migration() {
    check(RELEASE_0_1_0, &[]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn data_written_by_release_0_2_0_opens_after_migration() {
    let new_lists = [
        "repositories",
        "deliveries",
        "pull-requests",
        "forge-identities",
        "changelog",
        "/baseline",
        "inventory/assets",
        "inventory/scans",
        "inventory/ignore-rules",
    ];
    check(RELEASE_0_2_0, &new_lists).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn data_written_by_release_0_3_0_opens_after_migration() {
    let new_lists = [
        "teams",
        "grants",
        "approval-rules",
        "auto-apply-rules",
        "drift-repair-rules",
        "modules",
        "host-aliases",
        "module-usage/workspaces",
    ];
    check(RELEASE_0_3_0, &new_lists).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn data_written_by_release_0_4_0_opens_after_migration() {
    check(RELEASE_0_4_0, &["pools", "instances", "pull-requests", "approvals"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn data_written_by_release_0_5_0_opens_after_migration() {
    check(RELEASE_0_5_0, &["setup/objects", "schedules", "auto-apply-rules", "pull-requests"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn data_written_by_release_0_6_0_opens_after_migration() {
    check(RELEASE_0_6_0, &["rehearsals", "/files", "schedules", "auto-apply-rules", "tasks"]).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_waiting_run_of_release_0_3_0_is_applied_and_its_upload_runs_again() {
    Box::pin(apply_waiting_run(RELEASE_0_3_0)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_waiting_run_of_release_0_4_0_is_applied_and_its_upload_runs_again() {
    Box::pin(apply_waiting_run(RELEASE_0_4_0)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_waiting_run_of_release_0_5_0_is_applied_and_its_upload_runs_again() {
    Box::pin(apply_waiting_run(RELEASE_0_5_0)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_waiting_run_of_release_0_6_0_is_applied_and_its_upload_runs_again() {
    Box::pin(apply_waiting_run(RELEASE_0_6_0)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_held_apply_of_release_0_5_0_begins_when_its_window_opens() {
    Box::pin(begin_held_apply(RELEASE_0_5_0)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_held_apply_of_release_0_6_0_begins_when_its_window_opens() {
    Box::pin(begin_held_apply(RELEASE_0_6_0)).await;
}

/// The run was approved early. `check` shows that it is still held before its window opens.
async fn begin_held_apply(release: Release) {
    let directory = scratch();
    let test = format!("a_held_apply_of_release_{}", release.version.replace('.', "_"));
    let Some(options) = options_for_released_plans(&test, directory.path()).await else { return };
    let dump = read_fixture(release.version, "database.sql");
    let estate = Estate::open_at(release, options, &dump, "window_opens_at").await;
    let id = text(&estate.expected["held_run_id"]);
    let held = estate.recorded(&format!("runs/{id}"));
    assert_eq!([&held["status"], &held["waiting_code"]], ["applying", "window"]);

    let admin = estate.sign_in("admin@localhost").await;
    admin.run(id, "applied").await;

    let outputs = admin.get(&format!("workspaces/{}/outputs", text(&held["workspace_id"]))).await;
    assert_eq!(outputs["items"][0]["value"], "night", "{outputs}");
    let approvals = admin.get(&format!("runs/{id}/approvals")).await;
    let rule = approvals["rules"].as_array().unwrap().iter().find(|rule| rule["name"] == "nights");
    assert!(rule.is_some_and(|rule| rule["counted"] == 1), "{approvals}");
    estate.emulator.stop().await.unwrap();
}

/// Options with which a released plan can be applied. `None` if the test is skipped, or has passed in another process.
async fn options_for_released_plans(test: &str, directory: &Path) -> Option<Options> {
    // A plan is applied at the path of its checkout, which depends on the user and on TMPDIR.
    if !nix::unistd::geteuid().is_root() {
        eprintln!("SKIP: only root can apply a plan that root wrote");
        return None;
    }
    if std::env::temp_dir() != Path::new("/tmp") {
        let passed = plumbline_test_support::again::run_again(&[test], &[("TMPDIR", "/tmp")]).await;
        assert_eq!(passed, 1);
        return None;
    }
    // Only the Terraform version that wrote a plan can apply it, and this one is pinned exactly.
    let terraform =
        std::env::var_os("PLUMBLINE_TEST_OLDER_TERRAFORM").expect("`make test-e2e` installs Terraform 1.5.7");
    let mut options = Options::scratch(directory.join("home"), programs());
    options.tool_dirs.push(Path::new(&terraform).parent().unwrap().to_owned());
    Some(options)
}

/// The run plans an upload that calls a registry module. Its approver is a viewer, whose team has a grant.
async fn apply_waiting_run(release: Release) {
    let directory = scratch();
    let test = format!("a_waiting_run_of_release_{}", release.version.replace('.', "_"));
    let Some(options) = options_for_released_plans(&test, directory.path()).await else { return };
    let estate = Estate::open(release, options).await;
    let (admin, ada) = (estate.sign_in("admin@localhost").await, estate.sign_in("ada@example.com").await);
    let id = text(&estate.expected["upload_run_id"]);
    let waiting = estate.recorded(&format!("runs/{id}"));
    let (approve, digest) =
        (format!("approvals/{id}/approve"), json!({ "digest": waiting["approval_digest"] }));

    let outsider = estate.as_admin(Method::POST, &approve).json(&digest).send().await.unwrap();
    assert_eq!(outsider.status(), 409, "the approval rule requires a member of the team");
    ada.post(&approve, digest).await;
    ada.run(id, "applied").await;
    let outputs = admin.get(&format!("workspaces/{}/outputs", text(&waiting["workspace_id"]))).await;
    assert_eq!(outputs["items"][0]["value"], "site-1.1.0", "{outputs}");

    // Unlike the apply, a new plan downloads the upload and the module.
    let plan = json!({ "workspace_id": waiting["workspace_id"], "command": "plan", "upload_id": waiting["upload"]["id"] });
    let started = ada.post("runs", plan).await;
    assert_eq!(ada.run(text(&started["id"]), "planned").await["has_changes"], false);

    estate.emulator.stop().await.unwrap();
}

/// One emulator serves all checks. The recorded responses come first, because the other checks write. They must include
/// a list with items for each path suffix in `lists`.
async fn check(release: Release, lists: &[&str]) {
    let directory = scratch();
    // No task may run: the data names servers that existed only when it was generated.
    let mut options = Options::scratch(directory.path().join("home"), programs());
    options.wakes = Wakes::Never;
    let estate = Estate::open(release, options).await;
    for suffix in lists {
        let mut found =
            estate.responses().iter().filter(|response| text(&response["path"]).ends_with(suffix));
        assert!(found.any(|response| response["json"]["items"][0].is_object()), "no items in {suffix}");
    }

    estate.responses_are_unchanged().await;
    let drift = send(estate.as_admin(Method::GET, "integrations/drift")).await;
    assert_eq!(drift["interval_hours"], release.drift_interval_hours, "an upgrade keeps the default");
    let retention = send(estate.as_admin(Method::GET, "runtime-config/retention.enabled")).await;
    for field in ["value", "default"] {
        assert_eq!(retention[field], release.has_retention, "an upgrade does not opt in or out");
    }
    estate.encrypted_values_decrypt().await;
    estate.passwords_and_api_key_work().await;
    estate.waiting_run_can_be_approved().await;
    estate.audit_log_verifies_and_grows().await;
    Box::pin(estate.resource_index_is_rebuilt_once()).await;

    estate.emulator.stop().await.unwrap();
}

struct Estate {
    release: Release,
    emulator: Emulator,
    expected: Value,
    http: reqwest::Client,
}

impl Estate {
    async fn open(release: Release, options: Options) -> Self {
        Self::open_at(release, options, &read_fixture(release.version, "database.sql"), "saved_at").await
    }

    /// Starts the database clock at the time in the field `time` of `expected.json`.
    async fn open_at(release: Release, mut options: Options, dump: &str, time: &str) -> Self {
        let expected: Value = serde_json::from_str(&read_fixture(release.version, "expected.json")).unwrap();
        let home = &options.directory;
        options.sweep_interval = DAY;
        options.limits.release_scan_period = DAY;
        restore_database(release, &options, dump, &expected[time]).await;
        let copy = std::process::Command::new("cp")
            .arg("-R")
            .arg(fixture(release.version, "objects"))
            .arg(home)
            .status();
        assert!(copy.unwrap().success());
        for (name, content) in expected["object_metadata"].as_object().unwrap() {
            std::fs::write(home.join("objects").join(name), text(content)).unwrap();
        }
        std::fs::write(home.join("root-key"), text(&expected["root_key"])).unwrap();
        std::fs::write(home.join("postgres-password"), POSTGRES_PASSWORD).unwrap();
        let http = client();
        let emulator = Emulator::start(options).await.unwrap();
        assert_eq!(emulator.new_password, None, "the released admin user is found");
        Self { release, emulator, expected, http }
    }

    async fn encrypted_values_decrypt(&self) {
        let deps = &self.emulator.deps;
        let conn = deps.db.conn().await.unwrap();
        let mut decrypted: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for sealed in SEALED_COLUMNS {
            // A value in a task's payload is bound to the task's subject, also after the task has finished.
            let (row, value, table, column) = match sealed.column.split_once('.') {
                Some((json, field)) => ("subject_id", format!("{json} ->> '{field}'"), "tasks", json),
                None => ("id", sealed.column.to_owned(), sealed.table, sealed.column),
            };
            let sql =
                format!("SELECT {row}, {value} FROM {} WHERE {value} IS NOT NULL ORDER BY id", sealed.table);
            let name = format!("{}.{}", sealed.table, sealed.column);
            for found in conn.query(&sql, &[]).await.unwrap() {
                let place = Place { table, column, row: found.get(0) };
                let plaintext = deps.keys.open(sealed.domain, place, found.get(1));
                let plaintext = plaintext.unwrap_or_else(|error| panic!("{name}: {error}"));
                decrypted.entry(name.clone()).or_default().push(plaintext.expose().to_owned());
            }
        }
        let known: BTreeMap<String, Vec<String>> =
            serde_json::from_value(self.expected["plaintexts"].clone()).unwrap();
        assert_eq!(decrypted.keys().collect::<Vec<_>>(), known.keys().collect::<Vec<_>>());
        for (name, secrets) in known {
            assert_eq!(decrypted[&name].len(), secrets.len(), "{name}");
            for (plaintext, secret) in decrypted[&name].iter().zip(secrets) {
                assert!(plaintext.contains(&secret), "{name}: {plaintext} does not contain {secret}");
            }
        }
    }

    async fn passwords_and_api_key_work(&self) {
        for (email, password) in self.expected["passwords"].as_object().unwrap() {
            let login = json!({ "email": email, "password": password });
            let tokens = send(self.request(Method::POST, "auth/token", "default").json(&login)).await;
            assert!(tokens["access_token"].is_string(), "{email}: {tokens}");
        }
        let request = self.request(Method::GET, "workspaces", "default");
        let workspaces = send(request.bearer_auth(text(&self.expected["api_key"]))).await;
        assert_eq!(workspaces["items"][0]["name"], text(&self.recorded("workspaces")["items"][0]["name"]));
    }

    /// Approves the oldest waiting run, which every release has.
    async fn waiting_run_can_be_approved(&self) {
        let runs = self.recorded("runs")["items"].as_array().unwrap();
        let id = text(&runs.iter().rfind(|run| run["status"] == "awaiting_approval").unwrap()["id"]);
        let run = format!("runs/{id}");
        let digest = text(&self.recorded(&run)["approval_digest"]);

        let approve = self.as_admin(Method::POST, &format!("approvals/{id}/approve"));
        send(approve.json(&json!({ "digest": digest }))).await;

        assert_eq!(send(self.as_admin(Method::GET, &run)).await["status"], "applying");
    }

    async fn audit_log_verifies_and_grows(&self) {
        let plumb = Plumb::new(self.emulator.url());
        let succeeds = async |arguments: &[&str], stdin: &str| {
            let ran = plumb.run_with(arguments, stdin).await;
            assert_eq!(ran.code, 0, "{ran:?}");
        };
        let (old, new) =
            (fixture(self.release.version, "audit-export.jsonl"), plumb.config().join("export.jsonl"));
        let (old, new) = (old.to_str().unwrap(), new.to_str().unwrap());
        let password = text(&self.expected["passwords"]["admin@localhost"]);
        succeeds(&["login", "--email", "admin@localhost", "--password-stdin"], password).await;
        succeeds(&["audit", "verify", "--business-unit", "all"], "").await;
        succeeds(&["audit", "export", "--business-unit", "all", "--output", new], "").await;
        for file in [old, new] {
            let key = text(&self.expected["audit_public_key"]);
            succeeds(&["audit", "verify", "--file", file, "--public-key", key], "").await;
        }

        // The new export has every released entry, and the entries that the other checks added.
        let entries = |file| -> Vec<Value> {
            let export = std::fs::read_to_string(file).unwrap();
            let records = export.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
            records.filter(|record| record["type"] == "entry").collect()
        };
        let (old, new) = (entries(old), entries(new));
        assert!(old.len() > 50 && old.iter().all(|entry| new.contains(entry)));
        let is_approval = |entry: &&Value| text(&entry["canonical"]).contains(r#""action":"run.approve""#);
        assert_eq!(new.iter().filter(is_approval).count(), old.iter().filter(is_approval).count() + 1);
    }

    async fn resource_index_is_rebuilt_once(&self) {
        let deps = &self.emulator.deps;
        let restore = "UPDATE state_indexes SET format = format - $1";
        let states = deps.db.conn().await.unwrap().execute(restore, &[&INDEX_FORMAT]).await.unwrap();
        let due = resources::sweeps::enqueue_due(deps).await.unwrap();
        let outdated = if self.release.index_format < INDEX_FORMAT { states } else { 0 };
        assert!(states > 0 && u64::try_from(due) == Ok(outdated), "{due} of {states} states are due");
        loop {
            let claimed =
                tasks::service::claim(&deps.db, TaskClass::Short, "test", 20, &deps.limits).await.unwrap();
            if claimed.is_empty() {
                break;
            }
            for task in &claimed {
                // Other tasks would contact servers that no longer exist.
                if task.kind == TaskKind::StateIndex {
                    resources::tasks::index(deps, task).await.unwrap();
                }
                tasks::service::finish_together(&deps.db.conn().await.unwrap(), &[(task, None)])
                    .await
                    .unwrap();
            }
        }
        assert_eq!(resources::sweeps::enqueue_due(deps).await.unwrap(), 0);

        let rebuilt = send(self.as_admin(Method::GET, "resources")).await;
        let released = self.recorded("resources")["items"].as_array().unwrap();
        assert_eq!(rebuilt["items"].as_array().unwrap().len(), released.len());
        for (then, now) in released.iter().zip(rebuilt["items"].as_array().unwrap()) {
            // Only the current format has `tainted`.
            assert!(now["id"] == then["id"] && now["tainted"] == false, "{now}");
        }
    }

    async fn sign_in(&self, email: &str) -> Session {
        Session::sign_in_at(self.emulator.url(), email, text(&self.expected["passwords"][email])).await
    }

    fn responses(&self) -> &[Value] {
        self.expected["responses"].as_array().unwrap()
    }

    fn recorded(&self, path: &str) -> &Value {
        &self.responses().iter().find(|response| response["path"] == path).unwrap()["json"]
    }

    fn request(&self, method: Method, path: &str, unit: &str) -> reqwest::RequestBuilder {
        let url = format!("{}/api/v1/{path}", self.emulator.url());
        self.http.request(method, url).header("X-Business-Unit", unit)
    }

    fn as_admin(&self, method: Method, path: &str) -> reqwest::RequestBuilder {
        self.request(method, path, "default").bearer_auth(text(&self.expected["access_token"]))
    }
}

/// Restores the dump into the emulator's directory and sets the database clock back to `now`, so that
/// no token, plan or instance has expired.
async fn restore_database(release: Release, options: &Options, dump: &str, now: &Value) {
    let settings = Settings {
        directory: options.directory.join("postgres"),
        cache: options.cache.join("postgres"),
        log: options.directory.join("postgres.log"),
        port: 0,
        password: POSTGRES_PASSWORD.into(),
        fsync: false,
        connections_max: 10,
    };
    let cluster = Cluster::start(&settings).await.unwrap();
    let age_seconds = chrono::Utc::now().timestamp() - now.as_i64().unwrap();
    let clock = format!(
        "CREATE OR REPLACE FUNCTION plumbline_now() RETURNS timestamptz LANGUAGE sql VOLATILE PARALLEL SAFE
         AS $$ SELECT clock_timestamp() - interval '{age_seconds} seconds' $$"
    );
    for (database, sql) in
        [("postgres", "CREATE DATABASE plumbline"), ("plumbline", dump), ("plumbline", clock.as_str())]
    {
        let db =
            Db::new(&Connect { url: cluster.url(database), pool_size: 1, mode: PgMode::Direct }).unwrap();
        db.conn().await.unwrap().batch(sql).await.unwrap();
        db.close();
    }
    // The first sweep would rebuild the resource index, and add its tasks and times to the recorded responses. The
    // formats are raised until `resource_index_is_rebuilt_once` restores them.
    let db = Db::new(&Connect { url: cluster.url("plumbline"), pool_size: 1, mode: PgMode::Direct }).unwrap();
    let mut conn = db.conn().await.unwrap();
    let newer = MIGRATIONS.iter().filter(|migration| migration.version > release.last_migration);
    assert_eq!(migrate(&mut conn).await.unwrap(), newer.count());
    conn.execute("UPDATE state_indexes SET format = format + $1", &[&INDEX_FORMAT]).await.unwrap();
    drop(conn);
    db.close();
    cluster.stop().await.unwrap();
}

async fn send(request: reqwest::RequestBuilder) -> Value {
    let response = request.send().await.unwrap();
    let (url, status) = (response.url().clone(), response.status());
    let body = response.text().await.unwrap();
    assert!(status.is_success(), "{url}: {status} {body}");
    serde_json::from_str(&body).unwrap()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("expected a string, found {value}"))
}
