//! Use cases of directory rules.

use std::time::Duration;

use serde_json::json;

use super::{DirectoryRuleChange, DirectoryRules, NewDirectoryRule, RuleWorkspace, store};
use crate::Deps;
use crate::delivery::pull_requests::requests::sync_outdated;
use crate::delivery::repositories::{self, Repository, RepositoryError};
use crate::formats::fields::InvalidField;
use crate::formats::ids::RepositoryId;
use crate::formats::text::is_line;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::Tx;
use crate::targets::workspaces::patterns;

const RULES_MAX: usize = 200;
const ACCOUNT_CHARS_MAX: usize = 64;
/// Known values that an error lists.
const CHOICES_MAX: usize = 20;
const NOT_FOUND: RepositoryError = RepositoryError::NotFound("repository");

/// The rules of a repository.
pub async fn list(deps: &Deps, ctx: &Ctx, id: RepositoryId) -> Result<DirectoryRules, RepositoryError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    repositories::store::find(&conn, ctx.scope.unit(), id).await?.ok_or(NOT_FOUND)?;
    Ok(DirectoryRules { rules: store::list(&conn, id).await? })
}

/// Removes and sets rules, and queues a sync of the open pull requests that they may concern.
#[plumbline_macros::boxed]
pub async fn update(
    deps: &Deps,
    ctx: &Ctx,
    id: RepositoryId,
    change: DirectoryRuleChange,
) -> Result<DirectoryRules, RepositoryError> {
    ctx.require(Permission::AdministerWorkspaces)?;
    let too_many = || InvalidField::new("set", format!("a repository can have at most {RULES_MAX} rules"));
    if change.set.len() > RULES_MAX {
        return Err(too_many().into());
    }
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    store::lock(&tx, ctx.scope.unit(), id).await?;
    let repository = repositories::store::find(&tx, ctx.scope.unit(), id).await?.ok_or(NOT_FOUND)?.shown;
    let unit = repository.business_unit_id;
    business_units::service::require_in_use::<RepositoryError>(&tx, ctx, unit).await?;
    for pattern in &change.remove {
        let pattern = patterns::check(pattern).map_err(|why| InvalidField::new("remove", why))?;
        if !store::delete(&tx, id, &pattern).await? {
            return Err(InvalidField::new("remove", format!("no rule has the pattern {pattern}")).into());
        }
    }
    let mut ids = Vec::new();
    for new in change.set {
        let (pattern, workspace) = check(&tx, &repository, new).await?;
        let rule = deps.ids.mint();
        store::delete(&tx, id, &pattern).await?;
        store::insert(&tx, rule, &repository, &pattern, workspace.as_ref()).await?;
        ids.push(rule);
    }
    let rules = store::list(&tx, id).await?;
    if rules.len() > RULES_MAX {
        return Err(too_many().into());
    }
    let set = Vec::from_iter(rules.iter().filter(|rule| ids.contains(&rule.id)));
    if let Some(field) = set.iter().find_map(|rule| rule.broken_field.as_ref()) {
        let why =
            format!("{field} names a cloud account or variable set that this business unit does not have");
        return Err(InvalidField::new("workspace", why).into());
    }
    if !set.is_empty() || !change.remove.is_empty() {
        sync_outdated(&tx, deps.ids, (repository.business_unit_id, repository.id)).await?;
        let details =
            json!({ "repository": repository.key, "rules_set": set, "rules_removed": change.remove });
        let entry =
            Entry::new(Some(unit), ctx.actor.clone(), Action::RepositoryUpdate, "repository", id, details);
        audit::service::record(&tx, &entry).await?;
    }
    tx.commit().await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(DirectoryRules { rules })
}

/// The normalized pattern and settings.
async fn check(
    tx: &Tx<'_>,
    repository: &Repository,
    new: NewDirectoryRule,
) -> Result<(String, Option<RuleWorkspace>), RepositoryError> {
    let pattern = patterns::check(&new.pattern).map_err(|why| InvalidField::new("pattern", why))?;
    if new.ignore == new.workspace.is_some() {
        return Err(InvalidField::new("workspace", "a rule needs either workspace settings or ignore").into());
    }
    let Some(mut workspace) = new.workspace else { return Ok((pattern, None)) };

    // A misspelled environment would escape its approval rules.
    let environments = store::environments(tx, repository.business_unit_id).await?;
    if !environments.contains(&workspace.environment) {
        let why = format!("must be used by a workspace or an approval rule ({})", choices(&environments));
        return Err(InvalidField::new("environment", why).into());
    }
    let branches = store::branches(tx, repository.id).await?;
    if let (None, [only]) = (&workspace.branch, branches.as_slice()) {
        workspace.branch = Some(only.clone());
    }
    if !workspace.branch.as_ref().is_some_and(|branch| branches.contains(branch)) {
        let why = format!("must be the branch of a workspace that runs from Git ({})", choices(&branches));
        return Err(InvalidField::new("branch", why).into());
    }
    let mut accounts = workspace.azure_subscription_id.iter().chain(&workspace.gcp_project_id);
    if !accounts.all(|account| is_line(account, ACCOUNT_CHARS_MAX)) {
        return Err(InvalidField::new("workspace", "has an invalid subscription or project ID").into());
    }
    let settings = workspace.settings("example", &repository.url, ".")?;
    workspace.tags = settings.tags().clone();
    workspace.azure_subscription_id.clone_from(&settings.links().azure_subscription_id);
    workspace.variable_set_ids.sort();
    workspace.variable_set_ids.dedup();
    Ok((pattern, Some(workspace)))
}

fn choices(known: &[String]) -> String {
    if known.is_empty() { "none yet".into() } else { known[..known.len().min(CHOICES_MAX)].join(", ") }
}
