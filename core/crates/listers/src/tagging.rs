//! `GetResources` of the AWS Resource Groups Tagging API: the resources of one region that are or were tagged.

use plumbline_formats::assets::{ListedAsset, ListingPage};
use plumbline_formats::aws::is_region;
use plumbline_formats::protocol::AwsKeys;
use plumbline_sts::transport::AwsEndpoint;
use reqwest::StatusCode;
use serde::Deserialize;
use serde_json::json;

use crate::aws::{self, AwsClient, Tag};
use crate::{ListError, TIMEOUT, non_empty};

const API: &str = "the AWS Tagging API";
const PAGE_ASSETS: u32 = 100;
const HEADERS: [(&str, &str); 2] = [
    ("content-type", "application/x-amz-json-1.1"),
    ("x-amz-target", "ResourceGroupsTaggingAPI_20170126.GetResources"),
];
const ADVICE: &str = "allow tag:GetResources, and check that no service control policy denies the region";

pub(crate) struct Tagging(AwsClient);

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Output {
    resource_tag_mapping_list: Option<Vec<Mapping>>,
    pagination_token: Option<String>,
}

#[derive(Deserialize)]
struct Mapping {
    #[serde(rename = "ResourceARN")]
    arn: String,
    #[serde(rename = "Tags")]
    tags: Option<Vec<Tag>>,
}

impl Tagging {
    pub(crate) fn new(region: &str, keys: AwsKeys, endpoint: Option<&str>) -> Result<Self, ListError> {
        // The region becomes part of the host name.
        if !is_region(region) {
            return Err(ListError::Refused("the scope's region is not a valid AWS region".into()));
        }
        Ok(Self(AwsClient {
            api: API,
            endpoint: AwsEndpoint::new("tagging", region, endpoint, TIMEOUT)?,
            keys,
        }))
    }

    pub(crate) async fn page(&self, cursor: Option<&str>) -> Result<ListingPage, ListError> {
        let mut input = json!({ "ResourcesPerPage": PAGE_ASSETS });
        if let Some(cursor) = cursor {
            input["PaginationToken"] = cursor.into();
        }
        let reply = self.0.post("", &HEADERS, &input).await?;
        if reply.status != StatusCode::OK {
            return Err(match (aws::error_code(&reply), cursor) {
                ("PaginationTokenExpiredException" | "InvalidParameterException", Some(_)) => {
                    ListError::CursorExpired
                }
                _ => aws::error(&reply, ADVICE),
            });
        }
        let output: Output = reply.parse("ResourceTagMappingList", &["PaginationToken"])?;
        let assets = output.resource_tag_mapping_list.into_iter().flatten().map(|mapping| ListedAsset {
            id: mapping.arn,
            tags: aws::tag_map(mapping.tags),
            ..ListedAsset::default()
        });
        Ok(ListingPage {
            assets: assets.collect(),
            next_cursor: non_empty(output.pagination_token),
            project_number: None,
        })
    }
}
