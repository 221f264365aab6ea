//! Stories under seeded schedules: deliveries are repeated, delayed, shuffled and dropped, syncs overlap, and workers die.

use std::ops::Range;
use std::panic::AssertUnwindSafe;
use std::time::Duration;

use futures::FutureExt as _;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::tasks::{ClaimedTask, TaskKind};
use plumbline_core::targets::forges::StatusState;
use plumbline_test_support::forges::hosted::{Delivery, Fault};
use plumbline_test_support::forges::{ALICE, BOB, Host as _, MAIN, MergeStyle, NewPull, Verdict};
use plumbline_test_support::plane::ADMIN_EMAIL;
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

use super::forge::code_in;
use super::functions::POLL_PERIOD;
use super::harness::{Flow, WORKSPACES};
use super::terraform::BROKEN;

/// Fewer than the attempts of a report, which may give up after those.
const FAILURES_MAX: usize = 7;
const STEPS_MAX: usize = 6;
/// Polls after which a comment or quiescence must have been reached.
const POLLS_MAX: usize = 6;
/// Longer than the backoff after [`FAILURES_MAX`] attempts.
const BACKOFF_MAX: Duration = Duration::from_secs(330);

#[tokio::test]
async fn five_schedules_end_like_the_undisturbed_story() {
    Box::pin(compare(0..5)).await;
}

#[tokio::test]
async fn five_more_schedules_end_like_the_undisturbed_story() {
    Box::pin(compare(5..10)).await;
}

#[tokio::test]
async fn no_schedule_lets_a_pull_request_undo_another_or_hide_its_failure() {
    for seed in 0..4 {
        let played = AssertUnwindSafe(Box::pin(play_rivals(seed))).catch_unwind().await;
        played.unwrap_or_else(|_| panic!("seed {seed} failed with the panic above"));
    }
}

/// Two pull requests apply to one workspace, and two others share their heads. [`Schedule::check`] has the invariants.
async fn play_rivals(seed: u64) {
    let flow = Flow::github().await;
    let forge = &flow.forge;
    flow.link(BOB, Role::Operator).await;
    flow.configure("net", json!({ "apply_mode": "before_merge" })).await;
    flow.push("release", "docs/release.md", 1).await;
    let mut schedule = Schedule::new(&flow, Some(StdRng::seed_from_u64(seed)));

    schedule.failing.push(forge.commit(ALICE, "x", &[("db/x.tf", Some(BROKEN))]).await);
    forge.open(NewPull::of("x")).await;
    schedule.pass().await;
    let unrelated = forge.open(NewPull { base: "release", ..NewPull::of("x") }).await;
    schedule.pass().await;

    let first = flow.open("a", "net/a.tf").await;
    forge.review(BOB, first, Verdict::Approve).await;
    schedule.command(first, "| planned", "apply").await;
    schedule.wait(first, |comment| comment.contains("applied (held)").then_some(())).await;

    let head = flow.push("x", "db/y.tf", 1).await;
    schedule.failing.push(head.clone());
    let second = flow.open("b", "net/b.tf").await;
    forge.review(BOB, second, Verdict::Approve).await;
    schedule.command(second, "1 to destroy", "apply").await;
    forge.merge(BOB, first, MergeStyle::Commit).await;
    schedule.pass().await;
    forge.close(unrelated).await;
    schedule.pass().await;
    schedule.quiesce().await;

    assert_eq!(flow.applied(), ["net/a.tf=1"]);
    assert_eq!(flow.status(&head, "plan").await, Some(StatusState::Failure));
}

async fn compare(seeds: Range<u64>) {
    let expected = Box::pin(play(None)).await;
    assert_eq!(expected["applied"], json!(["db/main.tf=2", "db/users.tf=1", "net/vpc.tf=2"]));
    assert_eq!(expected["carried_over"], 1);
    for seed in seeds {
        let reached = AssertUnwindSafe(Box::pin(play(Some(seed)))).catch_unwind().await;
        let reached = reached.unwrap_or_else(|_| panic!("seed {seed} failed with the panic above"));
        assert!(reached == expected, "seed {seed} ends in {reached:#}\ninstead of {expected:#}");
    }
}

/// Plays the story and returns its final state.
async fn play(seed: Option<u64>) -> Value {
    let mut flow = Flow::github().await;
    flow.link(BOB, Role::Operator).await;
    let random = seed.map(StdRng::seed_from_u64);
    let mut schedule = Schedule::new(&flow, random);
    let commits = Box::pin(story(&flow, &mut schedule)).await;
    schedule.quiesce().await;

    flow.admin = flow.plane.login(ADMIN_EMAIL).await;
    Box::pin(final_state(&flow, &commits)).await
}

