//! A world in which nothing is played: executors are processes, and run the real helm against a Kubernetes API.

use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use async_trait::async_trait;
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use plumbline_core::Deps;
use plumbline_core::delivery::gates::GateMode;
use plumbline_core::platform::adapters::LocalLauncher;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::limits::Limits;
use plumbline_core::platform::tasks::{ClaimedTask, FailedAttempt};
use plumbline_core::provisioning::instances::rollouts;
use plumbline_local_kubernetes::{Options, Server};
use plumbline_runtime::Function;
use plumbline_test_support::emulator::program::scratch;
use plumbline_test_support::executor::helm::world::{kubectl, one_helm, tool_dirs};
use plumbline_test_support::faults::checks::kill_below;
use plumbline_test_support::instances::world::CatalogFixture;
use plumbline_test_support::kubernetes::{Cluster, unique};
use plumbline_test_support::plane::TestPlane;
use plumbline_test_support::polling::{ensure, try_poll};
use plumbline_worker::Outbound;
use serde_json::Value;

use super::charts::{Charts, serve};

const PATIENCE: Duration = Duration::from_secs(180);
/// Nothing is queued or under way for any instance.
pub(super) const AT_REST: &str = "NOT EXISTS (SELECT FROM tasks WHERE kind LIKE 'instance%')";
pub(super) const HALTED: &str = "EXISTS (SELECT FROM services WHERE rollout_state = 'halted')";

/// Each process tells the cluster who it is and what it was asked for.
const HELM: &str = "#!/bin/sh\nHELM_KUBEASUSER=\"$$ $*\" exec \"$(dirname \"$0\")/real-helm\" \"$@\"\n";

/// `C` is the built-in Kubernetes API, for tests that inject faults or need its EKS tokens, or `()` on a real API server.
pub(super) struct Live<C = Server> {
    pub(super) world: CatalogFixture,
    pub(super) charts: Charts,
    pub(super) cluster: C,
    kubeconfig: PathBuf,
    /// Where [`Self::catalog`] installs the instances of the test's unit.
    pub(super) namespace: String,
    pub(super) launcher: LocalLauncher,
    pub(super) scratch: tempfile::TempDir,
}

impl Live {
    /// Version 1.0.0 is offered. `None`, and a line that says so, where there is no helm.
    pub(super) async fn start() -> Option<Self> {
        let helm = &one_helm()?;
        let scratch = scratch();
        let at = |name: &str| scratch.path().join(name);
        std::fs::copy(helm, at("real-helm")).unwrap();
        std::fs::write(at("helm"), HELM).unwrap();
        std::fs::set_permissions(at("helm"), std::fs::Permissions::from_mode(0o755)).unwrap();
        std::fs::create_dir(at("cluster")).unwrap();
        let options = Options { eks_token_age_max: Some(PATIENCE), ..Options::new(at("cluster")) };
        let cluster = Server::start(&options).await.unwrap();
        let kubeconfig = cluster.kubeconfig().to_owned();
        let charts = Charts::serve(helm, at("charts")).await;
        let live = Self::assemble(scratch, cluster, kubeconfig, charts).await;
        live.world.apply(&live.charts.catalog("1.0.0")).await;
        Some(live)
    }
}

impl Live<()> {
    /// On the real API server, in a namespace of its own. Version 1.0.0 is offered.
    pub(super) async fn real(helm: &Path) -> Self {
        let scratch = scratch();
        std::fs::copy(helm, scratch.path().join("helm")).unwrap();
        let charts = Charts::serve(helm, scratch.path().join("charts")).await;
        let mut live = Self::assemble(scratch, (), Cluster::shared().kubeconfig().to_owned(), charts).await;
        live.namespace = unique("services");
        live.world.apply(&live.catalog("1.0.0")).await;
        live
    }

    /// On a real API server, with the chart of a case plus `extra_template`. No catalog is applied yet.
    pub(super) async fn of_case(helm: &Path, kubeconfig: &Path, case: &str, extra_template: &str) -> Self {
        let scratch = scratch();
        // Without the wrapper: a real server would deny the user that it impersonates.
        std::fs::copy(helm, scratch.path().join("helm")).unwrap();
        let charts = Charts::serve_case(helm, scratch.path().join("charts"), case, extra_template).await;
        Self::assemble(scratch, (), kubeconfig.to_owned(), charts).await
    }
}

impl<C> Live<C> {
    /// Attempts follow each other at once, and clusters are scanned only when a test asks.
    async fn assemble(scratch: tempfile::TempDir, cluster: C, kubeconfig: PathBuf, charts: Charts) -> Self {
        let at = |name: &str| scratch.path().join(name);
        let limits = Limits {
            bcrypt_cost: 4,
            backoff_base: Duration::ZERO,
            heartbeat: Duration::from_secs(1),
            instance_ttl_min: Duration::from_secs(1),
            release_scan_period: Duration::from_secs(86_400),
            executors_max: 4,
            scan_mode: GateMode::Off,
            ..Limits::default()
        };
        let mut plane = TestPlane::start_with(limits, 8).await;
        plane.deps.allow_private_addresses = true;
        plane.deps.public_url =
            serve(plumbline_callback::router(plane.as_function(Function::Callback))).await.into();
        let world = CatalogFixture::on(plane, &std::fs::read_to_string(&kubeconfig).unwrap()).await;
        world.execute("INSERT INTO release_scans (cluster_id) SELECT id FROM clusters").await;
        let environment =
            [("PLUMBLINE_TOOL_DIRS", tool_dirs(&at("helm"))), ("PLUMBLINE_DRAIN_SECONDS", "120".into())];
        let environment = environment.map(|(name, value)| (name.to_owned(), value)).into();
        let launcher =
            LocalLauncher::new(plumbline_tests::bin("executor-task"), at("executors"), environment);
        Self { world, charts, cluster, kubeconfig, namespace: "services-blue".into(), launcher, scratch }
    }

