//! The checks of the stack's workspaces, and an executor that checks what it is given.

use std::fmt::Debug;

use plumbline_core::formats::protocol::{RunCommand, RunPhase};
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::executors::{FakeExecutor, claim_and_prepare, nonce, trade};
use serde_json::{Value as Json, json};

use super::branches::Code;
use super::{Record, SET_SECRET, SHARED_SECRET};
use crate::simulation::cloud::Inputs;
use crate::simulation::code::{Item, Value};
use crate::simulation::coverage::Event;
use crate::simulation::executor::{accepted, begin_plan, write_tfstate};
use crate::simulation::operations::{User, Workspace};
use crate::simulation::reports::Report;
use crate::simulation::world::World;

pub const SECRETS: &str = "12: a new stack gets secrets only from a rule or an admin";
pub const ACCOUNTS: &str = "12: a new stack gets an account only from a rule or an admin";
pub const GRANTS: &str = "12: the author of a stack selects no grant";
pub const COMMANDS: &str = "12: a command for a stack needs the right to it";
pub const LEFTOVERS: &str = "13: a withdrawn proposal that was not applied leaves nothing behind";
pub const ONE_LISTED: &str = "14: a stack has at most one listed workspace";
pub const ONE_OWNER: &str = "14: no workspace applies the resources of another";
pub const CHOSEN: &str = "15: a destroy needs a user's choice";
pub const APPROVED: &str = "15: a destroy needs a user's approval";
pub const MOVES: &str = "16: only its own pull request sees a move before the merge";

const WORKSPACES: &str = "
    SELECT w.id, tf_working_dir, proposed_by IS NULL AS is_listed,
        (SELECT min(number) FROM pull_request_proposals JOIN pull_requests p ON p.id = pull_request_id WHERE workspace_id = w.id),
        webhook_enabled
    FROM workspaces w WHERE tf_working_dir LIKE '%shop%'";
const REMAINS: &str = "
    SELECT id, 'workspace' FROM workspaces WHERE id = ANY ($2) AND NOT ($3 AND repository_id IS NOT NULL)
    UNION ALL
    SELECT workspace_id, kind FROM pull_request_proposals JOIN pull_requests p ON p.id = pull_request_id WHERE number = $1";
const RUN: &str = "
    SELECT number, trigger_source = 'schedule' FROM runs r LEFT JOIN pull_requests p ON p.id = pull_request_id WHERE r.id = $1";

