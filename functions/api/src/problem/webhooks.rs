//! Problem documents for rejected webhook deliveries.

use axum::http::StatusCode;
use plumbline_core::delivery::webhooks::WebhookError;

use super::{Problem, sentence};

impl From<WebhookError> for Problem {
    fn from(error: WebhookError) -> Self {
        let detail = sentence(&error.to_string());
        match error {
            WebhookError::Unverified => Self::new(
                StatusCode::UNAUTHORIZED,
                "webhook-unverified",
                "The delivery is not verified",
                detail,
            ),
            WebhookError::Malformed(_) => {
                Self::new(StatusCode::BAD_REQUEST, "webhook-malformed", "The delivery is malformed", detail)
            }
            WebhookError::Db(error) => error.into(),
        }
    }
}
