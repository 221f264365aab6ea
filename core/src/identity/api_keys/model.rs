//! API keys as plain data.

use std::sync::Arc;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::ids::{ApiKeyId, BusinessUnitId, TrustRuleId, UserId, WorkspaceId};
use crate::platform::access::{Capability, Role};

/// An API key, without its token.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = ApiKeyRecord)]
pub struct ApiKeyView {
    /// API key ID.
    pub id: ApiKeyId,
    /// Name of the key.
    pub name: String,
    /// First characters of the token, to help identify it.
    pub token_prefix: String,
    /// Access level of the key.
    pub capability: Capability,
    /// Workspaces the key is restricted to. Absent if it can access the whole business unit.
    pub workspace_ids: Option<Vec<WorkspaceId>>,
    /// Business unit that owns the key.
    pub business_unit_id: BusinessUnitId,
    /// User whose permissions the key acts with. Absent for keys issued to CI jobs.
    pub user_id: Option<UserId>,
    /// Trust rule that issued the key to a CI job.
    pub trust_rule_id: Option<TrustRuleId>,
    /// User who created the key.
    pub created_by: Option<UserId>,
    /// Creation time.
    pub created_at: DateTime<Utc>,
    /// Time of last use, accurate to one minute.
    pub last_used_at: Option<DateTime<Utc>>,
    /// Time at which the key expires.
    pub expires_at: Option<DateTime<Utc>>,
    /// Time at which the key was revoked.
    pub revoked_at: Option<DateTime<Utc>>,
    /// Time at which the key was rotated.
    pub rotated_at: Option<DateTime<Utc>>,
    /// Key that replaced this key when it was rotated.
    pub superseded_by_id: Option<ApiKeyId>,
}

/// The API key of a request.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct CurrentApiKey {
    /// Name of the key.
    pub name: String,
    /// Its access level.
    pub capability: Capability,
    /// Slug of its business unit.
    pub business_unit: String,
    /// Email address of the user for whom it acts. Null for the key of a CI trust rule.
    pub owner: Option<String>,
    /// The workspaces that it is restricted to. Null for all.
    pub workspace_ids: Option<Vec<WorkspaceId>>,
    /// When it expires. Null for never.
    pub expires_at: Option<DateTime<Utc>>,
}

/// Request to create an API key.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewApiKey {
    /// Name of the key, 1 to 255 characters.
    pub name: String,
    /// Access level of the key. Default: `read`.
    #[serde(default = "NewApiKey::default_capability")]
    pub capability: Capability,
    /// Workspaces to restrict the key to. Default: all workspaces in the business unit.
    #[serde(default)]
    pub workspace_ids: Option<Vec<WorkspaceId>>,
    /// Time at which the key expires. Default: never.
    #[serde(default)]
    pub expires_at: Option<DateTime<Utc>>,
    /// Whether the key can manage the business unit's teams and grants. Requires the `admin` capability and no
    /// `workspace_ids`.
    #[serde(default)]
    pub manages_access: bool,
    /// Whether the key can compare every section of a setup file, with any capability. Requires no `workspace_ids`.
    #[serde(default)]
    pub reads_setup: bool,
    /// Whether the key can list, export and verify the audit log, with any capability. Requires no `workspace_ids`.
    #[serde(default)]
    pub reads_audit: bool,
}

impl NewApiKey {
    fn default_capability() -> Capability {
        Capability::Read
    }
}

/// Request to rotate an API key. The old and new keys are both valid during an overlap period.
#[derive(Clone, Copy, Debug, Default, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct Rotation {
    /// Hours the old token stays valid, but never past its own expiry. Default: 24. Maximum: 168.
    #[serde(default)]
    pub overlap_hours: Option<u32>,
    /// Time at which the new key expires. Default: the old key's expiry.
    #[serde(default)]
    pub expires_at: Option<DateTime<Utc>>,
}

/// An API key with its newly issued token.
#[derive(Clone, Serialize, utoipa::ToSchema)]
#[schema(as = MintedKeyRecord)]
pub struct MintedKey {
    /// The API key.
    #[serde(flatten)]
    pub key: ApiKeyView,
    /// The key's token. It is returned only once.
    pub token: String,
}

impl std::fmt::Debug for MintedKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("MintedKey").field("key", &self.key).finish_non_exhaustive()
    }
}

/// A key to make for a CI system.
#[derive(Clone, Debug)]
pub(crate) struct KeyOfRule<'a> {
    /// The rule's unit.
    pub unit: BusinessUnitId,
    /// The rule.
    pub rule: TrustRuleId,
    /// What it is for.
    pub name: &'a str,
    /// How far it goes.
    pub capability: Capability,
    /// The only workspaces that it reaches; `None` for all of the unit.
    pub workspace_ids: Option<Vec<WorkspaceId>>,
    /// How long it is good.
    pub minutes: i32,
}

/// The key that was made for a CI system.
#[derive(Clone)]
pub struct RuleKey {
    /// Its id.
    pub id: ApiKeyId,
    /// Its token.
    pub token: String,
    /// The first characters of it.
    pub token_prefix: String,
    /// When it ends.
    pub expires_at: DateTime<Utc>,
}

impl std::fmt::Debug for RuleKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("RuleKey").field("id", &self.id).finish_non_exhaustive()
    }
}

/// What the database says about the bearer of a key's token.
#[derive(Clone, Debug)]
pub(super) struct Standing {
    pub id: ApiKeyId,
    pub name: String,
    pub business_unit_id: BusinessUnitId,
    pub capability: Capability,
    pub workspaces: Option<Arc<[WorkspaceId]>>,
    pub revoked: bool,
    pub expired: bool,
    /// Made before the installation was restored.
    pub outdated: bool,
    pub unit_archived: bool,
    pub owner: Option<UserId>,
    /// What the owner may do in the unit now; `None` if nothing. Everything for a key of a trust rule.
    pub owner_role: Option<Role>,
    /// The database's clock.
    pub at: DateTime<Utc>,
}

/// What decides whether a key may get a new token.
#[derive(Clone, Copy, Debug)]
pub(super) struct Life {
    pub revoked: bool,
    pub expired: bool,
    pub rotated: bool,
}
