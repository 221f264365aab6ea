//! A workspace in a pool with one agent. It plays a run's script, and checks the result.

use std::collections::BTreeSet;
use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::time::Duration;

use plumbline_core::delivery::gates::GateMode;
use plumbline_core::orchestration::leases;
use plumbline_core::platform::adapters::LocalLauncher;
use plumbline_core::platform::limits::Limits;
use plumbline_runtime::Function;
use plumbline_state_proxy::spooled;
use plumbline_test_support::emulator::program::scratch;
use plumbline_test_support::faults::gate::Hold;
use plumbline_test_support::faults::stage::{RunFaultFixture, SLOW_STATE};
use plumbline_test_support::plane::{TestPlane, databases};
use plumbline_test_support::polling::{TIMEOUT, ensure, eventually, poll};
use plumbline_tests::agent::AgentProcess;
use serde_json::{Value, json};

use super::link::{Cut, Link};
use super::script::{Fault, Phase, Script};

/// Shorter than what the lease sweep takes for an outage.
const TICK: Duration = Duration::from_secs(45);
const POLL: Duration = Duration::from_millis(100);

pub struct Installation {
    /// A fault is added once its effect has been observed.
    pub hits: Vec<Fault>,
    /// How many quarantined states were needed to recover a resource.
    pub promoted: usize,
    name: String,
    agent: AgentProcess,
    stage: RunFaultFixture,
    link: Link,
    /// The pool's API path.
    pool: String,
    /// A file for each run, to which its provisioner appends the ID of the created resource.
    starts: tempfile::TempDir,
    runs: usize,
}

impl Installation {
    pub async fn start(name: String) -> Self {
        let limits = Limits {
            bcrypt_cost: 4,
            scan_mode: GateMode::Off,
            backoff_base: Duration::ZERO,
            ..Limits::default()
        };
        let stage = RunFaultFixture::on(TestPlane::start_with(limits, databases::POOL_SIZE).await).await;
        let created = stage.post("pools", json!({ "name": "lab" })).await.1;
        let (path, change) = (format!("/api/v1/workspaces/{}", stage.workspace), json!({ "pool": "lab" }));
        let assigned =
            stage.plane.call_with("PUT", &path, stage.token.as_str(), change, &[("if-match", "*")]).await.2;
        assert_eq!(assigned["pool"], "lab", "{assigned}");
        let (link, starts) = (Link::default(), scratch());
        std::fs::set_permissions(starts.path(), Permissions::from_mode(0o777)).unwrap();
        let mut agent = AgentProcess::new(&link.serve(&stage).await, text(&created["token"]["secret"]))
            .env("PLUMBLINE_LOCAL_REPOS_ROOT", stage.repository().parent().unwrap());
        start_agent(&mut agent).await;
        let pool = format!("pools/{}", text(&created["id"]));
        Self { hits: Vec::new(), promoted: 0, name, agent, stage, link, pool, starts, runs: 0 }
    }

    pub async fn play(&mut self, script: &Script) {
        self.runs += 1;
        let what = format!("{}, run {}", self.name, self.runs);
        eprintln!("{what}: {script:?}");
        self.stage.commit(&self.configuration());

        let hold = self.arm(&script.plan);
        let run = self.stage.trigger().await;
        Box::pin(self.play_phase(&script.plan, hold)).await;
        let planned = self.settle(&run).await;
        assert_eq!(planned["status"], "awaiting_approval", "{what}: {planned}");

        let hold = self.arm(&script.apply);
        self.stage.approve(&run).await;
        Box::pin(self.play_phase(&script.apply, hold)).await;
        let ended = self.settle(&run).await;

        let created = std::fs::read_to_string(self.start_file()).unwrap_or_default();
        let begun = std::mem::take(&mut self.link.traffic().begun_by).len();
        assert_eq!(begun, 1, "{what}: executors that began the apply: {ended}");
        assert!(created.lines().count() <= 1, "{what}: Terraform applied twice");
        assert_eq!(self.stage.is_blocked().await, script.loses_apply(), "{what}: {ended}");
        if script.loses_apply() {
            assert_eq!(ended["status_reason"], "lost", "{what}: {ended}");
            Box::pin(self.recover(created.trim())).await;
        } else {
            assert!(ended["status"] == "applied" && !created.is_empty(), "{what}: {ended}");
        }

        eventually("no saved state stays on the host", || self.spools().is_empty()).await;
        let mut expected =
            BTreeSet::from_iter(self.link.traffic().acknowledged.iter().flat_map(resource_ids));
        expected.extend(created.lines().filter(|_| !script.kills_before_write()).map(str::to_owned));
        let current = self.current_resources().await;
        assert!(current.is_superset(&expected), "{what}: the state has {current:?} of {expected:?}");
        self.stage.check_counters(&what).await;
    }

