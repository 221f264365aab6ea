//! Applies `--yes`, `--block-on` and `--scan-order` to a business unit whose scan is not configured.

use serde_json::{Value, json};

use super::InitArgs;
use crate::api::{Document, routes};
use crate::app::App;

pub(super) const BLOCK_ON: [&str; 2] = ["serious", "all"];
pub(super) const ORDER: [&str; 2] = ["beside_plan", "before_plan"];

pub(super) async fn configure(app: &App, args: &InitArgs, seen: &Document) -> anyhow::Result<()> {
    let current: Value = seen.read()?;
    let (block_on, order) = (args.block_on.as_deref(), args.scan_order.as_deref());
    let is_unconfigured =
        current["updated_at"].is_null() && current["mode"] == "enforce" && current["block_on"] == "all";
    if !is_unconfigured {
        let ignored = [("block_on", block_on), ("order", order)].into_iter().filter_map(|(field, given)| {
            let given = given.filter(|given| current[field] != *given)?;
            Some(format!(
                "The scan is already configured. To change it: plumb integration set checkov {field}={given}"
            ))
        });
        app.screen.warn_all(ignored);
        return Ok(());
    }
    if !args.yes && block_on.or(order).is_none() {
        return Ok(());
    }
    let default = |[relaxed, strict]: [&'static str; 2]| if args.yes { relaxed } else { strict };
    let (block_on, order) = (block_on.unwrap_or(default(BLOCK_ON)), order.unwrap_or(default(ORDER)));
    let body = json!({ "block_on": block_on, "order": order });
    app.client.call(routes::UPDATE_CHECKOV, []).if_match(seen).body(body).send().await?;
    app.screen.tell(&format!(
        "Set the scan of the whole business unit: plumb integration set checkov block_on={block_on} order={order}"
    ));
    Ok(())
}
