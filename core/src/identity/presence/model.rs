//! Presence as plain data.

use std::time::Duration;

use chrono::{DateTime, Utc};
use serde::Serialize;

use crate::formats::ids::UserId;

/// How long somebody counts as being there after they said so. Clients say so twice as often.
pub(super) const SEEN_FOR: Duration = Duration::from_secs(60);
/// How long a row is kept.
pub(super) const KEPT_FOR: Duration = Duration::from_secs(600);

/// A user who is currently online.
#[derive(Clone, Debug, Serialize, utoipa::ToSchema)]
pub struct PresenceView {
    /// User ID.
    pub user_id: UserId,
    /// Email address.
    pub email: String,
    /// Display name, if set.
    pub display_name: Option<String>,
    /// Slug of the business unit the user is viewing. Absent for a superadmin viewing all business units.
    pub bu_slug: Option<String>,
    /// Time of the user's last heartbeat.
    pub last_seen_at: DateTime<Utc>,
}
