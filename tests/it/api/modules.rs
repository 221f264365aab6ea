//! The module registry, with real Git and each function's own database role.

use std::time::Duration;

use http::StatusCode;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::tasks::{self, FinishedOutcome, TaskClass};
use plumbline_runtime::Function;
use plumbline_test_support::git::git;
use plumbline_test_support::plane::{Answer, TestPlane, slug};
use plumbline_test_support::queue::fake_launcher::FakeLauncher;
use plumbline_test_support::queue::run_sweeps;
use serde_json::{Value, json};

const CODE: &str = "variable \"name\" {}\noutput \"id\" { value = var.name }\n";

/// A repository, and an admin of the unit `default`.
struct Registry {
    plane: TestPlane,
    admin: String,
    repository: tempfile::TempDir,
}

impl Registry {
    async fn start() -> Self {
        let repository = tempfile::tempdir().unwrap();
        git(repository.path(), &["init", "-q"]);
        git(repository.path(), &["config", "uploadpack.allowFilter", "true"]);
        let mut plane = TestPlane::start().await;
        plane.deps.local_repos_root = Some(repository.path().display().to_string().into());
        let admin = plane.user(Role::Admin).await;
        Self { plane, admin, repository }
    }

    fn git(&self, arguments: &[&str]) -> String {
        git(self.repository.path(), arguments)
    }

    fn commit(&self, path: &str, text: &str) -> String {
        let path = self.repository.path().join(path);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
        self.git(&["add", "-A"]);
        self.git(&["commit", "-q", "-m", "Change"]);
        self.git(&["rev-parse", "HEAD"])
    }

    async fn call(&self, method: &str, path: &str, body: Option<Value>) -> Answer {
        self.plane.call(method, &format!("/api/v1/{path}"), self.admin.as_str(), body).await
    }

    async fn ok(&self, method: &str, path: &str, body: Option<Value>) -> Value {
        let (status, _, answer) = self.call(method, path, body).await;
        assert!(status.is_success(), "{method} {path}: {answer}");
        answer
    }

    fn new_module(&self, directory: &str) -> Value {
        json!({ "name": "vpc", "provider": "aws", "repo_url": self.repository.path(), "path": directory })
    }

    /// Adds `vpc/aws`, and returns its path below `/api/v1`.
    async fn add(&self, directory: &str) -> String {
        let module = self.ok("POST", "modules", Some(self.new_module(directory))).await;
        format!("modules/{}", module["id"].as_str().unwrap())
    }

    /// Runs tasks until none is queued, and returns how many tags each one tried.
    async fn work(&self) -> Vec<u64> {
        let (deps, outbound) = (&self.plane.deps, self.plane.as_function(Function::Outbound));
        let mut tried = Vec::new();
        while let Some(task) =
            tasks::service::claim(&deps.db, TaskClass::Short, "test", 1, &deps.limits).await.unwrap().pop()
        {
            let result = plumbline_outbound::handle(&outbound, &task).await.unwrap();
            tried.extend(result["tried"].as_u64());
            let conn = deps.db.conn().await.unwrap();
            tasks::service::finish(&conn, task.lease, FinishedOutcome::Done, None, None).await.unwrap();
        }
        tried
    }

    async fn reconcile(&self) {
        let reconciler = self.plane.as_function(Function::Reconciler);
        let reports = run_sweeps(&reconciler, &FakeLauncher::default()).await;
        assert!(reports.iter().all(|report| report.outcome.is_ok()), "{reports:?}");
    }

    async fn sql(&self, sql: &str) {
        self.plane.db().conn().await.unwrap().batch(sql).await.unwrap();
    }

    async fn protocol(&self, token: &str, path: &str) -> Answer {
        self.plane.call("GET", &format!("/api/registry/v1/modules/{path}"), token, None).await
    }
}

/// Two fields of each item, such as `v1.0.0 moved`.
fn listed(items: &Value, [first, second]: [&str; 2]) -> Vec<String> {
    let text = |item: &Value| format!("{} {}", item[first].as_str().unwrap(), item[second].as_str().unwrap());
    items.as_array().unwrap().iter().map(text).collect()
}

