//! Creating and reading schedules.

use http::StatusCode;
use serde_json::{Value, json};

use crate::world::WorkspaceFixture;

/// A schedule that can be made.
pub fn schedule(name: &str) -> Value {
    json!({ "name": name, "command": "plan", "cron": "0 3 * * *", "time_zone": "Europe/Vienna" })
}

impl WorkspaceFixture {
    /// Makes a schedule of the workspace; `fields` go over the usual ones.
    pub async fn schedule(&self, name: &str, fields: Value) -> Value {
        let mut new = schedule(name);
        new.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
        let (status, made) = self.post(&format!("workspaces/{}/schedules", self.workspace), new).await;
        assert_eq!(status, StatusCode::CREATED, "{made}");
        made
    }

    /// The same schedule now.
    pub async fn again(&self, schedule: &Value) -> Value {
        let (status, now) = self.get(&format!("schedules/{}", schedule["id"].as_str().unwrap())).await;
        assert_eq!(status, StatusCode::OK, "{now}");
        now
    }
}
