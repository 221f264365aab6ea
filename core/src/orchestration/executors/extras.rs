//! Fills the part of a run's bundle that 0.2.0 did not have.

use super::ExecutorError;
use crate::Deps;
use crate::delivery::repositories::{dependencies, tracked};
use crate::delivery::runs;
use crate::delivery::runs::origin::Source;
use crate::delivery::{prices, rehearsals, source_uploads, state_checks};
use crate::formats::notices::{Notice, STACKS_IGNORED};
use crate::formats::protocol::AwsCredentials;
use crate::formats::protocol::batches::BatchTerms;
use crate::formats::protocol::capabilities;
use crate::formats::protocol::external::ExternalState;
use crate::formats::protocol::extras::{ExtendedBundle, RunExtras, TerragruntSettings, TfeHosts};
use crate::formats::protocol::{Bundle, RunPhase};
use crate::formats::uploads;
use crate::formats::variables::{files, ignored_files};
use crate::platform::access::Scope;
use crate::platform::business_units;
use crate::platform::db::{DbError, Tx};
use crate::targets::cloud_accounts::credentials::{self, Asked};
use crate::targets::discovery::repository_name;
use crate::targets::host_aliases;
use crate::targets::workspaces::backends::Wrapper;
use crate::targets::workspaces::{self, Workspace, WorkspaceKind};

/// Runs in the trade's transaction, which is undone if the executor lacks a required capability.
pub(super) async fn load(tx: &Tx<'_>, deps: &Deps, bundle: &Bundle) -> Result<RunExtras, ExecutorError> {
    let runs::service::Extras { backend, scan, selection, source, is_in_pool, atlantis_project } =
        runs::service::find_extras(tx, bundle.run_id).await?.ok_or(ExecutorError::TicketVoid)?;
    let workspace = workspaces::service::find(tx, Scope::All, bundle.workspace_id).await?;
    let workspace = workspace.ok_or(ExecutorError::TicketVoid)?;
    let options = workspace.options.clone();
    let mut variables = bundle.variables.iter().chain(&bundle.environment_variables);
    Ok(RunExtras {
        // Terraform plans an invoked action in refresh-only mode.
        early_diff: options.early_diff
            && selection.invoke.is_none()
            && runs::service::early_diffs::is_useful(bundle.command, &bundle.options),
        scan,
        selection,
        is_in_pool,
        workspace_argument: Some(workspaces::lookups::argument(tx, workspace.id).await?),
        state_check: match source {
            Source::StateCheck => Some(state_checks::service::get_request(tx, bundle.run_id).await?),
            _ => None,
        },
        rehearsal: match source {
            Source::Rehearsal => Some(rehearsals::runs::get_upgrade(tx, bundle.run_id).await?),
            _ => None,
        },
        has_aws_prices: bundle.phase == RunPhase::Plan
            && bundle.kind == WorkspaceKind::Terraform
            && prices::service::are_available(tx, deps).await?,
        is_drift_repair: source == Source::DriftRepair,
        build_command: backend.build_command.clone(),
        build_credentials: options.build_credentials && backend.build_command.is_some(),
        programs: options.programs,
        checkout_name: Some(repository_name(&workspace.repo_url).to_owned())
            .filter(|name| workspace.has_named_checkout && !name.is_empty() && source != Source::Instance),
        // The server guards an external state itself.
        unmatched_state: workspace
            .unmatched_state
            .clone()
            .filter(|_| bundle.phase == RunPhase::Plan && bundle.state.is_none() && !backend.is_external()),
        atlantis_project: atlantis_project.or(workspace.atlantis_project.clone()),
        is_new_stack: backend.is_external()
            && bundle.terraform.workspace_name.is_some()
            && runs::service::external::pin_new_stack(tx, bundle).await?,
        // Signed after the commit, because signing can call the network.
        upload: None,
        batches: Some(BatchTerms::new(bundle.phase, deps.limits.body_bytes_max)),
        applied_commit: runs::code::service::find_applied_commit(tx, bundle).await?,
        aws_profiles: match options.aws_profiles.is_empty() {
            true => Vec::new(),
            false => aws_profiles(tx, deps, bundle, &workspace).await?,
        },
        token_variables: options.identity_tokens.into_keys().collect(),
        tfe: tfe_hosts(tx, deps, &workspace).await?,
        has_secret_files: bundle.kind == WorkspaceKind::Terraform
            && variables.any(|one| files::is_file(&one.key)),
        run_variables: match bundle.phase == RunPhase::Plan && !bundle.variables.is_empty() {
            true => runs::service::variables::own_keys(tx, bundle.run_id).await?,
            false => Vec::new(),
        },
        terragrunt: match backend.wrapper {
            Some(Wrapper::Terragrunt) => Some(TerragruntSettings {
                unordered: dependencies::unordered_units(tx, bundle.workspace_id).await?,
                declared: dependencies::declared_for(tx, bundle.run_id).await?,
                version: backend.terragrunt_version.clone(),
                is_unattended: matches!(
                    source,
                    Source::Push | Source::Dependency | Source::Schedule | Source::DriftRepair
                ),
            }),
            None => None,
        },
        external: backend
            .is_external()
            .then_some(ExternalState { backend_config: backend.backend_config, compares_content: true }),
    })
}

