//! A user's own AWS login as the credentials of an account.
//!
//! Invariants: every login expires. A login replaces only another login, never an account's access keys or roles. Setting
//! either of those ends it.

use std::collections::BTreeMap;

use chrono::{DateTime, TimeDelta, Utc};
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::NewAwsAccount;
use super::rules::{LOGIN_MINUTES_TO_APPROVE, check_account_id};
use super::service::{Aws, seal};
use crate::Deps;
use crate::formats::notices::{Notice, SHORT_LOGIN};
use crate::formats::protocol::AwsKeys;
use crate::platform::access::{Ctx, Permission};
use crate::platform::audit::{self, Action};
use crate::platform::business_units::service::require_in_use;
use crate::platform::db::DbError;
use crate::platform::secrets::SecretText;
use crate::targets::cloud_accounts::rules::{check_secret_word, refuse};
use crate::targets::cloud_accounts::{CloudAccountError, service, store};
use crate::targets::workspaces::InvalidField;

/// The prefix of the environment variables that redirect AWS clients.
pub(in crate::targets::cloud_accounts) const ENDPOINT_PREFIX: &str = "AWS_ENDPOINT_URL";
/// The longest role session of AWS.
const LIFETIME_MAX: TimeDelta = TimeDelta::hours(12);
const ENDPOINTS_BYTES_MAX: usize = 8192;

/// Request to use a login for an AWS account.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewAwsLogin {
    /// The 12-digit AWS account ID.
    account_id: String,
    /// The default region, if this registers the account.
    region: String,
    #[schema(value_type = String, format = Password)]
    access_key_id: SecretText,
    #[schema(value_type = String, format = Password)]
    secret_access_key: SecretText,
    #[schema(value_type = Option<String>, format = Password)]
    session_token: Option<SecretText>,
    /// Default and maximum: in 12 hours.
    expires_at: Option<DateTime<Utc>>,
    /// Values of `AWS_ENDPOINT_URL` and `AWS_ENDPOINT_URL_<SERVICE>` for the runs that use the login.
    #[serde(default)]
    endpoints: BTreeMap<String, String>,
}

/// An AWS account whose credentials are a user's login.
#[derive(Debug, Serialize, ToSchema)]
pub struct AwsLogin {
    /// The 12-digit AWS account ID.
    account_id: String,
    /// When runs stop receiving the login.
    expires_at: DateTime<Utc>,
    /// Whether that time has passed.
    is_expired: bool,
    /// When a login is saved, a warning if it leaves little or no time for applies.
    #[serde(skip_serializing_if = "Option::is_none")]
    warning: Option<String>,
}

/// The column `aws_accounts.login`.
#[derive(Serialize, Deserialize)]
pub(in crate::targets::cloud_accounts) struct Terms {
    pub expires_at: DateTime<Utc>,
    pub endpoints: BTreeMap<String, String>,
}

/// The logins of the caller's business unit, by account ID.
pub async fn list(deps: &Deps, ctx: &Ctx) -> Result<Vec<AwsLogin>, CloudAccountError> {
    ctx.require(Permission::Read)?;
    let all = store::aws_logins(&deps.db.conn().await?, ctx.scope).await?.into_iter();
    Ok(all
        .map(|(account_id, expires_at, is_expired)| AwsLogin {
            account_id,
            expires_at,
            is_expired,
            warning: None,
        })
        .collect())
}

