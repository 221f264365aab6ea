//! Reads and writes AWS Secrets Manager secrets whose value is a JSON object of strings.
//!
//! Two signed calls, `GetSecretValue` and `PutSecretValue`, without the service's SDK. No error contains a secret's value.

use std::collections::BTreeMap;
use std::time::Duration;

use aws_config::BehaviorVersion;
use aws_credential_types::provider::ProvideCredentials as _;
use chrono::Utc;
use plumbline_core::formats::ids::IdSource;
use plumbline_core::formats::protocol::AwsKeys;
use plumbline_core::platform::secrets::SecretText;
use plumbline_sts::EndpointError;
use plumbline_sts::transport::{AwsEndpoint, read_body};
use serde_json::{Value, json};
use uuid::Uuid;

/// Time limit of one attempt.
const TIMEOUT: Duration = Duration::from_secs(3);
const ATTEMPTS_MAX: u32 = 3;
const RETRY_DELAY: Duration = Duration::from_millis(200);
/// A secret has at most 64 KiB, which JSON escapes can multiply by six.
const RESPONSE_BYTES_MAX: usize = 512 << 10;

/// The entries of a secret, by name.
pub type Entries = BTreeMap<String, SecretText>;

/// Why a secret cannot be read or written.
#[derive(Debug, thiserror::Error)]
pub enum SecretError {
    /// The process has no region or no usable credentials.
    #[error("{0}")]
    Setup(&'static str),
    /// The endpoint cannot be used.
    #[error("the Secrets Manager endpoint {0}")]
    Endpoint(EndpointError),
    /// The request failed in a way that a retry may fix.
    #[error("Secrets Manager is unavailable: {0}")]
    Unavailable(String),
    /// The request was rejected with this error code.
    #[error("Secrets Manager rejected the request with {0}")]
    Rejected(String),
    /// The secret is binary, or its text is not a JSON object.
    #[error("the secret must contain a JSON object")]
    NotAnObject,
    /// The value of the named entry is not a string.
    #[error("the secret's entry {0} must be a JSON string")]
    NotAString(String),
}

/// A client for immediate use: it does not renew its credentials.
pub struct SecretsManager {
    endpoint: AwsEndpoint,
    keys: AwsKeys,
}

impl SecretsManager {
    /// A client with the region and credentials of this process. `endpoint` takes precedence over `AWS_ENDPOINT_URL`.
    pub async fn from_environment(endpoint: Option<&str>) -> Result<Self, SecretError> {
        let http = plumbline_http::aws::client();
        let shared = Box::pin(aws_config::defaults(BehaviorVersion::latest()).http_client(http).load()).await;
        let region = shared.region().ok_or(SecretError::Setup("AWS_REGION is not set"))?;
        let endpoint = endpoint.or(shared.endpoint_url());
        let endpoint = AwsEndpoint::new("secretsmanager", region.as_ref(), endpoint, TIMEOUT)
            .map_err(SecretError::Endpoint)?;
        let provider =
            shared.credentials_provider().ok_or(SecretError::Setup("no AWS credentials are configured"))?;
        let credentials = provider.provide_credentials().await;
        let credentials = credentials.map_err(|_| SecretError::Setup("failed to load AWS credentials"))?;
        let keys = AwsKeys {
            access_key_id: credentials.access_key_id().to_owned(),
            secret_access_key: credentials.secret_access_key().to_owned(),
            session_token: credentials.session_token().map(str::to_owned),
        };
        Ok(Self { endpoint, keys })
    }

    /// The current entries. `None` if the secret does not exist or has no value yet: AWS reports both with one code.
    pub async fn find(&self, arn: &str) -> Result<Option<Entries>, SecretError> {
        match self.call("GetSecretValue", &json!({ "SecretId": arn })).await {
            Ok(response) => parse(response["SecretString"].as_str().unwrap_or_default()).map(Some),
            Err(SecretError::Rejected(code)) if code == "ResourceNotFoundException" => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Stores the entries as the new current version of an existing secret.
    pub async fn put(&self, arn: &str, entries: &Entries) -> Result<(), SecretError> {
        let object: Value = entries.iter().map(|(name, value)| (name.as_str(), value.expose())).collect();
        // Required in requests that no SDK sends. It also makes retries idempotent.
        let token = IdSource.mint::<Uuid>().to_string();
        let request =
            json!({ "SecretId": arn, "SecretString": object.to_string(), "ClientRequestToken": token });
        self.call("PutSecretValue", &request).await.map(drop)
    }

    async fn call(&self, operation: &str, request: &Value) -> Result<Value, SecretError> {
        for attempt in 1..ATTEMPTS_MAX {
            match self.send(operation, request).await {
                Err(SecretError::Unavailable(_)) => tokio::time::sleep(RETRY_DELAY * attempt).await,
                result => return result,
            }
        }
        self.send(operation, request).await
    }

    async fn send(&self, operation: &str, request: &Value) -> Result<Value, SecretError> {
        let target = format!("secretsmanager.{operation}");
        let headers = [("content-type", "application/x-amz-json-1.1"), ("x-amz-target", target.as_str())];
        let request = self
            .endpoint
            .signed_post(&self.keys, Utc::now(), "", &headers, request.to_string())
            .ok_or(SecretError::Setup("the AWS credentials contain invalid characters"))?;
        let mut response = request
            .send()
            .await
            .map_err(|error| SecretError::Unavailable(error.without_url().to_string()))?;
        let status = response.status();
        let body = read_body(&mut response, RESPONSE_BYTES_MAX).await.ok().flatten();
        let body: Value = body
            .and_then(|bytes| serde_json::from_slice(&bytes).ok())
            .ok_or_else(|| SecretError::Unavailable(format!("unreadable response with status {status}")))?;
        if status.is_success() {
            return Ok(body);
        }
        // Only the code is reported, because a validation message can quote the request.
        let code = body["__type"].as_str().and_then(|name| name.rsplit('#').next());
        let code = code.unwrap_or(status.as_str()).to_owned();
        if status.is_server_error() || code == "ThrottlingException" {
            Err(SecretError::Unavailable(code))
        } else {
            Err(SecretError::Rejected(code))
        }
    }
}

fn parse(text: &str) -> Result<Entries, SecretError> {
    // The parser's error could quote the text.
    let Ok(Value::Object(object)) = serde_json::from_str::<Value>(text) else {
        return Err(SecretError::NotAnObject);
    };
    object
        .into_iter()
        .map(|(name, value)| match value {
            Value::String(text) => Ok((name, SecretText::new(text))),
            _ => Err(SecretError::NotAString(name)),
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_object_of_strings_is_accepted_and_errors_quote_no_value() {
        assert_eq!(parse(r#"{"A": "hunter2"}"#).expect("valid")["A"].expose(), "hunter2");
        for text in ["", "hunter2", r#""hunter2""#, r#"{"A": "hunter2""#, r#"{"A": ["hunter2"]}"#] {
            let error = parse(text).expect_err("invalid").to_string();
            assert!(!error.contains("hunter2"), "{error}");
        }
    }
}
