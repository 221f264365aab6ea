//! Checks variables against the latest declarations of a workspace.

use std::time::Duration;

use serde::Deserialize;

use super::{CheckedVariables, Declared, VariableCheck, rules};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::platform::access::{Ctx, Permission};
use crate::platform::db::{DbError, Query};
use crate::platform::tasks::{self, Job};
use crate::targets::variables::{InvalidVariable, VariableError};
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
    if let Some(id) = request.workspace_id {
        let conn = deps.db.conn().await?;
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
    let items = drafts.iter().map(|draft| rules::advise(draft, &code)).collect();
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

async fn find_code(
    query: &impl Query,
    unit: BusinessUnitId,
    id: WorkspaceId,
    age_max: Duration,
) -> Result<Option<Vec<Declared>>, DbError> {
    let result =
        tasks::service::find_job_result(query, Job::WorkspaceDeclarations, (unit, id.0), age_max).await?;
    // During an upgrade, an older function completes this task with a list of branches.
    let code = result.and_then(|result| serde_json::from_value::<Code>(result).ok());
    Ok(code.filter(|code| code.commit_sha.is_some()).map(|code| code.variables))
}
