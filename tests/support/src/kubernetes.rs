//! The real Kubernetes API server that the tests of one run share. `infra/scripts/kubernetes.sh` starts it for the first
//! test that needs it, and stops it after the run.
//!
//! Nothing is cleaned up between tests, so each test names its namespaces and cluster-scoped objects with [`unique`].

use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::LazyLock;
use std::time::{Duration, Instant};

use serde_json::Value;

use crate::executor::helm::world::kubectl;

const DIRECTORY_VARIABLE: &str = "PLUMBLINE_TEST_CLUSTER";
/// Longer than the script's own limit for the start, which reports the cause.
const TIMEOUT: Duration = Duration::from_secs(300);

/// An API server with RBAC, etcd and the workload controllers. Pods become ready, but no container runs.
pub struct Cluster {
    directory: PathBuf,
    kubeconfig: PathBuf,
}

/// A DNS label that no other test uses.
pub fn unique(prefix: &str) -> String {
    format!("{prefix}-{:08x}", rand::random::<u32>())
}

impl Cluster {
    /// Blocks until the cluster is ready.
    pub fn shared() -> &'static Self {
        static SHARED: LazyLock<Cluster> = LazyLock::new(Cluster::request);
        &SHARED
    }

    /// The admin's kubeconfig: JSON with an inline certificate and token.
    pub fn kubeconfig(&self) -> &Path {
        &self.kubeconfig
    }

    /// Runs `kubectl` as the admin.
    pub fn kubectl(&self, arguments: &[&str]) -> Output {
        let mut command = Command::new(kubectl());
        command.env("KUBECONFIG", &self.kubeconfig).env("KUBECACHEDIR", self.directory.join("cache"));
        command.args(arguments).output().unwrap()
    }

    /// Creates a namespace, and returns the text of a kubeconfig that has the role `admin` in it and no other access.
    pub fn namespace_kubeconfig(&self, namespace: &str) -> String {
        let run = |line: &str| {
            let arguments: Vec<&str> =
                ["--namespace", namespace].into_iter().chain(line.split(' ')).collect();
            self.kubectl(&arguments)
        };
        let create = |object: &str| {
            let output = run(&format!("create {object}"));
            assert!(output.status.success(), "{object}: {}", String::from_utf8_lossy(&output.stderr));
            String::from_utf8(output.stdout).unwrap()
        };
        create(&format!("namespace {namespace}"));
        create("serviceaccount deployer");
        create(&format!("rolebinding deployer --clusterrole=admin --serviceaccount={namespace}:deployer"));
        let token = create("token deployer");
        let can_deploy = format!("auth can-i create secrets --as=system:serviceaccount:{namespace}:deployer");
        wait_until("the role binding takes effect", || run(&can_deploy).status.success());

        let mut kubeconfig: Value =
            serde_json::from_slice(&std::fs::read(&self.kubeconfig).unwrap()).unwrap();
        kubeconfig["users"][0]["user"]["token"] = token.trim().into();
        kubeconfig.to_string()
    }

    fn request() -> Self {
        let directory: PathBuf = std::env::var_os(DIRECTORY_VARIABLE)
            .expect("this test needs a cluster: run it with `make test-e2e` or infra/scripts/kubernetes.sh")
            .into();
        std::fs::write(directory.join("requested"), "").unwrap();
        wait_until("the API server starts", || {
            if let Ok(logs) = std::fs::read_to_string(directory.join("failed")) {
                panic!("the API server did not start:\n{logs}");
            }
            assert!(directory.exists(), "infra/scripts/kubernetes.sh has exited");
            directory.join("ready").exists()
        });
        Self { kubeconfig: directory.join("kubeconfig"), directory }
    }
}

#[expect(clippy::disallowed_methods, reason = "polls with a deadline, while the test has nothing else to do")]
fn wait_until(what: &str, condition: impl Fn() -> bool) {
    let deadline = Instant::now() + TIMEOUT;
    while !condition() {
        assert!(Instant::now() < deadline, "timed out waiting until {what}");
        std::thread::sleep(Duration::from_millis(100));
    }
}
