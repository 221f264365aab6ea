//! Provokes every action, runs the command that Plumbline prints for it, and sees the cause end.

use plumbline_core::formats::actions::{Action, Subject};
use plumbline_core::platform::db::Query as _;
use std::collections::BTreeSet;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::sync::Mutex;
use std::time::Duration;

use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::git::git;
use plumbline_test_support::polling::poll;
use plumbline_test_support::receiver::Receiver;
use reqwest::Method;
use serde_json::{Value, json};

use super::buckets::{ACCOUNT, Bucket};
use super::{Estate, PLAIN};

const OUTPUT: &str = "output \"cidr\" { value = \"10.1.0.0/16\" }\n";
const NAMED: &str =
    "variable \"size\" {}\nresource \"terraform_data\" \"it\" { input = terraform.workspace }\n";
const KILLED: &str =
    "resource \"terraform_data\" \"it\" {\n  provisioner \"local-exec\" { command = \"kill -9 $PPID\" }\n}\n";
/// As after an apply that had lost its lock.
const QUARANTINE: &str = "
    INSERT INTO quarantined_states (id, business_unit_id, workspace_id, reason, serial, lineage, md5, sha256, size_bytes, key)
    SELECT gen_random_uuid(), business_unit_id, workspace_id, 'lock_lost', 4, lineage, md5, sha256('4'), size_bytes, key || '.4'
    FROM state_versions WHERE lineage = 'network' LIMIT 1";

struct Trial {
    estate: Estate,
    session: Session,
    bucket: Bucket,
    followed: Mutex<BTreeSet<String>>,
}

/// The object with an action of this kind, anywhere in a response.
fn find<'a>(value: &'a Value, kind: &str) -> Option<&'a Value> {
    match value {
        _ if value["action"]["kind"] == kind => Some(value),
        Value::Object(fields) => fields.values().find_map(|field| find(field, kind)),
        Value::Array(items) => items.iter().find_map(|item| find(item, kind)),
        _ => None,
    }
}

fn reader(backend: &str, config: &str) -> String {
    format!(
        "data \"terraform_remote_state\" \"it\" {{\nbackend = \"{backend}\"\nconfig = {{\n{config}\n}}\n}}\n\
         output \"cidr\" {{ value = data.terraform_remote_state.it.outputs.cidr }}\n"
    )
}

impl Trial {
    async fn stack(&self, name: &str, code: &str, options: &str) {
        self.estate.commit(&[(&format!("{name}/main.tf"), code)]);
        self.estate.create(name, options).await;
    }

    /// Starts a run, and returns it as the API does.
    async fn run(&self, arguments: &str) -> Value {
        self.estate.terminal.run(&format!("plumb run {arguments}")).await;
        self.newest("").await
    }

    async fn newest(&self, part: &str) -> Value {
        self.session.get(&format!("runs/{}{part}", self.estate.newest().await["id"].as_str().unwrap())).await
    }

    /// Runs the first command of a printed text, with values for its placeholders. Returns its output.
    async fn follow_text(&self, kind: &str, text: &str, values: &[(&str, &str)]) -> String {
        let command = &text[text.find("plumb ").expect(text)..];
        let command = command.split(['`', '\n']).next().unwrap().to_owned();
        let command = values.iter().fold(command, |command, (name, value)| command.replace(name, value));
        let printed = self.estate.terminal.run(&command).await;
        // 3 is a plan that awaits approval, and 4 an adopted state whose plan has changes.
        assert!(matches!(printed.code, Some(0 | 3 | 4)), "{command}: {printed:?}");
        self.followed.lock().unwrap().insert(kind.to_owned());
        printed.stdout + &printed.stderr
    }

    async fn follow(&self, kind: &str, response: &Value, values: &[(&str, &str)]) -> String {
        let problem = find(response, kind).unwrap_or_else(|| panic!("no {kind} in {response:#}"));
        assert!(!problem["advice"].to_string().contains("plumb "), "{problem}");
        self.follow_text(kind, problem["remedy"].as_str().or(problem["command"].as_str()).unwrap(), values)
            .await
    }

