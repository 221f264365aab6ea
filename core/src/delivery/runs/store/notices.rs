//! SQL of a run's notices.

use serde_json::{Value, json};

use crate::formats::ids::RunId;
use crate::formats::notices::{Notice, Notices, STEP_WARNING, UNADOPTED_STATE};
use crate::platform::db::{DbError, Query};

/// How executors up to 0.2.0 word their warning about unadopted state.
const UNADOPTED_WORDS: &str = "Plumbline has no state for this workspace";

/// The notices of a step. Executors up to 0.2.0 report only the `warnings` in its summary.
pub(crate) fn parse(list: Option<Value>, warnings: Option<Value>) -> Result<Notices, DbError> {
    if let Some(list) = list {
        return serde_json::from_value(list).map_err(|error| DbError::Row(format!("notices: {error}")));
    }
    let texts = warnings.iter().filter_map(Value::as_array).flatten().filter_map(Value::as_str);
    let code = |text: &str| if text.contains(UNADOPTED_WORDS) { UNADOPTED_STATE } else { STEP_WARNING };
    Ok(texts.map(|text| Notice::warning(code(text), text)).collect())
}

const CODES_OF_STEPS: &str = "
    SELECT DISTINCT notice ->> 'code' FROM run_steps, jsonb_array_elements(notices -> 'notices') notice WHERE run_id = $1";

/// The codes of the notices that the executor reported.
pub(crate) async fn codes_of_steps(query: &impl Query, run: RunId) -> Result<Vec<String>, DbError> {
    Ok(query.query(CODES_OF_STEPS, &[&run]).await?.iter().map(|row| row.get(0)).collect())
}

const REPLACE: &str = "
    UPDATE runs SET notices = $3::jsonb || (
        SELECT coalesce(jsonb_agg(list ORDER BY number), '[]') FROM jsonb_array_elements(notices) WITH ORDINALITY AS added (list, number)
        WHERE NOT jsonb_path_query_array(list, '$.notices[*].code') ?| $2)
    WHERE id = $1 AND ($3 <> '[]' OR jsonb_path_query_array(notices, '$[*].notices[*].code') ?| $2)";

/// Replaces the server's lists that include one of the codes.
pub(crate) async fn replace(
    query: &impl Query,
    run: RunId,
    codes: &[&str],
    with: &[Notice],
) -> Result<(), DbError> {
    let lists = Vec::from_iter((!with.is_empty()).then(|| Notices::from_iter(with.iter().cloned())));
    query.execute(REPLACE, &[&run, &codes, &json!(lists)]).await.map(drop)
}
