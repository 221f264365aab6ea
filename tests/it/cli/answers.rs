//! Every command of `plumb` that succeeds: what it asks, what people see of the answer, and what scripts do.

mod accounts;
mod auto_apply;
mod ci_logins;
mod complete;
mod gates;
mod git_credentials;
mod grants;
mod installation;
mod inventory;
mod modules;
mod people;
mod policies;
mod pools;
mod repositories;
mod rules;
mod schedules;
mod services;
mod settings;
mod states;
mod teams;
mod variables;
mod world;

use Scripts::{Bytes, Get, Nothing};
use plumbline_test_support::cli::server::{EMAIL, FakeServer, Plumb, Ran, ran};
use serde_json::Value;

use self::world::{IDS, id, path, replies, server};

/// What a script gets with `--json`.
#[derive(Clone, Copy, Debug)]
enum Scripts {
    /// The server's document of this call, byte for byte.
    Get(&'static str),
    /// Nothing: there is no answer to show.
    Nothing,
    /// The same bytes as people.
    Bytes,
}

/// One command: its words, the call that matters, what scripts get, and what people see. One capital letter is an id;
/// columns are parted by one space.
type Row = (&'static str, &'static str, Scripts, &'static str);

const WEB: &str = "workspace web\nid W\nkind terraform\nenvironment prod\nregion eu-west-1\n\
    repository https://git.example.com/infra.git at main\ndirectory stacks/web\ntags team=web\n\
    state writes runs_only\nupdated -\nurl SERVER/workspaces/W";
const PLAN: &str = "Plan: 2 to add, 1 to change, 0 to destroy.\n+ terraform_data.web (iam widening)";

/// Commands with two spellings. The first row that starts with the left one also runs with the right one.
const SPELLINGS: [(&str, &str); 5] = [
    ("approve", "run approve"),
    ("reject", "run reject"),
    ("run logs", "logs"),
    ("run repeat", "run retry"),
    ("integration set checkov mode=warn", "gate set scan warn"),
];

fn rows() -> Vec<Row> {
    let mut rows = sessions_and_workspaces();
    rows.extend(variables::rows());
    rows.extend(runs());
    rows.extend(states::rows());
    rows.extend(operators());
    rows.extend(installation::rows());
    rows.extend(inventory::rows());
    rows.extend(people::rows());
    rows.extend(teams::rows());
    rows.extend(pools::rows());
    rows.extend(settings::rows());
    rows.extend(git_credentials::rows());
    rows.extend(repositories::rows());
    rows.extend(modules::rows());
    rows.extend(policies::rows());
    rows.extend(gates::rows());
    rows.extend(auto_apply::rows());
    rows.extend(grants::rows());
    rows.extend(schedules::rows());
    rows.extend(services::rows());
    rows.extend(accounts::rows());
    rows.extend(ci_logins::rows());
    rows.extend(rules::rows());
    for (spelling, other) in SPELLINGS {
        let row = *rows.iter().find(|row| row.0.starts_with(spelling)).expect(spelling);
        rows.push((row.0.replacen(spelling, other, 1).leak(), row.1, row.2, row.3));
    }
    rows
}

fn sessions_and_workspaces() -> Vec<Row> {
    vec![
        (
            "login --email ada@example.com",
            r#"POST /auth/token {"email":"ada@example.com","password":"open please"}"#,
            Get("GET /me"),
            "Signed in to SERVER as ada@example.com.",
        ),
        (
            "whoami",
            "GET /me",
            Get("GET /me"),
            "ada@example.com (Ada) at SERVER\nBUSINESS UNIT NAME ROLE\ndefault Default admin",
        ),
        ("status", "GET /overview", Get("GET /overview"), "Nothing needs attention.\nWorkspaces: 1 in_sync"),
        ("logout", "POST /auth/logout", Nothing, "Signed out of SERVER."),
        ("logout --everywhere", "POST /auth/logout-all", Nothing, "Signed out of SERVER on every machine."),
        (
            "workspace list --search w --limit 7",
            "GET /workspaces?q=w&limit=7",
            Get("GET /workspaces"),
            "ID NAME ENVIRONMENT REGION DIRECTORY STATUS REASON\nW web prod eu-west-1 stacks/web -",
        ),
        ("workspace show W", "GET /workspaces/W", Get("GET /workspaces/W"), WEB),
        (
            "workspace create web --environment prod --repo-url https://git.example.com/infra.git --tag team=web",
            r#"POST /workspaces {"environment":"prod","name":"web","repo_url":"https://git.example.com/infra.git","tags":{"team":"web"}}"#,
            Get("POST /workspaces"),
            "Created workspace web, id W.",
        ),
        (
            "workspace discover https://git.example.com/infra.git --ref main",
            r#"POST /workspaces/discover {"ref":"main","repo_url":"https://git.example.com/infra.git"}"#,
            Get("GET /tasks/T"),
            "PATH NAME ENVIRONMENT REGION ACCOUNT KIND\nstacks/web web prod eu-west-1 global terraform",
        ),
        (
            "workspace import https://git.example.com/infra.git",
            r#"POST /workspaces/import {"repo_url":"https://git.example.com/infra.git"}"#,
            Get("GET /tasks/T"),
            "ID NAME PATH\nW web stacks/web",
        ),
        (
            "workspace update W --region eu-west-2",
            r#"PUT /workspaces/W {"region":"eu-west-2"}"#,
            Get("PUT /workspaces/W"),
            WEB,
        ),
        ("workspace delete W --yes", "DELETE /workspaces/W", Nothing, "Deleted workspace web."),
        (
            "workspace branches W",
            "POST /workspaces/W/branches",
            Get("GET /tasks/T"),
            "BRANCH\nmain default\nfeature/x",
        ),
        (
            "workspace assign stacks:environment=prod --yes",
            r#"POST /workspaces/assign {"assignments":[{"environment":"prod","pattern":"stacks"}],"dry_run":false}"#,
            Get("POST /workspaces/assign"),
            "NAME REPOSITORY PATH CHANGES\nweb infra.git stacks/web environment dev -> prod",
        ),
        (
            "workspace accept-backend W --start-empty",
            r#"POST /workspaces/W/backend/accept {"start_empty":true}"#,
            Get("POST /workspaces/W/backend/accept"),
            "Accepted s3 without a state: an apply creates every resource.",
        ),
        (
            "workspace identity-tokens W VAULT_JWT=vault",
            r#"PUT /workspaces/W {"identity_tokens":{"VAULT_JWT":"vault"}}"#,
            Get("PUT /workspaces/W"),
            "VARIABLE AUDIENCE\nVAULT_JWT vault",
        ),
        (
            "workspace aws-profiles W dns=222222222222 --remove old",
            r#"PUT /workspaces/W/aws-profiles {"aws_profiles":{"dns":"222222222222","old":null}}"#,
            Get("PUT /workspaces/W/aws-profiles"),
            "PROFILE ACCOUNT\ndns 222222222222",
        ),
        (
            "workspace set-description W Storefront",
            r#"PUT /workspaces/W/description {"description":"Storefront"}"#,
            Get("PUT /workspaces/W/description"),
            "Set the description.",
        ),
        (
            "workspace deployment W",
            "GET /workspaces/W/deployment",
            Get("GET /workspaces/W/deployment"),
            "applied -\ncommit abc Add a server\nmonthly cost -",
        ),
        (
            "workspace profiles",
            "GET /executor-profiles",
            Get("GET /executor-profiles"),
            "NAME DESCRIPTION\ndefault The installation's standard executor\nlarge 16 GiB",
        ),
        (
            "workspace share-state W --with W",
            r#"PUT /workspaces/W/state-consumers {"workspace_ids":["W"]}"#,
            Get("PUT /workspaces/W/state-consumers"),
            "WORKSPACE ID\nbatch W",
        ),
        (
            "workspace promote W --region eu-west-2",
            r#"POST /environments/W/promote {"region":"eu-west-2"}"#,
            Get("POST /environments/W/promote"),
            "Promoted from dev to staging: run R plans c0ffee in workspace W.",
        ),
        (
            "lock W --reason moving",
            r#"POST /workspaces/W/lock {"reason":"moving"}"#,
            Get("POST /workspaces/W/lock"),
            "Locked web. Only plans and drift checks can start.",
        ),
        ("unlock W", "POST /workspaces/W/unlock", Get("POST /workspaces/W/unlock"), "Unlocked web."),
        (
            "workspace unblock W --note seen",
            r#"POST /workspaces/W/unblock {"note":"seen"}"#,
            Get("POST /workspaces/W/unblock"),
            "Unblocked web.",
        ),
    ]
}

fn runs() -> Vec<Row> {
    vec![
        (
            "run plan W --no-wait",
            r#"POST /runs {"allow_destroy":false,"auto_approve_if_no_changes":false,"auto_approve_skip_apply":false,"command":"plan","variables":[],"workspace_id":"W"}"#,
            Get("POST /runs"),
            "Started run R (plan).",
        ),
        (
            "run apply W --no-wait --auto-approve-if-no-changes --skip-apply",
            r#"POST /runs {"allow_destroy":false,"auto_approve_if_no_changes":true,"auto_approve_skip_apply":true,"command":"apply","variables":[],"workspace_id":"W"}"#,
            Get("POST /runs"),
            "Started run R (apply).",
        ),
        (
            "run destroy W --no-wait",
            r#"POST /runs {"allow_destroy":true,"auto_approve_if_no_changes":false,"auto_approve_skip_apply":false,"command":"destroy","variables":[],"workspace_id":"W"}"#,
            Get("POST /runs"),
            "Started run R (destroy).",
        ),
        (
            "destroy W --no-wait",
            r#"POST /runs {"allow_destroy":true,"auto_approve_if_no_changes":false,"auto_approve_skip_apply":false,"command":"destroy","variables":[],"workspace_id":"W"}"#,
            Get("POST /runs"),
            "Started run R (destroy).",
        ),
        (
            "run drift W --no-wait",
            r#"POST /runs {"allow_destroy":false,"auto_approve_if_no_changes":false,"auto_approve_skip_apply":false,"command":"drift","variables":[],"workspace_id":"W"}"#,
            Get("POST /runs"),
            "Started run R (drift).",
        ),
        (
            "run show R",
            "GET /runs/R",
            Get("GET /runs/R"),
            "run R\nworkspace web@prod\ncommand apply\nstatus awaiting_approval\nbranch main\nmessage more\nurl SERVER/runs/R\n\n\
             Plan: 2 to add, 1 to change, 0 to destroy.\n+ terraform_data.web (iam widening)",
        ),
        (
            "run changes R --action create",
            "GET /runs/R/plan/changes?action=create",
            Get("GET /runs/R/plan/changes"),
            "Plan: 2 to add, 1 to change, 0 to destroy.\nRisk: 1 iam widening\n\n\
             + terraform_data.web (iam widening)\ninput.size: (not set) → 2\nid: (not set) → (known after apply)\n\
             1 more attributes",
        ),
        (
            "run list --workspace W --status awaiting_approval --command list -s cache --environment prod --from 2026-01-31",
            "GET /runs?workspace_id=W&status=awaiting_approval&command=list&q=cache&environment=prod&from=2026-01-31T00%3A00%3A00%2B00%3A00",
            Get("GET /runs"),
            "ID WORKSPACE COMMAND STATUS CHANGES CREATED BRANCH MESSAGE\nR web@prod list awaiting_approval +2 ~1 -0 - main more",
        ),
        (
            "run cancel R --reason late",
            r#"POST /runs/R/cancel {"reason":"late"}"#,
            Get("POST /runs/R/cancel"),
            "Run R was cancelled.",
        ),
        (
            "run repeat R --same-commit --no-wait",
            r#"POST /runs/R/repeat {"at_same_commit":true}"#,
            Get("POST /runs/R/repeat"),
            "Started run R (apply).",
        ),
        (
            "run promote R --no-wait",
            "POST /runs/R/promote {}",
            Get("POST /runs/R/promote"),
            "Started run R (apply).",
        ),
        (
            "run steps R",
            "GET /runs/R/steps",
            Get("GET /runs/R/steps"),
            "STEP PHASE NAME STATUS ATTEMPT DURATION LOG\n1 plan init succeeded 1 4 s 7 B",
        ),
        ("run logs R --step 1", "GET /runs/R/logs?position=1&offset=0", Get("GET /runs/R/logs"), "the log"),
        (
            "run artifacts R",
            "GET /runs/R/artifacts",
            Get("GET /runs/R/artifacts"),
            "KIND SIZE CREATED SHA256\nplan_text 8 B - ab",
        ),
        (
            "run unrecorded R",
            "GET /runs/R/unrecorded-resources",
            Get("GET /runs/R/unrecorded-resources"),
            "ADDRESS ID\na.b i-1\n\nTo import the resources that exist:\nterraform import a.b i-1",
        ),
        ("run download R plan_text", "GET /runs/R/artifacts/plan_text", Bytes, "\"the plan\""),
        (
            "approve R --yes --no-wait --comment fine",
            r#"POST /approvals/R/approve {"comment":"fine","digest":"abababababababababababababababababababababababababababababababab"}"#,
            Get("POST /approvals/R/approve"),
            "workspace web\nenvironment prod\ncommand apply\nbranch main\nrisk unknown\n\n\
             Plan: 2 to add, 1 to change, 0 to destroy.\n+ terraform_data.web (iam widening)\n\
             input.size: (not set) → 2\nid: (not set) → (known after apply)\n1 more attributes\n\
             Approved run R. Follow it: plumb run logs R --follow",
        ),
        (
            "reject R --comment no",
            r#"POST /approvals/R/reject {"comment":"no"}"#,
            Get("POST /approvals/R/reject"),
            "Rejected run R; its status is cancelled.",
        ),
    ]
}

fn operators() -> Vec<Row> {
    vec![
        (
            "tasks list --kind run_plan --subject R",
            "GET /tasks?kind=run_plan&subject_id=R",
            Get("GET /tasks"),
            "ID KIND STATUS ATTEMPTS CREATED ERROR\nT run_plan done 1/3 -",
        ),
        (
            "tasks show T",
            "GET /tasks/T",
            Get("GET /tasks/T"),
            "task T\nkind run_plan\nsubject R\nstatus done\nattempts 1 of 3\ncreated -\nresult {…",
        ),
        ("tasks replay T", "POST /tasks/T/replay", Get("POST /tasks/T/replay"), "Queued again as task T."),
    ]
}

/// Ids as letters, the server by name, columns parted by one space.
fn plain(text: &str, server: &FakeServer) -> String {
    let mut text = text.replace(&server.url(), "SERVER");
    for (letter, id) in IDS {
        text = text.replace(id, &letter.to_string());
    }
    let lines: Vec<String> =
        text.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
    lines.join("\n")
}

/// The last call of this method and path, as the table writes it.
fn asked(server: &FakeServer, call: &str) -> String {
    let mut words = call.split([' ', '?']);
    let (method, place) = (words.next().expect("a method"), words.next().expect("a path"));
    let Some(last) = server.asked(method, &path(place)).pop() else { return "nothing".into() };
    let query = if last.query.is_empty() { String::new() } else { format!("?{}", last.query) };
    let body = if last.body == Value::Null { String::new() } else { format!(" {}", last.body) };
    plain(&format!("{method} {place}{query}{body}"), server)
}

async fn run(server: &FakeServer, line: &str, more: &[&str]) -> Ran {
    let plumb = Plumb::signed_in(server).await;
    let words = line.split(' ').map(|word| match word.chars().next() {
        Some(letter) if word.len() == 1 && letter.is_ascii_uppercase() => id(letter),
        _ => word,
    });
    let words: Vec<&str> = words.chain(more.iter().copied()).collect();
    let mut command = plumb.command(&words);
    let secrets = [
        ("PLUMB_PASSWORD", "open please"),
        ("PLUMB_NEW_PASSWORD", "close please"),
        ("PLUMB_INVITE_TOKEN", "pli_1"),
    ];
    ran(command.envs(secrets).output().await.expect("plumb ends"))
}

#[tokio::test]
async fn every_command_asks_the_server_and_shows_the_answer_to_people_and_to_scripts() {
    assert!(rows()[0].0.contains(EMAIL) && rows().iter().any(|row| row.3.ends_with(PLAN)));
    for (line, call, scripts, people) in rows() {
        let kind =
            if line.starts_with("destroy") { "destroy" } else { line.split(' ').nth(1).unwrap_or_default() };
        let server = server(kind).await;

        let shown = run(&server, line, &[]).await;
        assert_eq!(shown.code, 0, "{line}: {shown:?}");
        let seen = plain(&shown.stdout, &server);
        match people.strip_suffix('…') {
            Some(begin) => assert!(seen.starts_with(begin), "{line}: {seen}"),
            None => assert_eq!(seen, people, "{line}"),
        }
        assert_eq!(asked(&server, call), call, "{line}");

        let document = run(&server, line, &["--json"]).await;
        assert_eq!(document.code, 0, "{line}: {document:?}");
        match scripts {
            Nothing => assert_eq!(document.stdout, "", "{line}"),
            Bytes => assert_eq!(document.stdout, shown.stdout, "{line}"),
            Get("GET /me") => assert_eq!(document.json()["email"], EMAIL, "{line}"),
            Get(route) => {
                let replies = replies(kind);
                let (_, _, body) = replies.iter().find(|reply| reply.0 == route).expect("a scripted route");
                assert_eq!(document.stdout, format!("{body}\n"), "{line}");
            }
        }
    }
}

#[tokio::test]
async fn a_new_host_alias_warns_that_it_covers_the_whole_host() {
    let ran = run(&server("alias").await, "module alias add tfe.example.com/acme", &[]).await;
    assert!(ran.stderr.contains("every request for tfe.example.com"), "{ran:?}");
}

#[tokio::test]
async fn a_command_that_gives_access_says_what_it_exposes() {
    for (line, risk, is_shown) in [
        ("user invite ada@example.com", "trusted channel", true),
        ("api-key create ci --capability admin --manage-access", "any member", true),
        ("api-key create ci --read-audit", "Warning", false),
        (
            "access grant create --team web --rights plan --environment dev",
            "secrets, state and plan credentials",
            true,
        ),
        ("pool revoke-token dc K --yes", "also rotate", true),
    ] {
        let ran = run(&server(line.split(' ').nth(1).unwrap()).await, line, &[]).await;

        assert_eq!((ran.code, ran.stderr.contains(risk)), (0, is_shown), "{line}: {ran:?}");
    }
}
