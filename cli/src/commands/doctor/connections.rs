//! `plumb doctor --deep`: has the server test its connections to the identity provider, the Git hosts and the mail server.

use std::collections::BTreeSet;

use anyhow::ensure;
use serde_json::{Value, json};

use super::startup::is_unavailable_to_caller;
use super::{Check, FAILED};
use crate::api::views::GitCredential;
use crate::api::{Document, needs_unit, routes};
use crate::app::App;
use crate::commands::tasks;

const REPOSITORIES_MAX: usize = 5;

/// Leaves out what is not set up. Git credentials and mail are those of the selected business unit.
pub(super) async fn check(app: &App) -> Vec<Check> {
    let mut checks = Vec::new();
    let mut add = |name: &'static str, result: anyhow::Result<Option<String>>, remedy: &str| {
        let result =
            result.transpose().filter(|result| !result.as_ref().is_err_and(is_unavailable_to_caller));
        let (severity, remedy) = match &result {
            Some(Err(error)) if error.is::<Unchecked>() => {
                ("warning", "Run `plumb git-credential test NAME URL`.")
            }
            Some(Err(error)) if needs_unit(error) => {
                ("warning", "Not checked: select a business unit with --business-unit.")
            }
            _ => (FAILED, remedy),
        };
        checks.extend(result.map(|result| Check::new(name, result, severity, remedy)));
    };
    add("provider", sign_on(app).await, "Check the auth.oidc settings, SSL_CERT_FILE and HTTPS_PROXY.");
    let remedy = "Check the credential, SSL_CERT_FILE, HTTPS_PROXY and PLUMBLINE_PRIVATE_NETWORKS.";
    match app.client.call(routes::LIST_GIT_CREDENTIALS, []).all::<GitCredential>().await {
        Ok(credentials) => {
            for credential in credentials {
                add("git", git(app, &credential).await, remedy);
            }
        }
        Err(error) => add("git", Err(error), remedy),
    }
    add("mail", mail(app).await, "Check `plumb integration show smtp`.");
    checks
}

async fn sign_on(app: &App) -> anyhow::Result<Option<String>> {
    let config: Value = app.client.anonymous_call(routes::AUTH_CONFIG, []).send().await?.read()?;
    if config["oidc_enabled"] != true {
        return Ok(None);
    }
    let setup: Value = app.client.call(routes::GET_SIGN_ON_SETUP, []).send().await?.read()?;
    let body = json!({ "ticket": setup["check_ticket"] });
    app.client.anonymous_call(routes::CHECK_SIGN_ON, []).body(body).send().await?;
    Ok(Some("the identity provider responds, and does not reject the client".into()))
}

/// No private repository is known for a Git credential.
#[derive(Debug, thiserror::Error)]
#[error("{0} was not checked, because no private repository is known for it")]
struct Unchecked(String);

/// Tries the credential's repositories until one of them asks for it.
async fn git(app: &App, credential: &GitCredential) -> anyhow::Result<Option<String>> {
    let usage: Value =
        app.client.call(routes::GET_GIT_CREDENTIAL_USAGE, [&credential.id]).send().await?.read()?;
    let used =
        usage["workspaces"].as_array().into_iter().flatten().filter_map(|one| one["repo_url"].as_str());
    let used = BTreeSet::from_iter(used).into_iter().take(REPOSITORIES_MAX);
    for url in used.chain(credential.test_repo_url.as_deref()) {
        let call = app.client.call(routes::TEST_GIT_CREDENTIAL, [&credential.id]);
        let result =
            result_of(app, &call.body(json!({ "repo_url": url })).creates(None).send().await?, url).await?;
        let detail =
            format!("{url} with {}: {}", credential.name, result["detail"].as_str().unwrap_or_default());
        ensure!(result["outcome"] == "ok", detail);
        if result["is_public"] != true {
            return Ok(Some(detail));
        }
    }
    Err(Unchecked(credential.name.clone()).into())
}

async fn mail(app: &App) -> anyhow::Result<Option<String>> {
    let settings: Value = app.client.call(routes::GET_SMTP, []).send().await?.read()?;
    let Some(host) = settings["host"].as_str() else { return Ok(None) };
    let result =
        result_of(app, &app.client.call(routes::TEST_SMTP, []).creates(None).send().await?, host).await?;
    ensure!(result["ok"] == true, "{}", result["detail"].as_str().unwrap_or_default());
    Ok(Some(format!("{host} accepted a test email")))
}

async fn result_of(app: &App, started: &Document, subject: &str) -> anyhow::Result<Value> {
    let (_, task) = tasks::wait_for_first_attempt(app, started, &format!("testing {subject}")).await?;
    Ok(task.result.unwrap_or_default())
}
