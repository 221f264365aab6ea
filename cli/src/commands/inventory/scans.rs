//! `plumb inventory scan`: requests scans, and waits for them and for the classification that follows.

use std::ops::ControlFlow;

use plumbline_core::state_backend::inventory::{InventoryScope, InventorySummary};
use serde_json::json;

use super::view;
use crate::api::{Page, routes};
use crate::app::App;
use crate::commands::watch;
use crate::outcome::Outcome;

pub(super) async fn scan(app: &App, account: Option<&str>, no_wait: bool) -> anyhow::Result<Outcome> {
    let call = app.client.call(routes::START_INVENTORY_SCAN, []).fields(json!({ "account_id": account }));
    let started = call.send().await?;
    let requested = started.read::<Page<InventoryScope>>()?.items;
    if requested.is_empty() {
        anyhow::bail!("this business unit has no cloud account to scan; register one with `plumb account`");
    }
    if no_wait {
        return app.show(&started, |screen, page: Page<InventoryScope>| view::scopes(screen, &page.items));
    }
    let finished = watch::until(app, "plumb inventory scans", async || {
        let mut scopes: Vec<InventoryScope> = app.client.call(routes::LIST_INVENTORY_SCANS, []).all().await?;
        scopes.retain(|scope| requested.iter().any(|wanted| wanted.id == scope.id));
        let left = scopes.iter().filter(|scope| scope.is_scanning).count();
        if left > 0 {
            let failing =
                scopes.iter().filter(|scope| scope.is_scanning).find_map(|scope| scope.stale_reason.as_ref());
            let error = failing.map(|reason| format!("; last error: {reason}")).unwrap_or_default();
            return Ok(ControlFlow::Continue(format!(
                "scanning; scopes left: {left} of {}{error}",
                scopes.len()
            )));
        }
        let call = app.client.call(routes::GET_INVENTORY_SUMMARY, []).query("account_id", account);
        let summary = call.send().await?;
        Ok(if summary.read::<InventorySummary>()?.is_classifying {
            ControlFlow::Continue("classifying assets".into())
        } else {
            ControlFlow::Break((scopes, summary))
        })
    });
    let Some((scopes, summary)) = finished.await? else { return Ok(Outcome::Interrupted) };
    app.show(&summary, |screen, summary: InventorySummary| {
        view::scopes(screen, &scopes)?;
        screen.print("")?;
        view::summary(screen, summary)
    })?;
    if scopes.len() < requested.len() {
        anyhow::bail!("an account was changed or removed during the scan; scan again");
    }
    Ok(Outcome::of(scopes.iter().all(|scope| scope.scanned_at.is_some() && scope.stale_reason.is_none())))
}
