//! The command tree of `plumb`. To add a command, see `docs/contributing/extending.md`.

mod dispatch;
mod spellings;

use clap::{CommandFactory as _, Parser, Subcommand};

pub use self::spellings::parse;
use crate::commands::workspaces::locks;
use crate::commands::{
    admin, api_keys, approval_rules, approvals, audit, auto_apply, backends, business_units, catalog,
    changelog, ci_logins, cloud_accounts, completions, config, doctor, drift, exceptions, forge_identities,
    gates, git_credentials, grants, init, instances, integrations, inventory, logins, migrate, modules,
    passwords, policies, pools, prices, repositories, resource_details, resources, rules, runs, schedules,
    sessions, setup, tasks, teams, terraform, tfstates, upgrades, users, variable_sets, variables,
    workspaces,
};
use crate::flags::GlobalArgs;
use crate::help;

/// Plan, review, approve and apply Terraform and Helm changes with Plumbline.
#[derive(Parser)]
#[command(name = "plumb", version, max_term_width = 100)]
pub(crate) struct Plumb {
    #[command(flatten)]
    global: GlobalArgs,
    #[command(subcommand)]
    command: Command,
}

#[derive(Subcommand)]
#[allow(clippy::large_enum_variant, reason = "a process has one value")]
enum Command {
    /// Sign in to a Plumbline server.
    Login(logins::LoginArgs),
    /// Sign out and remove the saved credentials.
    Logout(sessions::LogoutArgs),
    /// Show the signed-in user and their roles, or the API key in use.
    Whoami,
    /// Change your password.
    Password(passwords::PasswordArgs),
    /// Accept an invitation and set your password.
    AcceptInvite(passwords::AcceptInviteArgs),
    /// List and end your sign-in sessions.
    #[command(subcommand)]
    Session(sessions::SessionCommand),
    /// Create, import and manage workspaces.
    #[command(subcommand, visible_alias = "ws")]
    Workspace(workspaces::WorkspaceCommand),
    /// Manage Terraform and environment variables.
    #[command(subcommand, visible_alias = "variable")]
    Var(variables::VariableCommand),
    /// Manage sets of variables shared between workspaces.
    #[command(subcommand)]
    VariableSet(variable_sets::VariableSetCommand),
    /// Start and inspect plan, apply, destroy and drift runs.
    #[command(subcommand)]
    Run(runs::RunCommand),
    /// Schedule recurring plans, drift checks, applies and destroys.
    #[command(subcommand)]
    Schedule(schedules::ScheduleCommand),
    /// Check workspaces for drift and show the reports.
    #[command(subcommand)]
    Drift(drift::DriftCommand),
    /// Find cloud resources that Terraform does not manage, and import them.
    #[command(subcommand)]
    Inventory(inventory::InventoryCommand),
    /// Review a run's plan and approve it.
    Approve(approvals::ApproveArgs),
    /// Reject a run's plan.
    Reject(approvals::RejectArgs),
    /// Connect Git repositories, and inspect their pull requests and webhook deliveries.
    #[command(subcommand)]
    Repo(repositories::RepoCommand),
    /// Link your GitHub, GitLab or Forgejo account to use pull request commands.
    #[command(subcommand)]
    GitHost(forge_identities::ForgeCommand),
    /// Manage the changelog of merged pull requests and manual entries.
    #[command(subcommand)]
    Changelog(changelog::ChangelogCommand),
    /// Manage rules for who must approve plans.
    #[command(subcommand)]
    ApprovalRule(approval_rules::ApprovalRuleCommand),
    /// Manage and test Rego policies that check plans.
    #[command(subcommand)]
    Policy(policies::PolicyCommand),
    /// Order and manage instances of catalog services.
    #[command(subcommand)]
    Instance(instances::InstanceCommand),
    /// View and update the service catalog.
    #[command(subcommand)]
    Catalog(catalog::CatalogCommand),
    /// Monitor and pause instance upgrades (superadmin only).
    #[command(subcommand)]
    Fleet(catalog::FleetCommand),
    /// Inspect, download, upload and roll back Terraform state.
    #[command(subcommand)]
    State(tfstates::StateCommand),
    /// Lock a workspace to hold back applies and destroys.
    Lock(locks::LockArgs),
    /// Run Terraform or OpenTofu locally with a workspace's state.
    Tf(terraform::TerraformArgs),
    /// Print the Terraform backend configuration for a workspace.
    BackendConfig(backends::BackendConfigArgs),
    /// List, export and verify the audit log.
    #[command(subcommand)]
    Audit(audit::AuditCommand),
    /// Inspect and replay background tasks.
    #[command(subcommand, visible_alias = "task")]
    Tasks(tasks::TaskCommand),
    /// Manage credentials for private Git repositories.
    #[command(subcommand)]
    GitCredential(git_credentials::GitCredentialCommand),
    /// Manage API keys for scripts and automation.
    #[command(subcommand, visible_alias = "key")]
    ApiKey(api_keys::ApiKeyCommand),
    /// Manage rules that let CI jobs exchange OIDC tokens for API keys.
    #[command(subcommand)]
    CiTrust(ci_logins::CiTrustCommand),
    /// Manage and freeze business units (tenants).
    #[command(subcommand, visible_aliases = ["unit", "bu"])]
    BusinessUnit(business_units::BusinessUnitCommand),
    /// Invite and manage users.
    #[command(subcommand)]
    User(users::UserCommand),
    /// Configure notifications, cost estimates, webhooks and scheduled checks.
    #[command(subcommand)]
    Integration(integrations::IntegrationCommand),
    /// View and change server settings.
    #[command(subcommand)]
    Config(config::ConfigCommand),
    /// Pause the installation, recover after a restore and rotate keys (superadmin only).
    #[command(subcommand)]
    Admin(admin::AdminCommand),
    /// Manage AWS, Azure and GCP credentials for runs.
    #[command(subcommand)]
    Account(cloud_accounts::AccountCommand),
    /// Manage Kubernetes clusters and their credentials.
    #[command(subcommand)]
    Cluster(cloud_accounts::ClusterCommand),
    /// Check the server, your sign-in and the local tools, or test the installation with --deep.
    Doctor(doctor::DoctorArgs),
    /// Print a shell completion script.
    Completions(completions::CompletionsArgs),
    /// Set up the stacks of this Git checkout, and plan them.
    Init(init::InitArgs),
    #[command(flatten)]
    Shortcut(runs::shortcuts::Shortcut),
    /// Show what needs attention, such as approvals and drift.
    #[command(after_help = "Exits with 0 whatever it finds, and with 1 if the status cannot be read.")]
    Status,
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
    /// Manage roles and grants, and explain what a user can do.
    #[command(subcommand)]
    Access(grants::AccessCommand),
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

/// The definition of every command.
pub fn command() -> clap::Command {
    help::summarize(spellings::add_aliases(Plumb::command()))
}