/// Registers the account with the login, or renews its login.
#[plumbline_macros::boxed]
pub async fn save(
    deps: &Deps,
    ctx: &Ctx,
    new: NewAwsLogin,
) -> Result<(AwsLogin, Option<Notice>), CloudAccountError> {
    ctx.require(Permission::AdministerCloudAccounts)?;
    let unit = ctx.unit()?;
    let mut conn = deps.db.conn().await?;
    let tx = conn.begin().await?;
    require_in_use::<CloudAccountError>(&tx, ctx, unit).await?;
    let now = store::now(&tx).await?;
    let (keys, terms) = new.validate(now)?;
    let expires_at = terms.expires_at;
    let mut replaced = None;
    let (account, action) = if let Some(found) = store::find_by_key::<Aws>(&tx, unit, &new.account_id).await?
    {
        let account = store::lock::<Aws>(&tx, ctx.scope, found.id).await?;
        let account = account.filter(|account| account.access.login.is_some());
        let mut account = account.ok_or(CloudAccountError::Duplicate { field: "account_id" })?;
        account.access.keys_sealed = seal(deps, account.id, Some(keys))?;
        replaced = account.access.login.replace(terms).map(|earlier| earlier.expires_at);
        (store::update(&tx, account).await?, Action::AwsAccountUpdate)
    } else {
        let request =
            json!({ "account_id": new.account_id, "name": new.account_id, "default_region": new.region });
        let (account_id, fields, _) =
            NewAwsAccount::deserialize(request).expect("the other fields have defaults").split();
        let id = deps.ids.mint();
        let access = Aws::new(account_id, seal(deps, id, Some(keys))?, Some(terms));
        let row = (access.validate(deps, fields)?, access);
        (store::insert(&tx, id, unit, ctx.actor.user_id(), row).await?, Action::AwsAccountCreate)
    };
    audit::service::record(&tx, &service::entry(ctx, &account, action, "login", json!(account.access.login)))
        .await?;
    tx.commit().await?;
    let minutes = (expires_at - now).num_minutes();
    let shortened = replaced.filter(|at| *at > expires_at).map(|at| {
        format!(
            "This login replaces a longer one, which was stored until {}.",
            at.format("%Y-%m-%d %H:%M UTC")
        )
    });
    let short = (minutes < 2 * LOGIN_MINUTES_TO_APPROVE).then(|| {
        format!(
            "The login has {minutes} minutes left, and approving an apply needs {LOGIN_MINUTES_TO_APPROVE}. For lasting access, \
             give the account roles: `plumb account aws trust {}` prints their trust policies.",
            account.key
        )
    });
    let warning = shortened.into_iter().chain(short).reduce(|first, second| format!("{first} {second}"));
    let notice = warning.as_ref().map(|text| Notice::warning(SHORT_LOGIN, text));
    Ok((AwsLogin { account_id: account.key, expires_at, is_expired: false, warning }, notice))
}

/// A login can consist of long-term access keys, which stay valid at AWS.
pub(crate) async fn delete_expired_keys(deps: &Deps) -> Result<u64, DbError> {
    store::delete_expired_keys(&deps.db.conn().await?).await
}

impl NewAwsLogin {
    fn validate(&self, now: DateTime<Utc>) -> Result<(AwsKeys, Terms), InvalidField> {
        check_account_id(&self.account_id)?;
        let word = |field, secret: &SecretText| {
            check_secret_word(field, secret.expose(), 1..=8192).map(|()| secret.expose().to_owned())
        };
        let keys = AwsKeys {
            access_key_id: word("access_key_id", &self.access_key_id)?,
            secret_access_key: word("secret_access_key", &self.secret_access_key)?,
            session_token: self
                .session_token
                .as_ref()
                .map(|token| word("session_token", token))
                .transpose()?,
        };
        let latest = now + LIFETIME_MAX;
        let expires_at = self.expires_at.map_or(latest, |at| at.min(latest));
        if expires_at <= now {
            return refuse("expires_at", "has passed; sign in to AWS again");
        }
        if !self.endpoints.iter().all(is_endpoint)
            || json!(self.endpoints).to_string().len() > ENDPOINTS_BYTES_MAX
        {
            return refuse(
                "endpoints",
                "must map AWS_ENDPOINT_URL variables to HTTP URLs without credentials, in at most 8 KiB",
            );
        }
        Ok((keys, Terms { expires_at, endpoints: self.endpoints.clone() }))
    }
}

fn is_endpoint((name, url): (&String, &String)) -> bool {
    name.starts_with(ENDPOINT_PREFIX)
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
        && (url.starts_with("https://") || url.starts_with("http://"))
        && url.bytes().all(|byte| byte.is_ascii_graphic() && !b"@?".contains(&byte))
}
