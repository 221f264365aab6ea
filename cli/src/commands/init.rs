//! `plumb init`: from a checkout to a verdict for each stack.
//!
//! Invariants: it starts only plans. Files and logins leave this machine only after a typed yes or their own flag. Nothing is
//! imported until the questions about the stacks are answered. It keeps no progress, so running it again resumes it.

mod accounts;
mod answers;
mod aws_logins;
mod connection;
mod findings;
mod ignored_files;
mod local_states;
mod plans;
mod questions;
mod scan;
mod selection;
mod source;
mod stacks;
mod state_check;
mod uploads;
mod var_files;
mod writes;

use clap::Args;
use serde_json::{Value, json};

use self::accounts::Accounts;
use self::answers::Answers;
use self::questions::Questions;
use self::source::Source;
use self::stacks::Stack;
use super::repositories::Forge;
use super::workspaces::{needs, pair, verdicts};
use crate::api::{Document, routes};
use crate::app::App;
use crate::checkout::Checkout;
use crate::outcome::Outcome;

/// `plumb init`
#[derive(Debug, Args)]
#[command(
    after_help = "Imports and plans the stacks at or below the current directory, and shows whether each matches its state.
It applies nothing, and can be repeated.
Exit codes: 0 success, 1 a plan failed, findings block or no stack is ready, 2 answers are missing and there is no terminal.

Examples:
  plumb init
  plumb init --yes --use-aws-login --upload-files --accept-findings
  plumb init --yes --aws-account-id 123456789012 --var size=s --secret-var db_password"
)]
pub(crate) struct InitArgs {
    /// Import every stack, check and keep backends, and relax an unconfigured scan. Uploads nothing, and accepts no findings.
    #[arg(long, short)]
    yes: bool,
    /// Leave out the stack with this name, or those at or below this path; repeat for more.
    #[arg(long, value_name = "NAME|PATH")]
    skip: Vec<String>,
    /// Upload your current AWS login, or renew it. Runs use it until it expires, for at most 12 hours.
    #[arg(long)]
    use_aws_login: bool,
    /// Use the login of an AWS profile for the stack with this name, or those at or below this path; repeat for more accounts.
    #[arg(long = "aws-profile", value_name = "NAME|PATH=PROFILE", value_parser = pair, conflicts_with = "aws_account_id")]
    aws_profiles: Vec<(String, String)>,
    /// Upload the checkout's local states and backend settings, and the new or changed files that stacks read and Git lacks.
    #[arg(long)]
    upload_files: bool,
    /// Remove the workspace variables that would override a value of an uploaded var file.
    #[arg(long, requires = "upload_files")]
    replace_variables: bool,
    /// Accept the scan findings of the first plans as the baseline.
    #[arg(long, conflicts_with = "no_plan")]
    accept_findings: bool,
    /// Also import destroyed stacks, and those without a state beside deployed ones.
    #[arg(long)]
    include_new: bool,
    /// Do not ask the backends which states exist.
    #[arg(long)]
    no_check: bool,
    /// Git repository URL (default: the remote `origin`).
    #[arg(long, value_name = "URL")]
    repo_url: Option<String>,
    /// Branch or tag that new workspaces track (default: that of the existing ones, or the default branch).
    #[arg(long = "ref", value_name = "REF")]
    reference: Option<String>,
    /// Store a Git token for this repository, from the first line of stdin. Executors receive it.
    #[arg(long)]
    token_stdin: bool,
    /// Product of a self-hosted Git host, for pull requests.
    #[arg(
        long = "git-host",
        value_enum,
        hide_possible_values = true,
        value_name = "github|gitlab|gitea|forgejo|none"
    )]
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
    /// Registered AWS account for the stacks and profiles that lack one, unless their code names another.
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

impl InitArgs {
    /// The most specific `--aws-profile` that selects the stack.
    fn aws_profile(&self, stack: &Stack) -> Option<&str> {
        let matching = self.aws_profiles.iter().filter(|(word, _)| selection::selects(word, stack));
        matching
            .max_by_key(|(word, _)| (*word == stack.name, word.len()))
            .map(|(_, profile)| profile.as_str())
    }

    fn uses_existing_states(&self) -> bool {
        self.state.as_deref().is_none_or(|choice| choice == "keep")
    }
}

