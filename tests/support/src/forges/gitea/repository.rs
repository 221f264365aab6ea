//! User actions in one Gitea repository, through Gitea's API.

use std::collections::BTreeSet;

use async_trait::async_trait;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use chrono::Utc;
use http::{Method, StatusCode};
use plumbline_core::formats::forges::ForgeKind;
use plumbline_core::formats::git_secrets::GitSecret;
use plumbline_core::targets::forges::StatusState;
use serde_json::{Value, json};
use tokio::sync::Mutex;

use super::{Gitea, OWNER};
use crate::forges::{
    Files, Host, MAIN, MergeStyle, NewPull, NewReview, PLUMBLINE, POLL_INTERVAL, SeenComment, SeenHook,
    SeenStatus, Verdict, WAIT_MAX, items, state_of, state_word, text,
};
use crate::polling::poll;

/// Gitea has no draft flag; it recognizes drafts by their title.
const DRAFT_PREFIX: &str = "WIP: ";

pub struct GiteaRepository<'a> {
    gitea: &'a Gitea,
    /// `owner/name`.
    path: std::sync::Mutex<String>,
    collaborators: Mutex<BTreeSet<String>>,
}

impl<'a> GiteaRepository<'a> {
    pub(super) async fn create(gitea: &'a Gitea, name: &str) -> Self {
        let settings = json!({
            "name": name, "private": true, "auto_init": true, "readme": "Default", "default_branch": MAIN,
        });
        gitea.call(OWNER, Method::POST, "user/repos", &settings).await.unwrap();
        let path = format!("{OWNER}/{name}").into();
        Self { gitea, path, collaborators: Mutex::new(BTreeSet::from([OWNER.to_owned()])) }
    }

    /// Creates the protection rule of the main branch, or changes the given fields of it.
    pub async fn protect(&self, mut rule: Value) {
        match self.try_send(OWNER, Method::PATCH, &format!("/branch_protections/{MAIN}"), &rule).await {
            Err((StatusCode::NOT_FOUND, _)) => {
                rule["rule_name"] = MAIN.into();
                self.send(OWNER, Method::POST, "/branch_protections", rule).await
            }
            updated => updated.unwrap(),
        };
    }

    fn path(&self) -> String {
        self.path.lock().unwrap().clone()
    }

    /// Gives an account access on first use. Managing webhooks needs the admin permission.
    async fn invite(&self, login: &str) {
        let mut collaborators = self.collaborators.lock().await;
        if collaborators.insert(login.into()) {
            self.gitea.token(login).await;
            let path = format!("repos/{}/collaborators/{login}", self.path());
            self.gitea.call(OWNER, Method::PUT, &path, &json!({ "permission": "admin" })).await.unwrap();
        }
    }

    async fn try_send(
        &self,
        login: &str,
        method: Method,
        path: &str,
        body: &Value,
    ) -> Result<Value, (StatusCode, String)> {
        self.invite(login).await;
        self.gitea.call(login, method, &format!("repos/{}{path}", self.path()), body).await
    }

    /// Calls a path below the repository as an account.
    pub async fn send(&self, login: &str, method: Method, path: &str, body: Value) -> Value {
        self.try_send(login, method, path, &body).await.unwrap_or_else(|error| panic!("{path}: {error:?}"))
    }

    async fn get(&self, path: &str) -> Value {
        self.send(OWNER, Method::GET, path, Value::Null).await
    }
}

