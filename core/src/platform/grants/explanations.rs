//! Explains a user's access to one workspace, with the decision that authorizes their requests.

use std::collections::HashMap;

use serde::Serialize;
use utoipa::ToSchema;
use uuid::Uuid;

use super::administration::{GRANTS_MAX, find_user, not_a_member};
use super::model::User;
use super::{Grant, GrantError, Held, Operation, Source, store};
use crate::Deps;
use crate::formats::ids::{BusinessUnitId, UserId, WorkspaceId};
use crate::platform::access::{Authority, Ctx, Permission, Role};
use crate::platform::business_units;
use crate::platform::db::Query;
use crate::platform::selectors::{self, Candidate, Miss, Subject};

/// Near misses of one operation.
const NEAR_MISSES_MAX: usize = 3;

/// What a user may do on a workspace when signed in or, if the request uses an API key, with that key.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct AccessExplanation {
    /// ID of the user.
    pub user_id: UserId,
    /// Email address of the user.
    pub user: String,
    /// The user's role in the business unit. Null for a superadmin who is not a member.
    pub role: Option<Role>,
    /// Name of the workspace.
    pub workspace: String,
    /// Environment of the workspace.
    pub environment: Option<String>,
    /// Why the user's role and grants do not apply in full: they are deactivated, the business unit is archived, or the
    /// request uses an API key.
    pub restriction: Option<String>,
    /// Every operation, allowed or not.
    pub permissions: Vec<ExplainedOperation>,
}

/// One operation, and why it is allowed or not.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct ExplainedOperation {
    /// The operation.
    pub operation: Operation,
    /// Whether the user may perform it.
    pub allowed: bool,
    /// Every source that allows it.
    pub sources: Vec<AccessSource>,
    /// If it is not allowed, up to three grants that fail to allow it for a single reason, closest first.
    pub near_misses: Vec<NearMiss>,
    /// Why it is not allowed, if no role or grant could allow it.
    pub limit: Option<String>,
}

/// A source of a permission.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct AccessSource {
    /// `superadmin`, `role`, `user_grant` or `team_grant`.
    pub kind: &'static str,
    /// ID of the grant. Null for the other kinds.
    pub grant_id: Option<Uuid>,
    /// The source in words.
    pub description: String,
}

/// A grant that almost applies.
#[derive(Clone, Debug, Serialize, ToSchema)]
pub struct NearMiss {
    /// ID of the grant.
    pub grant_id: Uuid,
    /// The grant, and why it does not apply.
    pub description: String,
}

/// Explains the access of `user`, an email address or ID; by default, that of the caller. Only admins can name another
/// user.
#[plumbline_macros::boxed]
pub async fn explain(
    deps: &Deps,
    ctx: &Ctx,
    workspace: WorkspaceId,
    user: Option<String>,
) -> Result<AccessExplanation, GrantError> {
    ctx.require(Permission::Read)?;
    let conn = deps.db.conn().await?;
    let found = selectors::store::locate(&conn, workspace).await?;
    let is_visible = |unit| ctx.reaches(workspace) && ctx.scope.unit().is_none_or(|own| own == unit);
    let Candidate { business_unit_id: unit, name, subject, .. } =
        found.filter(|found| is_visible(found.business_unit_id)).ok_or(GrantError::NotFound("workspace"))?;
    let user = explained_user(&conn, ctx, unit, user).await?;
    let archived = business_units::service::find_archived(&conn, &[unit]).await?;
    let unit_archived = archived.iter().any(|(_, is_archived)| *is_archived);

    let authority = user.authority().filter(|_| user.is_superadmin || !unit_archived);
    let authority = authority.map(|authority| Authority { unit_archived, ..authority });
    // An API key can explain only its owner.
    let caller = ctx.authority();
    let authority = if caller.capability.is_some() { Some(caller) } else { authority };
    // Unlike a decision, an explanation also needs the grants that the role makes redundant.
    let held = Held { authority, grants: store::held(&conn, unit, user.id).await? };
    let grants = store::list(&conn, unit, None, GRANTS_MAX).await?;
    let general = if user.is_active {
        unit_archived.then_some("the business unit is archived")
    } else {
        Some("the user is deactivated")
    };
    let of_key = caller.capability.map(|has| format!("the API key has the {} capability", has.as_str()));
    let permissions = Operation::ALL.map(|operation| {
        let is_beyond_key =
            Authority { role: Role::Admin, ..caller }.require(operation.permission()).is_err();
        let limit = general.or(of_key.as_deref().filter(|_| is_beyond_key));
        explain_operation(&held, &grants, &subject, operation, limit)
    });
    let restriction = match general {
        Some(reason) => Some(format!("{}.", reason.replacen("the", "The", 1))),
        None => {
            of_key.map(|reason| format!("These are the API key's permissions, not its owner's: {reason}."))
        }
    };
    Ok(AccessExplanation {
        permissions: permissions.into(),
        user_id: user.id,
        user: user.email,
        role: user.role,
        workspace: name,
        environment: Some(subject.environment),
        restriction,
    })
}

