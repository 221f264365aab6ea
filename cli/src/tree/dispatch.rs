//! Runs the command that the arguments name.

use super::{Command, Plumb};
use crate::app::App;
use crate::commands::workspaces::locks;
use crate::commands::{
    admin, api_keys, approval_rules, approvals, audit, auto_apply, backends, business_units, catalog,
    changelog, ci_logins, cloud_accounts, completions, config, doctor, drift, exceptions, forge_identities,
    gates, git_credentials, grants, init, instances, integrations, inventory, logins, migrate, modules,
    passwords, policies, pools, prices, repositories, resource_details, resources, rules, runs, schedules,
    sessions, setup, status, tasks, teams, terraform, tfstates, upgrades, users, variable_sets, variables,
    workspaces,
};
use crate::outcome::Outcome;
use crate::output::Screen;

impl Plumb {
    pub(crate) async fn run(self) -> anyhow::Result<Outcome> {
        let Self { global, command } = self;
        // Some commands work without a configured server.
        let app = || App::new(&global);
        match command {
            Command::Completions(args) => completions::print(&args),
            Command::Doctor(args) => doctor::run(&global, &args).await,
            Command::Audit(audit::AuditCommand::Verify(audit::VerifyArgs {
                file: Some(file),
                public_key,
                ..
            })) => audit::verify_file(&global, &file, &public_key),
            Command::Catalog(catalog::CatalogCommand::Validate { file }) => {
                catalog::validate(&Screen::new(&global), &file)
            }
            Command::Prices(prices::PriceCommand::Download(args)) => {
                Box::pin(prices::download(&Screen::new(&global), args)).await
            }
            Command::Prices(prices::PriceCommand::Import { file }) => prices::import(&app()?, &file).await,
            Command::Login(args) => logins::login(&app()?, &args).await,
            Command::Logout(args) => sessions::logout(&app()?, &args).await,
            Command::Whoami => sessions::whoami(&app()?).await,
            Command::Password(args) => passwords::change(&app()?, &args).await,
            Command::AcceptInvite(args) => passwords::accept_invite(&app()?, &args).await,
            Command::Init(args) => Box::pin(init::run(&app()?, args)).await,
            Command::Status => status::run(&app()?).await,
            Command::Shortcut(command) => Box::pin(runs::shortcuts::run(&app()?, command)).await,
            Command::Approve(args) => Box::pin(approvals::approve(&app()?, &args)).await,
            Command::Reject(args) => approvals::reject(&app()?, &args).await,
            Command::Lock(args) => locks::lock(&app()?, args).await,
            Command::Unlock(args) => locks::unlock(&app()?, args).await,
            Command::Output(args) => resources::outputs(&app()?, args).await,
            Command::Tf(args) => terraform::run(&app()?, args).await,
            Command::BackendConfig(args) => backends::print(&app()?, args).await,
            Command::Session(command) => sessions::run(&app()?, command).await,
            Command::Workspace(command) => Box::pin(workspaces::run(&app()?, command)).await,
            Command::Var(command) => variables::run(&app()?, command).await,
            Command::VariableSet(command) => variable_sets::run(&app()?, command).await,
            Command::Run(command) => Box::pin(runs::run(&app()?, command)).await,
            Command::Schedule(command) => schedules::run(&app()?, command).await,
            Command::Drift(command) => drift::run(&app()?, command).await,
            Command::Inventory(command) => inventory::run(&app()?, command).await,
            Command::Repo(command) => repositories::run(&app()?, command).await,
            Command::GitHost(command) => forge_identities::run(&app()?, command).await,
            Command::Changelog(command) => changelog::run(&app()?, command).await,
            Command::ApprovalRule(command) => approval_rules::run(&app()?, command).await,
            Command::Policy(command) => policies::run(&app()?, command).await,
            Command::Instance(command) => instances::run(&app()?, command).await,
            Command::Catalog(command) => catalog::run(&app()?, command).await,
            Command::Fleet(command) => catalog::run_fleet(&app()?, command).await,
            Command::State(command) => tfstates::run(&app()?, command).await,
            Command::Audit(command) => audit::run(&app()?, command).await,
            Command::Tasks(command) => tasks::run(&app()?, command).await,
            Command::GitCredential(command) => git_credentials::run(&app()?, command).await,
            Command::ApiKey(command) => api_keys::run(&app()?, command).await,
            Command::CiTrust(command) => ci_logins::run(&app()?, command).await,
            Command::BusinessUnit(command) => business_units::run(&app()?, command).await,
            Command::User(command) => users::run(&app()?, command).await,
            Command::Integration(command) => integrations::run(&app()?, command).await,
            Command::Config(command) => config::run(&app()?, command).await,
            Command::Admin(command) => admin::run(&app()?, command).await,
            Command::Account(command) => cloud_accounts::run(&app()?, command).await,
            Command::Cluster(command) => cloud_accounts::run_cluster(&app()?, command).await,
            Command::Rule(command) => rules::run(&app()?, command).await,
            Command::Gate(command) => gates::run(&app()?, command).await,
            Command::Exception(command) => exceptions::run(&app()?, command).await,
            Command::Setup(command) => Box::pin(setup::run(&app()?, command)).await,
            Command::Access(command) => grants::run(&app()?, command).await,
            Command::Team(command) => teams::run(&app()?, command).await,
            Command::Pool(command) => Box::pin(pools::run(&app()?, command)).await,
            Command::Module(command) => modules::run(&app()?, command).await,
            Command::Upgrade(command) => Box::pin(upgrades::run(&app()?, command)).await,
            Command::Resource(command) => resource_details::run(&app()?, command).await,
            Command::AutoApply(command) => auto_apply::run(&app()?, command).await,
            Command::Migrate(command) => migrate::run(&app()?, command).await,
        }
    }
}
