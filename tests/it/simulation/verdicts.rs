//! Compares the verdicts that use stored evidence with those that are computed from scratch (property 8).

use plumbline_core::delivery::evidence::{self, Selection};
use plumbline_core::formats::ids::WorkspaceId;
use plumbline_core::orchestration::overviews::health;
use plumbline_core::platform::db::Query as _;
use plumbline_runtime::Function;
use serde_json::json;

use super::coverage::Event;
use super::operations::{Outcome, Workspace};
use super::world::World;

/// How many workspaces have current evidence, and in how many it names the newest run as that is now.
const CURRENT: &str = "
    SELECT count(*), count(*) FILTER (WHERE last_run @> to_jsonb(r) IS NOT FALSE)
    FROM current_evidence e
    LEFT JOIN LATERAL (SELECT id AS run_id, status, status_reason, has_changes FROM runs
                       WHERE workspace_id = e.workspace_id AND trigger_source <> 'rehearsal' ORDER BY id DESC LIMIT 1) r ON true";

impl World<'_> {
    pub async fn refresh_evidence(&self) -> Outcome {
        let refreshed = evidence::refresh(&self.plane.as_function(Function::Reconciler)).await.unwrap();
        if refreshed == 0 { Outcome::Skipped } else { Outcome::Done }
    }

    pub async fn check_verdicts(&mut self) {
        let row = self.plane.db().conn().await.unwrap().query_one(CURRENT, &[]).await.unwrap();
        let (current, correct): (i64, i64) = (row.get(0), row.get(1));
        assert_eq!(current, correct, "a stored last run is stale");
        if current == 0 {
            return;
        }
        self.model.events.push(Event::StoredVerdict);
        // A verdict states its age, which can pass a full minute between two reads. A stale verdict differs twice.
        if self.stale_verdict().await.is_some()
            && let Some((workspace, details)) = self.stale_verdict().await
        {
            self.model.require(false, "8: a verdict is never stale", workspace, || details.clone());
        }
    }

    async fn stale_verdict(&self) -> Option<(Workspace, String)> {
        let api = self.plane.as_function(Function::Api);
        let conn = api.db.conn().await.unwrap();
        let ids = Vec::from_iter(self.workspaces.values().copied().map(WorkspaceId));
        let page = health::assess(&conn, &Selection::Page(ids.clone())).await.unwrap();
        let served = health::assess(&conn, &Selection::of_unit(None)).await.unwrap();
        let computed = health::assess(&conn, &Selection::Ids(ids)).await.unwrap();
        self.workspaces.iter().find_map(|(workspace, id)| {
            let [served, page, computed] =
                [&served, &page, &computed].map(|all| json!(all.get(&WorkspaceId(*id))));
            (served != computed || page != computed)
                .then(|| (*workspace, format!("served: {served}\npage: {page}\ncomputed: {computed}")))
        })
    }
}
