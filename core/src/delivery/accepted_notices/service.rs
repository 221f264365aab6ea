//! Use cases of accepted notices.

use serde_json::json;
use uuid::Uuid;

use super::{AcceptedNotice, NoticeAcceptance, rules, store};
use crate::Deps;
use crate::delivery::auto_apply::AutoApplyError;
use crate::delivery::runs;
use crate::formats::fields::InvalidField;
use crate::formats::ids::WorkspaceId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::page::{Page, PageRequest};

/// Accepted notices of one workspace.
const NOTICES_MAX: u8 = 100;

/// Accepts a run's notices with one code for its workspace, and returns them, including any that were accepted before.
/// Runs that already await approval keep waiting.
#[plumbline_macros::boxed]
pub async fn accept(
    deps: &Deps,
    ctx: &Ctx,
    request: &NoticeAcceptance,
) -> Result<Vec<AcceptedNotice>, AutoApplyError> {
    ctx.require(Permission::AdministerGates)?;
    let (unit, run, code) = (ctx.unit()?, request.run_id, request.code.as_str());
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    // Concurrent requests must see each other's rows.
    business_units::service::lock(&tx, unit).await?;
    let workspace = runs::service::find_workspace_of(&tx, unit, run).await?;
    let workspace = workspace.ok_or(AutoApplyError::NotFound("run"))?;
    let notices = runs::notices::list_of(&tx, run).await?;
    let mut summaries = rules::acceptable(&notices, code)?;

    let all = PageRequest { limit: NOTICES_MAX.into(), cursor: None };
    let mut accepted = store::list(&tx, Some(unit), Some(workspace), all).await?;
    let count = accepted.len();
    accepted.retain(|earlier| earlier.code == code && summaries.remove(earlier.summary.as_str()));
    if count + summaries.len() > NOTICES_MAX.into() {
        let reason =
            format!("a workspace can have at most {NOTICES_MAX} accepted notices; revoke some first");
        return Err(InvalidField::new("code", reason).into());
    }
    let mut added = Vec::new();
    for summary in summaries {
        let by = ctx.actor.user_id();
        added.push(store::insert(&tx, deps.ids.mint(), (unit, workspace), (code, summary), by).await?);
    }
    for notice in &added {
        audit::service::record(&tx, &entry(ctx, Action::NoticeAccept, notice).in_run(run)).await?;
    }
    tx.commit().await?;
    accepted.extend(added);
    Ok(accepted)
}

/// Accepted notices, newest first.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    workspace: Option<WorkspaceId>,
    page: PageRequest,
) -> Result<Page<AcceptedNotice>, AutoApplyError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let found = store::list(&conn, ctx.scope.unit(), workspace, page).await?;
    Ok(Page::from_rows(found, page.limit, |notice| notice.id))
}

/// Makes a notice stop automatic approvals again. Runs that are already approved continue.
#[plumbline_macros::boxed]
pub async fn revoke(deps: &Deps, ctx: &Ctx, id: Uuid) -> Result<(), AutoApplyError> {
    ctx.require(Permission::AdministerGates)?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let notice = store::delete(&tx, ctx.scope.unit(), id).await?;
    let notice = notice.ok_or(AutoApplyError::NotFound("accepted notice"))?;
    business_units::service::require_in_use::<AutoApplyError>(&tx, ctx, notice.business_unit_id).await?;
    audit::service::record(&tx, &entry(ctx, Action::NoticeRevoke, &notice)).await?;
    Ok(tx.commit().await?)
}

fn entry(ctx: &Ctx, action: Action, notice: &AcceptedNotice) -> Entry {
    let details = json!({ "code": notice.code, "summary": notice.summary });
    Entry::new(
        Some(notice.business_unit_id),
        ctx.actor.clone(),
        action,
        "accepted_notice",
        notice.id,
        details,
    )
    .in_workspace(notice.workspace_id)
}
