//! SQL of executed commands and their replies. A reply is shown at least once, and then until it no longer applies.

use crate::delivery::pull_requests::model::Posted;
use crate::formats::ids::PullRequestId;
use crate::platform::db::{DbError, Query, Tx};

const EXECUTED: &str = "SELECT comment_id FROM pull_request_commands WHERE pull_request_id = $1";

/// The IDs of the comments that were executed.
pub(crate) async fn executed(query: &impl Query, id: PullRequestId) -> Result<Vec<i64>, DbError> {
    Ok(query.query(EXECUTED, &[&id]).await?.iter().map(|row| row.get(0)).collect())
}

const ADD: &str = "
    INSERT INTO pull_request_commands (business_unit_id, pull_request_id, sync_version, comment_id, login, reply, is_refused)
    SELECT business_unit_id, id, sync_version, $2, $3, $4, $5 FROM pull_requests WHERE id = $1";

/// Records a command as executed. The next report shows the reply, and reacts to the comment unless it was refused.
pub(crate) async fn add(
    tx: &Tx<'_>,
    id: PullRequestId,
    posted: &Posted,
    reply: Option<&str>,
    is_refused: bool,
) -> Result<(), DbError> {
    tx.execute(ADD, &[&id, &posted.comment_id, &posted.author.login, &reply, &is_refused]).await.map(drop)
}

const IGNORE: &str = "
    INSERT INTO pull_request_commands (business_unit_id, pull_request_id, sync_version, comment_id, login, is_acknowledged)
    SELECT business_unit_id, id, sync_version, unnest($2), '', true FROM pull_requests WHERE id = $1";

/// Records comments as executed, without a reply or a reaction.
pub(crate) async fn ignore(tx: &Tx<'_>, id: PullRequestId, comments: &[i64]) -> Result<(), DbError> {
    if comments.is_empty() { Ok(()) } else { tx.execute(IGNORE, &[&id, &comments]).await.map(drop) }
}

const RETIRE: &str = "
    UPDATE pull_request_commands SET reply = NULL
    WHERE pull_request_id = $1 AND reply IS NOT NULL AND is_acknowledged AND ($2::text IS NULL OR login = $2)";

/// Removes the replies that have been shown, to one user or to all.
pub(crate) async fn retire(tx: &Tx<'_>, id: PullRequestId, login: Option<&str>) -> Result<(), DbError> {
    tx.execute(RETIRE, &[&id, &login]).await.map(drop)
}

const CURRENT: &str = "
    SELECT login, reply FROM pull_request_commands WHERE pull_request_id = $1 AND reply IS NOT NULL
    GROUP BY login, reply ORDER BY max(sync_version), max(comment_id)";

/// Logins and replies, oldest first and without repeats.
pub(crate) async fn current(query: &impl Query, id: PullRequestId) -> Result<Vec<(String, String)>, DbError> {
    Ok(query.query(CURRENT, &[&id]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}

const UNACKNOWLEDGED: &str = "
    SELECT comment_id, is_refused FROM pull_request_commands WHERE pull_request_id = $1 AND NOT is_acknowledged
    ORDER BY comment_id";

/// The comments that no report has answered, and whether each was refused.
pub(crate) async fn unacknowledged(
    query: &impl Query,
    id: PullRequestId,
) -> Result<Vec<(i64, bool)>, DbError> {
    Ok(query.query(UNACKNOWLEDGED, &[&id]).await?.iter().map(|row| (row.get(0), row.get(1))).collect())
}

const ACKNOWLEDGE: &str =
    "UPDATE pull_request_commands SET is_acknowledged = true WHERE pull_request_id = $1 AND comment_id = $2";

pub(crate) async fn acknowledge(
    query: &impl Query,
    id: PullRequestId,
    comment_id: i64,
) -> Result<(), DbError> {
    query.execute(ACKNOWLEDGE, &[&id, &comment_id]).await.map(drop)
}
