//! Runs the command that the arguments name. Commands import the app, and nothing that they import knows them.

use crate::app::App;
use crate::args::{Args, Command};
use crate::commands::{
    admin, api_keys, approval_rules, approvals, audit, backends, baselines, business_units, catalog,
    changelog, ci_logins, cloud_accounts, completions, config, doctor, drift, forge_identities,
    git_credentials, instances, integrations, inventory, logins, passwords, policies, repositories, runs,
    schedules, sessions, state_locks, tasks, terraform, tfstates, users, variable_sets, variables, waivers,
    workspaces,
};
use crate::outcome::Outcome;
use crate::output::Screen;

/// Runs one command.
pub async fn run(args: Args) -> anyhow::Result<Outcome> {
    let command = match args.command {
        Command::Completions(completions) => return completions::print(&completions),
        Command::Audit(audit::AuditCommand::Verify(audit::VerifyArgs { file: Some(file), public_key })) => {
            return audit::verify_file(&args.global, &file, &public_key);
        }
        Command::Catalog(catalog::CatalogCommand::Validate { file }) => {
            return catalog::validate(&Screen::new(&args.global), &file);
        }
        Command::Doctor(doctor) => return doctor::run(&args.global, &doctor).await,
        command => command,
    };
    let app = App::new(&args.global)?;
    match command {
        Command::Completions(completions) => completions::print(&completions),
        Command::Login(login) => logins::login(&app, &login).await,
        Command::Logout(logout) => sessions::logout(&app, &logout).await,
        Command::Doctor(doctor) => doctor::run(&args.global, &doctor).await,
        Command::Whoami => sessions::whoami(&app).await,
        Command::Password(password) => passwords::change(&app, &password).await,
        Command::AcceptInvite(accept) => passwords::accept_invite(&app, &accept).await,
        Command::Session(command) => sessions::run(&app, command).await,
        Command::Workspace(command) => workspaces::run(&app, command).await,
        Command::Var(command) => variables::run(&app, command).await,
        Command::VariableSet(command) => variable_sets::run(&app, command).await,
        Command::Run(command) => runs::run(&app, command).await,
        Command::Schedule(command) => schedules::run(&app, command).await,
        Command::Drift(command) => drift::run(&app, command).await,
        Command::Inventory(command) => inventory::run(&app, command).await,
        Command::Approve(approve) => approvals::approve(&app, &approve).await,
        Command::Reject(reject) => approvals::reject(&app, &reject).await,
        Command::Repo(command) => repositories::run(&app, command).await,
        Command::Forge(command) => forge_identities::run(&app, command).await,
        Command::Changelog(command) => changelog::run(&app, command).await,
        Command::ApprovalRule(command) => approval_rules::run(&app, command).await,
        Command::Policy(command) => policies::run(&app, command).await,
        Command::Waiver(command) => waivers::run(&app, command).await,
        Command::Baseline(command) => baselines::run(&app, command).await,
        Command::Instance(command) => instances::run(&app, command).await,
        Command::Catalog(command) => catalog::run(&app, command).await,
        Command::Fleet(command) => catalog::run_fleet(&app, command).await,
        Command::State(command) => tfstates::run(&app, command).await,
        Command::Lock(command) => state_locks::run(&app, command).await,
        Command::Tf(args) => terraform::run(&app, args).await,
        Command::BackendConfig(args) => backends::print(&app, args).await,
        Command::Audit(command) => audit::run(&app, command).await,
        Command::Tasks(command) => tasks::run(&app, command).await,
        Command::GitCredential(command) => git_credentials::run(&app, command).await,
        Command::ApiKey(command) => api_keys::run(&app, command).await,
        Command::CiTrust(command) => ci_logins::run(&app, command).await,
        Command::BusinessUnit(command) => business_units::run(&app, command).await,
        Command::User(command) => users::run(&app, command).await,
        Command::Config(command) => config::run(&app, command).await,
        Command::Integration(command) => integrations::run(&app, command).await,
        Command::Admin(command) => admin::run(&app, command).await,
        Command::Account(command) => cloud_accounts::run(&app, command).await,
        Command::Cluster(command) => cloud_accounts::run_cluster(&app, command).await,
    }
}
