//! Archiving a business unit, which depends on its state locks.

use crate::Deps;
use crate::formats::ids::BusinessUnitId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::business_units::{BusinessUnitError, BusinessUnitView, service};
use crate::state_backend::tfstates;

/// Takes a unit out of use, or puts it back. Repeating it changes nothing. What was under way there ends by the next
/// sweep.
#[plumbline_macros::boxed]
pub async fn set_archived(
    deps: &Deps,
    ctx: &Ctx,
    id: BusinessUnitId,
    archived: bool,
) -> Result<BusinessUnitView, BusinessUnitError> {
    ctx.require(Permission::AdministerPlatform)?;
    deps.db
        .transaction(async |tx| {
            let before = service::find_locked(tx, id).await?.ok_or(BusinessUnitError::NotFound)?;
            if before.archived_at.is_some() == archived {
                return Ok(before);
            }
            // Cut off in the middle of an apply of their own, somebody would be left with a state on their disk.
            let locks = tfstates::service::count_locks_of_people(tx, id).await?;
            if archived && locks > 0 {
                return Err(BusinessUnitError::InUse { locks });
            }
            Ok(service::record_archived(tx, ctx, id, archived).await?)
        })
        .await
}
