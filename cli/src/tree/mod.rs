//! The command tree that `plumb` parses and runs: the released commands of [`crate::args`], and all later ones.

mod extended;
pub(crate) mod released;
mod spellings;

use clap::{CommandFactory as _, Parser, Subcommand};

use self::extended::Extended::{self, Added, Released};
pub use self::spellings::parse;
use crate::app::App;
use crate::args::{self, GlobalArgs};
use crate::commands::prices;
use crate::commands::workspaces::{
    assign, aws_profiles, backends, identity_tokens, locks, overview, profiles,
};
use crate::commands::{
    self, approval_rules, auto_apply, business_units, catalog, drift, exceptions, gates, grants, init,
    instances, integrations, migrate, modules, pools, repositories, resource_details, resources, rules, runs,
    schedules, setup, state_locks, status, teams, tfstates, upgrades, users, variables, workspaces,
};
use crate::help;
use crate::outcome::Outcome;
use crate::output::Screen;

/// Plan, review, approve and apply Terraform and Helm changes with Plumbline.
#[derive(Parser)]
#[command(name = "plumb", version, max_term_width = 100)]
pub(crate) struct Plumb {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(subcommand)]
    command: Extended<args::Command, Command>,
}

#[derive(Subcommand)]
#[allow(clippy::large_enum_variant, reason = "a process has one value")]
enum Command {
    /// Set up the stacks of this Git checkout, and plan them.
    Init(init::InitArgs),
    #[command(flatten)]
    Shortcut(runs::shortcuts::Shortcut),
    /// Show what needs attention, such as approvals and drift.
    #[command(after_help = "Exits with 0 whatever it finds, and with 1 if the status cannot be read.")]
    Status,
    Lock(locks::LockArgs),
    /// Unlock a workspace that you locked. Admins can unlock any workspace.
    #[command(after_help = "For Terraform's state lock, see `plumb state force-unlock`.")]
    Unlock(locks::UnlockArgs),
    /// Show a workspace's Terraform outputs. Sensitive values are hidden by default.
    #[command(alias = "outputs")]
    Output(resources::OutputsArgs),
    #[command(subcommand)]
    Rule(rules::RuleCommand),
    #[command(subcommand)]
    Gate(gates::GateCommand),
    #[command(subcommand)]
    Exception(exceptions::ExceptionCommand),
    /// Export, compare and apply a business unit's setup as a YAML file.
    #[command(subcommand)]
    Setup(setup::SetupCommand),
    #[command(subcommand, visible_alias = "ws")]
    Workspace(Extended<workspaces::WorkspaceCommand, Workspace>),
    #[command(subcommand)]
    State(Extended<tfstates::StateCommand, State>),
    #[command(subcommand, visible_alias = "variable")]
    Var(Extended<variables::VariableCommand, variables::import::ImportCommand>),
    #[command(subcommand)]
    Admin(Extended<commands::admin::AdminCommand, Admin>),
    #[command(subcommand)]
    Audit(Extended<commands::audit::AuditCommand, Audit>),
    #[command(subcommand)]
    Run(Extended<runs::RunCommand, runs::Added>),
    #[command(subcommand)]
    Drift(Extended<drift::DriftCommand, Drift>),
    #[command(subcommand)]
    Repo(Extended<repositories::RepoCommand, repositories::rules::RuleExtension>),
    #[command(subcommand)]
    ApprovalRule(Extended<approval_rules::ApprovalRuleCommand, approval_rules::Added>),
    #[command(subcommand)]
    Schedule(Extended<schedules::ScheduleCommand, schedules::Added>),
    #[command(subcommand, visible_aliases = ["unit", "bu"])]
    BusinessUnit(Extended<business_units::BusinessUnitCommand, business_units::Added>),
    #[command(subcommand)]
    Catalog(Extended<catalog::CatalogCommand, Catalog>),
    #[command(subcommand)]
    User(Extended<users::UserCommand, users::Added>),
    #[command(subcommand)]
    Integration(Extended<integrations::IntegrationCommand, Integration>),
    #[command(subcommand)]
    Instance(instances::Command),
    #[command(flatten)]
    Grants(grants::GrantExtension),
    #[command(subcommand)]
    Team(teams::TeamCommand),
    #[command(subcommand)]
    Pool(pools::PoolCommand),
    #[command(subcommand)]
    Prices(prices::PriceCommand),
    #[command(subcommand)]
    Module(modules::ModuleCommand),
    #[command(subcommand)]
    Upgrade(upgrades::UpgradeCommand),
    #[command(subcommand)]
    Resource(resource_details::ResourceCommand),
    #[command(subcommand)]
    AutoApply(auto_apply::AutoApplyCommand),
    #[command(subcommand)]
    Migrate(migrate::MigrateCommand),
}

