//! Checks variables against the latest declarations of a workspace.

use std::time::Duration;

use serde::Deserialize;

use super::model::Existing;
use super::{CheckedVariables, Declared, VariableCheck, rules};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::{DbError, Query};
use crate::platform::tasks::{self, TaskKind};
use crate::targets::variables::rules::OWNER_VARIABLES_MAX;
use crate::targets::variables::service::find_owner;
use crate::targets::variables::{InvalidVariable, Owner, VariableError, store};
use crate::targets::workspaces::{self, WorkspaceKind};

const ITEMS_MAX: usize = 500;
/// Lets a script set many variables with one read of the repository.
const FRESH_AGE_MAX: Duration = Duration::from_secs(30);
/// An older result still serves callers that cannot start the task, such as CI jobs.
const USABLE_AGE_MAX: Duration = Duration::from_secs(30 * 24 * 3600);

#[derive(Deserialize)]
struct Code {
    commit_sha: Option<String>,
    variables: Vec<Declared>,
}

/// Returns the recommended settings and the warnings of each variable.
#[plumbline_macros::boxed]
pub async fn check(
    deps: &Deps,
    ctx: &Ctx,
    request: &VariableCheck,
) -> Result<CheckedVariables, VariableError> {
    ctx.require(Permission::Read)?;
    let drafts = &request.items;
    if drafts.len() > ITEMS_MAX {
        return Err(InvalidVariable::new("items", format!("must have at most {ITEMS_MAX} variables")).into());
    }
    let (mut code, mut is_code_outdated) = (Vec::new(), false);
    let conn = deps.db.conn().await?;
    if let Some(id) = request.workspace_id {
        let found = workspaces::service::find(&conn, ctx.scope, id).await?;
        let workspace = found.filter(|_| ctx.reaches(id)).ok_or(VariableError::NotFound("workspace"))?;
        let unit = workspace.business_unit_id;
        if let Some(fresh) = find_code(&conn, unit, id, FRESH_AGE_MAX).await? {
            code = fresh;
        } else {
            code = declared(&conn, unit, id).await?;
            is_code_outdated = workspace.kind == WorkspaceKind::Terraform
                && !workspace.repo_url.is_empty()
                && (drafts.is_empty() || drafts.iter().any(rules::depends_on_code));
        }
    }
    let existing = list_existing(&conn, ctx, request).await?;
    let items = drafts.iter().map(|draft| rules::advise(draft, &code, &existing)).collect();
    Ok(CheckedVariables { items, is_code_outdated })
}

/// The variables that the workspace's code declared when it was last read. Empty if it was not read.
pub(crate) async fn declared(
    query: &impl Query,
    unit: BusinessUnitId,
    id: WorkspaceId,
) -> Result<Vec<Declared>, DbError> {
    Ok(find_code(query, unit, id, USABLE_AGE_MAX).await?.unwrap_or_default())
}

async fn list_existing(
    query: &impl Query,
    ctx: &Ctx,
    request: &VariableCheck,
) -> Result<Vec<Existing>, VariableError> {
    // A workspace-scoped key cannot list the variables of a set or of the business unit.
    let reads_unit = ctx.workspaces().is_none();
    let owner = match (request.workspace_id, request.variable_set_id) {
        (Some(id), _) => Owner::Workspace(id),
        (None, Some(id)) if reads_unit => Owner::Set(id),
        (None, None) if reads_unit && ctx.scope.unit().is_some() => Owner::Unit,
        (None, _) => return Ok(Vec::new()),
    };
    let of = find_owner(query, ctx.scope, owner).await?;
    let rows = store::list(query, of, None, OWNER_VARIABLES_MAX).await?.into_iter();
    Ok(rows.map(|row| Existing { key: row.key, category: row.category, is_secret: row.is_secret }).collect())
}

async fn find_code(
    query: &impl Query,
    unit: BusinessUnitId,
    id: WorkspaceId,
    age_max: Duration,
) -> Result<Option<Vec<Declared>>, DbError> {
    let result =
        tasks::service::find_subject_result(query, TaskKind::WorkspaceDeclarations, (unit, id.0), age_max)
            .await?;
    let code = result.and_then(|result| serde_json::from_value::<Code>(result).ok());
    Ok(code.filter(|code| code.commit_sha.is_some()).map(|code| code.variables))
}
