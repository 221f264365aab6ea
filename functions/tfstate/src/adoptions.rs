//! Adoption of a state from another backend, by an admin: begin, upload to the presigned URL, commit.
//!
//! The console sends the state with its request instead, because a browser may not reach the object store.

use std::io::Read as _;

use axum::Json;
use axum::body::{Body, Bytes};
use axum::extract::{FromRequest as _, Request};
use axum::response::{IntoResponse as _, Response};
use plumbline_api::body::Body as JsonBody;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::formats::ids::{StateUploadId, WorkspaceId};
use plumbline_core::platform::access::{Ctx, Permission};
use plumbline_core::state_backend::tfstates::{Adoption, StateError, service};
use url::form_urlencoded;

use crate::protocol::{NO_STORE, bytes};
use crate::uploads::require_post;

/// The paths below a state's address; each takes only POST.
pub const ADOPTIONS: [&str; 2] = ["/adoptions", "/adoptions/{upload_id}/commit"];

/// The path that takes the state itself, optionally compressed with gzip. `?source=` is absent for an empty state.
/// `?replace=true` allows a different lineage than that of the workspace's state.
pub const ADOPTION_FILE: &str = "/adoptions/file";

const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];
const INFLATED_BYTES_MAX: usize = 64 << 20;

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
        None => service::begin_adoption(deps, ctx, workspace, &adoption, false).await?,
        Some(upload) => service::finish_adoption(deps, ctx, (workspace, upload), &adoption, false).await?,
    };
    // The presigned URL is a credential.
    Ok((NO_STORE, Json(answer)).into_response())
}

/// Adopts the state in the request's body.
pub(crate) async fn file(
    deps: &Deps,
    ctx: &Ctx,
    workspace: WorkspaceId,
    request: Request<Body>,
) -> Result<Response, Problem> {
    require_post(&request)?;
    // Before the body is inflated.
    ctx.require(Permission::AdministerState).map_err(StateError::from)?;
    let source = parameter(request.uri().query(), "source");
    let replaces = parameter(request.uri().query(), "replace").as_deref() == Some("true");
    let max_bytes = deps.limits.inline_state_bytes_max;
    let mut body = bytes(request.into_body(), max_bytes).await?.ok_or(StateError::TooLarge { max_bytes })?;
    if body.starts_with(&GZIP_MAGIC) {
        let inflating = tokio::task::spawn_blocking(move || inflate(&body));
        body = inflating.await.map_err(|error| Problem::internal(&error))??;
    }
    Ok((NO_STORE, Json(service::adopt_file(deps, ctx, workspace, source, body, replaces).await?))
        .into_response())
}

fn parameter(query: Option<&str>, wanted: &str) -> Option<String> {
    let (_, value) = form_urlencoded::parse(query?.as_bytes()).find(|(name, _)| name == wanted)?;
    Some(value.into_owned())
}

fn inflate(compressed: &[u8]) -> Result<Bytes, StateError> {
    let mut state = Vec::new();
    let mut decoder = flate2::read::MultiGzDecoder::new(compressed).take(INFLATED_BYTES_MAX as u64 + 1);
    decoder.read_to_end(&mut state).map_err(|_| StateError::Invalid("the body is not valid gzip"))?;
    if state.len() > INFLATED_BYTES_MAX {
        return Err(StateError::TooLarge { max_bytes: INFLATED_BYTES_MAX });
    }
    Ok(state.into())
}
