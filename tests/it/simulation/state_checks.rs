//! A state check in the middle of an episode. The model ignores its run, so every later check also shows that it changed nothing.

use http::Method;
use plumbline_core::formats::protocol::state_checks::StateReport;
use plumbline_core::platform::db::Query as _;
use plumbline_test_support::executors::{FakeExecutor, nonce, prepare_on, record, trade};
use plumbline_test_support::forges::Host as _;
use serde_json::{Value, json};
use uuid::Uuid;

use super::coverage::Event;
use super::executor::accepted;
use super::operations::{Operation, Outcome, User, View, Workspace};
use super::policies::Right;
use super::world::{World, id_of};

/// The path and text of a root module that has a backend to check, and no workspace.
pub const CANDIDATE: (&str, &str) =
    ("legacy/main.tf", "terraform {\nbackend \"s3\" {\nbucket = \"states\"\nkey = \"legacy\"\n}\n}\n");
/// Run lists are not among them: they show the runs of every hidden workspace.
const LISTS: [&str; 3] = ["workspaces", "drift/summary", "estate/graph"];
const HIDDEN: &str = "SELECT workspace_id FROM state_checks JOIN runs ON id = run_id WHERE check_id = $1";
const TFSTATES: &str =
    "SELECT coalesce(jsonb_agg(t ORDER BY workspace_id), '[]') FROM tfstates t WHERE workspace_id = ANY ($1)";
const REMAINING: &str = "SELECT id FROM workspaces WHERE id = ANY ($1)";

impl World<'_> {
    /// Needs an empty queue, so that all that happens is due to the check.
    pub async fn check_states(&mut self, operation: Operation) -> Outcome {
        if self.queue.has_short_task || self.queue.has_executor_task {
            return Outcome::Skipped;
        }
        let (Operation { user, workspace, .. }, before) = (operation, self.snapshot().await);
        let repository = json!({ "repo_url": self.repository.forge.url() });
        let discovery = self.as_admin("POST", "workspaces/discover", repository).await;
        self.observe().await;
        self.settle().await;
        let new = json!({ "discovery_task_id": discovery["task_id"] });
        let id = match self.call(operation.post(Right::Administer, "state-checks"), new).await {
            Ok(started) => id_of(&started["id"]),
            Err(problem) => {
                assert!(user != User::Admin && problem["status"] == 403, "{user:?}: {problem}");
                return Outcome::Refused;
            }
        };
        let hidden: Uuid =
            self.plane.db().conn().await.unwrap().query_one(HIDDEN, &[&id]).await.unwrap().get(0);
        self.model.hidden_workspaces.insert(hidden, self.model.hours);
        self.check_unlisted(workspace, hidden).await;
        Box::pin(self.report_states()).await;
        self.check_unlisted(workspace, hidden).await;

        let (after, check) = (self.snapshot().await, "11: a state check changes no state, verdict or grant");
        self.model.require(before == after, check, workspace, || format!("{before}\n{after}"));
        self.read(Operation { user: User::Cat, ..operation }, View::Permissions).await
    }

    /// The reconciler has just run every sweep. It keeps a hidden workspace for a minute.
    pub async fn check_hidden_workspaces(&mut self) {
        let now = self.model.hours;
        let due = self.model.hidden_workspaces.extract_if(.., |_, hour| *hour < now);
        let due = Vec::from_iter(due.map(|(id, _)| id));
        if due.is_empty() {
            return;
        }
        let remaining = self.plane.db().conn().await.unwrap().query(REMAINING, &[&due]).await.unwrap();
        let check = "11: a sweep deletes the workspace of a state check";
        self.model.require(remaining.is_empty(), check, Workspace::default(), || format!("{due:?}"));
        self.model.events.push(Event::SweptStateCheck);
    }

    async fn report_states(&self) {
        let (_, launch) = prepare_on(self.plane, "local").await.expect("the check has a task");
        record(self.plane, &launch, &launch.executor_id.to_string()).await;
        let bundle = accepted(trade(self.plane, &launch.ticket, &nonce(1)).await).unwrap();
        let executor = FakeExecutor::traded(self.plane, launch, serde_json::from_value(bundle).unwrap());
        accepted(executor.call(Method::POST, "state-check", json!(StateReport::default())).await).unwrap();
    }

    async fn check_unlisted(&mut self, workspace: Workspace, hidden: Uuid) {
        for path in LISTS {
            let listed = self.as_admin("GET", path, None).await.to_string();
            let check = "11: no workspace list shows the workspace of a state check";
            self.model.require(!listed.contains(&hidden.to_string()), check, workspace, || {
                format!("{path}: {listed}")
            });
        }
    }

    pub async fn snapshot(&self) -> Value {
        let ids = Vec::from_iter(self.workspaces.values().copied());
        let tfstates: Value =
            self.plane.db().conn().await.unwrap().query_one(TFSTATES, &[&ids]).await.unwrap().get(0);
        let (conclusions, grants) = (self.conclusions().await, self.as_admin("GET", "grants", None).await);
        json!([tfstates, conclusions, grants])
    }
}
