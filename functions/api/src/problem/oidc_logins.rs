//! Sign-in through the identity provider.

use axum::http::StatusCode;
use plumbline_core::identity::oidc_logins::{OidcError, Refusal};

use super::{Problem, sentence};

/// A provider that is away is back in a moment, or somebody is working on it.
const AWAY_SECONDS: u64 = 10;

impl From<OidcError> for Problem {
    fn from(error: OidcError) -> Self {
        let detail = sentence(&error.to_string());
        match error {
            OidcError::Off => {
                Self::new(StatusCode::NOT_FOUND, "oidc-off", "OIDC sign-in is not enabled", detail)
            }
            OidcError::Misconfigured(_) => Self::new(
                StatusCode::FAILED_DEPENDENCY,
                "oidc-misconfigured",
                "The identity provider is misconfigured",
                detail,
            ),
            OidcError::Away => Self::new(
                StatusCode::SERVICE_UNAVAILABLE,
                "oidc-provider-away",
                "The identity provider is unavailable",
                detail,
            )
            .retry_after(AWAY_SECONDS),
            OidcError::Refused(refusal) => of_refusal(refusal, detail),
            OidcError::Cli(_) => {
                Self::new(StatusCode::BAD_REQUEST, "oidc-cli-parameters", "Invalid CLI parameter", detail)
            }
            OidcError::CodeInvalid => Self::new(
                StatusCode::UNAUTHORIZED,
                "sign-in-code-invalid",
                "The sign-in code is not valid",
                detail,
            ),
            OidcError::Session(error) => error.into(),
            OidcError::Db(error) => error.into(),
            OidcError::Seal(_) | OidcError::Key(_) => Self::internal(&error),
        }
    }
}

fn of_refusal(refusal: Refusal, detail: String) -> Problem {
    let (status, slug, title) = match refusal {
        Refusal::NotBegun | Refusal::Expired | Refusal::Replayed | Refusal::ProviderChanged => {
            (StatusCode::UNAUTHORIZED, "oidc-start-again", "The sign-in must be restarted")
        }
        Refusal::Answer(_) => {
            (StatusCode::UNAUTHORIZED, "oidc-refused", "The identity provider's response was rejected")
        }
        Refusal::Denied => (StatusCode::FORBIDDEN, "oidc-denied", "The identity provider denied access"),
        Refusal::EmailMissing | Refusal::EmailUnverified => {
            (StatusCode::FORBIDDEN, "oidc-email-unverified", "Your email address is not verified")
        }
        Refusal::AccountLinked => {
            (StatusCode::FORBIDDEN, "oidc-account-linked", "The account is linked to another identity")
        }
        Refusal::AccountDisabled => {
            (StatusCode::FORBIDDEN, "oidc-account-disabled", "The account is disabled")
        }
    };
    // What was wrong with a token helps its forger; the audit log has it.
    let detail = match refusal {
        Refusal::Answer(_) => "See the audit log for the reason.".to_owned(),
        _ => detail,
    };
    Problem::new(status, slug, title, detail)
}
