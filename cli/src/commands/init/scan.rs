//! Offers a less strict scan to a business unit in which nobody has configured it.

use serde_json::{Value, json};

use super::InitArgs;
use super::questions::Questions;
use crate::api::{Document, routes};
use crate::app::App;
use crate::commands::runs;

pub(super) const BLOCK_ON: [&str; 2] = ["serious", "all"];
pub(super) const ORDER: [&str; 2] = ["beside_plan", "before_plan"];

const BLOCK_ON_QUESTION: &str =
    "In this business unit, block runs on `serious` scan findings only, or on `all`?";
const ORDER_QUESTION: &str =
    "Scan `beside_plan` (blocked code is still planned, with credentials) or `before_plan`?";

/// The strict choices are stored too, so that the questions are asked once.
pub(super) struct Change {
    seen: Document,
    block_on: String,
    order: String,
}

pub(super) fn ask(
    app: &App,
    args: &InitArgs,
    seen: Document,
    questions: &mut Questions,
) -> anyhow::Result<Option<Change>> {
    let current: Value = seen.read()?;
    let (block_on, order) = (args.block_on.as_deref(), args.scan_order.as_deref());
    let is_offered =
        current["updated_at"].is_null() && current["mode"] == "enforce" && current["block_on"] == "all";
    if !is_offered {
        let ignored = [("block_on", block_on), ("order", order)].into_iter().filter_map(|(field, given)| {
            let given = given.filter(|given| current[field] != *given)?;
            Some(format!(
                "The scan is already configured. To change it: plumb integration set checkov {field}={given}"
            ))
        });
        runs::warn(&app.screen, ignored);
        return Ok(None);
    }
    let block_on = questions.choose(BLOCK_ON_QUESTION, ("--block-on", block_on), &BLOCK_ON)?;
    let order = questions.choose(ORDER_QUESTION, ("--scan-order", order), &ORDER)?;
    Ok(block_on.zip(order).map(|(block_on, order)| Change { seen, block_on, order }))
}

impl Change {
    pub(super) async fn store(self, app: &App) -> anyhow::Result<()> {
        let Self { seen, block_on, order } = self;
        let body = json!({ "block_on": block_on, "order": order });
        app.client.call(routes::UPDATE_CHECKOV, []).if_match(&seen).body(body).send().await?;
        // Printed even with --quiet: it changes a safeguard of other workspaces too.
        eprintln!(
            "Set the scan of the whole business unit: plumb integration set checkov block_on={block_on} order={order}"
        );
        Ok(())
    }
}
