//! Use cases of teams.
//!
//! Every change locks the business unit, which serializes the checks of names and limits. Changes name what to add or
//! remove, so concurrent admins do not overwrite each other.

use serde_json::{Value, json};

use super::members_store::{self, User};
use super::rules::{self, DIRECT_MEMBERS_MAX, TEAM_GROUPS_MAX, TEAMS_MAX};
use super::{NewTeam, Team, TeamChange, TeamDetail, TeamError, managers, store};
use crate::Deps;
use crate::formats::fields::InvalidField;
use crate::formats::ids::{BusinessUnitId, TeamId, UserId};
use crate::formats::text::truncate;
use crate::platform::access::{AccessError, Ctx, Permission};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::business_units;
use crate::platform::db::{DbError, Query, Tx};
use crate::platform::page::{Page, PageRequest};

const NOT_FOUND: TeamError = TeamError::NotFound("team");
/// Characters of an unknown name that an error repeats.
const SHOWN_CHARS_MAX: usize = 80;

/// An audit entry about a team, without the team.
type Event = (Action, Value);

/// The IDs of the named teams, in the same order, each once. Case is ignored.
pub async fn resolve(
    query: &impl Query,
    unit: BusinessUnitId,
    names: &[String],
) -> Result<Vec<TeamId>, TeamError> {
    if names.is_empty() {
        return Ok(Vec::new());
    }
    let teams = store::names(query, unit).await?;
    let mut ids = Vec::new();
    for name in names {
        let Some((id, _)) = teams.iter().find(|(_, known)| known.eq_ignore_ascii_case(name.trim())) else {
            let known = teams.iter().map(|(_, name)| name.clone()).collect();
            return Err(TeamError::Unknown { name: truncate(name, SHOWN_CHARS_MAX), known });
        };
        if !ids.contains(id) {
            ids.push(*id);
        }
    }
    Ok(ids)
}

/// The teams in the caller's scope, newest first.
pub async fn list(deps: &Deps, ctx: &Ctx, page: PageRequest) -> Result<Page<Team>, TeamError> {
    ctx.require(Permission::Read)?;
    Ok(store::list(&deps.db.conn().await?, ctx.scope.unit(), page).await?)
}

/// A team with its members and groups.
pub async fn get(deps: &Deps, ctx: &Ctx, id: TeamId) -> Result<TeamDetail, TeamError> {
    let conn = deps.db.conn().await?;
    managers::require::<TeamError>(&conn, ctx).await?;
    detail(&conn, ctx, id).await
}

/// Creates a team in the caller's transaction, so that an idempotency key can commit with it.
#[plumbline_macros::boxed]
pub async fn create(tx: &Tx<'_>, deps: &Deps, ctx: &Ctx, new: &NewTeam) -> Result<TeamDetail, TeamError> {
    managers::require::<TeamError>(tx, ctx).await?;
    let unit = ctx.unit()?;
    lock_unit(tx, unit).await?;
    rules::check_description(&new.description)?;
    let id = deps.ids.mint();
    if check_name(tx, unit, id, &new.name).await? >= TEAMS_MAX {
        return Err(TeamError::TooMany { owner: "business unit", max: TEAMS_MAX, items: "teams" });
    }
    store::insert(tx, id, unit, &new.name, &new.description).await?;
    let team = store::find(tx, Some(unit), id).await?.ok_or(NOT_FOUND)?;
    let mut events = vec![(Action::TeamCreate, json!({ "description": new.description }))];
    let users = find_users(tx, unit, "members", &new.members).await?;
    events.extend(add(tx, &team, users, &rules::check_groups("groups", &new.groups)?).await?);
    let created = detail(tx, ctx, id).await?;
    record(tx, ctx, &team, events).await?;
    Ok(created)
}

