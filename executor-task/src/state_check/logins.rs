//! The endpoint and credentials with which a backend would reach its bucket.

use chrono::Utc;
use plumbline_formats::protocol::{AwsKeys, AwsRole};
use plumbline_sts::Sts;

use super::backends::Connection;
use crate::cluster_tokens::Grant;
use crate::credentials;
use crate::error::StepError;
use crate::session::Session;

const ROLE_SECONDS: i32 = 900;

/// The first of these environment variables that the run has.
pub(super) fn variable<'s>(session: &'s Session, names: &[&str]) -> Option<&'s str> {
    let of_user = |name: &str| {
        session.bundle.environment_variables.iter().find(|one| one.key == name).map(|one| &one.value)
    };
    names
        .iter()
        .find_map(|name| session.bundle.environment.get(*name).or_else(|| of_user(name)))
        .map(String::as_str)
}

pub(super) async fn aws_keys(
    session: &Session,
    connection: &Connection,
    region: &str,
) -> Result<AwsKeys, StepError> {
    let complete = |[id, secret, token]: [Option<&str>; 3]| {
        Some(AwsKeys {
            access_key_id: id?.into(),
            secret_access_key: secret?.into(),
            session_token: token.map(str::to_owned),
        })
    };
    let profile = connection.get(&["profile"]);
    let in_code = complete(["access_key", "secret_key", "token"].map(|name| connection.get(&[name])));
    let in_variables = complete(
        ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"]
            .map(|name| variable(session, &[name])),
    );
    let found = in_code.or_else(|| session.cloud.aws_keys(profile)).or(in_variables);
    let mut keys = found.ok_or_else(|| missing("AWS account", "account"))?;
    let external_id = connection.get(&["assume_role.external_id", "external_id"]);
    for (arn, external_id) in [
        (connection.role.as_deref(), None),
        (connection.get(&["assume_role.role_arn", "role_arn"]), external_id),
    ] {
        let Some(arn) = arn else { continue };
        let role = AwsRole {
            role_arn: arn.to_owned(),
            external_id: external_id.unwrap_or_default().to_owned(),
            session_name: format!("plumbline-{}", session.bundle.run_id),
            duration_seconds: ROLE_SECONDS,
            session_policy: None,
            tags: std::collections::BTreeMap::new(),
        };
        let endpoint = connection
            .get(&["endpoints.sts", "sts_endpoint"])
            .or_else(|| variable(session, &["AWS_ENDPOINT_URL_STS", "AWS_ENDPOINT_URL"]));
        let failed = |why: String| StepError::Permanent(format!("failed to assume {arn}: {why}"));
        let sts = Sts::new(region, endpoint.or(session.settings.sts_endpoint.as_deref()))
            .map_err(|error| failed(error.to_string()))?;
        keys = sts.assume(&keys, Utc::now(), &role).await.map_err(|error| failed(error.to_string()))?.keys;
    }
    session.secrets.add(credentials::words(&keys).into_iter().flatten());
    Ok(keys)
}

pub(super) async fn google_token(session: &Session) -> Result<String, StepError> {
    let grant = Grant::google(&session.settings.token_endpoints, &session.bundle);
    grant.ok_or_else(|| missing("GCP project", "gcp-project"))?.request(&session.callback).await
}

pub(super) async fn azure_token(session: &Session) -> Result<String, StepError> {
    let grant =
        Grant::azure(&session.settings.token_endpoints, &session.bundle, "", "https://storage.azure.com");
    grant.ok_or_else(|| missing("Azure subscription", "azure-subscription"))?.request(&session.callback).await
}

fn missing(noun: &str, setting: &str) -> StepError {
    StepError::Permanent(format!("it has no registered {noun}; link one with --assign '.:{setting}=ID'"))
}
