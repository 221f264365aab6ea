//! The real `plumbline-server` with MinIO or a directory, and a database owner that is not a superuser.

mod agents;
mod installations;
mod object_copy;
mod watchdog;

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use plumbline_test_support::emulator::program::DEADLINE;
use plumbline_test_support::emulator::session::{Session, client};
use plumbline_test_support::git::{commit_and_push, init_with_work_tree, serve};
use plumbline_test_support::plane::ROOT_KEY;
use plumbline_test_support::polling::{ensure, eventually, poll};
use plumbline_test_support::ports::reserved_port;
use plumbline_test_support::server_process::ServerProcess;
use plumbline_test_support::store::deployment::empty_database;
use serde_json::json;
use tokio::process::{Child, Command};

const PASSWORD: &str = "a password for tests only";
const ADMIN: &str = "admin@plumbline.test";

/// The settings that all replicas share.
struct Settings {
    directory: PathBuf,
    postgres_port: u16,
    /// MinIO's URL. Without it, the store is the directory `blobs`.
    store_url: Option<String>,
    /// Users reach the replica on the first port, and executors the one on the second.
    ports: [u16; 2],
    /// They override the other variables.
    variables: Vec<(&'static str, String)>,
}

impl Settings {
    fn new(directory: &Path, postgres_port: u16, store_url: Option<String>) -> Self {
        for name in ["secrets", "executors", "blobs"] {
            std::fs::create_dir(directory.join(name)).unwrap();
        }
        for (name, text) in [
            ("CREDENTIAL_ENCRYPTION_KEY", ROOT_KEY),
            ("PLUMBLINE_ROLES_PASSWORD", PASSWORD),
            ("PLUMBLINE_BLOBS_SECRET_ACCESS_KEY", PASSWORD),
        ] {
            std::fs::write(directory.join("secrets").join(name), format!("{text}\n")).unwrap();
        }
        Self {
            directory: directory.to_owned(),
            postgres_port,
            store_url,
            ports: [reserved_port(), reserved_port()],
            variables: Vec::new(),
        }
    }

    fn url(&self, replica: usize) -> String {
        format!("http://127.0.0.1:{}", self.ports[replica])
    }

    fn command(&self, verb: &str, replica: usize) -> Command {
        let mut command = Command::new(plumbline_tests::bin("plumbline-server"));
        command
            .arg(verb)
            .env_clear()
            .env("TMPDIR", std::env::temp_dir())
            .envs(std::env::vars().filter(|(name, _)| name == "PLUMBLINE_TEST_SECOND_CONNECTIONS"))
            .envs([
                ("PGHOST", "127.0.0.1"),
                ("PGDATABASE", "plumbline"),
                ("PGSSLMODE", "disable"),
                ("PLUMBLINE_BLOBS", "s3://plumbline"),
                ("PLUMBLINE_BLOBS_ACCESS_KEY_ID", "plumbline"),
                ("PLUMBLINE_LAUNCHER", "local"),
                ("PLUMBLINE_TOOL_DOWNLOADS", "off"),
                ("PLUMBLINE_ALLOW_PRIVATE_ADDRESSES", "true"),
                ("PLUMBLINE_LIMIT_BCRYPT_COST", "10"),
                ("PLUMBLINE_LIMIT_SCAN_MODE", "off"),
                ("PLUMBLINE_LIMIT_INLINE_READ_BYTES_MAX", "1"),
                ("PLUMBLINE_LOG", "warn"),
            ])
            .env("PATH", std::env::var_os("PATH").unwrap())
            .env("PGPORT", self.postgres_port.to_string())
            .env("PLUMBLINE_SECRETS_DIR", self.directory.join("secrets"))
            .env("PLUMBLINE_LISTEN", format!("127.0.0.1:{}", self.ports[replica]))
            .env("PLUMBLINE_PUBLIC_URL", self.url(0))
            .env("PLUMBLINE_CALLBACK_URL", self.url(1))
            .env("PLUMBLINE_EXECUTOR_PROGRAM", plumbline_tests::bin("executor-task"))
            .env("PLUMBLINE_EXECUTOR_DIRECTORY", self.directory.join("executors"))
            .stdin(Stdio::null())
            .kill_on_drop(true);
        match &self.store_url {
            Some(url) => command.env("PLUMBLINE_BLOBS_ENDPOINT", url),
            None => command.env("PLUMBLINE_BLOBS", format!("file://{}/blobs", self.directory.display())),
        };
        command.envs(self.variables.iter().cloned());
        command
    }

