//! What it takes to use the states without Plumbline.

use crate::Deps;
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::DbError;
use crate::platform::page::{Page, PageRequest};
use crate::platform::sweep_failures;
use crate::state_backend::tfstates::exports::CurrentState;
use crate::state_backend::tfstates::{StateError, store};

/// Of one sweep.
const NAMES_MAX: i64 = 200;

/// The Terraform workspaces of the caller's business unit with their current states, newest first.
pub async fn list_current(
    deps: &Deps,
    ctx: &Ctx,
    page: PageRequest,
) -> Result<Page<CurrentState>, StateError> {
    ctx.require(Permission::ReadState)?;
    let rows = store::list_current(&deps.db.conn().await?, ctx.unit()?, page).await?;
    Ok(Page::from_rows(rows, page.limit, |state| state.workspace_id.0))
}

/// Writes the names of each new or renamed workspace beside the directory of its states, which has only IDs.
pub async fn write_names(deps: &Deps) -> Result<usize, DbError> {
    let due = store::list_unnamed(&deps.db.conn().await?, sweep_failures::limit(NAMES_MAX)).await?;
    let mut written = 0;
    for (id, key, names) in due {
        let work = Box::pin(async {
            deps.blobs.replace(&key, names.clone().into(), "application/json").await?;
            if !store::set_named(&deps.db.conn().await?, id, &names).await? {
                deps.blobs.delete(&key).await?;
            }
            Ok::<_, StateError>(())
        });
        written += usize::from(sweep_failures::attempt(format!("workspace {id}"), work).await.is_some());
    }
    Ok(written)
}
