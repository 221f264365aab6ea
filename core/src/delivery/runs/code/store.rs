//! SQL for a run's code report and target, and for the Git host of a workspace.

use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::RunTarget;
use super::rules::{Checkout, Tool};
use crate::delivery::runs::pipeline::names;
use crate::formats::forges::ForgeKind;
use crate::formats::ids::{RunId, WorkspaceId};
use crate::formats::protocol::code::CodeReport;
use crate::formats::repositories::{CodeLinks, LocalRepos, RepoUrl, Transport};
use crate::platform::attempts::ExecutorCaller;
use crate::platform::db::{DbError, Query, Row};

/// The current target of the workspace `w`.
macro_rules! target {
    () => {
        "jsonb_build_object(
            'aws_account_id', nullif(w.aws_account_id, 'global'),
            'aws_account_name', (SELECT min(a.name) FROM aws_accounts a
                WHERE a.business_unit_id = w.business_unit_id AND a.account_id = w.aws_account_id),
            'other_aws_account_ids', (SELECT coalesce(jsonb_agg(DISTINCT p.value), '[]')
                FROM jsonb_each_text(w.aws_profiles) p WHERE p.value <> w.aws_account_id),
            'azure_subscription_id', w.azure_subscription_id,
            'gcp_project_id', w.gcp_project_id,
            'region', nullif(w.region, 'global'),
            'cluster_name', (SELECT c.name FROM clusters c WHERE c.id = w.cluster_id))"
    };
}

const SAVE: &str = concat!(
    "UPDATE runs r SET code = $2, settings_md5 = ",
    include_str!("../sql/settings.sql"),
    ", target = ",
    target!(),
    " FROM workspaces w, tasks t
      WHERE r.id = $1 AND w.id = r.workspace_id AND t.id = $3 AND t.lease_token = $4 AND t.status = 'running'"
);

/// Returns `false` if the attempt has lost its lease.
pub(super) async fn save(
    query: &impl Query,
    caller: &ExecutorCaller,
    report: &CodeReport,
) -> Result<bool, DbError> {
    let (report, lease) = (json!(report), caller.lease);
    Ok(query.execute(SAVE, &[&caller.run_id, &report, &lease.task_id, &lease.token]).await? > 0)
}

// An ended run keeps the target that it had, because the workspace may have moved since.
const FIND: &str = concat!(
    "SELECT r.workspace_id, r.commit_sha, r.code, r.base_sha IS NOT NULL AS is_merge, w.kind = 'helm' AS is_helm,
        r.backend ->> 'wrapper' IS NOT NULL AS is_wrapped,
        (r.helm_release ->> 'namespace') || '/' || (r.helm_release ->> 'name') AS helm_release,
        (SELECT min(s.summary ->> 'chart_directory') FROM run_steps s WHERE s.run_id = r.id AND s.name = $2) AS chart,
        CASE WHEN r.completed_at IS NOT NULL THEN r.target ELSE ",
    target!(),
    " END AS target
     FROM runs r JOIN workspaces w ON w.id = r.workspace_id WHERE r.id = $1"
);

pub(super) async fn find(
    query: &impl Query,
    id: RunId,
) -> Result<Option<(Checkout, Option<RunTarget>)>, DbError> {
    let Some(row) = query.query_opt(FIND, &[&id, &names::CONFIGURATION]).await? else { return Ok(None) };
    let tool = match (row.get("is_helm"), row.get("is_wrapped")) {
        (true, _) => Tool::Helm(row.get("chart")),
        (false, true) => Tool::Terragrunt,
        (false, false) => Tool::Terraform,
    };
    // Without a report, any file of a pull request's merge may differ from its head.
    let other_paths = Vec::from_iter(row.get::<_, bool>("is_merge").then(String::new));
    let report = decoded(&row, "code").unwrap_or(CodeReport { other_paths, ..CodeReport::default() });
    let target = decoded::<RunTarget>(&row, "target")
        .map(|target| RunTarget { helm_release: row.get("helm_release"), ..target });
    let links = find_links(query, row.get("workspace_id")).await?;
    Ok(Some((Checkout { commit: row.get("commit_sha"), links, tool, report }, target)))
}

const HOST: &str = "
    SELECT w.repo_url, r.url, r.forge, g.host
    FROM workspaces w
    LEFT JOIN repositories r ON r.id = w.repository_id AND w.linked_url = w.repo_url
    LEFT JOIN git_credentials g ON g.id = r.api_credential_id
    WHERE w.id = $1";

/// The links of a workspace's repository. `None` if its Git host's product is unknown.
pub(crate) async fn find_links(query: &impl Query, id: WorkspaceId) -> Result<Option<CodeLinks>, DbError> {
    let Some(row) = query.query_opt(HOST, &[&id]).await? else { return Ok(None) };
    let url = |column: &str| RepoUrl::parse(row.get::<_, Option<&str>>(column)?, LocalRepos::Refused).ok();
    // An HTTP URL has the web server's scheme, port and path, which an SSH URL lacks.
    let url = [url("repo_url"), url("url")].into_iter().flatten();
    let url = url.min_by_key(|url| url.transport() != Transport::Http);
    let forge = row.get::<_, Option<&str>>("forge").and_then(ForgeKind::parse).unwrap_or(ForgeKind::None);
    Ok(url.and_then(|url| CodeLinks::of(&url, forge, row.get("host"))))
}

fn decoded<T: DeserializeOwned>(row: &Row, column: &str) -> Option<T> {
    serde_json::from_value(row.get::<_, Option<Value>>(column)?).ok()
}
