//! Trying what a unit has set up: short tasks.

use std::time::Duration;

use axum::extract::State;
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::platform::access::Ctx;
use plumbline_core::platform::config::{self, Integration};
use plumbline_core::platform::tasks::TaskKind;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::caller::Caller;
use crate::idempotency::{Once, OnceByPath};
use crate::problem::Problem;
use crate::routes::workspaces::TaskAccepted;

macro_rules! tests {
    ($($(#[$doc:meta])* $name:ident = $integration:ident, $kind:ident, $path:literal;)*) => {
        $(
            $(#[$doc])*
            #[utoipa::path(post, path = $path, tag = "integrations",
                params(("Idempotency-Key" = Option<String>, Header, description = "The same key gives the same task")),
                responses((status = 202, body = TaskAccepted,
                    description = "A task does it; its result says whether it works, and why not")))]
            async fn $name(
                State(deps): State<Deps>,
                Caller(ctx): Caller,
                OnceByPath(once): OnceByPath,
            ) -> Result<Response, Problem> {
                request(&deps, &ctx, once, Integration::$integration, TaskKind::$kind).await
            }
        )*

        pub(super) fn routes() -> OpenApiRouter<Deps> {
            OpenApiRouter::new()$(.routes(routes!($name)))*
        }
    };
}

tests! {
    /// Asks Slack who the unit's bot is, and sends a test message to its channel if one is set. Admins only.
    slack = SLACK, SlackTest, "/integrations/slack/test";
    /// Asks Infracost whether it takes the unit's API key. Admins only.
    infracost = INFRACOST, InfracostTest, "/integrations/infracost/test";
    /// Sends a test message to the unit's channel in Teams. Admins only.
    teams = TEAMS, ChannelTest, "/integrations/teams/test";
    /// Sends a test message by mail. Admins only.
    smtp = SMTP, ChannelTest, "/integrations/smtp/test";
    /// Posts a test event to the unit's webhook. Admins only.
    notification = NOTIFICATION, ChannelTest, "/integrations/notification/test";
}

async fn request(
    deps: &Deps,
    ctx: &Ctx,
    once: Once<()>,
    integration: &Integration,
    kind: TaskKind,
) -> Result<Response, Problem> {
    let response = once
        .answer(deps, ctx, async |tx, ()| {
            Ok(TaskAccepted::later(config::service::request_test(tx, deps, ctx, integration, kind).await?))
        })
        .await?;
    deps.waker.wake(Duration::ZERO).await;
    Ok(response)
}
