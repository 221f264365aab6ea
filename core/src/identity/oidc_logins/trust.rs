//! What a superadmin accepts from the provider beyond the defaults.

use super::Identity;
use super::settings::given;
use crate::Deps;
use crate::platform::config::{registry, service as config};
use crate::platform::db::{DbError, Query};

/// The trusted email domains and audiences.
#[derive(Clone, Debug)]
pub struct Trust {
    email_domains: Vec<String>,
    audiences: Vec<String>,
}

impl Trust {
    /// Reads the settings.
    pub async fn find(query: &impl Query, deps: &Deps) -> Result<Self, DbError> {
        let settings = [&registry::OIDC_TRUSTED_EMAIL_DOMAINS, &registry::OIDC_TRUSTED_AUDIENCES];
        let values = config::platform(query, &settings).await?;
        let [email_domains, audiences] = settings.map(|setting| {
            let text = given(&values, setting, deps).unwrap_or_default();
            text.split([',', ' ']).filter(|word| !word.is_empty()).map(str::to_owned).collect()
        });
        Ok(Self { email_domains, audiences })
    }

    /// Whether an ID token may have this audience besides the client ID.
    pub fn has_audience(&self, audience: &str) -> bool {
        self.audiences.iter().any(|trusted| trusted == audience)
    }

    /// Counts an address as verified if it is in a trusted domain. Subdomains are not.
    pub fn verify_email(&self, mut who: Identity) -> Identity {
        if let Some((_, domain)) = who.email.as_deref().and_then(|email| email.rsplit_once('@')) {
            who.email_verified |= self.email_domains.iter().any(|trusted| trusted.to_lowercase() == domain);
        }
        who
    }
}
