//! The data of a fake forge, shared by the GitHub and GitLab front ends.

use std::collections::BTreeMap;
use std::time::Duration;

use chrono::{DateTime, SubsecRound as _, TimeDelta, Utc};
use plumbline_core::formats::forges::{ForgeKind, PullRequestStatus};
use plumbline_core::targets::forges::Account;
use serde_json::Value;

use super::repository::{PROJECT, Pushed, Repository};
use super::{Exchange, Fault};
use crate::forges::{MAIN, MergeStyle, Verdict};

/// What push events give as the commit of a branch that does not exist.
pub const NO_COMMIT: &str = "0000000000000000000000000000000000000000";

pub struct Model {
    pub kind: ForgeKind,
    /// Scheme, host and port.
    pub origin: String,
    /// `owner/name`.
    pub path: String,
    pub former_paths: Vec<String>,
    pub git: Repository,
    /// Tips by name, including `login:branch` for forks.
    pub branches: BTreeMap<String, String>,
    pub is_private: bool,
    /// Whether mergeability is reported as not computed yet.
    pub is_computing: bool,
    /// How many more reads of a pull request are answered before mergeability is computed.
    pub uncomputed_reads: usize,
    /// GitHub's branch rule.
    pub required_approvals: usize,
    /// Logins without write access.
    pub readers: Vec<String>,
    pub accounts: Vec<Account>,
    /// In the order of their numbers, which start at 1.
    pub pulls: Vec<Pull>,
    pub notes: Vec<Note>,
    pub written_reviews: Vec<WrittenReview>,
    pub checks: Vec<Check>,
    /// The workflow of each check suite on GitHub.
    pub workflows: BTreeMap<i64, i64>,
    /// GitLab's CI pipelines, oldest first.
    pub pipelines: Vec<Pipeline>,
    /// The settings of each webhook as they were sent, and its `id`.
    pub hooks: Vec<Value>,
    /// Event names and payloads.
    pub outbox: Vec<(&'static str, Value)>,
    pub clock_offset: TimeDelta,
    pub page_size_max: usize,
    pub fault: Option<Fault>,
    pub exchanges: Vec<Exchange>,
    /// The public key of the GitHub App, in DER.
    pub app_key: Vec<u8>,
    /// The permissions of each installation token.
    pub app_tokens: BTreeMap<String, Value>,
    /// How many more requests with a valid installation token get 401.
    pub token_rejections: usize,
    pub counted_requests: usize,
    /// GitHub's limit and what remains of it. `None` never runs out.
    pub quota: Option<(u32, u32)>,
    /// Why merges through the API are refused.
    pub merge_refusal: Option<String>,
    /// How long a merge takes. It is abandoned if the client disconnects.
    pub merge_duration: Duration,
    /// A branch rule on GitHub, which the repository's settings do not show.
    pub forbids_merge_commits: bool,
    /// The name of a status that GitLab has no place for.
    pub rejected_status: Option<String>,
    pub refuses_graphql: bool,
    pub rules: Rules,
    pub queue: Queue,
    last_id: i64,
}

/// What the default branch requires, besides [`Model::required_approvals`].
#[derive(Default)]
pub struct Rules {
    /// The active rules of GitHub's rulesets.
    pub rulesets: Vec<Value>,
    /// The checks of GitHub's branch protection. On GitLab, any name makes the pipeline required.
    pub checks: Vec<&'static str>,
    /// GitHub then refuses to show the branch.
    pub is_hidden: bool,
    /// Whether every pull request has an unresolved conversation.
    pub has_open_thread: bool,
    /// The project's own setting on GitLab does not show this.
    pub group_requires_pipeline: bool,
    /// A security policy on GitLab requires the pipeline. That check precedes [`Self::unmet`].
    pub policy_requires_pipeline: bool,
    /// A further merge check that fails on GitLab, such as `merge_time`.
    pub unmet: Option<&'static str>,
}

/// GitHub's merge queue and asynchronous merges, or GitLab's merge train.
#[derive(Default)]
pub struct Queue {
    pub is_enabled: bool,
    /// The asynchronous request. It is carried out when its result is read.
    pub request: Option<Value>,
    /// Every head commit that was ever added.
    pub added: Vec<String>,
    pub removed: Vec<String>,
}

#[derive(Clone)]
pub struct Pull {
    pub number: i64,
    pub title: String,
    pub body: String,
    pub status: PullRequestStatus,
    pub is_draft: bool,
    pub author: Account,
    /// A key of [`Model::branches`].
    pub head: String,
    pub head_sha: String,
    /// Every head commit with the time of its push, oldest first.
    pub versions: Vec<(String, DateTime<Utc>)>,
    pub base: String,
    pub base_sha: String,
    /// The base branch of its stack on GitHub, and its position.
    pub stack: Option<(String, usize)>,
    /// `None` if head and base conflict.
    pub merged_tree: Option<String>,
    pub merge: Option<(MergeStyle, String)>,
    pub reviews: Vec<Review>,
    pub created_at: DateTime<Utc>,
    pub updated_at: DateTime<Utc>,
    pub closed_at: Option<DateTime<Utc>>,
}

#[derive(Clone)]
pub struct Review {
    pub id: i64,
    pub author: Account,
    pub verdict: Verdict,
    /// Only on GitHub.
    pub is_dismissed: bool,
    pub sha: String,
    pub created_at: DateTime<Utc>,
}

/// A comment, or a system note of GitLab.
#[derive(Clone)]
pub struct Note {
    pub id: i64,
    pub number: i64,
    pub author: Account,
    pub body: String,
    pub is_system: bool,
    pub is_edited: bool,
    /// Account IDs and emoji names.
    pub reactions: Vec<(i64, String)>,
    pub created_at: DateTime<Utc>,
    pub updated_at: DateTime<Utc>,
}

/// A review with texts on GitHub, which numbers comments, reviews and inline comments separately.
pub struct WrittenReview {
    pub summary: Note,
    pub inline: Note,
    pub is_pending: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PipelineKind {
    Branch,
    MergeRequest,
    MergedResults,
}

/// A CI pipeline for the head of a merge request.
#[derive(Clone)]
pub struct Pipeline {
    pub kind: PipelineKind,
    pub id: i64,
    pub number: i64,
    pub sha: String,
    pub git_ref: String,
    /// The parents of `sha` in a merged results pipeline.
    pub parents: Vec<String>,
}

/// A commit status or a check run.
#[derive(Clone, Default)]
pub struct Check {
    pub id: i64,
    pub sha: String,
    pub context: String,
    /// In the forge's own words.
    pub state: String,
    pub description: String,
    pub url: String,
    /// GitLab keeps one external pipeline per commit and ref.
    pub branch: String,
    /// GitHub's check suite, or GitLab's CI pipeline; otherwise 0.
    pub suite: i64,
    pub is_run: bool,
    pub created_at: DateTime<Utc>,
}

/// Something that webhooks announce.
pub enum Event<'a> {
    Push { branch: &'a str, before: &'a str, after: &'a str, is_forced: bool, commits: &'a [Pushed] },
    Pull(&'a Pull, &'a PullChange),
    Review(&'a Pull, &'a Review),
    Note(&'a Note, NoteChange),
}

pub enum PullChange {
    Opened,
    Pushed { before: String },
    Retargeted { from: String, from_sha: String },
    Ready,
    Closed,
    Reopened,
    Merged,
}

#[derive(Clone, Copy)]
pub enum NoteChange {
    Created,
    Edited,
    Deleted,
}

impl Model {
    pub fn new(kind: ForgeKind, origin: String) -> Self {
        let git = Repository::create();
        let first = git.commit(None, "Initial commit", &[("README.md", Some("# infra\n"))]);
        git.set_ref(&format!("refs/heads/{MAIN}"), Some(&first));
        Self {
            kind,
            origin,
            path: PROJECT.into(),
            former_paths: Vec::new(),
            git,
            branches: BTreeMap::from([(MAIN.to_owned(), first)]),
            is_private: true,
            is_computing: false,
            uncomputed_reads: 0,
            required_approvals: 1,
            readers: Vec::new(),
            accounts: Vec::new(),
            pulls: Vec::new(),
            notes: Vec::new(),
            written_reviews: Vec::new(),
            checks: Vec::new(),
            workflows: BTreeMap::new(),
            pipelines: Vec::new(),
            hooks: Vec::new(),
            outbox: Vec::new(),
            clock_offset: TimeDelta::zero(),
            page_size_max: 100,
            fault: None,
            exchanges: Vec::new(),
            app_key: Vec::new(),
            app_tokens: BTreeMap::new(),
            token_rejections: 0,
            counted_requests: 0,
            quota: None,
            merge_refusal: None,
            merge_duration: Duration::ZERO,
            forbids_merge_commits: false,
            rejected_status: None,
            refuses_graphql: false,
            rules: Rules::default(),
            queue: Queue::default(),
            // Real IDs no longer fit in 32 bits.
            last_id: 5_000_000_000,
        }
    }

