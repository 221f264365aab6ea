//! What the two AWS APIs share: signed JSON requests, tags and error codes.

use std::collections::BTreeMap;

use chrono::Utc;
use plumbline_formats::protocol::AwsKeys;
use plumbline_sts::transport::AwsEndpoint;
use serde::Deserialize;
use serde_json::Value;

use crate::ListError;
use crate::reply::Reply;

/// One API in one region.
pub(crate) struct AwsClient {
    /// The name of the API in errors.
    pub(crate) api: &'static str,
    pub(crate) endpoint: AwsEndpoint,
    pub(crate) keys: AwsKeys,
}

impl AwsClient {
    pub(crate) async fn post(
        &self,
        path: &str,
        headers: &[(&str, &str)],
        body: &Value,
    ) -> Result<Reply, ListError> {
        let request = self.endpoint.signed_post(&self.keys, Utc::now(), path, headers, body.to_string());
        let invalid = || ListError::Refused("the AWS credentials contain invalid characters".into());
        Reply::to(self.api, request.ok_or_else(invalid)?).await
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Tag {
    key: String,
    value: Option<String>,
}

pub(crate) fn tag_map(tags: Option<Vec<Tag>>) -> BTreeMap<String, String> {
    tags.into_iter().flatten().map(|tag| (tag.key, tag.value.unwrap_or_default())).collect()
}

/// The error code, without the namespace before it or the URL after it. Empty if there is none.
pub(crate) fn error_code(reply: &Reply) -> &str {
    let name = reply.header("x-amzn-errortype").or_else(|| reply.field("__type").as_str());
    let name = name.unwrap_or_default().split(':').next().unwrap_or_default();
    name.rsplit('#').next().unwrap_or_default()
}

/// The error for an unsuccessful response. `advice` is for codes that are not about credentials or throttling.
pub(crate) fn error(reply: &Reply, advice: &str) -> ListError {
    let code = error_code(reply);
    let advice = match code {
        // The Tagging API throttles with status 400.
        "ThrottledException" | "ThrottlingException" | "RequestLimitExceeded" => {
            return reply.throttled(code, None);
        }
        "ExpiredToken" | "ExpiredTokenException" => {
            "the credentials have expired; run the account's connection test"
        }
        "UnrecognizedClientException" | "InvalidClientTokenId" => {
            "enable the region for the account, or replace its access keys"
        }
        "InvalidSignatureException" | "SignatureDoesNotMatch" => {
            "check the secret access key and the system clock"
        }
        _ => advice,
    };
    reply.error(code, advice)
}
