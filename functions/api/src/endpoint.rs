//! Handlers with their types erased.
//!
//! axum's service wrappers are compiled once for [`Endpoint`] instead of once per handler, and the router is built
//! without the OpenAPI operations and schemas, which only the document needs.

use axum::extract::Request;
use axum::handler::Handler;
use axum::response::Response;
use axum::routing::MethodRouter;
use futures::future::BoxFuture;
use plumbline_core::Deps;
use utoipa::__dev::{SchemaReferences, Tags};
use utoipa::openapi::path::{HttpMethod, Operation, Paths};
use utoipa::openapi::{RefOr, Schema};
use utoipa_axum::PathItemExt as _;
use utoipa_axum::router::OpenApiRouter;

type Call = fn(Request, Deps) -> BoxFuture<'static, Response>;
type Schemas = Vec<(String, RefOr<Schema>)>;

/// Lists handlers that have a `#[utoipa::path]` attribute, which defines the `__path_` type.
macro_rules! endpoints {
    ($($handler:ident),* $(,)?) => {
        utoipa_axum::paste! {
            vec![$($crate::endpoint::Endpoint::new::<[<__path_ $handler>]>(|request, deps| {
                axum::handler::Handler::call($handler, request, deps)
            })),*]
        }
    };
}

pub(crate) use endpoints;

/// A handler with its route and its documentation.
#[derive(Clone, Copy)]
pub(crate) struct Endpoint {
    path: fn() -> String,
    methods: fn() -> Vec<HttpMethod>,
    operation: fn() -> Operation,
    tags: fn() -> Vec<&'static str>,
    schemas: fn(&mut Schemas),
    handler: Call,
}

impl Endpoint {
    pub(crate) fn new<P: utoipa::Path + Tags<'static> + SchemaReferences>(handler: Call) -> Self {
        Self {
            path: P::path,
            methods: P::methods,
            operation: P::operation,
            tags: P::tags,
            schemas: P::schemas,
            handler,
        }
    }

    fn add_to(
        self,
        router: OpenApiRouter<Deps>,
        operation: Operation,
        schemas: Schemas,
    ) -> OpenApiRouter<Deps> {
        let methods = (self.methods)();
        let mut route: MethodRouter<Deps> = MethodRouter::new();
        for method in &methods {
            route = route.on::<Self, ()>(method.to_method_filter(), self);
        }
        let mut paths = Paths::new();
        paths.add_path_operation((self.path)(), methods, operation);
        router.routes((schemas, paths, route))
    }
}

impl Handler<(), Deps> for Endpoint {
    type Future = BoxFuture<'static, Response>;

    fn call(self, request: Request, deps: Deps) -> Self::Future {
        (self.handler)(request, deps)
    }
}

/// The routes with their operations and schemas.
pub(crate) fn documented(endpoints: Vec<Endpoint>) -> OpenApiRouter<Deps> {
    endpoints.into_iter().fold(OpenApiRouter::new(), |router, endpoint| {
        let (mut operation, mut schemas) = ((endpoint.operation)(), Schemas::new());
        for tag in (endpoint.tags)() {
            operation.tags.get_or_insert_default().push(tag.into());
        }
        (endpoint.schemas)(&mut schemas);
        endpoint.add_to(router, operation, schemas)
    })
}

/// The routes with empty operations, which are enough to compare them with the guard's rules.
pub(crate) fn undocumented(endpoints: Vec<Endpoint>) -> OpenApiRouter<Deps> {
    endpoints.into_iter().fold(OpenApiRouter::new(), |router, endpoint| {
        endpoint.add_to(router, Operation::default(), Schemas::new())
    })
}
