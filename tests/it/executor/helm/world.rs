//! A repository with a chart, a namespace in a cluster, and one `helm`.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use plumbline_core::delivery::runs::{PlanSummary, StepPhase, pipeline};
use plumbline_core::formats::protocol::{ClusterAccess, RunCommand, StepSpec};
use plumbline_core::targets::workspaces::WorkspaceKind;
use plumbline_test_support::executor::helm::world::{kubectl, tool_dirs};
use plumbline_test_support::executor::world::{ExecutorFixture, Finished, Running};
use plumbline_test_support::kubernetes::{Cluster, unique};
use serde_json::Value;

/// A chart whose Deployment is ready with these images alone.
pub(super) const DEPLOYMENT: &str = r#"
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ .Release.Name }}}
spec:
  replicas: {{ .Values.replicas }}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers: [{name: web, image: "web:{{ .Values.tag }}", resources: {limits: {cpu: 1000m}}}]
"#;
const SECRET: &str = r#"
apiVersion: v1
kind: Secret
metadata: {name: {{ .Release.Name }}}
stringData: {password: {{ .Values.password | quote }}}
"#;
pub(super) const SETTINGS: &str = "helm:
  release_name: web
  chart: chart
  values: [prod.yaml]
  timeout: 60s
";

/// What the tests of one `helm` share.
pub(super) struct HelmFixture {
    pub(super) world: ExecutorFixture,
    /// The cluster's default namespace for this test. It does not exist at first.
    pub(super) namespace: String,
    kubeconfig: PathBuf,
    helm: PathBuf,
}

impl HelmFixture {
    /// A chart with a Deployment and a Secret.
    pub(super) fn start(helm: PathBuf) -> Self {
        Self::with(
            helm,
            &[
                ("plumbline.yaml", SETTINGS),
                ("prod.yaml", "tag: v1\n"),
                ("chart/Chart.yaml", "apiVersion: v2\nname: web\nversion: 1.0.0\n"),
                ("chart/values.yaml", "replicas: 2\ntag: none\npassword: hunter2hunter2\n"),
                ("chart/templates/deployment.yaml", DEPLOYMENT),
                ("chart/templates/secret.yaml", SECRET),
            ],
        )
    }

    pub(super) fn with(helm: PathBuf, files: &[(&str, &str)]) -> Self {
        Self::on(Cluster::shared().kubeconfig(), helm, files)
    }

    /// For a cluster other than the shared one.
    pub(super) fn on(kubeconfig: &Path, helm: PathBuf, files: &[(&str, &str)]) -> Self {
        let namespace = unique("shop");
        let mut world = ExecutorFixture::with(files);
        world.bundle.kind = WorkspaceKind::Helm;
        world.bundle.steps = steps(StepPhase::Plan);
        world.bundle.cluster = Some(ClusterAccess {
            kubeconfig: std::fs::read_to_string(kubeconfig).unwrap(),
            default_namespace: namespace.clone(),
            eks: None,
        });
        let mut shop = Self { world, namespace, kubeconfig: kubeconfig.to_owned(), helm: PathBuf::new() };
        shop.use_helm(helm);
        shop
    }

    pub(super) fn use_helm(&mut self, helm: PathBuf) {
        self.world.environment.push(("PLUMBLINE_TOOL_DIRS".into(), tool_dirs(&helm)));
        // There may be a newer one on the PATH.
        self.world.bundle.tool.version = Some(version(&helm));
        self.helm = helm;
    }

    /// Plans, and expects that it works.
    pub(super) async fn plan(&self) -> Finished {
        let planned = self.world.run().await;
        assert!(planned.fake.told().plan_done.is_some(), "{}", planned.fake.all_logs());
        planned
    }

    /// Plans what must not work, and says why.
    pub(super) async fn refused(&self) -> String {
        let planned = self.world.run().await;
        let told = planned.fake.told();
        assert!(told.plan_done.is_none(), "the plan succeeded");
        told.failed.clone().expect("a report").error
    }

    pub(super) fn start_apply(&self, planned: &Finished) -> Running {
        let fake = self.world.approve(planned);
        fake.bundle.lock().unwrap().steps = steps(StepPhase::Apply);
        self.world.start_against(fake)
    }

    /// Applies, whatever comes of it.
    pub(super) async fn apply(&self, planned: &Finished) -> Finished {
        self.start_apply(planned).finish().await
    }

    /// Applies, and expects that it works.
    pub(super) async fn applied(&self, planned: &Finished) -> Finished {
        let applied = self.apply(planned).await;
        let is_done = applied.fake.told().apply_done;
        assert!(is_done, "{}", applied.fake.all_logs());
        applied
    }

