//! SQL of run lists.

use chrono::{DateTime, Utc};
use uuid::Uuid;

use super::stored_run;
use crate::delivery::runs::{Run, RunSearch, RunStatus};
use crate::formats::ids::BusinessUnitId;
use crate::formats::protocol::RunCommand;
use crate::platform::db::{DbError, Param, Query};
use crate::platform::page::PageRequest;

/// A [`RunSearch`] with further conditions. A run must meet all of them.
#[derive(Clone, Debug, Default)]
pub struct RunQuery {
    /// Workspace, statuses, command and origin.
    pub search: RunSearch,
    /// Each word starts a word of the message, commit subject, branch or commit ID, or each starts a word of the pull
    /// request's title.
    pub text: Option<String>,
    /// The workspace's current environment.
    pub environment: Option<String>,
    /// Created at or after this time.
    pub from: Option<DateTime<Utc>>,
    /// Created before this time.
    pub to: Option<DateTime<Utc>>,
}

macro_rules! filters {
    () => {
        " WHERE ($1::uuid IS NULL OR r.business_unit_id = $1)
            AND ($2::uuid IS NULL OR r.workspace_id = $2)
            AND ($3::text IS NULL OR r.status = $3)
            AND ($4::text IS NULL OR r.command = $4)
            AND ($5::uuid IS NULL OR r.id < $5)
            AND ($6::uuid[] IS NULL OR r.workspace_id = ANY ($6))
            AND ($8::text[] IS NULL OR r.status = ANY ($8))
            AND ($9::text IS NULL OR r.trigger_source = $9)
            AND ($10::uuid IS NULL OR r.triggered_by = $10)
            AND ($11::uuid IS NULL OR r.pull_request_id = $11)
            AND ($12::timestamptz IS NULL OR r.created_at >= $12)
            AND ($13::timestamptz IS NULL OR r.created_at < $13)"
    };
}

// Marks each quoted word of the parsed text as a prefix. The text itself is never read as query syntax.
macro_rules! with_terms {
    () => {
        "WITH terms AS (
            SELECT regexp_replace(
                plainto_tsquery('simple', regexp_replace($14::text, '[[:punct:]]+', ' ', 'g'))::text,
                '''(?= |$)', ''':*', 'g')::tsquery AS prefixes)"
    };
}

// The expressions must stay those of `runs_by_words` and `pull_requests_by_words`.
macro_rules! has_terms {
    () => {
        " (to_tsvector('simple', regexp_replace(
                coalesce(r.message, '') || ' ' || coalesce(r.commit_subject, '') || ' ' || r.branch || ' '
                    || coalesce(r.commit_sha, ''),
                '[[:punct:]]+', ' ', 'g')) @@ (SELECT prefixes FROM terms)
            OR r.pull_request_id = ANY (ARRAY(
                SELECT id FROM pull_requests
                WHERE ($1::uuid IS NULL OR business_unit_id = $1)
                  AND to_tsvector('simple', regexp_replace(title, '[[:punct:]]+', ' ', 'g'))
                      @@ (SELECT prefixes FROM terms))))"
    };
}

macro_rules! select_found {
    () => {
        concat!(
            " SELECT ",
            run_columns!(),
            " FROM runs r",
            held!(),
            " WHERE r.id = ANY (ARRAY(SELECT id FROM found ORDER BY id DESC LIMIT $7)) ORDER BY r.id DESC"
        )
    };
}

const LIST: &str =
    concat!("SELECT ", run_columns!(), " FROM runs r", held!(), filters!(), " ORDER BY r.id DESC LIMIT $7");

// For a common word, such as a default branch, the index would return most of the table. The newest runs fill a page.
const SEARCH_NEWEST: &str = concat!(
    with_terms!(),
    ", found AS (SELECT id FROM (SELECT * FROM runs r",
    filters!(),
    " ORDER BY r.id DESC LIMIT 1000) r WHERE",
    has_terms!(),
    ")",
    select_found!()
);

// Materialized, so that the planner does not parse the text of every run to serve the order.
const SEARCH_ALL: &str = concat!(
    with_terms!(),
    ", found AS MATERIALIZED (SELECT id FROM runs r",
    filters!(),
    " AND",
    has_terms!(),
    ")",
    select_found!()
);

/// One more than a page holds, if there is one. The caller resolves the environment into `only`.
pub(crate) async fn list(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    only: Option<Vec<Uuid>>,
    wanted: &RunQuery,
    page: PageRequest,
) -> Result<Vec<Run>, DbError> {
    let search = &wanted.search;
    let words: Vec<&str> = search.statuses.iter().map(|status| status.as_str()).collect();
    let (status, statuses) = match (search.filter.status.map(RunStatus::as_str), words.len()) {
        (status, 0) => (status, None),
        // Only an equality lets Postgres read `runs_by_status` in order.
        (None, 1) => (Some(words[0]), None),
        (status, _) => (status, Some(words)),
    };
    let command = search.filter.command.map(RunCommand::as_str);
    let limit = page.limit + 1;
    let text = wanted.text.as_deref().filter(|text| !text.trim().is_empty());
    let params: [&dyn Param; 14] = [
        &unit,
        &search.filter.workspace_id,
        &status,
        &command,
        &page.cursor,
        &only,
        &limit,
        &statuses,
        &search.trigger,
        &search.triggered_by,
        &search.pull_request_id,
        &wanted.from,
        &wanted.to,
        &text,
    ];
    let rows = if text.is_none() {
        query.query(LIST, &params[..13]).await?
    } else {
        let newest = query.query(SEARCH_NEWEST, &params).await?;
        if i64::try_from(newest.len()) == Ok(limit) {
            newest
        } else {
            query.query(SEARCH_ALL, &params).await?
        }
    };
    rows.iter().map(|row| stored_run(row).map(|stored| stored.run)).collect()
}

const IN_ENVIRONMENT: &str = "
    SELECT id FROM workspaces
    WHERE ($1::uuid IS NULL OR business_unit_id = $1) AND ($2::uuid[] IS NULL OR id = ANY ($2)) AND environment = $3";

/// A statement of its own, so that the list is planned for the number of workspaces.
pub(crate) async fn in_environment(
    query: &impl Query,
    unit: Option<BusinessUnitId>,
    only: Option<Vec<Uuid>>,
    environment: &str,
) -> Result<Vec<Uuid>, DbError> {
    let rows = query.query(IN_ENVIRONMENT, &[&unit, &only, &environment]).await?;
    Ok(rows.iter().map(|row| row.get(0)).collect())
}
