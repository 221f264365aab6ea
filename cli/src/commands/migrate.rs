//! `plumb migrate hcp`: copies an organization of HCP Terraform or Terraform Enterprise into a business unit.
//!
//! The whole organization is read before anything is written. Every step then compares both sides, so running the command
//! again resumes it: tags identify the copied workspaces, the server decides whether a state may be stored, and the
//! [`journal`] tells which side changed a setting. The only write to the source is the lock of a cutover.

mod checks;
mod cutover;
mod hcp;
mod journal;
mod links;
mod modules;
mod organization;
mod report;
mod rewrite;
mod secrets;
mod settings;
mod states;
mod token;
mod variable_sets;
mod variables;
mod workspaces;

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::{Args, Parser};
use serde_json::Value;

use self::hcp::Hcp;
use self::journal::Journal;
use self::organization::Organization;
use self::report::{Item, Report};
use self::secrets::Secrets;
use crate::api::routes;
use crate::app::App;
use crate::commands::business_units;
use crate::failure::Usage;
use crate::outcome::Outcome;
use crate::output::Progress;

const DEFAULT_HOST: &str = "app.terraform.io";

/// Move to Plumbline from another service.
#[derive(Debug, Parser)]
#[command(name = "migrate")]
pub(crate) enum MigrateCommand {
    /// Copy the workspaces, variables, states and modules of an HCP Terraform organization (admin only).
    #[command(
        after_help = "Uses the token of `terraform login`, or TF_TOKEN_app_terraform_io, and sends it only to that host.
New workspaces stay locked until --cutover. Run the command again to resume it, or to pick up later changes.

Examples:
  plumb migrate hcp acme --dry-run
  plumb migrate hcp acme --secrets secrets.json
  plumb migrate hcp acme --cutover --only web --only network
  plumb migrate hcp acme --cutover --rewrite .

Exit codes: 0 no problem and no plan with changes, 4 a plan has changes, 1 the report lists a problem."
    )]
    Hcp(HcpArgs),
}

/// `plumb migrate hcp`
#[derive(Debug, Args)]
pub(crate) struct HcpArgs {
    /// Name of the organization.
    #[arg(value_name = "ORG")]
    organization: String,
    /// Host name of HCP Terraform or Terraform Enterprise, with an optional port.
    #[arg(long, default_value = DEFAULT_HOST, value_parser = hcp::parse_host)]
    host: String,
    /// Report what would be copied, and change nothing.
    #[arg(long)]
    dry_run: bool,
    /// JSON file with the values of sensitive variables, in the form of the report's `missing_secrets`; - is stdin.
    #[arg(long, value_name = "FILE")]
    secrets: Option<PathBuf>,
    /// Lock each source workspace that has no problem, adopt its final state, and unlock its copy.
    #[arg(long)]
    cutover: bool,
    /// Cut over and rewrite only the workspace with this name in the source; repeatable (default: all).
    #[arg(long, value_name = "NAME", requires = "cutover")]
    only: Vec<String>,
    /// Cut over a workspace even if its plan destroys or replaces resources.
    #[arg(long, requires = "cutover")]
    allow_destroy: bool,
    /// What workspaces with a repository can do with uncommitted code; `plan` allows `terraform plan` (default: off).
    #[arg(long, value_name = "MODE", value_parser = ["off", "plan", "apply"])]
    uploads: Option<String>,
    /// Who can write states; `runs_and_people` allows `terraform import` and `terraform state` (default: `runs_only`).
    #[arg(long, value_name = "WHO", value_parser = ["runs_only", "runs_and_people"])]
    state_writes: Option<String>,
    /// Point the organization's `cloud` blocks and `remote` backends below this directory at Plumbline.
    #[arg(long, value_name = "DIR")]
    rewrite: Option<PathBuf>,
}

impl HcpArgs {
    fn selects(&self, workspace: &str) -> bool {
        self.only.is_empty() || self.only.iter().any(|name| name == workspace)
    }

    fn cuts_over(&self, workspace: &str) -> bool {
        self.cutover && self.selects(workspace)
    }
}

/// One invocation.
struct Migration<'a> {
    app: &'a App,
    args: &'a HcpArgs,
    hcp: &'a Hcp,
    source: &'a Organization,
    secrets: Secrets,
    journal: Journal,
    progress: Progress,
    /// By repository URL. A failure is kept, so that an unreachable repository is tried once.
    default_branches: BTreeMap<String, Result<String, String>>,
}

