//! Adds the settings of a run and its workspace to its bundle.

use super::ExecutorError;
use crate::Deps;
use crate::delivery::repositories::dependencies;
use crate::delivery::runs;
use crate::delivery::runs::origin::Source;
use crate::delivery::{prices, rehearsals, source_uploads, state_checks};
use crate::formats::protocol::batches::BatchTerms;
use crate::formats::protocol::external::ExternalState;
use crate::formats::protocol::run_settings::{TerragruntSettings, TfeHosts};
use crate::formats::protocol::{AwsCredentials, Bundle, RunPhase};
use crate::formats::uploads;
use crate::platform::access::Scope;
use crate::platform::business_units;
use crate::platform::db::Tx;
use crate::targets::cloud_accounts::credentials::{self, Asked};
use crate::targets::discovery::repository_name;
use crate::targets::host_aliases;
use crate::targets::workspaces::backends::Wrapper;
use crate::targets::workspaces::{self, Workspace, WorkspaceKind};

/// Runs in the trade's transaction.
pub(super) async fn add(tx: &Tx<'_>, deps: &Deps, bundle: Bundle) -> Result<Bundle, ExecutorError> {
    let stored = runs::service::find_stored(tx, bundle.run_id).await?.ok_or(ExecutorError::TicketVoid)?;
    let (source, backend) = (stored.run.source(), stored.backend);
    let workspace = workspaces::service::find(tx, Scope::All, bundle.workspace_id).await?;
    let workspace = workspace.ok_or(ExecutorError::TicketVoid)?;
    let options = workspace.options.clone();
    Ok(Bundle {
        // Terraform plans an invoked action in refresh-only mode.
        early_diff: options.early_diff
            && stored.run.selection.invoke.is_none()
            && runs::service::early_diffs::is_useful(bundle.command, &bundle.options),
        scan: stored.scan_options,
        selection: stored.run.selection,
        is_in_pool: stored.pool_id.is_some(),
        workspace_argument: workspaces::lookups::argument(tx, workspace.id).await?,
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
        atlantis_project: stored
            .relocation
            .and_then(|to| to.atlantis_project)
            .or(workspace.atlantis_project.clone()),
        is_new_stack: backend.is_external()
            && bundle.terraform.workspace_name.is_some()
            && runs::service::external::pin_new_stack(tx, &bundle).await?,
        batches: BatchTerms::new(bundle.phase, deps.limits.body_bytes_max),
        applied_commit: runs::code::service::find_applied_commit(tx, &bundle).await?,
        aws_profiles: match options.aws_profiles.is_empty() {
            true => Vec::new(),
            false => aws_profiles(tx, deps, &bundle, &workspace).await?,
        },
        token_variables: options.identity_tokens.into_keys().collect(),
        tfe: tfe_hosts(tx, deps, &workspace).await?,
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
        external: backend.is_external().then_some(ExternalState { backend_config: backend.backend_config }),
        ..bundle
    })
}

/// Adds the run's uploaded code, after the trade has committed, because signing can call the network.
pub(super) async fn add_upload(deps: &Deps, bundle: &mut Bundle) -> Result<(), ExecutorError> {
    if bundle.source.branch == uploads::BRANCH {
        bundle.upload = Some(source_uploads::service::for_executor(deps, bundle.run_id).await?);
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
