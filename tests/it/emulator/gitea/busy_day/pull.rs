//! Users who read a pull request's comment and do what its last paragraph says.

use std::cell::{Cell, RefCell};
use std::fmt;
use std::time::{Duration, Instant};

use http::Method;
use plumbline_core::targets::forges::StatusState;
use plumbline_test_support::forges::gitea::GiteaRepository;
use plumbline_test_support::forges::{ALICE, BOB, Files, Host as _, MergeStyle, NewPull, PLUMBLINE, Verdict};
use plumbline_test_support::polling::try_poll;
use serde_json::Value;

use super::{CAROL, Day, UNLINKED, resource};

pub(super) const APPROVE: &str = "Approve these plans with a review";
pub(super) const APPLY: &str = "To apply before merging";
pub(super) const MERGE: &str = "Merge to apply the approved plans";
pub(super) const DECIDE: &str = "To apply, comment";
pub(super) const RETRY: &str = "\nplumb retry\n";
pub(super) const CHOOSE: &str = "\nplumb keep ";
pub(super) const READY: &str = "Merge when ready";
const DONE: &str = "Nothing left to do";
const WAITS: [&str; 3] = ["Wait ", "Everything is applied", "The automatic merge has not happened yet"];

const TIMEOUT: Duration = Duration::from_secs(90);
const INTERVAL: Duration = Duration::from_millis(250);
/// How long a comment must be unchanged before a user acts. A review counts only from the second after the plan was shown.
const READING_TIME: Duration = Duration::from_millis(1300);
const STEPS_MAX: usize = 10;

pub(super) struct Pull<'a> {
    repository: &'a GiteaRepository<'a>,
    branch: String,
    pub number: i64,
    /// How many approvals the next steps have asked for.
    pub approvals: Cell<usize>,
}

/// The text of Plumbline's comment.
#[derive(Clone, Default, PartialEq)]
pub(super) struct Comment(pub String);

impl Day<'_> {
    pub(super) async fn open(&self, author: &str, files: &Files<'_>) -> Pull<'_> {
        let branch = format!("change-{}", self.opened.replace(self.opened.get() + 1));
        self.repository.commit(author, &branch, files).await;
        let number = self.repository.open(NewPull { author, ..NewPull::of(&branch) }).await;
        Pull { repository: &self.repository, branch, number, approvals: Cell::new(0) }
    }

    /// Alice's pull request that writes one file.
    pub(super) async fn write(&self, path: &str, code: &str) -> Pull<'_> {
        self.open(ALICE, &[(path, Some(code))]).await
    }

    /// A pull request that adds a resource to each directory.
    pub(super) async fn add(&self, author: &str, directories: &[&str], name: &str) -> Pull<'_> {
        let code = resource(name, &format!("\"{name}\""));
        let paths = Vec::from_iter(directories.iter().map(|directory| format!("{directory}/{name}.tf")));
        self.open(author, &Vec::from_iter(paths.iter().map(|path| (path.as_str(), Some(code.as_str())))))
            .await
    }
}

