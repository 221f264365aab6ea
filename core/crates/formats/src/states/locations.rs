//! The backend of a workspace that keeps its own: where its state is, without any credential.
//!
//! Backends gain settings, so only those that are known to hold no secret are kept.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::protocol::state_checks::{DEFAULT_WORKSPACE, Layout};
use crate::text::truncate;

/// Settings that select the state, in display order.
const IDENTIFYING: &[&str] = &[
    "storage_account_name",
    "container_name",
    "bucket",
    "prefix",
    "key",
    "workspace_key_prefix",
    "path",
    "namespace",
    "secret_suffix",
    "schema_name",
    "table_name",
    "address",
];
/// Settings that say how to reach it. Every boolean is one too.
const CONNECTING: &[&str] = &[
    "region",
    "endpoint",
    "endpoints",
    "storage_custom_endpoint",
    "dynamodb_table",
    "dynamodb_endpoint",
    "sts_endpoint",
    "iam_endpoint",
    "acl",
    "kms_key_id",
    "kms_encryption_key",
    "profile",
    "role_arn",
    "session_name",
    "assume_role",
    "resource_group_name",
    "subscription_id",
    "tenant_id",
    "client_id",
    "environment",
    "impersonate_service_account",
    "lock_address",
    "lock_method",
    "unlock_address",
    "unlock_method",
    "update_method",
    "username",
    "scheme",
    "datacenter",
    "config_context",
];
/// The members of `endpoints`.
const SERVICES: &[&str] = &["s3", "dynamodb", "sts", "iam", "sso"];
const VALUE_CHARS_MAX: usize = 1024;

/// A backend, with the settings that hold no secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackendLocation {
    /// `s3`, `gcs`, …
    pub kind: String,
    /// Strings, booleans, and objects of them.
    pub settings: BTreeMap<String, Value>,
    /// The Terraform workspace. `None` is `default`.
    pub workspace: Option<String>,
}

impl BackendLocation {
    /// Keeps what is safe to store of a backend's evaluated settings.
    pub fn new<'a>(
        kind: &str,
        settings: impl IntoIterator<Item = (&'a String, &'a Value)>,
        workspace: Option<&str>,
    ) -> Self {
        let kept = |(name, value): (&String, &Value)| Some((plain(name), without_secrets(name, value)?));
        Self {
            kind: plain(kind),
            settings: settings.into_iter().filter_map(kept).collect(),
            workspace: workspace.filter(|name| *name != "default").map(plain),
        }
    }

    /// Whether both select the same state, however they authenticate or lock.
    pub fn is_same(&self, other: &Self) -> bool {
        if let Some((one, other)) = self.object().zip(other.object()).filter(|_| self.kind == other.kind) {
            return one == other;
        }
        (&self.kind, &self.workspace) == (&other.kind, &other.workspace)
            && self.identifying().eq(other.identifying())
    }

    /// Whether its settings name the server or bucket. For `pg` and `kubernetes`, credentials do.
    pub fn is_absolute(&self) -> bool {
        ["bucket", "storage_account_name", "address"].iter().any(|name| self.settings.contains_key(*name))
    }

    /// The state's object, as a state check names it.
    pub fn url(&self) -> Option<String> {
        let (bucket, key) = self.object()?;
        let scheme = if self.kind == "gcs" { "gs" } else { &self.kind };
        Some(format!("{scheme}://{}/{key}", Vec::from_iter(bucket.into_iter().flatten()).join("/")))
    }

    /// The bucket and the object's key, to which different keys and Terraform workspaces can lead.
    fn object(&self) -> Option<([Option<&str>; 3], String)> {
        let get = |name: &str| self.settings.get(name)?.as_str();
        let layout = match self.kind.as_str() {
            "s3" => Layout::S3 { workspace_prefix: get("workspace_key_prefix").unwrap_or("env:").into() },
            "gcs" => Layout::Gcs,
            "azurerm" => Layout::Azure,
            _ => return None,
        };
        let key =
            layout.object(get(layout.key_setting())?, self.workspace.as_deref().unwrap_or(DEFAULT_WORKSPACE));
        Some((["bucket", "storage_account_name", "container_name"].map(get), key))
    }

    fn identifying(&self) -> impl Iterator<Item = (&'static str, &str)> {
        IDENTIFYING.iter().filter_map(|name| Some((*name, self.settings.get(*name)?.as_str()?)))
    }
}

