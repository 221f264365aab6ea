//! Use cases that create, list, edit and delete grants.

use serde_json::json;
use uuid::Uuid;

use super::model::{Grantees, User};
use super::{Grant, GrantChange, GrantError, GrantView, NewGrant, Right, store};
use crate::Deps;
use crate::formats::fields::InvalidField;
use crate::formats::ids::{BusinessUnitId, TeamId, UserId, WorkspaceId};
use crate::formats::notices::{CLOUD_BLOCK_RIGHTS, INEFFECTIVE_GRANT, Notice};
use crate::platform::access::{AccessError, Ctx};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::page::{Page, PageRequest};
use crate::platform::{business_units, selectors, teams};

/// Grants of one business unit.
pub(super) const GRANTS_MAX: i64 = 5_000;
const NOT_FOUND: GrantError = GrantError::NotFound("grant");

/// The grants of the business unit, or those that match a workspace, newest first.
#[plumbline_macros::boxed]
pub async fn list(
    deps: &Deps,
    ctx: &Ctx,
    workspace: Option<WorkspaceId>,
    page: PageRequest,
) -> Result<Page<GrantView>, GrantError> {
    let conn = deps.db.conn().await?;
    teams::managers::require::<GrantError>(&conn, ctx).await?;
    let unit = ctx.unit()?;
    let limit = if workspace.is_some() { GRANTS_MAX } else { page.limit + 1 };
    let mut rows = store::list(&conn, unit, page.cursor, limit).await?;
    if let Some(id) = workspace {
        let found = selectors::store::locate(&conn, id).await?.filter(|found| found.business_unit_id == unit);
        let subject = found.ok_or(GrantError::NotFound("workspace"))?.subject;
        rows.retain(|grant| grant.selector.matches(&subject));
    }
    let Page { items, next_cursor } = Page::from_rows(rows, page.limit, |grant| grant.id);
    Ok(Page { items: views(&conn, unit, items).await?, next_cursor })
}

/// One grant.
#[plumbline_macros::boxed]
pub async fn get(deps: &Deps, ctx: &Ctx, id: Uuid) -> Result<GrantView, GrantError> {
    let conn = deps.db.conn().await?;
    teams::managers::require::<GrantError>(&conn, ctx).await?;
    view(&conn, ctx, id).await
}

/// Creates a grant, which applies from the next request. If an identical grant exists, it is returned instead.
#[plumbline_macros::boxed]
pub async fn create(tx: &Tx<'_>, deps: &Deps, ctx: &Ctx, new: NewGrant) -> Result<GrantView, GrantError> {
    teams::managers::require::<GrantError>(tx, ctx).await?;
    let unit = ctx.unit()?;
    lock_unit(tx, unit).await?;
    let rights = check_rights(new.rights)?;
    new.selector.check()?;
    let grantee = grantee(tx, unit, new.team, new.user).await?;
    if let Some(id) = store::identical(tx, unit, grantee, &rights, &new.selector).await?.pop() {
        return view(tx, ctx, id).await;
    }
    if store::count(tx, unit).await? >= GRANTS_MAX {
        let reason = format!("a business unit can have at most {GRANTS_MAX} grants; widen an existing one");
        return Err(InvalidField::new("selector", reason).into());
    }
    let id = deps.ids.mint();
    match store::insert(tx, id, unit, grantee, &rights, &new.selector).await {
        Err(DbError::Missing { .. }) => return Err(GrantError::NotFound("team or user")),
        inserted => inserted?,
    }
    let created = view(tx, ctx, id).await?;
    record(tx, ctx, Action::GrantCreate, &created.grant, None).await?;
    Ok(created)
}

