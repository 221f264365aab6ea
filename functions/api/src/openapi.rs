//! The OpenAPI document, generated from the handlers.
//!
//! Handlers document their success response and any specific errors. Everything that follows from a route's shape is
//! added here: shared header descriptions, and the responses for authentication, validation and preconditions.

use std::sync::LazyLock;

use axum::Router;
use axum::http::header;
use axum::routing::get;
use plumbline_core::Deps;
use plumbline_core::delivery::approval_rules::NewApprovalRule;
use plumbline_core::delivery::runs::notices::RunNotices;
use plumbline_core::targets::discovery::{Declarations, DiscoveryOutcome, ImportOutcome};
use utoipa::OpenApi as _;
use utoipa::PartialSchema as _;
use utoipa::ToSchema as _;
use utoipa::openapi::path::{Operation, ParameterBuilder, ParameterIn, PathItem};
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityRequirement, SecurityScheme};
use utoipa::openapi::{
    Array, Components, Content, InfoBuilder, ObjectBuilder, OpenApi, OpenApiBuilder, Ref, RefOr, Response,
    ResponseBuilder, Schema, Type,
};
use utoipa_axum::router::OpenApiRouter;

use crate::notices::{self, WriteNotices};
use crate::problem::Problem;
use crate::routes::gates::RunFindings;
use crate::routes::runs::RunDetail;
use crate::{etag, routes};

const PREFIX: &str = "/api/v1";
const PROBLEM_TYPE: &str = "application/problem+json";
const BEARER: &str = "bearer";
const HEADERS: [(&str, &str); 3] = [
    ("Idempotency-Key", "A unique key that makes retries safe: a retry returns the original response."),
    ("If-Match", "The ETag of the version being changed, or `*` to match any version."),
    ("If-None-Match", "The ETag of a cached response."),
];

#[derive(utoipa::OpenApi)]
#[openapi(components(schemas(Declarations, DiscoveryOutcome, ImportOutcome)))]
struct TaskResults;

#[derive(utoipa::OpenApi)]
#[openapi(components(schemas(RunDetail, RunFindings, RunNotices)))]
struct RunDetails;

/// The whole document.
pub fn document() -> OpenApi {
    let (_, mut document) = mount(routes::all());
    complete(&mut document);
    document
}

/// The router and the document of `routes`, under the API prefix.
pub(crate) fn mount(routes: OpenApiRouter<Deps>) -> (Router<Deps>, OpenApi) {
    let blank = OpenApiBuilder::new()
        .info(
            InfoBuilder::new()
                .title("Plumbline")
                .version(env!("CARGO_PKG_VERSION"))
                .description(Some(
                    "Manage Terraform workspaces, runs, state and Helm services. Errors are RFC 9457 problem documents.",
                ))
                .build(),
        )
        .build();
    OpenApiRouter::with_openapi(blank).nest(PREFIX, routes).split_for_parts()
}

/// The document as it is checked in. Made when it is first asked for: that takes longer than all else of a cold start.
pub fn document_text() -> &'static str {
    static TEXT: LazyLock<String> =
        LazyLock::new(|| serde_json::to_string_pretty(&document()).expect("a document is plain data") + "\n");
    &TEXT
}

/// Serves the document, to anybody.
pub(crate) fn route() -> Router<Deps> {
    let answer = async || ([(header::CONTENT_TYPE, "application/json")], document_text());
    Router::new().route(&[PREFIX, "/openapi.json"].concat(), get(answer))
}

fn complete(document: &mut OpenApi) {
    let components = document.components.get_or_insert_with(Components::new);
    components.add_security_scheme(
        BEARER,
        SecurityScheme::Http(HttpBuilder::new().scheme(HttpAuthScheme::Bearer).bearer_format("JWT").build()),
    );
    components.schemas.insert(Problem::name().into_owned(), Problem::schema());
    // No response refers to them: the type of a task's `result` depends on its kind.
    components
        .schemas
        .extend(TaskResults::openapi().components.into_iter().flat_map(|results| results.schemas));
    // Generated clients also know these schemas by a second name.
    for (alias, name) in
        [("Discovered", "DiscoveryOutcome"), ("ImportResult", "ImportOutcome"), ("TaskRecord", "TaskView")]
    {
        components.schemas.insert(alias.into(), Ref::from_schema_name(name).into());
    }
    components
        .schemas
        .extend(RunDetails::openapi().components.into_iter().flat_map(|details| details.schemas));
    let RefOr::T(Schema::AllOf(detail)) = RunDetail::schema() else {
        unreachable!("it has flattened fields")
    };
    let own = detail.items.into_iter().filter(|part| matches!(part, RefOr::T(_)));
    for fields in own.chain([RunNotices::schema()]) {
        add_fields(components, "Run", fields, Some("Only in `GET /runs/{id}`."));
    }
    require_fields(components, "ApprovalRule", NewApprovalRule::schema(), &["early_votes", "other_hours"]);
    add_fields(components, "Items_GateReport", RunFindings::schema(), None);
    for name in notices::SCHEMAS {
        add_fields(components, name, WriteNotices::schema(), None);
    }
    for (path, item) in &mut document.paths.paths {
        if let Some(operation) = item.get.as_mut().filter(|_| etag::POLLED.contains(&path.as_str())) {
            let cached = ParameterBuilder::new()
                .name("If-None-Match")
                .parameter_in(ParameterIn::Header)
                .schema(Some(ObjectBuilder::new().schema_type(Type::String)))
                .build();
            operation.parameters.get_or_insert_default().push(RefOr::T(cached));
        }
        for operation in operations(item) {
            complete_operation(operation, components);
        }
    }
}

