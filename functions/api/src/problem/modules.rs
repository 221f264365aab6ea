//! Errors of the module registry and of host aliases, on the wire.

use axum::http::StatusCode;
use plumbline_core::delivery::modules::ModuleError;
use plumbline_core::targets::host_aliases::HostAliasError;

use super::Problem;

impl From<ModuleError> for Problem {
    fn from(error: ModuleError) -> Self {
        match error {
            ModuleError::NotFound(what) => Self::not_found(what),
            ModuleError::Exists => Self::new(
                StatusCode::CONFLICT,
                "module-exists",
                "Module already exists",
                "The business unit already has a module with this name and provider. Update it, or choose another name.",
            ),
            ModuleError::Invalid(error) => error.into(),
            ModuleError::Access(error) => error.into(),
            ModuleError::Store(error) => error.into(),
            ModuleError::Db(error) => error.into(),
        }
    }
}

impl From<HostAliasError> for Problem {
    fn from(error: HostAliasError) -> Self {
        match error {
            HostAliasError::NotFound(what) => Self::not_found(what),
            HostAliasError::Invalid(error) => error.into(),
            HostAliasError::Access(error) => error.into(),
            HostAliasError::Db(error) => error.into(),
        }
    }
}
