//! Why a page could not be listed.

use std::time::Duration;

use plumbline_formats::assets::ScanEvent;
use plumbline_sts::EndpointError;

/// Why a page could not be listed. Viewers see the text; it contains no secrets.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ListError {
    /// Retrying cannot help: expired credentials, a denied region, a disabled API or an unparsable response.
    #[error("{0}")]
    Refused(String),
    /// The cloud no longer accepts the cursor.
    #[error("the cloud's page token expired")]
    CursorExpired,
    /// The cloud's rate limit was exceeded.
    #[error("{reason}")]
    Throttled {
        /// What the cloud returned.
        reason: String,
        /// How long to wait before the next request.
        wait: Duration,
    },
    /// A retry may succeed.
    #[error("{0}")]
    Unavailable(String),
}

impl ListError {
    /// The event to report for this error, or the error itself if the request should be retried later.
    pub fn into_event(self) -> Result<ScanEvent, Self> {
        match self {
            Self::Refused(reason) => Ok(ScanEvent::Failed(reason)),
            Self::CursorExpired => Ok(ScanEvent::CursorExpired),
            Self::Throttled { .. } | Self::Unavailable(_) => Err(self),
        }
    }
}

impl From<EndpointError> for ListError {
    fn from(error: EndpointError) -> Self {
        Self::Refused(format!("the configured inventory endpoint cannot be used: {error}"))
    }
}
