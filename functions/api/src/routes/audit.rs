//! The audit log.

use axum::Json;
use axum::extract::State;
use chrono::{DateTime, Utc};
use plumbline_core::Deps;
use plumbline_core::formats::ids::{RunId, UserId, WorkspaceId};
use plumbline_core::platform::audit::{self, ChainId, Chains, EntryPage, Export, Filter, VerificationPage};
use serde::Deserialize;

use crate::body::Query;
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::problem::Problem;

pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_audit_entries, verify_audit_log, export_audit_log, list_audit_chains]
}

#[derive(Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct ListQuery {
    /// Filter by workspace.
    #[param(value_type = Option<Uuid>)]
    workspace_id: Option<WorkspaceId>,
    /// Filter by run.
    #[param(value_type = Option<Uuid>)]
    run_id: Option<RunId>,
    /// Filter by action, such as `run.approve`.
    action: Option<String>,
    /// Filter by the user who performed the action.
    #[param(value_type = Option<Uuid>)]
    user_id: Option<UserId>,
    /// Filter by resource type, such as `workspace`.
    resource_type: Option<String>,
    /// Filter by resource ID.
    resource_id: Option<String>,
    /// Start of the time range (inclusive), in RFC 3339 format.
    from: Option<DateTime<Utc>>,
    /// End of the time range (exclusive), in RFC 3339 format.
    to: Option<DateTime<Utc>>,
    /// Leave out reads of run output, state and secrets, and uses of credentials. Default: `false`.
    exclude_reads: Option<bool>,
    /// List only this chain when `X-Business-Unit` is `all`. The nil UUID is the platform chain, which has the sign-ins.
    #[param(value_type = Option<Uuid>)]
    chain_id: Option<ChainId>,
    /// Maximum number of items per page.
    limit: Option<i64>,
    /// The `next_cursor` value from the previous page.
    cursor: Option<String>,
}

/// List audit log entries in the caller's scope, newest first. Viewers and operators get entries without
/// client addresses, hashes and administrative details. API keys need the `admin` capability.
#[utoipa::path(get, path = "/audit", tag = "audit", params(ListQuery), responses((status = 200, body = EntryPage)))]
async fn list_audit_entries(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ListQuery>,
) -> Result<Json<EntryPage>, Problem> {
    let filter = Filter {
        workspace_id: query.workspace_id,
        run_id: query.run_id,
        action: query.action,
        user_id: query.user_id,
        resource_type: query.resource_type,
        resource_id: query.resource_id,
        from: query.from,
        to: query.to,
        chain_id: query.chain_id,
        exclude_reads: query.exclude_reads.unwrap_or(false),
    };
    let cursor = query.cursor.as_deref();
    Ok(Json(audit::service::list(&deps, &ctx, &filter, cursor, query.limit).await?))
}

#[derive(Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
struct VerifyQuery {
    /// Maximum number of entries and checkpoints to check in this request, up to 10,000.
    limit: Option<i64>,
    /// The `next_cursor` value from the previous page.
    cursor: Option<String>,
}

/// Verify the audit log. Checks every hash chain in the caller's scope and the signed checkpoints. Without `limit` and
/// `cursor`, one request checks the whole log, which can time out. Admins only.
#[utoipa::path(get, path = "/audit/verify", tag = "audit", params(VerifyQuery),
    responses((status = 200, body = VerificationPage)))]
async fn verify_audit_log(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<VerifyQuery>,
) -> Result<Json<VerificationPage>, Problem> {
    Ok(Json(audit::service::verify(&deps, &ctx, query.cursor.as_deref(), query.limit).await?))
}

#[derive(Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct ExportQuery {
    /// The chain to export when `X-Business-Unit` is `all`. Defaults to the platform chain.
    #[param(value_type = Option<Uuid>)]
    chain_id: Option<ChainId>,
    /// The `next_after` value from the previous page.
    after: Option<i64>,
    /// Maximum number of items per page.
    limit: Option<i64>,
}

/// Export an audit chain for offline verification. Returns the entries exactly as they were hashed, oldest first, with
/// the latest checkpoint. Admins only.
#[utoipa::path(get, path = "/audit/export", tag = "audit", params(ExportQuery),
    responses((status = 200, body = Export)))]
async fn export_audit_log(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ExportQuery>,
) -> Result<Json<Export>, Problem> {
    let after = query.after.unwrap_or(0);
    Ok(Json(audit::service::export(&deps, &ctx, query.chain_id, after, query.limit).await?))
}

#[derive(Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct ChainsQuery {
    /// Maximum number of items per page.
    limit: Option<i64>,
    /// The `next_cursor` value from the previous page.
    #[param(value_type = Option<Uuid>)]
    cursor: Option<ChainId>,
}

/// List audit chains. Returns the head of each chain in the caller's scope and the latest checkpoint. Admins only.
#[utoipa::path(get, path = "/audit/chains", tag = "audit", params(ChainsQuery),
    responses((status = 200, body = Chains)))]
async fn list_audit_chains(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ChainsQuery>,
) -> Result<Json<Chains>, Problem> {
    Ok(Json(audit::service::chains(&deps, &ctx, query.cursor, query.limit).await?))
}
