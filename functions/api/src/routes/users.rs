//! People, for those who administer them.

use axum::Json;
use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::formats::ids::{BusinessUnitId, UserId};
use plumbline_core::identity::users::names::{self, UserName};
use plumbline_core::identity::users::sign_ons::{self, ListedUser, SignOn};
use plumbline_core::identity::users::{self, Invite, NewUser, Password, UserChange, UserFilter};
use plumbline_core::platform::page::{Page, PageRequest};
use serde::Deserialize;
use uuid::Uuid;

use crate::body::{Body, PageQuery, Path, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Created, Once};
use crate::problem::Problem;

pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![
        list_users,
        create_user,
        list_user_names,
        get_user,
        update_user,
        delete_user,
        disable_user,
        enable_user,
        set_user_password,
        invite_user,
        revoke_invite,
        revoke_user_sessions,
        get_user_sign_on,
        unlink_user
    ]
}

#[derive(Deserialize, utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct ListQuery {
    /// Filter by a substring of the name or email address (case-insensitive).
    q: Option<String>,
    /// Filter by email address.
    email: Option<String>,
    /// Filter by business unit membership.
    #[param(value_type = Option<Uuid>)]
    business_unit_id: Option<BusinessUnitId>,
    /// Maximum number of items per page.
    limit: Option<i64>,
    /// The `next_cursor` value from the previous page.
    cursor: Option<Uuid>,
}

/// A temporary password that the user must change at the next sign-in.
#[derive(Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
struct OneTimePassword {
    /// At least 12 characters.
    #[schema(format = Password)]
    password: Password,
}

/// List users, newest first. Superadmins see all users; admins see the members of the business units they manage.
#[utoipa::path(get, path = "/users", tag = "users", params(ListQuery),
    responses((status = 200, body = Page<ListedUser>)))]
async fn list_users(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<ListQuery>,
) -> Result<Json<Page<ListedUser>>, Problem> {
    let filter = UserFilter { email: query.email, business_unit_id: query.business_unit_id };
    let page = PageRequest::new(query.limit, query.cursor, &deps.limits);
    let Page { items, next_cursor } =
        users::service::list(&deps, &ctx, &filter, query.q.as_deref(), page).await?;
    Ok(Json(Page { items: sign_ons::with_suspensions(&deps, items).await?, next_cursor }))
}

/// Create a user. Set a temporary password, or omit it and invite the user afterwards. A business unit admin must add
/// the user to at least one business unit that they manage.
#[utoipa::path(post, path = "/users", tag = "users", request_body = NewUser,
    params(("Idempotency-Key" = Option<String>, Header)),
    responses(
        (status = 201, body = ListedUser),
        (status = 409, description = "The email address is in use, a business unit is archived, or a request with the same key is in progress."),
    ))]
async fn create_user(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    once: Once<NewUser>,
) -> Result<Response, Problem> {
    let checked = users::changes::check_new(&deps, &ctx, once.body().clone()).await?;
    once.answer(&deps, &ctx, async |tx, _| {
        let made = users::changes::create(tx, &deps, &ctx, checked).await?;
        Ok(Created::at(format!("/api/v1/users/{}", made.id), ListedUser::unsuspended(made)))
    })
    .await
}

/// Get a user.
#[utoipa::path(get, path = "/users/{id}", tag = "users", params(("id" = Uuid, Path)),
    responses((status = 200, body = ListedUser)))]
async fn get_user(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<UserId>,
) -> Result<Json<ListedUser>, Problem> {
    let user = users::service::get(&deps, &ctx, id).await?;
    Ok(Json(sign_ons::with_suspensions(&deps, vec![user]).await?.remove(0)))
}

/// Update a user's name, superadmin status and memberships atomically.
#[utoipa::path(patch, path = "/users/{id}", tag = "users", params(("id" = Uuid, Path)), request_body = UserChange,
    responses(
        (status = 200, body = ListedUser),
        (status = 409, description = "No superadmin would remain, or a business unit is archived."),
    ))]
async fn update_user(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<UserId>,
    Body(change): Body<UserChange>,
) -> Result<Json<ListedUser>, Problem> {
    let user = users::changes::update(&deps, &ctx, id, change).await?;
    Ok(Json(sign_ons::with_suspensions(&deps, vec![user]).await?.remove(0)))
}