    /// GitHub shows seconds, and GitLab milliseconds.
    pub fn now(&self) -> DateTime<Utc> {
        (Utc::now() + self.clock_offset).trunc_subsecs(if self.kind == ForgeKind::Github { 0 } else { 3 })
    }

    pub fn is_computed(&self) -> bool {
        !self.is_computing && self.uncomputed_reads == 0
    }

    pub fn next_id(&mut self) -> i64 {
        self.last_id += 1;
        self.last_id
    }

    /// Creates the account on first use.
    pub fn account(&mut self, login: &str) -> Account {
        if let Some(known) = self.accounts.iter().find(|account| account.login == login) {
            return known.clone();
        }
        let account = Account { id: self.next_id(), login: login.into(), is_bot: login.ends_with("[bot]") };
        self.accounts.push(account.clone());
        account
    }

    pub fn pull(&self, number: i64) -> &Pull {
        self.pulls.iter().find(|pull| pull.number == number).expect("the pull request exists")
    }

    pub fn pull_mut(&mut self, number: i64) -> &mut Pull {
        self.pulls.iter_mut().find(|pull| pull.number == number).expect("the pull request exists")
    }

    pub fn note_mut(&mut self, id: i64) -> &mut Note {
        self.notes.iter_mut().find(|note| note.id == id).expect("the comment exists")
    }

