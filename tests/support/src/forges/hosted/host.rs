//! The actions that the fakes have in common with Gitea.

use async_trait::async_trait;
use chrono::TimeDelta;
use plumbline_core::formats::forges::ForgeKind;
use plumbline_core::formats::git_secrets::GitSecret;
use plumbline_core::targets::forges::StatusState;
use serde_json::Value;

use super::model::{Check, Note, PullChange};
use super::{Hosted, TOKEN};
use crate::forges::{
    ALICE, Files, Host, MAIN, MergeStyle, NewPull, NewReview, PLUMBLINE, SeenComment, SeenHook, SeenStatus,
    Verdict, items, state_of, text,
};

#[async_trait]
impl Host for Hosted {
    fn kind(&self) -> ForgeKind {
        self.model().kind
    }

    fn url(&self) -> String {
        let model = self.model();
        format!("{}/{}.git", model.origin, model.path)
    }

    async fn secret(&self) -> GitSecret {
        GitSecret::Token { username: PLUMBLINE.into(), token: TOKEN.into() }
    }

    async fn account_id(&self, login: &str) -> i64 {
        self.model().account(login).id
    }

    async fn next_second(&self) {
        self.model().clock_offset += TimeDelta::seconds(1);
    }

    async fn set_private(&self, is_private: bool) {
        self.model().is_private = is_private;
    }

    async fn rename(&self, new_path: &str) -> String {
        self.model().rename(new_path);
        self.url()
    }

    async fn commit(&self, pusher: &str, branch: &str, files: &Files<'_>) -> String {
        let mut model = self.model();
        let parent = model.branches.get(branch).unwrap_or(&model.branches[MAIN]).clone();
        model.commit(pusher, branch, &parent, files)
    }

    async fn tip(&self, branch: &str) -> String {
        self.model().branches[branch].clone()
    }

    async fn open(&self, pull: NewPull<'_>) -> i64 {
        self.model().open(pull)
    }

    async fn mark_ready(&self, number: i64) {
        self.model().change(ALICE, number, &PullChange::Ready);
    }

    async fn close(&self, number: i64) {
        self.model().change(ALICE, number, &PullChange::Closed);
    }

    async fn merge(&self, merger: &str, number: i64, style: MergeStyle) -> String {
        self.model().merge(merger, number, style)
    }

    async fn review(&self, reviewer: &str, number: i64, verdict: Verdict) {
        self.model().review(reviewer, number, verdict);
    }

    async fn write_review(&self, reviewer: &str, number: i64, review: NewReview<'_>) {
        self.model().write_review(reviewer, number, review);
    }

    async fn comment(&self, author: &str, number: i64, body: &str) -> i64 {
        let mut model = self.model();
        let author = model.account(author);
        model.comment(&author, number, body).id
    }

    async fn edit_comment(&self, id: i64, body: &str) {
        self.model().edit_comment(id, body);
    }

    async fn delete_comment(&self, id: i64) {
        self.model().delete_comment(id);
    }

    async fn comments(&self, number: i64) -> Vec<SeenComment> {
        let seen = |note: &Note| SeenComment {
            id: note.id,
            author: note.author.login.clone(),
            body: note.body.clone(),
        };
        self.model().notes.iter().filter(|note| note.number == number && !note.is_system).map(seen).collect()
    }

    async fn reactions(&self, comment_id: i64) -> Vec<String> {
        self.model().note_mut(comment_id).reactions.iter().map(|(_, name)| name.clone()).collect()
    }

    async fn set_check(&self, sha: &str, context: &str, state: StatusState) {
        self.add_check(sha, context, state, false);
    }

    async fn statuses(&self, sha: &str) -> Vec<SeenStatus> {
        let seen = |check: &Check| SeenStatus {
            context: check.context.clone(),
            state: state_of(&check.state),
            description: check.description.clone(),
            url: check.url.clone(),
        };
        self.model().latest_checks(sha).into_iter().map(seen).collect()
    }

    async fn hooks(&self) -> Vec<SeenHook> {
        let seen = if self.kind() == ForgeKind::Github { github_hook } else { gitlab_hook };
        self.model().hooks.iter().map(seen).collect()
    }
}

fn github_hook(hook: &Value) -> SeenHook {
    let secret = hook["config"]["secret"].as_str().map(str::to_owned);
    SeenHook {
        url: text(&hook["config"]["url"]),
        secret,
        events: items(&hook["events"]).iter().map(text).collect(),
    }
}

fn gitlab_hook(hook: &Value) -> SeenHook {
    let enabled = hook.as_object().unwrap().iter().filter(|(_, value)| value.as_bool() == Some(true));
    let events = enabled.filter_map(|(name, _)| name.strip_suffix("_events")).map(str::to_owned).collect();
    SeenHook { url: text(&hook["url"]), secret: hook["token"].as_str().map(str::to_owned), events }
}
