//! What all kinds of accounts share.

use serde::{Deserialize, Serialize};

use crate::formats::protocol::RunPhase;
use crate::formats::text::secret_tail;

/// A masked secret. The API never returns the secret itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct MaskedSecret {
    /// Whether the secret is set.
    pub configured: bool,
    /// The last four characters; null if the secret is too short to reveal them.
    pub masked_tail: Option<String>,
    /// The secret is set but cannot be decrypted, and must be replaced.
    pub unreadable: bool,
}

impl MaskedSecret {
    /// There is none.
    pub fn absent() -> Self {
        Self { configured: false, masked_tail: None, unreadable: false }
    }

    /// There is one that cannot be opened.
    pub fn unreadable() -> Self {
        Self { configured: true, masked_tail: None, unreadable: true }
    }

    /// There is one without a tail that says anything.
    pub fn hidden() -> Self {
        Self { configured: true, masked_tail: None, unreadable: false }
    }

    /// This one.
    pub fn of(secret: &str) -> Self {
        Self { configured: true, masked_tail: secret_tail(secret), unreadable: false }
    }
}

/// Who uses an account: by name, the first few of them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UsedBy {
    /// Workspaces whose runs get its credentials.
    pub workspaces: Vec<String>,
    /// Clusters whose plugins use its credentials.
    pub clusters: Vec<String>,
    /// Workspaces with versions of their state in its bucket or container; they may lie where it said earlier.
    pub states: Vec<String>,
}

impl UsedBy {
    /// Whether nobody does.
    pub fn is_nobody(&self) -> bool {
        self.workspaces.is_empty() && self.clusters.is_empty() && self.states.is_empty()
    }
}

/// The kind of account that provides credentials to a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize, utoipa::ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Cloud {
    /// An AWS account.
    Aws,
    /// An Azure subscription.
    Azure,
    /// A GCP project.
    Gcp,
    /// A Kubernetes cluster.
    Kubernetes,
}

/// The account whose credentials a run phase received, or why it received none. Contains no secrets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct UsedCredential {
    /// Plan or apply.
    pub phase: RunPhase,
    /// The kind of account.
    pub cloud: Cloud,
    /// The AWS account ID, Azure subscription ID, GCP project ID or cluster name.
    pub account: String,
    /// The IAM role that the phase assumed, if any.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub role_arn: Option<String>,
    /// The reason, if the phase received no credentials.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub missing: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::MaskedSecret;

    #[test]
    fn a_mask_shows_four_characters_of_a_long_secret_and_none_of_a_short_one() {
        assert_eq!(MaskedSecret::of("0123456789ab").masked_tail.as_deref(), Some("89ab"));
        assert_eq!(MaskedSecret::of("0123456789a").masked_tail, None);
        assert_eq!(MaskedSecret::of("ööööööööööéé").masked_tail.as_deref(), Some("ööéé"));
        assert!(MaskedSecret::of("").configured && !MaskedSecret::absent().configured);
    }
}