    /// Requires that `observe` has the action, and that it no longer has it after its command.
    async fn resolves(&self, kind: &str, values: &[(&str, &str)], observe: impl AsyncFn() -> Value) -> Value {
        self.follow(kind, &observe().await, values).await;
        let after = observe().await;
        assert_eq!(find(&after, kind), None, "{kind}");
        after
    }

    /// Follows the hint of `workspace show` for the reason with this action.
    async fn follow_health(&self, kind: &str, workspace: &str) -> String {
        let shown = self.estate.plumb(&format!("workspace show {workspace}"), 0).await;
        assert!(
            find(&self.estate.json(&format!("workspace show {workspace}")).await, kind).is_some(),
            "{shown}"
        );
        self.follow_text(kind, shown.split_once("Next: ").expect(&shown).1, &[]).await
    }

    async fn settings_and_variables(&self) {
        self.stack("app", NAMED, "").await;
        let failed = self.run("plan app").await;
        let shown = command_of(&self.estate.json("workspace show app").await, "show_run", "app");
        assert!(self.estate.terminal.run(&shown).await.stdout.contains("size"), "{shown}");
        self.followed.lock().unwrap().insert("show_run".to_owned());
        // The stored remedy follows a rename.
        self.estate.plumb("workspace update app --name web", 0).await;
        let renamed = self.session.get(&format!("runs/{}", failed["id"].as_str().unwrap())).await;
        self.follow("set_variable", &renamed, &[("VALUE", "2")]).await;
        assert_eq!(self.run("apply web").await["status"], "awaiting_approval");

        self.resolves("accept_notice", &[], async || self.newest("/review").await).await;
        self.estate.plumb("lock web --reason incident", 0).await;
        self.resolves("unlock", &[], async || self.newest("/review").await).await;
        let shown = self.estate.json("workspace show web").await;
        let review = command_of(&shown, "review_run", "web") + " --yes";
        self.follow_text("review_run", &review, &[]).await;
        assert_eq!(self.estate.json("workspace show web").await["status"]["code"], "in_sync");
        self.resolves("change_setting", &[("NAME", "prod")], async || self.run("plan web").await).await;

        let unused = self.run("plan web --var sise=3").await;
        assert!(
            self.follow_text("show_variables", &command_of(&unused, "show_variables", "web"), &[])
                .await
                .contains("size")
        );
    }

    async fn states(&self) {
        let state = json!({
            "version": 4, "terraform_version": "1.5.0", "serial": 3, "lineage": "network", "resources": [],
            "outputs": { "cidr": { "value": "10.1.0.0/16", "type": "string" } },
        });
        self.estate.commit(&[("network/terraform.tfstate", &state.to_string())]);
        self.stack("network", OUTPUT, "").await;
        self.resolves("adopt_state", &[], async || self.run("plan network").await).await;

        let conn = self.estate.terminal.emulator.deps.db.conn().await.unwrap();
        conn.execute(QUARANTINE, &[]).await.unwrap();
        drop(conn);
        let list =
            command_of(&self.estate.json("workspace show network").await, "show_quarantine", "network");
        self.follow_text("show_quarantine", &list, &[]).await;
        let id = self.estate.json(list.trim_start_matches("plumb ")).await["items"][0]["id"].take();
        self.estate.plumb(&format!("state quarantine discard {} --yes", id.as_str().unwrap()), 0).await;
        assert_ne!(self.estate.json("workspace show network").await["status"]["code"], "blocked");

        self.stack("reader", &reader("local", "path = \"../network/terraform.tfstate\""), "").await;
        self.estate.plumb("workspace share-state network --with web", 0).await;
        self.resolves("share_state", &[], async || self.run("plan reader").await).await;
        self.estate.expect("workspace share-state network", 0, &["web", "reader"]).await;
    }

