//! Lists of workspaces, filtered and sorted by what other domains know about them.

use std::cmp::Reverse;

use uuid::Uuid;

use super::{AssessedWorkspace, HealthStatus, WorkspaceStatusCode, health, last_runs, service};
use crate::Deps;
use crate::formats::ids::WorkspaceId;
use crate::formats::text::words;
use crate::orchestration::rulebook;
use crate::platform::access::Ctx;
use crate::platform::page::{Page, PageRequest};
use crate::targets::workspaces::{
    InvalidField, Workspace, WorkspaceError, WorkspaceOrder, WorkspaceSearch, search,
};

words! {
    /// The order of a list of workspaces.
    WorkspaceListOrder {
        /// Most recently created first.
        Newest => "newest",
        /// By name, ignoring case.
        Name => "name",
        /// Most urgent status first, then by name.
        Status => "status",
        /// Most recent run first. Workspaces without a run come last.
        LastRun => "last_run",
    }
}

/// What [`WorkspaceSearch`] lacks. All conditions must hold.
pub struct Wanted {
    /// Any of them. Empty for all.
    pub statuses: Vec<WorkspaceStatusCode>,
    pub health: Option<HealthStatus>,
    pub last_run: Option<String>,
    pub locked: Option<bool>,
    pub rule: Option<Uuid>,
    pub order: WorkspaceListOrder,
}

/// In every order, the cursor is a workspace ID.
#[plumbline_macros::boxed]
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    mut search: WorkspaceSearch,
    wanted: Wanted,
    page: PageRequest,
) -> Result<Page<AssessedWorkspace>, WorkspaceError> {
    let is_by_status = wanted.order == WorkspaceListOrder::Status;
    let is_filtered = wanted.health.is_some() || !wanted.statuses.is_empty();
    let mut assessed =
        if is_filtered || is_by_status { health::reached(deps, ctx).await? } else { Default::default() };
    if is_filtered {
        assessed.retain(|_, one| {
            wanted.health.is_none_or(|status| status == one.health.status)
                && (wanted.statuses.is_empty() || wanted.statuses.contains(&one.status.first.code))
        });
        narrow(&mut search, assessed.keys().copied().collect());
    }
    if let Some(rule) = wanted.rule {
        narrow(&mut search, rulebook::covered_by(deps, ctx, rule).await?);
    }
    if let Some(word) = &wanted.last_run {
        search.ids = Some(last_runs::find(deps, ctx, word, search.ids.take()).await?);
    }
    let is_newest = wanted.order == WorkspaceListOrder::Newest;
    search.order = if is_newest { WorkspaceOrder::Newest } else { WorkspaceOrder::Name };
    let Page { items, next_cursor } = if wanted.locked.is_none()
        && (is_newest || wanted.order == WorkspaceListOrder::Name)
    {
        search::list(deps, ctx, search, page).await?
    } else {
        let mut all = search::list(deps, ctx, search, PageRequest { limit: i32::MAX.into(), cursor: None })
            .await?
            .items;
        all.retain(|one| wanted.locked.is_none_or(|is_locked| is_locked == one.locked.is_some()));
        if is_by_status {
            all.sort_by_key(|one| assessed.get(&one.id).map(|one| one.status.first.code.rank()));
        } else if wanted.order == WorkspaceListOrder::LastRun {
            let mut views = service::views(deps, all).await?;
            views.sort_by_key(|view| Reverse(view.last_run.as_ref().map(|run| run.id.0)));
            all = views.into_iter().map(|view| view.workspace).collect();
        }
        page_of(all, page)?
    };
    let views = service::views(deps, items).await?;
    let conn = deps.db.conn().await?;
    // The assessment that selected a workspace is the one to show.
    let items = if assessed.is_empty() {
        health::add(&conn, ctx, views).await?
    } else {
        health::join(&conn, ctx, views, &mut assessed).await?
    };
    Ok(Page { items, next_cursor })
}

fn narrow(search: &mut WorkspaceSearch, mut to: Vec<WorkspaceId>) {
    if let Some(ids) = search.ids.as_ref().map(std::collections::HashSet::<_>::from_iter) {
        to.retain(|id| ids.contains(id));
    }
    search.ids = Some(to);
}

fn page_of(mut all: Vec<Workspace>, page: PageRequest) -> Result<Page<Workspace>, InvalidField> {
    if let Some(cursor) = page.cursor {
        let reason = "refers to a workspace that is no longer in this list; start again from the first page";
        let last = all
            .iter()
            .position(|one| one.id.0 == cursor)
            .ok_or_else(|| InvalidField::new("cursor", reason))?;
        all.drain(..=last);
    }
    Ok(Page::from_rows(all, page.limit, |one| one.id.0))
}
