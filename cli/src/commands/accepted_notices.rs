//! Warnings that do not stop automatic approvals. The API calls them accepted notices.

use clap::Args;
use serde::Deserialize;
use serde_json::json;
use uuid::Uuid;

use crate::api::routes;
use crate::app::App;
use crate::outcome::Outcome;
use crate::output::Table;

#[derive(Debug, Args)]
#[command(
    after_help = "A warning with the same code and another summary still needs a user. Runs that already await
approval keep waiting.

Example:
  plumb exception accept-warning 3f9a1c2e ignored_setting"
)]
pub(crate) struct AcceptArgs {
    /// ID of a run that has the warnings.
    run: Uuid,
    /// Warning code, such as `ignored_setting`. A rule's refusal shows it in parentheses, with spaces for underscores.
    code: String,
}

#[derive(Deserialize)]
struct AcceptedNotice {
    id: String,
    workspace_id: String,
    code: String,
    summary: String,
}

pub(super) async fn accept(app: &App, AcceptArgs { run, code }: AcceptArgs) -> anyhow::Result<Outcome> {
    let call = app.client.call(routes::ACCEPT_NOTICES, []).body(json!({ "run_id": run, "code": code }));
    let notices = call.send().await?;
    app.look_up(&notices, &["workspace_id"]).await;
    let table = Table::new(&["ID", "WORKSPACE", "CODE", "SUMMARY"]);
    let outcome = app.table(&notices, table, "No accepted warnings.", |notice: AcceptedNotice| {
        [notice.id, notice.workspace_id, notice.code, notice.summary]
    })?;
    app.screen.note("Accepted for future plans. Runs that already await approval keep waiting.");
    Ok(outcome)
}