    async fn kept_backends(&self) {
        let backend = self.bucket.backend("kept").replace("bucket =", "profile = \"prod\"\nbucket =");
        self.stack("kept", &format!("{backend}{OUTPUT}"), &format!("--keep-backend {ACCOUNT}")).await;
        self.resolves("link_account", &[("ACCOUNT_ID", "123456789012")], async || {
            self.run("plan kept").await
        })
        .await;
        self.resolves("accept_backend", &[], async || self.run("apply kept").await).await;
        self.estate.plumb("approve RUN --yes", 0).await;

        self.stack("downstream", &reader("s3", &self.bucket.settings("kept")), ACCOUNT).await;
        let discover = format!("workspace discover {}", self.estate.repository.url);
        let need = async || {
            let found = self.estate.json(&discover).await;
            let candidates = found["candidates"].as_array().or(found["result"]["candidates"].as_array());
            candidates
                .unwrap_or_else(|| panic!("{found}"))
                .iter()
                .find(|one| one["path"] == "downstream")
                .unwrap()
                .clone()
        };
        self.resolves("set_upstreams", &[], need).await;

        let id = self.estate.json("workspace show kept").await["id"].take();
        let address = format!("address = \"{}/api/v1/state/{}\"", self.session.url, id.as_str().unwrap());
        self.stack("copy", &reader("http", &address), "").await;
        self.estate.plumb("workspace share-state kept --add copy", 0).await;
        self.estate.commit(&[("kept/killed.tf", KILLED)]);
        self.estate.plumb("run apply kept", 3).await;
        self.estate.plumb("approve RUN --yes", 1).await;
        self.bucket.send(Method::DELETE, "kept.tflock", String::new()).await;
        // As after an apply whose state could not be copied.
        let conn = self.estate.terminal.emulator.deps.db.conn().await.unwrap();
        conn.execute("UPDATE state_pins SET confirmed_at = NULL", &[]).await.unwrap();
        drop(conn);
        self.resolves("start_run", &[], async || self.run("plan copy").await).await;
        self.follow_health("unblock", "kept").await;
        assert_eq!(self.estate.json("workspace show kept").await["blocked"], Value::Null);
    }

    async fn drift(&self, file: &Path) {
        let code = format!(
            "terraform {{\nrequired_providers {{\nplumbtest = {{ source = \"plumbline.test/plumbline/plumbtest\" }}\n}}\n}}\n\
             resource \"plumbtest_file\" \"it\" {{\npath = \"{}\"\ncontent = \"declared\"\n}}\n",
            file.display()
        );
        self.stack("files", &code, "").await;
        self.estate.apply("files").await;
        // Every repair is followed by a check, which must end before the next change, or it would report that change.
        let is_repaired = || async {
            let content = std::fs::read_to_string(file).unwrap();
            let newest = self.estate.newest().await;
            let is_checked = newest["command"] == "drift" && !newest["completed_at"].is_null();
            if is_checked && content == "declared" { Ok(()) } else { Err(format!("{content}: {newest}")) }
        };
        let repaired = || poll(Duration::from_secs(120), Duration::from_millis(300), is_repaired);
        let change = async || {
            std::fs::write(file, "by hand").unwrap();
            self.run("drift files").await
        };

        let receiver = Receiver::start().await;
        let set = format!("echo {} | plumb integration set teams --secret webhook_url", receiver.url);
        self.estate.terminal.ok(&set).await;
        change().await;
        assert!(self.follow_health("show_drift", "files").await.contains("plumbtest_file.it"));
        let message = receiver.wait_for(1).await.remove(0).body;
        self.follow_text("repair_drift", &message, &[]).await;
        self.estate.plumb("approve RUN --yes", 0).await;
        repaired().await;

        self.estate
            .plumb("drift rule create all -w files --type plumbtest_file --attribute content", 0)
            .await;
        let mut check = change().await;
        for _ in 0..3 {
            if find(&check, "resume_repair").is_none() {
                repaired().await;
                check = change().await;
            }
        }
        self.follow("resume_repair", &check, &[]).await;
        change().await;
        repaired().await;
    }

    async fn environments_and_instances(&self) {
        self.estate.terminal.commit("guessed", &[("billing/main.tf", PLAIN)]);
        let url = self.estate.url_of("guessed");
        self.estate.plumb(&format!("workspace import {url}"), 0).await;
        self.resolves("confirm_environment", &[("ENVIRONMENT", "prod")], async || {
            self.run("plan billing").await
        })
        .await;

        self.estate.terminal.commit("module", &[("main.tf", PLAIN)]);
        git(&self.estate.repository.root.join("module.git"), &["tag", "v1", "master"]);
        let module = json!({ "repo": self.estate.url_of("module"), "version": "v1" });
        let catalog = json!({ "services": { "thing": { "description": "A thing", "terraform": module, "sizes": { "small": {} } } } });
        std::fs::write(self.estate.terminal.checkout.join("catalog.yaml"), catalog.to_string()).unwrap();
        self.estate.plumb("catalog apply catalog.yaml", 0).await;
        self.estate.plumb("instance order thing --name one --size small --wait", 0).await;
        self.estate.plumb("instance hold one --reason incident", 0).await;
        self.resolves("change_instance", &[], async || self.estate.json("instance status one").await).await;
    }

