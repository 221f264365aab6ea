//! The `store` case on a real API server, with a CRD and an expandable StorageClass of its own.

use std::path::Path;
use std::process::Command;

use plumbline_test_support::kubernetes::{Cluster, unique};
use serde_json::{Value, json};

use super::live::Live;
use super::stateful::kubectl;

/// A failure is final at once, so that no test waits for five timeouts.
const ONE_ATTEMPT: &str = "
    CREATE FUNCTION one_attempt() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.attempts_max := 1; RETURN NEW; END';
    CREATE TRIGGER one_attempt BEFORE INSERT ON tasks FOR EACH ROW EXECUTE FUNCTION one_attempt()";

pub(super) struct StoreCase {
    pub(super) live: Live<()>,
    pub(super) catalog: String,
    /// The name of the StorageClass, and the first label of the API group.
    pub(super) unique: String,
}

/// An instance of the case.
pub(super) struct Store<'a> {
    live: &'a Live<()>,
    pub(super) id: String,
    pub(super) namespace: String,
    release: String,
}

impl StoreCase {
    pub(super) async fn start(helm: &Path) -> Self {
        let (live, unique) =
            (Live::of_case(helm, Cluster::shared().kubeconfig(), "store", "").await, unique("store"));
        let catalog = live.charts.case_catalog("store", "").replace("UNIQUE", &unique);
        live.world.execute(ONE_ATTEMPT).await;
        live.world.apply(&catalog).await;
        let case = Self { live, catalog, unique };
        case.create(
            "default",
            &include_str!("../../fixtures/cases/helm/store/cluster.yaml").replace("UNIQUE", &case.unique),
        );
        case
    }

    pub(super) fn create(&self, namespace: &str, manifest: &str) {
        let file = self.live.scratch.path().join("manifest.yaml");
        std::fs::write(&file, manifest).unwrap();
        kubectl(namespace, &format!("create -f {}", file.display()));
    }

    /// Waits until the order has succeeded or failed.
    pub(super) async fn order(&self, inputs: Value) -> Store<'_> {
        let id = self.live.world.order_with(inputs).await;
        self.live.settle().await;
        let namespace = self.live.world.instance(&id).await["namespace"].as_str().unwrap().to_owned();
        Store { live: &self.live, release: self.live.release(&id).await, id, namespace }
    }
}

impl Store<'_> {
    pub(super) async fn get(&self) -> Value {
        self.live.world.instance(&self.id).await
    }

    /// Sends a request that must be accepted, and waits for its tasks.
    pub(super) async fn call(&self, method: &str, path: &str, body: Value) -> Value {
        let (status, response) =
            self.live.world.call(method, &format!("instances/{}{path}", self.id), body).await;
        assert!(status.is_success(), "{method} {path}: {response}\n{}", self.live.events().await);
        self.live.settle().await;
        response
    }

    pub(super) async fn update(&self, inputs: Value) {
        self.call("PATCH", "", json!({ "inputs": inputs })).await;
    }

    pub(super) async fn preview(&self, inputs: Value) -> Value {
        let started = self.call("POST", "/previews", json!({ "inputs": inputs })).await;
        self.call("GET", &format!("/previews/{}", started["id"].as_str().unwrap()), Value::Null).await
    }

    /// Asserts that the JSON of each field contains its text.
    pub(super) async fn shows(&self, fields: &[(&str, &str)]) {
        let instance = self.get().await;
        for (field, text) in fields {
            let shown = instance[field].to_string();
            assert!(shown.contains(text), "{field} lacks {text:?}: {shown}\n{}", self.live.events().await);
        }
    }

    pub(super) async fn is_well(&self) {
        self.shows(&[("status", "ready"), ("health", "healthy"), ("error", "null"), ("attention", "[]")])
            .await;
    }

    pub(super) fn kubectl(&self, line: &str) -> String {
        kubectl(&self.namespace, line)
    }

    /// One field of every object of these kinds, separated by spaces.
    pub(super) fn fields(&self, kinds: &str, path: &str) -> String {
        self.kubectl(&format!("get {kinds} -o jsonpath={{.items[*].{path}}}"))
    }

    /// Runs a command on the release. Returns its output if that is JSON.
    pub(super) fn helm(&self, line: &str) -> Value {
        let mut command = Command::new(self.live.scratch.path().join("helm"));
        command.args(line.split(' ')).args([&self.release, "--namespace", &self.namespace]);
        command.env("KUBECONFIG", Cluster::shared().kubeconfig());
        let output =
            command.env("KUBECACHEDIR", self.live.scratch.path().join("kube-cache")).output().unwrap();
        assert!(output.status.success(), "{line}: {output:?}");
        serde_json::from_slice(&output.stdout).unwrap_or_default()
    }
}
