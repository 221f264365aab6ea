//! What an admin sets up before the day, and the links of the users' accounts.

use std::time::Duration;

use plumbline_test_support::forges::gitea::{Gitea, GiteaRepository};
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MAIN, PLUMBLINE};
use serde_json::json;

use super::{BOT, CAROL, Day};
use crate::emulator::terminal::Terminal;

const AFTER_MERGE: &str =
    "prod/web prod/revert prod/fix prod/retry prod/queue prod/reject prod/rebase prod/bot prod/late dev/acl";
const BEFORE_MERGE: &str = "prod/early prod/net prod/db prod/half prod/strict dev/early";
const PASSWORD: &str = "correct horse battery";
const EMPTY: &str = "terraform {}\n";
const API: &str =
    "variable \"size\" {\n  type = number\n}\nresource \"terraform_data\" \"api\" {\n  count = var.size\n}\n";

/// The directories that have one workspace each: `prod/web` has `prod-web` in the environment `prod`.
pub(super) fn directories() -> impl Iterator<Item = String> {
    let services = (0..10).map(|at| format!("{}/svc{at}", if at < 3 { "dev" } else { "prod" }));
    AFTER_MERGE.split(' ').chain(BEFORE_MERGE.split(' ')).map(str::to_owned).chain(services)
}

/// An admin's terminal, and an empty repository that Plumbline can read with the token in the file `token`.
pub(super) async fn sign_in(gitea: &Gitea) -> (Terminal, GiteaRepository<'_>) {
    let terminal = Terminal::adjusted(|options| {
        options.limits.forge_report_gap = Duration::from_millis(500);
        options.sweep_interval = Duration::from_secs(1);
    })
    .await;
    let repository = gitea.repository("infra").await;
    // This also gives the token's account access to the repository.
    repository.secret().await;
    std::fs::write(terminal.checkout.join("token"), gitea.token(PLUMBLINE).await).unwrap();
    let url = repository.url();
    let host = url.split('/').nth(2).unwrap();
    terminal
        .ok(&format!("plumb git-credential create gitea --kind token --host {host} --secret-file token"))
        .await;
    (terminal, repository)
}

pub(super) async fn start(gitea: &Gitea) -> (Terminal, Day<'_>) {
    let (terminal, repository) = sign_in(gitea).await;
    commit_code(&repository).await;
    connect(&terminal, &repository.url()).await;
    let protection = json!({
        "required_approvals": 1, "enable_status_check": true, "status_check_contexts": ["plumbline/default/plan"],
    });
    repository.protect(protection).await;

    let backend = terminal.ok("plumb backend-config prod-net").await.stdout;
    let net_state = backend.split('"').find(|text| text.contains("/api/v1/state/")).expect(&backend).into();
    let day = Day { net_state, ..Day::new(repository, &terminal) };
    add_users(&terminal, &day, "operator").await;
    for line in [
        "plumb team create sre --member bob@example.com --member carol@example.com",
        "plumb approval-rule create prod --environment prod --not-author --team sre",
        "plumb auto-apply create dev --environment dev --max-risk in_place",
    ] {
        terminal.ok(line).await;
    }
    (terminal, day)
}

/// No workspace has resources yet, so the empty states match the branch.
async fn commit_code(repository: &GiteaRepository<'_>) {
    let roots = Vec::from_iter(directories().map(|directory| {
        let name = directory.replace('/', "-");
        let call = |module: &str| {
            format!(
                "module \"{module}\" {{\n  source = \"../../modules/{module}\"\n  name = \"{name}\"\n}}\n"
            )
        };
        let code = match name.as_str() {
            "prod-half" => call("shared"),
            _ if name.contains("svc") => call("service"),
            _ => EMPTY.to_owned(),
        };
        (format!("{directory}/main.tf"), code)
    }));
    let others = [
        ("modules/service/variables.tf", "variable \"name\" {}\n"),
        ("modules/shared/variables.tf", "variable \"name\" {}\n"),
        ("api/main.tf", API),
        ("api/env/qa.tfvars", "size = 0\n"),
        ("api/env/live.tfvars", "size = 0\n"),
    ];
    let files = roots.iter().map(|(path, code)| (path.as_str(), code.as_str())).chain(others);
    repository.commit(ALICE, MAIN, &Vec::from_iter(files.map(|(path, code)| (path, Some(code))))).await;
}

async fn connect(terminal: &Terminal, url: &str) {
    let create = format!("workspace create --repo-url {url} --repo-ref {MAIN}");
    let mut lines = vec![
        format!("{create} api-qa --environment dev --dir api --var-file env/qa.tfvars"),
        format!("{create} api-live --environment prod --dir api --var-file env/live.tfvars"),
    ];
    for directory in directories() {
        let (environment, name) = directory.split_once('/').unwrap();
        lines.push(format!("{create} {environment}-{name} --environment {environment} --dir {directory}"));
    }
    for name in BEFORE_MERGE.replace('/', "-").split(' ') {
        lines.push(format!("workspace git {name} --apply-mode before-merge"));
    }
    lines.extend([
        "workspace git prod-db --depends-on prod-net".to_owned(),
        "workspace share-state prod-net --with prod-db".to_owned(),
        format!("repo connect {url} --git-host gitea"),
        format!(
            "repo edit {url} --show-diffs true --count-reviews true --auto-merge true --atlantis-commands true \
             --required-checks-only true --trusted-bot {BOT} --non-approving-bot {BOT}"
        ),
    ]);
    for line in lines {
        terminal.ok(&format!("plumb {line}")).await;
    }
}

pub(super) async fn add_users(terminal: &Terminal, day: &Day<'_>, role_of_carol: &str) {
    let pull = day.open(ALICE, &[("docs/team.md", Some("Link your account here.\n"))]).await;
    let server = terminal.emulator.url();
    for (login, role) in [(ALICE, "operator"), (BOB, "operator"), (CAROL, role_of_carol)] {
        let invite = terminal.json(&format!("plumb user invite {login}@example.com --member {role}")).await;
        let token = invite["token"].as_str().unwrap();
        let plumb = format!("PLUMB_SERVER={server} PLUMB_CONFIG_DIR=$HOME/{login} plumb");
        for line in [
            format!("PLUMB_INVITE_TOKEN='{token}' PLUMB_NEW_PASSWORD='{PASSWORD}' {plumb} accept-invite"),
            format!("PLUMB_PASSWORD='{PASSWORD}' {plumb} login --email {login}@example.com"),
        ] {
            terminal.ok(&line).await;
        }
        let link = terminal.ok(&format!("{plumb} forge link 127.0.0.1 {login}")).await.stdout;
        pull.command(login, link.trim()).await;
    }
    day.repository.close(pull.number).await;
}