/// Users wait only for the codes that they need. Returns the commits that end up with statuses.
async fn story(flow: &Flow, schedule: &mut Schedule<'_>) -> Vec<String> {
    let forge = &flow.forge;
    let mut numbers = Vec::new();
    for (branch, path) in [("vpc", "net/vpc.tf"), ("users", "db/users.tf"), ("web", "app/web.tf")] {
        numbers.push(flow.open(branch, path).await);
        schedule.pass().await;
    }
    let [equivalent, overtaken, abandoned] = numbers[..] else { unreachable!() };
    let head = flow.push("vpc", "net/vpc.tf", 2).await;
    schedule.pass().await;

    schedule.command(equivalent, &head[..7], "approve").await;
    let merged = forge.merge(BOB, equivalent, MergeStyle::Commit).await;
    schedule.pass().await;

    schedule.command(overtaken, "| planned", "approve").await;
    flow.push(MAIN, "db/main.tf", 2).await;
    schedule.pass().await;
    let squashed = forge.merge(BOB, overtaken, MergeStyle::Squash).await;
    schedule.pass().await;
    schedule.command(overtaken, "differs from the approved plan", "approve").await;

    schedule.command(abandoned, "| planned", "approve").await;
    forge.close(abandoned).await;
    schedule.pass().await;
    flow.push(MAIN, "app/notes.md", 1).await;
    schedule.pass().await;
    vec![head, merged, forge.tip("users").await, squashed, forge.tip("web").await]
}

/// What must not depend on the schedule. The number of superseded runs may.
async fn final_state(flow: &Flow, commits: &[String]) -> Value {
    let mut applied = flow.applied();
    applied.sort();
    let mut state = json!({ "applied": applied });
    state["resources"] = json!(flow.cloud.lock().unwrap().resources);
    state["unfinished_runs"] =
        json!(flow.count("SELECT count(*) FROM runs WHERE completed_at IS NULL").await);
    state["carried_over"] = json!(flow.audited("run.approval_carry_over").await.len());
    state["changelog"] = json!(flow.list("changelog").await.len());
    for name in WORKSPACES {
        state["last_runs"][name] = json!(flow.last(name).await);
    }
    for pull in flow.list("pull-requests").await {
        let number = pull["number"].as_i64().unwrap();
        let comment = flow.comment(number).await.body;
        let shown = json!([pull["status"], comment.lines().nth(1), comment.lines().last()]);
        state["pull_requests"][number.to_string()] = shown;
    }
    for (at, commit) in commits.iter().enumerate() {
        let statuses = flow.forge.statuses(commit).await;
        let shown =
            statuses.iter().map(|one| format!("{} {:?}: {}", one.context, one.state, one.description));
        state["statuses"][at.to_string()] = json!(Vec::from_iter(shown));
    }
    state
}

struct Schedule<'f> {
    flow: &'f Flow,
    /// `None` disturbs nothing.
    random: Option<StdRng>,
    /// Deliveries on their way.
    inbox: Vec<Delivery>,
    stalled: Vec<Stalled>,
    failures: usize,
    /// Commits whose plan fails in a pull request that stays open.
    failing: Vec<String>,
}

/// A sync whose worker has its observation but has not acted on it yet.
struct Stalled {
    task: ClaimedTask,
    observed: Value,
    has_lease: bool,
}

impl<'f> Schedule<'f> {
    fn new(flow: &'f Flow, random: Option<StdRng>) -> Self {
        Self { flow, random, inbox: Vec::new(), stalled: Vec::new(), failures: 0, failing: Vec::new() }
    }

    /// No story removes a file from the target branch, so an apply that removes a resource has undone a commit.
    async fn check(&self) {
        let applied = self.flow.applied();
        assert!(applied.iter().all(|change| !change.ends_with('=')), "an apply undid a commit: {applied:?}");
        for commit in &self.failing {
            assert_ne!(self.flow.status(commit, "plan").await, Some(StatusState::Success), "{commit}");
        }
    }

    /// What happens between two actions of users.
    async fn pass(&mut self) {
        self.flow.forge.next_second().await;
        if self.random.is_none() {
            return Box::pin(self.flow.settle()).await;
        }
        for delivery in self.flow.outbox() {
            let copies = [0, 1, 1, 2][self.pick(4)];
            self.inbox.extend(std::iter::repeat_n(delivery, copies));
        }
        for _ in 0..self.pick(STEPS_MAX + 1) {
            Box::pin(self.step()).await;
            self.check().await;
        }
    }

