//! Pull requests from opening to apply, with a real Gitea, its webhooks, Terraform and the CLI.

mod busy_day;
mod everyday;
mod night_window;
mod tutorial;

use std::time::Duration;

use plumbline_core::targets::forges::StatusState;
use plumbline_test_support::emulator::program::DEADLINE;
use plumbline_test_support::forges::gitea::{Gitea, GiteaRepository};
use plumbline_test_support::forges::{
    ALICE, BOB, Host as _, MAIN, MergeStyle, NewPull, PLUMBLINE, SeenComment,
};
use plumbline_test_support::polling::try_poll;
use serde_json::{Value, json};

use super::terminal::Terminal;

const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Printed after a timeout. The database's log has the cause of a failed statement.
const DIAGNOSTICS: [&str; 6] = [
    "plumb repo list --json",
    "plumb repo deliveries",
    "plumb repo pulls --json",
    "plumb run list --json",
    "plumb task list --json",
    "tail -n 60 .plumbline/postgres.log",
];

#[tokio::test]
async fn on_a_real_gitea_an_approval_survives_the_merge_only_if_the_plan_is_equivalent() {
    let Some(gitea) = Gitea::start().await else { return };
    let mut flow = Flow::connect(&gitea).await;

    merge_an_equivalent_plan(&mut flow).await;
    merge_after_another_change(&mut flow).await;

    let applies = flow.list("plumb run list --command apply").await;
    assert_eq!(Vec::from_iter(applies.iter().map(|run| run["status"].as_str())), [Some("applied"); 3]);
    let settled = async || {
        let all = flow.list("plumb repo deliveries --limit 200").await;
        all.iter().all(|one| one["verdict"] != "queued" && one["verdict"] != "failed").then_some(all)
    };
    let deliveries = flow.wait("every delivery to be handled", settled).await;
    for (field, value) in [("pull_request_number", json!(flow.number)), ("branch", json!(MAIN))] {
        let has_started = |one: &Value| one[field] == value && one["verdict"] == "started";
        assert!(deliveries.iter().any(has_started), "no run for {field} {value}: {deliveries:#?}");
    }
    let table = flow.terminal.ok("plumb repo deliveries --limit 200").await.stdout;
    assert!(table.contains("started 1 run") && table.contains("tracks the branch web"), "{table}");
    assert_eq!(flow.list("plumb task list --status dead").await, Vec::<Value>::new());
    flow.terminal.emulator.stop().await.unwrap();
}

async fn merge_an_equivalent_plan(flow: &mut Flow<'_>) {
    let head = flow.add_resource("web", "web").await;
    flow.number = flow.repository.open(NewPull::of("web")).await;
    let first = flow.comment_with(&["| planned", "1 to add", "terraform_data.web"]).await;
    assert_matches_the_manual(&first.body, flow.terminal.emulator.url());
    flow.wait_for_success(&head, "plan", "1 planned").await;

    let link = flow.terminal.ok(&format!("plumb git-host link 127.0.0.1 {BOB}")).await.stdout;
    flow.repository.comment(BOB, flow.number, link.trim()).await;
    flow.comment_with(&["Your account is linked."]).await;

    let head = flow.add_resource("web", "queue").await;
    let updated = flow.comment_with(&[&head[..7], "| planned", "2 to add", "terraform_data.queue"]).await;
    flow.wait_for_success(&head, "plan", "1 planned").await;
    flow.approve(&updated).await;
    flow.comment_with(&["Merge to apply the approved plans."]).await;

    let merge = flow.repository.merge(ALICE, flow.number, MergeStyle::Commit).await;
    let last = flow.comment_with(&["1 applied", "`bob`"]).await;
    flow.wait_for_success(&merge, "apply", "1 succeeded").await;
    assert_eq!([updated.id, last.id], [first.id; 2]);
    let shown = flow.show(&flow.run_of(&merge, "applied").await).await;
    assert!(shown.contains("carried over from run") && !shown.contains("not carried over"), "{shown}");
}

async fn merge_after_another_change(flow: &mut Flow<'_>) {
    flow.add_resource("cache", "cache").await;
    flow.number = flow.repository.open(NewPull::of("cache")).await;
    flow.approve(&flow.comment_with(&["| planned", "terraform_data.cache"]).await).await;
    flow.comment_with(&["Merge to apply the approved plans."]).await;

    let other = set_size(&flow.repository, "large").await;
    let run = flow.run_of(&other, "awaiting_approval").await;
    flow.terminal.ok(&format!("plumb approve {run} --yes")).await;
    flow.comment_with(&["| planned", "differs from the approved plan"]).await;

    let merge = flow.repository.merge(ALICE, flow.number, MergeStyle::Squash).await;
    let waiting = flow.comment_with(&["1 awaiting approval", "differs from the approved plan"]).await;
    let shown = flow.show(&flow.run_of(&merge, "awaiting_approval").await).await;
    for (text, lead) in
        [(&waiting.body, "differs from the approved plan in"), (&shown, "the plans differ in")]
    {
        let differences = text.split_once(lead).and_then(|(_, rest)| rest.lines().next()).expect(text);
        let expected = ["state", "files", "terraform_data.cache"];
        assert!(expected.iter().all(|name| differences.contains(name)), "{text}");
    }

    flow.approve(&waiting).await;
    flow.comment_with(&["1 applied"]).await;
    flow.wait_for_success(&merge, "apply", "1 succeeded").await;
}

