//! SQL of the changed directories that no opted-in workspace plans.

use serde_json::{Value, json};

use crate::delivery::directory_rules::DirectoryRule;
use crate::delivery::pull_requests::directories::opt_in_command;
use crate::delivery::pull_requests::model::UnplannedDirectory;
use crate::formats::ids::{PullRequestId, RepositoryId};
use crate::platform::db::{DbError, Query, Tx};
use crate::targets::changes::ImportWarning;
use crate::targets::workspaces::lookups;

const SET: &str = "
    UPDATE pull_requests SET unplanned_directories = $2, directory_rule_ids = $3, import_warnings = coalesce($4, import_warnings)
    WHERE id = $1";

/// Stores the directories, including those with a proposed workspace, and the rules that were applied to them.
pub(crate) async fn set(
    tx: &Tx<'_>,
    id: PullRequestId,
    all: &[UnplannedDirectory],
    rules: &[DirectoryRule],
    warnings: Option<Vec<ImportWarning>>,
) -> Result<(), DbError> {
    let mut rules = Vec::from_iter(rules.iter().map(|rule| rule.id));
    rules.sort();
    tx.execute(SET, &[&id, &json!(all), &rules, &warnings.map(|all| json!(all))]).await.map(drop)
}

const ADD_OVERTAKEN: &str = "
    UPDATE pull_requests SET overtaken_destroys = ARRAY(SELECT unnest(overtaken_destroys) WHERE head_sha = $2 UNION SELECT unnest($3))
    WHERE id = $1 AND overtaken_destroys || $3 <> '{}' RETURNING overtaken_destroys";

/// Returns all directories whose destroy was overtaken at this head. Must run before a new head is stored.
pub(crate) async fn add_overtaken(
    tx: &Tx<'_>,
    id: PullRequestId,
    head_sha: &str,
    directories: Vec<&str>,
) -> Result<Vec<String>, DbError> {
    Ok(tx
        .query_opt(ADD_OVERTAKEN, &[&id, &head_sha, &directories])
        .await?
        .map_or_else(Vec::new, |row| row.get(0)))
}

// A directory whose proposed workspace was deleted is unplanned again.
const OF_ALL: &str = "
    SELECT p.id, found.entry, named.name
    FROM pull_requests p CROSS JOIN jsonb_array_elements(p.unplanned_directories) WITH ORDINALITY AS found (entry, number)
    LEFT JOIN workspaces named ON named.id = (found.entry ->> 'workspace_id')::uuid AND found.entry ->> 'workspace_name' IS NOT NULL
    WHERE p.id = ANY ($1) AND NOT (found.entry @> '{\"is_new\": true}' AND found.entry ->> 'moved_from' IS NULL AND EXISTS (
        SELECT 1 FROM pull_request_workspaces l JOIN workspaces w ON w.id = l.workspace_id
        WHERE l.pull_request_id = p.id AND coalesce(
            w.id::text = found.entry ->> 'workspace_id',
            -- An entry with commands has no ID.
            w.tf_working_dir = found.entry ->> 'directory' AND found.entry -> 'commands' <> '[]')))
    ORDER BY p.id, found.number";

/// The directories of pull requests that have no proposed workspace. Workspaces have their current names.
pub(crate) async fn of_all(
    query: &impl Query,
    ids: Vec<PullRequestId>,
) -> Result<Vec<(PullRequestId, UnplannedDirectory)>, DbError> {
    let mut all = Vec::new();
    for row in query.query(OF_ALL, &[&ids]).await? {
        let mut entry: UnplannedDirectory = parse(row.get("entry"))?;
        let name =
            row.get::<_, Option<String>>("name").filter(|_| !entry.is_new && !entry.commands.is_empty());
        let opted_out = entry.workspace_id.filter(|_| name.is_some());
        entry.workspace_name = name.or(entry.workspace_name);
        all.push((row.get("id"), entry, opted_out));
    }
    let opted_out = Vec::from_iter(all.iter().filter_map(|(.., id)| *id));
    if !opted_out.is_empty() {
        let arguments = lookups::arguments(query, &opted_out).await?;
        for (entry, id) in all.iter_mut().filter_map(|(_, entry, id)| Some((entry, (*id)?))) {
            entry.commands = vec![opt_in_command(arguments.get(&id).unwrap_or(&id.to_string()))];
        }
    }
    Ok(all.into_iter().map(|(id, entry, _)| (id, entry)).collect())
}

const MERGED_ADDITIONS: &str = "SELECT count(*) FROM merged_additions($1, $2)";
const SET_COMPARED: &str =
    "UPDATE pull_requests SET compared_additions = $2 WHERE id = $1 AND compared_additions <> $2";

/// Must be read before the workspaces that are compared.
pub(crate) async fn merged_additions(
    query: &impl Query,
    repository: RepositoryId,
    branch: &str,
) -> Result<i64, DbError> {
    Ok(query.query_one(MERGED_ADDITIONS, &[&repository, &branch]).await?.get(0))
}

pub(crate) async fn set_compared(tx: &Tx<'_>, id: PullRequestId, additions: i64) -> Result<(), DbError> {
    tx.execute(SET_COMPARED, &[&id, &additions]).await.map(drop)
}

const OUTDATED: &str = include_str!("../sql/outdated.sql");

/// What has changed since a pull request's last comparison.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outdated {
    /// Its head, or the rules or workspaces of its directories.
    Own,
    /// Only the target branch.
    Others,
}

/// The open pull requests whose stacks must be compared again.
pub(crate) async fn outdated(
    query: &impl Query,
    repository: RepositoryId,
    only: Option<PullRequestId>,
) -> Result<Vec<(PullRequestId, Outdated)>, DbError> {
    let rows = query.query(OUTDATED, &[&repository, &only]).await?;
    Ok(rows
        .iter()
        .map(|row| (row.get(0), if row.get(1) { Outdated::Own } else { Outdated::Others }))
        .collect())
}

fn parse<T: serde::de::DeserializeOwned>(stored: Value) -> Result<T, DbError> {
    serde_json::from_value(stored).map_err(|error| DbError::Row(format!("unplanned_directories: {error}")))
}
