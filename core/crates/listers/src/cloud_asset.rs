//! `searchAllResources` of the Google Cloud Asset API: the resources of one project.

use std::collections::BTreeMap;

use plumbline_formats::assets::{ListedAsset, ListingPage};
use plumbline_formats::text::percent_encode;
use plumbline_sts::transport::Endpoint;
use reqwest::StatusCode;
use serde::Deserialize;

use crate::reply::Reply;
use crate::{ListError, TIMEOUT, non_empty};

const API: &str = "the Google Cloud Asset API";
const PUBLIC_ENDPOINT: &str = "https://cloudasset.googleapis.com";
const PAGE_ASSETS: &str = "500";
const READ_MASK: &str = "name,assetType,project,location,labels";

pub(crate) struct CloudAsset {
    endpoint: Endpoint,
    path: String,
    token: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Output {
    results: Option<Vec<Resource>>,
    next_page_token: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Resource {
    name: String,
    asset_type: Option<String>,
    /// `projects/NUMBER`.
    project: Option<String>,
    location: Option<String>,
    labels: Option<BTreeMap<String, String>>,
}

impl CloudAsset {
    pub(crate) fn new(project_id: &str, token: String, endpoint: Option<&str>) -> Result<Self, ListError> {
        let endpoint = Endpoint::new(endpoint.unwrap_or(PUBLIC_ENDPOINT), TIMEOUT)?;
        Ok(Self {
            endpoint,
            path: format!("v1/projects/{}:searchAllResources", percent_encode(project_id)),
            token,
        })
    }

    pub(crate) async fn page(&self, cursor: Option<&str>) -> Result<ListingPage, ListError> {
        let mut query = vec![("pageSize", PAGE_ASSETS), ("readMask", READ_MASK)];
        query.extend(cursor.map(|cursor| ("pageToken", cursor)));
        let reply = Reply::to(API, self.endpoint.get(&self.path, &query).bearer_auth(&self.token)).await?;
        if reply.status != StatusCode::OK {
            return Err(error(&reply, cursor));
        }
        let output: Output = reply.parse("results", &["nextPageToken"])?;
        let resources = output.results.unwrap_or_default();
        let number =
            resources.iter().find_map(|resource| resource.project.as_deref()?.strip_prefix("projects/"));
        let project_number = non_empty(number.map(str::to_owned));
        let assets = resources.into_iter().map(|resource| ListedAsset {
            id: resource.name,
            asset_type: non_empty(resource.asset_type),
            region: non_empty(resource.location),
            tags: resource.labels.unwrap_or_default(),
            managed_by: None,
        });
        Ok(ListingPage {
            assets: assets.collect(),
            next_cursor: non_empty(output.next_page_token),
            project_number,
        })
    }
}

fn error(reply: &Reply, cursor: Option<&str>) -> ListError {
    let error = reply.field("error");
    let status = error["status"].as_str().unwrap_or_default();
    // An `ErrorInfo` detail is more specific than the status.
    let reason =
        error["details"].as_array().into_iter().flatten().find_map(|detail| detail["reason"].as_str());
    let code = reason.unwrap_or(status);
    let advice = match (status, code) {
        // There is no code for an expired token. Any other invalid input also fails the restarted scan.
        ("INVALID_ARGUMENT", _) if cursor.is_some() => return ListError::CursorExpired,
        ("UNAUTHENTICATED", _) => "the access token is invalid or expired; run the project's connection test",
        (_, "SERVICE_DISABLED") => "enable cloudasset.googleapis.com in the service account's project",
        _ => "grant roles/cloudasset.viewer on the project to the service account",
    };
    reply.error(code, advice)
}
