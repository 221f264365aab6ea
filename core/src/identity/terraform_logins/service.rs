//! Use cases of `terraform login`.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::json;

use super::store::{self, Grant};
use super::{TerraformConsent, TerraformLogin, TerraformLoginError, TerraformRedirect, TokenRequest, rules};
use crate::Deps;
use crate::formats::digest::Sha256Digest;
use crate::formats::ids::ApiKeyId;
use crate::identity::api_keys;
use crate::identity::sessions::{Bearer, Origin, throttle};
use crate::platform::access::{AccessError, Actor, Credential, Ctx};
use crate::platform::audit::{self, Action, Entry};
use crate::platform::page::{Page, PageRequest};

/// Records the caller's consent to a key for the request's business unit, and issues the code.
#[plumbline_macros::boxed]
pub async fn consent(
    deps: &Deps,
    ctx: &Ctx,
    request: &TerraformConsent,
) -> Result<TerraformRedirect, TerraformLoginError> {
    let Credential::Session(session) = ctx.credential else { return Err(AccessError::KeysForbidden.into()) };
    let (unit, user) = (ctx.unit()?, ctx.person()?);
    if ctx.unit_archived {
        return Err(AccessError::UnitArchived.into());
    }
    let challenge = rules::check(request)?;
    let grant = Grant { user, unit, session, challenge, redirect_uri: request.redirect_uri.clone() };
    let code = URL_SAFE_NO_PAD.encode(rand::random::<[u8; 32]>());
    deps.db
        .transaction(async |tx| {
            if store::count(tx, user, unit).await? >= rules::KEYS_MAX {
                return Err(TerraformLoginError::TooMany);
            }
            store::put_code(tx, Sha256Digest::of(code.as_bytes()), &grant).await?;
            let details = json!({ "session_id": session });
            let entry = Entry::new(
                Some(unit),
                ctx.actor.clone(),
                Action::TerraformLoginConsent,
                "user",
                user,
                details,
            );
            audit::service::record(tx, &entry).await?;
            Ok(TerraformRedirect { redirect_url: rules::redirect_url(request, &code) })
        })
        .await
}

/// Exchanges a code for the token of a new API key.
#[plumbline_macros::boxed]
pub async fn exchange(
    deps: &Deps,
    request: &TokenRequest<'_>,
    origin: &Origin,
) -> Result<String, TerraformLoginError> {
    let attempt = throttle::admit_code(deps, origin).await?;
    // Outside the transaction, so that a failed attempt uses the code up too.
    let taken = store::take_code(&deps.db.conn().await?, Sha256Digest::of(request.code.as_bytes())).await?;
    let grant = taken
        .filter(|grant| rules::is_proven(request, grant.challenge, &grant.redirect_uri))
        .ok_or(TerraformLoginError::InvalidGrant)?;
    attempt.forgive(&deps.db.conn().await?).await?;
    deps.db
        .transaction(async |tx| {
            let Some(email) = store::lock_member(tx, &grant).await? else {
                return Err(TerraformLoginError::InvalidGrant);
            };
            Ok(api_keys::service::create_for_login(tx, deps, grant.unit, grant.user, email).await?)
        })
        .await
}

/// The caller's active login keys in all business units, newest first.
pub async fn list(
    deps: &Deps,
    bearer: &Bearer,
    page: PageRequest,
) -> Result<Page<TerraformLogin>, TerraformLoginError> {
    bearer.require_settled()?;
    let rows = store::list(&deps.db.conn().await?, bearer.id, page).await?;
    Ok(Page::from_rows(rows, page.limit, |login| login.id.into()))
}

/// Revokes one of the caller's active login keys.
#[plumbline_macros::boxed]
pub async fn revoke(deps: &Deps, bearer: &Bearer, id: ApiKeyId) -> Result<(), TerraformLoginError> {
    bearer.require_settled()?;
    let actor = Actor::User { id: bearer.id, email: bearer.email.clone() };
    deps.db
        .transaction(async |tx| {
            let Some(unit) = store::find_unit(tx, bearer.id, id).await? else {
                return Err(TerraformLoginError::NotFound);
            };
            Ok(api_keys::service::revoke_for_owner(tx, actor, unit, id).await?)
        })
        .await
}
