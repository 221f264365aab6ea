//! The adapter for GitHub.com and GitHub Enterprise, with a token or a GitHub App.

mod app;
mod responses;

use async_trait::async_trait;
use chrono::{DateTime, Utc};
use reqwest::Method;
use serde_json::json;

use self::app::{Installation, Permissions};
use self::responses::{CheckRuns, Pull, PullReview, Repository, Statuses};
use super::http::{Dialect, Http, Listing, PAGES_MAX};
use super::obstacles::{self, Check, Review};
use super::wire::{self, Hook, Identified, IssueComment};
use super::{Comment, CommitStatus, Forge, ForgeError, ForgePullRequest, address};
use crate::Deps;
use crate::formats::git_secrets::AppKey;
use crate::formats::repositories::RepoUrl;

const DIALECT: Dialect = Dialect {
    headers: &[("accept", "application/vnd.github+json"), ("x-github-api-version", "2022-11-28")],
    size_parameter: "per_page",
    page_size: 100,
};
const CHECKS_UNREADABLE: &str = "its check runs cannot be read; give the credential read access to checks";

/// One repository on GitHub.
pub(super) struct Github {
    http: Http,
    repository: String,
    installation: Option<Installation>,
}

impl Github {
    pub(super) async fn with_token(deps: &Deps, url: &RepoUrl, token: &str) -> Result<Self, ForgeError> {
        let address = address::github(url)?;
        let http = Http::connect(deps, &address.api, DIALECT, token).await?;
        Ok(Self { http, repository: address.repository, installation: None })
    }

    pub(super) async fn with_app(deps: &Deps, url: &RepoUrl, key: &AppKey) -> Result<Self, ForgeError> {
        let repository = address::github(url)?.repository;
        let repository_name = repository.rsplit('/').next().unwrap_or_default().to_owned();
        let installation = Installation { app: key.clone(), repository_name };
        let anonymous = Http::connect(deps, key.api_url.trim_end_matches('/'), DIALECT, "").await?;
        let http = installation.client(&anonymous, app::REPORTING).await?;
        Ok(Self { http, repository, installation: Some(installation) })
    }

    /// An App's client for optional permissions; `None` for a token, whose permissions are fixed.
    async fn client_with(&self, permissions: Permissions) -> Result<Option<Http>, ForgeError> {
        match &self.installation {
            Some(installation) => installation.client(&self.http, permissions).await.map(Some),
            None => Ok(None),
        }
    }

    async fn pull(&self, number: i64) -> Result<Pull, ForgeError> {
        self.http.get(&format!("{}/pulls/{number}", self.repository)).await
    }

    async fn comment_pages(&self, number: i64, first: usize) -> Result<Listing<IssueComment>, ForgeError> {
        let path = format!("{}/issues/{number}/comments", self.repository);
        self.http.pages::<Vec<IssueComment>, IssueComment>(&path, first, &|_| false).await
    }

    /// The last pages of a conversation beyond the page limit. GitHub lists comments only oldest first.
    async fn latest_comments(&self, number: i64) -> Result<Vec<IssueComment>, ForgeError> {
        let count = self.pull(number).await?.comments.unwrap_or_default();
        let first = count.div_ceil(DIALECT.page_size).saturating_sub(PAGES_MAX) + 1;
        Ok(self.comment_pages(number, first).await?.items)
    }

    /// The check runs of a commit; `None` if the credential may not read them.
    async fn check_runs(&self, sha: &str) -> Result<Option<Vec<Check>>, ForgeError> {
        let client = match self.client_with(app::CHECKS).await {
            // A public repository needs no permission, so the main token may still work.
            Err(ForgeError::Refused(_)) => None,
            other => other?,
        };
        let path = format!("{}/commits/{sha}/check-runs?filter=latest", self.repository);
        match client.as_ref().unwrap_or(&self.http).all_in::<CheckRuns, Check>(&path).await {
            Err(ForgeError::Refused(why) | ForgeError::NotFound(why)) => {
                tracing::warn!(error = %why, "failed to read check runs");
                Ok(None)
            }
            other => other.map(Some),
        }
    }
}

#[async_trait]
impl Forge for Github {
    async fn is_private(&self) -> Result<bool, ForgeError> {
        Ok(self.http.get::<Repository>(&self.repository).await?.private)
    }

    async fn pull_request(&self, number: i64) -> Result<ForgePullRequest, ForgeError> {
        self.pull(number).await?.into_model()
    }

