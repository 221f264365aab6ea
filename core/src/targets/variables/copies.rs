//! Giving a copy of a workspace the variables that may go along.

use super::store::{self, InsertVariable, Of};
use super::{VariableError, rules, service};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, VariableId, WorkspaceId};
use crate::platform::db::Tx;

/// What became of a workspace's variables.
#[derive(Clone, Debug, Default)]
pub struct Copied {
    /// The keys that the copy has.
    pub keys: Vec<String>,
    /// The keys that it lacks: secrets, and what cannot be opened.
    pub left: Vec<String>,
    /// The names of the sets that are attached to the first workspace. They are not to the copy.
    pub sets: Vec<String>,
}

/// Copies what is no secret to a workspace that this transaction has made. The caller records it.
pub async fn copy(
    tx: &Tx<'_>,
    deps: &Deps,
    unit: BusinessUnitId,
    from: WorkspaceId,
    to: WorkspaceId,
) -> Result<Copied, VariableError> {
    let mut copied = Copied { sets: store::attached_sets(tx, unit, from).await?, ..Copied::default() };
    let mut all = store::list(tx, Of::Owner(from.into()), None, rules::OWNER_VARIABLES_MAX).await?;
    all.extend(store::ignored_files(tx, from).await?);
    all.sort_by(|one, other| one.key.cmp(&other.key));
    for variable in all {
        let opened = if variable.is_secret { None } else { service::open(deps, &variable)? };
        let Some(value) = opened else {
            copied.left.push(variable.key);
            continue;
        };
        let id: VariableId = deps.ids.mint();
        let insert = InsertVariable {
            id,
            unit,
            set: None,
            workspace: Some(to),
            key: &variable.key,
            category: variable.category,
            value_sealed: &service::seal(deps, id, &value)?,
            value_bytes: variable.value_bytes,
            is_secret: false,
            is_hcl: variable.is_hcl,
            description: variable.description.as_deref(),
        };
        store::insert(tx, &insert).await?;
        copied.keys.push(variable.key);
    }
    Ok(copied)
}
