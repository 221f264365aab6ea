//! The checks of what a pull request shows: its comments and its list of runs (properties 5, 6 and 7).

use std::collections::BTreeSet;

use plumbline_core::delivery::repositories::dependencies;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::forges::{Host as _, PLUMBLINE};
use uuid::Uuid;

use super::cloud::secret_of;
use super::coverage::Event;
use super::operations::{Outcome, User, Workspace};
use super::policies::Kind;
use super::pulls::PullStatus;
use super::world::{World, id_of};

const SUMMARY_MARKER: &str = "<!-- plumbline:default -->";
const PULL_ID: &str = "SELECT id FROM pull_requests WHERE number = $1";

impl World<'_> {
    /// With no short task left, every comment must be up to date.
    pub async fn observe_pulls(&mut self) {
        for number in Vec::from_iter(self.model.pulls.keys().copied()) {
            let comments = self.repository.forge.comments(number).await.into_iter();
            let own = comments.filter(|one| one.author == PLUMBLINE).map(|one| one.body);
            let (summaries, announcements): (Vec<_>, Vec<_>) =
                own.partition(|text| text.starts_with(SUMMARY_MARKER));
            let (comment, pull) = (summaries.concat(), self.model.pull(number));
            if pull.comment != comment {
                let text = announcements.concat() + &comment;
                (pull.comment, pull.is_overtaken) = (comment, false);
                let leaks = Workspace::all().any(|one| text.contains(&secret_of(one)));
                self.require_of(number, !leaks, "5: a comment shows no secrets");
                self.read_list(number).await;
            }
            if self.model.pulls[&number].status == PullStatus::Merged {
                self.check_results(number, &announcements);
                self.check_merged_plans(number);
            }
        }
    }

    /// Once nothing runs, nothing is in the admin's way and no comment asks for anything, every pull request must be done.
    pub async fn check_pulls(&mut self) -> Outcome {
        let numbers = Vec::from_iter(self.model.pulls.keys().copied());
        let is_busy = self.queue.has_short_task || self.queue.has_executor_task || !self.executors.is_empty();
        let is_hindered = !self.model.policies.ids(Kind::ApprovalRule).is_empty()
            || self.model.histories.values().any(|one| one.locked_by.is_some() || one.is_blocked);
        if is_busy || is_hindered || numbers.iter().any(|number| self.step_of(*number, User::Admin).is_some())
        {
            return Outcome::Skipped;
        }
        // Within a minute, the reconciler finds the run that has replaced the one for which a held run waits.
        if dependencies::sweep(&self.plane.deps).await.unwrap() > 0 {
            return Outcome::Done;
        }
        for number in numbers {
            self.read_list(number).await;
            let pull = &self.model.pulls[&number];
            // A blocker stays on the list when nothing waits for it any more.
            let mut caused = pull.listed.iter().filter(|(_, role)| role != "blocker");
            let holds = pull.status != PullStatus::Open
                && !pull.comment.contains("**Next:** Wait")
                && caused.all(|(id, _)| self.model.runs[id].progress.is_finished);
            self.require_of(number, holds, "7: following the next steps ends a pull request and its runs");
        }
        if self.model.violations.is_empty() { Outcome::Skipped } else { Outcome::Done }
    }

    async fn read_list(&mut self, number: i64) {
        let id: Uuid =
            self.plane.db().conn().await.unwrap().query_one(PULL_ID, &[&number]).await.unwrap().get(0);
        let shown = self.as_admin("GET", &format!("pull-requests/{id}"), None).await;
        let runs = shown["runs"].as_array().into_iter().flatten();
        let listed = BTreeSet::from_iter(
            runs.map(|run| (id_of(&run["run_id"]), run["role"].as_str().unwrap().to_owned())),
        );
        let has_grown = listed.is_superset(&self.model.pulls[&number].listed);
        let mut own = self.model.runs.iter().filter(|(_, run)| run.progress.pull == Some(number));
        let is_complete = own.all(|(own, _)| listed.iter().any(|(id, _)| id == own));
        self.require_of(number, has_grown, "6: a pull request's list of runs only grows");
        self.model.pull(number).listed = listed;
        self.require_of(number, is_complete, "6: a pull request lists its own runs");
    }

    fn check_results(&mut self, number: i64, announcements: &[String]) {
        for (id, role) in self.model.pulls[&number].listed.clone() {
            let (pull, run, link) = (&self.model.pulls[&number], &self.model.runs[&id], id.to_string());
            let has_failed = run.progress.has_failed();
            let has_changed =
                run.progress.status == "applied" && run.plan.iter().any(|plan| !plan.changes.is_empty());
            let is_result = ["apply", "merge"].contains(&role.as_str()) && (has_failed || has_changed);
            let is_failure = role == "merge" && has_failed && !self.is_retried(id);
            let shows_failure = |line: &str| line.contains(&link) && line.contains("| ❌ **failed**");
            let mention = format!("@{},", pull.author.login());
            let lines = announcements.iter().flat_map(|text| text.lines());
            let mentions = lines.filter(|line| line.starts_with(&mention) && line.contains(&link)).count();
            let results = [
                (
                    !is_result || pull.comment.contains(&link),
                    "6: a merged pull request keeps the link of its apply",
                ),
                (
                    !is_failure || pull.comment.lines().any(shows_failure),
                    "6: a failure stays until it is retried",
                ),
                (
                    mentions == 1 || (mentions == 0 && !is_failure),
                    "6: a failure after the merge is announced once",
                ),
                (mentions == 0 || run.progress.status == "failed", "6: only failures are announced"),
            ];
            for (holds, check) in results {
                self.require_of(number, holds, check);
            }
            if mentions == 1 && !std::mem::replace(&mut self.model.run(id).is_announced, true) {
                self.model.events.push(Event::AnnouncedFailure);
            }
        }
    }

    /// Whether a user has started a later run of the branch, or one has run the same code.
    fn is_retried(&self, id: Uuid) -> bool {
        let workspace = self.model.runs[&id].workspace;
        let revision = |id: Uuid| {
            let commit = self.model.runs[&id].progress.commit.as_ref()?;
            Some(self.repository.commits[commit].tree[workspace.stack].revision)
        };
        let mut later = self.model.runs_of(workspace).filter(|(other, run)| *other > id && run.mutates());
        later.any(|(other, run)| {
            run.origin.starter.is_some() || (run.follows_branch() && revision(other) == revision(id))
        })
    }

    pub fn require_of(&mut self, number: i64, holds: bool, check: &'static str) {
        if holds {
            return;
        }
        let pull = &self.model.pulls[&number];
        let runs = pull.listed.iter().map(|(id, role)| {
            let run = &self.model.runs[id];
            format!("{role} {id} in {}: {} {:?}", run.workspace, run.progress.status, run.progress.reason)
        });
        let details = format!("pull request {number}\n{}\n{}", Vec::from_iter(runs).join("\n"), pull.comment);
        let workspace = Workspace { is_prod: false, stack: pull.stack };
        self.model.require(false, check, workspace, || details);
    }
}
