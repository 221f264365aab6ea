//! Integrations of a business unit: how each is set up. All have the same routes over other fields.

mod schema;
mod tests;

use axum::Json;
use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::response::Response;
use plumbline_core::Deps;
use plumbline_core::platform::access::Ctx;
use plumbline_core::platform::config::{self, HistoryEntry, Integration};
use plumbline_core::platform::page::Page;
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::body::{Body, PageQuery, Query};
use crate::caller::Caller;
use crate::endpoint::{Endpoint, endpoints};
use crate::etag::{self, IfMatch};
use crate::notices::warned;
use crate::problem::Problem;
use schema::{described_change, described_view};

macro_rules! integrations {
    ($($module:ident = $integration:ident, $path:literal, $history:literal, $change:literal, $view:literal;)*) => {
        $(mod $module {
            use super::*;

            /// What is changed: the core knows which fields there are, and the document shows them.
            #[derive(Deserialize)]
            #[serde(transparent)]
            pub(super) struct Change(Map<String, Value>);
            described_change!(Change, $change, Integration::$integration);

            /// Only for the document.
            pub(super) struct View;
            described_view!(View, $view, Integration::$integration);

            /// Get an integration's settings. Secrets are masked. The `ETag` header contains the version. Operators and
            /// admins.
            #[utoipa::path(get, path = $path, tag = "integrations",
                operation_id = concat!("get_", stringify!($module), "_integration"),
                params(("If-None-Match" = Option<String>, Header)),
                responses(
                    (status = 200, body = View),
                    (status = 400, description = "The request must select a single business unit."),
                ))]
            pub(super) async fn get(
                State(deps): State<Deps>,
                Caller(ctx): Caller,
                headers: HeaderMap,
            ) -> Result<Response, Problem> {
                show(&deps, &ctx, Integration::$integration, &headers).await
            }

            /// Update an integration's settings. Omitted fields are unchanged; `null` restores the default. Admins
            /// only.
            #[utoipa::path(put, path = $path, tag = "integrations",
                operation_id = concat!("update_", stringify!($module), "_integration"), request_body = Change,
                params(("If-Match" = String, Header)), responses((status = 200, body = View)))]
            pub(super) async fn update(
                State(deps): State<Deps>,
                Caller(ctx): Caller,
                seen: IfMatch,
                Body(change): Body<Change>,
            ) -> Result<Response, Problem> {
                edit(&deps, &ctx, Integration::$integration, seen, &change.0).await
            }

            /// Reset an integration to its defaults and delete its secrets. Admins only.
            #[utoipa::path(delete, path = $path, tag = "integrations",
                operation_id = concat!("reset_", stringify!($module), "_integration"),
                params(("If-Match" = String, Header)),
                responses(
                    (status = 204),
                    (status = 400, description = "The request must select a single business unit."),
                ))]
            pub(super) async fn delete(
                State(deps): State<Deps>,
                Caller(ctx): Caller,
                seen: IfMatch,
            ) -> Result<StatusCode, Problem> {
                config::service::delete_integration(&deps, &ctx, Integration::$integration, seen.version).await?;
                Ok(StatusCode::NO_CONTENT)
            }

            /// List the changes to an integration's settings. Secret values are omitted. Operators and admins.
            #[utoipa::path(get, path = $history, tag = "integrations",
                operation_id = concat!("list_", stringify!($module), "_integration_history"),
                params(PageQuery), responses(
                (status = 200, body = Page<HistoryEntry>),
                (status = 400, description = "The request must select a single business unit."),
            ))]
            pub(super) async fn history(
                State(deps): State<Deps>,
                Caller(ctx): Caller,
                Query(query): Query<PageQuery>,
            ) -> Result<Json<Page<HistoryEntry>>, Problem> {
                let page = query.page(&deps);
                let found = config::service::integration_history(&deps, &ctx, Integration::$integration, page);
                Ok(Json(found.await?))
            }

            pub(super) fn routes() -> Vec<Endpoint> {
                endpoints![get, update, delete, history]
            }
        })*

        /// The routes of every integration.
        pub(super) fn routes() -> Vec<Endpoint> {
            [tests::routes(), $($module::routes()),*].concat()
        }
    };
}

integrations! {
    checkov = CHECKOV, "/integrations/checkov", "/integrations/checkov/history", "CheckovChange", "CheckovView";
    opa = OPA, "/integrations/opa", "/integrations/opa/history", "OpaChange", "OpaView";
    infracost = INFRACOST, "/integrations/infracost", "/integrations/infracost/history", "InfracostChange",
        "InfracostView";
    budget = BUDGET, "/integrations/budget", "/integrations/budget/history", "BudgetChange", "BudgetView";
    drift = DRIFT, "/integrations/drift", "/integrations/drift/history", "DriftSettingsChange", "DriftSettingsView";
    inventory = INVENTORY, "/integrations/inventory", "/integrations/inventory/history", "InventorySettingsChange",
        "InventorySettingsView";
    promotion = PROMOTION, "/integrations/promotion", "/integrations/promotion/history", "PromotionChange",
        "PromotionView";
    slack = SLACK, "/integrations/slack", "/integrations/slack/history", "SlackChange", "SlackView";
    teams = TEAMS, "/integrations/teams", "/integrations/teams/history", "TeamsChange", "TeamsView";
    smtp = SMTP, "/integrations/smtp", "/integrations/smtp/history", "SmtpChange", "SmtpView";
    webhook = WEBHOOK, "/integrations/webhook", "/integrations/webhook/history", "WebhookChange", "WebhookView";
    infra_repo = INFRA_REPO, "/integrations/infra-repo", "/integrations/infra-repo/history", "InfraRepoChange",
        "InfraRepoView";
    notification = NOTIFICATION, "/integrations/notification", "/integrations/notification/history",
        "NotificationChange", "NotificationView";
}

async fn show(
    deps: &Deps,
    ctx: &Ctx,
    integration: &Integration,
    headers: &HeaderMap,
) -> Result<Response, Problem> {
    let view = config::service::get_integration(deps, ctx, integration).await?;
    etag::respond(headers, &view, Some(view.version))
}

async fn edit(
    deps: &Deps,
    ctx: &Ctx,
    integration: &Integration,
    seen: IfMatch,
    fields: &Map<String, Value>,
) -> Result<Response, Problem> {
    let view = config::service::update_integration(deps, ctx, integration, seen.version, fields).await?;
    etag::respond(
        &HeaderMap::new(),
        &warned(&view, config::warnings::of_fields(integration, fields)),
        Some(view.version),
    )
}