/// Renames or describes a team, adds members, and adds or removes groups, all or nothing.
#[plumbline_macros::boxed]
pub async fn update(deps: &Deps, ctx: &Ctx, id: TeamId, change: TeamChange) -> Result<TeamDetail, TeamError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let before = lock(&tx, ctx, id).await?;
    let mut team = before.clone();
    team.name = change.name.unwrap_or(team.name);
    team.description = change.description.unwrap_or(team.description);
    let mut events = Vec::new();
    if team.name != before.name || team.description != before.description {
        check_name(&tx, team.business_unit_id, id, &team.name).await?;
        rules::check_description(&team.description)?;
        store::update(&tx, &team).await?;
        events.push((
            Action::TeamUpdate,
            json!({ "name_before": before.name, "description": team.description }),
        ));
    }
    let added = rules::check_groups("add_groups", &change.add_groups)?;
    for group in rules::check_groups("remove_groups", &change.remove_groups)? {
        let invalid = |why| InvalidField::new("remove_groups", format!("the group {group:?} {why}"));
        if added.contains(&group) {
            return Err(invalid("is also in add_groups").into());
        }
        if !store::remove_group(&tx, id, &group).await? {
            return Err(invalid("is not a group of this team").into());
        }
        events.push((Action::TeamGroupRemove, json!({ "group": group })));
    }
    let users = find_users(&tx, team.business_unit_id, "add_members", &change.add_members).await?;
    events.extend(add(&tx, &team, users, &added).await?);
    let updated = detail(&tx, ctx, id).await?;
    record(&tx, ctx, &team, events).await?;
    tx.commit().await?;
    Ok(updated)
}

/// Deletes a team and its grants, unless an approval rule names it.
#[plumbline_macros::boxed]
pub async fn delete(deps: &Deps, ctx: &Ctx, id: TeamId) -> Result<(), TeamError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let team = lock(&tx, ctx, id).await?;
    store::lock(&tx, id).await?;
    let rules = store::approval_rules(&tx, id).await?;
    if !rules.is_empty() {
        return Err(TeamError::InUse { rules });
    }
    store::delete(&tx, id).await?;
    record(&tx, ctx, &team, vec![(Action::TeamDelete, json!({ "member_count": team.member_count }))]).await?;
    Ok(tx.commit().await?)
}

/// Makes a member of the business unit a direct member of the team.
#[plumbline_macros::boxed]
pub async fn add_member(deps: &Deps, ctx: &Ctx, id: TeamId, user: UserId) -> Result<(), TeamError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let team = lock(&tx, ctx, id).await?;
    let users = members_store::users(&tx, team.business_unit_id, &[], Some(user)).await?;
    if users.is_empty() {
        return Err(TeamError::NotFound("user"));
    }
    let events = add(&tx, &team, users, &[]).await?;
    record(&tx, ctx, &team, events).await?;
    Ok(tx.commit().await?)
}

/// Removes a direct membership. If the user stays a member through a group, the removal is committed and the result is
/// [`TeamError::StillMember`]: success means that the user is not in the team.
#[plumbline_macros::boxed]
pub async fn remove_member(deps: &Deps, ctx: &Ctx, id: TeamId, user: UserId) -> Result<(), TeamError> {
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    let team = lock(&tx, ctx, id).await?;
    let (mut found, _) = members_store::list(&tx, id, Some(user)).await?;
    let member = found.pop().ok_or(TeamError::NotFound("team member"))?;
    let was_direct = store::remove_user(&tx, id, user).await?;
    if was_direct {
        let details = json!({
            "user_id": user, "email": member.email, "source": "direct", "remaining_groups": member.groups,
        });
        record(&tx, ctx, &team, vec![(Action::TeamMemberRemove, details)]).await?;
    }
    tx.commit().await?;
    if member.groups.is_empty() {
        return Ok(());
    }
    Err(TeamError::StillMember { email: member.email, groups: member.groups, was_direct })
}

