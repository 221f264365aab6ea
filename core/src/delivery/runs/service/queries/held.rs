//! The runs that a command would release or end, so that a client can name them first.

use uuid::Uuid;

use crate::Deps;
use crate::delivery::approval_rules;
use crate::delivery::runs::{Run, RunError, store};
use crate::formats::ids::{ApprovalRuleId, ScheduleId, WorkspaceId};
use crate::formats::plans::RiskClass;
use crate::platform::access::{Ctx, Permission};
use crate::platform::page::{Page, PageRequest};

/// What the listed runs depend on.
#[derive(Clone, Copy, Debug)]
pub enum Holder {
    /// Any time window, freeze or pause.
    Any,
    /// The workspace's lock, which also holds runs that have no plan yet.
    Lock(WorkspaceId),
    /// The rule's time window.
    ApprovalRule(ApprovalRuleId),
    /// The rule that approved the runs.
    AutoApplyRule(Uuid),
    /// The schedule that approved the run.
    Schedule(ScheduleId),
}

/// One page of the runs that the caller can access, newest first. A page can be short although another follows.
#[plumbline_macros::boxed]
pub async fn list(deps: &Deps, ctx: &Ctx, holder: Holder, page: PageRequest) -> Result<Page<Run>, RunError> {
    ctx.require(Permission::Read)?;
    let (conn, unit) = (deps.db.conn().await?, ctx.scope.unit());
    let (kind, id) = match holder {
        Holder::Any => ("any", None),
        Holder::Lock(id) => ("lock", Some(id.0)),
        Holder::ApprovalRule(_) => ("window", None),
        Holder::AutoApplyRule(id) => ("auto_apply", Some(id)),
        Holder::Schedule(id) => ("schedule", Some(id.0)),
    };
    let ids = store::approvals::list_held(&conn, unit, ctx.workspaces_param(), (kind, id), page).await?;
    let mut runs = store::find_all(&conn, ids).await?;
    runs.sort_by_key(|run| std::cmp::Reverse(run.id.0));
    let mut page = Page::from_rows(runs, page.limit, |run| run.id.0);
    if let Holder::ApprovalRule(rule) = holder {
        let plan = |run: &Run| (run.workspace_id, run.risk.unwrap_or(RiskClass::StatefulDestroy));
        let plans = Vec::from_iter(page.items.iter().map(plan));
        let covered = approval_rules::service::under_window(&conn, unit, rule, &plans).await?;
        page.items.retain(|run| covered.contains(&plan(run)));
    }
    Ok(page)
}
