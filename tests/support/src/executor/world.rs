//! One run for one test: a repository, a bundle, a fake `callback` and the real executor.

use std::future::ready;
use std::os::unix::fs::PermissionsExt as _;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use plumbline_core::delivery::runs::{StepPhase, steps_of};
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::protocol::*;
use plumbline_core::targets::workspaces::WorkspaceKind;
use uuid::Uuid;

use super::fake_callback::FakeCallback;
use crate::git::git;
use crate::polling::{INTERVAL, eventually, poll};

/// A whole run should not take longer; the machine may be busy.
pub const PATIENCE: Duration = Duration::from_secs(120);

/// The repository and how executors are started.
pub struct ExecutorFixture {
    root: tempfile::TempDir,
    pub bundle: Bundle,
    pub environment: Vec<(String, String)>,
    /// A command that starts the executor, whose path is appended.
    pub wrapper: Vec<String>,
    uid: Option<u32>,
}

/// A finished executor.
pub struct Finished {
    pub fake: FakeCallback,
    pub code: Option<i32>,
}

/// A running executor.
pub struct Running {
    pub fake: FakeCallback,
    pub child: std::process::Child,
}

impl ExecutorFixture {
    /// A repository with these files on `main`.
    pub fn with(files: &[(&str, &str)]) -> Self {
        let root = tempfile::tempdir().unwrap();
        let repo = root.path().join("repos/stack");
        std::fs::create_dir_all(&repo).unwrap();
        git(&repo, &["init", "--quiet"]);
        let world =
            Self { bundle: bundle(&repo), environment: Vec::new(), wrapper: Vec::new(), uid: None, root };
        world.commit(files);
        world
    }

    pub fn repo(&self) -> PathBuf {
        self.root.path().join("repos/stack")
    }

    pub fn scratch(&self, name: &str) -> PathBuf {
        self.root.path().join(name)
    }

    pub fn commit(&self, files: &[(&str, &str)]) -> String {
        for (name, text) in files {
            let path = self.repo().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        }
        git(&self.repo(), &["add", "-A"]);
        git(&self.repo(), &["commit", "--quiet", "--allow-empty", "-m", "change"]);
        git(&self.repo(), &["rev-parse", "HEAD"])
    }

    pub fn secret(&mut self, key: &str, value: &str) {
        self.bundle.variables.push(Variable {
            key: key.into(),
            value: value.into(),
            is_secret: true,
            is_hcl: false,
            warn_if_unused: false,
        });
    }

    /// Gives everything to another user; executors run as that user from now on.
    pub fn run_as(&mut self, uid: u32) {
        let owner = format!("{uid}:{uid}");
        let given = Command::new("chown").arg("-R").arg(owner).arg(self.root.path()).status().unwrap();
        assert!(given.success());
        self.uid = Some(uid);
    }

    /// Starts the executor against a fresh fake.
    pub async fn start(&self) -> Running {
        self.start_against(FakeCallback::start(self.bundle.clone()).await)
    }

    pub fn start_against(&self, fake: FakeCallback) -> Running {
        let task_id = fake.bundle.lock().unwrap().task_id;
        let log = std::fs::File::create(self.root.path().join("executor.log")).unwrap();
        let mut command = Command::new(plumbline_tests::bin("executor-task"));
        if let Some((program, args)) = self.wrapper.split_first() {
            command = Command::new(program);
            command.args(args).arg(plumbline_tests::bin("executor-task"));
        }
        if let Some(uid) = self.uid {
            command.uid(uid).gid(uid).env("HOME", self.root.path());
        }
        let child = command
            .env_remove("TF_CLI_CONFIG_FILE")
            .env("PLUMBLINE_CALLBACK_URL", &fake.url)
            .env("PLUMBLINE_TICKET", "ticket-ticket-ticket")
            .env("PLUMBLINE_TASK_ID", task_id.to_string())
            .env("PLUMBLINE_LOCAL_REPOS_ROOT", self.root.path().join("repos"))
            .env("PLUMBLINE_TOOL_DOWNLOADS", "off")
            .envs(self.environment.iter().cloned())
            .stdin(Stdio::null())
            .stderr(log)
            .spawn()
            .unwrap();
        Running { fake, child }
    }

    /// Runs it to its end.
    pub async fn run(&self) -> Finished {
        self.start().await.finish().await
    }

    /// Applies what `planned` made, on the same control plane.
    pub fn start_apply(&self, planned: &Finished) -> Running {
        self.start_against(self.approve(planned))
    }

