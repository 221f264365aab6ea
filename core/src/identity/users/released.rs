//! Released functions that forward to their successors. Nothing else in this workspace calls them.

use super::provided::{Admitted, ProvidedError, admit_with_teams};
use super::service::search;
use super::{UserError, UserFilter, UserView};
use crate::Deps;
use crate::formats::ids::IdSource;
use crate::identity::oidc_logins::{Granted, Identity};
use crate::platform::access::Ctx;
use crate::platform::audit;
use crate::platform::db::Tx;
use crate::platform::page::{Page, PageRequest};

/// Lets somebody in, in the caller's transaction, and brings what we have of them up to date.
pub async fn admit(
    tx: &Tx<'_>,
    ids: IdSource,
    who: &Identity,
    granted: &Granted,
) -> Result<Admitted, ProvidedError> {
    let (admitted, team_entries) = admit_with_teams(tx, ids, who, None, granted).await?;
    audit::service::record_mixed(tx, &[], &team_entries).await?;
    Ok(admitted)
}

/// People, newest first: all of them for a superadmin, otherwise the members of the units where the caller is admin.
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    filter: &UserFilter,
    page: PageRequest,
) -> Result<Page<UserView>, UserError> {
    search(deps, ctx, filter, None, page).await
}
