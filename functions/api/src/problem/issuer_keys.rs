//! What can go wrong with our own issuer, on the wire.

use axum::http::StatusCode;
use plumbline_core::platform::ports::SignerError;
use plumbline_core::targets::issuer_keys::IssuerError;

use super::{Problem, sentence};

impl From<IssuerError> for Problem {
    fn from(error: IssuerError) -> Self {
        let detail = sentence(&error.to_string());
        match error {
            IssuerError::Off(_) => {
                Self::new(StatusCode::NOT_FOUND, "issuer-off", "The OIDC issuer is disabled", detail)
            }
            IssuerError::NextNotReady(_) => Self::new(
                StatusCode::CONFLICT,
                "issuer-key-not-ready",
                "The next signing key is not ready",
                detail,
            ),
            IssuerError::NoAccount => Self::not_found("cloud account with OIDC federation"),
            IssuerError::LeaseNotLive => {
                Self::new(StatusCode::CONFLICT, "lease-not-live", "The task lease is not active", detail)
            }
            IssuerError::Signer(SignerError::Unavailable(_)) => {
                tracing::warn!(error = %error, "the signing service is not available");
                Self::unavailable("The token signing service is unavailable. Retry shortly.")
            }
            IssuerError::Signer(SignerError::Refused(_)) => Self::internal(&error),
            IssuerError::Access(error) => error.into(),
            IssuerError::Unusable(_) | IssuerError::Seal(_) | IssuerError::Key(_) => Self::internal(&error),
            IssuerError::Db(error) => error.into(),
        }
    }
}
