//! `plumb init`: from a checkout to a first plan.
//!
//! Invariants: it starts only plans, and only where the server lists no need. Nothing is imported until every question is
//! answered. It keeps no progress of its own, so running it again resumes it.

mod accounts;
mod answers;
mod connection;
mod questions;
mod scan;
mod source;
mod stacks;

use clap::Args;
use plumbline_core::formats::text::shell_word;
use serde_json::{Value, json};

use self::answers::Answers;
use self::questions::Questions;
use self::source::Source;
use self::stacks::Stack;
use super::repositories::Forge;
use super::runs::{self, Follow, Logs};
use super::workspaces::{needs, pair};
use crate::api::views::Run;
use crate::api::{Document, routes};
use crate::app::App;
use crate::checkout::{Checkout, Remote};
use crate::outcome::Outcome;

/// Stacks that one invocation asks about, and plans.
const PLANS_MAX: usize = 3;

/// `plumb init`
#[derive(Debug, Args)]
#[command(
    after_help = "Imports the stacks at or below the current directory, and plans up to 3. It applies nothing, and can be repeated.
Exit codes: 0 success, 1 a plan failed or no stack is ready, 2 answers are missing and there is no terminal.

Examples:
  plumb init
  plumb init --yes --aws-account-id 123456789012 --var size=s --secret-var db_password"
)]
pub(crate) struct InitArgs {
    /// Accept every default: keep backends, use the accounts that the code names, and relax an unconfigured scan.
    #[arg(long, short)]
    yes: bool,
    /// Git repository URL (default: the remote `origin`).
    #[arg(long, value_name = "URL")]
    repo_url: Option<String>,
    /// Branch or tag that new workspaces track (default: that of the existing ones, or the default branch).
    #[arg(long = "ref", value_name = "REF")]
    reference: Option<String>,
    /// Store a Git token for this repository, from the first line of stdin. Runs can read it.
    #[arg(long)]
    token_stdin: bool,
    /// Git provider, for pull requests on a self-hosted one.
    #[arg(long, value_enum, hide_possible_values = true, value_name = "github|gitlab|gitea|forgejo|none")]
    forge: Option<Forge>,
    /// Poll for changes instead of registering a webhook (default if the server is on this machine).
    #[arg(long)]
    poll_only: bool,
    /// Do not let pushes and pull requests start runs.
    #[arg(long, conflicts_with_all = ["forge", "poll_only"])]
    no_connect: bool,
    /// For stacks with a backend: keep it, start empty because nothing is deployed, or adopt the state later.
    #[arg(long, value_parser = answers::STATE_CHOICES)]
    state: Option<String>,
    /// Value of a required variable, for every stack that lacks it; repeat for more.
    #[arg(long = "var", value_name = "KEY=VALUE", value_parser = pair)]
    vars: Vec<(String, String)>,
    /// Like --var for a secret, read from the environment variable of the same name.
    #[arg(long = "secret-var", value_name = "KEY")]
    exported_names: Vec<String>,
    /// Registered AWS account for the stacks that lack one, unless their code names another.
    #[arg(long, value_name = "ID")]
    aws_account_id: Option<String>,
    /// Register that account with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY from the environment.
    #[arg(long, requires = "aws_account_id")]
    store_aws_keys: bool,
    /// Registered GCP project for the stacks that lack one.
    #[arg(long, value_name = "ID")]
    gcp_project_id: Option<String>,
    /// Registered Azure subscription for the stacks that lack one.
    #[arg(long, value_name = "ID")]
    azure_subscription_id: Option<String>,
    /// Findings that block runs in the whole business unit, if its scan is not configured yet.
    #[arg(long, value_parser = scan::BLOCK_ON)]
    block_on: Option<String>,
    /// Whether a run with blocking findings still plans, if the scan is not configured yet.
    #[arg(long, value_name = "ORDER", value_parser = scan::ORDER)]
    scan_order: Option<String>,
    /// Start no plan, and ask nothing about the stacks.
    #[arg(long)]
    no_plan: bool,
}

