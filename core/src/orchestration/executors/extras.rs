//! Fills the part of a run's bundle that 0.2.0 did not have.

use super::ExecutorError;
use crate::Deps;
use crate::delivery::repositories::dependencies;
use crate::delivery::runs;
use crate::formats::protocol::AwsCredentials;
use crate::formats::protocol::Bundle;
use crate::formats::protocol::external::ExternalState;
use crate::formats::protocol::extras::{RunExtras, TerragruntSettings};
use crate::formats::variables::files;
use crate::platform::access::Scope;
use crate::platform::db::Tx;
use crate::targets::cloud_accounts::credentials::{self, Asked};
use crate::targets::workspaces::WorkspaceKind;
use crate::targets::workspaces::backends::Wrapper;

/// Runs in the trade's transaction, which is undone if the executor lacks a required capability.
pub(super) async fn load(tx: &Tx<'_>, deps: &Deps, bundle: &Bundle) -> Result<RunExtras, ExecutorError> {
    let (backend, is_drift_repair) = runs::service::find_extras(tx, bundle.run_id).await?;
    let mut variables = bundle.variables.iter().chain(&bundle.environment_variables);
    Ok(RunExtras {
        is_drift_repair,
        // Signed after the commit, because signing can call the network.
        upload: None,
        applied_commit: runs::code::service::find_applied_commit(tx, bundle).await?,
        aws_profiles: aws_profiles(tx, deps, bundle).await?,
        has_secret_files: bundle.kind == WorkspaceKind::Terraform
            && variables.any(|one| files::is_file(&one.key)),
        terragrunt: match backend.wrapper {
            Some(Wrapper::Terragrunt) => Some(TerragruntSettings {
                unordered: dependencies::unordered_units(tx, bundle.workspace_id).await?,
            }),
            None => None,
        },
        external: backend.is_external().then_some(ExternalState { backend_config: backend.backend_config }),
    })
}

async fn aws_profiles(
    tx: &Tx<'_>,
    deps: &Deps,
    bundle: &Bundle,
) -> Result<Vec<AwsCredentials>, ExecutorError> {
    let workspace = crate::targets::workspaces::service::find(tx, Scope::All, bundle.workspace_id).await?;
    let workspace = workspace.ok_or(ExecutorError::TicketVoid)?;
    let asked = Asked { workspace: &workspace, run_id: bundle.run_id, phase: bundle.phase };
    Ok(credentials::open_profiles(tx, deps, asked).await?.into_iter().map(|(_, aws)| aws).collect())
}
