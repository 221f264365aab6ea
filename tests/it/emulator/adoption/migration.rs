//! `plumb migrate hcp` from a fake organization, with real plans.

mod settings;

use plumbline_test_support::cli::server::Ran;
use plumbline_test_support::git::git;
use serde_json::{Value, json};

use super::cloud::organization::{FakeOrganization, resource};
use super::stage::{AdoptionFixture, assert_says, item};
use super::{APP, APPLY};

const NAMES: [&str; 4] = ["app", "cli", "laptop", "network"];
const PASSWORD: &str = "hunter2-hunter2";

struct Scene {
    stage: AdoptionFixture,
    hcp: FakeOrganization,
    tfstate: Value,
}

fn variable(key: &str, category: &str, value: Option<&str>) -> Value {
    let attributes =
        json!({ "key": key, "category": category, "value": value, "sensitive": value.is_none() });
    resource("vars", &format!("var-{key}"), &attributes)
}

fn app_variables(size: &str) -> Value {
    json!([
        variable("note", "terraform", Some("theirs")),
        variable("size", "terraform", Some(size)),
        variable("password", "terraform", None),
        variable("TFC_AWS_PROVIDER_AUTH", "env", Some("true")),
    ])
}

impl Scene {
    /// `app` and `network` have a repository, `cli` has uploaded code, and `laptop` runs locally and has no state yet.
    /// A plan has no changes only with the variable set's value of `v`.
    async fn start() -> Self {
        let stage = AdoptionFixture::start().await;
        stage.ok("integration set checkov mode=off").await;
        stage.write("app/main.tf", &format!("{APP}variable \"password\" {{ sensitive = true }}\n"));
        stage.write("network/main.tf", APP);
        stage.push().await;
        git(&stage.repository.root.join("demo.git"), &["tag", "v1.0.0", "main"]);
        git(&stage.work, &["archive", "--format=tar.gz", "-o", "../code.tar.gz", "HEAD:network"]);
        let tfstate =
            stage.terraform("network", &["init", &format!("{APPLY} -var=v=two"), "state pull"]).await;
        let hcp = FakeOrganization::start(&stage.outside).await;
        let scene = Self { stage, hcp, tfstate: serde_json::from_str(&tfstate).unwrap() };
        scene.fill();
        scene
    }

    fn fill(&self) {
        let (hcp, url) = (&self.hcp, &self.stage.repository.url);
        let vcs = json!({ "repository-http-url": url, "branch": "main" });
        let app = json!({ "vcs-repo": vcs, "working-directory": "app", "auto-apply": true, "tag-names": ["env:dev"] });
        hcp.add_workspace("app", app);
        hcp.add_workspace("cli", json!({ "description": "Run from a terminal" }));
        hcp.add_workspace("laptop", json!({ "execution-mode": "local" }));
        hcp.add_workspace("network", json!({ "vcs-repo": vcs, "working-directory": "/network/" }));
        for name in ["app", "cli", "network"] {
            self.set_state(name, 7);
        }
        let mut trigger = resource("run-triggers", "rt-1", &json!({}));
        trigger["relationships"] =
            json!({ "sourceable": { "data": { "id": "ws-network", "type": "workspaces" } } });
        let set = resource("varsets", "varset-1", &json!({ "name": "shared", "global": true }));
        let module = json!({
            "name": "network", "provider": "null", "registry-name": "private",
            "vcs-repo": { "repository-http-url": url, "source-directory": "network" },
            "version-statuses": [{ "version": "1.0.0", "status": "ok" }, { "version": "0.9.0", "status": "ok" }],
        });
        let documents = [
            ("workspaces/ws-app/vars", app_variables("small")),
            ("workspaces/ws-app/run-triggers", json!([trigger])),
            ("workspaces/ws-network/relationships/remote-state-consumers", json!([{ "id": "ws-app" }])),
            (
                "organizations/acme/projects",
                json!([resource("projects", "prj-1", &json!({ "name": "Shop" }))]),
            ),
            ("organizations/acme/teams", json!([resource("teams", "team-1", &json!({ "name": "owners" }))])),
            ("organizations/acme/varsets", json!([set])),
            ("varsets/varset-1/relationships/vars", json!([variable("v", "terraform", Some("two"))])),
            ("organizations/acme/registry-modules", json!([resource("registry-modules", "mod-1", &module)])),
        ];
        let code = std::fs::read(self.stage.repository.root.join("code.tar.gz")).unwrap();
        let mut data = hcp.data();
        data.documents.extend(documents.map(|(path, document)| (path.to_owned(), document)));
        data.downloads.insert("runs/run-cli/configuration-version/download".into(), code);
    }

