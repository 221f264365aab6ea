//! Loads the facts, with the caller's rights.

use std::collections::HashMap;

use serde_json::Value;

use super::{StoredSecrets, store};
use crate::Deps;
use crate::platform::access::{AccessError, Ctx, Permission};
use crate::platform::business_units;
use crate::targets::workspaces::backends::{Backend, BackendChange};
use crate::targets::workspaces::{InvalidField, NewWorkspace, Settings, WorkspaceError, descriptions};

/// Facts about a business unit that no list returns.
pub struct UnitFacts {
    /// The business unit's slug.
    pub slug: String,
    /// By workspace ID: `git`, `state_consumers`, `variable_set_ids`, `selector_name`, `has_variables` and `has_state`.
    pub links: HashMap<String, Value>,
    /// By instance ID: the inputs that users have set, without defaults.
    pub given_inputs: HashMap<String, Value>,
    /// The ID and email address of each member and approver.
    pub users: Vec<(String, String)>,
    /// Empty unless the caller is an admin: a comparison would let others test guesses.
    pub stored: StoredSecrets,
}

/// Loads the facts of the caller's business unit. A workspace-scoped key is refused.
#[plumbline_macros::boxed]
pub async fn load(deps: &Deps, ctx: &Ctx) -> Result<UnitFacts, WorkspaceError> {
    ctx.require(Permission::Read)?;
    if ctx.workspaces().is_some() {
        return Err(AccessError::KeyConfined.into());
    }
    let unit = ctx.unit()?;
    let conn = deps.db.conn().await?;
    let is_admin = ctx.require(Permission::AdministerVariables).is_ok();
    Ok(UnitFacts {
        slug: business_units::service::find_slug(&conn, unit).await?.unwrap_or_default(),
        links: store::links(&conn, unit).await?,
        given_inputs: store::given_inputs(&conn, unit).await?,
        users: store::users(&conn, unit).await?,
        stored: StoredSecrets(if is_admin { store::secrets(&conn, unit).await? } else { HashMap::new() }),
    })
}

/// The settings, backend options and description as they would be stored.
pub fn validate_workspace(
    deps: &Deps,
    new: NewWorkspace,
    backend: BackendChange,
    description: &str,
) -> Result<(Settings, Backend, String), InvalidField> {
    let settings = Settings::validate_with(new, deps.local_repos(), false)?;
    let backend = backend.over_directory(&Backend::default(), settings.kind(), settings.tf_working_dir())?;
    Ok((settings, backend, descriptions::check(description)?.unwrap_or_default()))
}
