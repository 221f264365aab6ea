//! What the download routes share: a redirect to a presigned URL, or that URL as JSON.
//!
//! A browser needs the JSON form, because a link cannot carry the bearer token and a script cannot read a redirect.

use axum::Json;
use axum::http::{StatusCode, header};
use axum::response::{IntoResponse, Response};
use plumbline_core::formats::protocol::Presigned;
use serde::{Deserialize, Serialize};

/// How to deliver a download. Other parameters are ignored.
#[derive(Clone, Copy, Debug, Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct DownloadQuery {
    /// Set to `false` to get a presigned URL as JSON instead of a redirect or the content.
    redirect: Option<bool>,
}

/// A link to a download.
#[derive(Serialize, utoipa::ToSchema)]
pub(super) struct DownloadLink {
    /// Presigned URL. It needs no authentication and expires after a short time.
    url: String,
}

impl DownloadQuery {
    pub(super) fn wants_link(self) -> bool {
        self.redirect == Some(false)
    }

    pub(super) fn respond(self, presigned: Presigned) -> Response {
        if self.wants_link() {
            ([(header::CACHE_CONTROL, "no-store")], Json(DownloadLink { url: presigned.url })).into_response()
        } else {
            (StatusCode::TEMPORARY_REDIRECT, [(header::LOCATION, presigned.url)]).into_response()
        }
    }
}