    fn migration(&self) -> Command {
        let mut command = self.command("migrate", 0);
        command.envs([("PGUSER", "deployer"), ("PGPASSWORD", "for-tests-only")]);
        command.envs([("PLUMBLINE_ADMIN_EMAIL", ADMIN), ("PLUMBLINE_ADMIN_PASSWORD", PASSWORD)]);
        command
    }

    async fn migrate(&self, pause_reason: &str) {
        assert!(
            self.migration().env("PLUMBLINE_PAUSE_REASON", pause_reason).status().await.unwrap().success()
        );
    }

    /// The log of a server that must fail to start.
    async fn refusal(&self) -> String {
        let output =
            tokio::time::timeout(DEADLINE, self.command("serve", 0).output()).await.unwrap().unwrap();
        assert!(!output.status.success());
        String::from_utf8(output.stdout).unwrap()
    }

    async fn is_healthy(&self, replica: usize) -> bool {
        self.command("health", replica).output().await.unwrap().status.success()
    }

    async fn start(&self, replica: usize) -> Child {
        let mut child = self.command("serve", replica).spawn().unwrap();
        poll(DEADLINE, Duration::from_millis(100), || {
            assert_eq!(child.try_wait().unwrap(), None);
            async move { ensure(self.is_healthy(replica).await, "the server is not healthy") }
        })
        .await;
        child
    }
}

async fn terminate(mut server: Child) {
    kill(Pid::from_raw(server.id().unwrap().try_into().unwrap()), Signal::SIGTERM).unwrap();
    assert!(server.wait().await.unwrap().success());
}

async fn minio(scratch: &Path) -> Option<(ServerProcess, String)> {
    let Ok(program) = std::env::var("PLUMBLINE_TEST_MINIO") else {
        eprintln!("SKIP: PLUMBLINE_TEST_MINIO is not set");
        return None;
    };
    std::fs::create_dir_all(scratch.join("objects/plumbline")).unwrap();
    let port = reserved_port();
    let mut command = std::process::Command::new(program);
    command.args(["server", "--address", &format!("127.0.0.1:{port}")]).arg(scratch.join("objects"));
    command.env("HOME", scratch).envs([("MINIO_UPDATE", "off"), ("MINIO_BROWSER", "off")]);
    command.envs([("MINIO_ROOT_USER", "plumbline"), ("MINIO_ROOT_PASSWORD", PASSWORD)]);
    let (server, url) = ServerProcess::spawn(command, port).await;
    poll(DEADLINE, Duration::from_millis(100), || async {
        let response = client().get(format!("{url}/minio/health/cluster")).send().await.unwrap();
        ensure(response.status() == 200, "MinIO is not ready")
    })
    .await;
    Some((server, url))
}

/// Pushes a configuration whose apply creates `signs/begun` and then waits for `signs/go`.
async fn push_waiting_configuration(scratch: &Path, url: &str) -> PathBuf {
    let (work, signs) = (scratch.join("work"), scratch.join("signs"));
    std::fs::create_dir(&signs).unwrap();
    std::fs::set_permissions(&signs, Permissions::from_mode(0o777)).unwrap();
    init_with_work_tree(scratch, url);
    let wait =
        format!("cd {}; touch begun; while [ -e begun -a ! -e go ]; do sleep 0.05; done", signs.display());
    let code = format!(
        "resource \"terraform_data\" \"slow\" {{\n  provisioner \"local-exec\" {{ command = \"{wait}\" }}\n}}\n"
    );
    std::fs::write(work.join("main.tf"), code).unwrap();
    commit_and_push(&work).await;
    signs
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_apply_survives_a_redeploy_of_both_replicas_and_its_state_is_served_through_the_relay_and_after_a_copy()
 {
    let scratch = tempfile::Builder::new().prefix("plumbline-test-").tempdir().unwrap();
    let Some((_minio, store_url)) = minio(scratch.path()).await else { return };
    let cluster = empty_database(scratch.path()).await;
    let mut settings = Settings::new(scratch.path(), cluster.port, Some(store_url));
    settings.migrate("").await;
    let replicas = [settings.start(0).await, settings.start(1).await];
    let repository = serve(scratch.path(), None).await;
    let signs = push_waiting_configuration(scratch.path(), &repository.url).await;
    let session = Session::sign_in_at(&settings.url(0), ADMIN, PASSWORD).await;
    let workspace = session.import(&repository.url).await.remove(0);
    let run = session.post("runs", json!({ "workspace_id": workspace, "command": "apply" })).await;
    let run = run["id"].as_str().unwrap();
    let digest = &session.run(run, "awaiting_approval").await["approval_digest"];
    session.post(&format!("approvals/{run}/approve"), json!({ "digest": digest })).await;
    eventually("the apply has begun", || signs.join("begun").exists()).await;

    for replica in replicas {
        terminate(replica).await;
    }
    assert!(!settings.is_healthy(0).await);
    std::fs::write(signs.join("go"), "").unwrap();
    settings.migrate("upgrade").await;
    let replicas = [settings.start(0).await, settings.start(1).await];
    session.run(run, "applied").await;
    assert_eq!(session.get("admin/status").await["paused"]["reason"], "upgrade");

    let state = session.http.get(format!("{}/api/v1/state/{workspace}", settings.url(0)));
    let state = state.bearer_auth(&session.token).header("x-business-unit", "default").send().await.unwrap();
    let url = state.url().to_string();
    assert!(url.starts_with(&format!("{}/objects/", settings.url(0))), "{url}");
    assert_eq!(state.headers()["content-security-policy"], "sandbox");
    let state = state.text().await.unwrap();
    assert!(state.contains("terraform_data"));
    let (object, query) = url.split_once('?').unwrap();
    // As Terraform downloads a module.
    let reordered = format!("{object}?{}", Vec::from_iter(query.rsplit('&')).join("&"));
    assert_eq!(client().head(&reordered).send().await.unwrap().status(), 200);
    assert_eq!(client().get(&reordered).send().await.unwrap().text().await.unwrap(), state);
    let get = async |key: &str| settings.command("get-object", 0).arg(key).output().await.unwrap();
    assert_eq!(get(&object[object.find("states/").unwrap()..]).await.stdout, state.as_bytes());
    let missing = get("states/missing").await;
    assert!(!missing.status.success() && missing.stdout.is_empty() && !missing.stderr.is_empty());
    for altered in [
        client().get(object),
        client().get(format!("{object}x?{query}")),
        client().get(url.replace("SignedHeaders=host", "SignedHeaders=host%3Bx-amz-content-sha256")),
        client().put(&url),
    ] {
        let response = altered.send().await.unwrap();
        assert_eq!(response.status(), 404);
        assert_eq!(response.headers()["content-type"], "application/problem+json", "the store was not asked");
    }
    for replica in replicas {
        terminate(replica).await;
    }

    let mut copy = settings.command("copy-objects", 0);
    settings.store_url = None;
    assert!(settings.refusal().await.contains("objects that are not in PLUMBLINE_BLOBS"));
    assert!(copy.arg(scratch.path().join("blobs")).status().await.unwrap().success());
    let server = settings.start(0).await;
    let copied = session.http.get(format!("{}/api/v1/state/{workspace}", settings.url(0)));
    let copied =
        copied.bearer_auth(&session.token).header("x-business-unit", "default").send().await.unwrap();
    assert!(copied.url().path().starts_with("/blobs/states/"), "{}", copied.url());
    assert_eq!(copied.text().await.unwrap(), state);
    terminate(server).await;
    cluster.stop().await.unwrap();
}

#[tokio::test]
async fn a_server_starts_only_with_a_root_key_that_migrate_was_given() {
    let scratch = tempfile::Builder::new().prefix("plumbline-test-").tempdir().unwrap();
    let cluster = empty_database(scratch.path()).await;
    let settings = Settings::new(scratch.path(), cluster.port, None);
    let set = |name: &str, key: &str| std::fs::write(scratch.path().join("secrets").join(name), key).unwrap();
    let other_key = String::from_iter(ROOT_KEY.chars().rev());

    // Before the first `migrate`, the database refuses the server's login.
    std::fs::write(scratch.path().join("blobs/object"), "").unwrap();
    set("CREDENTIAL_ENCRYPTION_KEY", &other_key);
    let early = settings.command("serve", 0).stdout(Stdio::piped()).spawn().unwrap();
    poll(DEADLINE, Duration::from_millis(100), || async {
        ensure(client().get(settings.url(0)).send().await.is_ok(), "the server does not answer")
    })
    .await;
    set("CREDENTIAL_ENCRYPTION_KEY", ROOT_KEY);
    settings.migrate("").await;
    let stopped = tokio::time::timeout(DEADLINE, early.wait_with_output()).await.unwrap().unwrap();
    assert!(String::from_utf8(stopped.stdout).unwrap().contains("is not the root key of this database"));

    let mut without_key = settings.command("migrate", 0);
    without_key.env_remove("PLUMBLINE_SECRETS_DIR");
    without_key.envs([("PGUSER", "deployer"), ("PGPASSWORD", "for-tests-only")]);
    assert!(without_key.status().await.unwrap().success());
    set("CREDENTIAL_ENCRYPTION_KEY", &other_key);
    assert!(settings.refusal().await.contains("is not the root key of this database"));

    set("CREDENTIAL_ENCRYPTION_KEY_PREVIOUS", ROOT_KEY);
    let server = settings.start(0).await;
    let session = Session::sign_in_at(&settings.url(0), ADMIN, PASSWORD).await;
    session.post("variables", json!({ "key": "k", "value": "hunter2-hunter2", "is_secret": true })).await;
    terminate(server).await;

    settings.migrate("").await;
    set("CREDENTIAL_ENCRYPTION_KEY", ROOT_KEY);
    std::fs::remove_file(scratch.path().join("secrets/CREDENTIAL_ENCRYPTION_KEY_PREVIOUS")).unwrap();
    assert!(settings.refusal().await.contains("stored values are encrypted with the root key"));
    cluster.stop().await.unwrap();
}

#[tokio::test]
async fn an_empty_directory_is_refused_while_the_database_is_down() {
    let scratch = tempfile::tempdir().unwrap();
    let settings = Settings::new(scratch.path(), reserved_port(), None);
    assert!(settings.refusal().await.contains("PLUMBLINE_BLOBS is empty"));
}

#[tokio::test]
async fn a_missing_or_invalid_setting_stops_the_server_with_its_name() {
    let scratch = tempfile::tempdir().unwrap();
    let settings =
        Settings::new(scratch.path(), reserved_port(), Some(format!("http://127.0.0.1:{}", reserved_port())));
    let crashing = scratch.path().join("crashing");
    std::fs::write(&crashing, "#!/bin/sh\nkill -KILL $$\n").unwrap();
    std::fs::set_permissions(&crashing, Permissions::from_mode(0o755)).unwrap();
    for (name, value) in [
        ("PGHOST", ""),
        ("PLUMBLINE_LAUNCHER", ""),
        ("PLUMBLINE_EXECUTOR_PROGRAM", "/nonexistent"),
        ("PLUMBLINE_EXECUTOR_PROGRAM", "/bin/false"),
        ("PLUMBLINE_EXECUTOR_PROGRAM", crashing.to_str().unwrap()),
        ("PLUMBLINE_EXECUTOR_DIRECTORY", "/dev/null/executors"),
        ("PLUMBLINE_PUBLIC_URL", ""),
        ("PLUMBLINE_BLOBS_ACCESS_KEY_ID", ""),
        ("PLUMBLINE_BLOBS", "s3://hunter2/prefix"),
        ("DATABASE_URL", "postgres://owner:hunter2@127.0.0.1/plumbline"),
        ("PLUMBLINE_BLOBS", "file:///hunter2"),
        ("PLUMBLINE_ALLOW_EMPTY_STORE", "hunter2"),
        ("PLUMBLINE_WATCHDOG_SERVICE_URL", "hunter2"),
        ("PLUMBLINE_LISTEN", "hunter2"),
        ("PLUMBLINE_CALLBACK_URL", "hunter2:8080"),
        ("PLUMBLINE_TRUSTED_PROXIES", "hunter2"),
        ("PLUMBLINE_SECRETS_DIR", "/hunter2"),
    ] {
        let output = settings.command("serve", 0).env(name, value).output();
        let output = tokio::time::timeout(DEADLINE, output).await.expect(name).unwrap();
        let log = String::from_utf8_lossy(&output.stdout);
        assert!(!output.status.success() && log.contains(name) && !log.contains("hunter2"), "{name}: {log}");
    }
}
