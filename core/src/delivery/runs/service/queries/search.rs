//! Filtered lists of runs.

use chrono::Datelike as _;

use crate::Deps;
use crate::delivery::runs::origin::Source;
use crate::delivery::runs::{Run, RunError, RunFilter, store};
use crate::platform::access::{Ctx, Permission};
use crate::platform::page::{Page, PageRequest};

const TEXT_CHARS_MAX: usize = 200;

/// One page of the matching runs that the caller can access, newest first.
#[plumbline_macros::boxed]
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    wanted: &RunFilter,
    page: PageRequest,
) -> Result<Page<Run>, RunError> {
    ctx.require(Permission::Read)?;
    check(wanted)?;
    let conn = deps.db.conn().await?;
    let (unit, mut only) = (ctx.scope.unit(), ctx.workspaces_param());
    if let Some(environment) = &wanted.environment {
        only = Some(store::search::in_environment(&conn, unit, only, environment).await?);
    }
    let rows = store::search::list(&conn, unit, only, wanted, page).await?;
    Ok(Page::from_rows(rows, page.limit, |run| run.id.0))
}

fn check(wanted: &RunFilter) -> Result<(), RunError> {
    let invalid = |field: &str, reason: String| Err(RunError::Invalid { field: field.into(), reason });
    if wanted.trigger.as_deref().is_some_and(|trigger| !Source::ALL.map(Source::as_str).contains(&trigger)) {
        return invalid("trigger", format!("must be one of {}", Source::ALL.map(Source::as_str).join(", ")));
    }
    if wanted.text.as_ref().is_some_and(|text| text.chars().count() > TEXT_CHARS_MAX) {
        return invalid("q", format!("must have at most {TEXT_CHARS_MAX} characters"));
    }
    for (field, time) in [("from", wanted.from), ("to", wanted.to)] {
        // Postgres refuses some of the years that chrono parses.
        if time.is_some_and(|time| time.year() < 0) {
            return invalid(field, "must not be before the year 0".into());
        }
    }
    Ok(())
}
