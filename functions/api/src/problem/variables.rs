//! What can go wrong with variables, on the wire.

use axum::http::StatusCode;
use plumbline_core::targets::variables::VariableError;

use super::Problem;
use crate::body::invalid_field;
use crate::etag;

impl From<VariableError> for Problem {
    fn from(error: VariableError) -> Self {
        let sentence = error.to_string();
        let conflict = |slug, title, detail: String| Self::new(StatusCode::CONFLICT, slug, title, detail);
        match error {
            VariableError::NotFound(what) => Self::not_found(what),
            VariableError::Invalid(error) => invalid_field(error.field, &error.reason),
            VariableError::TooMuch(reason) => invalid_field("variables", &reason),
            VariableError::Exists => conflict("variable-exists", "The variable already exists", sentence),
            VariableError::SetExists => {
                conflict("variable-set-exists", "The variable set already exists", sentence)
            }
            VariableError::VersionMismatch { actual } => etag::changed_to(actual),
            VariableError::Access(error) => error.into(),
            VariableError::Db(error) => error.into(),
            VariableError::Unreadable { .. } | VariableError::Lost(_) => {
                conflict("variables-unreadable", "Variables cannot be decrypted", sentence)
            }
            VariableError::Seal(_) => Self::internal(&error),
        }
    }
}