#[tokio::test]
async fn a_sync_publishes_twenty_tags_and_continues_with_the_rest() {
    let registry = Registry::start().await;
    registry.commit("main.tf", CODE);
    for minor in 0..21 {
        registry.git(&["tag", &format!("v1.{minor}.0")]);
    }
    let module = registry.add(".").await;

    assert_eq!(registry.work().await, [20, 1]);

    let shown = registry.ok("GET", &module, None).await;
    assert_eq!(
        (shown["version_count"].as_u64(), shown["latest_version"].as_str()),
        (Some(21), Some("1.20.0"))
    );
    assert_eq!(shown["syncing"], false);
    let version = registry.ok("GET", &format!("{module}/versions/1.0.0"), None).await;
    assert_eq!(version["inputs"][0]["name"], "name");
    let again = registry.call("POST", "modules", Some(registry.new_module("other"))).await;
    assert_eq!(slug(&again.2), "module-exists");
}

#[tokio::test]
async fn a_poll_publishes_new_tags_and_only_reports_moved_and_deleted_ones() {
    let registry = Registry::start().await;
    registry.commit("README.md", "Before the module");
    registry.git(&["tag", "v0.1.0"]);
    let first = registry.commit("vpc/main.tf", CODE);
    registry.git(&["tag", "-a", "-m", "Release", "v1.0.0"]);
    registry.git(&["tag", "v1.0.1"]);
    let second = registry.commit("vpc/more.tf", "");
    // `git clone --branch` would prefer it to the tag.
    registry.git(&["branch", "v1.0.0"]);
    let module = registry.add("vpc").await;
    registry.work().await;
    registry.git(&["tag", "-f", "v1.0.0", &second]);
    registry.git(&["tag", "-d", "v1.0.1"]);
    registry.git(&["tag", "v1.1.0"]);
    registry.sql("UPDATE modules SET next_poll_at = plumbline_now()").await;

    registry.reconcile().await;
    assert_eq!(registry.work().await, [0, 1]);

    let found = registry.ok("GET", &format!("{module}/versions"), None).await;
    let expected = [format!("1.1.0 {second}"), format!("1.0.1 {first}"), format!("1.0.0 {first}")];
    assert_eq!(listed(&found["versions"], ["version", "commit_sha"]), expected);
    assert_eq!(
        listed(&found["problems"], ["tag", "kind"]),
        ["v0.1.0 empty", "v1.0.0 moved", "v1.0.1 deleted"]
    );

    let missing = json!({ "repo_url": registry.repository.path().join("missing") });
    registry.ok("PATCH", &module, Some(missing)).await;
    registry.work().await;
    let shown = registry.ok("GET", &module, None).await;
    assert!(shown["sync_error"].as_str().unwrap().contains("not found"), "{shown}");
    assert_eq!((shown["version_count"].as_u64(), shown["syncing"].as_bool()), (Some(3), Some(false)));
}

