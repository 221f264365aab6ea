//! Receives Git webhooks at `POST /api/v1/webhooks/{github|forgejo|gitea|gitlab}/{business unit slug}`.
//!
//! It is a separate function because it handles unauthenticated bodies. It records deliveries and queues syncs; it
//! contacts no forge, reads no Git credential and starts no run.

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::routing::post;
use axum::{Json, Router};
use plumbline_api::body::read_within;
use plumbline_api::problem::Problem;
use plumbline_core::Deps;
use plumbline_core::delivery::webhooks::{BODY_BYTES_MAX, RawDelivery, Receipt, service};
use plumbline_core::formats::forges::ForgeKind;

const PREFIX: &str = "/api/v1/webhooks/";

/// Whether this function handles the path.
pub fn serves(path: &str) -> bool {
    path.starts_with(PREFIX)
}

/// Every route of this function.
pub fn router(deps: Deps) -> Router {
    let router = Router::new().route("/api/v1/webhooks/{forge}/{unit}", post(receive));
    plumbline_api::layers::wrap(router.with_state(deps))
}

async fn receive(State(deps): State<Deps>, request: Request) -> Result<(StatusCode, Json<Receipt>), Problem> {
    let (parts, body) = request.into_parts();
    let (forge, slug) = destination(parts.uri.path()).ok_or_else(|| Problem::not_found("path"))?;
    let body = read_within(body, BODY_BYTES_MAX).await?;
    let headers: Vec<_> =
        parts.headers.iter().map(|(name, value)| (name.as_str(), value.as_bytes())).collect();
    let delivery = RawDelivery { forge, headers: &headers, body: &body };
    let receipt = service::receive(&deps, slug, &delivery).await?;
    Ok((StatusCode::ACCEPTED, Json(receipt)))
}

/// The forge and the slug. The slug is not percent-decoded, so a malformed one is treated like any unknown one.
fn destination(path: &str) -> Option<(ForgeKind, &str)> {
    let (forge, slug) = path.strip_prefix(PREFIX)?.split_once('/')?;
    let forge = match forge {
        "github" => ForgeKind::Github,
        "forgejo" | "gitea" => ForgeKind::Forgejo,
        "gitlab" => ForgeKind::Gitlab,
        _ => return None,
    };
    Some((forge, slug))
}
