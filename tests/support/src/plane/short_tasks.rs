//! Running short tasks through the real `outbound` function.

use http::StatusCode;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::tasks::{self, ClaimedTask, FailedAttempt, FinishedOutcome, TaskClass};
use plumbline_runtime::Function;
use serde_json::{Value, json};

use super::TestPlane;

impl TestPlane {
    pub async fn claim_short(&self) -> ClaimedTask {
        let mut claimed = tasks::service::claim(
            &self.as_function(Function::Worker).db,
            TaskClass::Short,
            "a worker",
            1,
            &self.deps.limits,
        )
        .await
        .expect("the test is set up right");
        claimed.pop().expect("a task is due")
    }

    /// Does the one task that is due, without settling it.
    pub async fn do_short(&self) -> (ClaimedTask, Result<Value, FailedAttempt>) {
        let task = self.claim_short().await;
        let answer = plumbline_outbound::handle(&self.as_function(Function::Outbound), &task).await;
        (task, answer)
    }

    /// Does the one task that is due, and records how it ended.
    pub async fn do_short_and_settle(&self) -> Result<Value, FailedAttempt> {
        let (task, answer) = self.do_short().await;
        let (deps, outcome) = (&self.deps, answer.clone());
        let settled = deps.db.transaction(async |tx| match &outcome {
            Ok(result) => {
                tasks::service::finish(tx, task.lease, FinishedOutcome::Done, None, Some(result)).await
            }
            // However it failed, it is over: nothing is tried again behind the test's back.
            Err(failure) => {
                let failure = FailedAttempt::Permanent(failure.why().to_owned());
                tasks::service::fail(tx, task.lease, &failure, 0.0, &deps.limits).await.map(drop)
            }
        });
        settled.await.expect("the attempt holds its task");
        answer
    }

    /// Asks for a short task, does it and reads its result as the person who asked.
    pub async fn short(&self, path: &str, token: &str, body: impl Into<Option<Value>>) -> Value {
        let (status, headers, accepted) = self.call("POST", path, token, body).await;
        assert_eq!(status, StatusCode::ACCEPTED, "{accepted}");
        let place = headers["location"].to_str().expect("the test is set up right").to_owned();
        assert_eq!(
            place,
            format!("/api/v1/tasks/{}", accepted["task_id"].as_str().expect("the test is set up right"))
        );
        let (task, answer) = self.do_short().await;
        let result = answer.expect("it works");
        self.db()
            .transaction(async |tx| {
                tasks::service::finish(tx, task.lease, FinishedOutcome::Done, None, Some(&result)).await
            })
            .await
            .expect("the test is set up right");
        let (status, _, task) = self.call("GET", &place, token, None).await;
        assert_eq!((status, &task["status"]), (StatusCode::OK, &json!("done")), "{task}");
        task["result"].clone()
    }

    /// Everything the database holds about tasks, requests and what was recorded, as text.
    pub async fn stored_text(&self) -> String {
        let conn = self.db().conn().await.expect("the test is set up right");
        let mut text = String::new();
        for sql in [
            "SELECT coalesce(string_agg(row::text, ''), '') AS all FROM tasks AS row",
            "SELECT coalesce(string_agg(row::text, ''), '') AS all FROM finished_tasks AS row",
            "SELECT coalesce(string_agg(convert_from(canonical, 'UTF8'), ''), '') AS all FROM audit_entries",
            "SELECT coalesce(string_agg(row::text, ''), '') AS all FROM idempotency_keys AS row",
            "SELECT coalesce(string_agg(row::text, ''), '') AS all FROM workspaces AS row",
            "SELECT coalesce(string_agg(row::text, ''), '') AS all FROM git_credentials AS row",
        ] {
            text.push_str(conn.query_one(sql, &[]).await.expect("the test is set up right").get("all"));
        }
        text
    }
}
