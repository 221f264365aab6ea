//! One signed call to KMS.

use std::time::Duration;

use aws_credential_types::provider::{ProvideCredentials as _, SharedCredentialsProvider};
use chrono::Utc;
use plumbline_core::formats::protocol::AwsKeys;
use plumbline_core::platform::ports::SignerError;
use plumbline_sts::transport::{AwsEndpoint, read_body};
use reqwest::RequestBuilder;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::answers::refusal;

/// The whole call; the sweep tries again.
const TIMEOUT: Duration = Duration::from_secs(5);
/// Longest answer that is read.
const ANSWER_BYTES_MAX: usize = 64 << 10;
const CONTENT_TYPE: &str = "application/x-amz-json-1.1";
const SERVICE: &str = "kms";

/// The endpoint cannot be used.
#[derive(Debug, thiserror::Error)]
#[error("the KMS endpoint {0}")]
pub struct EndpointError(plumbline_sts::EndpointError);

pub(crate) struct Client {
    endpoint: AwsEndpoint,
    credentials: SharedCredentialsProvider,
}

impl std::fmt::Debug for Client {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Client").field("endpoint", &self.endpoint).finish_non_exhaustive()
    }
}

impl Client {
    pub(crate) fn new(
        region: &str,
        endpoint: Option<&str>,
        credentials: SharedCredentialsProvider,
    ) -> Result<Self, EndpointError> {
        let endpoint = AwsEndpoint::new(SERVICE, region, endpoint, TIMEOUT).map_err(EndpointError)?;
        Ok(Self { endpoint: endpoint.signing_own_url(), credentials })
    }

    pub(crate) async fn call<T: DeserializeOwned>(
        &self,
        operation: &'static str,
        request: &Value,
    ) -> Result<T, SignerError> {
        let mut response = self.signed(operation, request).await?.send().await.map_err(unavailable)?;
        let body = read_body(&mut response, ANSWER_BYTES_MAX).await.map_err(unavailable)?;
        let body = body.ok_or_else(|| SignerError::Unavailable("the KMS response exceeds 64 KiB".into()))?;
        let malformed = || SignerError::Unavailable("the KMS response is malformed".into());
        let text = String::from_utf8(body).map_err(|_| malformed())?;
        if !response.status().is_success() {
            return Err(refusal(response.status(), &text));
        }
        serde_json::from_str(&text).map_err(|_| malformed())
    }

    async fn signed(&self, operation: &str, request: &Value) -> Result<RequestBuilder, SignerError> {
        let credentials = self.credentials.provide_credentials().await;
        let credentials =
            credentials.map_err(|_| SignerError::Unavailable("failed to load AWS credentials".into()))?;
        let keys = AwsKeys {
            access_key_id: credentials.access_key_id().to_owned(),
            secret_access_key: credentials.secret_access_key().to_owned(),
            session_token: credentials.session_token().map(str::to_owned),
        };
        let target = format!("TrentService.{operation}");
        let headers = [("content-type", CONTENT_TYPE), ("x-amz-target", target.as_str())];
        let signed = self.endpoint.signed_post(&keys, Utc::now(), "", &headers, request.to_string());
        signed.ok_or_else(|| SignerError::Refused("failed to sign the KMS request".into()))
    }
}

fn unavailable(error: reqwest::Error) -> SignerError {
    SignerError::Unavailable(error.without_url().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn client(region: &str, endpoint: Option<&str>) -> Result<Client, EndpointError> {
        let credentials = aws_credential_types::Credentials::new("id", "secret", None, None, "tests");
        Client::new(region, endpoint, SharedCredentialsProvider::new(credentials))
    }

    /// A signed request, which is not sent.
    async fn request(region: &str, endpoint: Option<&str>) -> reqwest::Request {
        let client = client(region, endpoint).expect("a valid endpoint");
        client.signed("Sign", &Value::Null).await.expect("signed").build().expect("a valid request")
    }

    #[tokio::test]
    async fn the_default_endpoint_is_in_the_partition_of_the_region() {
        for (region, domain) in [
            ("eu-central-1", "amazonaws.com"),
            ("us-gov-west-1", "amazonaws.com"),
            ("cn-north-1", "amazonaws.com.cn"),
            ("eusc-de-east-1", "amazonaws.eu"),
            ("us-iso-east-1", "c2s.ic.gov"),
            ("us-isob-east-1", "sc2s.sgov.gov"),
            ("eu-isoe-west-1", "cloud.adc-e.uk"),
            ("us-isof-south-1", "csp.hci.ic.gov"),
        ] {
            assert_eq!(request(region, None).await.url().as_str(), format!("https://kms.{region}.{domain}/"));
        }
    }

    #[tokio::test]
    async fn a_configured_endpoint_keeps_its_own_host() {
        let fips = "https://kms-fips.us-east-1.amazonaws.com/";
        let request = request("us-east-1", Some(fips)).await;
        assert_eq!((request.url().as_str(), request.headers().get("host")), (fips, None));
    }

    #[test]
    fn an_endpoint_is_encrypted_or_on_this_machine() {
        for (endpoint, is_fine) in [
            ("https://vpce-1.kms.eu-central-1.vpce.amazonaws.com", true),
            ("http://127.0.0.1:9", true),
            ("http://192.0.2.1", false),
            ("kms", false),
        ] {
            assert_eq!(client("eu-central-1", Some(endpoint)).is_ok(), is_fine, "{endpoint}");
        }
        let china = client("cn-north-1", None).expect("fine");
        assert!(!format!("{china:?}").contains("secret"));
    }
}
