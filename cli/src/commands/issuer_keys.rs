//! Keys of the installation's own issuer.

use chrono::Utc;
use serde_json::json;

use crate::api::routes;
use crate::api::views::{IssuerKey, RotatedIssuerKey};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::{Table, ago};

/// `plumb admin issuer-keys`
pub(crate) async fn list(app: &App, page: PageArgs) -> anyhow::Result<Outcome> {
    let keys = app.client.call(routes::LIST_ISSUER_KEYS, []).page(&page).send().await?;
    let now = Utc::now();
    let table = Table::new(&["KEY", "STATUS", "CREATED", "PUBLISHED"]);
    let empty = "No issuer keys. The first is created when a run needs a token.";
    app.table(&keys, table, empty, |key: IssuerKey| {
        let published = match key.published_until {
            None => "yes".to_owned(),
            Some(until) if until > now => format!("until {}", until.format("%Y-%m-%d %H:%M UTC")),
            Some(_) => "no".to_owned(),
        };
        [key.kid, app.screen.status(&key.status), ago(key.created_at, now), published]
    })
}

/// `plumb admin rotate-issuer-key`
pub(crate) async fn rotate(app: &App, at_once: bool) -> anyhow::Result<Outcome> {
    let call =
        app.client.call(routes::ROTATE_ISSUER_KEY, []).body(json!({ "at_once": at_once })).creates(None);
    app.show(&call.send().await?, |screen, rotated: RotatedIssuerKey| match rotated.signing {
        Some(key) => screen.print(&format!("OIDC tokens are now signed with key {}.", key.kid)),
        None => screen.print("No signing key is active. One is created when a run next needs a token."),
    })
}