/// Replaces the rights, the selector or both. `version` is the one that the caller read; `None` accepts any.
#[plumbline_macros::boxed]
pub async fn update(
    deps: &Deps,
    ctx: &Ctx,
    id: Uuid,
    version: Option<i32>,
    change: GrantChange,
) -> Result<GrantView, GrantError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let before = lock(&tx, ctx, id).await?;
    if version.is_some_and(|seen| seen != before.version) {
        return Err(GrantError::VersionMismatch { actual: before.version });
    }
    let rights = check_rights(change.rights.unwrap_or_else(|| before.rights.clone()))?;
    let selector = change.selector.unwrap_or_else(|| before.selector.clone());
    selector.check()?;
    let is_changed = rights != before.rights || selector != before.selector;
    if is_changed {
        store::update(&tx, id, &rights, &selector).await?;
    }
    let updated = view(&tx, ctx, id).await?;
    if is_changed {
        delete_copies(&tx, ctx, &before).await?;
        delete_copies(&tx, ctx, &updated.grant).await?;
        record(&tx, ctx, Action::GrantUpdate, &updated.grant, Some(&before)).await?;
    }
    tx.commit().await?;
    Ok(updated)
}

/// Deletes a grant.
#[plumbline_macros::boxed]
pub async fn delete(deps: &Deps, ctx: &Ctx, id: Uuid) -> Result<(), GrantError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let grant = lock(&tx, ctx, id).await?;
    store::delete(&tx, id).await?;
    delete_copies(&tx, ctx, &grant).await?;
    record(&tx, ctx, Action::GrantDelete, &grant, None).await?;
    Ok(tx.commit().await?)
}

/// A stored duplicate of the grant would keep the access that a change removes.
async fn delete_copies(tx: &Tx<'_>, ctx: &Ctx, grant: &Grant) -> Result<(), DbError> {
    let (unit, grantee) = (grant.business_unit_id, (grant.team_id, grant.user_id));
    let mut copies = store::identical(tx, unit, grantee, &grant.rights, &grant.selector).await?;
    copies.retain(|id| *id != grant.id);
    for id in copies {
        store::delete(tx, id).await?;
        record(tx, ctx, Action::GrantDelete, &Grant { id, ..grant.clone() }, None).await?;
    }
    Ok(())
}

/// The user with this email address or ID, also if they are not a member.
pub(super) async fn find_user(
    query: &impl Query,
    unit: BusinessUnitId,
    name: &str,
) -> Result<Option<User>, DbError> {
    store::find_user(query, unit, name.parse().ok(), Some(name.trim().to_lowercase())).await
}

/// The same error for an unknown user and for a user of another business unit.
pub(super) fn not_a_member() -> InvalidField {
    InvalidField::new(
        "user",
        "no member of this business unit has this email address or ID; see `plumb user list`",
    )
}

/// Authorizes a change to a grant, and reads it under its unit's lock.
async fn lock(tx: &Tx<'_>, ctx: &Ctx, id: Uuid) -> Result<Grant, GrantError> {
    teams::managers::require::<GrantError>(tx, ctx).await?;
    let unit = store::find(tx, ctx.scope.unit(), id).await?.ok_or(NOT_FOUND)?.business_unit_id;
    lock_unit(tx, unit).await?;
    store::find(tx, Some(unit), id).await?.ok_or(NOT_FOUND)
}

/// Serializes the changes to a unit's grants. `AdministerUsers` alone would allow them in an archived unit.
async fn lock_unit(tx: &Tx<'_>, unit: BusinessUnitId) -> Result<(), GrantError> {
    if business_units::service::lock(tx, unit).await? {
        Ok(())
    } else {
        Err(AccessError::UnitArchived.into())
    }
}

async fn grantee(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    team: Option<String>,
    user: Option<String>,
) -> Result<(Option<TeamId>, Option<UserId>), GrantError> {
    match (team, user) {
        (Some(team), None) => Ok((teams::service::resolve(tx, unit, &[team]).await?.pop(), None)),
        (None, Some(user)) => {
            let member = find_user(tx, unit, &user).await?.filter(|user| user.role.is_some());
            Ok((None, Some(member.ok_or_else(not_a_member)?.id)))
        }
        _ => Err(InvalidField::new("team", "specify either a team or a user").into()),
    }
}

fn check_rights(mut rights: Vec<Right>) -> Result<Vec<Right>, InvalidField> {
    if rights.is_empty() {
        let known = Right::ALL.map(Right::as_str).join(", ");
        return Err(InvalidField::new("rights", format!("specify at least one of {known}")));
    }
    rights.sort();
    rights.dedup();
    Ok(rights)
}

