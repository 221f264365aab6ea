//! The AWS credentials of an agent's host, with which an executor assumes an account's roles.
//!
//! The sources have the order of the AWS SDKs, which are too large for this program.

use std::collections::BTreeMap;
use std::time::Duration;

use plumbline_formats::protocol::{AwsKeys, AwsRole};
use plumbline_formats::variables::host::HostAccess;
use plumbline_sts::Sts;
use reqwest::{Client, RequestBuilder};
use serde::Deserialize;

const CONTAINER_HOST: &str = "http://169.254.170.2";
const METADATA_HOST: &str = "http://169.254.169.254";
/// Both endpoints are on the host itself.
const TIMEOUT: Duration = Duration::from_secs(5);
/// The shortest session that STS issues. It signs one request.
const SESSION_SECONDS: i32 = 900;

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Issued {
    access_key_id: String,
    secret_access_key: String,
    token: String,
}

/// An error contains no secret.
pub(crate) async fn aws_keys(host: &HostAccess, sts: &Sts) -> Result<AwsKeys, String> {
    let find = |name: &str| host.variables.get(name).cloned();
    if let Some((access_key_id, secret_access_key)) =
        find("AWS_ACCESS_KEY_ID").zip(find("AWS_SECRET_ACCESS_KEY"))
    {
        return Ok(AwsKeys { access_key_id, secret_access_key, session_token: find("AWS_SESSION_TOKEN") });
    }
    if let Some((role_arn, file)) = find("AWS_ROLE_ARN").zip(find("AWS_WEB_IDENTITY_TOKEN_FILE")) {
        let role = AwsRole {
            role_arn,
            external_id: String::new(),
            session_name: find("AWS_ROLE_SESSION_NAME").unwrap_or_else(|| "plumbline-agent".into()),
            duration_seconds: SESSION_SECONDS,
            session_policy: None,
            tags: BTreeMap::new(),
        };
        let session = sts.assume_with_token(&read_token(&file)?, &role).await;
        return session.map(|session| session.keys).map_err(|error| format!("{}: {error}", role.role_arn));
    }
    let http = plumbline_http::lazy_builder().no_proxy().redirect(reqwest::redirect::Policy::none());
    let http = http.timeout(TIMEOUT).build().map_err(|error| error.to_string())?;
    let relative =
        find("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI").map(|path| format!("{CONTAINER_HOST}{path}"));
    let document = if let Some(url) = relative.or_else(|| find("AWS_CONTAINER_CREDENTIALS_FULL_URI")) {
        let of_file =
            find("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE").map(|file| read_token(&file)).transpose()?;
        let mut request = http.get(url);
        if let Some(token) = of_file.or_else(|| find("AWS_CONTAINER_AUTHORIZATION_TOKEN")) {
            request = request.header("authorization", token);
        }
        text(request).await.map_err(|why| format!("the container credentials endpoint: {why}"))?
    } else {
        let endpoint = find("AWS_EC2_METADATA_SERVICE_ENDPOINT").unwrap_or_else(|| METADATA_HOST.into());
        let document = instance_role(&http, endpoint.trim_end_matches('/')).await;
        document.map_err(|why| format!("the instance metadata service: {why}"))?
    };
    let Issued { access_key_id, secret_access_key, token } =
        serde_json::from_str(&document).map_err(|_| "the response contains no credentials")?;
    Ok(AwsKeys { access_key_id, secret_access_key, session_token: Some(token) })
}

/// The credentials document of the instance profile, by IMDSv2.
async fn instance_role(http: &Client, endpoint: &str) -> Result<String, String> {
    let session = http.put(format!("{endpoint}/latest/api/token"));
    let token = text(session.header("x-aws-ec2-metadata-token-ttl-seconds", "60")).await?;
    let get = |role: &str| {
        let url = format!("{endpoint}/latest/meta-data/iam/security-credentials/{role}");
        text(http.get(url).header("x-aws-ec2-metadata-token", &token))
    };
    let role = get("").await?;
    get(role.trim()).await
}

async fn text(request: RequestBuilder) -> Result<String, String> {
    let failed = |error: reqwest::Error| plumbline_http::root_cause(&error);
    let response = request.send().await.map_err(failed)?;
    if !response.status().is_success() {
        return Err(format!("the response was {}", response.status()));
    }
    response.text().await.map_err(failed)
}

fn read_token(path: &str) -> Result<String, String> {
    let token = std::fs::read_to_string(path).map_err(|error| format!("cannot read {path}: {error}"))?;
    Ok(token.trim().to_owned())
}