    async fn policies(&self) {
        let rego = "package terraform\ndeny contains input.tfrun.credentials.ec2";
        std::fs::write(self.estate.terminal.checkout.join("foreign.rego"), rego).unwrap();
        self.estate.plumb("policy save foreign foreign.rego --severity warn", 0).await;
        self.estate.plumb("integration set opa mode=enforce", 0).await;
        self.estate.commit(&[("app/main.tf", "variable \"size\" {}\n")]);
        let printed = self.estate.plumb("run apply web --branch master", 1).await;
        let blocked = self.newest("").await;
        let listed = self.follow_text("show_policy", &command_of(&blocked, "show_policy", "web"), &[]).await;
        assert!(listed.contains("foreign"), "{listed}");

        let first = printed.split_once("do one of the following.").expect(&printed).1;
        assert!(find(&blocked, "allow_destroy").is_some(), "{blocked}");
        self.follow_text("allow_destroy", first, &[]).await;
        let repeated = self.newest("").await;
        assert_eq!(
            (&repeated["status"], &repeated["plan_summary"]["destroy"]),
            (&json!("awaiting_approval"), &json!(1))
        );

        self.estate.plumb(&format!("run cancel {}", repeated["id"].as_str().unwrap()), 0).await;
        let printed = self.estate.plumb("run plan web --branch master --allow-destroy", 0).await;
        let promote = printed.lines().find_map(|line| line.split_once("again: plumb ")).expect(&printed).1;
        self.estate.plumb(promote, 3).await;
    }
}

/// The command of an action for which the response has none.
fn command_of(response: &Value, kind: &str, workspace: &str) -> String {
    let problem = find(response, kind).unwrap_or_else(|| panic!("no {kind} in {response:#}"));
    let subject = Subject {
        run: problem["run_id"].as_str().unwrap_or("RUN").to_owned(),
        ..Subject::workspace(workspace)
    };
    serde_json::from_value::<Action>(problem["action"].clone()).unwrap().command(&subject)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_command_of_every_action_ends_its_cause() {
    let Some(bucket) = Bucket::start().await else { return };
    // Runs may have another user.
    let shared = tempfile::tempdir().unwrap();
    std::fs::set_permissions(shared.path(), std::fs::Permissions::from_mode(0o777)).unwrap();
    let built = plumbline_tests::bin("executor-task").ancestors().nth(2).unwrap().join("provider/mirror");
    let mirror = shared.path().join("mirror");
    assert!(std::process::Command::new("cp").arg("-r").arg(built).arg(&mirror).status().unwrap().success());
    let file = shared.path().join("file");
    std::fs::write(&file, "").unwrap();
    std::fs::set_permissions(&file, std::fs::Permissions::from_mode(0o666)).unwrap();
    let estate =
        bucket.adjusted(&[("README.md", "")], |options| options.provider_mirror = Some(mirror)).await;
    let session = Session::sign_in(&estate.terminal.emulator.facts).await;
    let trial = Trial { estate, session, bucket, followed: Mutex::default() };

    Box::pin(trial.settings_and_variables()).await;
    Box::pin(trial.states()).await;
    Box::pin(trial.kept_backends()).await;
    Box::pin(trial.drift(&file)).await;
    Box::pin(trial.environments_and_instances()).await;
    Box::pin(trial.policies()).await;

    let document = std::fs::read(plumbline_test_sources::root().join("docs/openapi.json")).unwrap();
    let document: Value = serde_json::from_slice(&document).unwrap();
    let kinds = document["components"]["schemas"]["RemedyAction"]["oneOf"].as_array().unwrap().iter();
    let kinds = kinds.map(|variant| variant["properties"]["kind"]["enum"][0].as_str().unwrap().to_owned());
    assert_eq!(trial.followed.into_inner().unwrap(), kinds.collect());
    trial.estate.stop().await;
}
