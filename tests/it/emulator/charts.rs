//! A Helm workspace through the whole control plane, with the real helm and the emulator's own cluster.

use std::path::Path;
use std::process::Command;

use plumbline_test_support::emulator::program::{Up, command, scratch};
use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::git::{commit_and_push, init_with_work_tree, serve};
use serde_json::{Value, json};

const FILES: [(&str, &str); 5] = [
    (
        "plumbline.yaml",
        "helm:\n  release_name: web\n  namespace: shop\n  chart: chart\n  values: [prod.yaml]\n  timeout: 20s\n",
    ),
    ("prod.yaml", "replicas: 2\n"),
    ("chart/Chart.yaml", "apiVersion: v2\nname: web\nversion: 1.0.0\n"),
    ("chart/values.yaml", "replicas: 1\ntag: v1\n"),
    (
        "chart/templates/deployment.yaml",
        "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec:\n  replicas: {{ .Values.replicas }}\n  \
         selector: {matchLabels: {app: web}}\n  template:\n    metadata: {labels: {app: web}}\n    \
         spec: {containers: [{name: web, image: 'web:{{ .Values.tag }}'}]}\n",
    ),
];

async fn run(session: &Session, workspace: &str, command: &str, end: &str) -> Value {
    let body =
        json!({ "workspace_id": workspace, "command": command, "allow_destroy": command == "destroy" });
    let id = session.post("runs", body).await["id"].as_str().expect("an id").to_owned();
    let planned = session.run(&id, "awaiting_approval").await;
    session.post(&format!("approvals/{id}/approve"), json!({ "digest": planned["approval_digest"] })).await;
    session.run(&id, end).await
}

/// How many replicas the cluster was asked for; `None` if there is no such Deployment.
fn replicas(kubeconfig: &Path) -> Option<String> {
    let kubectl = std::env::var("PLUMBLINE_TEST_KUBECTL").unwrap_or_else(|_| "kubectl".into());
    let mut command = Command::new(kubectl);
    command.arg("--kubeconfig").arg(kubeconfig).args(["-n", "shop", "get", "deployment", "web"]);
    let output = command.args(["-o", "jsonpath={.spec.replicas}"]).output().expect("kubectl runs");
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).into_owned())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_chart_goes_from_git_to_the_cluster_is_changed_and_removed() {
    let Some(helm) = plumbline_test_support::executor::helm::world::helms().pop() else { return };
    let scratch = scratch();
    let home = scratch.path().join("home");
    let mut up = command(&[
        "up",
        "--fsync",
        "off",
        "--port",
        "0",
        "--store-port",
        "0",
        "--pg-port",
        "0",
        "--scan",
        "off",
    ]);
    up.arg("--dir").arg(&home).arg("--cache").arg(scratch.path().join("cache"));
    up.env("PLUMBLINE_TOOL_DIRS", helm.parent().expect("a directory"));
    let up = Up::spawn(up, &home).await;
    let root = scratch.path().join("git");
    let work = root.join("work");
    std::fs::create_dir(&root).expect("created");
    let repository = serve(&root, None).await;
    init_with_work_tree(&root, &repository.url);
    for (name, text) in FILES {
        let path = work.join(name);
        std::fs::create_dir_all(path.parent().expect("below the work tree")).expect("created");
        std::fs::write(path, text).expect("written");
    }
    commit_and_push(&work).await;

    let session = Session::sign_in(&up.facts()).await;
    let kubeconfig = up.facts().kubeconfig;
    let text = std::fs::read_to_string(&kubeconfig).expect("the cluster's kubeconfig");
    let cluster = session.post("clusters", json!({ "name": "local", "kubeconfig": text })).await;
    let new = json!({ "name": "web", "environment": "prod", "repo_url": repository.url, "kind": "helm",
                      "cluster_id": cluster["id"] });
    let workspace = session.post("workspaces", new).await["id"].as_str().expect("an id").to_owned();

    let installed = run(&session, &workspace, "apply", "applied").await;
    assert_eq!(installed["plan_summary"]["add"], 1, "{installed}");
    assert_eq!(replicas(&kubeconfig).as_deref(), Some("2"));
    // Helm's own rollback after a failure is no change from elsewhere.
    std::fs::write(work.join("prod.yaml"), "tag: never-ready\n").expect("written");
    commit_and_push(&work).await;
    run(&session, &workspace, "apply", "failed").await;
    std::fs::write(work.join("prod.yaml"), "replicas: 3\n").expect("written");
    commit_and_push(&work).await;
    let changed = run(&session, &workspace, "apply", "applied").await;
    assert_eq!(
        (&changed["plan_summary"]["add"], &changed["plan_summary"]["change"]),
        (&json!(0), &json!(1)),
        "{changed}"
    );
    assert_eq!(replicas(&kubeconfig).as_deref(), Some("3"));
    let undoes = async |run: &Value| {
        session.get(&format!("runs/{}/review", run["id"].as_str().unwrap())).await["undoes"].take()
    };
    assert_eq!([undoes(&installed).await, undoes(&changed).await], [json!([]), json!([])]);
    let mut rollback = Command::new(&helm);
    rollback.env("HOME", scratch.path()).arg("--kubeconfig").arg(&kubeconfig);
    assert!(rollback.args(["-n", "shop", "rollback", "web"]).status().unwrap().success());
    let removed = run(&session, &workspace, "destroy", "applied").await;
    let found = undoes(&removed).await.to_string();
    assert!(found.contains("left Helm revision 4") && found.contains("found Helm revision 5"), "{found}");
    assert_eq!(removed["plan_summary"]["destroy"], 1, "{removed}");
    assert_eq!(replicas(&kubeconfig), None);
}