    pub async fn finish(&mut self) {
        self.agent.terminate();
        assert_eq!(self.agent.wait().await, Some(0), "{}", self.name);
        let stored = self.download(200).await;
        let acknowledged = self.link.traffic().acknowledged.clone();
        assert!(!acknowledged.is_empty(), "{}: the link saw no state", self.name);
        for tfstate in acknowledged {
            assert!(stored.contains(&tfstate), "{}: no version has {tfstate}", self.name);
        }
        let elsewhere = self.stage.count("SELECT count(*) FROM executors WHERE launcher <> 'agent'").await;
        assert_eq!(elsewhere, 0, "{}: executors outside the pool", self.name);
        Box::pin(self.stage.check_all(&self.name)).await;
    }

    /// Each run adds a resource. Terraform reads one data source in the plan, and the other after creating that resource.
    fn configuration(&self) -> String {
        let (url, run, file) = (&self.stage.url, self.runs, self.start_file().display().to_string());
        let earlier =
            Vec::from_iter((1..run).map(|one| format!("resource \"terraform_data\" \"run_{one}\" {{}}")))
                .join("\n");
        format!(
            r#"{earlier}
resource "terraform_data" "run_{run}" {{
  provisioner "local-exec" {{
    command = "umask 0; echo ${{self.id}} >> {file}"
  }}
}}
data "terraform_remote_state" "planning" {{
  backend = "http"
  config  = {{ address = "{url}{SLOW_STATE}" }}
}}
data "terraform_remote_state" "applying" {{
  depends_on = [terraform_data.run_{run}]
  backend    = "http"
  config     = {{ address = "{url}{SLOW_STATE}" }}
}}
"#
        )
    }

    fn start_file(&self) -> PathBuf {
        self.starts.path().join(self.runs.to_string())
    }

    /// Must precede the request that queues the phase.
    fn arm(&self, phase: &Phase) -> Option<Hold> {
        self.link.traffic().lost_launches = phase.at_launch.map(|_| 0);
        phase.strikes.first().map(|(point, _)| self.stage.gate.arm(*point))
    }

    async fn play_phase(&mut self, phase: &Phase, mut next: Option<Hold>) {
        if let Some(fault) = phase.at_launch {
            eventually("a launch is lost", || self.link.traffic().lost_launches > Some(0)).await;
            if fault == Fault::KillAgentBeforeLaunch {
                self.kill_agent().await;
                self.pass_three_leases().await;
            }
            self.link.traffic().lost_launches = None;
            if fault == Fault::KillAgentBeforeLaunch {
                start_agent(&mut self.agent).await;
            }
            self.hits.push(fault);
        }
        for (at, (_, fault)) in phase.strikes.iter().enumerate() {
            let mut hold = next.unwrap();
            hold.reached().await;
            next = phase.strikes.get(at + 1).map(|(point, _)| self.stage.gate.arm(*point));
            assert_eq!(self.agent.executors().len(), 1, "{}: the executor is running", self.name);
            Box::pin(self.inject(*fault, &hold)).await;
            self.hits.push(*fault);
        }
    }

    async fn inject(&mut self, fault: Fault, hold: &Hold) {
        match fault {
            Fault::LoseResponse | Fault::KillAgentBeforeLaunch => unreachable!("these precede the launch"),
            Fault::RepeatResponse => {
                self.link.traffic().repeats_launch = true;
                eventually("the response is repeated", || !self.link.traffic().repeats_launch).await;
                hold.release();
            }
            Fault::KillAgent => {
                self.kill_agent().await;
                hold.release();
                start_agent(&mut self.agent).await;
            }
            Fault::KillExecutor => self.kill_executor().await,
            Fault::RebootHost | Fault::LoseHost => {
                self.kill_agent().await;
                self.kill_executor().await;
                if fault == Fault::LoseHost {
                    self.pass_three_leases().await;
                    self.confirm_stopped().await;
                }
                start_agent(&mut self.agent).await;
            }
            Fault::Cut | Fault::LongCut | Fault::MistakenConfirmation => {
                self.link.traffic().cut = Some(Cut::default());
                hold.release();
                let has_hit = |cut: Cut| cut.has_hit_agent && cut.has_hit_executor;
                eventually("both have failed a request", || self.link.traffic().cut.is_some_and(has_hit))
                    .await;
                if fault != Fault::Cut {
                    self.pass_three_leases().await;
                }
                if fault == Fault::MistakenConfirmation {
                    self.confirm_stopped().await;
                }
                self.link.traffic().cut = None;
            }
        }
    }

