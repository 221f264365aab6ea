//! A run's notices. Each step holds those of its last attempt, and the run holds those that the server added.

use serde_json::{Value, json};

use super::reports::require_lease;
use crate::Deps;
use crate::delivery::runs::RunError;
use crate::delivery::runs::tasks::step_phase;
use crate::formats::ids::RunId;
use crate::formats::notices::{Notice, Notices, STEP_WARNING, UNADOPTED_STATE};
use crate::platform::attempts::{self, ExecutorCaller};
use crate::platform::db::{DbError, Query, Row};

/// How executors up to 0.2.0 word their warning about unadopted state.
const UNADOPTED_WORDS: &str = "Plumbline has no state for this workspace";

const SET_OF_STEP: &str = "
    UPDATE run_steps s SET notices = $4
    FROM tasks t
    WHERE s.run_id = $1 AND s.position = $2 AND s.phase = $3
      AND t.id = $5 AND t.lease_token = $6 AND t.status = 'running'";

/// Replaces the notices of a step with those that its executor reports.
pub async fn report(
    deps: &Deps,
    caller: &ExecutorCaller,
    position: i16,
    reported: Notices,
) -> Result<(), RunError> {
    require_lease(caller)?;
    let mut bounded = Notices::default();
    bounded.merge(reported);
    let (phase, lease, list) = (step_phase(caller.phase).as_str(), caller.lease, json!(bounded));
    let conn = deps.db.conn().await?;
    let written = conn
        .execute(SET_OF_STEP, &[&caller.run_id, &position, &phase, &list, &lease.task_id, &lease.token])
        .await?;
    if written > 0 {
        Ok(())
    } else if attempts::still_holds(&conn, caller).await? {
        Err(RunError::NotFound("step in this run phase"))
    } else {
        Err(RunError::LeaseLost)
    }
}

const ADD: &str = "UPDATE runs SET notices = notices || $2 WHERE id = $1 AND NOT notices @> $2";

/// Adds notices of the server to a run, whose row this locks. Adding the same notices again changes nothing. They are
/// not redacted, so they must not hold values.
pub async fn add(query: &impl Query, run: RunId, notices: &[Notice]) -> Result<(), DbError> {
    if !notices.is_empty() {
        let lists = json!([Notices::from_iter(notices.iter().cloned())]);
        query.execute(ADD, &[&run, &lists]).await?;
    }
    Ok(())
}

/// The stored notices of a run, errors first, with their details.
pub async fn of(query: &impl Query, run: RunId) -> Result<Vec<Notice>, DbError> {
    Ok(stored(query, run).await?.notices)
}

const STORED: &str = "
    SELECT position::bigint, notices, summary -> 'warnings' AS warnings
    FROM run_steps WHERE run_id = $1 AND (notices IS NOT NULL OR summary -> 'warnings' IS NOT NULL)
    UNION ALL
    SELECT 1000 + added.number, added.list, NULL
    FROM runs, jsonb_array_elements(notices) WITH ORDINALITY AS added (list, number) WHERE id = $1
    ORDER BY 1";

async fn stored(query: &impl Query, run: RunId) -> Result<Notices, DbError> {
    let mut all = Notices::default();
    for row in query.query(STORED, &[&run]).await? {
        all.merge(list(&row)?);
    }
    Ok(all)
}

fn list(row: &Row) -> Result<Notices, DbError> {
    if let Some(list) = row.get::<_, Option<Value>>("notices") {
        return serde_json::from_value(list).map_err(|error| DbError::Row(format!("notices: {error}")));
    }
    // Executors up to 0.2.0 report only the warnings in a step's summary.
    let warnings: Option<Value> = row.get("warnings");
    let texts = warnings.iter().filter_map(Value::as_array).flatten().filter_map(Value::as_str);
    let code = |text: &str| if text.contains(UNADOPTED_WORDS) { UNADOPTED_STATE } else { STEP_WARNING };
    Ok(texts.map(|text| Notice::warning(code(text), text)).collect())
}
