//! "Protect production", followed as printed, with Gitea, an identity provider, the AWS provider and moto.
//!
//! The commands and their output are read from the page. Only addresses and secrets are substituted.

use std::collections::{HashMap, VecDeque};
use std::path::{Path, PathBuf};
use std::time::Duration;

use axum::extract::Query;
use plumbline_core::delivery::gates::GateMode;
use plumbline_core::formats::yaml::{self, Dialect};
use plumbline_test_support::emulator::program::scratch;
use plumbline_test_support::emulator::session::client;
use plumbline_test_support::forges::gitea::Gitea;
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MAIN, MergeStyle, NewPull, PLUMBLINE};
use plumbline_test_support::idp::{CLIENT_ID, CLIENT_SECRET, Idp};
use plumbline_test_support::server_process::ServerProcess;
use serde_json::{Value, json};

use super::{Flow, plan_code};
use crate::emulator::estates::buckets::Bucket;
use crate::emulator::estates::installed;
use crate::emulator::terminal::{Printed, Terminal};

const PAGE: &str = "protect-production.md";
const SETUP: &str = "examples/production/setup.yaml";
const WORKFLOW: &str = "examples/production/workflow.yaml";
const PROVIDER: &str = r#"provider "aws" {
  region                  = "eu-west-1"
  skip_metadata_api_check = true
  # A service that is missing from `endpoints` fails here instead of reaching AWS.
  https_proxy = "MOTO"
  endpoints {
    logs = "MOTO"
    sts  = "MOTO"
  }
}
"#;
/// A browser, and a release tarball of the CLI.
const TOOLS: &str = r#"
printf '#!/bin/sh\nexec curl -fsSL -H "Accept: text/html" -b /dev/null "$1"\n' > ~/browser && chmod +x ~/browser &&
mkdir -p release/bin && ln -s "$(command -v plumb)" release/bin && tar -czf plumb-linux-x86_64.tar.gz release"#;

#[tokio::test(flavor = "multi_thread")]
async fn on_a_real_gitea_the_tutorial_protects_production() {
    let Some(mirror) = installed("PLUMBLINE_TEST_AWS_PROVIDER") else { return };
    let Some(checkov) = installed("PLUMBLINE_TEST_CHECKOV") else { return };
    let scratch = scratch();
    let Some(aws) = Aws::start(scratch.path()).await else { return };
    let (gitea, files) = tokio::join!(Box::pin(Gitea::start()), aws.deploy(scratch.path(), &mirror));
    let Some(gitea) = gitea else { return };
    let terminal = Box::pin(Terminal::adjusted(|options| {
        options.provider_mirror = Some(mirror);
        options.sts_endpoint = Some(aws.bucket.url.clone());
        options.aws_inventory_endpoint = Some(aws.bucket.url.clone());
        options.tool_dirs.push(checkov.with_file_name(""));
        options.limits.scan_mode = GateMode::Enforce;
        options.limits.forge_report_gap = Duration::ZERO;
    }))
    .await;
    let mut reader = Box::pin(Reader::new(&gitea, terminal, &files)).await;

    reader.through("plumb repo connect").await;
    let contexts = ["plumbline/default/plan"];
    let protection = json!({ "enable_status_check": true, "status_check_contexts": contexts });
    reader.flow.repository.protect(protection).await;
    Box::pin(change_production(&mut reader, &aws)).await;

    aws.call("PutRetentionPolicy", json!({ "logGroupName": "app", "retentionInDays": 7 })).await;
    reader.through("plumb drift scan").await;
    assert_eq!(reader.flow.terminal.json("plumb drift show prod").await["counts"]["modified"], 1);
    assert_eq!(aws.roles("DescribeLogGroups").await, ["plumbline-plan", "plumbline-apply", "plumbline-plan"]);

    reader.through("plumb ci-trust create setup-apply").await;
    Box::pin(change_the_setup(&mut reader)).await;

    reader.assert_complete();
    reader.flow.terminal.emulator.stop().await.unwrap();
}

