//! In-process requests on behalf of an authenticated caller.

use axum::Router;
use axum::body::{Body, to_bytes};
use axum::http::{Request, header};
use axum::middleware::from_fn_with_state;
use lambda_http::Service as _;
use plumbline_core::Deps;
use plumbline_core::platform::access::Ctx;
use serde_json::{Map, Value};

use super::entry::{items, text};
use crate::problem::Problem;
use crate::{ROUTES, guard};

pub(super) struct Client {
    pub(super) deps: Deps,
    pub(super) ctx: Ctx,
    router: Router,
}

impl Client {
    pub(super) fn new(deps: Deps, ctx: Ctx) -> Self {
        let guarded = ROUTES.clone().layer(from_fn_with_state(deps.clone(), guard::in_process));
        Self { router: guarded.with_state(deps.clone()), deps, ctx }
    }

    pub(super) async fn get(&self, path: &str) -> Result<Value, Problem> {
        self.send("GET", path, None, &Value::Null).await
    }

    /// The items of every page.
    pub(super) async fn list(&self, path: &str) -> Result<Vec<Value>, Problem> {
        let (mut all, mut cursor) = (Vec::new(), String::new());
        loop {
            let url = format!("{path}?limit={}{cursor}", self.deps.limits.page_size_max);
            let page = self.get(&url).await?;
            all.extend_from_slice(items(&page["items"]));
            let Some(next) = page["next_cursor"].as_str() else { return Ok(all) };
            cursor = format!("&cursor={next}");
        }
    }

    /// `path` is relative to `/api/v1`. With `version`, a concurrent edit fails the request.
    pub(super) async fn send(
        &self,
        method: &str,
        path: &str,
        version: Option<i64>,
        body: &Value,
    ) -> Result<Value, Problem> {
        let version = version.and_then(|version| i32::try_from(version).ok());
        let request = Request::builder()
            .method(method)
            .uri(["/api/v1", path].concat())
            .header(header::CONTENT_TYPE, "application/json")
            .header(header::IF_MATCH, version.map_or_else(|| "*".to_owned(), crate::etag::of_version))
            .extension(self.ctx.clone())
            .body(if body.is_null() { Body::empty() } else { Body::from(body.to_string()) })
            .map_err(|error| Problem::internal(&error))?;
        let mut router = self.router.clone();
        let Ok(response) = router.call(request).await;
        let status = response.status();
        let bytes =
            to_bytes(response.into_body(), usize::MAX).await.map_err(|error| Problem::internal(&error))?;
        let body: Value = if bytes.is_empty() {
            Value::Null
        } else {
            serde_json::from_slice(&bytes).map_err(|error| Problem::internal(&error))?
        };
        if status.is_success() {
            return Ok(body);
        }
        let [kind, title, detail] = ["type", "title", "detail"].map(|name| text(&body[name]).to_owned());
        let facts = Map::from_iter(body.get("field").map(|field| ("field".to_owned(), field.clone())));
        Err(Problem { kind, title, status: status.as_u16(), detail, facts, retry_after_seconds: None })
    }
}
