//! Users' own AWS logins as the credentials of accounts.

use axum::Json;
use axum::extract::State;
use plumbline_core::Deps;
use plumbline_core::targets::cloud_accounts::aws::logins::{self, AwsLogin, NewAwsLogin};

use super::runs::Items;
use crate::body::Body;
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::notices::{Warned, warned};
use crate::problem::Problem;

/// This feature's routes.
pub(super) fn routes() -> Vec<Endpoint> {
    endpoints![list_aws_logins, save_aws_login]
}

/// List the AWS accounts whose credentials are a login that expires.
#[utoipa::path(get, path = "/aws-logins", tag = "aws-accounts", responses((status = 200, body = Items<AwsLogin>)))]
async fn list_aws_logins(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
) -> Result<Json<Items<AwsLogin>>, Problem> {
    Ok(Json(Items { items: logins::list(&deps, &ctx).await? }))
}

/// Register an AWS account with a login that expires, or renew its login.
#[utoipa::path(put, path = "/aws-logins", tag = "aws-accounts", request_body = NewAwsLogin,
    responses(
        (status = 200, body = AwsLogin),
        (status = 409, description = "The account is registered with access keys or roles."),
    ))]
async fn save_aws_login(
    State(deps): State<Deps>,
    Caller(ctx): Caller,
    Body(new): Body<NewAwsLogin>,
) -> Result<Json<Warned<AwsLogin>>, Problem> {
    let (login, notice) = logins::save(&deps, &ctx, new).await?;
    Ok(Json(warned(login, notice)))
}
