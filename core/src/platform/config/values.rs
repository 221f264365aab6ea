//! Values as the rest of the program uses them.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::Value as Json;

use super::model::{Fallback, Kind, Setting, Value};
use super::rules;
use super::store::{Owner, Rows};
use crate::platform::limits::Limits;
use crate::platform::secrets::{Domain, Keyring, Place, SealError, SecretText};

/// Some values of one owner: of the platform, or of one unit. What nobody has set is what the registry says, and never
/// somebody else's.
#[derive(Clone, Debug)]
pub struct Values {
    owner: Owner,
    rows: Rows,
    /// A setting whose default in this installation replaces that of the registry.
    own_defaults: BTreeMap<&'static str, Value>,
}

impl Values {
    pub(super) fn new(owner: Owner, rows: Rows) -> Self {
        Self { owner, rows, own_defaults: BTreeMap::new() }
    }

    pub(super) fn with_default(mut self, setting: &Setting, value: Value) -> Self {
        self.own_defaults.insert(setting.name, value);
        self
    }

    pub(super) fn default_of(&self, setting: &Setting, limits: &Limits) -> Option<Value> {
        self.own_defaults.get(setting.name).cloned().or_else(|| setting.default_value(limits))
    }

    pub(super) fn rows(&self) -> &Rows {
        &self.rows
    }

    /// What holds for a setting that is no secret; `None` if nothing does.
    pub fn get(&self, setting: &Setting, limits: &Limits) -> Option<Value> {
        let set = self.rows.get(setting.name).and_then(|row| row.value.as_ref());
        let Some(set) = set else { return self.default_of(setting, limits) };
        let value = rules::stored(setting, set);
        if value.is_none() {
            // An older version of the program allowed it.
            tracing::warn!(
                config.key = setting.name,
                "a stored setting is no longer valid; using its default"
            );
        }
        value.or_else(|| self.default_of(setting, limits))
    }

    /// Whether a value is stored for a setting that is not a secret.
    pub(crate) fn is_set(&self, setting: &Setting) -> bool {
        self.rows.get(setting.name).is_some_and(|row| row.value.is_some())
    }

    /// What holds for a setting with numbers, which always has a default.
    pub fn integer(&self, setting: &Setting, limits: &Limits) -> i64 {
        match self.get(setting, limits) {
            Some(Value::Integer(number)) => number,
            _ => 0,
        }
    }

    /// What holds for a time.
    pub fn duration(&self, setting: &Setting, limits: &Limits) -> Duration {
        let seconds = match setting.kind {
            Kind::Duration { unit, .. } => unit.seconds(),
            _ => 1,
        };
        let count = u64::try_from(self.integer(setting, limits)).unwrap_or(0);
        Duration::from_secs(count.saturating_mul(seconds))
    }

    /// What holds for a word, text or address.
    pub fn text(&self, setting: &Setting, limits: &Limits) -> Option<String> {
        match self.get(setting, limits) {
            Some(Value::Text(text)) => Some(text),
            _ => None,
        }
    }

    /// The secret that somebody has set.
    pub fn secret(&self, setting: &Setting, keys: &Keyring) -> Result<Option<SecretText>, SealError> {
        let Some(row) = self.rows.get(setting.name) else { return Ok(None) };
        let Some(sealed) = &row.sealed else { return Ok(None) };
        let place = Place { table: self.owner.table(), column: "sealed", row: row.id };
        Ok(Some(keys.open(Domain::Config, place, sealed)?))
    }
}

/// What can be known of a unit's settings without opening a secret.
#[derive(Clone, Debug)]
pub(crate) struct ShownValues(BTreeMap<String, Option<Json>>);

impl ShownValues {
    pub(super) fn new(set: BTreeMap<String, Option<Json>>) -> Self {
        Self(set)
    }

    /// Whether somebody has set it, secret or not.
    pub(crate) fn has(&self, setting: &Setting) -> bool {
        self.0.contains_key(setting.name)
    }

    /// The value of an integer setting that has a constant default.
    pub(crate) fn integer(&self, setting: &Setting) -> i64 {
        let set = self.0.get(setting.name).and_then(Option::as_ref);
        match (set.and_then(|value| rules::stored(setting, value)), setting.default) {
            (Some(Value::Integer(number)), _) | (_, Fallback::Integer(number)) => number,
            _ => 0,
        }
    }

    /// [`Self::text`], also for a setting whose default comes from the limits.
    pub(crate) fn text_or_default(&self, setting: &Setting, limits: &Limits) -> Option<String> {
        self.text(setting).or_else(|| match setting.default_value(limits) {
            Some(Value::Text(text)) => Some(text),
            _ => None,
        })
    }

    /// What holds for a word, text or address that is no secret.
    pub(crate) fn text(&self, setting: &Setting) -> Option<String> {
        let set = self.0.get(setting.name).and_then(Option::as_ref);
        match (set.and_then(|value| rules::stored(setting, value)), setting.default) {
            (Some(Value::Text(text)), _) => Some(text),
            (None, Fallback::Text(text)) => Some(text.to_owned()),
            _ => None,
        }
    }
}