impl std::fmt::Display for BackendLocation {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let settings = Vec::from_iter(self.identifying().map(|(name, value)| format!("{name}={value}")));
        f.write_str(&self.kind)?;
        if !settings.is_empty() {
            write!(f, " ({})", settings.join(", "))?;
        }
        self.workspace.iter().try_for_each(|name| write!(f, ", Terraform workspace {name}"))
    }
}

/// Whether a workspace can keep a backend of this kind. A `local` state would be deleted with the checkout, and HCP Terraform
/// runs plans itself.
pub fn can_keep(kind: &str) -> bool {
    !["local", "cloud", "remote"].contains(&kind)
}

/// Whether `-backend-config=NAME=VALUE` is known to hold no secret.
pub fn is_public_setting(name: &str, value: &str) -> bool {
    let has_login = value.contains("://") && value.contains(['@', '?']);
    matches!(value, "true" | "false") || is_public(name) && !has_login
}

fn is_public(name: &str) -> bool {
    IDENTIFYING.contains(&name) || CONNECTING.contains(&name)
}

fn without_secrets(name: &str, value: &Value) -> Option<Value> {
    match value {
        Value::Bool(_) => Some(value.clone()),
        Value::String(text) if is_public(name) && !text.is_empty() => Some(without_login(text)?.into()),
        Value::Object(members) if is_public(name) => {
            let member = |(name, value): (&String, &Value)| {
                let text = value.as_str().filter(|_| is_public(name) || SERVICES.contains(&name.as_str()))?;
                Some((name.clone(), Value::from(without_login(text)?)))
            };
            Some(Value::Object(members.iter().filter_map(member).collect()))
        }
        _ => None,
    }
}

/// A URL can have credentials before its host, and in its query.
fn without_login(text: &str) -> Option<String> {
    if !(text.contains("://") && text.contains(['@', '?'])) {
        return Some(plain(text));
    }
    let url = url::Url::parse(text).ok()?;
    Some(plain(&format!("{}{}", url.origin().ascii_serialization(), url.path())))
}

fn plain(text: &str) -> String {
    truncate(&text.replace(char::is_control, ""), VALUE_CHARS_MAX)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn location(kind: &str, settings: &Value, workspace: &str) -> BackendLocation {
        BackendLocation::new(kind, settings.as_object().unwrap(), Some(workspace))
    }

    #[test]
    fn no_credential_is_kept() {
        let settings = json!({
            "bucket": "b", "secret_key": "hunter2", "added_later": "hunter2", "use_lockfile": true, "acl": null,
            "endpoints": { "s3": "https://me:hunter2@s3.example.com/x?sig=hunter2", "iam": null },
            "assume_role": { "role_arn": "arn", "external_id": "hunter2" },
        });
        let expected = json!({
            "bucket": "b", "use_lockfile": true, "endpoints": { "s3": "https://s3.example.com/x" },
            "assume_role": { "role_arn": "arn" },
        });
        assert_eq!(json!(location("s3", &settings, "default").settings), expected);
        assert!(is_public_setting("key", "app.tfstate") && is_public_setting("use_oidc", "true"));
        assert!(!is_public_setting("sas_token", "x") && !is_public_setting("address", "https://me:x@host"));
    }

    #[test]
    fn only_the_settings_that_select_the_state_are_compared() {
        let s3 = |key: &str, region: &str, workspace| {
            location("s3", &json!({ "bucket": "b", "key": key, "region": region }), workspace)
        };
        assert!(s3("k", "a", "default").is_same(&s3("k", "b", "default")));
        assert!(!s3("k", "a", "default").is_same(&s3("other", "a", "default")));
        assert!(!s3("k", "a", "default").is_same(&s3("k", "a", "prod")));
        assert!(s3("env:/prod/k", "a", "default").is_same(&s3("k", "a", "prod")));
        assert_eq!(s3("k", "a", "prod").to_string(), "s3 (bucket=b, key=k), Terraform workspace prod");
    }
}
