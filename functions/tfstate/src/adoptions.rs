//! Adoption of a state from another backend, by an admin: begin, upload to the presigned URL, commit.

use axum::Json;
use axum::body::Body;
use axum::extract::{FromRequest as _, Request};
use axum::response::{IntoResponse as _, Response};
use plumbline_api::body::Body as JsonBody;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::formats::ids::{StateUploadId, WorkspaceId};
use plumbline_core::platform::access::Ctx;
use plumbline_core::state_backend::tfstates::{Adoption, service};

use crate::protocol::NO_STORE;
use crate::uploads::require_post;

/// The paths below a state's address; each takes only POST.
pub const ADOPTIONS: [&str; 2] = ["/adoptions", "/adoptions/{upload_id}/commit"];

/// Commits the given upload, or begins an adoption if there is none.
pub(crate) async fn answer(
    deps: &Deps,
    ctx: &Ctx,
    workspace: WorkspaceId,
    upload: Option<StateUploadId>,
    request: Request<Body>,
) -> Result<Response, Problem> {
    require_post(&request)?;
    let JsonBody(adoption) = JsonBody::<Adoption>::from_request(request, deps).await?;
    let answer = match upload {
        None => service::begin_adoption(deps, ctx, workspace, &adoption).await?,
        Some(upload) => service::commit_adoption(deps, ctx, (workspace, upload), &adoption).await?,
    };
    // The presigned URL is a credential.
    Ok((NO_STORE, Json(answer)).into_response())
}
