//! AWS accounts, Azure subscriptions, GCP projects and Kubernetes clusters: the same six operations for each.

use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::formats::ids::{AwsAccountId, AzureSubscriptionId, ClusterId, GcpProjectId};
use plumbline_core::platform::page::{Page, PageRequest};
use plumbline_core::targets::cloud_accounts::warnings;
use serde::Deserialize;
use uuid::Uuid;

use super::workspaces::TaskAccepted;
use crate::body::{Body, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::etag::{self, IfMatch};
use crate::idempotency::{Created, Once, OnceByPath};
use crate::notices::warned;
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    [aws::routes(), azure::routes(), clusters::routes(), gcp::routes()].concat()
}

#[derive(Debug, Deserialize, utoipa::IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
struct ListAccounts {
    /// Maximum number of items per page.
    limit: Option<i64>,
    /// The `next_cursor` value of the previous page.
    cursor: Option<Uuid>,
}

/// Defines the handlers of one kind. A macro, because `utoipa::path` cannot describe a generic handler.
macro_rules! account_routes {
    (
        $kind:ident($id:ident, $new:ident, $change:ident, $view:ident),
        path: $path:tt, operation: $operation:tt, noun: $noun:tt, test: $test:tt $(, storage: $storage:ident)? $(, rename_conflict: $conflict:tt)?
    ) => {
        mod $kind {
            use plumbline_core::targets::cloud_accounts::$kind::{$change, $new, $view, service};

            use super::*;

            pub(super) fn routes() -> Vec<Endpoint> {
                endpoints![list, create, get, update, delete, test]
            }

            #[utoipa::path(get, path = concat!("/", $path), tag = $path, params(ListAccounts),
                operation_id = concat!("list_", $operation, "s"), summary = concat!("List ", $noun, "s"),
                description = "Returns the newest first. Secrets are masked.",
                responses((status = 200, body = Page<$view>, description = concat!("A page of ", $noun, "s"))))]
            async fn list(
                State(deps): State<Deps>,
                Caller(ctx): Caller,
                Query(query): Query<ListAccounts>,
            ) -> Result<Json<Page<$view>>, Problem> {
                let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
                Ok(Json(service::list(&deps, &ctx, page).await?))
            }

            #[utoipa::path(post, path = concat!("/", $path), tag = $path, request_body = $new,
                operation_id = concat!("create_", $operation), summary = concat!("Register a new ", $noun),
                params(("Idempotency-Key" = Option<String>, Header, description = "A retry with the same key returns the first response")),
                responses(
                    (status = 201, body = $view, description = concat!("The registered ", $noun)),
                    (status = 409, description = concat!("The ", $noun, " is already registered in this business unit")),
                ))]
            async fn create(
                State(deps): State<Deps>,
                Caller(ctx): Caller,
                once: Once<$new>,
            ) -> Result<Response, Problem> {
                once.answer(&deps, &ctx, async |tx, new| {
                    let warning = None$(.or(warnings::of_storage(new.$storage.as_ref())))?;
                    let created = service::create(tx, &deps, &ctx, new).await?;
                    Ok(Created::at(format!("/api/v1/{}/{}", $path, created.id), warned(created, warning)))
                })
                .await
            }

            #[utoipa::path(get, path = concat!("/", $path, "/{id}"), tag = $path,
                operation_id = concat!("get_", $operation), summary = concat!("Get a registered ", $noun),
                params(("id" = Uuid, Path), ("If-None-Match" = Option<String>, Header, description = "The ETag of a previous response")),
                responses(
                    (status = 200, body = $view, description = concat!("The ", $noun, ", with its version in the ETag header")),
                    (status = 304, description = "Not modified"),
                ))]
            async fn get(
                State(deps): State<Deps>,
                Caller(ctx): Caller,
                Path(id): Path<$id>,
                headers: HeaderMap,
            ) -> Result<Response, Problem> {
                let found = service::get(&deps, &ctx, id).await?;
                etag::respond(&headers, &found, Some(found.version))
            }

            #[utoipa::path(put, path = concat!("/", $path, "/{id}"), tag = $path, request_body = $change,
                operation_id = concat!("update_", $operation), summary = concat!("Update a registered ", $noun),
                description = "Omitted fields, including secrets, keep their values.",
                params(("id" = Uuid, Path), ("If-Match" = String, Header, description = "The ETag of the version to update, or *")),
                responses(
                    (status = 200, body = $view, description = concat!("The updated ", $noun)),
                    $((status = 409, description = $conflict),)?
                    (status = 412, description = concat!("The ", $noun, " was modified concurrently")),
                    (status = 428, description = "The If-Match header is missing"),
                ))]
            async fn update(
                State(deps): State<Deps>,
                Caller(ctx): Caller,
                Path(id): Path<$id>,
                seen: IfMatch,
                Body(change): Body<$change>,
            ) -> Result<Response, Problem> {
                let warning = None$(.or(warnings::of_storage(change.$storage.as_ref())))?;
                let updated = service::update(&deps, &ctx, id, seen.version, change).await?;
                etag::respond(&HeaderMap::new(), &warned(&updated, warning), Some(updated.version))
            }

            #[utoipa::path(delete, path = concat!("/", $path, "/{id}"), tag = $path, params(("id" = Uuid, Path)),
                operation_id = concat!("delete_", $operation), summary = concat!("Remove an unused ", $noun, " and its secrets"),
                responses(
                    (status = 204, description = concat!("The ", $noun, " was removed")),
                    (status = 409, description = concat!("The ", $noun, " is in use; the response lists its dependents")),
                ))]
            async fn delete(
                State(deps): State<Deps>,
                Caller(ctx): Caller,
                Path(id): Path<$id>,
            ) -> Result<StatusCode, Problem> {
                service::delete(&deps, &ctx, id).await?;
                Ok(StatusCode::NO_CONTENT)
            }

            #[utoipa::path(post, path = concat!("/", $path, "/{id}/test"), tag = $path, description = $test,
                operation_id = concat!("test_", $operation), summary = concat!("Test the credentials of a registered ", $noun),
                params(("id" = Uuid, Path), ("Idempotency-Key" = Option<String>, Header, description = "A retry with the same key returns the same task")),
                responses((status = 202, body = TaskAccepted, description = "The test is queued; the task result reports the outcome")))]
            async fn test(
                State(deps): State<Deps>,
                Caller(ctx): Caller,
                Path(id): Path<$id>,
                OnceByPath(once): OnceByPath,
            ) -> Result<Response, Problem> {
                let response = once
                    .answer(&deps, &ctx, async |tx, ()| {
                        Ok(TaskAccepted::later(service::request_test(tx, &deps, &ctx, id).await?))
                    })
                    .await?;
                deps.waker.wake(Duration::ZERO).await;
                Ok(response)
            }
        }
    };
}

account_routes! {
    aws(AwsAccountId, NewAwsAccount, AwsAccountChange, AwsAccount),
    path: "aws-accounts", operation: "aws_account", noun: "AWS account",
    test: "Calls STS GetCallerIdentity with the access keys and assumes each configured role. Without access keys, the \
        outbound function assumes only the plan role, with its own role.",
    storage: state_bucket
}
account_routes! {
    azure(AzureSubscriptionId, NewAzureSubscription, AzureSubscriptionChange, AzureSubscription),
    path: "azure-subscriptions", operation: "azure_subscription", noun: "Azure subscription",
    test: "Checks that the service principal can authenticate and read the subscription.",
    storage: state_container
}
account_routes! {
    gcp(GcpProjectId, NewGcpProject, GcpProjectChange, GcpProject),
    path: "gcp-projects", operation: "gcp_project", noun: "GCP project",
    test: "Checks that Google accepts the service account key.",
    storage: state_bucket
}
account_routes! {
    clusters(ClusterId, NewCluster, ClusterChange, Cluster),
    path: "clusters", operation: "cluster", noun: "cluster",
    test: "Checks that the kubeconfig can authenticate to the API server.",
    rename_conflict: "Another cluster has this name"
}