    /// The control plane as it is after the approval.
    pub fn approve(&self, planned: &Finished) -> FakeCallback {
        let fake = planned.fake.clone();
        {
            let (mut bundle, mut told) = (fake.bundle.lock().unwrap(), fake.told());
            let done = told.plan_done.clone().expect("the plan is complete");
            bundle.phase = RunPhase::Apply;
            bundle.steps = steps(StepPhase::Apply);
            bundle.source.commit = told.steps.iter().find_map(|(_, report)| report.commit.clone());
            bundle.tool = Tool {
                name: "terraform".into(),
                version: told.steps.iter().find_map(|(_, report)| report.tool_version.clone()),
                pinned: true,
            };
            bundle.plan = Some(PlanReference {
                sha256: done.plan_sha256,
                lock_file_sha256: done.lock_file_sha256,
                working_directory_sha256: done.working_directory_sha256,
            });
            told.nonce = None;
            told.logs.clear();
            told.steps.clear();
        }
        fake
    }

    pub async fn apply(&self, planned: &Finished) -> Finished {
        self.start_apply(planned).finish().await
    }

    /// The next plan reads what the last apply wrote.
    pub fn on_state_of(&mut self, applied: &Finished) {
        let told = applied.fake.told();
        let state = told.states.last().expect("a state was written");
        let json: serde_json::Value = serde_json::from_slice(state).unwrap();
        self.bundle.state = Some(PinnedState {
            version_id: Uuid::now_v7().into(),
            serial: json["serial"].as_i64().unwrap(),
            lineage: json["lineage"].as_str().unwrap().into(),
            size_bytes: i64::try_from(state.len()).unwrap(),
            sha256: Sha256Digest::of(state),
        });
    }

    pub async fn run_on_state_of(&mut self, applied: &Finished) -> Finished {
        self.on_state_of(applied);
        let fake = FakeCallback::start(self.bundle.clone()).await;
        fake.told().states.clone_from(&applied.fake.told().states);
        self.start_against(fake).finish().await
    }

    /// The executor's own output.
    pub fn executor_log(&self) -> String {
        std::fs::read_to_string(self.root.path().join("executor.log")).unwrap_or_default()
    }
}

impl Running {
    pub async fn finish(mut self) -> Finished {
        let status = poll(PATIENCE, INTERVAL, || {
            ready(self.child.try_wait().unwrap().ok_or_else(|| "the executor still runs".to_owned()))
        })
        .await;
        Finished { fake: self.fake.clone(), code: status.code() }
    }

    pub async fn until(&self, what: &str, condition: impl Fn(&FakeCallback) -> bool) {
        eventually(what, || condition(&self.fake)).await;
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        // A failed test leaves nothing running; a finished executor is gone already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// A directory where the child, whoever it is, can leave signs.
pub fn open_directory() -> tempfile::TempDir {
    let directory = tempfile::tempdir().unwrap();
    std::fs::set_permissions(directory.path(), std::fs::Permissions::from_mode(0o777)).unwrap();
    directory
}

/// A resource whose creation says `begun` and then waits for `go`.
pub fn waiting_stack(signs: &Path) -> String {
    format!(
        r#"
resource "terraform_data" "one" {{
  provisioner "local-exec" {{ command = "touch {0}/begun; until [ -e {0}/go ]; do sleep 0.05; done" }}
}}
"#,
        signs.display()
    )
}

fn steps(wanted: StepPhase) -> Vec<StepSpec> {
    steps_of(WorkspaceKind::Terraform, true)
        .into_iter()
        .filter(|(_, phase, _)| *phase == wanted)
        .map(|(position, _, name)| StepSpec { position, name: name.into() })
        .collect()
}

fn bundle(repo: &Path) -> Bundle {
    let workspace_id = Uuid::now_v7();
    Bundle {
        token: format!("run-token-{}", Uuid::now_v7()),
        executor_id: Uuid::now_v7().into(),
        task_id: Uuid::now_v7().into(),
        run_id: Uuid::now_v7().into(),
        workspace_id: workspace_id.into(),
        workspace_argument: workspace_id.to_string(),
        command: RunCommand::Apply,
        lease: LeaseTerms { lease_seconds: 60, heartbeat_seconds: 1, wall_clock_seconds: 100 },
        source: Source {
            repo_url: repo.display().to_string(),
            branch: "main".into(),
            working_dir: ".".into(),
            allow_private_addresses: true,
            ..Source::default()
        },
        steps: steps(StepPhase::Plan),
        log_bytes_max: 64 << 20,
        batches: batches::BatchTerms { bytes_max: 1 << 20, delay_ms: 50 },
        ..Bundle::default()
    }
}

/// Whether a process of this machine has the text among its arguments.
pub fn is_named_by_a_process(text: &str) -> bool {
    let own = std::process::id().to_string();
    std::fs::read_dir("/proc").unwrap().flatten().any(|entry| {
        entry.file_name().to_str() != Some(&own)
            && std::fs::read(entry.path().join("cmdline"))
                .is_ok_and(|line| String::from_utf8_lossy(&line).contains(text))
    })
}
