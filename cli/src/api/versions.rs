//! `plumb` works with a server of its own version. With another one, its only fallback is to name both versions.

use serde::Deserialize;

use super::document::Unreadable;
use super::{ApiError, Client, routes};

#[derive(Deserialize)]
struct ServerInfo {
    version: String,
}

impl Client {
    /// Names both versions, if they differ and an unknown route or field can have caused the error.
    pub(crate) async fn version_mismatch(&self, error: &anyhow::Error) -> Option<String> {
        let is_suspect = match error.downcast_ref() {
            Some(ApiError::Problem(problem)) => {
                matches!(problem.slug(), "not-found" | "method-not-allowed" | "invalid-field")
            }
            _ => error.is::<Unreadable>(),
        };
        if !is_suspect {
            return None;
        }
        let ServerInfo { version } =
            self.anonymous_call(routes::SERVER_INFO, []).send().await.ok()?.read().ok()?;
        let own = env!("CARGO_PKG_VERSION");
        (version != own).then(|| {
            format!(
                "This is plumb {own}, and the server is {version}, which can cause this error. Install plumb {version}."
            )
        })
    }
}
