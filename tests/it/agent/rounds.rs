//! Restarts, rotation and draining, with the local launcher and a program that waits in place of the executor.

use std::collections::BTreeMap;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::sync::Arc;

use plumbline_agent::{Agent, AgentError, Config, docker_settings};
use plumbline_containers::DockerLauncher;
use plumbline_core::platform::adapters::LocalLauncher;
use plumbline_core::platform::ports::{ExecutorFate, Launcher};
use plumbline_runtime::Function;
use plumbline_test_support::agent::InProcess;
use plumbline_test_support::polling::{INTERVAL, TIMEOUT, ensure, poll};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};

struct Host {
    world: WorkspaceFixture,
    created: Value,
    config: Config,
    scratch: tempfile::TempDir,
}

impl Host {
    async fn with_queued_plans(count: usize) -> Self {
        let (mut world, scratch) = (WorkspaceFixture::new().await, tempfile::tempdir().unwrap());
        let created = world.post("pools", json!({ "name": "lab" })).await.1;
        for number in 0..count {
            world.workspace =
                world.add_workspace(json!({ "name": format!("lab-{number}"), "pool": "lab" })).await;
            world.trigger("plan").await;
        }
        let config = Config::new("https://plumbline.test", &scratch.path().join("token"), scratch.path());
        std::fs::write(&config.token_file, created["token"]["secret"].as_str().unwrap()).unwrap();
        Self { world, created, config, scratch }
    }

    fn launcher(&self) -> LocalLauncher {
        let program = Path::new(env!("CARGO_MANIFEST_DIR")).join("agent/waiting-executor.sh");
        LocalLauncher::new(program, self.scratch.path().join("executors"), Vec::new())
    }

    fn open_with(&self, launcher: impl Launcher + 'static) -> Result<Agent, AgentError> {
        let callback = plumbline_callback::router(self.world.plane.as_function(Function::Callback));
        Agent::open(self.config.clone(), Arc::new(InProcess(callback)), Arc::new(launcher))
    }

    fn open(&self) -> Agent {
        self.open_with(self.launcher()).unwrap()
    }

    fn path(&self) -> String {
        format!("pools/{}", self.created["id"].as_str().unwrap())
    }

    /// The only agent, as the API shows it.
    async fn shown(&self) -> Value {
        let pool = self.world.get(&self.path()).await.1;
        assert_eq!(pool["agents"].as_array().unwrap().len(), 1, "{pool}");
        pool["agents"][0].clone()
    }

    async fn revoke(&self, token: &Value) {
        let path = format!("/api/v1/{}/tokens/{}", self.path(), token["id"].as_str().unwrap());
        assert_eq!(self.world.plane.call("DELETE", &path, self.world.token.as_str(), None).await.0, 204);
    }
}

async fn end_executors(launcher: &LocalLauncher) {
    let handles = launcher.running();
    for handle in &handles {
        launcher.stop(handle, "the test ends it").await.unwrap();
    }
    poll(TIMEOUT, INTERVAL, || async {
        ensure(!launcher.describe(&handles).await.unwrap().contains(&ExecutorFate::Running), "still running")
    })
    .await;
}

#[tokio::test]
async fn a_restart_keeps_the_identity_and_starts_no_executor_twice() {
    let host = Host::with_queued_plans(3).await;
    assert_eq!(host.open().sync().await.unwrap().launched, 2);
    let running = host.launcher().running();
    assert_eq!(running.len(), 2);

    // Before the launches were reported, and after.
    for _ in 0..2 {
        let mut agent = host.open();
        agent.sync().await.unwrap();
        assert_eq!(agent.sync().await.unwrap().launched, 0);
        assert_eq!(host.launcher().running(), running);
        assert_eq!(host.shown().await["executors"], 2);
    }

    end_executors(&host.launcher()).await;
    let mut agent = host.open();
    agent.drain();
    agent.sync().await.unwrap();
    assert!(!agent.is_finished(), "the stops are not reported yet");
    agent.sync().await.unwrap();
    assert!(agent.is_finished());
    assert_eq!(host.shown().await["executors"], 0);
}