pub(crate) async fn run(app: &App, command: MigrateCommand) -> anyhow::Result<Outcome> {
    let MigrateCommand::Hcp(args) = command;
    let (report, mut journal) = tokio::select! {
        ended = Box::pin(migrate(app, &args)) => ended?,
        // Dropping the work removes the copies of states.
        _ = tokio::signal::ctrl_c() => {
            eprintln!("Interrupted. Run the same command again to resume; locks and plans that have started remain.");
            return Ok(Outcome::Interrupted);
        }
    };
    report.print(&app.screen)?;
    if let Some(path) = args.secrets.as_ref().filter(|path| path.is_file()) {
        app.screen
            .tell(&format!("{} holds secrets in plain text. Delete it after the migration.", path.display()));
    }
    journal.record_conflicts()?;
    Ok(report.outcome())
}

async fn migrate(app: &App, args: &HcpArgs) -> anyhow::Result<(Report, Journal)> {
    if let Some(directory) = args.rewrite.as_ref().filter(|directory| !directory.is_dir()) {
        return Err(Usage::error(format!("--rewrite {}: no such directory", directory.display())));
    }
    let secrets = Secrets::read(args.secrets.as_deref())?;
    let hcp = Hcp::new(&args.host, token::find(&args.host)?)?;
    let unit = business_units::find_or_only(app, app.client.business_unit()).await?;
    let progress = app.screen.progress();
    let source = Box::pin(Organization::read(&hcp, &args.organization, &progress)).await?;
    secrets.require_usable(&source)?;
    if let Some(name) = args.only.iter().find(|name| source.workspaces.iter().all(|it| it.name != **name)) {
        return Err(Usage::error(format!("--only {name}: the organization has no such workspace")));
    }
    let scope = format!("{} {} {} {}", app.server(), unit.id, args.host, args.organization.to_lowercase());
    let journal = Journal::open(&scope, args.dry_run)?;
    let default_branches = BTreeMap::new();
    let mut migration =
        Migration { app, args, hcp: &hcp, source: &source, secrets, journal, progress, default_branches };
    let mut report = Report { dry_run: args.dry_run, ..Report::default() };
    report.organization.not_copied.clone_from(&source.not_copied);
    Box::pin(migration.copy(&mut report)).await?;
    if let Some(directory) = &args.rewrite {
        migration.rewrite(directory, &unit.slug, &mut report);
    }
    report.missing_secrets = migration.secrets.missing;
    Ok((report, migration.journal))
}

impl Migration<'_> {
    /// Each pass covers all workspaces, because a plan needs the modules, and the states that its code reads.
    async fn copy(&mut self, report: &mut Report) -> anyhow::Result<()> {
        let organization = self.source;
        let sources = &organization.workspaces;
        let existing: Vec<Value> = self.app.client.call(routes::LIST_WORKSPACES, []).all().await?;
        // Also the first write, which stops a caller who is not an admin.
        Box::pin(self.copy_alias(&mut report.organization)).await?;
        let modules = Box::pin(self.copy_modules(&mut report.organization)).await?;
        for (index, source) in sources.iter().enumerate() {
            self.step(index, "settings and variables");
            let mut item = Item::new(&source.name);
            let result = Box::pin(self.copy_workspace(source, &existing, &mut item)).await;
            item.notes.attempted(result);
            report.items.push(item);
        }
        report.organization.kept.extend(self.orphans(&existing));
        Box::pin(self.copy_variable_sets(report)).await?;
        let ids = links::ids(sources, &report.items);
        for (index, (source, item)) in sources.iter().zip(&mut report.items).enumerate() {
            self.step(index, "state");
            let result = Box::pin(self.copy_links(source, &ids, item)).await;
            item.notes.attempted(result);
            let result = Box::pin(self.adopt_state(source, item)).await;
            item.notes.attempted(result);
        }
        Box::pin(self.await_modules(&modules, &mut report.organization)).await;
        for (source, item) in sources.iter().zip(&mut report.items) {
            let result = Box::pin(self.start_plan(source, item)).await;
            item.notes.attempted(result);
        }
        for (source, item) in sources.iter().zip(&mut report.items) {
            Box::pin(self.finish_plan(item)).await;
            let result = Box::pin(self.cut_over(source, item)).await;
            item.notes.attempted(result);
        }
        self.warn_if_separated(&mut report.items);
        Ok(())
    }

    fn step(&self, index: usize, subject: &str) {
        let workspaces = &self.source.workspaces;
        let line = format!("[{}/{}] {}: {subject}", index + 1, workspaces.len(), workspaces[index].name);
        self.progress.now(&line);
        self.progress.line(&line);
    }
}
