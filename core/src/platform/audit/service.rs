//! Use cases of the audit log.

use std::time::Duration;

use chrono::{DateTime, Datelike as _, Utc};

use super::model::{Action, ChainId, Cursor, Entry, Filter, READS};
use super::views::{EntryPage, EntryView};
use super::{AuditError, Draft, redaction, store};
use crate::Deps;
use crate::formats::ids::WorkspaceId;
use crate::platform::access::{Credential, Ctx, Permission, Scope};
use crate::platform::db::{DbError, Query};
use crate::platform::page::PageRequest;
use crate::platform::teams::managers;

pub use super::checkpoints::checkpoint;
pub use super::export::{chains, export};
pub(crate) use super::losses::unacknowledged_losses;
pub use super::verification::verify;

/// Appends an entry to its chain. In a transaction, call it last: it locks the chain's head until the transaction ends.
pub async fn record(query: &impl Query, entry: &Entry) -> Result<(), DbError> {
    store::append(query, &Draft::of(entry)).await
}

/// Appends entries to their chains, in the order of the chains' ids, the platform's first: two transactions that write to
/// several chains never wait for each other in a circle.
pub(crate) async fn record_all(query: &impl Query, entries: Vec<Entry>) -> Result<(), DbError> {
    let mut drafts = Vec::from_iter(entries.iter().map(Draft::of));
    drafts.sort_by_key(|draft| draft.chain);
    if drafts.is_empty() {
        return Ok(());
    }
    store::append_all(query, &drafts).await
}

/// Records that somebody reads something of a run, unless the log has said the same of the same reader within `period`:
/// whoever follows a growing log asks each second. Of two at once both may record it.
pub(crate) async fn record_read(query: &impl Query, entry: &Entry, period: Duration) -> Result<(), DbError> {
    if store::says(query, entry, period).await? { Ok(()) } else { record(query, entry).await }
}

/// The entries of the caller's scope, newest first: a unit's member sees the unit's chain, a superadmin in all units
/// sees every chain, the platform's included. Entries are redacted for callers without `Permission::ReadAudit`.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    filter: &Filter,
    cursor: Option<&str>,
    limit: Option<i64>,
) -> Result<EntryPage, AuditError> {
    match ctx.credential {
        Credential::Session(_) => ctx.require(Permission::ViewAudit)?,
        // A key whose owner is no longer an admin gets an error, not entries that silently lack details.
        Credential::Key { .. } => require_reader(deps, ctx).await?,
    }
    let before = cursor
        .map(|text| parse_cursor(text).ok_or_else(|| invalid("cursor", "is not valid for this list")))
        .transpose()?;
    check_times(filter)?;
    let limit = PageRequest::new(limit, None, &deps.limits).limit;
    let conn = deps.db.conn().await?;
    let reads = READS.map(Action::as_str);
    let excluded: &[&str] = if filter.exclude_reads { &reads } else { &[] };
    let chain = chain_of(ctx).or(filter.chain_id);
    let mut items = store::list(&conn, chain, filter, excluded, before, limit + 1).await?;
    let more = i64::try_from(items.len()).is_ok_and(|rows| rows > limit);
    if more {
        items.pop();
    }
    if matches!(ctx.credential, Credential::Session(_)) && ctx.require(Permission::ReadAudit).is_err() {
        items.iter_mut().for_each(redaction::redact);
    }
    let next_cursor = items.last().filter(|_| more).map(|last| {
        Cursor {
            micros: last.created_at.timestamp_micros(),
            sequence: last.sequence,
            chain_id: last.chain_id,
        }
        .to_string()
    });
    Ok(EntryPage { items, next_cursor })
}

/// Refuses a caller who has neither `Permission::ReadAudit` nor an API key with `reads_audit`.
pub(super) async fn require_reader(deps: &Deps, ctx: &Ctx) -> Result<(), AuditError> {
    match ctx.require(Permission::ReadAudit) {
        Err(_) if managers::rights_of_caller(deps, ctx).await?.reads_audit => Ok(()),
        result => Ok(result?),
    }
}

/// The newest entry of an action in a workspace of the caller's scope. It is not redacted.
pub(crate) async fn find_newest(
    query: &impl Query,
    ctx: &Ctx,
    action: Action,
    workspace_id: WorkspaceId,
) -> Result<Option<EntryView>, DbError> {
    let (workspace_id, action) = (Some(workspace_id), Some(action.as_str().to_owned()));
    let filter = Filter { workspace_id, action, ..Filter::default() };
    Ok(store::list(query, chain_of(ctx), &filter, &[], None, 1).await?.pop())
}

fn parse_cursor(text: &str) -> Option<(DateTime<Utc>, Cursor)> {
    let cursor: Cursor = text.parse().ok()?;
    Some((DateTime::from_timestamp_micros(cursor.micros).filter(|at| at.year() > 0)?, cursor))
}

/// Times of the common era: others are typing errors, and some of them Postgres cannot tell.
fn check_times(filter: &Filter) -> Result<(), AuditError> {
    let odd = |at: &DateTime<Utc>| !(1..=9999).contains(&at.year());
    if filter.from.iter().chain(&filter.to).any(odd) {
        return Err(invalid("from", "from and to must be between the years 1 and 9999"));
    }
    if filter.from.zip(filter.to).is_some_and(|(from, to)| from > to) {
        return Err(invalid("from", "must not be later than to"));
    }
    Ok(())
}

fn invalid(field: &'static str, reason: &'static str) -> AuditError {
    AuditError::Invalid { field, reason }
}

/// `None` is every chain.
pub(super) fn chain_of(ctx: &Ctx) -> Option<ChainId> {
    match ctx.scope {
        Scope::One(unit) => Some(ChainId::of(Some(unit))),
        Scope::All => None,
    }
}
