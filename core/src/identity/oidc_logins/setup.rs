//! What a superadmin needs to connect an identity provider, besides the settings themselves.
//!
//! `api` cannot contact a provider and `signin` cannot verify a session. So `api` issues a short-lived ticket under the
//! key that both have, and `signin` checks a provider only for a caller who presents one.

use std::collections::BTreeMap;
use std::time::Duration;

use chrono::{DateTime, Utc};
use serde::Serialize;
use uuid::Uuid;

use super::settings::CALLBACK;
use super::{is_over, store};
use crate::Deps;
use crate::platform::access::{Ctx, Permission};
use crate::platform::config::{ConfigError, registry};
use crate::platform::db::DbError;
use crate::platform::secrets::{Domain, Place, SecretText, exposed};

const TICKET_AGE: Duration = Duration::from_secs(60);
/// No stored value has this place, so a ticket and a stored secret cannot be exchanged.
const TICKET_PLACE: Place = Place { table: "provider_checks", column: "ticket", row: Uuid::nil() };

/// The parts of the single sign-on setup that are not runtime settings.
#[derive(Debug, Serialize, utoipa::ToSchema)]
pub struct SingleSignOnSetup {
    /// The redirect URI that applies unless `auth.oidc.redirect_uri` is set.
    default_redirect_uri: String,
    /// Values of the settings that environment variables override, by key. The client secret's value is `null`.
    overrides: BTreeMap<String, Option<String>>,
    /// Authorizes `POST /api/v1/auth/oidc/check` for one minute.
    #[serde(serialize_with = "exposed")]
    #[schema(value_type = String)]
    check_ticket: SecretText,
}

/// The setup, with a new ticket.
pub async fn get(deps: &Deps, ctx: &Ctx) -> Result<SingleSignOnSetup, ConfigError> {
    ctx.require(Permission::AdministerPlatform)?;
    let issued_at = store::now(&deps.db.conn().await?).await?.to_rfc3339();
    let overridden = registry::SETTINGS.iter().filter(|setting| deps.overrides.has(setting));
    Ok(SingleSignOnSetup {
        default_redirect_uri: [&*deps.public_url, CALLBACK].concat(),
        overrides: overridden
            .map(|setting| (setting.name.to_owned(), deps.overrides.text(setting)))
            .collect(),
        check_ticket: SecretText::new(deps.keys.seal(Domain::Config, TICKET_PLACE, &issued_at)?),
    })
}

/// Whether [`get`] issued the ticket within the last minute.
pub async fn is_valid_ticket(deps: &Deps, ticket: &SecretText) -> Result<bool, DbError> {
    let opened = deps.keys.open(Domain::Config, TICKET_PLACE, ticket.expose()).ok();
    let Some(issued_at) = opened.and_then(|text| text.expose().parse::<DateTime<Utc>>().ok()) else {
        return Ok(false);
    };
    Ok(!is_over(issued_at, store::now(&deps.db.conn().await?).await?, TICKET_AGE))
}
