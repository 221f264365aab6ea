//! Unmanaged additions and their acceptances as the API shows them.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::formats::ids::UserId;
use crate::formats::text::matches_wildcard;

/// The access that was added to a workspace's resources outside Terraform.
#[derive(Clone, Debug, Default, Serialize, Deserialize, utoipa::ToSchema)]
pub struct WorkspaceAdditions {
    /// The additions, accepted or not, by address.
    pub items: Vec<UnmanagedAddition>,
    /// The workspace's acceptances, oldest first.
    pub acceptances: Vec<DriftAcceptance>,
    /// Up to 50 attributes, as `ADDRESS.ATTRIBUTE`, that the configuration may set or whose changes it ignores.
    /// Anything that was in the state before Plumbline first planned them is assumed to come from the configuration.
    pub partly_checked: Vec<String>,
    /// States that are encrypted, too large or not indexed yet, and so could manage one of `items`. 0 without `items`.
    pub unsearched_states: i64,
    /// Whether every `value` is empty, because the caller cannot read the values in plans either.
    pub are_values_hidden: bool,
}

/// A rule, route, attachment or policy statement that no state of the business unit manages.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct UnmanagedAddition {
    /// Addition ID.
    pub id: Uuid,
    /// Address of the resource to which it was added.
    pub address: String,
    /// Type of that resource.
    #[serde(rename = "type")]
    pub kind: String,
    /// The attribute that lists it, such as `ingress`.
    pub attribute: String,
    /// What was added, such as `tcp 22 from 0.0.0.0/0`. Sensitive values are hidden, and it is cut at 2,000 bytes.
    pub value: String,
    /// When it was first found.
    pub detected_at: DateTime<Utc>,
    /// The acceptance that matches it. Null if there is none; it then makes the workspace drifted.
    pub acceptance_id: Option<Uuid>,
    #[serde(skip)]
    pub(super) fingerprint: Vec<u8>,
}

/// A decision that some unmanaged additions of a workspace are not drift.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
pub struct DriftAcceptance {
    /// Acceptance ID.
    pub id: Uuid,
    /// Whether `address`, `attribute` and `value` are patterns. Otherwise they describe the one addition that it accepts.
    pub is_pattern: bool,
    /// Resource address.
    pub address: String,
    /// Attribute name.
    pub attribute: String,
    /// What was added.
    pub value: String,
    /// Why the additions are acceptable.
    pub reason: String,
    /// The user who accepted them.
    pub created_by: Option<UserId>,
    /// Creation time.
    pub created_at: DateTime<Utc>,
    #[serde(skip)]
    pub(super) fingerprint: Option<Vec<u8>>,
}

impl DriftAcceptance {
    /// Whether it accepts the addition with this fingerprint, address, attribute and value.
    pub fn matches(&self, fingerprint: &[u8], texts: [&String; 3]) -> bool {
        let mut patterns = [&self.address, &self.attribute, &self.value].into_iter().zip(texts);
        match &self.fingerprint {
            Some(accepted) => accepted == fingerprint,
            None => patterns.all(|(pattern, text)| matches_wildcard(pattern, text)),
        }
    }
}

/// Accepts one addition by its ID, or all present and future additions that match patterns. In a pattern, `*` matches any
/// characters.
#[derive(Clone, Debug, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewDriftAcceptance {
    /// The addition to accept. It cannot be combined with patterns.
    pub addition_id: Option<Uuid>,
    /// Pattern for the value, such as `tcp * from sg-*`. Required without `addition_id`.
    pub value: Option<String>,
    /// Pattern for the resource address (default: `*`).
    pub address: Option<String>,
    /// Pattern for the attribute name (default: `*`).
    pub attribute: Option<String>,
    /// Why the additions are acceptable; one line of up to 500 characters.
    pub reason: String,
}
