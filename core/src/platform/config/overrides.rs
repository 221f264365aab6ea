//! Values that the environment gives: they hold before what superadmins have set.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::json;

use super::model::{Given, Nearby, Setting, Value};
use super::{registry, rules};
use crate::platform::profiles::Profiles;
use crate::platform::secrets::SecretText;

/// Why a variable of the environment has no value that can be used. Never holds the value.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OverrideError {
    /// No setting that may come from there has this name.
    #[error("unknown setting")]
    Unknown,
    /// What it must be.
    #[error("{0}")]
    Invalid(String),
}

/// Values by key. The names of the variables are those of the keys in capitals: `AUTH_PROVIDER`, `AUTH_OIDC_ISSUER`.
#[derive(Clone, Debug, Default)]
pub struct Overrides {
    values: BTreeMap<&'static str, Given>,
    /// The deployment's executor profiles.
    pub profiles: Profiles,
    /// How many executors are launched ahead of their task.
    pub warm_executors: u8,
    /// The installation's own IAM roles.
    pub aws_principals: AwsPrincipals,
    /// Where AWS's prices are downloaded from, unless the deployment has turned that off.
    pub aws_prices_url: Option<String>,
}

/// The ARNs of the IAM roles that assume the roles of AWS accounts without access keys. Only trust policies show them.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct AwsPrincipals {
    /// The executors' task role, which assumes both roles.
    pub executor: Option<String>,
    /// The role of `outbound`, which assumes only plan roles.
    pub outbound: Option<String>,
    /// The roles of the functions that assume an apply role to reach its account's state bucket.
    pub state_buckets: Vec<String>,
}

impl AwsPrincipals {
    /// Reads a JSON object with these fields. The parser's error could quote a value, so it is not returned.
    pub fn parse(text: &str) -> Option<Self> {
        serde_json::from_str(text).ok()
    }
}

/// The keys that may come from the environment: how people sign in must be right before anybody can sign in to set it.
fn may_come_from_there(setting: &Setting) -> bool {
    setting.name == registry::AUTH_PROVIDER.name || setting.name.starts_with("auth.oidc.")
}

impl Overrides {
    /// Takes one variable.
    pub fn take(&mut self, variable: &str, text: &str) -> Result<(), OverrideError> {
        let named = |setting: &&&'static Setting| {
            may_come_from_there(setting) && setting.name.to_uppercase().replace('.', "_") == variable
        };
        let setting = registry::SETTINGS.iter().find(named).ok_or(OverrideError::Unknown)?;
        let given = rules::read(setting, &json!(text), Nearby::REFUSED).map_err(OverrideError::Invalid)?;
        self.values.insert(setting.name, given);
        Ok(())
    }

    /// Whether the environment says anything about the setting.
    pub fn has(&self, setting: &Setting) -> bool {
        self.values.contains_key(setting.name)
    }

    /// A value that is no secret.
    pub fn text(&self, setting: &Setting) -> Option<String> {
        match self.values.get(setting.name) {
            Some(Given::Plain(Value::Text(text))) => Some(text.clone()),
            _ => None,
        }
    }

    /// A secret.
    pub fn secret(&self, setting: &Setting) -> Option<&SecretText> {
        match self.values.get(setting.name) {
            Some(Given::Secret(secret)) => Some(secret),
            _ => None,
        }
    }
}
