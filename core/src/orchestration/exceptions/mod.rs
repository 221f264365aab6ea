//! One list of everything that is exempt from a rule. It only reads the records of the features that own them.

mod store;

use chrono::{DateTime, Utc};
use serde::Serialize;
use uuid::Uuid;

use crate::Deps;
use crate::formats::ids::{UserId, WorkspaceId};
use crate::formats::text::words;
use crate::platform::access::{Ctx, Permission};
use crate::platform::page::{Page, PageRequest};
use crate::targets::workspaces::WorkspaceError;

const ENDING_MAX: i64 = 10;

words! {
    /// What an exception exempts.
    ExceptionKind {
        /// The findings of one rule of a gate, until a set time. `DELETE /gate-waivers/{id}` ends it.
        Waiver => "waiver",
        /// All accepted scan findings of a workspace. `DELETE /workspaces/{workspace_id}/baseline` ends it.
        Baseline => "baseline",
        /// A warning that stops no automatic approval. `DELETE /accepted-notices/{id}` ends it.
        AcceptedNotice => "accepted_notice",
        /// Access that was added outside Terraform, and is not drift. `DELETE /drift/{workspace_id}/acceptances/{id}` ends it.
        AcceptedAddition => "accepted_addition",
        /// Cloud resources that the inventory does not report. `DELETE /inventory/ignore-rules/{id}` ends it.
        IgnoreRule => "ignore_rule",
    }
}

/// An exception that is in force.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct Exception {
    /// ID of the record. For a baseline, of its newest entry.
    pub id: Uuid,
    /// What it exempts.
    pub kind: ExceptionKind,
    /// Null if it covers the whole business unit.
    pub workspace_id: Option<WorkspaceId>,
    /// Name of that workspace.
    pub workspace_name: Option<String>,
    /// What is exempt, as text.
    pub subject: String,
    /// Why. Null if none was recorded.
    pub reason: Option<String>,
    /// ID of the user who made it, or last added to a baseline.
    pub created_by: Option<UserId>,
    /// That user's name, or else email address.
    pub created_by_name: Option<String>,
    /// When it was made.
    pub created_at: DateTime<Utc>,
    /// When it ends. Null if it lasts until it is removed.
    pub expires_at: Option<DateTime<Utc>>,
    /// Whether it ends within seven days.
    pub ends_soon: bool,
}

/// The exceptions that the caller can access, newest first. `workspace` keeps those that can concern one workspace.
#[plumbline_macros::boxed]
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    workspace: Option<WorkspaceId>,
    kind: Option<ExceptionKind>,
    page: PageRequest,
) -> Result<Page<Exception>, WorkspaceError> {
    ctx.require(Permission::Read)?;
    let only = match workspace {
        Some(id) => Some(vec![crate::targets::workspaces::service::get(deps, ctx, id).await?.id.0]),
        None => ctx.workspaces_param(),
    };
    let rows = store::list(&deps.db.conn().await?, ctx.scope.unit(), only, kind, page).await?;
    Ok(Page::from_rows(rows, page.limit, |one| one.id))
}

/// The first of those that end soon.
pub async fn ending(deps: &Deps, ctx: &Ctx) -> Result<Vec<Exception>, WorkspaceError> {
    ctx.require(Permission::Read)?;
    Ok(store::ending(&deps.db.conn().await?, ctx.scope.unit(), ctx.workspaces_param(), ENDING_MAX).await?)
}
