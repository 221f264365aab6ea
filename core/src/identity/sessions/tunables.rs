//! What superadmins have set about sign-in. Read at each sign-in and refresh, beside what is read there anyway.

use std::time::Duration;

use crate::Deps;
use crate::identity::oidc_logins::settings::Mode;
use crate::platform::config::{registry, service as config};
use crate::platform::db::{DbError, Query};

/// The tunables of sessions, as they are now.
#[derive(Clone, Copy, Debug)]
pub(super) struct Tunables {
    /// Life of an access token.
    pub access_token_age: Duration,
    /// Life of a refresh token.
    pub refresh_token_age: Duration,
    /// Longest life of a session from a single sign-on.
    pub sign_on_age: Option<Duration>,
    /// Cost of bcrypt.
    pub bcrypt_cost: u32,
    /// How people sign in.
    pub mode: Mode,
}

impl Tunables {
    /// One round trip.
    pub(super) async fn find(query: &impl Query, deps: &Deps) -> Result<Self, DbError> {
        let (access, refresh, sign_on, cost) = (
            &registry::ACCESS_TOKEN_EXPIRE_MINUTES,
            &registry::REFRESH_TOKEN_EXPIRE_HOURS,
            &registry::SIGN_ON_MAX_HOURS,
            &registry::BCRYPT_COST,
        );
        let values =
            config::platform(query, &[access, refresh, sign_on, cost, &registry::AUTH_PROVIDER]).await?;
        Ok(Self {
            access_token_age: values.duration(access, &deps.limits),
            refresh_token_age: values.duration(refresh, &deps.limits),
            sign_on_age: Some(values.duration(sign_on, &deps.limits)).filter(|age| !age.is_zero()),
            bcrypt_cost: u32::try_from(values.integer(cost, &deps.limits)).unwrap_or(deps.limits.bcrypt_cost),
            mode: Mode::of(&values, deps),
        })
    }

    /// The life of a session's next refresh token. `since_sign_on` is `None` for a session from a password.
    pub(super) fn session_age(&self, since_sign_on: Option<Duration>) -> Duration {
        let left = self.sign_on_age.zip(since_sign_on).map(|(limit, age)| limit.saturating_sub(age));
        self.refresh_token_age.min(left.unwrap_or(Duration::MAX))
    }
}
