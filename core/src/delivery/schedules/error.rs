//! What the use cases of schedules can say went wrong.

use crate::platform::access::AccessError;
use crate::platform::db::DbError;
use crate::targets::workspaces::InvalidField;

/// Why something with a schedule did not work.
#[derive(Debug, thiserror::Error)]
pub enum ScheduleError {
    /// No such thing in this scope.
    #[error("no such {0}")]
    NotFound(&'static str),
    /// A value of the request is wrong.
    #[error(transparent)]
    Invalid(#[from] InvalidField),
    /// Another one has the name.
    #[error("a schedule with this name already exists in the workspace")]
    Exists,
    /// The workspace has as many as it may have.
    #[error("the workspace has reached the limit of {0} schedules; delete one first")]
    TooMany(i64),
    /// The caller has only a grant, and no grant covers the schedule.
    #[error("an operator or admin set this schedule, so a grant cannot change it; create another schedule")]
    NotGranted,
    /// The edit was made to an older version.
    #[error("the schedule was modified concurrently (now version {actual}); reload it and retry")]
    VersionMismatch {
        /// The version now.
        actual: i32,
    },
    /// The caller may not.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// The database.
    #[error(transparent)]
    Db(DbError),
}

const NAME_CONSTRAINT: &str = "schedules_name";

impl From<DbError> for ScheduleError {
    fn from(error: DbError) -> Self {
        if error.is_duplicate_of(NAME_CONSTRAINT) { Self::Exists } else { Self::Db(error) }
    }
}
