//! Approvals.

use axum::Json;
use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::delivery::runs::RunView;
use plumbline_core::delivery::runs::approvals::{self, Approval};
use plumbline_core::formats::digest::Sha256Digest;
use plumbline_core::formats::ids::RunId;
use serde::{Deserialize, Serialize};

use crate::body::{Body, Path};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![approve_run, reject_run]
}

/// Request to approve a run.
#[derive(Debug, Deserialize, Serialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct Approve {
    /// Recorded in the run history. At most 1,000 characters.
    #[serde(default)]
    comment: Option<String>,
    /// The `approval_digest` of the plan you reviewed. The approval is rejected if the plan has changed.
    #[serde(default)]
    digest: Option<Sha256Digest>,
    /// Justification for an emergency override of policies, budget and approval rules. Admins only.
    #[serde(default)]
    break_glass: Option<String>,
}

/// Approve a run's plan. The approval is bound to the plan, lock file, commit, tool version and state. Any operator can
/// approve. If approval rules require more, the run keeps waiting; see `GET /runs/{id}/approvals`.
#[utoipa::path(post, path = "/approvals/{run_id}/approve", tag = "approvals", params(("run_id" = Uuid, Path)),
    request_body = Approve, responses(
        (status = 200, body = RunView, description = "The run, either applying or awaiting more approvals."),
        (status = 409, description = "The run is not awaiting approval, the plan is stale, expired or has changed, a gate failed, or the approval does not count.")))]
async fn approve_run(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(run_id): Path<RunId>,
    Body(request): Body<Approve>,
) -> Result<Json<RunView>, Problem> {
    let Approve { comment, digest: seen, break_glass } = request;
    let run = approvals::approve(&deps, &ctx, run_id, &Approval { comment, seen, break_glass }).await?;
    super::runs::view(&deps, run).await
}

/// Request to reject a run.
#[derive(Debug, Deserialize, Serialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct Reject {
    /// Recorded in the run history. At most 1,000 characters.
    #[serde(default)]
    comment: Option<String>,
}

/// Reject a run's plan and cancel the run.
#[utoipa::path(post, path = "/approvals/{run_id}/reject", tag = "approvals", params(("run_id" = Uuid, Path)),
    request_body = Reject, responses(
        (status = 200, body = RunView, description = "The cancelled run."),
        (status = 409, description = "The run is not awaiting approval.")))]
async fn reject_run(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(run_id): Path<RunId>,
    Body(request): Body<Reject>,
) -> Result<Json<RunView>, Problem> {
    super::runs::view(&deps, approvals::reject(&deps, &ctx, run_id, request.comment.as_deref()).await?).await
}
