//! What can go wrong with gates and approval rules, on the wire.

use axum::http::StatusCode;
use plumbline_core::delivery::gates::GateError;

use super::Problem;

impl From<GateError> for Problem {
    fn from(error: GateError) -> Self {
        let sentence = error.to_string();
        match error {
            GateError::NotFound(what) => Self::not_found(what),
            GateError::Invalid { field, .. } => {
                Self::new(StatusCode::UNPROCESSABLE_ENTITY, "invalid-field", "Invalid field value", sentence)
                    .with("field", field)
            }
            GateError::Access(error) => error.into(),
            GateError::Git(error) => error.into(),
            GateError::Db(error) => error.into(),
            GateError::Seal(error) => Self::internal(&error),
        }
    }
}
