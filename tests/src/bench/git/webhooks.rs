//! Connects a repository, and sends its push deliveries in GitHub's format.

use anyhow::ensure;
use aws_lc_rs::hmac;
use bytes::Bytes;
use plumbline_core::formats::forges::repository_key;
use plumbline_core::formats::repositories::{LocalRepos, RepoUrl};
use plumbline_core::platform::db::Query as _;
use serde_json::{Value, json};

use super::repository::{MODULE_FILE, NAME, Repository};
use crate::server::Server;

const SECRET: &str = "the webhook secret of the benchmark";
const BODY_BYTES_MIN: usize = 8000;
/// Much of a real payload is API links, such as `forks_url`.
const REPOSITORY_LINKS: &str = "archive assignees blobs branches collaborators comments commits compare contents \
    contributors deployments downloads events forks git_commits git_refs git_tags hooks issue_comment issue_events issues \
    keys labels languages merges milestones notifications pulls releases stargazers statuses subscribers subscription \
    tags teams trees";
const ACCOUNT_LINKS: &str =
    "avatar events followers following gists html organizations received_events repos starred subscriptions";

// The repository has no forge, so a sync lists no pull requests.
const CONNECT: &str = "
    WITH repository AS (
        INSERT INTO repositories (id, business_unit_id, key, url) VALUES (gen_random_uuid(), $1, $2, $3) RETURNING id
    )
    INSERT INTO workspaces (id, business_unit_id, name, environment, aws_account_id, region, repo_url, linked_url,
                            repository_id, repo_ref, tf_working_dir, webhook_enabled)
    SELECT gen_random_uuid(), $1, 'stack-' || n, 'dev', 'global', 'global', $3, $3, repository.id, 'main', 'stacks/' || n,
           true
    FROM repository, generate_series(1, $4) n";

/// Sets the webhook secret and creates an opted-in workspace for each of the repository's stacks.
pub(super) async fn connect(server: &Server, repository: &Repository, workspaces: i32) -> anyhow::Result<()> {
    server.configure("webhook", &json!({ "secret": SECRET })).await?;
    let url = repository.url();
    let key = repository_key(&RepoUrl::parse(&url, LocalRepos::Refused).map_err(anyhow::Error::msg)?);
    server.db.conn().await?.execute(CONNECT, &[&server.unit, &key, &url, &workspaces]).await?;
    server.execute("ANALYZE repositories, workspaces").await
}

/// A signed push event.
pub(super) struct Push {
    pub(super) body: Bytes,
    signature: String,
}

impl Push {
    /// The event for the repository's tip, with as many commits as make it 8 kB long.
    pub(super) fn of(repository: &Repository) -> Self {
        let (origin, tip) = (&repository.origin, &repository.tip);
        let user = json!({ "name": "Ada Lovelace", "email": "ada@example.com", "username": "ada" });
        let account = json!({ "id": 7, "login": "ada", "type": "User", "site_admin": false });
        let account = with_links(account, &format!("{origin}/api/v3/users/ada"), ACCOUNT_LINKS);
        let details = json!({
            "id": 1, "full_name": NAME, "private": true, "default_branch": "main", "owner": account,
            "clone_url": repository.url(), "html_url": format!("{origin}/{NAME}"),
            "ssh_url": format!("git@127.0.0.1:{NAME}.git"),
        });
        let details = with_links(details, &format!("{origin}/api/v3/repos/{NAME}"), REPOSITORY_LINKS);
        let commit = json!({
            "id": tip, "distinct": true, "message": "network: Change the shared module",
            "timestamp": "2026-01-01T00:00:00Z", "url": format!("{origin}/{NAME}/commit/{tip}"), "author": user,
            "committer": user, "added": [], "removed": [], "modified": [MODULE_FILE],
        });
        let mut event = json!({
            "ref": "refs/heads/main", "before": "1".repeat(tip.len()), "after": tip, "created": false, "deleted": false,
            "forced": false, "repository": details, "pusher": user, "sender": account, "head_commit": commit,
        });
        let mut commits = Vec::new();
        while event.to_string().len() < BODY_BYTES_MIN {
            commits.push(&commit);
            event["commits"] = json!(commits);
        }
        let body = Bytes::from(event.to_string());
        Self { signature: format!("sha256={}", sign(&body)), body }
    }

    /// Sends the event under a new delivery ID, which is returned. Fails unless the delivery queues a sync.
    pub(super) async fn deliver(&self, server: &Server) -> anyhow::Result<String> {
        let id = uuid::Uuid::now_v7().to_string();
        let request = server
            .http
            .post(format!("{}/api/v1/webhooks/github/default", server.facts.url))
            .header("X-GitHub-Event", "push")
            .header("X-GitHub-Delivery", &id)
            .header("X-Hub-Signature-256", &self.signature)
            .body(self.body.clone());
        send(request).await?;
        Ok(id)
    }
}

pub(super) fn sign(body: &[u8]) -> String {
    hex::encode(hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, SECRET.as_bytes()), body))
}

/// Fails unless the delivery queues a sync.
pub(super) async fn send(delivery: reqwest::RequestBuilder) -> anyhow::Result<()> {
    let response = delivery.header("Content-Type", "application/json").send().await?;
    let status = response.status();
    let receipt: Value = response.json().await?;
    ensure!(receipt["verdict"] == "queued", "the delivery queued no sync: {status} {receipt}");
    Ok(())
}

fn with_links(mut object: Value, base: &str, names: &str) -> Value {
    for name in names.split_whitespace() {
        object[format!("{name}_url")] = format!("{base}/{name}").into();
    }
    object
}
