//! Shows what a selector matches before it is saved.

use super::{Coverage, Restriction, Selector, store};
use crate::Deps;
use crate::formats::fields::InvalidField;
use crate::formats::ids::BusinessUnitId;
use crate::platform::access::{AccessError, Ctx, Permission};
use crate::platform::db::{DbError, Query};

/// Validates a selector, and returns what it matches in the caller's business unit, in an approval rule if it `restricts`.
pub async fn preview<E>(deps: &Deps, ctx: &Ctx, selector: Selector, restricts: bool) -> Result<Coverage, E>
where
    E: From<DbError> + From<AccessError> + From<InvalidField>,
{
    ctx.require(Permission::Read)?;
    let unit = ctx.unit()?;
    selector.check()?;
    let conn = deps.db.conn().await?;
    let workspaces = store::of_unit(&conn, unit).await?;
    Ok(match restricts {
        true => Restriction { workspace_id: None, selector }.coverage(&workspaces),
        false => selector.coverage(&workspaces),
    })
}

/// What a selector matches now.
pub async fn coverage(
    query: &impl Query,
    unit: BusinessUnitId,
    selector: &Selector,
) -> Result<Coverage, DbError> {
    Ok(selector.coverage(&store::of_unit(query, unit).await?))
}
