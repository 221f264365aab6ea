//! Azure Resource Graph: the resources and resource groups of one subscription.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use plumbline_formats::assets::{ListedAsset, ListingPage};
use plumbline_sts::transport::Endpoint;
use reqwest::StatusCode;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::reply::Reply;
use crate::{ListError, TIMEOUT, non_empty};

const API: &str = "Azure Resource Graph";
const PUBLIC_ENDPOINT: &str = "https://management.azure.com";
const PATH: &str = "providers/Microsoft.ResourceGraph/resources";
const API_VERSION: &str = "2022-10-01";
const PAGE_ASSETS: u32 = 1_000;
/// Pages are stable only if the query is ordered by a unique column.
const QUERY: &str = "resourcecontainers | where type =~ 'microsoft.resources/subscriptions/resourcegroups' \
                     | project id, type, location, tags, managedBy \
                     | union (resources | project id, type, location, tags, managedBy) | order by id asc";
/// Returned with status 400 when the caller cannot read the subscription.
const NO_SUBSCRIPTION: &str = "NoValidSubscriptionsInQueryRequest";

pub(crate) struct ResourceGraph {
    endpoint: Endpoint,
    subscription_id: String,
    token: String,
    /// Set if the last response used up the query quota.
    quota_resets_at: Option<Instant>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Output {
    data: Vec<Row>,
    total_records: usize,
    /// `"true"` or `"false"`.
    result_truncated: String,
    #[serde(rename = "$skipToken")]
    skip_token: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Row {
    id: String,
    #[serde(rename = "type")]
    kind: Option<String>,
    location: Option<String>,
    tags: Option<BTreeMap<String, Value>>,
    managed_by: Option<String>,
}

impl ResourceGraph {
    pub(crate) fn new(
        subscription_id: &str,
        token: String,
        endpoint: Option<&str>,
    ) -> Result<Self, ListError> {
        let endpoint = Endpoint::new(endpoint.unwrap_or(PUBLIC_ENDPOINT), TIMEOUT)?;
        Ok(Self { endpoint, subscription_id: subscription_id.to_owned(), token, quota_resets_at: None })
    }

    pub(crate) async fn page(&mut self, cursor: Option<&str>) -> Result<ListingPage, ListError> {
        if let Some(wait) = self.quota_resets_at.and_then(|at| at.checked_duration_since(Instant::now())) {
            return Err(ListError::Throttled {
                reason: format!("the query quota of {API} is used up"),
                wait,
            });
        }
        let mut options = json!({ "$top": PAGE_ASSETS, "resultFormat": "objectArray" });
        let (rows_before, token) = cursor.map(split_cursor).unzip();
        if let Some(token) = token {
            options["$skipToken"] = token.into();
        }
        let input = json!({ "subscriptions": [self.subscription_id], "query": QUERY, "options": options });
        let request = self.endpoint.post(PATH, &[("api-version", API_VERSION)]);
        let reply = Reply::to(API, request.bearer_auth(&self.token).json(&input)).await?;
        if reply.status != StatusCode::OK {
            return Err(error(&reply, cursor));
        }
        self.quota_resets_at = quota_wait(&reply).map(|wait| Instant::now() + wait);
        let output: Output = reply.parse("data", &[])?;
        let rows = rows_before.unwrap_or(0) + output.data.len();
        // A repeated token must repeat the cursor, which is how a scan detects it.
        let next_cursor = non_empty(output.skip_token).map(|next| match cursor {
            Some(cursor) if token == Some(next.as_str()) => cursor.to_owned(),
            _ => format!("{rows}:{next}"),
        });
        // The flag alone proves nothing: it can be true on a complete last page. Nor does the count after the first page,
        // because the total changes during a scan.
        let is_flagged = !output.result_truncated.eq_ignore_ascii_case("false");
        if next_cursor.is_none() && rows < output.total_records && (is_flagged || cursor.is_none()) {
            return Err(ListError::Refused(format!(
                "{API} truncated the listing and returned no page token"
            )));
        }
        Ok(ListingPage {
            assets: output.data.into_iter().map(asset).collect(),
            next_cursor,
            project_number: None,
        })
    }
}

/// The number of rows before a page, and its token.
fn split_cursor(cursor: &str) -> (usize, &str) {
    cursor.split_once(':').and_then(|(rows, token)| Some((rows.parse().ok()?, token))).unwrap_or((0, cursor))
}

fn asset(row: Row) -> ListedAsset {
    // Tags are a dynamic column, so their values are not always strings.
    let tags = row.tags.into_iter().flatten().map(|(name, value)| match value {
        Value::String(text) => (name, text),
        Value::Null => (name, String::new()),
        other => (name, other.to_string()),
    });
    ListedAsset {
        id: row.id,
        asset_type: non_empty(row.kind),
        region: non_empty(row.location),
        tags: tags.collect(),
        managed_by: non_empty(row.managed_by),
    }
}

fn error(reply: &Reply, cursor: Option<&str>) -> ListError {
    let error = reply.field("error");
    // The outer code is often only `BadRequest`.
    let code = error["details"][0]["code"].as_str().or(error["code"].as_str()).unwrap_or_default();
    match reply.status {
        StatusCode::TOO_MANY_REQUESTS => reply.throttled(code, quota_wait(reply)),
        StatusCode::UNAUTHORIZED => reply
            .error(code, "the access token is invalid or expired; run the subscription's connection test"),
        // There is no documented code for a stale token. Any other invalid input also fails the restarted scan.
        StatusCode::BAD_REQUEST if cursor.is_some() && code != NO_SUBSCRIPTION => ListError::CursorExpired,
        _ => reply.error(code, "assign the Reader role on the subscription to the service principal"),
    }
}

/// The time until the query quota resets, if it is used up.
fn quota_wait(reply: &Reply) -> Option<Duration> {
    reply.header("x-ms-user-quota-remaining").filter(|remaining| *remaining == "0")?;
    let parts = reply.header("x-ms-user-quota-resets-after")?.splitn(3, ':');
    let parts = parts.map(|part| part.parse::<u8>().ok()).collect::<Option<Vec<_>>>()?;
    Some(Duration::from_secs(parts.into_iter().fold(0, |seconds, part| seconds * 60 + u64::from(part))))
}