async fn change_production(reader: &mut Reader<'_>, aws: &Aws) {
    let code = stack().replace("= 30", "= 90");
    let head = reader.flow.repository.commit(ALICE, "logs", &[("envs/prod/main.tf", Some(&*code))]).await;
    reader.flow.number = reader.flow.repository.open(NewPull::of("logs")).await;
    let comment = reader.flow.comment_with(&["| planned"]).await;
    assert!(!comment.body.contains("may undo"), "{}", comment.body);
    reader.shows(&comment.body);

    for user in [ALICE, BOB] {
        let printed = reader.through("plumb git-host link").await;
        let link = printed.lines().find(|line| line.starts_with("plumb link ")).expect(&printed);
        reader.flow.repository.comment(user, reader.flow.number, link).await;
        reader.flow.comment_with(&[&format!("`{user}`: Your account is linked.")]).await;
    }
    reader.flow.approve(&comment).await;
    reader.ran.push(format!("plumb approve {}", plan_code(&comment)));
    reader.flow.comment_with(&["`bob`; 1 of 2"]).await;
    reader.flow.wait_for_success(&head, "plan", "1 planned").await;

    let merge = reader.flow.repository.merge(ALICE, reader.flow.number, MergeStyle::Commit).await;
    let run = reader.flow.run_of(&merge, "awaiting_approval").await;
    reader.flow.comment_with(&["1 awaiting approval", "`bob`"]).await;
    let own = reader.flow.terminal.run(&format!("plumb approve {run} --yes")).await;
    assert!(own.code == Some(1) && own.stderr.contains("your own run"), "{own:?}");
    reader.substitutions.push((" RUN", format!(" {run}")));
    reader.through("plumb run approvals").await;
    assert_eq!(aws.roles("DescribeLogGroups").await, ["plumbline-plan"]);
    assert_eq!(aws.roles("PutRetentionPolicy").await, [""; 0]);

    reader.through("plumb approve").await;
    assert_eq!(aws.roles("PutRetentionPolicy").await, ["plumbline-apply"]);
}

async fn change_the_setup(reader: &mut Reader<'_>) {
    let [setup, workflow] = [SETUP, WORKFLOW].map(|name| reader.substitute(&document(name)));
    let files = [("setup.yaml", Some(&*setup)), (".forgejo/workflows/setup.yaml", Some(&*workflow))];
    let head = reader.flow.repository.commit(ALICE, "setup", &files).await;
    reader.flow.number = reader.flow.repository.open(NewPull::of("setup")).await;
    let diff = reader.job("pull_request", "setup", "repo:acme/infra:pull_request").await;
    reader.shows(&diff);
    let refused = reader.job_step("pull_request", "plumb setup apply setup.yaml --yes").await;
    assert!(refused.code == Some(1) && refused.stdout.contains("this key has read"), "{refused:?}");

    reader.flow.wait_for_success(&head, "plan", "No workspace is affected").await;
    reader.flow.repository.merge(ALICE, reader.flow.number, MergeStyle::Commit).await;
    let applied = reader.job("push", MAIN, "repo:acme/infra:ref:refs/heads/main").await;
    reader.shows(&applied);
    let mut warnings = applied.lines().filter(|line| line.starts_with("Warning"));
    assert!(warnings.all(|line| line.ends_with("the stored secret is kept.")), "{applied}");
    assert_eq!(reader.flow.terminal.json("plumb workspace show prod").await["webhook_enabled"], true);
}

fn document(name: &str) -> String {
    std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs").join(name)).unwrap()
}

/// The page's Terraform code.
fn stack() -> String {
    document(PAGE).split("```").find_map(|block| block.strip_prefix("hcl\n")).unwrap().to_owned()
}

/// A command and the output that the page shows for it. A block that has only output has an empty command.
#[derive(Debug, Default)]
struct Step {
    command: String,
    shown: Vec<String>,
}

