//! Released functions that the product no longer calls.

use super::service::{Request, create};
use super::{NewPromotion, Promotion, PromotionError, PromotionFailure};
use crate::Deps;
use crate::formats::ids::WorkspaceId;
use crate::platform::access::Ctx;
use crate::platform::db::Tx;

/// Plans in the next environment what was applied in this workspace, all in the caller's transaction. Wake the worker
/// after the commit. Fails if a grant or an automation rule would follow a copy into an environment that its selector
/// does not name.
pub async fn promote(
    tx: &Tx<'_>,
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
    new: NewPromotion,
) -> Result<Promotion, PromotionError> {
    match create(tx, deps, ctx, id, Request { new, ..Request::default() }).await {
        Ok(promoted) => Ok(promoted.promotion),
        Err(PromotionFailure::Copy(error)) => Err(error.into_released().into()),
        Err(PromotionFailure::Promotion(error)) => Err(error),
    }
}
