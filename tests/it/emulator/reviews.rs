//! What a reviewer sees of a run through `plumb`: no secret, every deletion, and the findings of planned code only.

use std::path::{Path, PathBuf};

use plumbline_test_support::cli::server::{Plumb, ran};
use plumbline_test_support::emulator::program::{Up, command, scratch};
use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::executor::helm::world::{one_helm, tool_dirs};
use plumbline_test_support::git::{Repository, commit_and_push, init_with_work_tree, serve};
use serde_json::json;

/// An emulator, a served repository, and `plumb` signed in as the admin.
struct Review {
    session: Session,
    plumb: Plumb,
    repository: Repository,
    work: PathBuf,
    up: Up,
    _scratch: tempfile::TempDir,
}

impl Review {
    async fn start(tool_dirs: &str) -> Self {
        let scratch = scratch();
        let (home, root) = (scratch.path().join("home"), scratch.path().join("git"));
        let line = "up --fsync off --port 0 --store-port 0 --pg-port 0 --scan off";
        let mut up = command(&line.split(' ').collect::<Vec<_>>());
        up.arg("--dir").arg(&home).arg("--cache").arg(scratch.path().join("cache"));
        up.env("PLUMBLINE_TOOL_DIRS", tool_dirs);
        let up = Up::spawn(up, &home).await;
        std::fs::create_dir(&root).expect("created");
        let (repository, work) = (serve(&root, None).await, root.join("work"));
        init_with_work_tree(&root, &repository.url);
        let facts = up.facts();
        let plumb = Plumb::new(&facts.url);
        let password = std::fs::read_to_string(&facts.password_file).expect("a password");
        let login = ["login", "--email", &facts.admin_email, "--password-stdin"];
        assert_eq!(plumb.run_with(&login, &password).await.code, 0);
        Self { session: Session::sign_in(&facts).await, plumb, repository, work, up, _scratch: scratch }
    }

    async fn commit(&self, files: &[(&str, &str)]) {
        for (name, text) in files {
            let path = self.work.join(name);
            std::fs::create_dir_all(path.parent().expect("below the work tree")).expect("created");
            std::fs::write(path, text).expect("written");
        }
        commit_and_push(&self.work).await;
    }

    /// Runs a command line in which `RUN` stands for the newest run, requires its exit code, and returns all output.
    async fn plumb(&self, line: &str, code: i32) -> String {
        let runs = self.session.get("runs").await;
        let line = line.replace("RUN", runs["items"][0]["id"].as_str().unwrap_or_default());
        let mut command = self.plumb.command(&line.split(' ').collect::<Vec<_>>());
        let done = ran(command.env("PLUMB_BUSINESS_UNIT", "default").output().await.expect("plumb runs"));
        assert_eq!(done.code, code, "{line}: {done:?}");
        format!("{}{}", done.stdout, done.stderr)
    }
}

const OUTPUTS: &str = r#"
output "before" { value = "old" }
output "after" {
  value     = upper("keep-me-hidden")
  sensitive = true
}
"#;
const TOPIC: &str = r#"
variable "key" { type = string }
resource "aws_sns_topic" "it" {
  kms_master_key_id = var.key
}
"#;
const OPEN_TOPIC: &str = "resource \"aws_sns_topic\" \"it\" {}\n";

