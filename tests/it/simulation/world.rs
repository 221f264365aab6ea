//! One installation with its users, repository and cloud. It performs operations, and tells the model what they did.

use std::collections::BTreeMap;

use axum::body::Body;
use chrono::{DateTime, Utc};
use http::{Request, StatusCode};
use plumbline_test_support::forges::Host as _;
use plumbline_test_support::forges::hosted::Delivery;
use plumbline_test_support::plane::{TestPlane, read};
use serde_json::Value;
use uuid::Uuid;

use super::cloud::{Cloud, FOR_LOG_READERS, secret_of};
use super::code::Tree;
use super::executor::Executor;
use super::hosts::Host;
use super::model::{Model, Tick};
use super::objections::Codes;
use super::observation::Queue;
use super::operations::{Action, Operation, Outcome, Switch, User, Workspace};
use super::policies::{Right, Window};
use super::pulls::{Pull, PullStatus};
use super::repository::Repository;
use super::stacks::Stack;

pub const WEBHOOK_SECRET: &str = "plantedWebhookSecret0123456789";

pub struct World<'p> {
    pub plane: &'p TestPlane,
    pub repository: Repository,
    pub accounts: BTreeMap<User, Account>,
    /// The IDs of those that exist.
    pub workspaces: BTreeMap<Workspace, Uuid>,
    pub clouds: BTreeMap<Workspace, Cloud>,
    /// Uploaded code by the digest of its archive.
    pub uploads: BTreeMap<String, Tree>,
    /// API paths of the team, and of each workspace's variables by key.
    pub team: String,
    pub variables: BTreeMap<(Workspace, &'static str), String>,
    /// Oldest first.
    pub executors: Vec<Executor<'p>>,
    pub hosts: Vec<Host>,
    pub queue: Queue,
    /// The views of finished runs, as they were first read.
    pub records: BTreeMap<Uuid, Vec<Value>>,
    pub model: Model,
    pub stack: Stack,
    pub version: u32,
    /// By run: the prediction that its review was last compared with, and when.
    pub reviews: BTreeMap<Uuid, (Codes, Tick)>,
    pub started_at: DateTime<Utc>,
}

pub struct Account {
    pub id: String,
    pub email: String,
    pub token: String,
}

/// A user's request below `/api/v1`, and the right on a workspace without which it must be refused.
pub struct Call<'a> {
    pub by: Operation,
    pub needs: Right,
    pub method: &'a str,
    pub path: &'a str,
}

impl Operation {
    pub fn get(self, needs: Right, path: &str) -> Call<'_> {
        self.request(needs, "GET", path)
    }

    pub fn post(self, needs: Right, path: &str) -> Call<'_> {
        self.request(needs, "POST", path)
    }

    pub fn request<'a>(self, needs: Right, method: &'a str, path: &'a str) -> Call<'a> {
        Call { by: self, needs, method, path }
    }
}

impl Outcome {
    pub fn of<T, E>(result: &Result<T, E>) -> Self {
        if result.is_ok() { Self::Done } else { Self::Refused }
    }
}

