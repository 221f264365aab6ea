//! Trying what a unit has set up: short tasks.

use axum::extract::State;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::platform::access::Ctx;
use plumbline_core::platform::config::{self, Integration};
use plumbline_core::platform::tasks::TaskKind;

use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::idempotency::{Once, OnceByPath};
use crate::problem::Problem;
use crate::routes::workspaces::TaskAccepted;

macro_rules! tests {
    ($($(#[$doc:meta])* $name:ident = $integration:ident, $kind:ident, $path:literal;)*) => {
        $(
            $(#[$doc])*
            #[utoipa::path(post, path = $path, tag = "integrations",
                params(("Idempotency-Key" = Option<String>, Header)),
                responses((status = 202, body = TaskAccepted,
                    description = "The test is queued as a task.")))]
            async fn $name(
                State(deps): State<Deps>,
                Caller(ctx): Caller,
                OnceByPath(once): OnceByPath,
            ) -> Result<Response, Problem> {
                request(&deps, &ctx, once, Integration::$integration, TaskKind::$kind).await
            }
        )*

        pub(super) fn routes() -> Vec<Endpoint> {
            endpoints![$($name),*]
        }
    };
}

tests! {
    /// Test the Slack integration. Verifies the bot token and, if a channel is set, sends a test message. Admins only.
    test_slack_integration = SLACK, SlackTest, "/integrations/slack/test";
    /// Test the Infracost API key. Admins only.
    test_infracost_integration = INFRACOST, InfracostTest, "/integrations/infracost/test";
    /// Send a test message to the Microsoft Teams channel. Admins only.
    test_teams_integration = TEAMS, ChannelTest, "/integrations/teams/test";
    /// Send a test email. Admins only.
    test_smtp_integration = SMTP, ChannelTest, "/integrations/smtp/test";
    /// Send a test event to the notification webhook. Admins only.
    test_notification_integration = NOTIFICATION, ChannelTest, "/integrations/notification/test";
}

async fn request(
    deps: &Deps,
    ctx: &Ctx,
    once: Once<()>,
    integration: &Integration,
    kind: TaskKind,
) -> Result<Response, Problem> {
    once.answer_and_wake(deps, ctx, async |tx, ()| {
        Ok(TaskAccepted::later(config::service::request_test(tx, deps, ctx, integration, kind).await?))
    })
    .await
}
