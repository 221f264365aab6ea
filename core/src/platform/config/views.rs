//! Settings as people see them.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::model::{Setting, Value};
use crate::formats::ids::UserId;
use crate::formats::text::words;

/// Masked view of a secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
pub struct SecretView {
    /// Whether the secret is set.
    pub configured: bool,
    /// `...` followed by the last 4 characters; absent if the secret is shorter than 12 characters.
    pub masked_tail: Option<String>,
}

/// Platform setting.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct SettingView {
    /// Effective value; `null` for secrets and for unset settings without a default.
    pub value: Option<Value>,
    /// Default value.
    pub default: Option<Value>,
    /// Value type: `bool`, `integer`, `duration`, `word` (one choice), `words` (several), `text`, `url` or `secret`.
    #[serde(rename = "type")]
    pub kind: &'static str,
    /// Minimum allowed value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub min: Option<i64>,
    /// Maximum allowed value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub max: Option<i64>,
    /// Allowed values of a `word` or `words` setting.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub words: Option<&'static [&'static str]>,
    /// Description of the setting.
    pub description: String,
    /// Whether a value is explicitly set.
    pub configured: bool,
    /// `...` followed by the last 4 characters of a secret; returned only to superadmins.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub masked_tail: Option<String>,
    /// Incremented on every change; 0 if never changed. The `ETag` for updates is `"v<version>"`.
    pub version: i32,
    /// User who last changed the setting.
    pub updated_by: Option<UserId>,
    /// Time of the last change.
    pub updated_at: Option<DateTime<Utc>>,
}

/// A field of an integration.
#[derive(Clone, Debug, Serialize)]
#[serde(untagged)]
pub enum FieldView {
    /// What holds; `null` if nothing does.
    Plain(Option<Value>),
    /// A secret.
    Secret(SecretView),
}

/// What a unit has set of an integration.
#[derive(Clone, Debug, Serialize)]
pub struct IntegrationView {
    /// Its fields, by their names on the wire.
    #[serde(flatten)]
    pub fields: BTreeMap<&'static str, FieldView>,
    /// User who last changed a setting of the integration.
    pub updated_by: Option<UserId>,
    /// Time of the last change.
    pub updated_at: Option<DateTime<Utc>>,
    /// Rises with every change; sent as `ETag`.
    #[serde(skip)]
    pub version: i32,
}

words! {
    /// Type of change to a setting.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, utoipa::ToSchema)]
    #[serde(rename_all = "snake_case")]
    pub enum Changed {
        /// A value was set where none existed.
        Set => "set",
        /// An existing value was replaced.
        Replaced => "replaced",
        /// The value was removed.
        Deleted => "deleted",
    } with parse
}

/// Entry in a setting's change history.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct HistoryEntry {
    /// History entry ID.
    pub id: Uuid,
    /// Setting key.
    pub key: String,
    /// Type of change.
    pub change: Changed,
    /// Previous value; absent for secrets.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Value>)]
    pub old_value: Option<serde_json::Value>,
    /// New value; absent for secrets.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Value>)]
    pub new_value: Option<serde_json::Value>,
    /// Version of the setting after the change.
    pub version: i32,
    /// User who made the change.
    pub changed_by: Option<UserId>,
    /// Time of the change.
    pub changed_at: DateTime<Utc>,
}

/// What the registry says of a setting, without a value.
pub(super) fn describe(setting: &Setting) -> SettingView {
    let bounds = setting.kind.bounds();
    SettingView {
        value: None,
        default: None,
        kind: setting.kind.as_str(),
        min: bounds.map(|(min, _)| min),
        max: bounds.map(|(_, max)| max),
        words: match setting.kind {
            super::Kind::Word(words) | super::Kind::Words(words) => Some(words),
            _ => None,
        },
        description: setting.doc.trim().to_owned(),
        configured: false,
        masked_tail: None,
        version: 0,
        updated_by: None,
        updated_at: None,
    }
}

/// Result of a Slack connection test task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct SlackTest {
    /// Whether the test succeeded.
    pub ok: bool,
    /// Reason for the failure, or that no test message was sent.
    pub detail: Option<String>,
    /// Name of the bot's Slack workspace.
    pub team_name: Option<String>,
    /// Name of the bot in Slack.
    pub bot_name: Option<String>,
}

/// Result of an Infracost connection test task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct InfracostTest {
    /// Whether the test succeeded.
    pub ok: bool,
    /// Reason for the failure.
    pub detail: Option<String>,
}

/// Result of a test notification task.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct ChannelTest {
    /// Whether the destination accepted the message.
    pub ok: bool,
    /// Reason for the failure.
    pub detail: Option<String>,
}
