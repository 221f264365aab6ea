//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::service::{Selection, list_selected, verify_page};
use super::{AuditError, EntryPage, Filter, Verification};
use crate::Deps;
use crate::platform::access::Ctx;

/// The entries of the caller's scope, newest first: a unit's member sees the unit's chain, a superadmin in all units
/// sees every chain, the platform's included. Entries are redacted for callers without `Permission::ReadAudit`.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    filter: &Filter,
    cursor: Option<&str>,
    limit: Option<i64>,
) -> Result<EntryPage, AuditError> {
    list_selected(deps, ctx, filter, Selection::default(), cursor, limit).await
}

/// Checks every chain of the caller's scope from its first entry, and the checkpoints.
#[plumbline_macros::boxed]
pub async fn verify(deps: &Deps, ctx: &Ctx) -> Result<Verification, AuditError> {
    Ok(verify_page(deps, ctx, None, None).await?.found)
}
