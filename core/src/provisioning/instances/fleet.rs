//! The fleet at a glance, for whoever runs the catalog.

use serde::Serialize;

use super::fleet_store::{self, Problems};
use super::{
    Fleet, FleetService, InstanceError, NamedInstance, RetainedVolume, UnknownRelease, UnseenCluster, service,
};
use crate::Deps;
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::{DbError, Query};
use crate::provisioning::catalog::RolloutState;

/// Instances with a problem that the fleet status lists.
const ATTENTION_MAX: i64 = 100;

/// Operator overview of all instances across business units.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = Fleet)]
pub struct AssessedFleet {
    /// Summary for each service.
    services: Vec<AssessedService>,
    /// The newest 100 instances that need attention.
    attention: Vec<NamedInstance>,
    /// Helm releases that belong to no instance and need manual review.
    unknown_releases: Vec<UnknownRelease>,
    /// Clusters whose most recent release scan failed.
    unseen_clusters: Vec<UnseenCluster>,
    /// Volume claims of deleted instances that are still in a cluster, newest first, up to 1,000.
    retained_volumes: Vec<RetainedVolume>,
}

/// Summary of a service's instances across all business units.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
#[schema(as = FleetService)]
struct AssessedService {
    /// The counts and the rollout.
    #[serde(flatten)]
    summary: FleetService,
    /// Number of ready instances that get no upgrade: they do not match the catalog, refused it, or are held by an operator.
    held: i64,
    /// Number of ready Helm instances that have not been compared with their cluster recently.
    unknown: i64,
    /// The first that applies of `retired`, `halted`, `paused`, `rolling`, `left_behind`, `needs_attention`, `unknown` and
    /// `up_to_date`.
    status: &'static str,
}

/// [`get`] with the status of each service, and the instances that need attention.
pub async fn assess(deps: &Deps, ctx: &Ctx) -> Result<AssessedFleet, InstanceError> {
    let Fleet { services, unknown_releases, unseen_clusters, retained_volumes } = get(deps, ctx).await?;
    let mut problems = fleet_store::problems(&deps.db.conn().await?).await?;
    let assess = |summary: FleetService| {
        let problems = problems.remove(&summary.service_type).unwrap_or_default();
        AssessedService {
            held: problems.held,
            unknown: problems.unknown,
            status: status(&summary, &problems),
            summary,
        }
    };
    let services = services.into_iter().map(assess).collect();
    let attention = service::needing_attention(deps, ctx, ATTENTION_MAX).await?;
    Ok(AssessedFleet { services, attention, unknown_releases, unseen_clusters, retained_volumes })
}

fn status(summary: &FleetService, problems: &Problems) -> &'static str {
    match summary.rollout.state {
        _ if problems.is_retired => "retired",
        state @ (RolloutState::Halted | RolloutState::Paused) => state.as_str(),
        RolloutState::Rolling if problems.has_pending || summary.in_flight > 0 => "rolling",
        RolloutState::Rolling if problems.held > 0 => "left_behind",
        RolloutState::Rolling if problems.needs_attention => "needs_attention",
        RolloutState::Rolling if summary.behind > 0 => "left_behind",
        RolloutState::Rolling if problems.unknown > 0 => "unknown",
        RolloutState::Rolling => "up_to_date",
    }
}

/// Where every service stands, and what a person should look at.
pub async fn get(deps: &Deps, ctx: &Ctx) -> Result<Fleet, InstanceError> {
    ctx.require(Permission::AdministerPlatform)?;
    Ok(read(&deps.db.conn().await?).await?)
}

/// The same for a caller that knows who asks.
pub(crate) async fn read(query: &impl Query) -> Result<Fleet, DbError> {
    fleet_store::read(query).await
}
