//! The commands of the released library interface. `tree` adds the later commands.

use clap::{Parser, Subcommand};

use crate::commands::{
    admin, api_keys, approval_rules, approvals, audit, backends, baselines, business_units, catalog,
    changelog, ci_logins, cloud_accounts, completions, config, drift, forge_identities, git_credentials,
    instances, integrations, inventory, logins, passwords, policies, repositories, runs, schedules, sessions,
    state_locks, tasks, terraform, tfstates, users, variable_sets, variables, waivers, workspaces,
};
pub use crate::flags::{GlobalArgs, PageArgs};
use crate::tree::released::LaterCommands as _;

/// Plan, review, approve and apply Terraform and Helm changes with Plumbline.
#[derive(Debug, Parser)]
#[command(name = "plumb", version, max_term_width = 100, with_later_commands())]
pub struct Args {
    #[command(flatten)]
    pub global: GlobalArgs,
    #[command(subcommand)]
    pub command: Command,
}

/// What to do. Adding one: `docs/contributing/extending.md`.
#[derive(Debug, Subcommand)]
pub enum Command {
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
    #[command(subcommand, name = "git-host", alias = "forge")]
    Forge(forge_identities::ForgeCommand),
    /// Manage the changelog of merged pull requests and manual entries.
    #[command(subcommand, hide = true)]
    Changelog(changelog::ChangelogCommand),
    /// Manage rules for who must approve plans.
    #[command(subcommand)]
    ApprovalRule(approval_rules::ApprovalRuleCommand),
    /// Manage and test Rego policies that check plans.
    #[command(subcommand)]
    Policy(policies::PolicyCommand),
    /// Temporarily waive security scan or policy findings.
    #[command(subcommand, hide = true)]
    Waiver(waivers::WaiverCommand),
    /// Accept existing security scan findings, so that only new ones block.
    #[command(subcommand, hide = true)]
    Baseline(baselines::BaselineCommand),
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
    /// Show or force-release a Terraform state lock.
    #[command(
        subcommand,
        subcommand_negates_reqs = true,
        about = "Lock a workspace to hold back applies and destroys"
    )]
    Lock(state_locks::LockCommand),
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
    Doctor(crate::commands::doctor::DoctorArgs),
    /// Print a shell completion script.
    Completions(completions::CompletionsArgs),
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    #[test]
    fn the_definition_is_sound() {
        super::Args::command().debug_assert();
    }
}
