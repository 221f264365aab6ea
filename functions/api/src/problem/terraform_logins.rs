//! Problems of `terraform login`.

use axum::http::StatusCode;
use plumbline_core::identity::terraform_logins::TerraformLoginError;

use super::{Problem, sentence};
use crate::body::invalid_field;

impl From<TerraformLoginError> for Problem {
    fn from(error: TerraformLoginError) -> Self {
        let detail = sentence(&error.to_string());
        match error {
            TerraformLoginError::Access(error) => error.into(),
            TerraformLoginError::Session(error) => error.into(),
            TerraformLoginError::Invalid { field, reason } => invalid_field(field, reason),
            TerraformLoginError::TooMany => {
                Self::new(StatusCode::CONFLICT, "too-many-logins", "Too many Terraform logins", detail)
            }
            TerraformLoginError::NotFound | TerraformLoginError::InvalidGrant => {
                Self::not_found("Terraform login")
            }
            TerraformLoginError::Db(error) => error.into(),
        }
    }
}