impl Pull<'_> {
    /// Follows the next steps to the end. They must have asked for this many approvals in total.
    pub(super) async fn finish(&self, approvals: usize) -> Comment {
        let last = self.follow_until(DONE).await;
        assert_eq!(self.approvals.get(), approvals, "approvals of {self}:\n{}", last.0);
        last
    }

    /// Follows the next steps until one contains `goal`.
    pub(super) async fn follow_until(&self, goal: &str) -> Comment {
        for _ in 0..STEPS_MAX {
            let comment = self.read(goal).await;
            if comment.next().contains(goal) {
                return comment;
            }
            Box::pin(self.act(&comment, goal)).await;
        }
        panic!("the steps of {self} do not lead to {goal:?}:\n{}", self.comment().await.0);
    }

    /// Posts a command. Plumbline reacts unless it refuses, and only after it has updated its comment.
    pub(super) async fn command(&self, login: &str, line: &str) {
        let id = self.repository.comment(login, self.number, line).await;
        self.wait(&format!("{line:?} to be accepted"), async || self.repository.reactions(id).await.pop())
            .await;
    }

    pub(super) async fn review(&self, login: &str) {
        self.repository.review(login, self.number, Verdict::Approve).await;
    }

    pub(super) async fn merge(&self) {
        self.repository.merge(ALICE, self.number, MergeStyle::Commit).await;
        self.shows(&["Merged as"]).await;
    }

    /// Merges with a review that satisfies the branch protection but approves no plan.
    pub(super) async fn merge_unapproved(&self) {
        self.review(UNLINKED).await;
        self.merge().await;
    }

    pub(super) async fn close(&self) {
        self.repository.close(self.number).await;
        self.shows(&["Closed without merging"]).await;
    }

    pub(super) async fn push(&self, path: &str, code: &str) {
        self.push_all(&[(path, Some(code))]).await;
    }

    pub(super) async fn push_all(&self, files: &Files<'_>) {
        let head = self.repository.commit(ALICE, &self.branch, files).await;
        self.shows(&[&head[..7]]).await;
    }

    pub(super) async fn head(&self) -> String {
        self.repository.tip(&self.branch).await
    }

    /// Waits until the comment contains all of the texts.
    pub(super) async fn shows(&self, texts: &[&str]) -> Comment {
        let has_all = |comment: &Comment| texts.iter().all(|text| comment.0.contains(text));
        self.wait(&format!("{texts:?}"), async || Some(self.comment().await).filter(has_all)).await
    }

    pub(super) async fn plan_status_is(&self, state: StatusState) {
        let head = self.head().await;
        let probe = async || {
            let mut statuses = self.repository.statuses(&head).await.into_iter();
            statuses.find(|one| one.context == "plumbline/default/plan" && one.state == state)
        };
        self.wait(&format!("the plan status {state:?}"), probe).await;
    }

    /// Waits until the `apply` status of the merge commit has failed or names the pull request that applied it later.
    pub(super) async fn status_tells_of_failure(&self, later: &Pull<'_>) {
        let pull =
            self.repository.send(ALICE, Method::GET, &format!("/pulls/{}", self.number), Value::Null).await;
        let commit = pull["merge_commit_sha"].as_str().unwrap();
        let probe = async || {
            let statuses = self.repository.statuses(commit).await;
            let status = statuses.into_iter().find(|one| one.context == "plumbline/default/apply")?;
            (status.state == StatusState::Failure || status.description.contains(&later.to_string()))
                .then_some(())
        };
        self.wait("an apply status that shows the failure", probe).await;
    }

    /// Plumbline's comment that contains a text.
    pub(super) async fn find(&self, text: &str) -> Option<Comment> {
        let mut all = self.repository.comments(self.number).await.into_iter();
        all.find(|one| one.author == PLUMBLINE && one.body.contains(text)).map(|one| Comment(one.body))
    }

    pub(super) async fn wait<T>(&self, what: &str, probe: impl AsyncFn() -> Option<T>) -> T {
        match try_poll(TIMEOUT, INTERVAL, || async { probe().await.ok_or_else(String::new) }).await {
            Ok(found) => found,
            Err(_) => panic!("{self} timed out waiting for {what}:\n{}", self.comment().await.0),
        }
    }

    async fn comment(&self) -> Comment {
        self.find("<!-- plumbline:default -->").await.unwrap_or_default()
    }

    /// Waits for a next step that is the goal or needs a user.
    async fn read(&self, goal: &str) -> Comment {
        let since = RefCell::new((Comment::default(), Instant::now()));
        let probe = async || {
            let comment = self.comment().await;
            if since.borrow().0 != comment {
                since.replace((comment.clone(), Instant::now()));
            }
            let next = comment.next();
            let waits = next.is_empty() || WAITS.iter().any(|start| next.starts_with(start));
            let is_read = since.borrow().1.elapsed() >= READING_TIME;
            (is_read && (next.contains(goal) || !waits)).then_some(comment)
        };
        self.wait(&format!("a step towards {goal:?}"), probe).await
    }

    async fn act(&self, comment: &Comment, goal: &str) {
        let next = comment.next();
        eprintln!("{self}: {next}");
        let approver = if comment.0.contains("`bob`; 1 of 2") { CAROL } else { BOB };
        let needs_review = next.contains(APPROVE) || next.contains("it has no approval of its current head");
        self.approvals
            .set(self.approvals.get() + usize::from(needs_review || next.contains("\nplumb approve ")));
        if needs_review {
            self.review(approver).await;
            let mentions = |comment: &Comment| comment.0.matches(approver).count();
            let is_new = |now: &Comment| now.next() != next || mentions(now) != mentions(comment);
            let changed = async || Some(self.comment().await).filter(is_new);
            self.wait("the review to count", changed).await.lacks(&[&format!("Reply to `{approver}`")]);
        } else if next.contains(DECIDE) {
            self.command(approver, comment.offer("approve")).await;
        } else if next.contains(APPLY) {
            self.command(ALICE, comment.offer("apply")).await;
        } else if next.contains(RETRY) && comment.0.contains("**failed**") {
            self.command(ALICE, comment.offer("retry")).await;
        } else if next.contains(MERGE) {
            self.merge().await;
        } else if next.starts_with(READY) {
            self.merge_unapproved().await;
        } else {
            panic!("{self} has an unacceptable next step on the way to {goal:?}:\n{}", comment.0);
        }
    }
}

impl fmt::Display for Pull<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "#{}", self.number)
    }
}

impl Comment {
    pub(super) fn next(&self) -> &str {
        self.0.rsplit_once("**Next:** ").map_or("", |(_, next)| next.trim())
    }

    /// The command with this verb in the next step.
    pub(super) fn offer(&self, verb: &str) -> &str {
        self.next().split(['`', '\n']).find(|span| span.starts_with(&format!("plumb {verb}"))).expect(&self.0)
    }

    /// The Markdown link to a workspace's run.
    pub(super) fn link(&self, workspace: &str) -> &str {
        let rest = &self.0[self.0.find(&format!("[`{workspace}`](")).expect(&self.0)..];
        rest.split_inclusive(')').next().unwrap()
    }

    #[track_caller]
    pub(super) fn has(&self, texts: &[&str]) -> &Self {
        let missing = Vec::from_iter(texts.iter().filter(|text| !self.0.contains(**text)));
        assert!(missing.is_empty(), "missing {missing:?}:\n{}", self.0);
        self
    }

    #[track_caller]
    pub(super) fn lacks(&self, texts: &[&str]) -> &Self {
        let found = Vec::from_iter(texts.iter().filter(|text| self.0.contains(**text)));
        assert!(found.is_empty(), "unexpected {found:?}:\n{}", self.0);
        self
    }
}