    /// The latest check of each name, branch and suite on a commit, ordered by name.
    pub fn latest_checks(&self, sha: &str) -> Vec<&Check> {
        let checks = self.checks.iter().filter(|check| check.sha == sha);
        let mut latest = BTreeMap::new();
        latest
            .extend(checks.map(|check| ((&check.context, &check.branch, check.is_run, check.suite), check)));
        latest.into_values().collect()
    }
}

impl Queue {
    pub fn has(&self, pull: &Pull) -> bool {
        self.added.contains(&pull.head_sha) && !self.removed.contains(&pull.head_sha)
    }
}

impl Pipeline {
    pub fn source(&self) -> &'static str {
        if self.kind == PipelineKind::Branch { "push" } else { "merge_request_event" }
    }
}

impl Pull {
    pub fn is_open(&self) -> bool {
        self.status == PullRequestStatus::Open
    }

    pub fn is_fork(&self) -> bool {
        self.head.contains(':')
    }

    pub fn head_branch(&self) -> &str {
        self.head.rsplit(':').next().unwrap()
    }

    /// The latest review of each reviewer.
    pub fn latest_reviews(&self) -> Vec<&Review> {
        let mut latest = BTreeMap::new();
        latest.extend(self.reviews.iter().map(|review| (review.author.id, review)));
        latest.into_values().collect()
    }

    pub fn has_verdict(&self, verdict: Verdict) -> bool {
        self.latest_reviews().iter().any(|review| review.verdict == verdict)
    }
}
