//! What users do and see on the forge.

use plumbline_core::targets::forges::StatusState;
use plumbline_test_support::forges::github::APP_LOGIN;
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MergeStyle, NewPull, PLUMBLINE, SeenComment};

use super::harness::{Flow, sized};

impl Flow {
    /// Pushes one file as Alice, and returns the commit.
    pub async fn push(&self, branch: &str, path: &str, size: u32) -> String {
        self.forge.commit(ALICE, branch, &[(path, Some(sized(size).as_str()))]).await
    }

    /// Opens Alice's pull request that adds one file, and returns its number.
    pub async fn open(&self, branch: &str, path: &str) -> i64 {
        self.push(branch, path, 1).await;
        self.forge.open(NewPull::of(branch)).await
    }

    /// Merges a pull request as Bob and handles all that follows. Returns the merge commit.
    pub async fn merge(&self, number: i64) -> String {
        let commit = self.forge.merge(BOB, number, MergeStyle::Commit).await;
        self.settle().await;
        commit
    }

    /// Posts a comment and lets Plumbline act on it. Returns Plumbline's comment.
    pub async fn say(&self, login: &str, number: i64, text: &str) -> String {
        self.forge.comment(login, number, text).await;
        self.settle().await;
        self.comment(number).await.body
    }

    /// [`Self::say`] for a command with the code that Plumbline's comment shows.
    pub async fn command(&self, login: &str, number: i64, verb: &str) -> String {
        self.say(login, number, &format!("plumb {verb} {}", self.code(number).await)).await
    }

    /// Posts the first command of the next step as Bob. It must have this verb, and be accepted.
    pub async fn follow(&self, number: i64, verb: &str) -> String {
        let before = self.comment(number).await.body;
        let command = command_in(&before).unwrap_or_default();
        assert_eq!(command.split(' ').nth(1), Some(verb), "{before}");
        let after = self.say(BOB, number, command).await;
        assert!(!after.contains("> Reply"), "{after}");
        after
    }

    pub async fn own_comments(&self, number: i64) -> Vec<SeenComment> {
        self.forge
            .comments(number)
            .await
            .into_iter()
            .filter(|comment| [PLUMBLINE, APP_LOGIN].contains(&comment.author.as_str()))
            .collect()
    }

    /// Plumbline's summary comment, of which there must be exactly one.
    pub async fn comment(&self, number: i64) -> SeenComment {
        let mut comments = self.own_comments(number).await;
        comments.retain(|comment| comment.body.starts_with("<!-- plumbline:default -->"));
        assert_eq!(comments.len(), 1, "pull request {number}: {comments:#?}");
        comments.remove(0)
    }

    pub async fn code(&self, number: i64) -> String {
        let body = self.comment(number).await.body;
        code_in(&body).unwrap_or_else(|| panic!("no code in {body}"))
    }

    /// The state of the commit status `plan` or `apply`.
    pub async fn status(&self, commit: &str, name: &str) -> Option<StatusState> {
        let context = format!("plumbline/default/{name}");
        self.forge
            .statuses(commit)
            .await
            .iter()
            .find(|status| status.context == context)
            .map(|status| status.state)
    }
}

/// The code of the pull request's own plans.
pub fn code_in(comment: &str) -> Option<String> {
    comment.split_once("Plan code: `")?.1.split('`').next().map(str::to_owned)
}

/// The first command in a code block of the next step.
pub fn command_in(comment: &str) -> Option<&str> {
    next_in(comment).lines().find(|line| line.starts_with("plumb "))
}

/// The end of a comment.
pub fn next_in(comment: &str) -> &str {
    comment.rsplit_once("**Next:** ").unwrap().1.trim_end()
}
