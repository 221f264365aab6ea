//! The adapter for GitHub.com and GitHub Enterprise, with a token or a GitHub App.

mod app;
mod merges;
mod readiness;
mod responses;
mod reviews;
mod rulesets;
mod search;

use std::time::Duration;

use async_trait::async_trait;
use chrono::{DateTime, Utc};
use reqwest::Method;
use serde_json::{Value, json};

use self::app::{Installation, Permissions};
use self::responses::{Pull, Repository};
use super::http::{Dialect, Http, PAGES_MAX, Pages, header};
use super::wire::{self, Hook, Identified, IssueComment};
use super::{
    Comment, CommitStatus, Forge, ForgeError, ForgePullRequest, ForgeReview, Identity, Listing,
    MergeProgress, PastStatus, address, failures, obstacles,
};
use crate::Deps;
use crate::formats::git_secrets::AppKey;
use crate::formats::repositories::RepoUrl;

const DIALECT: Dialect = Dialect {
    headers: &[("accept", "application/vnd.github+json"), ("x-github-api-version", "2022-11-28")],
    size_parameter: "per_page",
    page_size: 100,
};

/// One repository on GitHub.
pub(super) struct Github {
    /// With an App, this client has no token.
    connection: Http,
    repository: String,
    installation: Option<Installation>,
}

impl Github {
    pub(super) async fn with_token(deps: &Deps, url: &RepoUrl, token: &str) -> Result<Self, ForgeError> {
        let address = address::github(url)?;
        let connection = Http::connect(deps, &address.api, DIALECT, token).await?;
        Ok(Self { connection, repository: address.repository, installation: None })
    }

    pub(super) async fn with_app(deps: &Deps, url: &RepoUrl, key: &AppKey) -> Result<Self, ForgeError> {
        let repository = address::github(url)?.repository;
        let repository_name = repository.rsplit('/').next().unwrap_or_default().to_owned();
        let installation = Installation { app: key.clone(), repository_name };
        let connection = Http::connect(deps, key.api_url.trim_end_matches('/'), DIALECT, "").await?;
        Ok(Self { connection, repository, installation: Some(installation) })
    }

    async fn http(&self) -> Result<Http, ForgeError> {
        self.http_with(app::REPORTING).await
    }

    /// `permissions` apply to an App. Those of a token are fixed.
    async fn http_with(&self, permissions: Permissions) -> Result<Http, ForgeError> {
        match &self.installation {
            Some(installation) => installation.client(&self.connection, permissions).await,
            None => Ok(self.connection.clone()),
        }
    }

    /// A client with optional permissions, or the main client if the App lacks them.
    async fn preferred_http(&self, permissions: Permissions) -> Result<Http, ForgeError> {
        match self.http_with(permissions).await {
            Err(ForgeError::Refused(_)) => self.http().await,
            other => other,
        }
    }

    async fn polling_http(&self) -> Result<Http, ForgeError> {
        match &self.installation {
            Some(installation) => installation.polling_client(&self.connection).await,
            None => Ok(self.connection.clone()),
        }
    }

    /// `owner/name`.
    fn full_name(&self) -> &str {
        self.repository.strip_prefix("/repos/").unwrap_or_default()
    }

    fn pull_variables(&self, number: i64) -> Value {
        let (owner, name) = self.full_name().split_once('/').unwrap_or_default();
        json!({ "owner": owner, "name": name, "number": number })
    }

    async fn pull(&self, number: i64) -> Result<Pull, ForgeError> {
        self.http().await?.get(&format!("{}/pulls/{number}", self.repository)).await
    }

    async fn comment_pages(&self, number: i64, first: usize) -> Result<Pages<IssueComment>, ForgeError> {
        let path = format!("{}/issues/{number}/comments", self.repository);
        self.http().await?.pages::<Vec<IssueComment>, IssueComment>(&path, first, &|_| false).await
    }

    /// The last pages of a conversation beyond the page limit. GitHub lists comments only oldest first.
    async fn latest_comments(&self, number: i64) -> Result<Vec<IssueComment>, ForgeError> {
        let count = self.pull(number).await?.comments.unwrap_or_default();
        let first = count.div_ceil(DIALECT.page_size).saturating_sub(PAGES_MAX) + 1;
        Ok(self.comment_pages(number, first).await?.items)
    }
}

#[async_trait]
impl Forge for Github {
    async fn is_private(&self) -> Result<bool, ForgeError> {
        Ok(self.http().await?.get::<Repository>(&self.repository).await?.private)
    }

    async fn pull_request(&self, number: i64) -> Result<ForgePullRequest, ForgeError> {
        self.pull(number).await?.into_model()
    }

    async fn pull_requests(&self, since: Option<DateTime<Utc>>) -> Result<Vec<ForgePullRequest>, ForgeError> {
        Ok(self.poll(since, None).await?.pulls)
    }

    async fn poll(&self, since: Option<DateTime<Utc>>, etag: Option<&str>) -> Result<Listing, ForgeError> {
        // Any update moves a pull request to the first page, so that page's ETag covers the whole list.
        let path = format!("{}/pulls?state=all&sort=updated&direction=desc", self.repository);
        let is_enough = |pull: &Pull| since.is_none_or(|since| pull.updated_at < since);
        let Pages { items, headers, .. } =
            self.polling_http().await?.pages_unless::<Vec<Pull>, Pull>(etag, &path, 1, &is_enough).await?;
        Ok(Listing {
            pulls: wire::updated_since(items.into_iter().map(|pull| pull.into_model().map(Some)), since)?,
            etag: header(&headers, "etag").or(etag).map(str::to_owned),
            quota: failures::quota(&headers),
        })
    }