impl World<'_> {
    /// Performs an operation and checks all that follows from it.
    pub async fn step(&mut self, operation: Operation) -> Outcome {
        if !operation.action.is_global() && !self.workspaces.contains_key(&operation.workspace) {
            return Outcome::Skipped;
        }
        let outcome = Box::pin(self.perform(operation)).await;
        if outcome == Outcome::Skipped || matches!(operation.action, Action::Stack(..)) {
            return outcome;
        }
        if matches!(
            operation.action,
            Action::Lock | Action::Set(Switch::PlanOnlyUploads | Switch::ScanWarnings, _)
        ) {
            self.model.pulls.values_mut().for_each(|pull| pull.is_overtaken = true);
        }
        if !operation.action.is_progress() {
            self.model.tick();
        }
        if operation.action != Action::RefreshEvidence {
            self.observe().await;
            self.compare_reviews().await;
        }
        Box::pin(self.check_verdicts()).await;
        Box::pin(self.check_statuses()).await;
        outcome
    }

    /// The body of the response, or the problem. Checks the user's rights (property 3) and what the user sees (property 5).
    pub async fn call(&mut self, call: Call<'_>, body: impl Into<Option<Value>>) -> Result<Value, Value> {
        let Call { by: Operation { user, workspace, .. }, needs, method, path } = call;
        let (status, answer) = self.send(user, method, path, body.into()).await;
        let may = |workspace, right| self.model.policies.may(user, workspace, right);
        let text = answer.to_string();
        let results = [
            (
                may(workspace, needs) || !status.is_success(),
                "3: a request succeeds only with the right to it",
            ),
            (
                Workspace::all().all(|one| may(one, Right::ReadState) || !text.contains(&secret_of(one))),
                "5: only readers of a state see its secrets",
            ),
            (
                may(workspace, Right::ReadLogs) || !text.contains(FOR_LOG_READERS),
                "5: only readers of logs see planned values and commands",
            ),
        ];
        for (holds, check) in results {
            self.model
                .require(holds, check, workspace, || format!("{user:?}: {method} {path}: {status} {text}"));
        }
        if status.is_success() { Ok(answer) } else { Err(answer) }
    }

    /// A request that must succeed.
    pub async fn as_admin(&self, method: &str, path: &str, body: impl Into<Option<Value>>) -> Value {
        let (status, answer) = self.send(User::Admin, method, path, body.into()).await;
        assert!(status.is_success(), "{method} {path}: {status} {answer}");
        answer
    }

    /// The API path of a workspace, or of something below it.
    pub fn path(&self, workspace: Workspace, rest: &str) -> String {
        format!("workspaces/{}{rest}", self.workspaces[&workspace])
    }

    /// A number that is higher than all before it.
    pub fn next_version(&mut self) -> u32 {
        self.version += 1;
        self.version
    }

    async fn perform(&mut self, operation: Operation) -> Outcome {
        let workspace = operation.workspace;
        match operation.action {
            Action::Rebase | Action::MergeApproved if !self.has_approved_pull(workspace) => Outcome::Skipped,
            Action::Push(..)
            | Action::PushBranch(..)
            | Action::Rebase
            | Action::OpenPull
            | Action::MergePull
            | Action::MergeApproved
            | Action::ClosePull => self.use_forge(operation).await,
            Action::Comment(word, selection) => Box::pin(self.comment(operation, word, selection)).await,
            Action::FollowComment => Box::pin(self.follow_comment(operation)).await,
            Action::CheckPulls => self.check_pulls().await,
            Action::ApplyBeforeMerge => self.apply_before_merge().await,
            Action::Convert(kind) => self.convert(workspace, kind).await,
            Action::Tamper => self.tamper(workspace),
            Action::ApplyOnLaptop => self.apply_on_laptop(workspace).await,
            Action::Start(command, source, extra) => self.start_run(operation, command, source, extra).await,
            Action::DestroyGroup => self.destroy_group(operation).await,
            Action::Decide(verb) => self.decide(operation, verb).await,
            Action::Follow => self.follow(operation).await,
            Action::Read(view) => self.read(operation, view).await,
            Action::Record => self.record(workspace).await,
            Action::Expire => Box::pin(self.expire(workspace)).await,
            Action::CheckStates => Box::pin(self.check_states(operation)).await,
            Action::Rehearse => Box::pin(self.rehearse(operation)).await,
            Action::CompareRecords => self.compare_records(workspace).await,
            Action::SetVariable => self.set_size(operation).await,
            Action::SetSecret => self.set_variable(operation, "password", secret_of(workspace)).await,
            Action::Lock => self.lock(operation).await,
            Action::Unlock => self.unlock(operation).await,
            Action::Unblock => self.unblock(operation).await,
            Action::Rename(name) => self.relabel(operation, |labels| labels.name = name).await,
            Action::ToggleTag => self.relabel(operation, |labels| labels.is_tagged ^= true).await,
            Action::PromoteWorkspace { confirms_access } => self.promote(operation, confirms_access).await,
            Action::AcceptNotice => self.accept_notice(operation).await,
            Action::Add(policy) => self.add_policy(operation, policy).await,
            Action::Edit(terms) => self.edit_policy(operation, terms).await,
            Action::Delete(kind) => self.delete_policy(kind).await,
            Action::ToggleMember(member) => self.toggle_member(member).await,
            Action::Set(switch, is_on) => self.set_switch(workspace, switch, is_on).await,
            Action::RunSchedule(command) => self.run_schedule(workspace, command).await,
            Action::PauseSchedules => self.pause_schedules(workspace).await,
            Action::WriteSetup => self.write_setup(workspace),
            Action::ApplySetup { version } => self.apply_setup(operation, version).await,
            Action::Meet(incident) => {
                Box::pin(self.meet(workspace, incident)).await.unwrap_or(Outcome::Skipped)
            }
            Action::Pool(action) => Box::pin(self.use_pools(operation, action)).await,
            Action::Stack(act, sequel) => Box::pin(self.use_stack(operation, act, sequel)).await,
            Action::Launch => Box::pin(self.launch()).await,
            Action::Execute => self.execute(workspace).await,
            Action::Work => self.work().await,
            Action::Sweep => self.sweep().await,
            Action::RefreshEvidence => self.refresh_evidence().await,
            Action::Report(flaw) => Box::pin(self.report_flaw(workspace, flaw)).await,
            Action::FailExecutor => self.fail_executor(workspace).await,
            Action::KillExecutor => self.kill_executor(workspace).await,
            Action::Wait { hours } => self.wait(hours).await,
            Action::Pass { hours } => self.pass(hours).await,
            Action::AwaitWindow if self.model.runs.values().any(|run| run.progress.is_delayed) => {
                self.wait(Window::HOURS).await
            }
            Action::AwaitWindow => Outcome::Skipped,
        }
    }

    pub async fn use_forge(&mut self, Operation { user, workspace, action }: Operation) -> Outcome {
        let (version, stack) = (self.next_version(), workspace.stack);
        let repository = &mut self.repository;
        let (before, commits) = (repository.pull(stack), repository.commits.len());
        let is_done = match action {
            Action::Push(item, extent) => {
                repository.push(user, stack, (item, extent), version).await;
                self.model.pushes.authors.insert(user);
                true
            }
            Action::PushBranch(item, extent) => {
                repository.push_feature(user, stack, (item, extent), version).await;
                true
            }
            Action::Rebase => repository.rebase(stack),
            Action::OpenPull => repository.open(stack).await,
            Action::MergePull | Action::MergeApproved => repository.merge(user, stack, version).await,
            _ => repository.close(stack).await,
        };
        if !is_done {
            return Outcome::Skipped;
        }
        match (before, repository.pull(stack)) {
            (None, Some((number, author))) => _ = self.model.pulls.insert(number, Pull::new(stack, author)),
            (Some((number, author)), None) if repository.commits.len() > commits => {
                self.model.pull(number).status = PullStatus::Merged;
                self.model.pushes.authors.insert(author);
                self.model.pushes.merges.insert(number);
            }
            (Some((number, _)), None) => self.model.pull(number).status = PullStatus::Closed,
            _ => {}
        }
        self.deliver().await;
        Outcome::Done
    }

    /// The forge delivers its webhooks at once. The worker decides when they take effect.
    pub async fn deliver(&self) {
        self.repository.forge.next_second().await;
        for delivery in self.repository.forge.deliveries(WEBHOOK_SECRET) {
            self.send_delivery(delivery).await;
        }
    }

    pub async fn send_delivery(&self, delivery: Delivery) {
        let mut request =
            Request::post("/api/v1/webhooks/github/default").body(Body::from(delivery.body)).unwrap();
        *request.headers_mut() = delivery.headers;
        let (status, _, receipt) = read(self.plane.send(request).await).await;
        assert_eq!(status, StatusCode::ACCEPTED, "{receipt}");
    }

    pub async fn send(
        &self,
        user: User,
        method: &str,
        path: &str,
        body: Option<Value>,
    ) -> (StatusCode, Value) {
        let (token, url) = (self.accounts[&user].token.as_str(), format!("/api/v1/{path}"));
        let (status, _, answer) = self.plane.call_with(method, &url, token, body, &[("if-match", "*")]).await;
        let is_expected = !status.is_server_error() && status != StatusCode::UNAUTHORIZED;
        assert!(is_expected, "{user:?}: {method} {path}: {status} {answer}");
        (status, answer)
    }
}

pub fn id_of(value: &Value) -> Uuid {
    value.as_str().unwrap_or_else(|| panic!("{value} is not an ID")).parse().unwrap()
}