    fn set_state(&self, name: &str, serial: u32) {
        let mut tfstate = self.tfstate.clone();
        tfstate["lineage"] = json!(format!("of-{name}"));
        tfstate["serial"] = json!(serial);
        self.hcp.set_state(name, &tfstate);
    }

    async fn migrate(&self, options: &str) -> Ran {
        let ran = self.stage.plumb(&format!("migrate hcp acme --host {} {options}", self.hcp.host)).await;
        assert!(!ran.stdout.contains(PASSWORD) && !ran.stderr.contains(PASSWORD), "{ran:?}");
        ran
    }

    /// Kills the command while it waits for the response to this request.
    async fn kill_at(&self, path: &str, options: &str) {
        let held = self.hcp.hold(path);
        tokio::select! {
            ran = Box::pin(self.migrate(options)) => panic!("it ended without requesting {path}: {ran:?}"),
            signal = held => signal.unwrap(),
        }
    }

    async fn json(&self, line: &str) -> Value {
        self.stage.ok(&format!("{line} --json")).await.json()
    }

    /// For each workspace: whether it is locked in HCP Terraform, and in Plumbline.
    async fn locks(&self) -> Vec<(bool, bool)> {
        let mut locks = Vec::new();
        for name in NAMES {
            let here = !self.json(&format!("workspace show {name}")).await["locked"].is_null();
            let there =
                self.hcp.data().workspace(&format!("ws-{name}")).unwrap()["attributes"]["locked"] == true;
            locks.push((there, here));
        }
        locks
    }
}

