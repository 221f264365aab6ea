//! The repository as the server reads it: its URL, its branch and its Git credential.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::Context as _;
use plumbline_core::formats::forges::{host_of_key, repository_key};
use plumbline_core::formats::git_access::places::{Place, covers};
use plumbline_core::formats::repositories::{RepoUrl, Transport};
use serde::Deserialize;
use serde_json::{Value, json};

use super::InitArgs;
use super::questions::Questions;
use super::stacks::Stack;
use crate::api::routes;
use crate::api::views::GitCredential;
use crate::app::App;
use crate::checkout::{Checkout, Remote, is_same_repository};
use crate::commands::repositories::parse_url;
use crate::commands::tasks;
use crate::failure::{Usage, sentence};
use crate::output::read_token_line;

pub(super) struct Source {
    pub(super) url: RepoUrl,
    /// The repository's workspaces before the import.
    pub(super) existing: Vec<Existing>,
    /// Set once the backends have been checked.
    pub(super) state_check_id: Option<String>,
    checkout: Option<Checkout>,
    reference: Option<String>,
    stored: Vec<GitCredential>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Existing {
    pub(super) id: String,
    pub(super) name: String,
    pub(super) kind: String,
    pub(super) environment: String,
    pub(super) terraform_workspace: Option<String>,
    pub(super) var_files: Vec<String>,
    pub(super) state_mode: Option<String>,
    pub(super) aws_account_id: String,
    pub(super) aws_profiles: BTreeMap<String, String>,
    pub(super) repo_url: String,
    pub(super) repo_ref: String,
    pub(super) tf_working_dir: String,
    pub(super) last_run: Option<Value>,
}

impl Source {
    pub(super) async fn find(app: &App, args: &InitArgs, checkout: Option<Checkout>) -> anyhow::Result<Self> {
        let mut url = match (&args.repo_url, checkout.as_ref().and_then(origin)) {
            (Some(url), _) => parse_url(url)?,
            (None, Some(remote)) => {
                parse_remote(&remote.url).context("cannot use the remote; pass --repo-url")?
            }
            (None, None) => {
                return Err(Usage::error(
                    "run this in a Git checkout with the remote `origin`, or pass --repo-url URL",
                ));
            }
        };
        let stored: Vec<GitCredential> = app.client.call(routes::LIST_GIT_CREDENTIALS, []).all().await?;
        let mut existing: Vec<Existing> = app.client.call(routes::LIST_WORKSPACES, []).all().await?;
        existing.retain(|one| is_same_repository(&one.repo_url, url.as_str()));
        // Discovery recognizes a workspace only under the same spelling of the URL.
        match existing.first() {
            Some(_) if existing.iter().any(|one| one.repo_url == url.as_str()) => {}
            Some(first) => url = parse_url(&first.repo_url)?,
            None if args.repo_url.is_none() && !is_covered(&stored, &url) => url = over_http(&url),
            None => {}
        }
        let mut tracked = BTreeSet::from_iter(existing.iter().map(|one| one.repo_ref.clone()));
        let shared = tracked.pop_first().filter(|_| tracked.is_empty());
        Ok(Self {
            url,
            existing,
            state_check_id: None,
            checkout,
            reference: args.reference.clone().or(shared),
            stored,
        })
    }

    /// The current directory, relative to the repository root.
    pub(super) fn directory(&self) -> &str {
        self.checkout.as_ref().map_or(".", |checkout| &checkout.directory)
    }

    /// The root of the checkout, unless its remotes show that it is another repository.
    pub(super) fn root(&self) -> Option<&Path> {
        let checkout = self.checkout.as_ref()?;
        let is_same = checkout.remotes.is_empty()
            || checkout.remote_of(self.url.as_str()).is_some()
            || is_same_repository(&checkout.root.to_string_lossy(), self.url.as_str());
        is_same.then_some(&checkout.root)
    }

    pub(super) fn workspace_of(&self, stack: &Stack) -> Option<&Existing> {
        self.existing.iter().find(|one| Some(&one.id) == stack.workspace_id.as_ref())
    }

    /// Warns if runs will not use the code in the checkout.
    pub(super) async fn warn_of_differences(&self, app: &App, found: &Value, stacks: &[Stack]) {
        let read = found["ref"].as_str().unwrap_or_default();
        if let Some(checkout) = &self.checkout
            && let Some(remote) = origin(checkout)
        {
            let warning = |difference| {
                format!("Plumbline reads {read} from the remote, but this checkout {difference}.")
            };
            app.screen.warn_all(checkout.differences(remote, read).await.into_iter().map(warning));
        }
        app.screen.warn_all(stacks.iter().filter_map(|stack| stack.branch_warning(&self.existing, read)));
    }

    /// Whether a stored credential can call the Git host's API.
    pub(super) fn has_token(&self) -> bool {
        is_covered(&self.stored, &over_http(&self.url))
    }

