//! Errors of repositories and pull requests.

use crate::delivery::runs::RunError;
use crate::formats::fields::InvalidField;
use crate::platform::access::AccessError;
use crate::platform::db::DbError;
use crate::platform::tasks::TaskError;

/// Why an operation on a repository, a pull request, a forge identity or the changelog failed.
#[derive(Debug, thiserror::Error)]
pub enum RepositoryError {
    /// The named kind of object does not exist in this scope.
    #[error("no such {0}")]
    NotFound(&'static str),
    /// A value of the request is wrong.
    #[error(transparent)]
    Invalid(#[from] InvalidField),
    /// The repository was edited after the caller read it.
    #[error("the repository was modified concurrently (now version {actual}); reload it and retry")]
    VersionMismatch {
        /// The current version.
        actual: i32,
    },
    /// The caller lacks a permission.
    #[error(transparent)]
    Access(#[from] AccessError),
    /// An operation on a run failed.
    #[error(transparent)]
    Run(#[from] RunError),
    /// The database failed.
    #[error(transparent)]
    Db(#[from] DbError),
}

impl From<TaskError> for RepositoryError {
    fn from(error: TaskError) -> Self {
        Self::Run(error.into())
    }
}