fn each(ran: &Ran, field: &str) -> [Value; 4] {
    NAMES.map(|name| item(ran, name)[field].clone())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_killed_migration_completes_when_repeated_and_keeps_later_edits() {
    let scene = Box::pin(Scene::start()).await;
    Box::pin(a_dry_run_and_bad_input_change_nothing(&scene)).await;
    Box::pin(a_killed_copy_completes_and_a_second_run_changes_nothing(&scene)).await;
    Box::pin(a_failed_cutover_gives_the_source_back(&scene)).await;
    Box::pin(a_selected_cutover_leaves_the_others_and_reports_deletions(&scene)).await;
    Box::pin(a_killed_cutover_completes_with_the_latest_state(&scene)).await;
    Box::pin(a_workspace_without_a_state_is_cut_over_only_if_its_plan_succeeds(&scene)).await;
    assert_eq!(scene.hcp.data().violations, Vec::<String>::new());
    scene.stage.emulator.stop().await.unwrap();
}

async fn a_dry_run_and_bad_input_change_nothing(scene: &Scene) {
    let (file, before) = (scene.stage.outside.join("secrets.json"), scene.json("workspace list").await);

    let dry = scene.migrate("--dry-run --cutover --json").await;

    assert_eq!(dry.code, 1, "{dry:?}");
    let mut secrets = dry.json()["missing_secrets"].take();
    assert_eq!(secrets, json!({ "workspaces": { "app": { "terraform": { "password": null } } } }));
    assert_eq!(item(&dry, "network")["copied"], json!(["the workspace", "the state, serial 7"]));
    secrets["workspaces"]["app"]["terraform"]["password"] = json!(PASSWORD);
    std::fs::write(&file, secrets.to_string().replace("password", "pasword")).unwrap();
    assert_says(
        &scene.migrate("--secrets secrets.json").await,
        2,
        &["app.terraform.pasword is not a sensitive"],
    );
    assert_says(&scene.migrate("--cutover --only absent").await, 2, &["no such workspace"]);
    assert_says(&scene.migrate("--rewrite absent").await, 2, &["no such directory"]);
    let other = scene.stage.plumb(&format!("migrate hcp other --host {}", scene.hcp.host)).await;
    assert_says(&other, 1, &["Check the organization's name"]);
    assert_eq!(scene.json("workspace list").await, before);
    std::fs::write(&file, secrets.to_string()).unwrap();
}

async fn a_killed_copy_completes_and_a_second_run_changes_nothing(scene: &Scene) {
    scene.kill_at("workspaces/ws-cli/current-state-version", "--secrets secrets.json").await;
    assert_eq!((scene.stage.versions("app").await.len(), scene.stage.versions("cli").await.len()), (1, 0));

    let resumed = scene.migrate("--json").await;

    assert_eq!(resumed.code, 0, "{resumed:?}");
    assert_eq!(each(&resumed, "status"), ["no_changes", "no_changes", "not_planned", "no_changes"]);
    assert_eq!(scene.locks().await, [(false, true); 4]);
    let app = scene.json("workspace show app").await;
    assert_eq!([&app["environment"], &app["tags"]["project"]], ["dev", "Shop"]);
    assert_eq!(scene.json("workspace show laptop").await["execution_mode"], "local");
    let network_id = item(&resumed, "network")["workspace_id"].take();
    assert_eq!(scene.json("workspace git app").await["depends_on"], json!([network_id]));
    assert_eq!(scene.json("workspace share-state network").await["items"][0]["name"], "app");

    let runs = scene.json("run list").await["items"].as_array().unwrap().len();
    let again = scene.migrate("--no-color").await;
    let listed =
        ["Not copied: auto-apply", "TFC_AWS_PROVIDER_AUTH", "(owners)", "usable tag: 0.9.0", "4 waiting"];
    assert_says(&again, 0, &listed);
    assert!(!again.stdout.contains("Copied:") && !again.stdout.contains("Kept:"), "{again:?}");
    assert_eq!(scene.json("run list").await["items"].as_array().unwrap().len(), runs);
    assert_eq!(scene.stage.versions("app").await.len(), 1);
    assert_eq!(scene.hcp.data().writes, Vec::<String>::new());
}

/// Every workspace has another reason not to be cut over.
async fn a_failed_cutover_gives_the_source_back(scene: &Scene) {
    let saved = scene.hcp.data().documents.clone();
    scene.set_state("network", 6);
    {
        let mut data = scene.hcp.data();
        let added = variable("token", "terraform", None);
        data.documents.get_mut("workspaces/ws-app/vars").unwrap().as_array_mut().unwrap().push(added);
        data.documents.remove("workspaces/ws-cli/current-state-version");
        data.workspace("ws-cli").unwrap()["attributes"]["resource-count"] = json!(2);
        data.workspace("ws-laptop").unwrap()["attributes"]["locked"] = json!(true);
    }

    let ran = scene.migrate("--cutover").await;

    let reasons =
        ["token is sensitive", "cannot read the state", "has locked it", "serial 7 was adopted before"];
    assert_says(&ran, 1, &reasons);
    assert_eq!(scene.locks().await, [(false, true), (false, true), (true, true), (false, true)]);
    scene.hcp.data().documents = saved;
    scene.set_state("network", 7);
}

async fn a_selected_cutover_leaves_the_others_and_reports_deletions(scene: &Scene) {
    let sets = {
        let mut data = scene.hcp.data();
        data.documents.get_mut("workspaces/ws-app/vars").unwrap().as_array_mut().unwrap().remove(1);
        data.documents.insert("organizations/acme/varsets".into(), json!([])).unwrap()
    };
    let dry = scene.migrate("--dry-run --no-color").await;
    assert_says(
        &dry,
        1,
        &["size no longer applies", "the removal of the attachment of the variable set shared"],
    );
    scene.hcp.data().documents.insert("organizations/acme/varsets".into(), sets);
    scene.hcp.data().documents.insert("workspaces/ws-app/vars".into(), app_variables("small"));

    let split = scene.migrate("--dry-run --cutover --only network --secrets secrets.json").await;
    assert!(split.stdout.contains("not cut over (app)") && split.stderr.contains("Delete it"), "{split:?}");

    let ran = scene.migrate("--cutover --only laptop").await;

    assert!(!ran.stdout.contains("outdated outputs"), "{ran:?}");
    assert_says(&ran, 0, &["1 cut over, 3 waiting", "not verified: laptop"]);
    assert_eq!(scene.locks().await, [(false, true), (false, true), (true, false), (false, true)]);
}

async fn a_killed_cutover_completes_with_the_latest_state(scene: &Scene) {
    scene.stage.ok("var set note mine --workspace app").await;
    scene.hcp.data().documents.insert("workspaces/ws-app/vars".into(), app_variables("large"));
    scene.set_state("network", 8);
    let block = |host: &str, organization: &str| {
        format!(
            "terraform {{\n  cloud {{\n    hostname = \"{host}\"\n    organization = \"{organization}\"\n    \
             workspaces {{ name = \"cli\" }}\n  }}\n}}\n"
        )
    };
    scene.stage.write("cli/cloud.tf", &block(&scene.hcp.host, "acme"));
    scene.stage.write("foreign/cloud.tf", &block(&scene.hcp.host, "other"));
    scene.kill_at("workspaces/ws-cli/actions/lock", "--cutover").await;
    assert_eq!(scene.locks().await, [(true, true), (true, true), (true, false), (false, true)]);

    let ran = scene.migrate("--cutover --rewrite ../git/work --json").await;

    assert_eq!(ran.code, 0, "{ran:?}");
    assert_eq!(each(&ran, "stage"), ["cut_over"; 4]);
    assert_eq!(scene.locks().await, [(true, false); 4]);
    assert_eq!(item(&ran, "network")["effect"], "updated");
    assert_eq!(item(&ran, "app")["kept"], json!(["the edit of the variable note"]));
    let variables = scene.json("var effective app").await["items"].take();
    let value = |key: &str| {
        variables.as_array().unwrap().iter().find(|it| it["key"] == key).unwrap()["value"].clone()
    };
    assert_eq!([value("note"), value("size")], ["mine", "large"]);
    assert_eq!(scene.json("workspace git app").await["webhook_enabled"], true);
    assert_eq!(ran.json()["rewritten"], json!(["cli/cloud.tf"]));
    let host = scene.stage.session.url.split('/').nth(2).unwrap();
    assert_eq!(
        std::fs::read_to_string(scene.stage.work.join("cli/cloud.tf")).unwrap(),
        block(host, "default")
    );

    let writes = scene.hcp.data().writes.len();
    let again = scene.migrate("--cutover --json").await;
    assert_eq!((again.code, scene.hcp.data().writes.len()), (0, writes), "{again:?}");
    assert_eq!(each(&again, "run_id"), [const { Value::Null }; 4]);
}

async fn a_workspace_without_a_state_is_cut_over_only_if_its_plan_succeeds(scene: &Scene) {
    scene.stage.write("fresh/main.tf", &format!("{APP}variable \"needed\" {{}}\n"));
    scene.stage.push().await;
    let vcs = json!({ "repository-http-url": scene.stage.repository.url, "branch": "main" });
    scene.hcp.add_workspace("fresh", json!({ "vcs-repo": vcs, "working-directory": "fresh" }));

    let failed = scene.migrate("--cutover --no-color").await;

    assert_says(&failed, 1, &["starts with an empty state, but the plan failed", "4 cut over, 1 waiting"]);
    scene.stage.ok("var set needed yes --workspace fresh").await;
    let planned = scene.migrate("--cutover --no-color").await;
    assert_says(&planned, 4, &["starts with an empty state, but the plan has changes", "5 cut over"]);
}
