//! What reaches a workspace, merged: as people look at it, and as a run is measured before it is taken.

use std::collections::HashMap;

use super::service::{open_sealed, readable};
use super::{
    EffectiveVariable, EffectiveVariables, Merged, Origin, Pin, RunVariable, VariableError, VariableValue,
    check_total, merge_categories, rules, size_of, store,
};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::formats::protocol;
use crate::formats::variables::ignored_files;
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::Query;
use crate::targets::workspaces;

/// What the next run of a workspace would get if it had no variables of its own.
pub async fn of_workspace(
    deps: &Deps,
    ctx: &Ctx,
    id: WorkspaceId,
) -> Result<EffectiveVariables, VariableError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let workspace = workspaces::service::find(&conn, ctx.scope, id).await?;
    let workspace = workspace.ok_or(VariableError::NotFound("workspace"))?;
    let unit = workspace.business_unit_id;
    let merged = merge_categories(store::of_workspace(&conn, unit, id).await?, |value| value.category);
    let total_bytes = total(&merged, |value| usize::try_from(value.value_bytes).unwrap_or(0));
    let fits = check_total(merged.len(), total_bytes).is_ok();
    // Values that no run may have would be too long for this answer as well.
    let sealed = if fits {
        store::sealed_values(&conn, unit, merged.iter().map(|one| one.value.id)).await?
    } else {
        HashMap::new()
    };
    drop(conn);
    let mut items = Vec::with_capacity(merged.len());
    for one in merged.into_iter().filter(|one| !ignored_files::is_ignored_file(&one.key)) {
        let opened = match sealed.get(&one.value.id) {
            Some(sealed) => readable(open_sealed(deps, one.value.id, sealed))?,
            None => one.value.plain.clone().map(VariableValue::from),
        };
        let is_readable = opened.is_some() || !fits;
        let store::Contender { category, is_secret, is_hcl, .. } = one.value;
        let pin =
            Pin { key: one.key, category, is_secret, is_hcl, source: one.source, overrides: one.overrides };
        items.push(shown(pin, opened, is_readable));
    }
    Ok(EffectiveVariables { items, total_bytes, fits, pinned: None, removed_at: None })
}

/// The secret variables that a workspace's next run would get, for masking their values.
pub(crate) async fn secrets(
    query: &impl Query,
    deps: &Deps,
    (unit, id): (BusinessUnitId, WorkspaceId),
) -> Result<Vec<protocol::Variable>, VariableError> {
    let mut merged = merge_categories(store::of_workspace(query, unit, id).await?, |value| value.category);
    merged.retain(|one| one.value.is_secret);
    let total_bytes = total(&merged, |value| usize::try_from(value.value_bytes).unwrap_or(0));
    // No run can get that much, so these values are not deployed.
    if check_total(merged.len(), total_bytes).is_err() {
        return Ok(Vec::new());
    }
    let sealed = store::sealed_values(query, unit, merged.iter().map(|one| one.value.id)).await?;
    let mut variables = Vec::new();
    for one in merged {
        let Some(sealed) = sealed.get(&one.value.id) else { continue };
        variables.extend(readable(open_sealed(deps, one.value.id, sealed))?.map(|value| {
            protocol::Variable {
                key: one.key,
                value: value.as_str().to_owned(),
                is_secret: true,
                is_hcl: one.value.is_hcl,
                warn_if_unused: false,
            }
        }));
    }
    Ok(ignored_files::expand(&variables).into_iter().filter(|one| one.is_secret).collect())
}

/// One merged variable as people see it.
pub(super) fn shown(pin: Pin, value: Option<VariableValue>, is_readable: bool) -> EffectiveVariable {
    let Pin { key, category, is_secret, is_hcl, source, overrides } = pin;
    let masked_tail =
        value.as_ref().filter(|_| is_secret).and_then(|value| rules::hint(&key, value.as_str()));
    let value = value.filter(|_| !is_secret);
    EffectiveVariable { key, category, value, masked_tail, is_readable, is_secret, is_hcl, source, overrides }
}

/// Keys and values together, in bytes.
pub(super) fn total<T>(merged: &[Merged<T>], length: impl Fn(&T) -> usize) -> i64 {
    merged.iter().map(|one| size_of(&one.key, length(&one.value))).sum()
}

/// Refuses variables of a run with which it would get more than a run may have.
pub(crate) async fn measure(
    query: &impl Query,
    unit: BusinessUnitId,
    workspace: WorkspaceId,
    own: &[RunVariable],
) -> Result<(), VariableError> {
    let others = store::of_workspace(query, unit, workspace).await?;
    let others = others.into_iter().map(|(origin, key, value)| {
        (origin, key, (value.category, usize::try_from(value.value_bytes).unwrap_or(0)))
    });
    let own = own.iter().map(|one| (Origin::Run, one.key.clone(), (one.category, one.value.as_str().len())));
    let merged = merge_categories(others.chain(own), |(category, _)| *category);
    check_total(merged.len(), total(&merged, |(_, length)| *length)).map_err(VariableError::TooMuch)
}
