//! A distinct canary passes through each source of a run's redaction set, and appears in no output.

use std::path::PathBuf;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use plumbline_core::formats::forges::ForgeKind;
use plumbline_test_support::emulator::program::DEADLINE;
use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::executor::helm::world::{one_helm, tool_dirs};
use plumbline_test_support::forges::hosted::{Hosted, TOKEN};
use plumbline_test_support::forges::{ALICE, Host as _, MAIN, NewPull, PLUMBLINE};
use plumbline_test_support::polling::poll;
use plumbline_test_support::receiver::Receiver;
use serde_json::{Value, json};

use super::terminal::Terminal;

macro_rules! fixture {
    ($name:literal) => {
        include_str!(concat!("../../fixtures/cases/secrets/", $name))
    };
}

const POLICY: &str = "package main\nwarn contains sprintf(\"was: %v\", [change.change.before.input]) if {\n  \
                      some change in input.resource_changes\n}\n";
/// Every canary contains this, in some case.
const CANARY: &str = "canary-of";
/// A secret that is set with leading zeros and used as a number.
const PIN: &str = "73914628550";

struct Stage {
    terminal: Terminal,
    session: Session,
    forge: Hosted,
    network: String,
    app: String,
}

impl Stage {
    async fn start(tools: Vec<PathBuf>) -> Self {
        let terminal = Terminal::adjusted(|options| options.tool_dirs = tools).await;
        let forge = Hosted::start(ForgeKind::Github).await;
        let (session, url) = (Session::sign_in(&terminal.emulator.facts).await, forge.url());
        let host = url.split('/').nth(2).unwrap();
        let credential =
            json!({ "name": "forge", "kind": "token", "host": host, "username": PLUMBLINE, "token": TOKEN });
        session.post("git-credentials", credential).await;
        let create = async |name: &str| {
            let new = json!({ "name": name, "environment": "dev", "repo_url": url, "repo_ref": MAIN, "tf_working_dir": name });
            session.post("workspaces", new).await["id"].as_str().unwrap().to_owned()
        };
        let (network, app) = (create("network").await, create("app").await);
        let reader =
            fixture!("reader.tf").replace("ADDRESS", &format!("{}/api/v1/state/{network}", session.url));
        let files = [
            ("network/main.tf", Some(fixture!("network.tf"))),
            ("app/rotated.tf", Some(fixture!("rotated.tf"))),
            ("app/leaks.tf", Some(fixture!("leaks.tf"))),
            ("app/first.tf", Some(fixture!("first.tf"))),
            ("app/first.auto.tfvars", Some("committed = \"canary-of-tfvars\"\n")),
            ("app/reader.tf", Some(reader.as_str())),
        ];
        forge.commit(ALICE, MAIN, &files).await;
        std::fs::write(terminal.checkout.join("was.rego"), POLICY).unwrap();
        for line in [
            "workspace share-state network --with app",
            "variable-set create shared",
            "variable-set attach shared app",
            "policy save was was.rego --severity warn",
            "integration set opa mode=enforce use_bundled=false",
        ] {
            terminal.ok(&format!("plumb {line}")).await;
        }
        Self { terminal, session, forge, network, app }
    }

    async fn set_secret(&self, key: &str, round: u32, scope: &str) {
        let set =
            format!("printf %s {CANARY}-{key}-{round} | plumb var set {key} --secret --value-stdin {scope}");
        self.terminal.ok(&set).await;
    }

    /// Replaces every secret, and applies the shared one.
    async fn rotate(&self, round: u32) {
        self.set_secret("db_password", round, "--workspace network").await;
        self.set_secret("token", round, "--workspace app").await;
        self.set_secret("plain", round, "--variable-set shared").await;
        self.terminal.ok(&format!("plumb var set round {round} --workspace app")).await;
        self.session.apply(&self.network).await;
    }

    /// The comment of a pull request that writes one file, once it shows `expected`.
    async fn comment(&self, path: &str, content: &str, expected: &str) -> String {
        let url = self.forge.url();
        self.session.post("repositories", json!({ "url": url, "forge": "github", "poll_only": true })).await;
        self.terminal.ok(&format!("plumb repo edit {url} --show-diffs true")).await;
        self.terminal.ok("plumb repo sync").await;
        self.forge.commit(ALICE, "more", &[(path, Some(content))]).await;
        let number = self.forge.open(NewPull::of("more")).await;
        self.terminal.ok("plumb repo sync").await;
        poll(DEADLINE, Duration::from_millis(100), || async {
            let comments: String =
                self.forge.comments(number).await.into_iter().map(|one| one.body).collect();
            if comments.contains(expected) { Ok(comments) } else { Err(comments) }
        })
        .await
    }

