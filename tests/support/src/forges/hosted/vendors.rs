//! Controls for what only GitHub or only GitLab does.

use std::time::Duration;

use chrono::TimeDelta;
use plumbline_core::formats::forges::ForgeKind;
use plumbline_core::targets::forges::StatusState;

use super::Hosted;
use super::model::{Check, PipelineKind, Queue, Rules};
use crate::forges::{BOB, MAIN, gitlab, state_of, state_word};

impl Hosted {
    /// How many requests have counted against GitHub's primary rate limit: all but those answered with 304.
    pub fn counted_requests(&self) -> usize {
        self.model().counted_requests
    }

    /// Each counted request then lowers `remaining`, and none is served at 0.
    pub fn set_quota(&self, limit: u32, remaining: u32) {
        self.model().quota = Some((limit, remaining));
    }

    /// The next `count` requests with an installation token get 401, as while a new token replicates.
    pub fn reject_app_tokens(&self, count: usize) {
        self.model().token_rejections = count;
    }

    /// The next `count` reads of a pull request report that its mergeability is not computed.
    pub fn delay_mergeability(&self, count: usize) {
        self.model().uncomputed_reads = count;
    }

    /// Sets the number of approvals that GitHub's branch rule requires.
    pub fn require_approvals(&self, count: usize) {
        self.model().required_approvals = count;
    }

    pub fn change_rules(&self, change: impl FnOnce(&mut Rules)) {
        change(&mut self.model().rules);
    }

    /// Reads or changes the merge queue or train, without a delivery.
    pub fn queue<T>(&self, access: impl FnOnce(&mut Queue) -> T) -> T {
        access(&mut self.model().queue)
    }

    /// Empties the merge queue or train, without a delivery. GitLab gives the reason in a system note.
    pub fn dequeue(&self, number: i64, reason: &str) {
        let mut model = self.model();
        model.queue.removed = model.queue.added.clone();
        if model.kind == ForgeKind::Gitlab {
            let author = model.account(BOB);
            let body = format!("removed this merge request from the merge train because {reason}");
            model.add_note(&author, number, &body, true);
        }
    }

    pub fn slow_down_merges(&self, duration: Duration) {
        self.model().merge_duration = duration;
    }

    pub fn make_reader(&self, login: &str) {
        self.model().readers.push(login.into());
    }

    /// Turns pull requests into a stack on the default branch, bottom first.
    pub fn stack(&self, numbers: &[i64]) {
        for (index, number) in numbers.iter().enumerate() {
            self.model().pull_mut(*number).stack = Some((MAIN.into(), index + 1));
        }
    }

    /// Runs a GitHub Actions workflow with one job, in a new check suite.
    pub fn run_workflow(&self, sha: &str, workflow: i64, job: &str, state: StatusState) {
        let mut model = self.model();
        let (suite, state) = (model.next_id(), state_word(model.kind, state).into());
        model.workflows.insert(suite, workflow);
        model.add_check(Check {
            sha: sha.into(),
            context: job.into(),
            state,
            suite,
            is_run: true,
            ..Check::default()
        });
    }

    /// Edits the summary of the latest review on GitHub.
    pub fn edit_review(&self, body: &str) {
        let mut model = self.model();
        let now = model.now();
        let summary = &mut model.written_reviews.last_mut().unwrap().summary;
        (summary.body, summary.updated_at, summary.is_edited) = (body.into(), now, true);
    }

    /// Dismisses the latest review on GitHub, and loses the delivery.
    pub fn dismiss_review(&self, number: i64) {
        let mut model = self.model();
        let now = model.now();
        let pull = model.pull_mut(number);
        (pull.reviews.last_mut().unwrap().is_dismissed, pull.updated_at) = (true, now);
    }

    pub fn shift_clock(&self, by: TimeDelta) {
        self.model().clock_offset += by;
    }

    /// Refuses merges through the API, as branch protection does.
    pub fn refuse_merges(&self, why: Option<&str>) {
        self.model().merge_refusal = why.map(str::to_owned);
    }

    pub fn forbid_merge_commits(&self) {
        self.model().forbids_merge_commits = true;
    }

    /// GitLab then answers 404 for the status with this name.
    pub fn reject_status(&self, context: &str) {
        self.model().rejected_status = Some(context.into());
    }

    /// GitHub then answers every GraphQL request with 403.
    pub fn refuse_graphql(&self) {
        self.model().refuses_graphql = true;
    }

    /// Moves the reviews on GitHub into the past.
    pub fn age_reviews(&self, age: TimeDelta) {
        for review in &mut self.model().written_reviews {
            review.summary.created_at -= age;
        }
    }

    /// The reactions to the summary and to the inline comment of the first review on GitHub.
    pub fn review_reactions(&self) -> [usize; 2] {
        let model = self.model();
        let review = &model.written_reviews[0];
        [review.summary.reactions.len(), review.inline.reactions.len()]
    }

    /// Runs a pipeline on GitLab, whose own job passes.
    pub fn start_pipeline(&self, number: i64, kind: PipelineKind) {
        self.model().start_pipeline(number, kind);
    }

    /// The state of the pipeline that decides whether a merge request can be merged.
    pub fn pipeline_state(&self, number: i64) -> Option<StatusState> {
        let model = self.model();
        Some(state_of(gitlab::head_pipeline(&model, model.pull(number))?["status"].as_str()?))
    }
}
