//! The pages of an export, for verification without the server.

use super::model::ChainId;
use super::store::{self, EntryRow};
use super::views::{Chains, Export, ExportedEntry};
use super::{AuditError, service, signing};
use crate::Deps;
use crate::platform::access::Ctx;
use crate::platform::db::DbError;
use crate::platform::page::PageRequest;

/// One page of the entries of one chain with the newest checkpoint, for a verifier that trusts nothing but the public
/// key.
pub async fn export(
    deps: &Deps,
    ctx: &Ctx,
    chain: Option<ChainId>,
    after: i64,
    limit: Option<i64>,
) -> Result<Export, AuditError> {
    service::require_reader(deps, ctx).await?;
    let limit = PageRequest::new(limit, None, &deps.limits).limit;
    let own = service::chain_of(ctx);
    // In all units a chain must be named, the platform's being the default; in one unit there is only one.
    let chain = own.or(chain).unwrap_or(ChainId::of(None));
    let conn = deps.db.conn().await?;
    let rows = store::walk(&conn, chain, after, i64::MAX, limit + 1).await?;
    let more = i64::try_from(rows.len()).is_ok_and(|rows| rows > limit);
    let shown = rows.iter().take(usize::try_from(limit).unwrap_or(usize::MAX));
    let items: Vec<ExportedEntry> = shown.map(|row| exported(chain, row)).collect::<Result<_, _>>()?;
    let next_after = items.last().filter(|_| more).map(|last| last.sequence);
    let checkpoint = store::last_checkpoint(&conn).await?.map(|row| signing::export(&row));
    Ok(Export { items, next_after, checkpoint })
}

/// One page of the chains in the caller's scope: where each ends now.
pub async fn chains(
    deps: &Deps,
    ctx: &Ctx,
    after: Option<ChainId>,
    limit: Option<i64>,
) -> Result<Chains, AuditError> {
    service::require_reader(deps, ctx).await?;
    let limit = PageRequest::new(limit, None, &deps.limits).limit;
    let conn = deps.db.conn().await?;
    // First: whatever it names is in the chains that are read after it.
    let checkpoint = store::last_checkpoint(&conn).await?.map(|row| signing::export(&row));
    let mut items = store::chains(&conn, service::chain_of(ctx), after, limit + 1).await?;
    let more = i64::try_from(items.len()).is_ok_and(|rows| rows > limit);
    if more {
        items.pop();
    }
    let next_cursor = items.last().filter(|_| more).map(|last| last.chain_id);
    Ok(Chains { items, next_cursor, checkpoint })
}

fn exported(chain_id: ChainId, row: &EntryRow) -> Result<ExportedEntry, DbError> {
    let link = row.link()?;
    Ok(ExportedEntry {
        chain_id,
        sequence: link.sequence,
        previous_hash: link.previous_hash,
        hash: link.hash,
        canonical: String::from_utf8_lossy(link.canonical).into_owned(),
    })
}
