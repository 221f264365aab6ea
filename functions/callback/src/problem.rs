//! Executors' errors on the wire.

use axum::http::StatusCode;
use plumbline_api::problem::Problem;
use plumbline_core::delivery::runs::RunError;
use plumbline_core::orchestration::executors::ExecutorError;

/// A launch is recorded in a moment, or found by one of the next sweeps.
const LAUNCH_RECORDED_IN_SECONDS: u64 = 5;

/// What went wrong with a ticket or a token.
pub(crate) fn of_executor(error: ExecutorError) -> Problem {
    let sentence = error.to_string();
    match error {
        ExecutorError::TicketVoid | ExecutorError::ScopeRemoved | ExecutorError::Credentials(_) => {
            Problem::new(StatusCode::GONE, "ticket-void", "The executor ticket is no longer valid", sentence)
        }
        ExecutorError::TicketReused => {
            Problem::new(StatusCode::CONFLICT, "ticket-reused", "The ticket was already redeemed", sentence)
        }
        ExecutorError::Protocol(_) => unsupported_protocol(sentence),
        ExecutorError::Token => {
            Problem::new(StatusCode::UNAUTHORIZED, "token-invalid", "Invalid executor token", sentence)
        }
        ExecutorError::IdentityRefused(_) => {
            Problem::new(StatusCode::FORBIDDEN, "identity-refused", "Identity verification failed", sentence)
        }
        ExecutorError::IdentityUnavailable(error) => {
            tracing::warn!(%error, "failed to verify the executor's identity");
            Problem::unavailable("AWS STS is unavailable, so the executor's identity cannot be verified.")
        }
        ExecutorError::LaunchUnrecorded => Problem::new(
            StatusCode::SERVICE_UNAVAILABLE,
            "launch-unrecorded",
            "The executor launch is not recorded yet",
            sentence,
        )
        .retry_after(LAUNCH_RECORDED_IN_SECONDS),
        ExecutorError::LeaseLost => RunError::LeaseLost.into(),
        ExecutorError::Run(error) => error.into(),
        ExecutorError::Instance(error) => error.into(),
        ExecutorError::Db(error) => error.into(),
        ExecutorError::Key(error) => Problem::internal(&error),
        ExecutorError::Launcher(error) => Problem::internal(&error),
    }
}

/// The caller has another protocol version.
pub(crate) fn unsupported_protocol(detail: String) -> Problem {
    Problem::new(StatusCode::BAD_REQUEST, "protocol-unsupported", "Unsupported executor protocol", detail)
}