#[derive(Subcommand)]
enum Workspace {
    #[command(flatten)]
    Assign(assign::AssignCommand),
    #[command(flatten)]
    AwsProfiles(aws_profiles::AwsProfileCommand),
    #[command(flatten)]
    Overview(overview::OverviewCommand),
    #[command(flatten)]
    Backend(backends::BackendCommand),
    /// List, set or remove the audiences, such as Vault, for which runs get an identity token.
    IdentityTokens(identity_tokens::TokenArgs),
    #[command(subcommand)]
    File(workspaces::files::FileCommand),
    Unblock(workspaces::unblock::UnblockArgs),
    #[command(hide = true)]
    Unlock(locks::UnlockArgs),
    /// Plan workspaces, and show whether each matches its state, differs, or is new.
    Verdict(workspaces::verdicts::VerdictArgs),
    /// List the executor profiles that this business unit's workspaces can use.
    Profiles,
}

#[derive(Subcommand)]
enum State {
    #[command(subcommand)]
    Quarantine(Extended<tfstates::QuarantineCommand, tfstates::pulls::PullCommand>),
    /// Download every state of a business unit, with the steps to continue without Plumbline.
    #[command(after_help = tfstates::exports::HELP)]
    Export(tfstates::exports::ExportArgs),
    /// Download the last state of a deleted workspace, until retention removes it (admin only).
    PullDeleted(tfstates::pulls::DeletedArgs),
    /// Show who holds a workspace's state lock.
    ShowLock {
        /// Workspace name or ID.
        workspace: String,
    },
}

#[derive(Subcommand)]
enum Admin {
    /// Show what the current or proposed retention settings would remove. Changes nothing.
    Retention(commands::retention::RetentionArgs),
}

#[derive(Subcommand)]
enum Audit {
    Verify {
        #[command(flatten)]
        source: commands::audit::VerifyArgs,
        /// Continue the interrupted verification of this server and business unit.
        #[arg(long, conflicts_with = "file")]
        resume: bool,
    },
}

#[derive(Subcommand)]
enum Drift {
    #[command(flatten)]
    Repairs(drift::repairs::RepairCommand),
    #[command(flatten)]
    Additions(drift::additions::AdditionCommand),
}

#[derive(Subcommand)]
enum Catalog {
    Show {
        /// Service whose sizes and inputs to show.
        service: Option<String>,
    },
    /// Show what the gates would find in an order of each service of a catalog file (superadmin only).
    Scan {
        /// Path of the catalog file.
        file: std::path::PathBuf,
    },
    #[command(subcommand)]
    Namespace(catalog::namespaces::NamespaceCommand),
}

#[derive(Subcommand)]
enum Integration {
    /// List all integrations and their settings, with secrets masked (operator or admin).
    List,
}

/// The definition of every command.
pub fn command() -> clap::Command {
    help::summarize(spellings::add_aliases(Plumb::command()))
}

impl Plumb {
    pub(crate) async fn run(self) -> anyhow::Result<Outcome> {
        let Self { global, command } = self;
        let command = match command {
            Released(command) => command,
            // `catalog validate` needs no server.
            Added(Command::Catalog(Released(command))) => args::Command::Catalog(command),
            // Neither does `audit verify --file`.
            Added(Command::Audit(Added(Audit::Verify { source, resume: false }))) => {
                args::Command::Audit(commands::audit::AuditCommand::Verify(source))
            }
            Added(Command::Prices(prices::PriceCommand::Download(args))) => {
                return Box::pin(prices::download(&Screen::new(&global), args)).await;
            }
            Added(command) => return Box::pin(command.run(&App::new(&global)?)).await,
        };
        Box::pin(commands::run(args::Args { global, command })).await
    }
}

