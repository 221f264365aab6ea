//! The routes that a grant can open to a caller whose role is too low. Any other route stays closed to them.

use axum::extract::Request;
use plumbline_core::Deps;
use plumbline_core::platform::access::Ctx;
use plumbline_core::platform::grants::Operation::{
    self, Apply, Approve, Comment, EditVariables, Plan, ReadLogs, ReadState,
};
use plumbline_core::platform::grants::{Held, ROLE_REFUSAL};

use super::confinement;
use super::rules::Rule;
use crate::problem::{Problem, naming_rights};

/// Method, path below `/api/v1`, and the least operation on the route's workspace. The use case may require more.
#[rustfmt::skip]
const OPENED: &[(&str, &str, Operation)] = &[
    ("POST",   "/approvals/{run_id}/approve",              Approve),
    ("POST",   "/approvals/{run_id}/reject",               Approve),
    ("POST",   "/drift/{id}/repair",                       Apply),
    ("POST",   "/drift/{id}/resume",                       Approve),
    ("POST",   "/drift/{id}/scan",                         Plan),
    ("POST",   "/runs",                                    Plan),
    ("POST",   "/runs/{id}/cancel",                        Plan),
    ("POST",   "/runs/{id}/comments",                      Comment),
    ("DELETE", "/runs/{id}/comments/{comment_id}",         Comment),
    ("GET",    "/runs/{id}/findings",                      ReadLogs),
    ("GET",    "/runs/{id}/logs",                          ReadLogs),
    ("GET",    "/runs/{id}/plan/text",                     ReadLogs),
    ("POST",   "/runs/{id}/promote",                       Apply),
    ("POST",   "/runs/{id}/release",                       Apply),
    ("POST",   "/runs/{id}/repeat",                        Plan),
    ("GET",    "/runs/{id}/unrecorded-resources",          ReadState),
    ("PATCH",  "/schedules/{id}",                          Plan),
    ("DELETE", "/schedules/{id}",                          Plan),
    ("GET",    "/state-versions/{id}/diff",                ReadState),
    ("GET",    "/state-versions/{id}/download",            ReadState),
    ("GET",    "/state-versions/{id}/resource",            ReadState),
    ("GET",    "/state-versions/{id}/resource-diff",       ReadState),
    ("GET",    "/state-versions/{id}/resource-history",    ReadState),
    ("PUT",    "/workspaces/{id}/files",                   EditVariables),
    ("DELETE", "/workspaces/{id}/files/{file_id}",         EditVariables),
    ("POST",   "/workspaces/{id}/lock",                    Apply),
    ("POST",   "/workspaces/{id}/schedules",               Plan),
    ("POST",   "/workspaces/{id}/unlock",                  Apply),
    ("POST",   "/workspaces/{id}/uploads",                 Apply),
    ("GET",    "/workspaces/{id}/uploads/{upload_id}/download", ReadLogs),
    ("POST",   "/workspaces/{id}/uploads/{upload_id}/finish",   Apply),
    ("POST",   "/workspaces/{id}/variables",               EditVariables),
    ("POST",   "/workspaces/{id}/variables/import",        EditVariables),
    ("PATCH",  "/workspaces/{id}/variables/{variable_id}", EditVariables),
    ("DELETE", "/workspaces/{id}/variables/{variable_id}", EditVariables),
];

/// Decides a request that the caller's role does not allow. Returns the request, whose body may have been read.
pub(super) async fn check(deps: &Deps, ctx: &Ctx, rule: &Rule, request: Request) -> Result<Request, Problem> {
    let operation = operation_of(rule).ok_or(ROLE_REFUSAL)?;
    // First, so that a caller without such a grant is refused whatever the request names or contains.
    let held = Held::load(&deps.db.conn().await?, ctx).await?;
    if !held.granted().contains(&operation) {
        return Err(naming_rights(ROLE_REFUSAL, &[operation]));
    }
    let (request, workspace) = confinement::locate(deps, ctx, rule, request).await?;
    if let Some(workspace) = workspace {
        let conn = deps.db.conn().await?;
        let decided = held.require::<Problem>(&conn, ctx, workspace, operation).await;
        decided.map_err(|error| naming_rights(error, &[operation]))?;
    }
    Ok(request)
}

fn operation_of(rule: &Rule) -> Option<Operation> {
    let found = OPENED.iter().find(|(method, below, _)| (*method, *below) == (rule.method, rule.below));
    found.map(|(.., operation)| *operation)
}
