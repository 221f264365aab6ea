//! Subcommands that were added to a released command. Its enum cannot get variants, so each addition has its own.

use clap::{ArgMatches, Command, FromArgMatches as _, Subcommand as _};

use crate::app::App;
use crate::args::{Args, GlobalArgs};
use crate::commands::auto_apply::{self, AutoApplyCommand};
use crate::commands::catalog::namespaces::{self, NamespaceCommand};
use crate::commands::drift::additions::{self, AdditionCommand};
use crate::commands::drift::repairs::{self, RepairCommand};
use crate::commands::grants::{self, GrantExtension};
use crate::commands::migrate::{self, MigrateCommand};
use crate::commands::modules::{self, ModuleCommand};
use crate::commands::repositories::rules::{self, RuleExtension};
use crate::commands::resource_details::{self, ResourceCommand};
use crate::commands::teams::{self, TeamCommand};
use crate::commands::variables::import::{self, ImportCommand};
use crate::commands::workspaces::assign::{self, AssignCommand};
use crate::commands::workspaces::aws_profiles::{self, AwsProfileCommand};
use crate::commands::workspaces::backends::{self, BackendCommand};
use crate::commands::workspaces::overview::{self, OverviewCommand};
use crate::commands::workspaces::profiles::{self, ProfileCommand};
use crate::commands::{approval_rules, catalog, instances};
use crate::outcome::Outcome;

/// Adds the subcommands and arguments of `plumb catalog`.
pub(crate) fn catalog(command: Command) -> Command {
    catalog::service::extend(command).subcommand(<NamespaceCommand as clap::CommandFactory>::command())
}

/// Adds the subcommands of `plumb drift`.
pub(crate) fn drift(command: Command) -> Command {
    AdditionCommand::augment_subcommands(RepairCommand::augment_subcommands(command))
}

/// `plumb grant` and `plumb access`.
pub(crate) fn grants() -> Vec<Command> {
    GrantExtension::augment_subcommands(Command::new("plumb")).get_subcommands().cloned().collect()
}

/// `plumb auto-apply`.
pub(crate) fn auto_apply() -> Command {
    <AutoApplyCommand as clap::CommandFactory>::command()
}

/// `plumb migrate`.
pub(crate) fn migrate() -> Command {
    <MigrateCommand as clap::CommandFactory>::command()
}

/// `plumb module`.
pub(crate) fn module() -> Command {
    <ModuleCommand as clap::CommandFactory>::command()
}

/// `plumb resource`.
pub(crate) fn resource() -> Command {
    <ResourceCommand as clap::CommandFactory>::command()
}

/// `plumb team`.
pub(crate) fn team() -> Command {
    <TeamCommand as clap::CommandFactory>::command()
}

/// Adds the subcommands of `plumb repo`.
pub(crate) fn repo(command: Command) -> Command {
    RuleExtension::augment_subcommands(command)
}

/// Adds the subcommands of `plumb var`.
pub(crate) fn variable(command: Command) -> Command {
    ImportCommand::augment_subcommands(command)
}

/// Adds the subcommands of `plumb workspace`.
pub(crate) fn workspace(command: Command) -> Command {
    let command = AssignCommand::augment_subcommands(command);
    let command = AwsProfileCommand::augment_subcommands(command);
    let command = OverviewCommand::augment_subcommands(command);
    let command = BackendCommand::augment_subcommands(command);
    ProfileCommand::augment_subcommands(command)
}