#[async_trait]
impl Host for GiteaRepository<'_> {
    fn kind(&self) -> ForgeKind {
        ForgeKind::Forgejo
    }

    fn url(&self) -> String {
        format!("{}/{}.git", self.gitea.origin, self.path())
    }

    async fn secret(&self) -> GitSecret {
        self.invite(PLUMBLINE).await;
        GitSecret::Token { username: PLUMBLINE.into(), token: self.gitea.token(PLUMBLINE).await }
    }

    async fn account_id(&self, login: &str) -> i64 {
        self.gitea.call(login, Method::GET, "user", &Value::Null).await.unwrap()["id"].as_i64().unwrap()
    }

    async fn next_second(&self) {
        let start = Utc::now().timestamp();
        poll(WAIT_MAX, POLL_INTERVAL, || async move {
            (Utc::now().timestamp() > start).then_some(()).ok_or_else(String::new)
        })
        .await;
    }

    async fn set_private(&self, is_private: bool) {
        self.send(OWNER, Method::PATCH, "", json!({ "private": is_private })).await;
    }

    async fn rename(&self, new_path: &str) -> String {
        let (owner, name) = new_path.split_once('/').unwrap();
        let renamed = text(&self.send(OWNER, Method::PATCH, "", json!({ "name": name })).await["full_name"]);
        renamed.clone_into(&mut self.path.lock().unwrap());
        if renamed != new_path {
            self.gitea.call(OWNER, Method::POST, "orgs", &json!({ "username": owner })).await.unwrap();
            self.send(OWNER, Method::POST, "/transfer", json!({ "new_owner": owner })).await;
            new_path.clone_into(&mut self.path.lock().unwrap());
        }
        self.url()
    }

    async fn commit(&self, pusher: &str, branch: &str, files: &Files<'_>) -> String {
        self.invite(pusher).await;
        let (owner, branch) = branch.split_once(':').unwrap_or((OWNER, branch));
        if owner != OWNER {
            let forked = self.try_send(owner, Method::POST, "/forks", &json!({})).await;
            assert!(matches!(forked, Ok(_) | Err((StatusCode::CONFLICT, _))), "{forked:?}");
        }
        let path = self.path();
        let fork = format!("{owner}/{}", path.split_once('/').unwrap().1);
        let repository = format!("repos/{}", if owner == OWNER { path } else { fork });
        let found = self
            .gitea
            .call(pusher, Method::GET, &format!("{repository}/branches/{branch}"), &Value::Null)
            .await;
        let mut body = match found {
            Ok(_) => json!({ "branch": branch }),
            Err(_) => json!({ "branch": MAIN, "new_branch": branch }),
        };
        body["files"] = (files.iter())
            .map(|(path, content)| match content {
                Some(content) => {
                    json!({ "operation": "upload", "path": path, "content": STANDARD.encode(content) })
                }
                None => json!({ "operation": "delete", "path": path }),
            })
            .collect();
        let made = self.gitea.call(pusher, Method::POST, &format!("{repository}/contents"), &body).await;
        text(&made.unwrap()["commit"]["sha"])
    }

    async fn tip(&self, branch: &str) -> String {
        text(&self.get(&format!("/branches/{branch}")).await["commit"]["id"])
    }

    async fn open(&self, pull: NewPull<'_>) -> i64 {
        let title = format!("{}{}", if pull.is_draft { DRAFT_PREFIX } else { "" }, pull.title);
        let body = json!({ "head": pull.head, "base": pull.base, "title": title, "body": pull.body });
        self.send(pull.author, Method::POST, "/pulls", body).await["number"].as_i64().unwrap()
    }

    async fn mark_ready(&self, number: i64) {
        let path = format!("/pulls/{number}");
        let title = text(&self.get(&path).await["title"]);
        self.send(OWNER, Method::PATCH, &path, json!({ "title": title.trim_start_matches(DRAFT_PREFIX) }))
            .await;
    }

    async fn close(&self, number: i64) {
        self.send(OWNER, Method::PATCH, &format!("/pulls/{number}"), json!({ "state": "closed" })).await;
    }

    async fn merge(&self, merger: &str, number: i64, style: MergeStyle) -> String {
        let style = match style {
            MergeStyle::Commit => "merge",
            MergeStyle::Squash => "squash",
            MergeStyle::Rebase => "rebase",
        };
        let (path, body) = (&format!("/pulls/{number}/merge"), &json!({ "Do": style }));
        // Gitea refuses while its conflict check is queued.
        poll(WAIT_MAX, POLL_INTERVAL, || async move {
            self.try_send(merger, Method::POST, path, body).await.map_err(|error| error.1)
        })
        .await;
        let base = text(&self.get(&format!("/pulls/{number}")).await["base"]["ref"]);
        self.tip(&base).await
    }

    async fn review(&self, reviewer: &str, number: i64, verdict: Verdict) {
        let event = if verdict == Verdict::Approve { "APPROVED" } else { "REQUEST_CHANGES" };
        // Without `commit_id`, Gitea uses the pull request's ref, which lags behind a push.
        let head = text(&self.get(&format!("/pulls/{number}")).await["head"]["sha"]);
        let body = json!({ "event": event, "body": "Reviewed.", "commit_id": head });
        self.send(reviewer, Method::POST, &format!("/pulls/{number}/reviews"), body).await;
    }

    async fn write_review(&self, reviewer: &str, number: i64, review: NewReview<'_>) {
        let body = json!({
            "event": if review.is_pending { "PENDING" } else { "COMMENT" }, "body": review.summary,
            "comments": [{ "path": "main.tf", "new_position": 1, "body": review.inline }],
        });
        self.send(reviewer, Method::POST, &format!("/pulls/{number}/reviews"), body).await;
    }

    async fn comment(&self, author: &str, number: i64, body: &str) -> i64 {
        let path = format!("/issues/{number}/comments");
        self.send(author, Method::POST, &path, json!({ "body": body })).await["id"].as_i64().unwrap()
    }

    async fn edit_comment(&self, id: i64, body: &str) {
        self.send(OWNER, Method::PATCH, &format!("/issues/comments/{id}"), json!({ "body": body })).await;
    }

    async fn delete_comment(&self, id: i64) {
        self.send(OWNER, Method::DELETE, &format!("/issues/comments/{id}"), Value::Null).await;
    }

    async fn comments(&self, number: i64) -> Vec<SeenComment> {
        let comments = self.get(&format!("/issues/{number}/comments")).await;
        let seen = |comment: &Value| SeenComment {
            id: comment["id"].as_i64().unwrap(),
            author: text(&comment["user"]["login"]),
            body: text(&comment["body"]),
        };
        items(&comments).iter().map(seen).collect()
    }

    async fn reactions(&self, comment_id: i64) -> Vec<String> {
        let reactions = self.get(&format!("/issues/comments/{comment_id}/reactions")).await;
        items(&reactions).iter().map(|reaction| text(&reaction["content"])).collect()
    }

    async fn set_check(&self, sha: &str, context: &str, state: StatusState) {
        let body = json!({ "context": context, "state": state_word(self.kind(), state) });
        self.send(OWNER, Method::POST, &format!("/statuses/{sha}"), body).await;
    }

    async fn statuses(&self, sha: &str) -> Vec<SeenStatus> {
        let combined = self.get(&format!("/commits/{sha}/status")).await;
        let seen = |status: &Value| SeenStatus {
            context: text(&status["context"]),
            state: state_of(&text(&status["status"])),
            description: text(&status["description"]),
            url: text(&status["target_url"]),
        };
        let mut statuses: Vec<SeenStatus> = items(&combined["statuses"]).iter().map(seen).collect();
        statuses.sort_by(|one, other| one.context.cmp(&other.context));
        statuses
    }

    async fn hooks(&self) -> Vec<SeenHook> {
        let hooks = self.get("/hooks").await;
        let seen = |hook: &Value| SeenHook {
            url: text(&hook["config"]["url"]),
            secret: None,
            events: items(&hook["events"]).iter().map(text).collect(),
        };
        items(&hooks).iter().map(seen).collect()
    }
}