    async fn pull_requests(&self, since: Option<DateTime<Utc>>) -> Result<Vec<ForgePullRequest>, ForgeError> {
        let path = format!("{}/pulls?state=all&sort=updated&direction=desc", self.repository);
        let is_enough = |pull: &Pull| since.is_none_or(|since| pull.updated_at < since);
        let listing = self.http.pages::<Vec<Pull>, Pull>(&path, 1, &is_enough).await?;
        wire::updated_since(listing.items.into_iter().map(|pull| pull.into_model().map(Some)), since)
    }

    async fn comments(&self, number: i64) -> Result<Vec<Comment>, ForgeError> {
        let listing = self.comment_pages(number, 1).await?;
        let comments = if listing.is_truncated { self.latest_comments(number).await? } else { listing.items };
        Ok(wire::oldest_first(comments))
    }

    async fn find_own_comment(&self, number: i64, marker: &str) -> Result<Option<i64>, ForgeError> {
        let Listing { mut items, is_truncated } = self.comment_pages(number, 1).await?;
        if is_truncated {
            items.extend(self.latest_comments(number).await?);
        }
        let Some(installation) = &self.installation else {
            let user: Identified = self.http.get("/user").await?;
            return Ok(wire::first_marked(&wire::oldest_first(items), user.id, marker));
        };
        items.retain(|item| item.performed_via_github_app.as_ref().is_some_and(|via| installation.is(via)));
        // A user can also post through the App, under their own name.
        let mut own = wire::oldest_first(items).into_iter().filter(|comment| comment.author.is_bot);
        Ok(own.find(|comment| comment.body.starts_with(marker)).map(|comment| comment.id))
    }

    async fn create_comment(&self, number: i64, body: &str) -> Result<i64, ForgeError> {
        let path = format!("{}/issues/{number}/comments", self.repository);
        Ok(self.http.create::<Identified>(&path, json!({ "body": body })).await?.id)
    }

    async fn edit_comment(&self, _number: i64, id: i64, body: &str) -> Result<(), ForgeError> {
        let path = format!("{}/issues/comments/{id}", self.repository);
        self.http.write(Method::PATCH, &path, json!({ "body": body })).await
    }

    async fn react(&self, _number: i64, id: i64) -> Result<(), ForgeError> {
        let path = format!("{}/issues/comments/{id}/reactions", self.repository);
        self.http.write(Method::POST, &path, json!({ "content": "eyes" })).await
    }

    async fn set_status(&self, status: &CommitStatus) -> Result<(), ForgeError> {
        let path = format!("{}/statuses/{}", self.repository, wire::commit_id(&status.commit_sha)?);
        self.http.write(Method::POST, &path, wire::status_body(status)).await
    }

    async fn obstacles(&self, pull: &ForgePullRequest, own_prefix: &str) -> Result<Vec<String>, ForgeError> {
        let sha = wire::commit_id(&pull.head_sha)?;
        let current = self.pull(pull.number).await?;
        if current.head.sha != sha {
            return Ok(vec![obstacles::HEAD_CHANGED.into()]);
        }
        // `mergeable_state` is of no use here: it includes our own statuses.
        let mut found: Vec<String> = match current.mergeable {
            Some(true) => Vec::new(),
            Some(false) => vec![obstacles::CONFLICTS.into()],
            None => vec![obstacles::NOT_COMPUTED.into()],
        };
        let path = format!("{}/pulls/{}/reviews", self.repository, pull.number);
        let reviews: Vec<PullReview> = self.http.all(&path).await?;
        let reviews: Vec<Review> = reviews.into_iter().filter_map(|review| review.into_model(&sha)).collect();
        found.extend(obstacles::of_reviews(&reviews, &pull.author));
        let path = format!("{}/commits/{sha}/status", self.repository);
        let mut checks = self.http.all_in::<Statuses, Check>(&path).await?;
        match self.check_runs(&sha).await? {
            Some(runs) => checks.extend(runs),
            None => found.push(CHECKS_UNREADABLE.into()),
        }
        found.extend(obstacles::of_checks(&checks, own_prefix));
        Ok(found)
    }

    async fn ensure_webhook(&self, url: &str, secret: &str) -> Result<(), ForgeError> {
        let client = self.client_with(app::HOOKS).await?;
        let http = client.as_ref().unwrap_or(&self.http);
        let path = format!("{}/hooks", self.repository);
        let hooks: Vec<Hook> = http.all(&path).await?;
        let body = json!({
            "active": true,
            "events": ["push", "pull_request", "issue_comment"],
            "config": { "url": url, "content_type": "json", "secret": secret, "insecure_ssl": "0" },
        });
        let existing = hooks.iter().find(|hook| hook.config.url.as_deref() == Some(url)).map(|hook| hook.id);
        match existing {
            Some(id) => http.write(Method::PATCH, &format!("{path}/{id}"), body).await,
            None => http.write(Method::POST, &path, body).await,
        }
    }
}