fn steps(page: &str) -> VecDeque<Step> {
    let mut steps = VecDeque::new();
    for block in page.replace("\\\n", "").split("```").skip(1).step_by(2) {
        let (language, text) = block.split_once('\n').unwrap();
        match language {
            "hcl" => continue,
            "sh" | "console" => {}
            _ => steps.push_back(Step::default()),
        }
        for line in text.lines() {
            match line.strip_prefix("$ ").or((language == "sh").then_some(line)) {
                Some(command) => steps.push_back(Step { command: command.into(), shown: Vec::new() }),
                None => steps.back_mut().unwrap().shown.push(line.into()),
            }
        }
    }
    steps
}

/// A line without its IDs, ages and column widths.
fn mask(line: &str) -> String {
    let mut words = Vec::from_iter(line.split_whitespace());
    if let Some(at) = words.iter().position(|word| *word == "ago") {
        words.splice(at.saturating_sub(2)..=at, ["now"]);
    }
    let line = words.join(" ");
    let parts = line.split_inclusive(|c: char| !c.is_ascii_alphanumeric()).flat_map(|part| {
        let end = part.trim_start_matches(|c: char| c.is_ascii_hexdigit());
        if part.len() - end.len() >= 7 { ["ID", end] } else { [part, ""] }
    });
    parts.collect()
}

/// Whether a line is the shown one, in which `…` stands for any text.
fn is_shown(line: &str, shown: &str) -> bool {
    let (line, shown) = (mask(line), mask(shown));
    shown.split_once('…').map_or(line == shown, |(start, end)| line.starts_with(start) && line.ends_with(end))
}

/// Alice, at a terminal with a checkout.
struct Reader<'a> {
    flow: Flow<'a>,
    idp: Idp,
    /// The repository's URL with Alice's token.
    remote: String,
    substitutions: Vec<(&'static str, String)>,
    remaining: VecDeque<Step>,
    ran: Vec<String>,
    /// Output that differs from the page. It fails the test at the end, so that one run reports all of it.
    differences: Vec<String>,
}

impl<'a> Reader<'a> {
    async fn new(gitea: &'a Gitea, terminal: Terminal, files: &[(String, String)]) -> Self {
        let (idp, repository) = (Idp::start().await, gitea.repository("infra").await);
        let files = Vec::from_iter(files.iter().map(|(path, text)| (path.as_str(), Some(text.as_str()))));
        repository.commit(ALICE, MAIN, &files).await;
        // This gives the token's account access to the repository.
        repository.secret().await;
        for (name, secret) in [
            ("git-token", gitea.token(PLUMBLINE).await),
            ("client-secret", CLIENT_SECRET.into()),
            ("aws-secret", "7".repeat(40)),
        ] {
            std::fs::write(terminal.checkout.join("home").join(name), secret).unwrap();
        }
        let url = repository.url();
        let remote = url.replace("://", &format!("://{ALICE}:{}@", gitea.token(ALICE).await));
        terminal.ok(&format!("git clone -q {remote} && {TOOLS}")).await;
        let substitutions = vec![
            ("https://plumbline.example.com", terminal.emulator.facts.url.clone()),
            ("https://login.example.com", idp.issuer.clone()),
            ("https://git.example.com/api/actions", idp.issuer.clone()),
            ("https://git.example.com/acme/infra.git", url.clone()),
            ("git.example.com", url.split('/').nth(2).unwrap().into()),
            ("https://files.example.com", format!("file://{}", terminal.checkout.display())),
            (" CLIENT_ID", format!(" {CLIENT_ID}")),
            (" KEY_ID", " AKIA0123456789ABCDEF".into()),
        ];
        let (flow, remaining) = (Flow { terminal, repository, number: 0 }, steps(&document(PAGE)));
        Self { flow, idp, remote, substitutions, remaining, ran: Vec::new(), differences: Vec::new() }
    }

    fn substitute(&self, text: &str) -> String {
        self.substitutions.iter().fold(text.to_owned(), |text, (from, to)| text.replace(from, to))
    }

