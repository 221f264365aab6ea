//! Trust rules and sign-ins as plain data.

use std::collections::BTreeMap;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::ids::{BusinessUnitId, TrustRuleId, UserId, WorkspaceId};
use crate::platform::access::Capability;

/// A trust rule, which lets CI jobs exchange an OIDC token for a short-lived API key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
#[schema(as = TrustRuleRecord)]
pub struct TrustRuleView {
    /// Trust rule ID.
    pub id: TrustRuleId,
    /// Business unit that owns the rule.
    pub business_unit_id: BusinessUnitId,
    /// Name of the rule.
    pub name: String,
    /// Required issuer (`iss` claim) of the token.
    pub issuer: String,
    /// Required audience (`aud` claim) of the token.
    pub audience: String,
    /// Required subject (`sub` claim) of the token. `*` matches any text without a colon.
    pub subject: String,
    /// Additional claims that must match exactly.
    pub claims: BTreeMap<String, String>,
    /// Access level of issued keys.
    pub capability: Capability,
    /// Workspaces that issued keys are restricted to. Absent if they can access the whole business unit.
    pub workspace_ids: Option<Vec<WorkspaceId>>,
    /// Lifetime of issued keys, in minutes.
    pub key_minutes: i32,
    /// User who created the rule.
    pub created_by: Option<UserId>,
    /// Creation time.
    pub created_at: DateTime<Utc>,
}

/// Request to create a trust rule.
#[derive(Clone, Debug, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewTrustRule {
    /// Name of the rule, 1 to 255 characters.
    pub name: String,
    /// Required issuer (`iss` claim), such as `https://token.actions.githubusercontent.com`.
    pub issuer: String,
    /// Required audience (`aud` claim) of the token.
    pub audience: String,
    /// Required subject (`sub` claim), such as `repo:acme/infra:ref:refs/heads/main`. `*` matches any text without a
    /// colon.
    pub subject: String,
    /// Additional claims that must match exactly, such as `environment`.
    #[serde(default)]
    pub claims: BTreeMap<String, String>,
    /// Access level of issued keys. Default: `plan`.
    #[serde(default = "NewTrustRule::default_capability")]
    pub capability: Capability,
    /// Workspaces to restrict issued keys to. Default: all workspaces in the business unit.
    #[serde(default)]
    pub workspace_ids: Option<Vec<WorkspaceId>>,
    /// Lifetime of issued keys, 5 to 120 minutes. Default: 15.
    #[serde(default = "NewTrustRule::default_key_minutes")]
    pub key_minutes: i32,
    /// Whether issued keys can manage the business unit's teams and grants. Requires the `admin` capability and no
    /// `workspace_ids`.
    #[serde(default)]
    pub manages_access: bool,
    /// Whether issued keys can compare every section of a setup file, with any capability. Requires no `workspace_ids`.
    #[serde(default)]
    pub reads_setup: bool,
    /// Whether issued keys can list, export and verify the audit log, with any capability. Requires no `workspace_ids`.
    #[serde(default)]
    pub reads_audit: bool,
}

impl NewTrustRule {
    fn default_capability() -> Capability {
        Capability::Plan
    }

    fn default_key_minutes() -> i32 {
        15
    }
}

/// Request to exchange a CI job's OIDC token for an API key.
#[derive(Clone, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CiLogin {
    /// The CI job's OIDC token.
    #[schema(format = Password)]
    pub token: String,
    /// Slug of the business unit whose trust rules apply. Either this or `trust_rule_id` is required, so that another
    /// business unit cannot capture the job's requests by creating a rule for the same token.
    #[serde(default)]
    pub business_unit: Option<String>,
    /// Trust rule to use. Required if several rules in the business unit match the token.
    #[serde(default)]
    pub trust_rule_id: Option<TrustRuleId>,
}

impl std::fmt::Debug for CiLogin {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("CiLogin").field("business_unit", &self.business_unit).finish_non_exhaustive()
    }
}

/// A short-lived API key issued to a CI job.
#[derive(Clone, Serialize, utoipa::ToSchema)]
pub struct CiKey {
    /// Token of the short-lived API key.
    pub token: String,
    /// Always `bearer`.
    pub token_type: &'static str,
    /// Time at which the key expires.
    pub expires_at: DateTime<Utc>,
    /// Access level of the key.
    pub capability: Capability,
    /// Business unit the key can access.
    pub business_unit_id: BusinessUnitId,
    /// Trust rule that issued the key.
    pub trust_rule_id: TrustRuleId,
}

impl std::fmt::Debug for CiKey {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("CiKey").field("trust_rule_id", &self.trust_rule_id).finish_non_exhaustive()
    }
}

/// What a token says, once its signature was found good.
#[derive(Clone, Debug, Deserialize)]
pub(super) struct CiClaims {
    pub sub: String,
    #[serde(default)]
    pub aud: Audience,
    pub exp: i64,
    #[serde(default)]
    pub nbf: Option<i64>,
    #[serde(default)]
    pub iat: Option<i64>,
    #[serde(flatten)]
    pub more: BTreeMap<String, serde_json::Value>,
}

/// One audience or several.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(untagged)]
pub(super) enum Audience {
    #[default]
    None,
    One(String),
    Many(Vec<String>),
}

impl Audience {
    pub(super) fn has(&self, wanted: &str) -> bool {
        match self {
            Self::None => false,
            Self::One(one) => one == wanted,
            Self::Many(many) => many.iter().any(|one| one == wanted),
        }
    }
}