#[tokio::test(flavor = "multi_thread")]
async fn outputs_called_before_and_after_are_planned_and_a_sensitive_one_is_hidden() {
    let review = Review::start("").await;
    review.commit(&[("main.tf", OUTPUTS)]).await;
    let workspace = review.session.import(&review.repository.url).await.remove(0);

    let mut shown = review.plumb(&format!("run plan {workspace}"), 0).await;
    shown += &review.plumb("run changes RUN", 0).await;
    assert!(shown.contains("2 outputs to change") && shown.contains("output.after"), "{shown}");
    assert!(!shown.contains("KEEP-ME-HIDDEN"), "{shown}");

    review.commit(&[("main.tf", "output \"after\" { value = 1 }\n")]).await;
    let planned = review.plumb(&format!("run plan {workspace}"), 0).await;
    assert!(planned.contains("1 outputs to change"), "{planned}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_scan_covers_called_modules_only_names_next_steps_and_lets_a_destroy_pass() {
    let Ok(checkov) = std::env::var("PLUMBLINE_TEST_CHECKOV") else {
        eprintln!("SKIP: PLUMBLINE_TEST_CHECKOV does not name a checkov");
        return;
    };
    let review = Review::start(&Path::new(&checkov).parent().expect("a directory").to_string_lossy()).await;
    let url = &review.repository.url;
    // A source without a commit hash is a finding.
    let main = format!("module \"data\" {{ source = \"git::{url}//data\" }}\n");
    review
        .commit(&[("stack/main.tf", &main), ("data/main.tf", "resource \"terraform_data\" \"it\" {}\n")])
        .await;
    let new = json!({ "name": "stack", "environment": "dev", "repo_url": url, "tf_working_dir": "stack" });
    review.session.post("workspaces", new).await;
    review.plumb("run apply stack", 3).await;
    review.plumb("approve RUN --yes", 0).await;
    review.plumb("integration set checkov mode=enforce", 0).await;

    review.plumb("run destroy stack", 3).await;
    let destroyed = review.plumb("approve RUN --yes", 0).await;
    assert!(destroyed.contains("Applied.") && destroyed.contains("1 to destroy"), "{destroyed}");

    let more = format!(
        "module \"open\" {{ source = \"git::{url}//open\" }}\n\
         module \"local\" {{ source = \"../open\" }}\n\
         module \"encrypted\" {{\n  source = \"git::{url}//topic\"\n  key = \"alias/a\"\n}}\n"
    );
    let from_json = json!({ "module": { "json": { "source": "./.hidden" } } }).to_string();
    let files = [
        ("stack/more.tf", more.as_str()),
        ("stack/calls.tf.json", &from_json),
        ("stack/.hidden/main.tf", &OPEN_TOPIC.replace("\"it\"", "\"hidden\"")),
        ("stack/examples/main.tf", &OPEN_TOPIC.replace("\"it\"", "\"unused\"")),
        ("open/main.tf", OPEN_TOPIC),
        ("topic/main.tf", TOPIC),
    ];
    review.commit(&files).await;
    let failed = review.plumb("run plan stack", 1).await;
    for words in ["the scan gate failed", "plumb exception waive scan", "plumb gate set scan warn"] {
        assert!(failed.contains(words), "{words}: {failed}");
    }
    let found: serde_json::Value =
        serde_json::from_str(&review.plumb("run findings RUN --json", 0).await).expect("JSON");
    let findings = found["items"][0]["findings"].as_array().expect("findings");
    let of = |rule: &str| {
        let findings = findings.iter().filter(|finding| finding["rule"] == rule);
        findings.map(|finding| json!([finding["resource"], finding["place"]])).collect::<Vec<_>>()
    };
    assert_eq!(
        json!(of("CKV_AWS_26")),
        json!([
            ["aws_sns_topic.hidden", "stack/.hidden/main.tf:1"],
            ["module.local.aws_sns_topic.it", "open/main.tf:1"],
            ["module.open.aws_sns_topic.it", "stack/.terraform/modules/open/open/main.tf:1"],
        ])
    );
    assert!(
        of("CKV_TF_1").contains(&json!(["data", "stack/main.tf:1"])),
        "the destroy had this finding: {found}"
    );
}

const CHART: [(&str, &str); 6] = [
    ("plumbline.yaml", "helm: {release_name: app, namespace: shop, chart: chart, values: [values.yaml]}\n"),
    ("values.yaml", "{short: ldg, pin: Zq7pinW3xy, extra: YQ==}"),
    ("chart/Chart.yaml", "apiVersion: v2\nname: app\nversion: 1.0.0\n"),
    ("chart/templates/NOTES.txt", "Sign in with made-{{ randAlphaNum 24 }} and {{ .Values.pin }}\n"),
    (
        "chart/templates/login.yaml",
        "apiVersion: v1\nkind: Secret\nmetadata: {name: login}\n\
         stringData:\n  pin: {{ .Values.pin }}\ndata:\n  extra: {{ .Values.extra }}\n",
    ),
    (
        "chart/templates/crds/ledger.yaml",
        "{{- if .Values.short }}
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: ledgers.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Ledger, plural: ledgers, shortNames: [{{ .Values.short }}]}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
{{- end }}
",
    ),
];

#[tokio::test(flavor = "multi_thread")]
async fn a_definition_below_templates_is_planned_and_no_secret_value_of_a_chart_is_shown() {
    let Some(helm) = one_helm() else { return };
    let review = Review::start(&tool_dirs(&helm)).await;
    review.commit(&CHART).await;
    let kubeconfig = std::fs::read_to_string(review.up.facts().kubeconfig).expect("a kubeconfig");
    let cluster = review.session.post("clusters", json!({ "name": "local", "kubeconfig": kubeconfig })).await;
    let new = json!({ "name": "app", "environment": "dev", "repo_url": review.repository.url, "kind": "helm",
                      "cluster_id": cluster["id"] });
    review.session.post("workspaces", new).await;
    review.plumb("run apply app", 3).await;
    review.plumb("approve RUN --yes", 0).await;
    let log = review.plumb("run logs RUN", 0).await;
    assert_eq!(log.matches("notes are omitted").count(), 2, "{log}");
    assert!(!log.contains("made-") && !log.contains("Zq7pin"), "{log}");

    review.commit(&[("values.yaml", "{short: led, pin: Zq7pinW3xy, extra: YQ==}")]).await;
    let changed = review.plumb("run plan app", 0).await;
    assert!(changed.contains("0 to create, 1 to change, 0 to delete"), "{changed}");
    let shown = review.plumb("run show RUN", 0).await;
    assert!(shown.contains("will be upgraded\n  chart: ") && !shown.contains("will be changed"), "{shown}");

    review.commit(&[("values.yaml", "{short: ldg, pin: Zq7pinW3xy, extra: forgot-to-encode!}")]).await;
    let failed = review.plumb("run plan app", 1).await + &review.plumb("run logs RUN", 0).await;
    assert!(failed.contains("data.extra is not valid base64"), "{failed}");
    assert!(["forgot-to", "Zq7pin", "WnE3cGlu"].iter().all(|value| !failed.contains(value)), "{failed}");

    review.commit(&[("values.yaml", "{pin: Zq7pinW3xy, extra: YQ==}")]).await;
    let deletion = "- CustomResourceDefinition ledgers.example.com  (stateful destroy)";
    let waiting = review.plumb("run apply app --auto-approve-if-no-changes", 3).await;
    assert!(waiting.contains("1 to delete") && waiting.contains(deletion), "{waiting}");
    review.plumb("reject RUN", 0).await;
    let destroy = review.plumb("run destroy app", 3).await;
    assert!(destroy.contains("2 to delete") && destroy.contains(deletion), "{destroy}");
}