    /// Runs the next commands, up to the one with this start, and returns its output.
    async fn through(&mut self, last: &str) -> String {
        loop {
            let command = self.remaining.front().expect(last).command.clone();
            assert!(!command.is_empty(), "no command prints {:?}", self.remaining[0]);
            let name = command.split_once("# as ").map_or("Alice", |(_, name)| name);
            let (login, group) =
                (name.to_lowercase(), if name == "Alice" { "platform" } else { "developers" });
            let email = format!("{login}@example.com");
            self.idp.person(
                json!({ "sub": login, "name": name, "email": email, "email_verified": true, "groups": [group] }),
            );
            let session = if name == "Alice" { String::new() } else { format!("PLUMB_CONFIG_DIR=~/{login}") };
            let line = self.substitute(&command);
            let script = format!("exec 2>&1; cd infra && BROWSER=~/browser {session} {line}");
            let output = self.flow.terminal.ok(&script).await.stdout;
            eprintln!("$ {line}\n{output}");
            self.compare(&output);
            self.ran.push(command.clone());
            if command.starts_with(last) {
                return output;
            }
        }
    }

    /// Compares a comment or a job's log with the next block.
    fn shows(&mut self, output: &str) {
        assert_eq!(self.remaining[0].command, "", "this command did not run");
        self.compare(output);
    }

    /// Ends the next step, whose lines must appear in the output in their order.
    fn compare(&mut self, output: &str) {
        let mut lines = output.lines();
        for shown in self.remaining.pop_front().unwrap().shown.iter().filter(|line| *line != "…") {
            let shown = self.substitute(shown);
            if !lines.any(|line| is_shown(line, &shown)) {
                return self.differences.push(format!("{shown:?} is missing in:\n{output}"));
            }
        }
    }

    /// Runs the workflow's steps for an event, as a runner would, and returns their output.
    async fn job(&mut self, event: &str, branch: &str, subject: &'static str) -> String {
        let terminal = &self.flow.terminal;
        terminal.ok(&format!("mkdir {event} && git clone -q -b {branch} {} {event}/code", self.remote)).await;
        let directory = terminal.checkout.join(event);
        let workflow = std::fs::read(directory.join("code/.forgejo/workflows/setup.yaml")).unwrap();
        let workflow: Value = yaml::from_slice(&workflow, Dialect::Strict).unwrap();
        assert!(workflow["on"][event].is_object(), "{event} does not start the workflow");
        let variables = workflow["env"].as_object().unwrap().iter();
        let mut environment = Vec::from_iter(variables.map(|(name, value)| format!("{name}={value}\n")));
        let tokens = serve_tokens(self.idp.clone(), subject).await;
        environment
            .push(format!("ACTIONS_ID_TOKEN_REQUEST_URL={tokens}\nACTIONS_ID_TOKEN_REQUEST_TOKEN=job\n"));
        std::fs::write(directory.join("env"), environment.concat()).unwrap();
        std::fs::write(directory.join("path"), "/usr/bin").unwrap();

        let mut log = String::new();
        for step in workflow["jobs"]["setup"]["steps"].as_array().unwrap() {
            let is_due = step.get("if").is_none_or(|when| *when == format!("github.event_name == '{event}'"));
            let Some(script) = step["run"].as_str().filter(|_| is_due) else { continue };
            let printed = self.job_step(event, script).await;
            assert_eq!(printed.code, Some(0), "{script}: {printed:?}");
            log += &printed.stdout;
            self.ran.extend(script.lines().map(str::to_owned));
        }
        log
    }

    /// A step has no session, and only what the earlier steps of its job have added to the environment.
    async fn job_step(&self, event: &str, script: &str) -> Printed {
        std::fs::write(self.flow.terminal.checkout.join(event).join("step"), script).unwrap();
        let line = format!(
            "cd {event} && set -a && . ./env && HOME=$PWD RUNNER_TEMP=$PWD GITHUB_ENV=$PWD/env GITHUB_PATH=$PWD/added \
             PATH=$(cat added path 2>/dev/null | tr '\\n' :) && cd code && bash -eo pipefail ../step </dev/null 2>&1"
        );
        self.flow.terminal.run(&line).await
    }

    /// Requires that the page's output was printed, and that every command that it mentions has run.
    fn assert_complete(&self) {
        assert!(self.differences.is_empty(), "{}", self.differences.join("\n"));
        assert!(self.remaining.is_empty(), "not run: {:#?}", self.remaining);
        let page = document(PAGE).replace("\\\n", "");
        for (at, _) in page.match_indices("plumb ") {
            let command = mask(page[at..].split(['`', '*', '\n']).next().unwrap());
            assert!(self.ran.iter().any(|line| mask(line).starts_with(&command)), "not run: {command}");
        }
    }
}