#[tokio::test]
async fn another_unit_downloads_only_a_shared_module_and_an_alias_names_only_its_own_unit() {
    let registry = Registry::start().await;
    registry.commit("vpc/main.tf", CODE);
    registry.git(&["tag", "v1.0.0"]);
    let module = registry.add("vpc").await;
    registry.work().await;
    let plane = &registry.plane;
    let other = plane.member(plane.unit("other").await, Role::Admin).await;
    let key = registry.ok("POST", "api-keys", Some(json!({ "name": "k", "capability": "read" }))).await;
    let own = key["token"].as_str().unwrap();
    let status = async |token: &str, namespace: &str| {
        let versions = registry.protocol(token, &format!("{namespace}/vpc/aws/versions")).await.0;
        let download = registry.protocol(token, &format!("{namespace}/vpc/aws/1.0.0/download")).await.0;
        [versions.as_u16(), download.as_u16()]
    };

    assert_eq!(status(own, "default").await, [200, 204]);
    for token in ["", "plw_unknown", "plb_unknown"] {
        assert_eq!(status(token, "default").await, [401, 401], "{token}");
    }
    assert_eq!(status(&other, "default").await, [404, 404]);
    assert_eq!(status(own, "acme").await, [404, 404]);

    let shared = async || plane.call("GET", "/api/v1/shared-modules", other.as_str(), None).await.2;
    assert_eq!(shared().await["items"], json!([]));

    registry.ok("PATCH", &module, Some(json!({ "shared": true }))).await;
    let expected = json!({ "namespace": "default", "name": "vpc", "provider": "aws", "latest_version": "1.0.0",
        "version_count": 1 });
    assert_eq!(shared().await["items"], json!([expected]));
    registry.ok("POST", "host-aliases", Some(super::module_rows::alias("acme"))).await;
    assert_eq!(status(own, "Acme").await, [200, 204]);
    assert_eq!(status(&other, "default").await, [200, 204]);
    assert_eq!(status(&other, "acme").await, [404, 404]);

    let hiding = super::module_rows::alias("default");
    assert_eq!(
        plane.call("POST", "/api/v1/host-aliases", other.as_str(), hiding).await.0,
        StatusCode::CREATED
    );
    assert_eq!(status(&other, "default").await, [404, 404]);
    assert_eq!(registry.protocol(own, "default/vpc/aws/2.0.0/download").await.0, StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn adding_a_removed_module_again_cannot_change_a_version_that_was_downloaded() {
    let registry = Registry::start().await;
    let first = registry.commit("main.tf", CODE);
    for tag in ["v1.0.0", "v1.1.0", "v1.2.0"] {
        registry.git(&["tag", tag]);
    }
    let module = registry.add(".").await;
    registry.work().await;
    for version in ["1.0.0", "1.0.0", "1.1.0"] {
        let path = format!("default/vpc/aws/{version}/download");
        assert_eq!(registry.protocol(&registry.admin, &path).await.0, StatusCode::NO_CONTENT);
    }
    registry.ok("DELETE", &module, None).await;
    let second = registry.commit("more.tf", "");
    registry.git(&["tag", "-f", "v1.0.0"]);
    registry.git(&["tag", "-f", "v1.2.0"]);

    let module = registry.add(".").await;
    registry.work().await;

    let found = registry.ok("GET", &format!("{module}/versions"), None).await;
    let expected = [format!("1.2.0 {second}"), format!("1.1.0 {first}")];
    assert_eq!(listed(&found["versions"], ["version", "commit_sha"]), expected);
    assert_eq!(listed(&found["problems"], ["tag", "kind"]), ["v1.0.0 failed"]);
}

#[tokio::test]
async fn an_archive_has_only_what_its_module_uses_and_is_deleted_with_it() {
    let registry = Registry::start().await;
    registry.commit("labels/main.tf", "locals { kept = 1 }");
    registry.commit("private/main.tf", "locals { unrelated = 1 }");
    registry.commit("vpc/broken.tf", "{");
    registry.commit("other/main.tf", "locals { wrapped = 1 }");
    registry.commit("vpc/wrappers/main.tf", "module \"a\" { source = \"../../other\" }");
    registry.commit("vpc/examples/main.tf", "module \"a\" { source = \"../../private\" }");
    registry.commit("vpc/main.tf", "module \"labels\" { source = \"../labels\" }");
    registry.git(&["tag", "v1.0.0"]);
    let module = registry.add("vpc").await;
    registry.work().await;
    let (_, headers, _) = registry.protocol(&registry.admin, "default/vpc/aws/1.0.0/download").await;
    let location = headers["x-terraform-get"].to_str().unwrap();
    let (key, _) = location.strip_prefix("/blobs/").unwrap().split_once("//vpc?").unwrap();
    let blobs = &registry.plane.deps.blobs;

    let archive = blobs.get(key).await.unwrap();
    let text = std::io::read_to_string(flate2::read::GzDecoder::new(&archive[..])).unwrap();
    assert!(text.contains("kept") && text.contains("wrapped") && !text.contains("unrelated"));
    let version = registry.ok("GET", &format!("{module}/versions/1.0.0"), None).await;
    assert!(version["warnings"].to_string().contains("broken.tf"), "{version}");
    assert_eq!(version["has_warnings"], true);

    registry.ok("DELETE", &module, None).await;
    registry.plane.advance(Duration::from_secs(3600)).await;
    registry.reconcile().await;
    assert_eq!(blobs.head(key).await.unwrap(), None);
}
