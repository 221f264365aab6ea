//! Forges for tests: a fake GitHub and a fake GitLab ([`hosted`]) and a real Gitea ([`gitea`]), driven through [`Host`].

pub mod gitea;
pub mod hosted;

pub mod github;
mod gitlab;

use std::time::Duration;

use async_trait::async_trait;
use plumbline_core::formats::forges::ForgeKind;
use plumbline_core::formats::git_secrets::GitSecret;
use plumbline_core::targets::forges::StatusState;

/// The default branch.
pub const MAIN: &str = "main";
/// The account whose token Plumbline gets. Other accounts are created on first use, with write access.
pub const PLUMBLINE: &str = "plumbline";
/// The default author of pull requests.
pub const ALICE: &str = "alice";
/// A reviewer.
pub const BOB: &str = "bob";
pub const WAIT_MAX: Duration = Duration::from_secs(60);
pub const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Paths with their new content; `None` deletes the file.
pub type Files<'a> = [(&'a str, Option<&'a str>)];

/// A pull request to open.
#[derive(Clone, Copy, Debug)]
pub struct NewPull<'a> {
    /// On the fakes, a login that ends in `[bot]` is a bot.
    pub author: &'a str,
    /// A branch, or `login:branch` for a branch of that account's fork.
    pub head: &'a str,
    pub base: &'a str,
    pub title: &'a str,
    pub body: &'a str,
    pub is_draft: bool,
}

impl<'a> NewPull<'a> {
    /// Alice's request to merge `head` into the default branch.
    pub fn of(head: &'a str) -> Self {
        Self { author: ALICE, head, base: MAIN, title: "Add a bucket", body: "For logs.", is_draft: false }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MergeStyle {
    Commit,
    Squash,
    Rebase,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    Approve,
    RequestChanges,
}

/// The texts of a review.
#[derive(Clone, Copy, Debug)]
pub struct NewReview<'a> {
    pub summary: &'a str,
    /// A comment on the first line of `main.tf`.
    pub inline: &'a str,
    pub is_pending: bool,
}

/// A comment as users see it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SeenComment {
    pub id: i64,
    pub author: String,
    pub body: String,
}

/// The latest commit status with one name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SeenStatus {
    pub context: String,
    pub state: StatusState,
    pub description: String,
    pub url: String,
}

/// A registered webhook.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SeenHook {
    pub url: String,
    /// Gitea does not reveal it.
    pub secret: Option<String>,
    /// In the forge's own words.
    pub events: Vec<String>,
}

/// What users do and see in one repository. It starts private, with a `README.md` on [`MAIN`].
#[async_trait]
pub trait Host: Send + Sync {
    fn kind(&self) -> ForgeKind;
    /// The clone URL.
    fn url(&self) -> String;
    /// The token of [`PLUMBLINE`], for Git and the API.
    async fn secret(&self) -> GitSecret;
    async fn account_id(&self, login: &str) -> i64;
    /// Returns once the forge's clock shows a later second.
    async fn next_second(&self);
    async fn set_private(&self, is_private: bool);
    /// Renames or transfers the repository to `owner/name`, and returns the new clone URL.
    async fn rename(&self, new_path: &str) -> String;

    /// Pushes one commit and returns its ID. A new branch starts at [`MAIN`]; `login:branch` is in that account's fork.
    async fn commit(&self, pusher: &str, branch: &str, files: &Files<'_>) -> String;
    async fn tip(&self, branch: &str) -> String;

    /// Returns the number.
    async fn open(&self, pull: NewPull<'_>) -> i64;
    async fn mark_ready(&self, number: i64);
    async fn close(&self, number: i64);
    /// Returns the new tip of the target branch.
    async fn merge(&self, merger: &str, number: i64, style: MergeStyle) -> String;
    /// Reviews the current head.
    async fn review(&self, reviewer: &str, number: i64, verdict: Verdict);
    /// Writes a review without a verdict.
    async fn write_review(&self, reviewer: &str, number: i64, review: NewReview<'_>);

    /// Returns the comment's ID.
    async fn comment(&self, author: &str, number: i64, body: &str) -> i64;
    async fn edit_comment(&self, id: i64, body: &str);
    async fn delete_comment(&self, id: i64);
    /// Oldest first, without system notes.
    async fn comments(&self, number: i64) -> Vec<SeenComment>;
    async fn reactions(&self, comment_id: i64) -> Vec<String>;

    /// Sets a commit status as another CI system would.
    async fn set_check(&self, sha: &str, context: &str, state: StatusState);
    /// Ordered by name.
    async fn statuses(&self, sha: &str) -> Vec<SeenStatus>;
    async fn hooks(&self) -> Vec<SeenHook>;
}

fn state_word(kind: ForgeKind, state: StatusState) -> &'static str {
    match state {
        StatusState::Pending => "pending",
        StatusState::Success => "success",
        StatusState::Failure if kind == ForgeKind::Gitlab => "failed",
        StatusState::Failure => "failure",
    }
}

fn state_of(word: &str) -> StatusState {
    match word {
        "pending" | "running" => StatusState::Pending,
        "success" => StatusState::Success,
        _ => StatusState::Failure,
    }
}

/// A JSON string, or the empty string for anything else.
pub fn text(value: &serde_json::Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

/// The elements of a JSON array, or none for anything else.
pub fn items(value: &serde_json::Value) -> &[serde_json::Value] {
    value.as_array().map(Vec::as_slice).unwrap_or_default()
}

fn http_client() -> reqwest::Client {
    // These clients speak plain HTTP, and loading the system's certificates is slow.
    reqwest::Client::builder().no_proxy().tls_certs_only([]).build().unwrap()
}
