//! Retention in the middle of an episode. The model ignores it, so every later check also shows that it changed no decision.

use plumbline_core::delivery::evidence::Selection;
use plumbline_core::delivery::runs::retention;
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::orchestration::overviews::health;
use plumbline_core::platform::db::Query as _;
use plumbline_runtime::Function;
use serde_json::{Value, json};

use super::operations::{Outcome, Workspace};
use super::world::World;

/// Makes every ended run due without moving the clock, which would expire the waiting plans. Executors that ended in order
/// count as stopped.
const MAKE_DUE: &str = "
    WITH due AS (UPDATE runs SET retained_since = '2000-01-01' WHERE completed_at IS NOT NULL RETURNING *)
    UPDATE executors SET status = 'stopped' WHERE handle <> ALL ($1) AND subject_id IN (
        SELECT id FROM due WHERE status IN ('planned', 'applied') OR status_reason IN ('rejected', 'gate_closed'))";

impl World<'_> {
    pub async fn expire(&mut self, workspace: Workspace) -> Outcome {
        let running: Vec<String> = self.executors.iter().map(|executor| executor.handle.clone()).collect();
        self.plane.db().conn().await.unwrap().execute(MAKE_DUE, &[&running]).await.unwrap();
        let before = self.conclusions().await;
        retention::sweep(&self.plane.as_function(Function::Reconciler)).await.unwrap();
        let after = self.conclusions().await;
        let check = "6: expiry changes no verdict and no objection";
        self.model.require(before == after, check, workspace, || format!("{before}\n{after}"));
        Outcome::Done
    }

    /// The verdicts of all workspaces, and the reviews of the unfinished runs.
    pub async fn conclusions(&self) -> Value {
        let ids = Vec::from_iter(self.workspaces.values().copied().map(WorkspaceId));
        let selection = Selection::Ids(ids.clone());
        let verdicts = health::assess(&self.plane.db().conn().await.unwrap(), &selection).await.unwrap();
        let mut all = Vec::from_iter(ids.iter().map(|id| json!(verdicts.get(id))));
        for (id, run) in &self.model.runs {
            if !run.progress.is_finished {
                all.push(self.as_admin("GET", &format!("runs/{id}/review"), None).await);
            }
        }
        without_sentences(all.into())
    }
}

/// A sentence can state an age, which changes between two reads.
pub fn without_sentences(value: Value) -> Value {
    match value {
        Value::String(text) if text.contains(' ') => Value::Null,
        Value::Array(items) => items.into_iter().map(without_sentences).collect(),
        Value::Object(fields) => {
            fields.into_iter().map(|(name, value)| (name, without_sentences(value))).collect()
        }
        other => other,
    }
}
