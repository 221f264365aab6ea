//! Problem documents for repositories, pull requests, forge identities and the changelog.

use plumbline_core::delivery::repositories::RepositoryError;

use super::Problem;
use crate::etag;

impl From<RepositoryError> for Problem {
    fn from(error: RepositoryError) -> Self {
        match error {
            RepositoryError::NotFound(what) => Self::not_found(what),
            RepositoryError::Invalid(error) => error.into(),
            RepositoryError::VersionMismatch { actual } => etag::changed_to(actual),
            RepositoryError::Access(error) => error.into(),
            RepositoryError::Run(error) => error.into(),
            RepositoryError::Db(error) => error.into(),
        }
    }
}
