//! Reads the grants and rules that select workspaces. Their features belong to other domains.

use tokio_postgres::types::Json;

use super::selections::{Reach, Selection, SelectionKind};
use crate::formats::ids::{BusinessUnitId, WorkspaceId};
use crate::formats::text::truncate;
use crate::platform::db::{DbError, Query, Row, word};
use crate::platform::selectors::{self, Selector};

/// Characters of a selector that a summary repeats.
const SELECTOR_CHARS_MAX: usize = 200;

const OF_UNIT: &str = "
    SELECT 'grant' AS kind, g.id, coalesce(t.name, u.email) AS name, g.selector, g.rights,
           NULL::uuid AS workspace_id, NULL::text AS environment
    FROM grants g LEFT JOIN teams t ON t.id = g.team_id LEFT JOIN users u ON u.id = g.user_id
    WHERE g.business_unit_id = $1
    UNION ALL SELECT 'auto_apply', id, name, selector, NULL, NULL, NULL FROM auto_apply_rules WHERE business_unit_id = $1
    UNION ALL SELECT 'drift_repair', id, name, selector, NULL, NULL, NULL FROM drift_repair_rules WHERE business_unit_id = $1
    UNION ALL SELECT 'approval_rule', id, name, selector, NULL, workspace_id, environment FROM approval_rules
    WHERE business_unit_id = $1
    ORDER BY id";

pub(super) async fn of_unit(query: &impl Query, unit: BusinessUnitId) -> Result<Vec<Selection>, DbError> {
    query.query(OF_UNIT, &[&unit]).await?.iter().map(read).collect()
}

const APPROVAL_RULES: &str = "
    SELECT 'approval_rule' AS kind, id, name, selector, workspace_id, environment FROM approval_rules
    WHERE business_unit_id = $1 ORDER BY id";

pub(super) async fn approval_rules(
    query: &impl Query,
    unit: BusinessUnitId,
) -> Result<Vec<Selection>, DbError> {
    query.query(APPROVAL_RULES, &[&unit]).await?.iter().map(read).collect()
}

// Includes paused schedules, which any operator can resume.
const APPROVING_SCHEDULES: &str = "
    SELECT 'schedule' AS kind, id, name, command FROM schedules WHERE workspace_id = $1 AND auto_approve ORDER BY id";

/// The workspace's schedules that approve their own runs.
pub(super) async fn approving_schedules(
    query: &impl Query,
    id: WorkspaceId,
) -> Result<Vec<Selection>, DbError> {
    query.query(APPROVING_SCHEDULES, &[&id]).await?.iter().map(read).collect()
}

fn read(row: &Row) -> Result<Selection, DbError> {
    let (kind, name): (_, String) = (word(row, "kind", SelectionKind::parse)?, row.get("name"));
    let permits = |what: String| -> Result<_, DbError> {
        let Json(selector) = row.try_get::<_, Json<Selector>>("selector")?;
        let summary = format!("{what} ({})", truncate(&selector.to_string(), SELECTOR_CHARS_MAX));
        Ok((summary, Reach::Permits(selector)))
    };
    let (summary, reach) = match kind {
        SelectionKind::Grant => {
            permits(format!("grant of {} to {name}", row.get::<_, Vec<&str>>("rights").join(", ")))?
        }
        SelectionKind::AutoApply => permits(format!("auto-apply rule {name}"))?,
        SelectionKind::DriftRepair => permits(format!("drift repair rule {name}"))?,
        SelectionKind::Schedule => {
            let summary =
                format!("schedule {name}, which approves its own {} runs", row.get::<_, &str>("command"));
            (summary, Reach::Permits(Selector::default()))
        }
        SelectionKind::ApprovalRule => {
            (format!("approval rule {name}"), Reach::Restricts(selectors::store::restriction(row)?))
        }
    };
    Ok(Selection { kind, id: row.get("id"), name, summary, reach })
}