impl World<'_> {
    pub(super) fn require(&mut self, holds: bool, check: &'static str, details: impl Debug) {
        self.model.require(holds, check, Workspace::default(), || format!("{details:?}"));
    }

    pub(super) async fn observe_stack(&mut self) {
        let rows = self.plane.db().conn().await.unwrap().query(WORKSPACES, &[]).await.unwrap();
        let mut listed: Vec<&str> = Vec::new();
        self.stack.workspaces.values_mut().for_each(|record| record.is_listed = false);
        for row in &rows {
            let new = Record { added_by: row.get(3), has_rule: self.stack.has_rule, ..Record::default() };
            let record = self.stack.workspaces.entry(row.get(0)).or_insert(new);
            (record.is_listed, record.is_opted_in) = (row.get("is_listed"), row.get("webhook_enabled"));
            if record.is_listed {
                listed.push(row.get(1));
                self.check_directory(row.get(1), None);
            } else if record.cloud.serial > 0 {
                self.model.events.push(Event::Archived);
            }
        }
        self.require(listed.len() <= 1, ONE_LISTED, listed);
    }

    pub(super) async fn check_grants(&mut self) {
        for id in Vec::from_iter(self.stack.workspaces.keys().copied()) {
            for user in [User::Cat, User::Dan] {
                if !self.stack.workspaces[&id].entitles(user) {
                    let rights =
                        self.send(user, "GET", &format!("workspaces/{id}"), None).await.1["permissions"]
                            .to_string();
                    self.require(!rights.contains("apply"), GRANTS, (user, rights));
                }
            }
        }
    }

    /// The merge of an equal addition may have taken the workspace over.
    pub(super) async fn check_leftovers(&mut self) {
        for pull in self.stack.pulls.clone().into_iter().filter(|pull| pull.is_withdrawn()) {
            let added = self.stack.workspaces.iter().filter(|(_, one)| one.added_by == Some(pull.number));
            if added.clone().any(|(_, one)| one.cloud.serial > 0) {
                continue;
            }
            let (ids, conn) =
                (Vec::from_iter(added.map(|(id, _)| *id)), self.plane.db().conn().await.unwrap());
            let rows = conn.query(REMAINS, &[&pull.number, &ids, &self.stack.main.is_some()]).await.unwrap();
            let left = Vec::from_iter(rows.iter().map(|row| row.get::<_, &str>(1)));
            self.require(left.is_empty(), LEFTOVERS, (pull.number, left));
            self.model.events.extend(ids.first().map(|_| Event::Discarded));
        }
    }

    /// Performs the next plan or apply. Returns false if none is due.
    pub(super) async fn execute_stack(&mut self) -> bool {
        let Some((_, launch)) = Box::pin(claim_and_prepare(self.plane)).await else { return false };
        // The ticket of an apply is refused if its approval no longer holds.
        let Some(bundle) = accepted(trade(self.plane, &launch.ticket, &nonce(1)).await) else { return true };
        let session = FakeExecutor::traded(self.plane, launch, serde_json::from_value(bundle).unwrap());
        let (bundle, text) = (&session.bundle, json!(session.bundle).to_string());
        let run = self.plane.db().conn().await.unwrap().query_one(RUN, &[&bundle.run_id.0]).await.unwrap();
        let (pull, is_scheduled): (_, bool) = (run.get(0), run.get(1));
        let Record { has_rule, is_confirmed, is_like_net, .. } =
            self.stack.workspaces[&bundle.workspace_id.0];
        let given = [
            (text.contains(SHARED_SECRET), is_confirmed, SECRETS),
            (text.contains(SET_SECRET), is_like_net, SECRETS),
            (bundle.aws.is_some(), is_like_net, ACCOUNTS),
        ];
        for (is_given, is_allowed, check) in given {
            self.require(!is_given || is_allowed || has_rule, check, given);
        }
        self.model.events.extend(given.iter().all(|one| one.0).then_some(Event::Credentials { has_rule }));
        // A schedule destroys with the deployed code, which a pull request may have applied.
        if !is_scheduled {
            self.check_directory(&bundle.source.working_dir, pull);
        }
        match bundle.phase {
            RunPhase::Plan if is_scheduled => {
                self.note_scheduled_plan(bundle.workspace_id.0);
                self.report_stack(&session, None, self.stack.last).await
            }
            RunPhase::Plan => self.plan_stack(&session, pull).await,
            RunPhase::Apply => self.apply_stack(&session, is_scheduled).await,
        };
        true
    }

    fn check_directory(&mut self, directory: &str, seen_by: Option<i64>) {
        if let Some(pull) =
            self.stack.pulls.iter().find(|one| one.destination().as_deref() == Some(directory))
        {
            self.require(seen_by == Some(pull.number), MOVES, (directory, seen_by));
            self.model.events.push(Event::PlannedMove);
        }
    }

    async fn plan_stack(&mut self, session: &FakeExecutor<'_>, pull: Option<i64>) -> Option<Json> {
        let (bundle, stack) = (&session.bundle, &self.stack);
        let at = |commit: &String| stack.commits.get(commit).copied().flatten();
        let mut code = at(bundle.source.commit.as_ref().expect("Git runs pin their commit"));
        if let Some(merge) =
            bundle.merge.as_ref().filter(|one| Some(&one.base_commit) != bundle.source.commit.as_ref())
        {
            let own = stack.pulls.iter().find(|one| Some(one.number) == pull).unwrap();
            code = own.merged(at(&merge.base_commit), code).flatten();
        }
        let Some(code) = code.filter(|code| code.directory() == bundle.source.working_dir) else {
            return accepted(session.fail("permanent", "the directory is missing or has conflicts").await);
        };
        self.report_stack(session, pull, code).await
    }

    async fn report_stack(
        &mut self,
        session: &FakeExecutor<'_>,
        pull: Option<i64>,
        code: Code,
    ) -> Option<Json> {
        let (bundle, stack) = (&session.bundle, &mut self.stack);
        let (record, absent) = (stack.workspaces.get_mut(&bundle.workspace_id.0).unwrap(), Value::default());
        let values =
            [(Item::Service, Value::unique(code.size)), (Item::Hook, absent), (Item::Notice, absent)].into();
        let is_destroy = bundle.command == RunCommand::Destroy;
        let plan = record.cloud.plan(Inputs { values, is_destroy, ..Inputs::default() });
        record.destroy_plans.extend(is_destroy.then_some(pull));
        stack.plans.insert(bundle.run_id.0, plan.clone());
        begin_plan(session, bundle.source.commit.as_ref()).await?;
        let mut report = Report::new(session, Workspace::default(), plan);
        report.upload(session).await?;
        report.finish(session).await
    }

    async fn apply_stack(&mut self, session: &FakeExecutor<'_>, is_scheduled: bool) -> Option<Json> {
        accepted(session.begin_apply().await)?;
        let (id, plan) = (session.bundle.workspace_id.0, self.stack.plans[&session.bundle.run_id.0].clone());
        let record = self.stack.workspaces.get_mut(&id).unwrap();
        let mut tfstate = record.cloud.next_tfstate(Workspace::default());
        let service =
            json!({ "mode": "managed", "type": "terraform_data", "name": "service", "instances": [{}] });
        tfstate["resources"] = json!(plan.has(Item::Service).then_some(service).as_slice());
        write_tfstate(session, tfstate).await;
        record.cloud.apply(&plan, self.version);
        if is_scheduled && plan.has_changes() {
            self.check_scheduled_destroy(id);
        } else if plan.inputs.is_destroy && plan.has_changes() {
            let (choices, approvals) = (record.destroy_choices.clone(), record.destroy_approvals.clone());
            self.require(!choices.is_empty(), CHOSEN, id);
            self.require(!choices.is_disjoint(&approvals), APPROVED, (choices, approvals));
            self.model.events.push(Event::Destroyed);
        }
        let owners = self
            .stack
            .workspaces
            .values()
            .filter(|one| one.cloud.value(Item::Service).content.is_some())
            .count();
        self.require(owners <= 1, ONE_OWNER, id);
        accepted(session.apply_done().await)
    }
}
