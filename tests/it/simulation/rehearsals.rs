//! A rehearsal in the middle of an episode. The model ignores its runs, so every later check also shows that it changed nothing.

use http::Method;
use plumbline_test_support::executors::{FakeExecutor, nonce, prepare_on, record, trade};
use serde_json::{Value, json};

use super::coverage::Event;
use super::executor::accepted;
use super::expiry::without_sentences;
use super::operations::{Operation, Outcome, User};
use super::policies::Right;
use super::world::{World, id_of};

impl World<'_> {
    /// Needs an empty queue, so that all that happens is due to the rehearsal.
    pub async fn rehearse(&mut self, operation: Operation) -> Outcome {
        if self.queue.has_short_task || self.queue.has_executor_task {
            return Outcome::Skipped;
        }
        // The dispatch that starts its runs would also start the drift checks that are due.
        let set = async |world: &Self, hours: i32| {
            let sql = format!("UPDATE installation SET default_drift_interval_hours = {hours}");
            world.plane.db().conn().await.unwrap().batch(&sql).await.unwrap();
        };
        set(self, 0).await;
        let outcome = Box::pin(self.rehearse_alone(operation)).await;
        set(self, 24).await;
        outcome
    }

    async fn rehearse_alone(&mut self, operation: Operation) -> Outcome {
        let before = self.views().await;
        let new = json!({ "upgrade": { "kind": "tool", "name": "tofu", "version": "1.11.5" } });
        let id = match self.call(operation.post(Right::Administer, "rehearsals"), new).await {
            Ok(started) => id_of(&started["id"]),
            Err(problem) => {
                assert_eq!(
                    problem["status"],
                    if operation.user == User::Admin { 422 } else { 403 },
                    "{problem}"
                );
                return Outcome::Refused;
            }
        };
        for turn in 0.. {
            self.observe().await;
            self.settle().await;
            let (now, check) =
                (self.views().await, "22: a rehearsal changes no workspace, state or list of runs");
            self.model.require(before == now, check, operation.workspace, || format!("{before}\n{now}"));
            let Some((_, launch)) = prepare_on(self.plane, "local").await else { break };
            record(self.plane, &launch, &launch.executor_id.to_string()).await;
            let bundle = accepted(trade(self.plane, &launch.ticket, &nonce(1)).await).unwrap();
            let executor = FakeExecutor::traded(self.plane, launch, serde_json::from_value(bundle).unwrap());
            executor.pin().await;
            if (turn + self.model.runs.len()).is_multiple_of(2) {
                accepted(executor.fail("permanent", "terraform plan exited with 1").await).unwrap();
            } else {
                let found = json!({ "kind": "replaces", "summary": "db: name", "places": [], "count": 0 });
                accepted(
                    executor
                        .call(
                            Method::POST,
                            "rehearsal",
                            json!({ "installation": "succeeded", "findings": [found] }),
                        )
                        .await,
                )
                .unwrap();
            }
            self.model.events.push(Event::Rehearsed);
        }
        // A pause, a freeze or a pool without agents leaves runs queued.
        self.as_admin("POST", &format!("rehearsals/{id}/cancel"), None).await;
        self.observe().await;
        self.settle().await;
        Outcome::Done
    }

    async fn views(&self) -> Value {
        let (runs, workspaces) =
            (self.as_admin("GET", "runs", None).await, self.as_admin("GET", "workspaces", None).await);
        json!([self.snapshot().await, without_sentences(json!([runs, workspaces]))])
    }
}