#[tokio::test]
async fn an_executor_that_the_launcher_cannot_find_is_not_reported_as_stopped() {
    let host = Host::with_queued_plans(1).await;
    let mut agent = host.open();
    agent.sync().await.unwrap();
    agent.sync().await.unwrap();
    drop(agent);
    end_executors(&host.launcher()).await;

    let other_host = LocalLauncher::new("/bin/true".into(), host.scratch.path().join("other"), Vec::new());
    let mut agent = host.open_with(other_host).unwrap();
    agent.drain();
    agent.sync().await.unwrap();
    agent.sync().await.unwrap();
    assert!(agent.is_finished());
    assert_eq!(host.shown().await["executors"], 1);
}

#[tokio::test]
async fn a_cloned_machine_is_a_new_agent_and_reports_none_of_the_originals_executors() {
    let mut host = Host::with_queued_plans(1).await;
    host.open().sync().await.unwrap();
    // A clone has the files, but not the processes.
    end_executors(&host.launcher()).await;
    host.config.machine_id = Some("clone".into());
    for _ in 0..2 {
        let mut agent = host.open();
        assert_eq!(agent.sync().await.unwrap().launched, 0);
        agent.sync().await.unwrap();
    }
    assert_eq!(host.world.plane.count("SELECT count(*) FROM agents").await, 2);
    assert_eq!(host.world.plane.count("SELECT count(*) FROM executors WHERE status = 'stopped'").await, 0);
}

#[tokio::test]
async fn a_start_removes_the_files_of_executors_that_a_reboot_killed() {
    let host = Host::with_queued_plans(0).await;
    let work = host.scratch.path().join("private/executors/attempt/work");
    std::fs::create_dir_all(&work).unwrap();
    drop(host.open());
    assert!(!work.exists());
}

#[tokio::test]
async fn an_agent_whose_launcher_is_down_leaves_the_queue_to_others() {
    let host = Host::with_queued_plans(3).await;
    let socket = format!("unix://{}/missing.sock", host.scratch.path().display());
    let settings = [
        ("DOCKER_HOST", socket.as_str()),
        ("PLUMBLINE_DOCKER_IMAGE", "executor"),
        ("PLUMBLINE_DOCKER_NETWORK", "runs"),
    ];
    let launcher = DockerLauncher::new(settings.map(|(name, value)| (name.to_owned(), value.to_owned())));
    let mut agent = host.open_with(launcher.unwrap()).unwrap();
    for expected in [2, 0, 0] {
        assert_eq!(agent.sync().await.unwrap().launched, expected);
    }
    assert_eq!(host.world.plane.count("SELECT count(*) FROM executors").await, 2);
}

#[tokio::test]
async fn once_takes_one_attempt_and_finishes_when_its_end_is_reported() {
    let mut host = Host::with_queued_plans(2).await;
    host.config.once = true;
    let launcher = host.launcher();
    let mut agent = host.open_with(launcher.clone()).unwrap();
    assert_eq!(agent.sync().await.unwrap().launched, 1);
    assert_eq!(agent.sync().await.unwrap().launched, 0);
    assert!(!agent.is_finished());

    end_executors(&launcher).await;
    assert_eq!(agent.sync().await.unwrap().launched, 0);
    assert!(agent.is_finished());
    assert_eq!(host.shown().await["status"], "offline");
    let run = host.world.trigger("plan").await;
    assert_eq!(host.world.run(&run).await["waiting_code"], "pool_offline");
}

#[tokio::test]
async fn the_only_agent_can_correct_its_platform() {
    let mut host = Host::with_queued_plans(0).await;
    host.open().sync().await.unwrap();
    host.config.platform.tmpdir = "/corrected".into();
    host.open().sync().await.unwrap();
    assert_eq!(host.shown().await["platform"]["tmpdir"], "/corrected");
}

#[tokio::test]
async fn another_pools_token_is_refused() {
    let host = Host::with_queued_plans(0).await;
    let other = host.world.post("pools", json!({ "name": "other" })).await.1;
    let write =
        |pool: &Value| std::fs::write(&host.config.token_file, pool["token"]["secret"].as_str().unwrap());
    let mut agent = host.open();
    agent.sync().await.unwrap();
    write(&other).unwrap();
    agent.sync().await.unwrap();
    drop(agent);
    let restarted = host.open().sync().await;
    assert!(matches!(restarted, Err(AgentError::Refused(text)) if text.contains("`other`")));

    write(&host.created).unwrap();
    host.open().sync().await.unwrap();
    assert_eq!(host.world.plane.count("SELECT count(*) FROM agents").await, 1);
}

