//! A repository with a chart, a cluster, and one `helm`.

use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use plumbline_core::delivery::runs::{PlanSummary, StepPhase, pipeline};
use plumbline_core::formats::protocol::{ClusterAccess, RunCommand, RunPhase, StepSpec};
use plumbline_core::targets::workspaces::WorkspaceKind;
use plumbline_local_kubernetes::{Options, Server};
use serde_json::Value;

use crate::executor::world::{Finished, Running, World, open_directory};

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
  namespace: shop
  chart: chart
  values: [prod.yaml]
  timeout: 60s
";

/// What the tests of one `helm` share.
pub(super) struct HelmWorld {
    pub(super) world: World,
    pub(super) cluster: Server,
    helm: PathBuf,
    _state: tempfile::TempDir,
}

/// Selects the Helm major versions under test, separated by commas. Default: 3.
pub(super) const MAJORS_VARIABLE: &str = "PLUMBLINE_TEST_HELM_MAJORS";

/// The Helm binaries under test.
pub(crate) fn helms() -> Vec<PathBuf> {
    helms_of(&std::env::var(MAJORS_VARIABLE).unwrap_or_else(|_| "3".into()))
}

pub(super) fn helms_of(majors: &str) -> Vec<PathBuf> {
    let find = |major| {
        let found = std::env::var_os(format!("PLUMBLINE_TEST_HELM{major}")).map(PathBuf::from);
        if found.is_none() {
            eprintln!("SKIP: PLUMBLINE_TEST_HELM{major} is not set");
        }
        found
    };
    majors.split(',').filter_map(find).collect()
}

/// For what does not depend on the version.
pub(crate) fn one_helm() -> Option<PathBuf> {
    std::env::var_os("PLUMBLINE_TEST_HELM").map(PathBuf::from).or_else(|| helms().into_iter().next())
}

pub(crate) fn kubectl() -> PathBuf {
    std::env::var_os("PLUMBLINE_TEST_KUBECTL").map_or_else(|| "kubectl".into(), PathBuf::from)
}

impl HelmWorld {
    /// A chart with a Deployment and a Secret.
    pub(super) async fn start(helm: PathBuf) -> Self {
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
        .await
    }

    pub(super) async fn with(helm: PathBuf, files: &[(&str, &str)]) -> Self {
        let state = open_directory();
        let cluster = Server::start(&Options::new(state.path().join("cluster"))).await.unwrap();
        let mut world = World::with(files);
        world.bundle.kind = WorkspaceKind::Helm;
        world.bundle.steps = steps(StepPhase::Plan);
        world.bundle.cluster = Some(ClusterAccess {
            kubeconfig: std::fs::read_to_string(cluster.kubeconfig()).unwrap(),
            default_namespace: "default".into(),
            eks: None,
        });
        world.environment.push(("PLUMBLINE_TOOL_DIRS".into(), tool_dirs(&helm)));
        // There may be a newer one on the PATH.
        world.bundle.tool.version = Some(version(&helm));
        Self { world, cluster, helm, _state: state }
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
        assert!(told.plan_done.is_none());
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

    /// Plans and applies, and expects that both work.
    pub(super) async fn install(&self) -> Finished {
        let applied = self.apply(&self.plan().await).await;
        assert!(applied.fake.told().apply_done, "{}", applied.fake.all_logs());
        applied
    }

    pub(super) fn destroy(&mut self) {
        self.world.bundle.command = RunCommand::Destroy;
    }

    /// A `helm` of somebody who works past us.
    pub(super) fn helm(&self, args: &[&str]) -> Output {
        let mut command = Command::new(&self.helm);
        command.args(args).arg("--namespace=shop").current_dir(self.world.repo());
        command.env("KUBECONFIG", self.cluster.kubeconfig()).output().unwrap()
    }

    /// An object; null if it is not there.
    pub(super) fn object(&self, kind: &str, name: &str) -> Value {
        let args = ["get", kind, name, "--namespace=shop", "--output=json", "--ignore-not-found"];
        let output = Command::new(kubectl()).args(args).env("KUBECONFIG", self.cluster.kubeconfig()).output();
        serde_json::from_slice(&output.unwrap().stdout).unwrap_or_default()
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
}

fn version(helm: &Path) -> String {
    let output = Command::new(helm).args(["version", "--template={{.Version}}"]).output().unwrap();
    let version = String::from_utf8(output.stdout).unwrap();
    version.split('+').next().unwrap().to_owned()
}

/// Where an executor finds this `helm`, and `kubectl`.
pub(crate) fn tool_dirs(helm: &Path) -> String {
    let directories = [helm, &kubectl()].map(|program| program.parent().unwrap().to_owned());
    std::env::join_paths(directories).unwrap().into_string().unwrap()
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
        assert_eq!(planned.fake.bundle.lock().unwrap().phase, RunPhase::Plan);
        Self {
            text: String::from_utf8(told.artifacts["plan_text"].to_vec()).unwrap(),
            summary: told.plan_done.as_ref().unwrap().summary.clone().expect("it can be counted"),
        }
    }
}
