//! Points presigned URLs at the server URL that their executor uses. An agent's executors cannot reach a private
//! `PLUMBLINE_CALLBACK_URL`.
//!
//! The caller chooses that URL. It appears only in the response to the same request, and the server never connects to it.

use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_http::SERVER_URL_HEADER;

tokio::task_local! {
    static SERVER_URL: String;
}

/// Middleware of `callback` that selects the server URL of a request.
pub(crate) async fn select(State(deps): State<Deps>, request: Request, next: Next) -> Response {
    let url = server_url(&deps, &request).to_owned();
    SERVER_URL.scope(url, next.run(request)).await
}

/// `None` outside the request of an executor or agent.
pub(crate) fn current() -> Option<String> {
    SERVER_URL.try_with(String::clone).ok()
}

fn server_url<'a>(deps: &'a Deps, request: &'a Request) -> &'a str {
    let header = |name: &str| request.headers().get(name)?.to_str().ok();
    let is_host = |url: &str| url.split('/').nth(2) == header("host");
    match header(SERVER_URL_HEADER) {
        Some(url) => url,
        // A request without the header gets the URL of its host.
        None if is_host(&deps.public_url) && !is_host(deps.callback_url()) => &deps.public_url,
        None => deps.callback_url(),
    }
}
