//! What only superadmins do to the installation.

use clap::Subcommand;
use serde_json::json;

use crate::api::routes;
use crate::api::views::JwtSecret;
use crate::app::App;
use crate::commands::rekeys::{self, RekeyArgs};
use crate::commands::{issuer_keys, maintenance, retention};
use crate::flags::PageArgs;
use crate::outcome::Outcome;

/// `plumb admin …`
#[derive(Debug, Subcommand)]
pub(crate) enum AdminCommand {
    /// Show whether the installation is paused and how many executors are running.
    Status,
    /// Stop launching executors. Running executors finish, and new work is queued.
    Pause {
        /// The reason, which users see on the runs that wait.
        #[arg(long)]
        reason: String,
        /// Wait until no executor is running.
        #[arg(long)]
        wait: bool,
    },
    /// Launch executors again after a pause.
    Resume,
    /// Recover after restoring the database: pause, end unfinished applies, check every state, and invalidate all
    /// sessions, API keys and pool tokens. Exits with 1 if a workspace or instance needs attention.
    AfterRestore {
        /// Skip the confirmation prompt.
        #[arg(long, short)]
        yes: bool,
    },
    /// Re-encrypt all secrets with the current root key, without downtime. Resumes the job if one is already running.
    Rekey(RekeyArgs),
    /// Rotate the secret that signs access tokens. Users stay signed in.
    RotateJwtSecret {
        /// Minutes to keep accepting tokens signed with the old secret (default: until they expire). Use 0 if the
        /// secret leaked; clients then refresh their token on the next request.
        #[arg(long, value_name = "N")]
        overlap_minutes: Option<u32>,
    },
    /// List the keys that sign OIDC tokens for cloud providers.
    IssuerKeys {
        #[command(flatten)]
        page: PageArgs,
    },
    /// Rotate the key that signs OIDC tokens for cloud providers. The old key stays published until its tokens
    /// expire.
    RotateIssuerKey {
        /// Unpublish the old key immediately, for example if it leaked. Active runs get new tokens.
        #[arg(long)]
        at_once: bool,
    },
    /// Show what the current or proposed retention settings would remove. Changes nothing.
    Retention(retention::RetentionArgs),
}

/// Runs one of them.
pub(crate) async fn run(app: &App, command: AdminCommand) -> anyhow::Result<Outcome> {
    match command {
        AdminCommand::Status => maintenance::status(app).await,
        AdminCommand::Pause { reason, wait } => maintenance::pause(app, &reason, wait).await,
        AdminCommand::Resume => maintenance::resume(app).await,
        AdminCommand::AfterRestore { yes } => maintenance::after_restore(app, yes).await,
        AdminCommand::Rekey(args) => rekeys::run(app, &args).await,
        AdminCommand::RotateJwtSecret { overlap_minutes } => {
            let body = json!({ "overlap_minutes": overlap_minutes });
            let call = app.client.call(routes::ROTATE_JWT_SECRET, []).body(body).creates(None);
            let made = call.send().await?;
            app.show(&made, |screen, made: JwtSecret| {
                screen.print(&format!("Access tokens are now signed with secret {}.", made.kid))
            })
        }
        AdminCommand::IssuerKeys { page } => issuer_keys::list(app, page).await,
        AdminCommand::RotateIssuerKey { at_once } => issuer_keys::rotate(app, at_once).await,
        AdminCommand::Retention(args) => retention::preview(app, &args).await,
    }
}
