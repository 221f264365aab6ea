//! A comment on a run, as plain data.

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::ids::{RunCommentId, UserId};
use crate::formats::text::words;

words! {
    /// A user's decision on a plan.
    Decision {
        /// The user approved the plan.
        Approved => "approved",
        /// The user rejected the plan.
        Rejected => "rejected",
    }
}

/// A comment on a run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, utoipa::ToSchema)]
pub struct RunComment {
    /// Comment ID.
    pub id: RunCommentId,
    /// ID of the author. Null for an API key that has no owner.
    pub user_id: Option<UserId>,
    /// The author's email address or API key name at the time of the comment.
    pub author: String,
    /// Comment body, in plain text.
    pub text: String,
    /// The approval or rejection that the comment was submitted with, if any.
    pub decision: Option<Decision>,
    /// When the comment was created.
    pub created_at: DateTime<Utc>,
}
