//! The functions that serve HTTP, selected by path as the routes of API Gateway select them.

use axum::Router;
use axum::extract::{Request, State};
use axum::response::Response;
use plumbline_console::Files;
use plumbline_core::Deps;
use plumbline_runtime::Function;
use tower::ServiceExt as _;

/// One router per function.
#[derive(Clone, Debug)]
pub struct Routes {
    /// Every path that no other function serves.
    pub api: Router,
    /// Terraform's HTTP backend.
    pub tfstate: Router,
    /// Single sign-on.
    pub signin: Router,
    /// Git webhooks.
    pub webhooks: Router,
    /// The executor protocol.
    pub callback: Router,
    /// The web console.
    pub console: Router,
}

impl Routes {
    /// The functions in this process, each with the dependencies that `deps` returns for it.
    pub fn in_process(deps: impl Fn(Function) -> anyhow::Result<Deps>) -> anyhow::Result<Self> {
        Ok(Self {
            api: plumbline_api::router(deps(Function::Api)?),
            tfstate: plumbline_tfstate::router(deps(Function::Tfstate)?),
            signin: plumbline_signin::router(deps(Function::Signin)?),
            webhooks: plumbline_webhooks::router(deps(Function::Webhooks)?),
            callback: plumbline_callback::router(deps(Function::Callback)?),
            console: plumbline_console::router(Files::of_build()),
        })
    }

    /// One router for all functions.
    pub fn into_router(self) -> Router {
        Router::new().fallback(dispatch).with_state(self)
    }

    fn of_path(&self, path: &str) -> &Router {
        if path.starts_with("/api/v1/state/") {
            &self.tfstate
        } else if plumbline_signin::serves(path) {
            &self.signin
        } else if plumbline_webhooks::serves(path) {
            &self.webhooks
        } else if path.starts_with("/executor/v1/") {
            &self.callback
        } else if plumbline_console::serves(path) {
            &self.console
        } else {
            &self.api
        }
    }
}

async fn dispatch(State(routes): State<Routes>, request: Request) -> Response {
    let Ok(response) = routes.of_path(request.uri().path()).clone().oneshot(request).await;
    response
}