/// Authorizes a change, and returns the team as it is under the lock.
async fn lock(tx: &Tx<'_>, ctx: &Ctx, id: TeamId) -> Result<Team, TeamError> {
    managers::require::<TeamError>(tx, ctx).await?;
    let unit = store::find(tx, ctx.scope.unit(), id).await?.ok_or(NOT_FOUND)?.business_unit_id;
    lock_unit(tx, unit).await?;
    store::find(tx, Some(unit), id).await?.ok_or(NOT_FOUND)
}

/// `AdministerUsers` is also valid in an archived business unit, whose teams are read-only.
async fn lock_unit(tx: &Tx<'_>, unit: BusinessUnitId) -> Result<(), TeamError> {
    if business_units::service::lock(tx, unit).await? {
        Ok(())
    } else {
        Err(AccessError::UnitArchived.into())
    }
}

/// Checks that the team `id` can have the name. Returns the number of existing teams.
async fn check_name(tx: &Tx<'_>, unit: BusinessUnitId, id: TeamId, name: &str) -> Result<i64, TeamError> {
    rules::check_name(name)?;
    let teams = store::names(tx, unit).await?;
    match teams.iter().find(|(other, known)| *other != id && known.eq_ignore_ascii_case(name)) {
        Some((_, known)) => Err(TeamError::Exists(known.clone())),
        None => Ok(i64::try_from(teams.len()).unwrap_or(i64::MAX)),
    }
}

/// The error is the same for an unknown address and for a user of another business unit.
async fn find_users(
    tx: &Tx<'_>,
    unit: BusinessUnitId,
    field: &'static str,
    emails: &[String],
) -> Result<Vec<User>, TeamError> {
    let emails = rules::check_emails(field, emails)?;
    let users = members_store::users(tx, unit, &emails, None).await?;
    if let Some(email) = emails.iter().find(|email| !users.iter().any(|user| user.email == **email)) {
        let reason =
            format!("{email} is not a member of this business unit; give the user a role in it first");
        return Err(InvalidField::new(field, reason).into());
    }
    Ok(users)
}

/// Adds direct members and groups. Those that the team already has are skipped.
async fn add(tx: &Tx<'_>, team: &Team, users: Vec<User>, groups: &[String]) -> Result<Vec<Event>, TeamError> {
    let ids = users.iter().map(|user| user.id).collect();
    let new_users = store::add_users(tx, team, ids).await?;
    let new_groups = store::add_groups(tx, team, groups).await?;
    let (direct, mapped) = store::counts(tx, team.id).await?;
    for (count, max, items) in
        [(direct, DIRECT_MEMBERS_MAX, "direct members"), (mapped, TEAM_GROUPS_MAX, "groups")]
    {
        if count > max {
            return Err(TeamError::TooMany { owner: "team", max, items });
        }
    }
    let members = users.iter().filter(|user| new_users.contains(&user.id)).map(|user| {
        (Action::TeamMemberAdd, json!({ "user_id": user.id, "email": user.email, "source": "direct" }))
    });
    Ok(members
        .chain(new_groups.iter().map(|group| (Action::TeamGroupAdd, json!({ "group": group }))))
        .collect())
}

async fn detail(query: &impl Query, ctx: &Ctx, id: TeamId) -> Result<TeamDetail, TeamError> {
    let team = store::find(query, ctx.scope.unit(), id).await?.ok_or(NOT_FOUND)?;
    let (members, members_omitted) = members_store::list(query, id, None).await?;
    let groups = store::groups(query, id).await?;
    let warnings = if groups.is_empty() {
        Vec::new()
    } else {
        members_store::warnings(query, team.business_unit_id, id).await?
    };
    Ok(TeamDetail { team, members, members_omitted, groups, warnings })
}

async fn record(tx: &Tx<'_>, ctx: &Ctx, team: &Team, events: Vec<Event>) -> Result<(), DbError> {
    let entry = |(action, mut details): Event| {
        details["name"] = json!(team.name);
        Entry::new(Some(team.business_unit_id), ctx.actor.clone(), action, "team", team.id, details)
    };
    let entries = Vec::from_iter(events.into_iter().map(entry));
    audit::service::record_all(tx, entries).await
}