    async fn kill_agent(&mut self) {
        assert!(self.agent.is_running(), "{}: the agent has exited", self.name);
        self.agent.kill().await;
    }

    async fn kill_executor(&self) {
        self.agent.kill_executors();
        eventually("the executor is dead", || self.agent.executors().is_empty()).await;
    }

    async fn sweep_leases(&self) {
        Box::pin(leases::judge_silent(&self.stage.plane.as_function(Function::Reconciler))).await.unwrap();
    }

    /// The worker then gets the chance to take a requeued task, which it must not.
    async fn pass_three_leases(&self) {
        self.sweep_leases().await;
        for _ in 0..4 {
            self.stage.plane.advance(TICK).await;
            self.sweep_leases().await;
        }
        Box::pin(self.stage.work()).await;
    }

    async fn confirm_stopped(&self) {
        let pool = self.stage.get(&self.pool).await;
        self.post(
            &format!("{}/agents/{}/confirm-stopped", self.pool, text(&pool["agents"][0]["id"])),
            json!({}),
        )
        .await;
        self.sweep_leases().await;
    }

    /// Returns the run once it has no task, and every executor has exited.
    async fn settle(&self, run: &str) -> Value {
        const ACTIVE: &str = "
            SELECT (SELECT count(*) FROM tasks WHERE class <> 'short')
                 + (SELECT count(*) FROM executors WHERE status <> 'stopped')";
        poll(TIMEOUT, POLL, || async {
            self.sweep_leases().await;
            let is_idle = self.stage.count(ACTIVE).await == 0 && self.agent.executors().is_empty();
            ensure(is_idle, &format!("{}: a task or an executor is left", self.name))
        })
        .await;
        self.stage.run(run).await
    }

    /// What an admin does after a lost apply that may have created this resource.
    async fn recover(&mut self, created: &str) {
        eventually("the agent has delivered its unsaved state", || self.spools().is_empty()).await;
        let workspace = format!("workspaces/{}", self.stage.workspace);
        let page = self.stage.get(&format!("{workspace}/quarantined-states")).await;
        for one in page["items"].as_array().unwrap().iter().filter(|one| one["resolved_at"].is_null()) {
            let is_needed = !self.current_resources().await.contains(created);
            let verb = if is_needed { "promote" } else { "discard" };
            self.post(&format!("quarantined-states/{}/{verb}", text(&one["id"])), json!({})).await;
            self.promoted += usize::from(is_needed);
        }
        self.post(&format!("{workspace}/unblock"), json!({ "note": "checked" })).await;
    }

    fn spools(&self) -> Vec<PathBuf> {
        let attempts = std::fs::read_dir(self.agent.directory().join("private/executors")).unwrap();
        let has_state = |spool: &PathBuf| spooled(spool).is_ok_and(|states| !states.is_empty());
        attempts.map(|one| one.unwrap().path().join("unsaved-state")).filter(has_state).collect()
    }

    async fn current_resources(&self) -> BTreeSet<String> {
        self.download(1).await.iter().flat_map(resource_ids).collect()
    }

    /// The newest state versions.
    async fn download(&self, limit: usize) -> Vec<Value> {
        let page = self
            .stage
            .get(&format!("workspaces/{}/state-versions?limit={limit}", self.stage.workspace))
            .await;
        let mut tfstates = Vec::new();
        for version in page["items"].as_array().unwrap() {
            tfstates.push(self.stage.get(&format!("state-versions/{}/download", text(&version["id"]))).await);
        }
        tfstates
    }

    async fn post(&self, path: &str, body: Value) {
        let (status, body) = self.stage.post(path, body).await;
        assert!(status.is_success(), "{}: {path}: {status} {body}", self.name);
    }
}

impl Drop for Installation {
    /// Executors that were killed after their agent leave their files in `TMPDIR`.
    fn drop(&mut self) {
        LocalLauncher::new(PathBuf::new(), self.agent.directory().join("private/executors"), Vec::new())
            .tidy();
    }
}

async fn start_agent(agent: &mut AgentProcess) {
    agent.start();
    agent.wait_for_log("the agent is online").await;
}

fn resource_ids(tfstate: &Value) -> Vec<String> {
    let managed = tfstate["resources"].as_array().unwrap().iter().filter(|one| one["mode"] == "managed");
    managed.filter_map(|one| one["instances"][0]["attributes"]["id"].as_str()).map(str::to_owned).collect()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}