async fn explained_user(
    query: &impl Query,
    ctx: &Ctx,
    unit: BusinessUnitId,
    name: Option<String>,
) -> Result<User, GrantError> {
    let found = match name {
        Some(name) => find_user(query, unit, &name).await?,
        None => store::find_user(query, unit, Some(ctx.person()?), None).await?,
    };
    let is_own = found.as_ref().is_some_and(|user| Some(user.id) == ctx.actor.user_id());
    if !is_own {
        ctx.require(Permission::AdministerUsers)?;
    }
    let is_visible = |user: &User| is_own || user.role.is_some() || (user.is_superadmin && ctx.is_superadmin);
    Ok(found.filter(is_visible).ok_or_else(not_a_member)?)
}

fn explain_operation(
    held: &Held,
    grants: &[Grant],
    subject: &Subject,
    operation: Operation,
    limit: Option<&str>,
) -> ExplainedOperation {
    let by_id: HashMap<Uuid, &Grant> = grants.iter().map(|grant| (grant.id, grant)).collect();
    let view = |source| {
        let (kind, grant_id, description) = match source {
            Source::Superadmin => ("superadmin", None, "superadmin".to_owned()),
            Source::Role(role) => ("role", None, format!("role {}", role.as_str())),
            Source::Grant(id) => {
                let grant = by_id.get(&id)?;
                (if grant.team.is_some() { "team_grant" } else { "user_grant" }, Some(id), describe(grant))
            }
        };
        Some(AccessSource { kind, grant_id, description })
    };
    let allowed = held.allows(subject, operation);
    let mut sources = Vec::from_iter(held.sources(subject, operation).into_iter().filter_map(view));
    sources.sort_by_key(|source| source.grant_id);
    let near_misses =
        if allowed || limit.is_some() { Vec::new() } else { near_misses(held, grants, subject, operation) };
    let limit = limit.filter(|_| !allowed).map(String::from);
    ExplainedOperation { operation, allowed, sources, near_misses, limit }
}

/// The user's grants that miss one condition, and the matching grants of teams that the user is not in.
fn near_misses(held: &Held, grants: &[Grant], subject: &Subject, operation: Operation) -> Vec<NearMiss> {
    let gives = |grant: &&Grant| grant.rights.iter().any(|right| right.operations().contains(&operation));
    let mut found = Vec::new();
    for grant in grants.iter().filter(gives) {
        let misses = Vec::from_iter(grant.selector.misses(subject).take(2));
        let (distance, reason) = match misses[..] {
            [] if grant.team.is_some() => (1, "the user is not in that team".to_owned()),
            [miss] if held.has(grant.id) => {
                (if miss == Miss::GuessedEnvironment { 0 } else { 2 }, miss.describe(subject))
            }
            _ => continue,
        };
        let description = format!("{}, but {reason}", describe(grant));
        found.push((distance, NearMiss { grant_id: grant.id, description }));
    }
    found.sort_by_key(|(distance, miss)| (*distance, miss.grant_id));
    found.into_iter().take(NEAR_MISSES_MAX).map(|(_, miss)| miss).collect()
}

fn describe(grant: &Grant) -> String {
    let grantee = grant.team.as_ref().map_or_else(|| "the user".to_owned(), |team| format!("team {team}"));
    let rights = Vec::from_iter(grant.rights.iter().map(|right| right.as_str())).join(", ");
    format!("grant to {grantee} ({rights}) on {}", grant.selector)
}
