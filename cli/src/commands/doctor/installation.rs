//! The checks that the server runs on its installation.

use serde::Deserialize;

use super::Check;
use super::startup::is_unavailable_to_caller;
use crate::api::routes;
use crate::app::App;

#[derive(Deserialize)]
struct Listed {
    checks: Vec<Check>,
}

/// Empty if the caller is not a superadmin.
pub(super) async fn check(app: &App) -> Vec<Check> {
    let response = app.client.call(routes::GET_INSTALLATION_CHECKS, []).send().await;
    match response.and_then(|response| response.read()) {
        Ok(Listed { checks }) => checks,
        Err(error) if is_unavailable_to_caller(&error) => Vec::new(),
        Err(error) => vec![Check::new("checks", Err(error), "warning", "Check the server's logs.")],
    }
}
