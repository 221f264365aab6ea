//! What people say about a run.

use chrono::{DateTime, Utc};
use clap::Args;
use serde::Deserialize;
use serde_json::json;
use uuid::Uuid;

use crate::api::{Page, routes};
use crate::app::App;
use crate::flags::PageArgs;
use crate::outcome::Outcome;
use crate::output::ago;

/// `plumb run comments`
#[derive(Debug, Args)]
pub(crate) struct ListArgs {
    /// Run ID or short ID.
    run: Uuid,
    #[command(flatten)]
    page: PageArgs,
}

#[derive(Deserialize)]
struct Comment {
    id: String,
    author: String,
    text: String,
    decision: Option<String>,
    created_at: DateTime<Utc>,
}

/// Shows them as people read: the newest last.
pub(super) async fn list(app: &App, args: ListArgs) -> anyhow::Result<Outcome> {
    let call = app.client.call(routes::LIST_RUN_COMMENTS, [&args.run.to_string()]);
    let page = call.page(&args.page).send().await?;
    app.show(&page, |screen, page: Page<Comment>| {
        if page.items.is_empty() {
            return screen.print("No comments.");
        }
        for one in page.items.iter().rev() {
            let decision = one.decision.as_ref().map(|word| format!(" {word} it")).unwrap_or_default();
            let when = ago(Some(one.created_at), Utc::now());
            screen.print(&format!("{}{decision} ({when}, {}):\n{}", one.author, one.id, one.text))?;
        }
        if let Some(cursor) = page.next_cursor {
            screen.note(&format!("Older comments: --cursor {cursor}"));
        }
        Ok(())
    })
}

pub(super) async fn create(app: &App, run: Uuid, text: &str) -> anyhow::Result<Outcome> {
    let call = app.client.call(routes::CREATE_RUN_COMMENT, [&run.to_string()]);
    let made = call.body(json!({ "text": text })).creates(None).send().await?;
    app.show(&made, |screen, comment: Comment| screen.print(&format!("Added comment {}.", comment.id)))
}

pub(super) async fn delete(app: &App, run: Uuid, comment: Uuid) -> anyhow::Result<Outcome> {
    app.client.call(routes::DELETE_RUN_COMMENT, [&run.to_string(), &comment.to_string()]).send().await?;
    app.say("Deleted the comment.")
}