    async fn active_repositories(&self, window: Duration) -> Result<Option<Vec<String>>, ForgeError> {
        self.search_activity(window).await
    }

    async fn identify(&self) -> Result<Option<Identity>, ForgeError> {
        let current: Repository = self.polling_http().await?.get_moved(&self.repository).await?;
        let moved_to = address::moved(self.full_name(), current.full_name);
        Ok(Some(Identity { id: current.id, moved_to }))
    }

    async fn comments(&self, number: i64) -> Result<Vec<Comment>, ForgeError> {
        let listing = self.comment_pages(number, 1).await?;
        let comments = if listing.is_truncated { self.latest_comments(number).await? } else { listing.items };
        Ok(wire::with_review_commands(comments, self.review_texts(number).await?))
    }

    async fn find_own_comment(&self, number: i64, marker: &str) -> Result<Option<i64>, ForgeError> {
        let Pages { mut items, is_truncated, .. } = self.comment_pages(number, 1).await?;
        if is_truncated {
            items.extend(self.latest_comments(number).await?);
        }
        let Some(installation) = &self.installation else {
            let user: Identified = self.http().await?.get("/user").await?;
            return Ok(wire::first_marked(&wire::oldest_first(items), user.id, marker));
        };
        items.retain(|item| item.performed_via_github_app.as_ref().is_some_and(|via| installation.is(via)));
        // A user can also post through the App, under their own name.
        let mut own = wire::oldest_first(items).into_iter().filter(|comment| comment.author.is_bot);
        Ok(own.find(|comment| comment.body.starts_with(marker)).map(|comment| comment.id))
    }

    async fn create_comment(&self, number: i64, body: &str) -> Result<i64, ForgeError> {
        let path = format!("{}/issues/{number}/comments", self.repository);
        Ok(self.http().await?.create::<Identified>(&path, json!({ "body": body })).await?.id)
    }

    async fn edit_comment(&self, _number: i64, id: i64, body: &str) -> Result<(), ForgeError> {
        let path = format!("{}/issues/comments/{id}", self.repository);
        self.http().await?.write(Method::PATCH, &path, json!({ "body": body })).await
    }

    async fn react(&self, number: i64, id: i64) -> Result<(), ForgeError> {
        self.add_reaction(number, id).await
    }

    async fn status_history(&self, commit_sha: &str) -> Result<Vec<PastStatus>, ForgeError> {
        let path = format!("{}/commits/{}/statuses", self.repository, wire::commit_id(commit_sha)?);
        Ok(wire::status_history(self.http().await?.all(&path).await?))
    }

    async fn set_status(&self, status: &CommitStatus) -> Result<(), ForgeError> {
        let path = format!("{}/statuses/{}", self.repository, wire::commit_id(&status.commit_sha)?);
        self.http().await?.write(Method::POST, &path, wire::status_body(status)).await
    }

    async fn obstacles(&self, pull: &ForgePullRequest, own_prefix: &str) -> Result<Vec<String>, ForgeError> {
        self.obstacles_with(pull, own_prefix, false).await
    }

    async fn obstacles_with(
        &self,
        pull: &ForgePullRequest,
        own_prefix: &str,
        required_checks_only: bool,
    ) -> Result<Vec<String>, ForgeError> {
        self.find_obstacles(pull, own_prefix, required_checks_only).await
    }

    async fn approving_reviews(&self, pull: &ForgePullRequest) -> Result<Vec<ForgeReview>, ForgeError> {
        Ok(obstacles::approving(self.verdicts(pull.number, &pull.head_sha).await?))
    }

    async fn comment_time(&self, _number: i64, id: i64) -> Result<DateTime<Utc>, ForgeError> {
        self.http().await?.time_of(&format!("{}/issues/comments/{id}", self.repository)).await
    }

    async fn merge(&self, pull: &ForgePullRequest) -> Result<(), ForgeError> {
        self.merge_directly(pull, false).await.map(drop)
    }

    async fn request_merge(&self, pull: &ForgePullRequest) -> Result<MergeProgress, ForgeError> {
        self.merge_or_enqueue(pull).await
    }

    async fn is_queued(&self, number: i64) -> Result<bool, ForgeError> {
        Ok(self.queue(number).await?.is_in_merge_queue)
    }

    async fn ensure_webhook(&self, url: &str, secret: &str) -> Result<(), ForgeError> {
        let http = self.http_with(app::HOOKS).await?;
        let path = format!("{}/hooks", self.repository);
        let hooks: Vec<Hook> = http.all(&path).await?;
        let body = json!({
            "active": true,
            "events": [
                "push", "pull_request", "issue_comment", "pull_request_review", "pull_request_review_comment",
                "repository",
            ],
            "config": { "url": url, "content_type": "json", "secret": secret, "insecure_ssl": "0" },
        });
        let existing = hooks.iter().find(|hook| hook.config.url.as_deref() == Some(url)).map(|hook| hook.id);
        match existing {
            Some(id) => http.write(Method::PATCH, &format!("{path}/{id}"), body).await,
            None => http.write(Method::POST, &path, body).await,
        }
    }
}
