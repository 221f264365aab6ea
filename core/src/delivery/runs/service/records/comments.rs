//! What people say about a run. What they say when they approve or reject it stands in the same list, and stays.

use serde_json::json;

use super::access;
use crate::Deps;
pub use crate::delivery::runs::comment::{Decision, RunComment};
use crate::delivery::runs::service::records;
use crate::delivery::runs::store::{self, StoredRun};
use crate::delivery::runs::{Run, RunError};
use crate::formats::ids::{IdSource, RunCommentId, RunId};
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action};
use crate::platform::business_units;
use crate::platform::db::{DbError, Tx};
use crate::platform::grants::Operation;
use crate::platform::page::{Page, PageRequest};

/// Longest comment, in characters.
const TEXT_CHARS_MAX: usize = 5_000;

/// What is said about a run, newest first.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    page: PageRequest,
) -> Result<Page<RunComment>, RunError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    store::find(&conn, ctx.scope.unit(), id).await?.ok_or(RunError::NotFound("run"))?;
    let rows = store::comments::list(&conn, id, page).await?;
    Ok(Page::from_rows(rows, page.limit, |comment| comment.id.0))
}

/// Says something about a run, in the caller's transaction.
#[plumbline_macros::boxed]
pub async fn create(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: RunId,
    text: &str,
) -> Result<RunComment, RunError> {
    let run = find(tx, ctx, id).await?;
    if text.trim().is_empty() || text.chars().count() > TEXT_CHARS_MAX {
        let reason = "must have 1 to 5,000 characters".into();
        return Err(RunError::Invalid { field: "text".into(), reason });
    }
    let made = store::comments::insert(tx, deps.ids.mint(), &run, &ctx.actor, text, None).await?;
    record(tx, ctx, &run, &made, Action::RunComment).await?;
    Ok(made)
}

/// Takes a comment back: one's own, or as an admin anybody's.
#[plumbline_macros::boxed]
pub async fn delete(deps: &Deps, ctx: &Ctx, id: RunId, comment: RunCommentId) -> Result<(), RunError> {
    deps.db
        .transaction(async |tx| {
            let run = find(tx, ctx, id).await?;
            let found = store::comments::lock(tx, id, comment).await?.ok_or(RunError::NotFound("comment"))?;
            let is_own = found.user_id.is_some() && found.user_id == ctx.actor.user_id();
            if !is_own {
                ctx.require(Permission::AdministerWorkspaces)?;
            }
            if found.decision.is_some() {
                return Err(RunError::CommentStays);
            }
            store::comments::delete(tx, comment).await?;
            record(tx, ctx, &run, &found, Action::RunCommentDelete).await
        })
        .await
}

/// Keeps what somebody says with a decision; the decision's own entry records it.
pub(crate) async fn keep(
    tx: &Tx<'_>,
    ids: IdSource,
    ctx: &Ctx,
    run: &StoredRun,
    decision: Decision,
    text: Option<&str>,
) -> Result<(), DbError> {
    if let Some(text) = text.filter(|text| !text.trim().is_empty()) {
        store::comments::insert(tx, ids.mint(), &run.run, &ctx.actor, text, Some(decision)).await?;
    }
    Ok(())
}

async fn find(tx: &Tx<'_>, ctx: &Ctx, id: RunId) -> Result<Run, RunError> {
    let run = access::get(tx, ctx, id, Operation::Comment).await?.run;
    business_units::service::require_in_use::<RunError>(tx, ctx, run.business_unit_id).await?;
    Ok(run)
}

/// Who said or took back something; the words themselves can be taken back, and so are not in the log.
async fn record(
    tx: &Tx<'_>,
    ctx: &Ctx,
    run: &Run,
    comment: &RunComment,
    action: Action,
) -> Result<(), RunError> {
    let details = json!({ "comment_id": comment.id, "author": comment.author });
    audit::service::record(tx, &records::entry(run, ctx.actor.clone(), action, details)).await?;
    Ok(())
}
