//! The business unit's setup as one file.

use axum::Json;
use axum::extract::State;
use plumbline_core::Deps;
use serde::Serialize;
use serde_json::Value;

use crate::body::Body;
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;
use crate::setup::{self, Input, Plan};

pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![export_setup, get_setup_schema, diff_setup, apply_setup]
}

/// A business unit as a setup file.
#[derive(Serialize, utoipa::ToSchema)]
struct SetupExport {
    /// The YAML text. Secrets are references to environment variables.
    file: String,
    /// What the file leaves out.
    warnings: Vec<String>,
}

/// What applying a setup file would change.
#[derive(Serialize, utoipa::ToSchema)]
struct SetupDiff {
    /// The slug of the business unit.
    business_unit: String,
    /// In order. Each has `id`, `action` (`create`, `update` or `delete`), `section`, `object`, and `fields` with `name`,
    /// `from` and `to`.
    #[schema(value_type = Vec<Object>)]
    changes: Vec<Value>,
    /// Who gains which rights on which workspaces, and which workspaces lose an approval rule.
    access: Vec<String>,
    /// Objects that are kept, and secrets that were not compared.
    warnings: Vec<String>,
    /// Why the caller cannot apply the file, such as a missing secret or permission.
    obstacles: Vec<String>,
    /// Whether a policy of the file is saved, but not validated yet.
    is_validating: bool,
}

/// The result of one batch.
#[derive(Serialize, utoipa::ToSchema)]
struct SetupBatch {
    /// The IDs of the changes that were made. Repeat the request with the others. Deletions wait until the file's policies
    /// are saved and valid.
    applied: Vec<String>,
    /// Warnings about these changes.
    warnings: Vec<String>,
}

/// Export the business unit's setup. Sections that the caller cannot read are left out.
#[utoipa::path(get, path = "/setup", tag = "setup", responses(
    (status = 200, body = SetupExport),
    (status = 400, description = "The request must select a single business unit."),
))]
async fn export_setup(State(deps): State<Deps>, Caller(ctx): Caller) -> Result<Json<SetupExport>, Problem> {
    let (file, warnings) = Box::pin(setup::export(deps, ctx)).await?;
    Ok(Json(SetupExport { file, warnings }))
}

/// Get the JSON schema of setup files.
#[utoipa::path(get, path = "/setup/schema", tag = "setup", responses((status = 200, body = Object)))]
async fn get_setup_schema() -> Json<Value> {
    Json(setup::json_schema())
}

/// Validate a setup file and compare it with the business unit. Nothing is changed.
#[utoipa::path(post, path = "/setup/diff", tag = "setup", request_body = Input, responses(
    (status = 200, body = SetupDiff),
    (status = 409, description = "An entry conflicts with an existing object."),
))]
async fn diff_setup(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(input): Body<Input>,
) -> Result<Json<SetupDiff>, Problem> {
    let plan = Box::pin(Plan::new(deps, ctx, input)).await?;
    Ok(Json(SetupDiff {
        business_unit: plan.business_unit().to_owned(),
        changes: plan.changes(),
        access: plan.access(),
        warnings: plan.warnings,
        obstacles: plan.obstacles,
        is_validating: plan.is_validating,
    }))
}

/// Apply up to 200 changes of a diff. Each needs the permission of its own route. After an error, earlier changes stay.
#[utoipa::path(post, path = "/setup/apply", tag = "setup", request_body = Input, responses(
    (status = 200, body = SetupBatch),
    (status = 409, description = "A change conflicts with an existing object or an active run."),
    (status = 412, description = "A listed change is no longer part of the diff."),
))]
async fn apply_setup(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(input): Body<Input>,
) -> Result<Json<SetupBatch>, Problem> {
    let plan = Box::pin(Plan::new(deps, ctx, input)).await?;
    let (applied, warnings) = Box::pin(plan.apply()).await?;
    Ok(Json(SetupBatch { applied, warnings }))
}