    /// Bob waits until the comment has the phrase and a code, and posts a command with that code.
    async fn command(&mut self, number: i64, phrase: &str, verb: &str) {
        let code = self.wait(number, |comment| code_in(comment).filter(|_| comment.contains(phrase))).await;
        self.flow.forge.next_second().await;
        self.flow.forge.comment(BOB, number, &format!("plumb {verb} {code}")).await;
        self.pass().await;
    }

    /// Waits until `find` finds something in Plumbline's comment.
    async fn wait<T>(&mut self, number: i64, find: impl Fn(&str) -> Option<T>) -> T {
        for round in 0..=2 * POLLS_MAX {
            if let Some(found) =
                self.flow.own_comments(number).await.iter().find_map(|comment| find(&comment.body))
            {
                return found;
            }
            if round % 2 == 1 {
                self.poll().await;
            }
            self.pass().await;
            self.flow.drain().await;
            self.check().await;
        }
        panic!("the comment never became the expected one: {:#?}", self.flow.own_comments(number).await);
    }

    /// Lets late deliveries and stalled workers finish, and polls until no task is left.
    async fn quiesce(mut self) {
        self.flow.forge.set_fault(None);
        self.flow.deliver(&self.inbox).await;
        self.flow.drain().await;
        while !self.stalled.is_empty() {
            self.resume().await;
        }
        for _ in 0..POLLS_MAX {
            self.poll().await;
            self.flow.drain().await;
            if self.flow.count("SELECT count(*) FROM tasks").await == 0 {
                break;
            }
        }
        self.flow.assert_idle().await;
        self.check().await;
    }

    async fn step(&mut self) {
        match self.pick(12) {
            0..=3 => self.deliver().await,
            4..=5 => self.flow.work().await,
            6 => {
                self.flow.execute().await;
            }
            7..=9 => {
                self.deliver().await;
                self.interrupt().await;
            }
            10 => self.resume().await,
            _ if self.failures < FAILURES_MAX => {
                self.failures += 1;
                self.flow.forge.set_fault(Some(Fault::LostResponse));
            }
            _ => self.poll().await,
        }
    }

    /// Sends some of the deliveries, in any order.
    async fn deliver(&mut self) {
        for _ in 0..self.inbox.len().div_ceil(2) {
            let at = self.pick(self.inbox.len());
            self.flow.deliver(&[self.inbox.remove(at)]).await;
        }
    }

    /// A worker claims a task, and dies at once, dies after `outbound` has done its part, or stalls there.
    async fn interrupt(&mut self) {
        if self.failures == FAILURES_MAX {
            return;
        }
        let Some(task) = self.flow.claim().await else { return };
        self.failures += 1;
        let is_sync = matches!(task.kind, TaskKind::RepositorySync | TaskKind::PullRequestSync);
        let fate = self.pick(4);
        if fate == 0 || !(is_sync || task.kind == TaskKind::ForgeReport) {
            return;
        }
        if let Ok(observed) = self.flow.observe(&task).await
            && is_sync
            && fate > 1
        {
            self.stalled.push(Stalled { task, observed, has_lease: true });
        }
    }

    /// A stalled worker goes on, perhaps after a newer sync has completed or its lease has expired.
    async fn resume(&mut self) {
        if self.stalled.is_empty() {
            return;
        }
        let at = self.pick(self.stalled.len());
        let Stalled { task, observed, has_lease } = self.stalled.remove(at);
        let completed = self.flow.complete(&task, observed).await;
        assert_eq!(completed.is_ok(), has_lease, "{:?}: {completed:?}", task.kind);
    }

    /// Leases expire, the reconciler queues their tasks and a poll, and every backoff ends.
    async fn poll(&mut self) {
        self.flow.sweep_after(POLL_PERIOD).await;
        // To the reconciler that jump is an outage, after which no lease expires for one lease period.
        self.flow.sweep_after(self.flow.plane.deps.limits.lease + Duration::from_secs(1)).await;
        self.flow.plane.advance(BACKOFF_MAX).await;
        self.stalled.iter_mut().for_each(|stalled| stalled.has_lease = false);
    }

    fn pick(&mut self, count: usize) -> usize {
        self.random.as_mut().expect("only a seeded schedule picks").random_range(0..count)
    }
}
