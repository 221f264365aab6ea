//! What can go wrong with a policy, on the wire.

use axum::http::StatusCode;
use plumbline_core::delivery::policies::PolicyError;
use plumbline_core::delivery::runs::RunError;

use super::Problem;
use crate::etag;

impl From<PolicyError> for Problem {
    fn from(error: PolicyError) -> Self {
        let sentence = error.to_string();
        match error {
            PolicyError::NotFound(RunError::EXPIRED) => RunError::NotFound(RunError::EXPIRED).into(),
            PolicyError::NotFound(what) => Self::not_found(what),
            PolicyError::Invalid(error) => error.into(),
            PolicyError::Exists => {
                Self::new(StatusCode::CONFLICT, "policy-exists", "The policy already exists", sentence)
            }
            PolicyError::VersionMismatch { actual } => etag::changed_to(actual),
            PolicyError::Access(error) => error.into(),
            PolicyError::Db(error) => error.into(),
            PolicyError::Seal(error) => Self::internal(&error),
        }
    }
}
