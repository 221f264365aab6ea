//! Stacks that plain Terraform has deployed, and the steps of "Moving from Atlantis".

use plumbline_test_support::forges::gitea::Gitea;
use plumbline_test_support::forges::{ALICE, Host as _, MAIN};
use serde_json::{Value, json};

use super::backends::Backends;
use super::{Estate, Mode};
use crate::emulator::gitea::busy_day::{Day, resource, setup};
use crate::emulator::terminal::Terminal;

/// A workspace's name, and its directory.
pub(super) type Stack = (&'static str, &'static str);

const IMPORTED: [Stack; 6] = [
    ("api-prod", "api"),
    ("api-qa", "api"),
    ("cache", "prod/cache"),
    ("dns", "prod/dns"),
    ("legacy", "prod/legacy"),
    ("vault", "prod/vault"),
];
pub(super) const PROJECTS: &str =
    "version: 3\nautodiscover:\n  mode: enabled\nprojects:\n- name: dns\n  dir: prod/dns\n";
const API_VARIABLES: &str =
    "variable \"allowed_cidr\" {\n  default = \"0.0.0.0/0\"\n}\nvariable \"size\" {}\n";

pub(super) async fn start(gitea: &Gitea, mode: Mode) -> (Terminal, Estate<'_>) {
    let (terminal, repository) = setup::sign_in(gitea).await;
    let version = terminal.ok(&format!("{} && terraform version -json", exports())).await.stdout;
    let version: Value = serde_json::from_str(&version).unwrap();
    let estate = Estate {
        day: Day::new(repository, &terminal),
        backends: Backends::start().await,
        mode,
        tool_version: version["terraform_version"].as_str().unwrap().to_owned(),
    };
    commit_code(&estate).await;
    terraform(&terminal, &estate, &IMPORTED, "apply -auto-approve").await;
    migrate(&terminal, &estate).await;
    setup::add_users(&terminal, &estate.day, "admin").await;
    let statuses = Vec::from_iter(mode.statuses().iter().map(|name| format!("plumbline/default/{name}")));
    let protection =
        json!({ "required_approvals": 1, "enable_status_check": true, "status_check_contexts": statuses });
    estate.day.repository.protect(protection).await;
    (terminal, estate)
}

/// A root module whose only resource and whose state have this name.
pub(super) fn root(backends: &Backends, name: &str) -> String {
    backend("http", &backends.address(name)) + &resource(name, &format!("\"{name}\""))
}

/// Runs plain Terraform for each stack in a new clone of the main branch. It must succeed.
pub(super) async fn terraform(terminal: &Terminal, estate: &Estate<'_>, stacks: &[Stack], command: &str) {
    let url = estate.day.repository.url();
    terminal.ok(&format!("rm -rf clone && git -c \"http.extraHeader=Authorization: token $(cat token)\" clone -q {url} clone")).await;
    let secrets =
        Vec::from_iter(estate.backends.secrets().iter().map(|(name, value)| format!("{name}='{value}'")))
            .join(" ");
    for (name, directory) in stacks {
        let workspace = name.strip_prefix("dns-").unwrap_or("default");
        let files = name.strip_prefix("api-").map(|environment| {
            (
                format!("-backend-config=backends/{environment}.tfbackend"),
                format!("-var-file=env/common.tfvars -var-file=env/{environment}.tfvars"),
            )
        });
        let (backend_file, var_files) = files.unwrap_or_default();
        let line = format!(
            "{} {secrets} TF_WORKSPACE={workspace} TF_DATA_DIR=.{name} && cd clone/{directory} && \
             terraform init {backend_file} && terraform {command} -no-color {var_files}",
            exports()
        );
        terminal.ok(&line).await;
    }
}

fn exports() -> String {
    format!("export PATH='{}' CHECKPOINT_DISABLE=1 TF_INPUT=0", std::env::var("PATH").unwrap())
}

fn backend(kind: &str, settings: &str) -> String {
    format!("terraform {{\n  backend \"{kind}\" {{\n{settings}  }}\n}}\n")
}

async fn commit_code(Estate { day, backends, .. }: &Estate<'_>) {
    let api = resource("api", "{ cidr = var.allowed_cidr, size = var.size }");
    let files = [
        ("atlantis.yaml", PROJECTS.to_owned()),
        ("api/main.tf", backend("http", "") + API_VARIABLES + &api),
        ("api/backends/prod.tfbackend", backends.address("api-prod")),
        ("api/backends/qa.tfbackend", backends.address("api-qa")),
        ("api/env/common.tfvars", "allowed_cidr = \"10.0.0.0/8\"\n".to_owned()),
        ("api/env/prod.tfvars", "size = 3\n".to_owned()),
        ("api/env/qa.tfvars", "size = 1\n".to_owned()),
        ("prod/cache/main.tf", root(backends, "cache")),
        (
            "prod/dns/main.tf",
            backend("pg", &backends.connection()) + &resource("zone", "terraform.workspace"),
        ),
        ("prod/legacy/main.tf", root(backends, "legacy")),
        ("prod/vault/main.tf", root(backends, "vault")),
    ];
    day.repository
        .commit(ALICE, MAIN, &files.each_ref().map(|(path, code)| (*path, Some(code.as_str()))))
        .await;
}

async fn migrate(terminal: &Terminal, estate: &Estate<'_>) {
    let url = estate.day.repository.url();
    terminal.ok(&format!("plumb workspace import {url} --keep-backend")).await;
    assert_eq!(super::workspaces(terminal).await, json!(IMPORTED));
    terminal.ok("plumb variable-set create backends").await;
    for (name, value) in estate.backends.secrets() {
        terminal.ok(&format!("printf %s '{value}' | plumb var set {name} --env --secret --value-stdin --variable-set backends")).await;
    }
    for (name, _) in IMPORTED {
        terminal.ok(&format!("plumb variable-set attach backends {name}")).await;
        terminal.ok(&format!("plumb plan {name}")).await;
        let runs = terminal.json(&format!("plumb run list -w {name}")).await;
        assert_eq!(runs["items"][0]["has_changes"], false, "{runs}");
        if estate.mode == Mode::BeforeMerge {
            terminal.ok(&format!("plumb workspace git {name} --apply-mode before-merge")).await;
        }
    }
    for line in [
        "approval-rule create prod --environment prod --not-author",
        &format!("repo connect {url} --git-host gitea"),
        &format!("repo update {url} --count-reviews true --auto-merge true --atlantis-commands true"),
        "repo rule set 'prod/*' --environment prod --keep-backend --variable-set backends",
    ] {
        terminal.ok(&format!("plumb {line}")).await;
    }
}