    /// Everything that the API returns about a run, except for the artifacts that need the permission to read states.
    async fn outputs_of(&self, id: &str) -> Vec<(String, String)> {
        let document: Value = serde_json::from_str(include_str!("../../../docs/openapi.json")).unwrap();
        let routes =
            document["paths"].as_object().unwrap().iter().filter(|(_, route)| route["get"].is_object());
        let below = routes.filter_map(|(path, _)| path.strip_prefix("/api/v1/runs/{id}"));
        let mut paths: Vec<String> = below.filter(|path| !path.contains('{')).map(str::to_owned).collect();
        paths.extend(["plan_json_redacted", "gate_results"].map(|kind| format!("/artifacts/{kind}")));
        let steps = self.session.get(&format!("runs/{id}/steps")).await;
        paths.extend(
            steps["items"]
                .as_array()
                .unwrap()
                .iter()
                .map(|step| format!("/logs?position={}", step["position"])),
        );
        let mut outputs = Vec::new();
        for path in paths {
            let request = self.session.http.get(format!("{}/api/v1/runs/{id}{path}", self.session.url));
            let response =
                request.bearer_auth(&self.session.token).header("X-Business-Unit", "default").send().await;
            outputs.push((path, response.unwrap().text().await.unwrap()));
        }
        outputs
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn no_current_earlier_shared_or_stored_secret_appears_in_any_output() {
    let stage = Box::pin(Stage::start(Vec::new())).await;
    let (session, receiver) = (&stage.session, Receiver::start().await);
    session.put("integrations/notification", json!({ "webhook_url": receiver.url })).await;
    stage.set_secret("deleted", 1, "--workspace app").await;
    stage
        .terminal
        .ok(&format!("printf %s 00{PIN} | plumb var set pin --secret --value-stdin --workspace app"))
        .await;
    stage.rotate(1).await;
    session.apply(&stage.app).await;
    let served = session.get(&format!("workspaces/{}/outputs", stage.app)).await;
    let upstream = served["items"].as_array().unwrap().iter().find(|one| one["name"] == "upstream");
    assert_eq!(upstream.unwrap()["withheld"], "sensitive", "{served}");

    stage.terminal.ok("plumb var delete deleted --workspace app").await;
    stage.rotate(2).await;
    let run = session.post("runs", json!({ "workspace_id": stage.app, "command": "apply" })).await;
    let failed = run["id"].as_str().unwrap();
    let planned = session.run(failed, "awaiting_approval").await;
    session
        .post(&format!("approvals/{failed}/approve"), json!({ "digest": planned["approval_digest"] }))
        .await;
    session.run(failed, "failed").await;

    // The values of the first round are still deployed, and those of the second may be.
    stage.rotate(3).await;
    let more = "resource \"terraform_data\" \"more\" {}\n";
    let comment = stage.comment("app/more.tf", more, "terraform_data.echo").await;
    let mut outputs = vec![("comment".to_owned(), comment)];
    for run in session.get("runs").await["items"].as_array().unwrap() {
        outputs.extend(stage.outputs_of(run["id"].as_str().unwrap()).await);
    }
    for path in ["audit?limit=200", "tasks?limit=200", "workspaces", "drift/summary"] {
        outputs.push((path.to_owned(), session.get(path).await.to_string()));
    }
    // Five runs awaited approval and ended.
    outputs.extend(
        receiver.wait_for(10).await.into_iter().map(|posted| ("notification".to_owned(), posted.body)),
    );
    for (name, text) in &outputs {
        assert!(!text.to_lowercase().contains(CANARY) && !text.contains(PIN), "{name}: {text}");
    }
    for (path, expected) in [
        ("/logs?", "(local-exec): committed: (secret)"),
        ("/logs?", "db://(secret)"),
        ("/progress", "db://(secret)"),
    ] {
        let is_shown = outputs.iter().any(|(name, text)| name.starts_with(path) && text.contains(expected));
        assert!(is_shown, "{path} lacks {expected:?}");
    }

    // The search covered the places where the values would be, and those are still readable.
    let deployed = "(secret) (secret) (secret) (secret) postgres://app:(secret)@db/app port=5432";
    let shown = stage.outputs_of(failed).await;
    for (path, expected) in [
        ("/logs?", format!("deployed: {deployed}")),
        ("/plan/text", deployed.to_owned()),
        ("/plan/changes", deployed.to_owned()),
        ("/plan/changes", "(sensitive value, changed)".to_owned()),
        ("/artifacts/plan_json_redacted", "\"terraform_data.admin\"".to_owned()),
        ("/findings", "was: postgres://app:(secret)@db/app".to_owned()),
        ("/progress", "terraform_data.echo".to_owned()),
        ("", "shared: (secret)".to_owned()),
    ] {
        let mut texts =
            shown.iter().filter(|(name, _)| name == path || path == "/logs?" && name.starts_with(path));
        assert!(texts.any(|(_, text)| text.contains(&expected)), "{path} lacks {expected:?}: {shown:#?}");
    }
    let state = session.get(&format!("state/{}", stage.app)).await.to_string();
    assert!(state.contains("canary-of-deleted-1") && state.contains("CANARY-OF-STATE-1"), "{state}");
    stage.terminal.emulator.stop().await.expect("it stops");
}

const CONFIG_MAP: &str = r#"
{{- if .Values.broken }}{{ fail (print "rejected " .Values.pin) }}{{ end }}
apiVersion: v1
kind: ConfigMap
metadata: {name: web}
data:
  plain: "{{ .Values.pin }} for {{ .Values.host }}"
  encoded: "{{ b64enc .Values.pin }} for {{ .Values.host }}"
"#;

#[tokio::test(flavor = "multi_thread")]
async fn a_secret_helm_value_appears_in_no_comment_and_no_notification() {
    let Some(helm) = one_helm() else { return };
    let tools = Vec::from_iter(std::env::split_paths(&tool_dirs(&helm)));
    let stage = Box::pin(Stage::start(tools)).await;
    let (session, receiver) = (&stage.session, Receiver::start().await);
    session.put("integrations/notification", json!({ "webhook_url": receiver.url })).await;
    stage.terminal.ok("plumb integration set opa mode=off").await;
    let settings = "helm: {release_name: web, namespace: shop, chart: chart, values: [prod.yaml]}\n";
    let files = [
        ("web/plumbline.yaml", Some(settings)),
        ("web/prod.yaml", Some("host: old-host\n")),
        ("web/chart/Chart.yaml", Some("apiVersion: v2\nname: web\nversion: 1.0.0\n")),
        ("web/chart/templates/settings.yaml", Some(CONFIG_MAP)),
    ];
    stage.forge.commit(ALICE, MAIN, &files).await;
    let kubeconfig = std::fs::read_to_string(&stage.terminal.emulator.facts.kubeconfig).unwrap();
    let cluster = session.post("clusters", json!({ "name": "charts", "kubeconfig": kubeconfig })).await;
    let new = json!({ "name": "web", "environment": "dev", "repo_url": stage.forge.url(), "repo_ref": MAIN,
                      "tf_working_dir": "web", "kind": "helm", "cluster_id": cluster["id"] });
    let web = session.post("workspaces", new).await["id"].as_str().unwrap().to_owned();
    stage.set_secret("helm:pin", 1, "--workspace web").await;
    session.apply(&web).await;

    stage.terminal.ok("plumb var set helm:broken yes --workspace web").await;
    let run = session.post("runs", json!({ "workspace_id": web, "command": "apply" })).await;
    session.run(run["id"].as_str().unwrap(), "failed").await;
    // One run awaited approval and was applied, and one failed.
    let notifications: String = receiver.wait_for(3).await.into_iter().map(|posted| posted.body).collect();
    stage.terminal.ok("plumb var delete helm:broken --workspace web").await;
    let comment = stage.comment("web/prod.yaml", "host: new-host\n", "for new-host").await;

    let encoded = STANDARD.encode(format!("{CANARY}-helm:pin-1"));
    for (text, expected) in [(notifications, "rejected (secret)"), (comment, "(secret) for new-host")] {
        assert!(text.contains(expected) && !text.contains(CANARY) && !text.contains(&encoded), "{text}");
    }
    stage.terminal.emulator.stop().await.expect("it stops");
}
