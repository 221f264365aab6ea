//! Uploads, and what an apply downloads.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use plumbline_api::body::{Body, Path};
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::delivery::runs::artifacts;
use plumbline_core::formats::protocol::{ArtifactKind, UploadAnswer, UploadBegin};

use crate::caller::Attempt;

pub(crate) async fn begin(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Body(upload): Body<UploadBegin>,
) -> Result<Json<UploadAnswer>, Problem> {
    let request = artifacts::begin(&deps, &caller, &upload).await?;
    Ok(Json(UploadAnswer { request }))
}

pub(crate) async fn commit(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Path(kind): Path<ArtifactKind>,
) -> Result<StatusCode, Problem> {
    artifacts::commit(&deps, &caller, kind).await?;
    Ok(StatusCode::NO_CONTENT)
}

pub(crate) async fn read(
    State(deps): State<Deps>,
    Attempt(caller): Attempt,
    Path(kind): Path<ArtifactKind>,
) -> Result<Json<UploadAnswer>, Problem> {
    let request = artifacts::for_apply(&deps, &caller, kind).await?;
    Ok(Json(UploadAnswer { request }))
}
