//! A route with its access rule.

use axum::extract::Request;
use axum::response::Response;
use futures::future::BoxFuture;
use plumbline_core::Deps;
use plumbline_core::formats::ids::{BusinessUnitId, WorkspaceId};
use plumbline_core::platform::access::Permission;
use plumbline_core::platform::grants::Operation;

use crate::problem::Problem;

/// A handler with its type erased.
pub type Call = fn(Request, Deps) -> BoxFuture<'static, Response>;

/// Finds the workspace of the business unit's object that has this prefixed ID.
pub type Locator =
    fn(Deps, BusinessUnitId, String) -> BoxFuture<'static, Result<Option<WorkspaceId>, Problem>>;

/// Turns an axum handler into a [`Call`].
macro_rules! handler {
    ($handler:path) => {
        |request, deps| axum::handler::Handler::call($handler, request, deps)
    };
}

pub(crate) use handler;

/// Who may call a route.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// Anyone. The handler checks whatever proof the route needs, such as a signed token in the path.
    Open,
    /// A run, with its password as the bearer token. The handler verifies the password.
    Run,
    /// A caller whose role and API key have the permission.
    May(Permission),
    /// A caller whose role or grants allow the operation on the route's workspace.
    Granted(Operation),
}

/// What a route is about. A parameter named `{org}` must always be the caller's business unit.
#[derive(Clone, Copy, Debug)]
pub enum Subject {
    /// No single workspace. The handler omits the workspaces that a workspace-scoped key cannot reach.
    Listed,
    /// The whole business unit: refused to workspace-scoped keys.
    Unit,
    /// The workspace in `{id}`.
    Workspace,
    /// The run whose UUID follows this prefix in `{id}`.
    Run(&'static str),
    /// The state version in `{id}`.
    StateVersion,
    /// Another object of a workspace in `{id}`.
    Other(Locator),
    /// The workspace in the body's `workspace` relationship.
    Body,
}

/// A route.
#[derive(Clone, Copy, Debug)]
pub struct Route {
    /// In upper case. `GET` also serves `HEAD`.
    pub method: &'static str,
    /// Below `/api/v2`.
    pub path: &'static str,
    /// Who may call it.
    pub access: Access,
    /// What it is about. Not checked for [`Access::Open`] and [`Access::Run`].
    pub subject: Subject,
    pub(super) handler: Call,
}

impl Route {
    pub(super) fn new(
        method: &'static str,
        path: &'static str,
        access: Access,
        subject: Subject,
        handler: Call,
    ) -> Self {
        Self { method, path, access, subject, handler }
    }
}
