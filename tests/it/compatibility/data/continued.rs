//! The pools, instances, setup files and other objects of a release stay usable.

use std::time::Duration;

use plumbline_core::formats::protocol::VERSION;
use plumbline_core::orchestration::failovers;
use plumbline_emulator::{Options, Wakes};
use plumbline_test_support::cli::server::{Plumb, Ran, ran};
use plumbline_test_support::emulator::program::{programs, scratch};
use plumbline_test_support::executor::helm::world::one_helm;
use plumbline_test_support::polling::{TIMEOUT, poll};
use reqwest::Method;
use serde_json::{Value, json};

use super::{
    Estate, RELEASE_0_4_0, RELEASE_0_5_0, RELEASE_0_6_0, Release, fixture, read_fixture, send, text,
};

#[tokio::test(flavor = "multi_thread")]
async fn an_agent_of_release_0_4_0_gets_a_run_after_its_upgrade_and_its_pool_token_registers_another_agent() {
    Box::pin(continue_pool(RELEASE_0_4_0)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_agent_of_release_0_5_0_gets_a_run_after_its_upgrade_and_its_pool_token_registers_another_agent() {
    Box::pin(continue_pool(RELEASE_0_5_0)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_agent_of_release_0_6_0_gets_a_run_after_its_upgrade_and_its_pool_token_registers_another_agent() {
    Box::pin(continue_pool(RELEASE_0_6_0)).await;
}

async fn continue_pool(release: Release) {
    let directory = scratch();
    let options = Options::scratch(directory.path().join("home"), programs());
    let estate = Estate::open(release, options).await;
    let (plumb, agent) = (sign_in(&estate).await, &estate.expected["agent"]);
    let post = |path: &str, token: &Value, body: &Value| {
        let url = format!("{}/executor/v1/{path}", estate.emulator.url());
        send(estate.http.post(url).bearer_auth(text(token)).json(body))
    };
    let code = directory.path().join("edge");
    std::fs::create_dir(&code).unwrap();
    std::fs::write(code.join("main.tf"), "resource \"terraform_data\" \"edge\" {}\n").unwrap();

    succeeds(&plumb, &["run", "plan", "edge", "--no-wait", "--local-dir", code.to_str().unwrap()]).await;

    let mut sync = json!({ "agent": agent["description"], "executors": [] });
    assert_eq!(post("agents/sync", &agent["secret"], &sync).await["executors"], json!([]));
    sync["agent"]["protocol"] = json!(VERSION);
    poll(TIMEOUT, Duration::from_millis(500), || async {
        let synced = post("agents/sync", &agent["secret"], &sync).await;
        if synced["executors"][0]["ticket"].is_string() { Ok(()) } else { Err(synced.to_string()) }
    })
    .await;
    let second = post("agents", &agent["pool_token"], &sync["agent"]).await;
    assert_eq!(second["pool_id"], agent["pool_id"]);
    assert_ne!(second["agent_id"], agent["agent_id"]);
    estate.emulator.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn an_instance_of_release_0_4_0_stays_protected_and_can_be_changed_and_deleted() {
    Box::pin(continue_instance(RELEASE_0_4_0)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_instance_of_release_0_5_0_stays_protected_and_can_be_changed_and_deleted() {
    Box::pin(continue_instance(RELEASE_0_5_0)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_instance_of_release_0_6_0_stays_protected_and_can_be_changed_and_deleted() {
    Box::pin(continue_instance(RELEASE_0_6_0)).await;
}

async fn continue_instance(release: Release) {
    let directory = scratch();
    let home = directory.path().join("home");
    std::fs::create_dir_all(home.join("kubernetes")).unwrap();
    let journal = fixture(release.version, "kubernetes-journal");
    std::fs::copy(journal, home.join("kubernetes/journal")).unwrap();
    let mut options = Options::scratch(home, programs());
    options.tool_dirs.push(one_helm().expect("`make test` installs Helm").with_file_name(""));
    let estate = Estate::open(release, options).await;
    let plumb = sign_in(&estate).await;
    // The cluster has the released objects, but a new port and certificate.
    let kubeconfig = estate.emulator.facts.kubeconfig.to_str().unwrap();
    succeeds(&plumb, &["cluster", "update", "local", "--kubeconfig", kubeconfig]).await;
    assert_eq!(delivered_secrets(&plumb, kubeconfig).await, "secret/orders-db");
    let delete = ["instance", "delete", "orders-db", "--yes", "--wait"];
    let refused = run(&plumb, &delete).await;
    assert!(refused.code != 0 && refused.stderr.contains("protect"), "{refused:?}");

    let change =
        ["instance", "update", "orders-db", "--unprotect", "--deliver-to", "storefront/db", "--wait"];
    succeeds(&plumb, &change).await;
    assert_eq!(delivered_secrets(&plumb, kubeconfig).await, "secret/db");
    succeeds(&plumb, &delete).await;
    assert_eq!(delivered_secrets(&plumb, kubeconfig).await, "");

    estate.emulator.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn the_setup_file_of_release_0_4_0_matches_its_data_and_reverts_a_change() {
    let directory = scratch();
    let mut options = Options::scratch(directory.path().join("home"), programs());
    options.wakes = Wakes::Never;
    let estate = Estate::open(RELEASE_0_4_0, options).await;
    let plumb = sign_in(&estate).await;
    let file = fixture(RELEASE_0_4_0.version, "setup.yaml");
    let file = file.to_str().unwrap();
    let diff = ["setup", "diff", file, "--prune", "--exit-code"];
    succeeds(&plumb, &diff).await;

    succeeds(&plumb, &["pool", "update", "datacenter", "--allow-forks", "true"]).await;
    assert_eq!(run(&plumb, &diff).await.code, 4);
    succeeds(&plumb, &["setup", "apply", file, "--prune", "--yes"]).await;

    succeeds(&plumb, &diff).await;
    estate.emulator.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn the_setup_record_of_release_0_5_0_detects_an_outside_change_and_a_removed_object() {
    Box::pin(continue_setup_record(RELEASE_0_5_0)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_setup_record_of_release_0_6_0_detects_an_outside_change_and_a_removed_object() {
    Box::pin(continue_setup_record(RELEASE_0_6_0)).await;
}

/// Without the record, the apply would neither notice the outside change nor delete the rule.
async fn continue_setup_record(release: Release) {
    let directory = scratch();
    let mut options = Options::scratch(directory.path().join("home"), programs());
    options.wakes = Wakes::Never;
    let estate = Estate::open(release, options).await;
    let plumb = sign_in(&estate).await;
    let released = read_fixture(release.version, "setup.yaml");
    let path = directory.path().join("setup.yaml");
    let file = path.to_str().unwrap();
    std::fs::write(file, &released).unwrap();
    let secret =
        released.split_whitespace().find(|word| word.starts_with("SETUP_SHARED_API_TOKEN_")).unwrap();
    let mut diff = plumb.command(&["setup", "diff", file, "--json", "--business-unit", "default"]);
    let diff = ran(diff.env(secret, "fake-variable-set-secret").output().await.unwrap()).json();
    assert!(diff["changes"] == json!([]) && diff["is_record_outdated"] == false, "{diff}");

    let (kept, rest) = released.split_once("\ninventory_ignore_rules:\n").unwrap();
    let (_, rest) = rest.split_once("\n\n").unwrap();
    std::fs::write(file, format!("{kept}\n{rest}")).unwrap();
    succeeds(&plumb, &["pool", "update", "datacenter", "--allow-forks", "true"]).await;
    let refused = run(&plumb, &["setup", "apply", file, "--yes", "--json"]).await;
    let conflicts = &refused.json()["conflicts"];
    assert!(refused.code == 1 && conflicts.as_array().unwrap().len() == 1, "{refused:?}");
    assert!(text(&conflicts[0]).contains("allow_forks"), "{conflicts}");
    succeeds(&plumb, &["setup", "apply", file, "--yes", "--overwrite"]).await;

    succeeds(&plumb, &["setup", "diff", file, "--exit-code"]).await;
    let rules = send(estate.as_admin(Method::GET, "inventory/ignore-rules")).await;
    assert_eq!(rules["items"], json!([]));
    estate.emulator.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_plan_reads_the_stored_file_of_release_0_6_0_and_its_rejected_apply_needs_a_new_approval() {
    let directory = scratch();
    let estate =
        Estate::open(RELEASE_0_6_0, Options::scratch(directory.path().join("home"), programs())).await;
    let (plumb, admin) = (sign_in(&estate).await, estate.sign_in("admin@localhost").await);
    let code = directory.path().join("reports");
    std::fs::create_dir(&code).unwrap();
    std::fs::write(code.join("main.tf"), text(&estate.expected["stored_file_code"])).unwrap();

    // The state has both values of the file.
    let plan =
        run(&plumb, &["run", "plan", "reports", "--json", "--local-dir", code.to_str().unwrap()]).await;
    assert!(plan.code == 0 && plan.json()["has_changes"] == false, "{plan:?}");

    let rejected = text(&estate.expected["rejected_run_id"]);
    assert_eq!(estate.recorded(&format!("runs/{rejected}"))["status_reason"], "rejected");
    let repeated = run(&plumb, &["run", "repeat", rejected, "--no-wait", "--json"]).await;
    admin.run(text(&repeated.json()["id"]), "awaiting_approval").await;
    estate.emulator.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn the_halted_rollout_of_release_0_6_0_resumes_and_its_prices_are_kept() {
    let directory = scratch();
    let mut options = Options::scratch(directory.path().join("home"), programs());
    options.wakes = Wakes::Never;
    let estate = Estate::open(RELEASE_0_6_0, options).await;
    let rollout = async || {
        let fleet = send(estate.as_admin(Method::GET, "fleet")).await;
        let site =
            fleet["services"].as_array().unwrap().iter().find(|service| service["service_type"] == "site");
        site.unwrap()["rollout"]["state"].clone()
    };

    assert_eq!(rollout().await, "halted");
    succeeds(&sign_in(&estate).await, &["fleet", "resume", "site"]).await;
    assert_eq!(rollout().await, "rolling");

    let checks = send(estate.as_admin(Method::GET, "admin/checks")).await.to_string();
    assert!(checks.contains("eu-west-1: prices of 2026-06-01"), "{checks}");
    estate.emulator.stop().await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn a_failover_marker_of_release_0_6_0_reveals_an_apply_that_the_database_has_lost() {
    let directory = scratch();
    let mut options = Options::scratch(directory.path().join("home"), programs());
    options.wakes = Wakes::Never;
    let dump = read_fixture(RELEASE_0_6_0.version, "database.sql")
        + "RESET search_path; UPDATE workspaces SET applies_begun = 0 WHERE name = 'reports';";
    let estate = Estate::open_at(RELEASE_0_6_0, options, &dump, "saved_at").await;

    Box::pin(failovers::sweep(&estate.emulator.deps)).await.unwrap();

    let blocked = send(estate.as_admin(Method::GET, "workspaces?blocked=true")).await;
    let [workspace] = &blocked["items"].as_array().unwrap()[..] else { panic!("{blocked}") };
    assert_eq!(workspace["name"], "reports");
    assert!(text(&workspace["blocked"]["reason"]).contains("already began to apply"), "{workspace}");
    estate.emulator.stop().await.unwrap();
}

async fn sign_in(estate: &Estate) -> Plumb {
    let plumb = Plumb::new(estate.emulator.url());
    let login = ["login", "--email", "admin@localhost", "--password-stdin"];
    let ran = plumb.run_with(&login, text(&estate.expected["passwords"]["admin@localhost"])).await;
    assert_eq!(ran.code, 0, "{ran:?}");
    plumb
}

async fn succeeds(plumb: &Plumb, arguments: &[&str]) {
    let ran = run(plumb, arguments).await;
    assert_eq!(ran.code, 0, "{arguments:?}: {ran:?}");
}

async fn run(plumb: &Plumb, arguments: &[&str]) -> Ran {
    let mut arguments = arguments.to_vec();
    arguments.extend(["--business-unit", "default"]);
    let ran = tokio::time::timeout(TIMEOUT, plumb.run(&arguments)).await;
    ran.unwrap_or_else(|error| panic!("{arguments:?}: {error}"))
}

async fn delivered_secrets(plumb: &Plumb, kubeconfig: &str) -> String {
    let kubectl = std::env::var("PLUMBLINE_TEST_KUBECTL").unwrap_or_else(|_| "kubectl".into());
    let mut command = tokio::process::Command::new(kubectl);
    command.args(["--kubeconfig", kubeconfig, "--cache-dir"]).arg(plumb.config().join("kube"));
    let output = command.args(["get", "secrets", "-n", "storefront", "-o", "name"]).output().await.unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8_lossy(&output.stdout).trim().to_owned()
}
