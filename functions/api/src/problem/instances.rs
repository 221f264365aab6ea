//! What can go wrong with the catalog and with instances, on the wire.

use axum::http::StatusCode;
use plumbline_core::provisioning::catalog::CatalogError;
use plumbline_core::provisioning::instances::InstanceError;

use super::Problem;

/// Another attempt ends, or is stopped, within some heartbeats.
const FREE_IN_SECONDS: u64 = 5;

impl From<CatalogError> for Problem {
    fn from(error: CatalogError) -> Self {
        let sentence = error.to_string();
        match error {
            CatalogError::NotFound(what) => Self::not_found(what),
            CatalogError::Invalid(error) => error.into(),
            CatalogError::Moved { actual } => Self::new(
                StatusCode::CONFLICT,
                "catalog-moved",
                "The catalog was modified concurrently",
                sentence,
            )
            .with("version", actual),
            CatalogError::Access(error) => error.into(),
            CatalogError::Db(error) => error.into(),
        }
    }
}

impl From<InstanceError> for Problem {
    fn from(error: InstanceError) -> Self {
        let sentence = error.to_string();
        match error {
            InstanceError::NotFound(what) => Self::not_found(what),
            InstanceError::Invalid(error) => error.into(),
            InstanceError::Quota { quota } => {
                Self::new(StatusCode::CONFLICT, "quota-reached", "Instance quota reached", sentence)
                    .with("quota", quota)
            }
            InstanceError::Status { .. }
            | InstanceError::NotResizable(_)
            | InstanceError::NotRetryable(_)
            | InstanceError::Outdated { .. }
            | InstanceError::Refused(_)
            | InstanceError::RolloutStopped => Self::new(
                StatusCode::CONFLICT,
                "instance-status",
                "The instance's status does not allow this",
                sentence,
            ),
            InstanceError::Busy => Self::new(
                StatusCode::SERVICE_UNAVAILABLE,
                "instance-busy",
                "Another task is running on the instance",
                sentence,
            )
            .retry_after(FREE_IN_SECONDS),
            InstanceError::LeaseLost => plumbline_core::delivery::runs::RunError::LeaseLost.into(),
            InstanceError::Workspace(error) => error.into(),
            InstanceError::Run(error) => error.into(),
            InstanceError::State(error) => error.into(),
            InstanceError::Seal(error) => Self::internal(&error),
            InstanceError::Credentials(error) => Self::internal(&error),
            InstanceError::Access(error) => error.into(),
            InstanceError::Db(error) => error.into(),
        }
    }
}