#[tokio::test]
async fn a_token_file_can_have_any_encoding_but_no_other_text() {
    let host = Host::with_queued_plans(0).await;
    let token = host.created["token"]["secret"].as_str().unwrap();
    let marked = format!("\u{feff}{token}\r\n");
    let utf16: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for bytes in [utf16, marked.into_bytes()] {
        std::fs::write(&host.config.token_file, bytes).unwrap();
        host.open().sync().await.unwrap();
    }
    for mistake in [format!("'{token}'"), format!("TOKEN={token}")] {
        std::fs::write(&host.config.token_file, mistake).unwrap();
        let refused = host.open_with(host.launcher());
        assert!(matches!(refused, Err(AgentError::Setup(text)) if text.contains("without quotes")));
    }
}

#[tokio::test]
async fn a_replaced_token_keeps_the_agent_and_a_revoked_one_is_refused() {
    let host = Host::with_queued_plans(1).await;
    let mut agent = host.open();
    agent.sync().await.unwrap();
    for mistake in ["", "plp_mistyped"] {
        std::fs::write(&host.config.token_file, mistake).unwrap();
        agent.sync().await.unwrap();
    }

    let token = host.world.post(&format!("{}/tokens", host.path()), json!({})).await.1;
    std::fs::write(&host.config.token_file, token["secret"].as_str().unwrap()).unwrap();
    agent.sync().await.unwrap();
    assert_eq!(host.shown().await["token_id"], token["id"]);
    host.revoke(&host.created["token"]).await;
    agent.sync().await.unwrap();
    assert_eq!(host.shown().await["executors"], 1);

    host.revoke(&token).await;
    assert!(matches!(agent.sync().await, Err(AgentError::Refused(_))));
    assert_eq!(host.launcher().running().len(), 1);
    end_executors(&host.launcher()).await;
}

#[tokio::test]
async fn the_identity_is_private_and_belongs_to_one_agent() {
    let host = Host::with_queued_plans(0).await;
    let mut agent = host.open();
    agent.sync().await.unwrap();
    let mode = |name: &str| host.scratch.path().join(name).metadata().unwrap().permissions().mode() & 0o777;
    assert_eq!((mode("private"), mode("private/identity.json")), (0o700, 0o600));
    let second = host.open_with(host.launcher());
    assert!(matches!(second, Err(AgentError::Setup(text)) if text.contains("another agent")));
}

#[tokio::test]
async fn no_run_starts_while_it_could_read_the_token_file() {
    let mut host = Host::with_queued_plans(2).await;
    host.config.relies_on_file_mode = true;
    host.config.slots = 1;
    let chmod =
        |mode| std::fs::set_permissions(&host.config.token_file, Permissions::from_mode(mode)).unwrap();
    let launcher = host.launcher();
    chmod(0o644);
    let refused = host.open_with(launcher.clone());
    assert!(matches!(refused, Err(AgentError::Setup(text)) if text.contains("chmod 600")));

    chmod(0o600);
    let mut agent = host.open_with(launcher.clone()).unwrap();
    assert_eq!(agent.sync().await.unwrap().launched, 1);
    chmod(0o644);
    end_executors(&launcher).await;
    assert_eq!(agent.sync().await.unwrap().launched, 0);
}

#[test]
fn docker_executors_get_the_proxy_and_need_a_mount_for_the_ca() {
    let given = [
        ("HTTPS_PROXY", "http://proxy.test"),
        ("NO_PROXY", "agent.test"),
        ("PLUMBLINE_EXECUTOR_ENV_NO_PROXY", "executor.test"),
        ("SSL_CERT_FILE", "/ca/bundle.pem"),
    ];
    let mut given = BTreeMap::from(given.map(|(name, value)| (name.to_owned(), value.to_owned())));
    assert!(docker_settings(given.clone()).unwrap_err().to_string().contains("PLUMBLINE_DOCKER_BINDS"));

    given.insert("PLUMBLINE_DOCKER_BINDS".into(), "/srv/ca:/ca:ro".into());
    let settings = docker_settings(given).unwrap();
    assert_eq!(settings["PLUMBLINE_EXECUTOR_ENV_HTTPS_PROXY"], "http://proxy.test");
    assert_eq!(settings["PLUMBLINE_EXECUTOR_ENV_NO_PROXY"], "executor.test");
    assert_eq!(settings["PLUMBLINE_EXECUTOR_ENV_SSL_CERT_FILE"], "/ca/bundle.pem");
}
