//! `ListResources` of AWS Resource Explorer: the resources of one account that a view covers, tagged or not.

use plumbline_formats::assets::{ListedAsset, ListingPage};
use plumbline_formats::aws::view_region;
use plumbline_formats::protocol::AwsKeys;
use plumbline_sts::transport::AwsEndpoint;
use reqwest::StatusCode;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::aws::{self, AwsClient};
use crate::reply::{Reply, unparsable};
use crate::{ListError, TIMEOUT, non_empty};

const API: &str = "AWS Resource Explorer";
/// At the maximum of 1,000, the API returns no next token and so silently ends the listing.
const PAGE_ASSETS: u32 = 999;
const HEADERS: [(&str, &str); 1] = [("content-type", "application/json")];
const TAGS: &str = "tags";
/// `ListResources` is authorized as `Search`, and its API reference asks for every resource.
const ADVICE: &str = "check that the view exists, and allow resource-explorer-2:GetView on it and \
                      resource-explorer-2:Search on \"*\"";

pub(crate) struct ResourceExplorer {
    client: AwsClient,
    account_id: String,
    view_arn: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct ViewOutput {
    view: View,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct View {
    included_properties: Option<Vec<Property>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Output {
    resources: Option<Vec<Resource>>,
    next_token: Option<String>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Resource {
    arn: String,
    owning_account_id: Option<String>,
    region: Option<String>,
    resource_type: Option<String>,
    properties: Option<Vec<Property>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Property {
    name: String,
    #[serde(default)]
    data: Value,
}

impl ResourceExplorer {
    pub(crate) fn new(
        account_id: &str,
        view_arn: String,
        keys: AwsKeys,
        endpoint: Option<&str>,
    ) -> Result<Self, ListError> {
        let invalid = || ListError::Refused("the account has no valid resource_explorer_view_arn".into());
        let region = view_region(&view_arn).ok_or_else(invalid)?;
        let endpoint = AwsEndpoint::new("resource-explorer-2", region, endpoint, TIMEOUT)?;
        Ok(Self {
            client: AwsClient { api: API, endpoint, keys },
            account_id: account_id.to_owned(),
            view_arn,
        })
    }

    pub(crate) async fn page(&self, cursor: Option<&str>) -> Result<ListingPage, ListError> {
        // A view can cover a whole organization.
        let filter = json!({ "FilterString": format!("accountid:{}", self.account_id) });
        let mut input = json!({ "ViewArn": self.view_arn, "Filters": filter, "MaxResults": PAGE_ASSETS });
        match cursor {
            Some(cursor) => input["NextToken"] = cursor.into(),
            None => self.check_view().await?,
        }
        let output: Output =
            self.call("ListResources", &input).await?.parse("Resources", &["NextToken", "ViewArn"])?;
        let resources = output.resources.into_iter().flatten().filter(|resource| {
            resource.owning_account_id.as_ref().is_none_or(|owner| *owner == self.account_id)
        });
        Ok(ListingPage {
            assets: resources.map(asset).collect::<Result<_, _>>()?,
            next_cursor: non_empty(output.next_token),
            project_number: None,
        })
    }

    /// Without tags, ignore rules and the marks of managing services would not match, and assets would look unmanaged.
    async fn check_view(&self) -> Result<(), ListError> {
        let input = json!({ "ViewArn": self.view_arn });
        let output: ViewOutput = self.call("GetView", &input).await?.parse("View", &[])?;
        if output.view.included_properties.iter().flatten().any(|property| property.name == TAGS) {
            return Ok(());
        }
        Err(ListError::Refused(
            "the Resource Explorer view does not include tags; add the property \"tags\" to the view".into(),
        ))
    }

    async fn call(&self, operation: &str, input: &Value) -> Result<Reply, ListError> {
        let reply = self.client.post(operation, &HEADERS, input).await?;
        if reply.status == StatusCode::OK {
            return Ok(reply);
        }
        // There is no code for an expired token. Any other invalid input also fails the first page after the restart.
        let is_expired = input.get("NextToken").is_some() && aws::error_code(&reply) == "ValidationException";
        Err(if is_expired { ListError::CursorExpired } else { aws::error(&reply, ADVICE) })
    }
}

fn asset(resource: Resource) -> Result<ListedAsset, ListError> {
    let tags = resource.properties.into_iter().flatten().find(|property| property.name == TAGS);
    let tags = serde_json::from_value(tags.map_or(Value::Null, |property| property.data));
    Ok(ListedAsset {
        id: resource.arn,
        asset_type: non_empty(resource.resource_type),
        region: non_empty(resource.region),
        tags: aws::tag_map(tags.map_err(|_| unparsable(API))?),
        managed_by: None,
    })
}
