//! Links to console pages, for messages that users read. The console finds the business unit from the ID.

use std::fmt::Display;

/// The console's home page.
pub fn home(public_url: &str) -> String {
    format!("{}/", public_url.trim_end_matches('/'))
}

/// A run's review page.
pub fn run(public_url: &str, id: impl Display) -> String {
    format!("{}runs/{id}", home(public_url))
}

/// A workspace's page.
pub fn workspace(public_url: &str, id: impl Display) -> String {
    format!("{}workspaces/{id}", home(public_url))
}

/// A pull request's page.
pub fn pull_request(public_url: &str, id: impl Display) -> String {
    format!("{}pull-requests/{id}", home(public_url))
}

/// The server and the ID in a link that [`pull_request`] has made.
pub fn parse_pull_request(url: &str) -> Option<(&str, uuid::Uuid)> {
    let (server, id) = url.rsplit_once("/pull-requests/")?;
    Some((server, id.parse().ok()?))
}

/// A service instance's page.
pub fn instance(public_url: &str, id: impl Display) -> String {
    format!("{}instances/{id}", home(public_url))
}

/// The page that accepts an invitation. The token is in the fragment, which browsers do not send to servers.
pub fn invitation(public_url: &str, token: &str) -> String {
    format!("{}invite#token={token}", home(public_url))
}