    /// The first discovery, with a new token if the user has one.
    pub(super) async fn open(
        &mut self,
        app: &App,
        args: &InitArgs,
        questions: &Questions,
    ) -> anyhow::Result<Value> {
        if args.token_stdin {
            let token = match questions.is_terminal {
                true => questions.hidden("Git token")?.context("no Git token was entered")?,
                false => read_token_line("token")?,
            };
            self.store_token(app, token.trim()).await?;
        }
        app.screen.note(&format!("Reading {}", self.url.as_str()));
        let mut found = self.discover(app).await;
        if let Err(error) = &found
            && questions.is_terminal
            && self.url.transport() == Transport::Http
            && !self.has_token()
            && let Some(token) = questions
                .hidden(&format!("{}\nIf the repository is private, a Git token to store", sentence(error)))?
        {
            self.store_token(app, token.trim()).await?;
            found = self.discover(app).await;
        }
        found.context("cannot read the repository (see --token-stdin if it is private, and --repo-url)")
    }

    pub(super) async fn discover(&self, app: &App) -> anyhow::Result<Value> {
        Ok(self.discover_with(app, json!({ "state_check_id": self.state_check_id })).await?.1)
    }

    /// The ID and the result of a discovery with further fields.
    pub(super) async fn discover_with(&self, app: &App, mut body: Value) -> anyhow::Result<(String, Value)> {
        (body["repo_url"], body["ref"]) = (json!(self.url.as_str()), json!(self.reference));
        let started =
            app.client.call(routes::DISCOVER_WORKSPACES, []).fields(body).creates(None).send().await?;
        let (_, task) = tasks::wait_for_first_attempt(app, &started, "discovery").await?;
        Ok((task.id, task.result.unwrap_or_default()))
    }

    /// Replaces only the token of an earlier `plumb init`.
    async fn store_token(&mut self, app: &App, token: &str) -> anyhow::Result<()> {
        let Place { host, path, .. } =
            Place::of(&over_http(&self.url)).context("a local repository takes no token")?;
        let name = format!("{host}/{path}");
        let call = match self.stored.iter().find(|one| one.name == name) {
            Some(own) => {
                let seen = app.client.call(routes::GET_GIT_CREDENTIAL, [&own.id]).send().await?;
                app.client
                    .call(routes::UPDATE_GIT_CREDENTIAL, [&own.id])
                    .if_match(&seen)
                    .body(json!({ "token": token }))
            }
            None => {
                let body = json!({ "name": name, "kind": "token", "host": host, "path_prefix": path, "token": token });
                app.client.call(routes::CREATE_GIT_CREDENTIAL, []).body(body).creates(None)
            }
        };
        let saved = call.send().await?.read()?;
        self.stored.push(saved);
        app.screen.note(&format!("Stored the Git credential {name}."));
        Ok(())
    }
}

/// `origin`, or else the only remote. The last URL of a remote is the expanded one.
fn origin(Checkout { remotes, .. }: &Checkout) -> Option<&Remote> {
    remotes.iter().rfind(|one| one.name == "origin" || remotes.iter().all(|other| other.name == one.name))
}

/// A login in the URL is the user's own, and is not sent to the server.
fn parse_remote(remote: &str) -> anyhow::Result<RepoUrl> {
    let Ok(mut url) = url::Url::parse(remote) else { return parse_url(remote) };
    let has_host = url.set_password(None).is_ok();
    parse_url(if has_host { url.as_str() } else { remote })
}

/// The HTTPS form of an SSH URL. The server does not have the user's SSH key.
fn over_http(url: &RepoUrl) -> RepoUrl {
    let https = format!("https://{}/{}", host_of_key(&repository_key(url)), url.path());
    parse_url(&https).ok().filter(|_| url.transport() == Transport::Ssh).unwrap_or_else(|| url.clone())
}

fn is_covered(stored: &[GitCredential], url: &RepoUrl) -> bool {
    let Some(place) = Place::of(url) else { return false };
    stored.iter().any(|one| {
        let transport = if one.kind == "ssh_key" { Transport::Ssh } else { Transport::Http };
        covers(transport, &one.host, &one.path_prefix, &place)
    })
}

#[cfg(test)]
mod tests {
    use super::{over_http, parse_remote};

    #[test]
    fn a_remote_becomes_an_https_url_without_a_login() {
        for remote in [
            "git@github.com:Acme/infra.git",
            "github.com:Acme/infra.git",
            "ssh://git@ssh.github.com:443/Acme/infra.git",
            "https://user:hush@github.com/Acme/infra.git",
            "https://hush@github.com/Acme/infra.git/",
        ] {
            let url = over_http(&parse_remote(remote).unwrap());
            assert_eq!(url.as_str(), "https://github.com/Acme/infra.git", "{remote}");
        }
    }
}
