//! Azure Resource Graph. It does not evaluate the query.

use axum::response::{IntoResponse as _, Response};
use plumbline_core::formats::assets::ListedAsset;
use serde_json::{Value, json};

use super::{Clouds, ERROR_MESSAGE, Fault, Request, json, page_size};

pub(super) const PATH: &str = "/providers/Microsoft.ResourceGraph/resources";

pub(super) fn resources(clouds: &mut Clouds, request: &Request) -> Result<Response, Fault> {
    request.require_bearer()?;
    let input = request.json()?;
    let is_ordered = input["query"].as_str().is_some_and(|query| query.ends_with("order by id asc"));
    if request.query("api-version").is_none() || !input["subscriptions"][0].is_string() || !is_ordered {
        return Err(Fault::InvalidInput);
    }
    let (options, all) = (&input["options"], clouds.azure.clone());
    let total = all.len();
    let page = clouds.page(
        "azure",
        all,
        options["$skipToken"].as_str(),
        page_size(&options["$top"], 100, 1_000)?,
    )?;
    let rows: Vec<Value> = page.assets.iter().map(row).collect();
    let mut output = json!({ "totalRecords": total, "count": rows.len(), "data": rows, "facets": [], "resultTruncated": "false" });
    match page.next {
        Some(_) if clouds.settings.azure_truncates => output["resultTruncated"] = "true".into(),
        Some(next) => output["$skipToken"] = next.into(),
        // Microsoft documents this for a page with fewer rows than were requested.
        None => output["resultTruncated"] = "true".into(),
    }
    Ok((quota(clouds.settings.azure_quota_is_used_up), json(200, output)).into_response())
}

pub(super) fn error(fault: Fault) -> Response {
    let (status, code) = match fault {
        Fault::ExpiredCredentials => (401, "ExpiredAuthenticationToken"),
        Fault::Denied => (403, "AccessDenied"),
        Fault::Throttled => (429, "RateLimiting"),
        Fault::Unavailable => (503, "ServiceUnavailable"),
        _ => (400, "BadRequest"),
    };
    let body = json!({ "error": { "code": code, "message": ERROR_MESSAGE } });
    (quota(fault == Fault::Throttled), json(status, body)).into_response()
}

/// Absent text is an empty string, and absent tags are null.
fn row(asset: &ListedAsset) -> Value {
    let [kind, location, managed_by] =
        [&asset.asset_type, &asset.region, &asset.managed_by].map(|text| text.as_deref().unwrap_or_default());
    let tags = (!asset.tags.is_empty()).then_some(&asset.tags);
    json!({ "id": asset.id, "type": kind, "location": location, "tags": tags, "managedBy": managed_by })
}

fn quota(is_used_up: bool) -> [(&'static str, &'static str); 2] {
    let (remaining, resets_after) = if is_used_up { ("0", "00:01:00") } else { ("14", "00:00:05") };
    [("x-ms-user-quota-remaining", remaining), ("x-ms-user-quota-resets-after", resets_after)]
}