/// The capabilities without which an executor would do the run incorrectly.
pub(super) async fn required_capabilities(
    tx: &Tx<'_>,
    run: &ExtendedBundle,
) -> Result<Vec<&'static str>, ExecutorError> {
    let mut required = run.extras.required_capabilities();
    let is_generated = crate::formats::terragrunt::is_in_stack_directory(&run.bundle.source.working_dir)
        || (run.extras.terragrunt.is_some() && tracked::was_generated(tx, run.bundle.workspace_id).await?);
    required.extend(is_generated.then_some(capabilities::TERRAGRUNT_STACKS));
    required.extend((run.bundle.source.branch == uploads::BRANCH).then_some(capabilities::UPLOADED_SOURCE));
    let has_files = run.bundle.variables.iter().any(|one| ignored_files::is_ignored_file(&one.key));
    required.extend(has_files.then_some(capabilities::IGNORED_FILES));
    Ok(required)
}

/// Only the run's checkout shows for certain whether a stack generates its unit, and an older executor does not look.
pub(super) async fn warn_of_ignored_stacks(
    tx: &Tx<'_>,
    run: &ExtendedBundle,
    reported: &[String],
) -> Result<(), DbError> {
    let Some(why) = run
        .extras
        .terragrunt
        .as_ref()
        .and(capabilities::require(reported, &[capabilities::TERRAGRUNT_STACKS]).err())
    else {
        return Ok(());
    };
    let summary =
        "This run uses the committed files of the unit, even if a Terragrunt stack generates others";
    runs::notices::add(tx, run.bundle.run_id, &[Notice::warning(STACKS_IGNORED, summary).remedy(why)]).await
}

/// Adds the run's uploaded code, after the trade has committed.
pub(super) async fn add_upload(deps: &Deps, run: &mut ExtendedBundle) -> Result<(), ExecutorError> {
    if run.bundle.source.branch == uploads::BRANCH {
        run.extras.upload = Some(source_uploads::service::for_executor(deps, run.bundle.run_id).await?);
    }
    Ok(())
}

async fn aws_profiles(
    tx: &Tx<'_>,
    deps: &Deps,
    bundle: &Bundle,
    workspace: &Workspace,
) -> Result<Vec<AwsCredentials>, ExecutorError> {
    let asked = Asked { workspace, run_id: bundle.run_id, phase: bundle.phase };
    Ok(credentials::open_profiles(tx, deps, asked).await?.into_iter().map(|(_, aws)| aws).collect())
}

async fn tfe_hosts(
    tx: &Tx<'_>,
    deps: &Deps,
    workspace: &Workspace,
) -> Result<Option<TfeHosts>, ExecutorError> {
    if workspace.kind != WorkspaceKind::Terraform {
        return Ok(None);
    }
    let unit = workspace.business_unit_id;
    Ok(Some(TfeHosts {
        host: deps.public_host(),
        aliases: host_aliases::service::hosts(tx, unit).await?,
        organization: business_units::service::find_slug(tx, unit).await?.unwrap_or_default(),
        workspace: workspace.name.clone(),
    }))
}
