//! What each test has for itself: a server, or a namespace of the cluster that somebody named.

use std::path::PathBuf;
use std::time::Duration;

use plumbline_local_kubernetes::{Options, Server};
use serde_json::Value;
use tempfile::TempDir;
use tokio::process::Command;
use tokio::time::Instant;

use crate::clients::{self, Helm, Ran};

/// Longer than a healthy cluster takes for anything here.
const PATIENCE: Duration = Duration::from_secs(30);
const CHART: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/charts/shop");

pub struct Cluster {
    /// `None` where the tests were pointed at another one.
    pub server: Option<Server>,
    pub namespace: String,
    kubeconfig: PathBuf,
    kubectl: String,
    home: TempDir,
}

impl Cluster {
    /// `None`, with the reason printed, where there is no `kubectl`.
    pub async fn start() -> Option<Self> {
        let kubectl = clients::program("PLUMBLINE_TEST_KUBECTL")?;
        let home = tempfile::tempdir().unwrap();
        let (server, kubeconfig) = match std::env::var_os("PLUMBLINE_TEST_KUBECONFIG") {
            Some(kubeconfig) => (None, PathBuf::from(kubeconfig)),
            None => {
                let server = Server::start(&Options::new(home.path().join("cluster"))).await.unwrap();
                let kubeconfig = server.kubeconfig().to_owned();
                (Some(server), kubeconfig)
            }
        };
        let namespace = format!("suite-{:08x}", rand::random::<u32>());
        let cluster = Self { server, namespace, kubeconfig, kubectl, home };
        cluster.kubectl(&["create", "namespace", &cluster.namespace]).await.done();
        Some(cluster)
    }

    /// Runs the test with each helm on a cluster of its own, at the same time: they mostly wait.
    pub async fn with_each_helm(test: impl AsyncFn(&Self, &Helm)) {
        let test = &test;
        let runs = Helm::installed().into_iter().map(|helm| async move {
            let Some(cluster) = Self::start().await else { return };
            let version = cluster.helm(&helm, &["version", "--short"]).await.done();
            eprintln!("with helm {}", version.trim());
            test(&cluster, &helm).await;
        });
        futures::future::join_all(runs).await;
    }

    /// Runs helm in the namespace. `CHART` stands for the chart of these tests.
    pub async fn helm(&self, helm: &Helm, arguments: &[&str]) -> Ran {
        clients::run(self.helm_command(helm, arguments), "").await
    }

    pub fn helm_command(&self, helm: &Helm, arguments: &[&str]) -> Command {
        let named = arguments.iter().map(|&argument| if argument == "CHART" { CHART } else { argument });
        let all: Vec<&str> = ["--namespace", &self.namespace].into_iter().chain(named).collect();
        clients::command(&helm.program, &self.kubeconfig, self.home.path(), &all)
    }

    /// Runs kubectl in the namespace.
    pub async fn kubectl(&self, arguments: &[&str]) -> Ran {
        self.kubectl_with(arguments, "").await
    }

    /// The same, with a text to read.
    pub async fn kubectl_with(&self, arguments: &[&str], input: &str) -> Ran {
        clients::run(self.kubectl_command(arguments), input).await
    }

    pub fn kubectl_command(&self, arguments: &[&str]) -> Command {
        let all: Vec<&str> =
            ["--namespace", &self.namespace].into_iter().chain(arguments.iter().copied()).collect();
        clients::command(&self.kubectl, &self.kubeconfig, self.home.path(), &all)
    }

    /// One object, such as `deployment/web`.
    pub async fn get(&self, name: &str) -> Value {
        self.kubectl(&["get", name, "-o", "json"]).await.json()
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if self.server.is_none() {
            let _ = std::process::Command::new(&self.kubectl)
                .args(["delete", "namespace", &self.namespace, "--wait=false"])
                .env("KUBECONFIG", &self.kubeconfig)
                .output();
        }
    }
}

/// Asks until it is so.
pub async fn until(what: &str, holds: impl AsyncFn() -> bool) {
    let deadline = Instant::now() + PATIENCE;
    while !holds().await {
        assert!(Instant::now() < deadline, "it never happened: {what}");
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}
