//! What a workspace has deployed, as of its last successful apply: the commit, its cost and its Helm release.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::store;
use crate::Deps;
use crate::delivery::runs::code;
use crate::delivery::source_uploads::{self, SourceUpload};
use crate::formats::costs::Decimal;
use crate::formats::ids::{RunId, WorkspaceId};
use crate::platform::access::Ctx;
use crate::platform::db::{DbError, Query};
use crate::targets::workspaces::{self, WorkspaceError};

/// What a workspace has deployed.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct WorkspaceDeployment {
    /// The last successful apply or destroy, other than a refresh. Null before the first one.
    pub applied: Option<DeployedRun>,
    /// A later apply that failed or was cancelled after it had begun. It may have changed what is deployed.
    pub incomplete_run_id: Option<RunId>,
    /// The Helm release that the workspace owns, if any.
    pub release: Option<DeployedRelease>,
}

/// A run that was applied.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DeployedRun {
    /// Run ID.
    pub run_id: RunId,
    /// Time at which it ended.
    pub applied_at: Option<DateTime<Utc>>,
    /// Whether it was a destroy.
    pub is_destroy: bool,
    /// Whether it was limited to targets, so that other resources may be at an older commit.
    pub is_targeted: bool,
    /// The commit that it applied.
    pub commit_sha: Option<String>,
    /// The uploaded code that it applied instead of a commit.
    pub upload: Option<SourceUpload>,
    /// Web address of the commit, if the Git host is known.
    pub commit_url: Option<String>,
    /// First line of the commit message.
    pub commit_subject: Option<String>,
    /// Estimate of its plan. Null if the plan has none, has no priced resources, or was limited to targets.
    pub cost: Option<DeployedCost>,
}

/// The estimated cost of a workspace's resources.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DeployedCost {
    /// Cost per month.
    pub monthly: f64,
    /// Currency, such as `USD`.
    pub currency: String,
    /// Number of resources without a price, which are not included.
    pub unpriced: u64,
}

/// A Helm release.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DeployedRelease {
    /// Release name.
    pub name: String,
    /// Kubernetes namespace.
    pub namespace: String,
    /// What the last successful apply installed. Null if there was none, or its executor did not report it.
    pub installed: Option<InstalledRevision>,
}

/// A revision of a Helm release, as an apply left it.
#[derive(Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct InstalledRevision {
    /// The run that installed it.
    pub run_id: RunId,
    /// Time at which the run ended.
    pub applied_at: Option<DateTime<Utc>>,
    /// Chart name and version, such as `web-1.2.0`.
    pub chart: String,
    /// Helm's revision number.
    pub revision: u32,
    /// The first 500 objects of the release, without hooks.
    pub objects: Vec<String>,
    /// Number of objects, including those that are not listed.
    pub object_count: u64,
}

/// What a workspace has deployed. Every reader of the workspace may know it.
#[plumbline_macros::boxed]
pub async fn get(deps: &Deps, ctx: &Ctx, id: WorkspaceId) -> Result<WorkspaceDeployment, WorkspaceError> {
    let workspace = workspaces::service::get(deps, ctx, id).await?;
    let conn = deps.db.conn().await?;
    let links = code::service::find_links(&conn, id).await?;
    let mut applied = store::find_applied(&conn, workspace.id).await?.map(|(run, summary)| DeployedRun {
        commit_url: links.zip(run.commit_sha.as_deref()).map(|(links, commit)| links.commit(commit)),
        cost: summary.filter(|_| !run.is_targeted).as_ref().and_then(cost),
        ..run
    });
    if let Some(run) = applied.as_mut().filter(|run| run.commit_sha.is_none()) {
        run.upload = source_uploads::service::find_of_run(&conn, run.run_id).await?;
    }
    let since = applied.as_ref().and_then(|run| run.applied_at);
    let incomplete_run_id = store::find_incomplete(&conn, id, since).await?;
    Ok(WorkspaceDeployment { applied, incomplete_run_id, release: release(&conn, id).await? })
}

/// Reads the summary of the cost step.
fn cost(summary: &Value) -> Option<DeployedCost> {
    let monthly = Decimal::deserialize(&summary["after"]).ok()?.to_f64();
    let (currency, unpriced) = (summary["currency"].as_str()?.to_owned(), summary["unpriced"].as_u64()?);
    // A sum of no prices is not a cost of zero.
    (monthly > 0.0 || unpriced == 0).then_some(DeployedCost { monthly, currency, unpriced })
}

async fn release(query: &impl Query, id: WorkspaceId) -> Result<Option<DeployedRelease>, DbError> {
    let Some(release) = workspaces::releases::find(query, id).await? else { return Ok(None) };
    let stored = store::find_installed(query, id).await?;
    let stored = stored.filter(|stored| stored["release"] == serde_json::json!(release));
    let installed = stored.and_then(|stored| serde_json::from_value(stored).ok());
    Ok(Some(DeployedRelease { name: release.name, namespace: release.namespace, installed }))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_cost_without_any_price_is_unknown_and_a_free_workspace_costs_nothing() {
        let monthly = |after: &str, unpriced: u64| {
            cost(&json!({ "after": after, "currency": "USD", "unpriced": unpriced })).map(|cost| cost.monthly)
        };
        assert_eq!([monthly("0", 2), monthly("0", 0), monthly("2.50", 2)], [None, Some(0.0), Some(2.5)]);
        assert!(cost(&json!({ "skipped": true })).is_none());
    }
}