/// Declares that a response always has some fields of a `part` that requests can omit.
fn require_fields(components: &mut Components, name: &str, part: RefOr<Schema>, fields: &[&str]) {
    let (Some(RefOr::T(Schema::AllOf(schema))), RefOr::T(Schema::Object(mut part))) =
        (components.schemas.get_mut(name), part)
    else {
        unreachable!("{name} has the part as a flattened struct")
    };
    part.properties.retain(|field, _| fields.contains(&field.as_str()));
    (part.required, part.description) = (part.properties.keys().cloned().collect(), None);
    schema.items.push(RefOr::T(Schema::Object(part)));
    // A page has its own copy of the schema.
    let items = Array::new(Schema::AllOf(schema.clone()));
    if let Some(RefOr::T(Schema::Object(page))) = components.schemas.get_mut(&format!("Page_{name}"))
        && let Some(RefOr::T(Schema::Array(listed))) = page.properties.get_mut("items")
    {
        listed.items = items.items;
    }
}

/// Adds optional fields to a schema without changing its name, which generated clients know.
fn add_fields(components: &mut Components, name: &str, fields: RefOr<Schema>, description: Option<&str>) {
    let RefOr::T(Schema::Object(mut fields)) = fields else { unreachable!("the fields are a struct") };
    match components.schemas.get_mut(name) {
        Some(RefOr::T(Schema::AllOf(schema))) => {
            (fields.required, fields.description) = (Vec::new(), description.map(Into::into));
            schema.items.push(RefOr::T(Schema::Object(fields)));
        }
        Some(RefOr::T(Schema::Object(schema))) => {
            for (name, field) in fields.properties {
                schema.properties.entry(name).or_insert(field);
            }
        }
        _ => unreachable!("{name} is an object"),
    }
}

fn operations(item: &mut PathItem) -> impl Iterator<Item = &mut Operation> {
    [&mut item.get, &mut item.put, &mut item.post, &mut item.delete, &mut item.patch]
        .into_iter()
        .filter_map(Option::as_mut)
}

fn complete_operation(operation: &mut Operation, components: &mut Components) {
    // The first sentence of a handler's doc comment is the summary, and the rest is the description.
    let text = operation.summary.as_deref().unwrap_or_default().replace('\n', " ");
    if let Some((summary, description)) = text.split_once(". ") {
        (operation.summary, operation.description) = (Some(format!("{summary}.")), Some(description.into()));
    }
    let open = operation.security.is_some();
    let parameters = operation.parameters.get_or_insert_default();
    let [keyed, conditional, cached] = HEADERS.map(|(name, description)| {
        let found = parameters.iter_mut().find_map(|parameter| match parameter {
            RefOr::T(parameter) if parameter.name == name => Some(parameter),
            _ => None,
        });
        found.map(|parameter| parameter.description = Some(description.into())).is_some()
    });
    let has = |place: ParameterIn| {
        parameters.iter().any(|one| matches!(one, RefOr::T(one) if one.parameter_in == place))
    };
    let (in_path, in_query) = (has(ParameterIn::Path), has(ParameterIn::Query));
    let with_body = operation.request_body.is_some();
    if !open {
        let unit = ParameterBuilder::new()
            .name("X-Business-Unit")
            .parameter_in(ParameterIn::Header)
            .description(Some("The business unit slug. Superadmins can specify `all`."))
            .schema(Some(ObjectBuilder::new().schema_type(Type::String)))
            .build();
        parameters.push(RefOr::T(unit));
        operation.security = Some(vec![SecurityRequirement::new(BEARER, Vec::<String>::new())]);
    }
    let answers = [
        (!open, "401", "Authentication is missing or invalid."),
        (!open, "403", "Permission denied."),
        (!open || in_path, "404", "The resource does not exist or is not visible to the caller."),
        (with_body, "400", "The request body is missing or is not valid JSON."),
        (with_body, "413", "The request body is too large."),
        (with_body, "415", "The Content-Type is not application/json."),
        (with_body || in_query || keyed, "422", "A field or parameter is invalid."),
        (keyed, "409", "The resource's state conflicts, or a request with the same key is in progress."),
        (cached, "304", "The resource has not changed."),
        (conditional, "412", "The resource was modified concurrently."),
        (conditional, "428", "The If-Match header is missing."),
        (!open, "429", "Too many requests; see Retry-After."),
        (true, "503", "Temporarily unavailable; see Retry-After."),
        (true, "500", "Internal server error."),
    ];
    let responses = &mut operation.responses.responses;
    for (applies, status, description) in answers {
        if applies && !responses.contains_key(status) {
            let (name, mut shared) = (format!("Status{status}"), Response::new(description));
            complete_response(status, &mut shared);
            responses.insert(status.into(), RefOr::Ref(Ref::from_response_name(&name)));
            components.responses.insert(name, RefOr::T(shared));
        }
    }
    for (status, response) in responses.iter_mut() {
        if let RefOr::T(response) = response {
            complete_response(status, response);
        }
    }
}

fn complete_response(status: &str, response: &mut Response) {
    if status.starts_with(['4', '5']) {
        let content = Content::new(Some(Ref::from_schema_name(Problem::name())));
        response.content = ResponseBuilder::new().content(PROBLEM_TYPE, content).build().content;
    } else if response.description.is_empty() {
        response.description = "The request succeeded.".into();
    }
}