    pub(super) fn catalog(&self, version: &str) -> String {
        self.charts.catalog(version).replace("services-{unit}", &self.namespace)
    }

    /// One tick of the reconciler, which also claims.
    pub(super) async fn tick(&self) {
        let plane = &self.world.plane;
        let outbound = OwnOutbound(plane.as_function(Function::Outbound));
        let deps = plane.as_function(Function::Reconciler);
        let done = Box::pin(plumbline_reconciler::handle(&deps, &self.launcher, &outbound)).await;
        assert!(done.worked.is_ok() && done.sweeps.iter().all(|sweep| sweep.outcome.is_ok()), "{done:?}");
    }

    /// Ticks until a condition of SQL holds after one.
    pub(super) async fn until(&self, condition: &str) {
        let sql = format!("SELECT count(*) WHERE {condition}");
        self.until_it(condition, async || self.world.count(&sql).await == 1).await;
    }

    pub(super) async fn until_it(&self, what: &str, holds: impl AsyncFn() -> bool) {
        let probe = || async {
            self.tick().await;
            ensure(holds().await, what)
        };
        let outcome = try_poll(PATIENCE, Duration::from_millis(200), probe).await;
        assert!(outcome.is_ok(), "never: {what}\n{}", self.events().await);
    }

    /// Until nothing is under way, and no rollout would begin anything.
    pub(super) async fn settle(&self) {
        let deps = self.world.plane.as_function(Function::Reconciler);
        let at_rest = format!("SELECT count(*) WHERE {AT_REST}");
        let is_settled =
            async || self.world.count(&at_rest).await == 1 && rollouts::advance(&deps).await.unwrap() == 0;
        self.until_it("nothing is under way or due", is_settled).await;
    }

    /// Has every cluster looked at.
    pub(super) async fn scan(&self) {
        self.world.execute("DELETE FROM release_scans").await;
        self.until("NOT EXISTS (SELECT FROM tasks WHERE kind = 'release_scan')").await;
    }

    /// Everything that happened, for whoever reads a failure.
    pub(super) async fn events(&self) -> String {
        let sql = "SELECT coalesce(string_agg(concat_ws(' ', instance_id, message), E'\n' ORDER BY id), '') FROM instance_events";
        self.world.plane.db().conn().await.unwrap().query_one(sql, &[]).await.unwrap().get(0)
    }

    /// The processes of the executors that run.
    pub(super) fn executors(&self) -> Vec<Pid> {
        let pid = |handle: &String| Pid::from_raw(handle.split(':').next().unwrap().parse().unwrap());
        self.launcher.running().iter().map(pid).collect()
    }

    /// Signals every executor; one of them may just be ending.
    pub(super) fn signal(&self, signal: Signal) {
        assert!(
            self.executors().into_iter().filter(|pid| kill(*pid, signal).is_ok()).count() > 0,
            "no executor runs"
        );
    }

    pub(super) async fn helm(&self, line: &str) -> String {
        self.ask(self.scratch.path().join("real-helm"), line).await
    }

    pub(super) async fn kubectl(&self, line: &str) -> String {
        let cache = self.scratch.path().join("kubectl-cache");
        self.ask(kubectl(), &format!("{line} --cache-dir {}", cache.display())).await
    }

    async fn ask(&self, program: PathBuf, line: &str) -> String {
        let mut command = tokio::process::Command::new(program);
        command.args(line.split(' ')).args(["-n", &self.namespace, "--kubeconfig"]).arg(&self.kubeconfig);
        let output = command.output().await.unwrap();
        assert!(output.status.success(), "{line}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    pub(super) async fn release(&self, id: &str) -> String {
        self.world.instance(id).await["release_name"].as_str().unwrap().to_owned()
    }

    /// What the cluster runs for an instance, as `replicas×image`; empty if nothing.
    pub(super) async fn pods(&self, id: &str) -> String {
        let path = "{.spec.replicas}×{.spec.template.spec.containers[0].image}";
        self.kubectl(&format!(
            "get deployment {} --ignore-not-found -o jsonpath={path}",
            self.release(id).await
        ))
        .await
    }
}

impl<C> Drop for Live<C> {
    fn drop(&mut self) {
        kill_below(self.scratch.path());
    }
}

struct OwnOutbound(Deps);

#[async_trait]
impl Outbound for OwnOutbound {
    async fn handle(&self, _deps: &Deps, task: &ClaimedTask) -> Result<Value, FailedAttempt> {
        plumbline_outbound::handle(&self.0, task).await
    }
}
