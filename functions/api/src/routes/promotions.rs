//! Promotions.

use axum::extract::State;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::delivery::promotions::NewPromotion;
use plumbline_core::delivery::promotions::service::{self, Promoted, Request};
use plumbline_core::formats::ids::{ClusterId, WorkspaceId};
use plumbline_core::targets::workspaces::writes::Consent;
use serde::Deserialize;

use crate::body::Path;
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![promote_workspace]
}

/// Request to promote a workspace to the next environment. Omitted settings come from the existing target workspace, or else
/// from the source workspace.
#[derive(Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields, default)]
#[schema(as = NewPromotion)]
struct PromoteWorkspace {
    /// AWS account of the target workspace: a 12-digit ID or `global`.
    aws_account_id: Option<String>,
    /// Region of the target workspace.
    region: Option<String>,
    /// Registered AWS account whose credentials the target workspace's runs use instead of those of `aws_account_id`.
    state_aws_account_id: Option<String>,
    /// Azure ID of a registered subscription for the target workspace.
    azure_subscription_id: Option<String>,
    /// GCP ID of a registered project for the target workspace.
    gcp_project_id: Option<String>,
    /// ID of a registered cluster. A new Helm workspace must use a different cluster than the source.
    #[schema(value_type = Option<uuid::Uuid>)]
    cluster_id: Option<ClusterId>,
    /// The var files of the target workspace. Required to create it if the source has var files, which are never copied.
    var_files: Option<Vec<String>>,
    /// The value of `terraform.workspace` in the target workspace. Required to create it if the source sets one.
    terraform_workspace: Option<String>,
    /// Plan the latest commit of this branch instead of the commit last applied in the source workspace.
    branch: Option<String>,
    /// Message shown in the run history. At most 1,000 characters.
    message: Option<String>,
    /// The target: a workspace of the next environment with the source's repository and kind. Later promotions reuse it.
    #[schema(value_type = Option<uuid::Uuid>)]
    target_workspace_id: Option<WorkspaceId>,
    /// Lets grants and automation rules cover a new target although their selectors do not name its environment.
    confirm_access: bool,
}

impl PromoteWorkspace {
    fn into_request(self) -> Request {
        let new = NewPromotion {
            aws_account_id: self.aws_account_id,
            region: self.region,
            state_aws_account_id: self.state_aws_account_id,
            azure_subscription_id: self.azure_subscription_id,
            gcp_project_id: self.gcp_project_id,
            cluster_id: self.cluster_id,
            var_files: self.var_files,
            terraform_workspace: self.terraform_workspace,
            branch: self.branch,
            message: self.message,
        };
        Request { new, target: self.target_workspace_id, consent: Consent::of(self.confirm_access) }
    }
}

/// Promote a workspace's applied change to the next environment. If the target workspace does not exist, it is created
/// as a copy with its own state. The new run requires approval.
#[utoipa::path(post, path = "/environments/{id}/promote", tag = "workspaces", request_body = PromoteWorkspace,
    params(("id" = Uuid, Path), ("Idempotency-Key" = Option<String>, Header)),
    responses(
        (status = 201, body = Promoted, description = "The run is queued or waiting."),
        (status = 400, description = "The workspace's environment is not in the promotion chain."),
        (status = 409, description = "This is the last environment, nothing has been applied, several target workspaces match, or the copy needs `confirm_access`."),
    ))]
async fn promote_workspace(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<WorkspaceId>,
    once: Once<PromoteWorkspace>,
) -> Result<Response, Problem> {
    once.answer_and_wake(&deps, &ctx, async |tx, body| {
        let promoted = service::create(tx, &deps, &ctx, id, body.into_request()).await?;
        Ok(Created::at(format!("/api/v1/runs/{}", promoted.promotion.run_id), promoted))
    })
    .await
}
