//! The caller of one request.

use std::sync::Arc;

use chrono::{DateTime, Utc};
use serde::{Deserialize, Serialize};

use crate::formats::ids::{ApiKeyId, BusinessUnitId, SessionId, UserId, WorkspaceId};
use crate::formats::text::words;

words! {
    /// Role of a member in a business unit. Each role includes the permissions of the lower roles.
    #[derive(
        Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, utoipa::ToSchema,
    )]
    #[serde(rename_all = "snake_case")]
    pub enum Role {
        /// Has read-only access.
        Viewer => "viewer",
        /// Triggers, approves, rejects and cancels runs.
        Operator => "operator",
        /// Creates and deletes workspaces, changes settings.
        Admin => "admin",
    } with parse
}

words! {
    /// Permission level of an API key, limited by its owner's role. Each capability includes the lower ones.
    #[derive(
        Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, utoipa::ToSchema,
    )]
    #[serde(rename_all = "snake_case")]
    pub enum Capability {
        /// Has the read access of a viewer.
        Read => "read",
        /// Can start plans but cannot apply them.
        Plan => "plan",
        /// Plans, approves and applies.
        Apply => "apply",
        /// Has business unit admin permissions, except managing users, API keys and business units.
        Admin => "admin",
    } with parse
}

impl Capability {
    /// Every capability, from the least.
    pub const ALL: [Self; 4] = [Self::Read, Self::Plan, Self::Apply, Self::Admin];

    /// The highest role that a key of this capability acts with.
    pub(crate) fn ceiling(self) -> Role {
        match self {
            Self::Read => Role::Viewer,
            Self::Plan | Self::Apply => Role::Operator,
            Self::Admin => Role::Admin,
        }
    }
}

/// What a request proved who it is by.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Credential {
    /// A person's session.
    Session(SessionId),
    /// An API key.
    Key {
        /// How far it goes.
        capability: Capability,
        /// The only workspaces that it reaches; `None` is all of its unit. An empty list reaches none.
        workspaces: Option<Arc<[WorkspaceId]>>,
    },
}

/// Which business units a request may touch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// Exactly one unit.
    One(BusinessUnitId),
    /// Every unit; superadmins only.
    All,
}

impl Scope {
    /// The unit as a SQL parameter: NULL means every unit, so statements filter with
    /// `($1::uuid IS NULL OR business_unit_id = $1)`.
    pub fn unit(self) -> Option<BusinessUnitId> {
        match self {
            Self::One(unit) => Some(unit),
            Self::All => None,
        }
    }
}

/// Who is recorded as the author of an action.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Actor {
    /// A person.
    User {
        /// Their id.
        id: UserId,
        /// Their e-mail, for display.
        email: String,
    },
    /// A program with an API key.
    Key {
        /// The key.
        id: ApiKeyId,
        /// Its name, for display.
        name: String,
        /// The person whose power it borrows; `None` for a key that a CI system got for a token of its own.
        owner: Option<UserId>,
    },
    /// Plumbline itself: sweeps, promotions of waiting runs, executors' reports.
    System,
}

impl Actor {
    /// The user to record; `None` for the system.
    pub fn user_id(&self) -> Option<UserId> {
        match self {
            Self::User { id, .. } => Some(*id),
            Self::Key { owner, .. } => *owner,
            Self::System => None,
        }
    }

    /// What others read.
    pub fn name(&self) -> String {
        match self {
            Self::User { email, .. } => email.clone(),
            Self::Key { name, .. } => format!("API key {name}"),
            Self::System => "Plumbline".into(),
        }
    }

    /// The key to record; `None` where none was used.
    pub fn api_key_id(&self) -> Option<ApiKeyId> {
        match self {
            Self::Key { id, .. } => Some(*id),
            Self::User { .. } | Self::System => None,
        }
    }
}

/// A W3C `traceparent` header, kept as it came. Stored on tasks, so a trace crosses the queue.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct TraceParent(String);

impl TraceParent {
    /// `None` unless the text has the shape of version 00 of the header.
    pub fn parse(text: &str) -> Option<Self> {
        let parts: Vec<&str> = text.split('-').collect();
        let hex = |part: &str, len: usize| {
            part.len() == len && part.bytes().all(|b| b.is_ascii_digit() || (b'a'..=b'f').contains(&b))
        };
        let [version, trace, span, flags] = parts[..] else { return None };
        let valid = version == "00"
            && hex(trace, 32)
            && hex(span, 16)
            && hex(flags, 2)
            && trace.bytes().any(|b| b != b'0')
            && span.bytes().any(|b| b != b'0');
        valid.then(|| Self(text.to_owned()))
    }

    /// The header's value.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// The caller of one request, resolved once by the edge.
#[derive(Clone, Debug)]
pub struct Ctx {
    /// Who acts.
    pub actor: Actor,
    /// How they proved it.
    pub credential: Credential,
    /// Where they act.
    pub scope: Scope,
    /// Whether the one unit of the scope is archived: it is read, by superadmins, and nothing is written in it.
    pub unit_archived: bool,
    /// The role in that scope. Superadmins have `Admin`; a key has no more than its capability's ceiling.
    pub role: Role,
    /// Whether the caller stands above all business units. Never with a key.
    pub is_superadmin: bool,
    /// The trace that this request belongs to.
    pub traceparent: Option<TraceParent>,
    /// For display only; what decides uses the database's clock.
    pub now: DateTime<Utc>,
}