pub(crate) async fn run(app: &App, args: InitArgs) -> anyhow::Result<Outcome> {
    let (source, stacks) = Box::pin(set_up(app, &args)).await?;
    let ready = Vec::from_iter(stacks.iter().filter(|stack| stack.is_ready()));
    let connected = Box::pin(connection::ensure(app, &args, &source, &ready)).await;
    let planned = &ready[..if args.no_plan { 0 } else { ready.len().min(PLANS_MAX) }];
    let Some(plans) = Box::pin(plan(app, planned)).await? else { return Ok(Outcome::Interrupted) };

    let candidates = Vec::from_iter(stacks.iter().map(|stack| stack.candidate.clone()));
    needs::note_only(&app.screen, &candidates, |_, need| need["is_undetermined"] != true);
    if !args.no_plan && planned.len() < stacks.len() {
        app.screen.note(&format!(
            "Planned {} of {} stacks. For another, supply what it needs and run `plumb init` in its directory. To plan a \
             Helm chart, or to ignore a need: plumb plan NAME",
            planned.len(),
            stacks.len()
        ));
    }
    if app.screen.json {
        let result = json!({ "repo_url": source.url.as_str(), "stacks": candidates, "runs": plans });
        app.screen.document(&Document::of(&result))?;
    }
    // A webhook that cannot be registered does not prevent the plans.
    let mut steps = connected?;
    let is_planned = |run: &Value| run["status"] == "planned";
    if let Some((stack, _)) = planned.iter().zip(&plans).find(|(_, run)| is_planned(run)) {
        steps.insert(0, format!("plumb apply {}", shell_word(&stack.name)));
    }
    if !steps.is_empty() {
        let lines =
            Vec::from_iter(steps.iter().enumerate().map(|(at, step)| format!("  {}. {step}", at + 1)));
        app.screen.note(&format!("Next steps:\n{}", lines.join("\n")));
    }
    Ok(Outcome::of(args.no_plan || (!plans.is_empty() && plans.iter().all(is_planned))))
}

/// Imports the stacks and stores the answers. Returns the stacks with the needs that remain.
async fn set_up(app: &App, args: &InitArgs) -> anyhow::Result<(Source, Vec<Stack>)> {
    let mut answers = Answers::new(app, args)?;
    let mut questions = Questions::new(args.yes);
    // Read first: it requires one business unit, while a superadmin's lists would span all of them.
    let scan_settings = app.client.call(routes::GET_CHECKOV, []).send().await?;
    let checkout = Checkout::current().await;
    let directory = checkout.as_ref().map_or(".", |checkout| checkout.directory.as_str());
    let mut source = Source::find(app, args, checkout.as_ref().and_then(origin)).await?;
    let found = Box::pin(source.open(app, args, &questions)).await?;
    if let Some(checkout) = &checkout
        && let Some(remote) = origin(checkout)
    {
        let reference = found["ref"].as_str().unwrap_or_default();
        let warning = |difference: String| {
            format!("Plumbline reads {reference} from the remote, but this checkout {difference}.")
        };
        runs::warn(&app.screen, checkout.differences(remote, reference).await.into_iter().map(warning));
    }
    let mut stacks = stacks::select(&found, &source, directory)?;
    let read = found["ref"].as_str().unwrap_or_default();
    runs::warn(&app.screen, stacks.iter().filter_map(|stack| stack.branch_warning(&source.existing, read)));

    Box::pin(answers.collect(&mut questions, &stacks)).await?;
    let scan = scan::ask(app, args, scan_settings, &mut questions)?;
    questions.finish()?;

    if let Some(change) = scan {
        change.store(app).await?;
    }
    let has_imported = stacks::import(app, &found, &mut stacks).await?;
    let has_supplied = Box::pin(answers.store(&stacks)).await?;
    if has_imported || has_supplied {
        stacks = stacks::select(&source.discover(app).await?, &source, directory)?;
    }
    Ok((source, stacks))
}

/// `origin`, or else the only remote. The last URL of a remote is the expanded one.
fn origin(Checkout { remotes, .. }: &Checkout) -> Option<&Remote> {
    remotes.iter().rfind(|one| one.name == "origin" || remotes.iter().all(|other| other.name == one.name))
}

/// Plans the stacks concurrently, and returns their runs. `None` if the user pressed Ctrl-C.
async fn plan(app: &App, stacks: &[&Stack]) -> anyhow::Result<Option<Vec<Value>>> {
    let mut ids = Vec::new();
    for stack in stacks {
        let body = json!({ "workspace_id": stack.workspace_id, "command": "plan" });
        let run: Run =
            app.client.call(routes::TRIGGER_RUN, []).body(body).creates(None).send().await?.read()?;
        ids.push(run.id);
    }
    let mut plans = Vec::new();
    for (stack, id) in stacks.iter().zip(&ids) {
        app.screen.note(&format!("Planning {}", stack.name));
        let follow = Follow::from_beginning(app, id, Logs::Hidden);
        let Some(run) = Box::pin(runs::until_settled(app, follow)).await? else { return Ok(None) };
        if !app.screen.json {
            let ending = Box::pin(runs::ending(app, &run)).await?;
            app.screen.print(&format!("{ending}\n{}: {}", stack.name, app.server().run_link(id)))?;
        }
        plans.push(run.read()?);
    }
    Ok(Some(plans))
}