/// Pushes the value that every resource uses to the default branch, and returns the commit.
async fn set_size(repository: &GiteaRepository<'_>, size: &str) -> String {
    let code = format!("locals {{\n  size = \"{size}\"\n}}\n");
    repository.commit(ALICE, MAIN, &[("app/size.tf", Some(code.as_str()))]).await
}

/// Compares everything but the names, the commit, the plan code and the run's URL.
fn assert_matches_the_manual(comment: &str, server: &str) {
    let page =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/first-pull-request.md"))
            .unwrap();
    let shown = (page.split("````").nth(1).unwrap())
        .replace("https://plumbline.example.com", server)
        .replace("prod-web", "app")
        .replace("terraform_data.logs", "terraform_data.web")
        .replace("\"logs\"", "\"small\"");
    // The first lines are the block's language and the comment's invisible marker.
    let mask = |text: &str| {
        let is_id =
            |part: &str| part.len() > 7 && part.chars().all(|c| c.is_ascii_hexdigit() || "-`)".contains(c));
        let parts = text.trim_end().split_once('\n').unwrap().1.split_inclusive([' ', '`', '/', '\n']);
        String::from_iter(parts.map(|part| if is_id(part.trim_end()) { "ID" } else { part }))
    };
    assert_eq!(mask(comment), mask(&shown));
}

fn plan_code(comment: &SeenComment) -> &str {
    comment.body.split_once("Plan code: `").and_then(|(_, rest)| rest.split('`').next()).expect(&comment.body)
}

/// A connected private repository with one workspace.
struct Flow<'a> {
    terminal: Terminal,
    repository: GiteaRepository<'a>,
    /// The pull request that was opened last.
    number: i64,
}

impl<'a> Flow<'a> {
    async fn connect(gitea: &'a Gitea) -> Self {
        let terminal = Terminal::adjusted(|options| options.limits.forge_report_gap = Duration::ZERO).await;
        let repository = gitea.repository("infra").await;
        set_size(&repository, "small").await;
        // This also gives the token's account access to the repository.
        repository.secret().await;
        std::fs::write(terminal.checkout.join("token"), gitea.token(PLUMBLINE).await).unwrap();
        let url = repository.url();
        let host = url.split('/').nth(2).unwrap();
        for line in [
            format!("plumb git-credential create gitea --kind token --host {host} --secret-file token"),
            format!(
                "plumb workspace create app --environment dev --repo-url {url} --repo-ref {MAIN} --dir app"
            ),
            format!("plumb repo connect {url} --git-host gitea"),
        ] {
            terminal.ok(&line).await;
        }
        Self { terminal, repository, number: 0 }
    }

    /// Returns the commit.
    async fn add_resource(&self, branch: &str, name: &str) -> String {
        let path = format!("app/{name}.tf");
        let code = format!("resource \"terraform_data\" \"{name}\" {{\n  input = local.size\n}}\n");
        self.repository.commit(ALICE, branch, &[(path.as_str(), Some(code.as_str()))]).await
    }

    /// Approves the plans that Plumbline's comment shows.
    async fn approve(&self, comment: &SeenComment) {
        self.repository.comment(BOB, self.number, &format!("plumb approve {}", plan_code(comment))).await;
    }

    async fn list(&self, line: &str) -> Vec<Value> {
        serde_json::from_value(self.terminal.json(line).await["items"].take()).unwrap()
    }

    async fn show(&self, run: &str) -> String {
        self.terminal.ok(&format!("plumb run show {run}")).await.stdout
    }

    /// Waits until Plumbline's only comment contains all of the texts.
    async fn comment_with(&self, texts: &[&str]) -> SeenComment {
        let probe = async || {
            let mut own = self.repository.comments(self.number).await;
            own.retain(|comment| comment.author == PLUMBLINE);
            assert!(own.len() <= 1, "{own:#?}");
            own.pop().filter(|comment| texts.iter().all(|text| comment.body.contains(text)))
        };
        self.wait(&format!("a comment with {texts:?}"), probe).await
    }

    async fn wait_for_success(&self, commit: &str, name: &str, description: &str) {
        let context = format!("plumbline/default/{name}");
        let probe = async || {
            let found = self.repository.statuses(commit).await.into_iter().find(|one| one.context == context);
            found.filter(|one| one.state == StatusState::Success && one.description.contains(description))
        };
        self.wait(&format!("{context} to succeed on {commit}"), probe).await;
    }

    /// Waits until the run of a commit has a status, and returns its ID.
    async fn run_of(&self, commit: &str, status: &str) -> String {
        let probe = async || {
            let runs = self.list("plumb run list").await;
            runs.into_iter().find(|run| run["commit_sha"] == commit && run["status"] == status)
        };
        let run = self.wait(&format!("the run of {commit} to be {status}"), probe).await;
        run["id"].as_str().unwrap().to_owned()
    }

    async fn wait<T>(&self, what: &str, probe: impl AsyncFn() -> Option<T>) -> T {
        let probe = || async { probe().await.ok_or_else(String::new) };
        if let Ok(found) = try_poll(DEADLINE, POLL_INTERVAL, probe).await {
            return found;
        }
        for line in DIAGNOSTICS {
            let printed = self.terminal.run(line).await;
            eprintln!("$ {line}\n{}{}", printed.stdout, printed.stderr);
        }
        for comment in self.repository.comments(self.number).await {
            eprintln!("Comment by {}:\n{}", comment.author, comment.body);
        }
        panic!("timed out waiting for {what}");
    }
}