/// Returns the URL at which a runner issues a job's OIDC tokens.
async fn serve_tokens(idp: Idp, subject: &'static str) -> String {
    let issue = move |Query(query): Query<HashMap<String, String>>| {
        let now = chrono::Utc::now().timestamp();
        let claims = json!({ "iss": idp.issuer, "aud": query["audience"], "sub": subject, "iat": now, "exp": now + 300 });
        std::future::ready(axum::Json(json!({ "value": idp.sign(&claims) })))
    };
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}/?job=1", listener.local_addr().unwrap());
    let router = axum::Router::new().route("/", axum::routing::get(issue));
    tokio::spawn(async move { axum::serve(listener, router).await });
    url
}

/// moto, with the state bucket and a record of its requests.
struct Aws {
    bucket: Bucket,
    recording: PathBuf,
}

impl Aws {
    async fn start(directory: &Path) -> Option<Self> {
        let recording = directory.join("requests.jsonl");
        Some(Self { bucket: Bucket::on(ServerProcess::recording_moto(&recording).await?).await, recording })
    }

    /// Applies the stack as from a laptop, starts the recording, and returns the repository's files.
    async fn deploy(&self, directory: &Path, mirror: &Path) -> Vec<(String, String)> {
        let settings = self.bucket.backend("prod") + &PROVIDER.replace("MOTO", &self.bucket.url);
        std::fs::write(directory.join("aws.tf"), settings).unwrap();
        std::fs::write(directory.join("main.tf"), stack()).unwrap();
        let apply =
            format!("terraform init -plugin-dir {} && terraform apply -auto-approve", mirror.display());
        self.bucket.locally(directory, &apply).await;
        let recorder = client().post(format!("{}/moto-api/recorder/start-recording", self.bucket.url));
        recorder.send().await.unwrap().error_for_status().unwrap();
        let file =
            |name| (format!("envs/prod/{name}"), std::fs::read_to_string(directory.join(name)).unwrap());
        ["aws.tf", "main.tf", ".terraform.lock.hcl"].map(file).into()
    }

    /// Calls CloudWatch Logs without a role.
    async fn call(&self, operation: &str, body: Value) {
        let authorization = "AWS4-HMAC-SHA256 Credential=test/20260101/eu-west-1/logs/aws4_request, SignedHeaders=host, Signature=0";
        let request = client().post(&self.bucket.url).header("Authorization", authorization);
        let request = request.header("X-Amz-Target", format!("Logs_20140328.{operation}"));
        let request = request.header("Content-Type", "application/x-amz-json-1.1").body(body.to_string());
        request.send().await.unwrap().error_for_status().expect(operation);
    }

    /// The roles that called an operation of CloudWatch Logs, in order and without repetitions.
    async fn roles(&self, operation: &str) -> Vec<String> {
        let recording = std::fs::read_to_string(&self.recording).unwrap();
        let requests = serde_json::Deserializer::from_str(&recording).into_iter::<Value>();
        let mut roles = Vec::new();
        for request in requests.map_while(Result::ok) {
            if request["headers"]["X-Amz-Target"] != format!("Logs_20140328.{operation}") {
                continue;
            }
            // moto does not verify the signature, so the same key can ask for its identity.
            let authorization =
                request["headers"]["Authorization"].as_str().unwrap().replace("/logs/", "/sts/");
            let ask = client().post(&self.bucket.url).header("Authorization", authorization);
            let ask = ask.header("Content-Type", "application/x-www-form-urlencoded");
            let identity = ask.body("Action=GetCallerIdentity&Version=2011-06-15").send().await.unwrap();
            let identity = identity.text().await.unwrap();
            let session = identity.split_once("assumed-role/").expect(&identity).1;
            roles.push(session.split('/').next().unwrap().to_owned());
        }
        roles.dedup();
        roles
    }
}