impl Command {
    async fn run(self, app: &App) -> anyhow::Result<Outcome> {
        match self {
            Self::Init(args) => Box::pin(init::run(app, args)).await,
            Self::Shortcut(command) => Box::pin(runs::shortcuts::run(app, command)).await,
            Self::Prices(prices::PriceCommand::Download(args)) => prices::download(&app.screen, args).await,
            Self::Prices(prices::PriceCommand::Import { file }) => prices::import(app, &file).await,
            Self::Status => status::run(app).await,
            Self::Lock(args) => locks::run(app, args).await,
            Self::Unlock(args) | Self::Workspace(Added(Workspace::Unlock(args))) => {
                locks::unlock(app, args).await
            }
            Self::Output(args) => resources::outputs(app, args).await,
            Self::Rule(command) => rules::run(app, command).await,
            Self::Gate(command) => gates::run(app, command).await,
            Self::Exception(command) => exceptions::run(app, command).await,
            Self::Setup(command) => Box::pin(setup::run(app, command)).await,
            Self::Workspace(Released(command)) => workspaces::run(app, command).await,
            Self::Workspace(Added(Workspace::Assign(command))) => assign::run(app, command).await,
            Self::Workspace(Added(Workspace::Verdict(args))) => workspaces::verdicts::run(app, args).await,
            Self::Workspace(Added(Workspace::AwsProfiles(command))) => aws_profiles::run(app, command).await,
            Self::Workspace(Added(Workspace::Overview(command))) => overview::run(app, command).await,
            Self::Workspace(Added(Workspace::Backend(command))) => backends::run(app, command).await,
            Self::Workspace(Added(Workspace::File(command))) => workspaces::files::run(app, command).await,
            Self::Workspace(Added(Workspace::Profiles)) => profiles::list(app).await,
            Self::Workspace(Added(Workspace::Unblock(args))) => workspaces::unblock::run(app, args).await,
            Self::Workspace(Added(Workspace::IdentityTokens(args))) => identity_tokens::run(app, args).await,
            Self::State(Released(command)) => tfstates::run(app, command).await,
            Self::State(Added(State::Quarantine(Released(command)))) => {
                tfstates::quarantine(app, command).await
            }
            Self::State(Added(State::Quarantine(Added(command)))) => {
                tfstates::pulls::quarantined(app, command).await
            }
            Self::State(Added(State::Export(args))) => tfstates::exports::run(app, args).await,
            Self::State(Added(State::PullDeleted(args))) => tfstates::pulls::deleted(app, args).await,
            Self::State(Added(State::ShowLock { workspace })) => {
                state_locks::run(app, state_locks::LockCommand::Show { workspace }).await
            }
            Self::Admin(Released(command)) => commands::admin::run(app, command).await,
            Self::Admin(Added(Admin::Retention(args))) => commands::retention::preview(app, &args).await,
            Self::Audit(Released(command)) => commands::audit::run(app, command).await,
            Self::Audit(Added(Audit::Verify { resume, .. })) => {
                commands::audit::online::verify(app, resume).await
            }
            Self::Var(Released(command)) => variables::run(app, command).await,
            Self::Var(Added(command)) => variables::import::run(app, command).await,
            Self::Run(Released(command)) => Box::pin(runs::run(app, command)).await,
            Self::Run(Added(command)) => Box::pin(command.run(app)).await,
            Self::Drift(Released(command)) => drift::run(app, command).await,
            Self::Drift(Added(Drift::Repairs(command))) => drift::repairs::run(app, command).await,
            Self::Drift(Added(Drift::Additions(command))) => drift::additions::run(app, command).await,
            Self::Repo(Released(command)) => repositories::run(app, command).await,
            Self::Repo(Added(command)) => repositories::rules::run(app, command).await,
            Self::ApprovalRule(Released(command)) => approval_rules::run(app, command).await,
            Self::ApprovalRule(Added(command)) => command.run(app).await,
            Self::Schedule(Released(command)) => schedules::run(app, command).await,
            Self::Schedule(Added(command)) => command.run(app).await,
            Self::BusinessUnit(Released(command)) => business_units::run(app, command).await,
            Self::BusinessUnit(Added(command)) => command.run(app).await,
            Self::Catalog(Released(command)) => catalog::run(app, command).await,
            Self::Catalog(Added(Catalog::Show { service })) => match service {
                Some(name) => catalog::service::show(app, &name).await,
                None => catalog::run(app, catalog::CatalogCommand::Show).await,
            },
            Self::Catalog(Added(Catalog::Scan { file })) => catalog::scans::run(app, &file).await,
            Self::Catalog(Added(Catalog::Namespace(command))) => catalog::namespaces::run(app, command).await,
            Self::User(Released(command)) => users::run(app, command).await,
            Self::User(Added(command)) => command.run(app).await,
            Self::Integration(Released(command)) => integrations::run(app, command).await,
            Self::Integration(Added(Integration::List)) => integrations::list(app).await,
            Self::Instance(command) => command.run(app).await,
            Self::Grants(command) => grants::run(app, command).await,
            Self::Team(command) => teams::run(app, command).await,
            Self::Pool(command) => Box::pin(pools::run(app, command)).await,
            Self::Upgrade(command) => Box::pin(upgrades::run(app, command)).await,
            Self::Module(command) => modules::run(app, command).await,
            Self::Resource(command) => resource_details::run(app, command).await,
            Self::AutoApply(command) => auto_apply::run(app, command).await,
            Self::Migrate(command) => migrate::run(app, command).await,
        }
    }
}
