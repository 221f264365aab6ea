//! Errors of team use cases.

use crate::formats::fields::InvalidField;
use crate::formats::text::abridge;
use crate::platform::access::AccessError;
use crate::platform::db::DbError;

/// Names that an error message lists.
const NAMES_MAX: usize = 20;

/// Why a team could not be found or changed.
#[derive(Debug, thiserror::Error)]
pub enum TeamError {
    /// No such team or team member is in the caller's scope.
    #[error("{0} not found")]
    NotFound(&'static str),
    /// A request names a team that the business unit does not have.
    #[error("unknown team {name:?}; existing teams: {}", list(.known))]
    Unknown {
        /// The requested name.
        name: String,
        /// The business unit's teams.
        known: Vec<String>,
    },
    /// The name is in use, in any letter case.
    #[error("a team named {0} already exists in this business unit")]
    Exists(String),
    /// A limit was exceeded.
    #[error("a {owner} can have at most {max} {items}")]
    TooMany {
        /// What the limit applies to.
        owner: &'static str,
        /// The limit.
        max: i64,
        /// What it counts.
        items: &'static str,
    },
    /// Approval rules name the team.
    #[error("the team is used by approval rules: {}; edit or delete them first", list(.rules))]
    InUse {
        /// Their names.
        rules: Vec<String>,
    },
    /// A removed user stays in the team through groups.
    #[error(
        "{email} {} still a member through identity provider groups: {}; remove the groups from the team, or remove \
         the user from them at the provider, which applies at the user's next single sign-on",
        if *.was_direct { "is no longer a direct member, but is" } else { "is" },
        list(.groups)
    )]
    StillMember {
        /// The user's email address.
        email: String,
        /// The team's groups that the user is in.
        groups: Vec<String>,
        /// Whether a direct membership was removed.
        was_direct: bool,
    },
    /// A field is invalid.
    #[error(transparent)]
    Invalid(#[from] InvalidField),
    /// The caller lacks a permission.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// The database failed.
    #[error(transparent)]
    Db(#[from] DbError),
}

fn list(names: &[String]) -> String {
    if names.is_empty() { "none".into() } else { abridge(names, NAMES_MAX) }
}
