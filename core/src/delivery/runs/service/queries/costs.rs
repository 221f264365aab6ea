//! A run's cost estimate. The totals are for every reader; the resources reveal sizes, so they count as logs.

use serde::Serialize;
use serde_json::json;

use super::views;
use crate::Deps;
use crate::delivery::runs::service::records::{expiry, reading};
use crate::delivery::runs::{RunError, store};
use crate::formats::costs::{CostReport, Decimal, ResourceCost};
use crate::formats::ids::RunId;
use crate::formats::protocol::ArtifactKind;
use crate::platform::access::{Ctx, Permission};
use crate::platform::grants::{self, Operation};

/// A run's cost estimate. The totals exclude resources that lack a price before or after the apply.
#[derive(Clone, Debug, PartialEq, Serialize, utoipa::ToSchema)]
pub struct RunCosts {
    /// Currency of all amounts, such as `USD`.
    pub currency: String,
    /// Monthly cost before the apply.
    pub monthly_before: f64,
    /// Monthly cost after the apply.
    pub monthly_after: f64,
    /// Change per month; negative for a saving.
    pub monthly_change: f64,
    /// Description of the price source.
    pub source: String,
    /// Number of resources without a price.
    pub unpriced: usize,
    /// Managed resources that are not free, in plan order. Omitted unless the caller can read logs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resources: Option<Vec<RunResourceCost>>,
}

/// Monthly cost of a resource.
#[derive(Clone, Debug, PartialEq, Serialize, utoipa::ToSchema)]
pub struct RunResourceCost {
    /// Terraform address.
    pub address: String,
    /// Monthly cost before the apply. Null if the price is unknown.
    pub monthly_before: Option<f64>,
    /// Monthly cost after the apply. Null if the price is unknown.
    pub monthly_after: Option<f64>,
    /// Change per month. Zero for an unchanged resource, even if its price is unknown.
    pub monthly_change: Option<f64>,
    /// Why the price is unknown.
    pub reason: Option<String>,
    /// Assumptions and exclusions of the estimate.
    pub remarks: Vec<String>,
}

impl From<ResourceCost> for RunResourceCost {
    fn from(cost: ResourceCost) -> Self {
        Self {
            address: cost.address,
            monthly_before: cost.before.map(Decimal::to_f64),
            monthly_after: cost.after.map(Decimal::to_f64),
            monthly_change: cost.delta.map(Decimal::to_f64),
            reason: cost.reason,
            remarks: cost.remarks,
        }
    }
}

/// The estimate for a run's plan.
#[plumbline_macros::boxed]
pub async fn get(deps: &Deps, ctx: &Ctx, id: RunId) -> Result<RunCosts, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let run = store::find(&conn, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?.run;
    let view = views::of(&conn, run).await?;
    let found = expiry::find_artifact(&conn, &view.run, ArtifactKind::Costs).await?;
    // If the latest attempt reported no totals, the artifact is an earlier attempt's and describes another plan.
    let found = found.filter(|_| view.cost_change.is_some()).ok_or(RunError::NotFound("cost estimate"))?;
    let shows_resources =
        grants::service::allows(&conn, ctx, view.run.workspace_id, Operation::ReadLogs).await?;
    if shows_resources {
        reading::record(&conn, &view.run, ctx, json!({ "artifact": ArtifactKind::Costs })).await?;
    }
    drop(conn);
    let report: CostReport = serde_json::from_slice(&deps.blobs.get(&found.key).await?)
        .map_err(|_| RunError::Artifact { kind: "costs", reason: "has an invalid format" })?;
    let resources = report.resources.into_iter().map(RunResourceCost::from);
    Ok(RunCosts {
        currency: report.currency,
        monthly_before: report.before.to_f64(),
        monthly_after: report.after.to_f64(),
        monthly_change: report.delta.to_f64(),
        source: report.source,
        unpriced: report.unpriced,
        resources: shows_resources.then(|| resources.collect()),
    })
}