pub(crate) async fn run(app: &App, args: InitArgs) -> anyhow::Result<Outcome> {
    let mut questions = Questions::new(&args);
    // Read first: it requires one business unit, while a superadmin's lists would span all of them.
    let scan_settings = app.client.call(routes::GET_CHECKOV, []).send().await?;
    let (source, stacks) = Box::pin(set_up(app, &args, &mut questions, &scan_settings)).await?;
    let planned = Vec::from_iter(stacks.iter().filter(|stack| !args.no_plan && stack.can_plan()));
    let Some(plans) = Box::pin(plans::run(app, planned)).await? else { return Ok(Outcome::Interrupted) };
    let is_enforced = scan_settings.read::<Value>()?["mode"] == "enforce";
    let passes_scan = !is_enforced || Box::pin(findings::offer(app, &args, &questions, &plans)).await?;
    let verdicts = if args.no_plan { Vec::new() } else { plans::verdicts(app, &stacks).await? };
    let connected = Box::pin(connection::ensure(app, &args, &source, &stacks, &verdicts)).await;

    let candidates = Vec::from_iter(
        stacks.iter().filter(|stack| stack.omission.is_none()).map(|stack| stack.candidate.clone()),
    );
    needs::note_only(&app.screen, &candidates, |_, need| need["is_undetermined"] != true);
    if app.screen.json {
        let result = json!({ "repo_url": source.url.as_str(), "stacks": candidates, "runs": plans, "verdicts": verdicts });
        app.screen.document(&Document::of(&result))?;
    } else if !verdicts.is_empty() {
        verdicts::print(&app.screen, &verdicts)?;
    }
    // A webhook that cannot be registered does not hide the verdicts.
    let steps = [plans::next_steps(&verdicts), connected?].concat();
    if !steps.is_empty() {
        let lines =
            Vec::from_iter(steps.iter().enumerate().map(|(at, step)| format!("  {}. {step}", at + 1)));
        app.screen.note(&format!("Next steps:\n{}", lines.join("\n")));
    }
    let are_planned = !plans.is_empty() && plans.iter().all(|run| run["status"] == "planned");
    Ok(Outcome::of(args.no_plan || (are_planned && passes_scan)))
}

/// Imports the stacks and stores the answers. Returns the stacks with the needs that remain.
async fn set_up(
    app: &App,
    args: &InitArgs,
    questions: &mut Questions,
    scan_settings: &Document,
) -> anyhow::Result<(Source, Vec<Stack>)> {
    let answers = Answers::new(args)?;
    let checkout = Checkout::current().await;
    let mut source = Source::find(app, args, checkout).await?;
    let found = Box::pin(source.open(app, args, questions)).await?;
    let mut stacks = selection::list(&found, &source)?;
    source.warn_of_differences(app, &found, &stacks).await;
    for (word, _) in &args.aws_profiles {
        let is_used = stacks.iter().any(|stack| selection::selects(word, stack));
        anyhow::ensure!(is_used, "--aws-profile {word} matches no stack; paths start at the repository root");
    }
    let dropped = selection::ask(app, args, questions, &mut stacks)?;
    Box::pin(uploads::find(app, &source, &mut stacks)).await?;

    let mut accounts = Accounts::new(app, args);
    Box::pin(accounts.link(questions, &source, &mut stacks)).await?;
    if found["can_check_states"] == true && state_check::ask(args, questions, &stacks)? {
        accounts.register().await?;
        let checked =
            Box::pin(state_check::run(app, &mut source, &stacks, accounts.sole_aws_account())).await?;
        stacks = selection::list(&checked, &source)?;
        stacks.retain(|stack| !dropped.contains(stack));
        Box::pin(uploads::find(app, &source, &mut stacks)).await?;
        state_check::conclude(app, args, &checked, &mut stacks);
        Box::pin(accounts.link(questions, &source, &mut stacks)).await?;
    }
    anyhow::ensure!(!stacks.is_empty(), "no stack is selected, so nothing was imported");
    uploads::ask(app, args, questions, &mut stacks)?;
    answers.collect(app, questions, &mut stacks)?;
    questions.finish()?;

    scan::configure(app, args, scan_settings).await?;
    accounts.register().await?;
    Box::pin(writes::store(app, &source, &found, &mut stacks)).await?;
    Ok((source, stacks))
}