/// Runs the command that was parsed, whether it is an extension or not.
pub(crate) async fn run(matches: &ArgMatches, global: &GlobalArgs) -> anyhow::Result<Outcome> {
    match matches.subcommand() {
        Some(("drift", inner)) if inner.subcommand_name().is_some_and(AdditionCommand::has_subcommand) => {
            let command = AdditionCommand::from_arg_matches(inner).unwrap_or_else(|error| error.exit());
            additions::run(&App::new(global)?, command).await
        }
        Some(("drift", inner)) if inner.subcommand_name().is_some_and(RepairCommand::has_subcommand) => {
            let command = RepairCommand::from_arg_matches(inner).unwrap_or_else(|error| error.exit());
            repairs::run(&App::new(global)?, command).await
        }
        Some(("repo", inner)) if inner.subcommand_name().is_some_and(RuleExtension::has_subcommand) => {
            let command = RuleExtension::from_arg_matches(inner).unwrap_or_else(|error| error.exit());
            rules::run(&App::new(global)?, command).await
        }
        Some(("workspace", inner)) if inner.subcommand_name().is_some_and(ProfileCommand::has_subcommand) => {
            profiles::list(&App::new(global)?).await
        }
        Some(("workspace", inner))
            if inner.subcommand_name().is_some_and(AwsProfileCommand::has_subcommand) =>
        {
            let command = AwsProfileCommand::from_arg_matches(inner).unwrap_or_else(|error| error.exit());
            aws_profiles::run(&App::new(global)?, command).await
        }
        Some(("workspace", inner)) if inner.subcommand_name().is_some_and(AssignCommand::has_subcommand) => {
            let command = AssignCommand::from_arg_matches(inner).unwrap_or_else(|error| error.exit());
            assign::run(&App::new(global)?, command).await
        }
        Some(("workspace", inner)) if inner.subcommand_name().is_some_and(BackendCommand::has_subcommand) => {
            let command = BackendCommand::from_arg_matches(inner).unwrap_or_else(|error| error.exit());
            backends::run(&App::new(global)?, command).await
        }
        Some(("var", inner)) if inner.subcommand_name().is_some_and(ImportCommand::has_subcommand) => {
            let command = ImportCommand::from_arg_matches(inner).unwrap_or_else(|error| error.exit());
            import::run(&App::new(global)?, command).await
        }
        Some(("workspace", inner))
            if inner.subcommand_name().is_some_and(OverviewCommand::has_subcommand) =>
        {
            let command = OverviewCommand::from_arg_matches(inner).unwrap_or_else(|error| error.exit());
            overview::run(&App::new(global)?, command).await
        }
        Some(("resource", inner)) => {
            let command = ResourceCommand::from_arg_matches(inner).unwrap_or_else(|error| error.exit());
            resource_details::run(&App::new(global)?, command).await
        }
        Some(("status", _)) => crate::commands::status::run(&App::new(global)?).await,
        Some(("auto-apply", inner)) => {
            let command = AutoApplyCommand::from_arg_matches(inner).unwrap_or_else(|error| error.exit());
            auto_apply::run(&App::new(global)?, command).await
        }
        Some(("migrate", inner)) => {
            let command = MigrateCommand::from_arg_matches(inner).unwrap_or_else(|error| error.exit());
            migrate::run(&App::new(global)?, command).await
        }
        Some(("module", inner)) => {
            let command = ModuleCommand::from_arg_matches(inner).unwrap_or_else(|error| error.exit());
            modules::run(&App::new(global)?, command).await
        }
        Some(("team", inner)) => {
            let command = TeamCommand::from_arg_matches(inner).unwrap_or_else(|error| error.exit());
            teams::run(&App::new(global)?, command).await
        }
        Some(("grant" | "access", _)) => {
            let command = GrantExtension::from_arg_matches(matches).unwrap_or_else(|error| error.exit());
            grants::run(&App::new(global)?, command).await
        }
        Some(("user", inner)) => crate::commands::users::run_extended(&App::new(global)?, inner).await,
        Some(("approval-rule", inner)) => approval_rules::run_extended(&App::new(global)?, inner).await,
        Some(("instance", inner)) => instances::run_extended(&App::new(global)?, inner).await,
        Some(("catalog", inner)) if let Some(name) = catalog::service::requested(inner) => {
            catalog::service::show(&App::new(global)?, name).await
        }
        Some(("catalog", inner)) if let Some(inner) = inner.subcommand_matches("namespace") => {
            namespaces::run(&App::new(global)?, NamespaceCommand::from_arg_matches(inner)?).await
        }
        _ => crate::commands::run(Args::from_arg_matches(matches).unwrap_or_else(|error| error.exit())).await,
    }
}
