//! Loads the facts, with the caller's rights.

use std::collections::HashMap;

use serde_json::Value;

use super::{Journal, Record, StoredSecrets, records, store};
use crate::Deps;
use crate::platform::access::{AccessError, Ctx, Permission, Role};
use crate::platform::business_units;
use crate::platform::db::DbError;
use crate::platform::teams::managers;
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
    /// By email address: the role of each active member and superadmin.
    pub roles: HashMap<String, Role>,
    /// The email addresses of the users whose membership was revoked.
    pub former_members: Vec<String>,
    /// Of all setup files.
    pub records: Vec<Record>,
    pub journal: Journal,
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
    Ok(UnitFacts {
        journal: Journal::start(&conn, unit).await?,
        // Read before the objects, so that the writes of a concurrent apply look like conflicts.
        records: records::load(deps, &conn, unit).await?,
        slug: business_units::service::find_slug(&conn, unit).await?.unwrap_or_default(),
        links: store::links(&conn, unit).await?,
        given_inputs: store::given_inputs(&conn, unit).await?,
        users: store::users(&conn, unit).await?,
        roles: store::roles(&conn, unit).await?,
        former_members: store::former_members(&conn, unit).await?,
        stored: StoredSecrets(store::secrets(&conn, unit).await?),
    })
}

/// Whether the caller is an API key with `reads_setup`. A key loses this right when its owner is no longer an admin.
#[plumbline_macros::boxed]
pub async fn is_reader(deps: &Deps, ctx: &Ctx) -> Result<bool, DbError> {
    Ok(managers::rights_of_caller(deps, ctx).await?.reads_setup)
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