async fn view(query: &impl Query, ctx: &Ctx, id: Uuid) -> Result<GrantView, GrantError> {
    let grant = store::find(query, ctx.scope.unit(), id).await?.ok_or(NOT_FOUND)?;
    views(query, grant.business_unit_id, vec![grant]).await?.pop().ok_or(NOT_FOUND)
}

async fn views(
    query: &impl Query,
    unit: BusinessUnitId,
    grants: Vec<Grant>,
) -> Result<Vec<GrantView>, DbError> {
    if grants.is_empty() {
        return Ok(Vec::new());
    }
    let workspaces = selectors::store::of_unit(query, unit).await?;
    let ids = Vec::from_iter(grants.iter().map(|grant| grant.id));
    let mut grantees = store::grantees(query, unit, ids).await?;
    let with_uploads = store::workspaces_with_uploads(query, unit).await?;
    let with_uploads = Vec::from_iter(workspaces.iter().filter(|one| with_uploads.contains(&one.id)));
    let view = |grant: Grant| {
        let mut coverage = grant.selector.coverage(&workspaces);
        let ineffective =
            grantee_warning(grant.team.is_some(), grantees.remove(&grant.id).unwrap_or_default());
        coverage.warnings.extend(ineffective.map(|text| Notice::warning(INEFFECTIVE_GRANT, text)));
        if with_uploads.iter().any(|one| grant.selector.matches(&one.subject)) {
            let missing = cloud_block_warning(&grant.rights);
            coverage.warnings.extend(missing.map(|text| Notice::warning(CLOUD_BLOCK_RIGHTS, text)));
        }
        GrantView { grant, coverage }
    };
    Ok(grants.into_iter().map(view).collect())
}

/// `terraform init` downloads the state. Nothing less can be served instead, because a client would take it for the state.
pub fn cloud_block_warning(rights: &[Right]) -> Option<String> {
    let needed = [
        (Right::Apply, "apply, because even `terraform plan` uploads code"),
        (Right::ReadState, "read_state, because `terraform init` downloads the state"),
    ];
    let missing =
        Vec::from_iter(needed.iter().filter(|(right, _)| !rights.contains(right)).map(|(_, why)| *why));
    let starts_runs = rights.contains(&Right::Plan) || rights.contains(&Right::Apply);
    (starts_runs && !missing.is_empty())
        .then(|| format!("To use Terraform's cloud block, a viewer also needs {}.", missing.join(", and ")))
}

/// Why a grant to a team or a user has no effect on some of its users.
pub fn grantee_warning(is_team: bool, Grantees { users, operators, admins }: Grantees) -> Option<String> {
    let problem = match (is_team, users) {
        (true, 0) => return Some("The team has no members.".into()),
        (false, 0) => return Some("The user is deactivated.".into()),
        (false, _) if operators + admins > 0 => "The user's role already gives".to_owned(),
        (true, _) if operators + admins == users => "Every member's role already gives".to_owned(),
        (true, _) if operators > 0 => {
            format!("For {operators} of {users} members, the operator role already gives")
        }
        _ => return None,
    };
    Some(format!(
        "{problem} these rights on every workspace. Grants only add: to limit a user to their grants, make them a viewer."
    ))
}

async fn record(
    tx: &Tx<'_>,
    ctx: &Ctx,
    action: Action,
    grant: &Grant,
    before: Option<&Grant>,
) -> Result<(), DbError> {
    let mut details = match &grant.team {
        Some(team) => json!({ "team": team, "team_id": grant.team_id }),
        None => json!({ "email": grant.user, "user_id": grant.user_id }),
    };
    details["rights"] = json!(grant.rights);
    details["selector"] = json!(grant.selector);
    if let Some(before) = before {
        details["before"] = json!({ "rights": before.rights, "selector": before.selector });
    }
    let entry =
        Entry::new(Some(grant.business_unit_id), ctx.actor.clone(), action, "grant", grant.id, details);
    audit::service::record(tx, &entry).await
}
