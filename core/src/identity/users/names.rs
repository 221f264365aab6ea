//! The names behind the user IDs in a business unit's records, for members who cannot list users.

use serde::Serialize;

use super::UserError;
use crate::Deps;
use crate::formats::ids::UserId;
use crate::platform::access::{Ctx, Permission};
use crate::platform::page::{Page, PageRequest};

/// A user's ID and name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct UserName {
    /// User ID.
    pub id: UserId,
    /// The display name, or else the email address.
    pub name: String,
}

/// The members of the caller's business unit, and the superadmins, who can act in it without being members.
pub async fn list(deps: &Deps, ctx: &Ctx, page: PageRequest) -> Result<Page<UserName>, UserError> {
    ctx.require(Permission::Read)?;
    let names = super::store::names(&deps.db.conn().await?, ctx.scope.unit(), page).await?;
    Ok(Page::from_rows(names, page.limit, |user| user.id.into()))
}