/// Delete a user. Their sessions end immediately; records of their actions keep the user ID.
#[utoipa::path(delete, path = "/users/{id}", tag = "users", params(("id" = Uuid, Path)), responses(
    (status = 204),
    (status = 409, description = "No superadmin would remain."),
))]
async fn delete_user(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<UserId>,
) -> Result<StatusCode, Problem> {
    users::changes::delete(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Disable a user. Their sessions and tokens are revoked immediately.
#[utoipa::path(post, path = "/users/{id}/disable", tag = "users", params(("id" = Uuid, Path)), responses(
    (status = 200, body = ListedUser),
    (status = 409, description = "No superadmin would remain."),
))]
async fn disable_user(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<UserId>,
) -> Result<Json<ListedUser>, Problem> {
    Ok(Json(ListedUser::unsuspended(users::changes::disable(&deps, &ctx, id).await?)))
}

/// Enable a disabled user.
#[utoipa::path(post, path = "/users/{id}/enable", tag = "users", params(("id" = Uuid, Path)),
    responses((status = 200, body = ListedUser)))]
async fn enable_user(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<UserId>,
) -> Result<Json<ListedUser>, Problem> {
    Ok(Json(ListedUser::unsuspended(users::changes::enable(&deps, &ctx, id).await?)))
}

/// Set a temporary password for a user. Ends their sessions; they must change it at the next sign-in.
#[utoipa::path(put, path = "/users/{id}/password", tag = "users", params(("id" = Uuid, Path)),
    request_body = OneTimePassword, responses((status = 204)))]
async fn set_user_password(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<UserId>,
    Body(given): Body<OneTimePassword>,
) -> Result<StatusCode, Problem> {
    users::credentials::set_password(&deps, &ctx, id, &given.password).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Create a one-time invitation token for a user to set a password. Replaces any earlier invitation. The token is
/// returned only once.
#[utoipa::path(post, path = "/users/{id}/invite", tag = "users", params(("id" = Uuid, Path)), responses(
    (status = 200, body = Invite),
    (status = 409, description = "The account is disabled."),
))]
async fn invite_user(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<UserId>,
) -> Result<Json<Invite>, Problem> {
    Ok(Json(users::credentials::invite(&deps, &ctx, id).await?))
}

/// Revoke a user's invitation. Succeeds even if there is none.
#[utoipa::path(delete, path = "/users/{id}/invite", tag = "users", params(("id" = Uuid, Path)),
    responses((status = 204)))]
async fn revoke_invite(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<UserId>,
) -> Result<StatusCode, Problem> {
    users::credentials::revoke_invite(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Revoke all of a user's sessions.
#[utoipa::path(delete, path = "/users/{id}/sessions", tag = "users", params(("id" = Uuid, Path)),
    responses((status = 204)))]
async fn revoke_user_sessions(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<UserId>,
) -> Result<StatusCode, Problem> {
    users::changes::end_sessions(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Get a user's link to the identity provider, and the groups that it last sent. Superadmins only.
#[utoipa::path(get, path = "/users/{id}/sign-on", tag = "users", params(("id" = Uuid, Path)),
    responses((status = 200, body = SignOn)))]
async fn get_user_sign_on(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<UserId>,
) -> Result<Json<SignOn>, Problem> {
    Ok(Json(sign_ons::get(&deps, &ctx, id).await?))
}

/// Unlink a user from their identity at the provider, and end their sessions. Superadmins only.
///
/// The next single sign-on with the user's email address gets the account. Succeeds even if the user is not linked.
#[utoipa::path(delete, path = "/users/{id}/sign-on", tag = "users", params(("id" = Uuid, Path)),
    responses((status = 204)))]
async fn unlink_user(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Path(id): Path<UserId>,
) -> Result<StatusCode, Problem> {
    sign_ons::unlink(&deps, &ctx, id).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// List the names of the business unit's members and of the superadmins.
///
/// Use it to resolve the user IDs in other responses. Every member can call it.
#[utoipa::path(get, path = "/user-names", tag = "users", params(PageQuery),
    responses((status = 200, body = Page<UserName>)))]
async fn list_user_names(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Query(query): Query<PageQuery>,
) -> Result<Json<Page<UserName>>, Problem> {
    Ok(Json(names::list(&deps, &ctx, query.page(&deps)).await?))
}
