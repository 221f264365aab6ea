//! Remembers when the comment first showed each plan, on the forge's clock, so that reviews can be compared with it.

use crate::Deps;
use crate::delivery::pull_requests::model::Report;
use crate::delivery::pull_requests::{rules, store};
use crate::delivery::repositories::access::interrupted;
use crate::formats::links;
use crate::targets::forges::{Forge, ForgeError};

/// Call this once the forge has `body`, the comment of `report`, unless that leaves something out for lack of room.
pub(super) async fn record(
    deps: &Deps,
    forge: &dyn Forge,
    report: &Report,
    comment_id: i64,
    body: &str,
) -> Result<(), ForgeError> {
    let (Some(since), id) = (report.automation.reviews_since, report.pull.id) else { return Ok(()) };
    let mut shown =
        async { store::reviews::shown_plans(&deps.db.conn().await?, id).await }.await.map_err(interrupted)?;
    let (mut current, mut new) = (Vec::new(), Vec::new());
    for row in &report.rows {
        let Some((plan, key)) =
            row.plan.as_ref().and_then(|plan| Some((plan, rules::shown_plan_key(plan, since)?)))
        else {
            continue;
        };
        let is_whole = row.changes_left_out == 0 && body.contains(&links::run(&report.public_url, plan.id));
        if is_whole && !shown.contains_key(&key) {
            new.push(key.clone());
        }
        current.push(key);
    }
    if new.is_empty() {
        return Ok(());
    }
    let at = forge.comment_time(report.pull.number, comment_id).await?;
    shown.retain(|key, _| current.contains(key));
    shown.extend(new.into_iter().map(|key| (key, at)));
    let stored = async { store::reviews::set_shown_plans(&deps.db.conn().await?, id, &shown).await };
    stored.await.map_err(interrupted)
}