    /// Installs the chart of [`Self::start`] with plain `helm`, which is cheaper than a plan and an apply.
    pub(super) fn install(&self) {
        self.helm_ok(&["install", "web", "chart", "--values=prod.yaml", "--create-namespace"]);
    }

    pub(super) fn destroy(&mut self) {
        self.world.bundle.command = RunCommand::Destroy;
    }

    pub(super) fn is_helm_3(&self) -> bool {
        self.world.bundle.tool.version.as_ref().is_some_and(|version| version.starts_with("v3."))
    }

    /// Runs `helm` in the namespace, outside of any run.
    pub(super) fn helm(&self, args: &[&str]) -> Output {
        self.client(&self.helm, args)
    }

    /// The same, and expects that it works.
    pub(super) fn helm_ok(&self, args: &[&str]) {
        let output = self.helm(args);
        assert!(output.status.success(), "helm {args:?}: {}", String::from_utf8_lossy(&output.stderr));
    }

    /// Runs `kubectl` in the namespace, expects that it works, and returns its output.
    pub(super) fn kubectl(&self, args: &[&str]) -> Vec<u8> {
        let output = self.client(&kubectl(), args);
        assert!(output.status.success(), "kubectl {args:?}: {}", String::from_utf8_lossy(&output.stderr));
        output.stdout
    }

    /// Edits an object with a JSON merge patch.
    pub(super) fn patch(&self, kind: &str, name: &str, patch: &Value) {
        self.kubectl(&["patch", kind, name, "--type=merge", "--patch", &patch.to_string()]);
    }

    /// An object; null if it is not there.
    pub(super) fn object(&self, kind: &str, name: &str) -> Value {
        let output = self.kubectl(&["get", kind, name, "--output=json", "--ignore-not-found"]);
        serde_json::from_slice(&output).unwrap_or_default()
    }

    /// How plans and errors refer to an object of the namespace.
    pub(super) fn address(&self, kind: &str, name: &str) -> String {
        format!("{kind} {}/{name}", self.namespace)
    }

    pub(super) fn image(&self) -> Value {
        self.object("deployment", "web")["spec"]["template"]["spec"]["containers"][0]["image"].take()
    }

    /// Revisions and their statuses, as this `helm` tells them.
    pub(super) fn statuses(&self) -> Vec<String> {
        let history = self.helm(&["history", "web", "--output=json"]).stdout;
        let history: Vec<Value> = serde_json::from_slice(&history).unwrap_or_default();
        history.iter().map(|revision| revision["status"].as_str().unwrap().to_owned()).collect()
    }

    fn client(&self, program: &Path, args: &[&str]) -> Output {
        let mut command = Command::new(program);
        command.args(args).args(["--namespace", &self.namespace]).current_dir(self.world.repo());
        command.env("KUBECONFIG", &self.kubeconfig).env("KUBECACHEDIR", self.world.scratch("kube-cache"));
        command.output().unwrap()
    }
}

fn version(helm: &Path) -> String {
    let output = Command::new(helm).args(["version", "--template={{.Version}}"]).output().unwrap();
    let version = String::from_utf8(output.stdout).unwrap();
    version.split('+').next().unwrap().to_owned()
}

fn steps(phase: StepPhase) -> Vec<StepSpec> {
    pipeline::steps_of(WorkspaceKind::Helm, true)
        .into_iter()
        .filter(|(_, of, _)| *of == phase)
        .map(|(position, _, name)| StepSpec { position, name: name.to_owned() })
        .collect()
}

/// What a finished plan says.
pub(super) struct Plan {
    pub(super) text: String,
    pub(super) summary: PlanSummary,
}

impl Plan {
    pub(super) fn of(planned: &Finished) -> Self {
        let told = planned.fake.told();
        Self {
            text: String::from_utf8(told.artifacts["plan_text"].to_vec()).unwrap(),
            summary: told.plan_done.as_ref().unwrap().summary.clone().expect("it can be counted"),
        }
    }

    /// Asserts the numbers of objects to create, change and delete.
    #[track_caller]
    pub(super) fn assert_counts(&self, counts: [u32; 3]) {
        assert_eq!([self.summary.add, self.summary.change, self.summary.destroy], counts, "{}", self.text);
    }

    /// Asserts that one line of the text contains all parts.
    #[track_caller]
    pub(super) fn assert_line(&self, parts: &[&str]) {
        let is_shown = self.text.lines().any(|line| parts.iter().all(|part| line.contains(part)));
        assert!(is_shown, "no line has {parts:?}:\n{}", self.text);
    }
}
