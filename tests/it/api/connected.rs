//! A business unit that is connected to a repository on the fake GitHub. The repository has no workspaces.

use http::StatusCode;
use plumbline_core::delivery::pull_requests;
use plumbline_core::formats::forges::ForgeKind;
use plumbline_core::formats::ids::RepositoryId;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::tasks::{self, NewTask, TaskKind};
use plumbline_runtime::Function;
use plumbline_test_support::forges::hosted::{Hosted, TOKEN};
use plumbline_test_support::forges::{ALICE, Host as _, NewPull};
use plumbline_test_support::world::WorkspaceFixture;
use serde_json::{Value, json};
use uuid::Uuid;

use super::repositories::plane;

pub(crate) struct Connected {
    pub(crate) world: WorkspaceFixture,
    pub(crate) forge: Hosted,
    pub(crate) repository: RepositoryId,
}

impl Connected {
    pub(crate) async fn start() -> Self {
        let (world, forge) =
            (WorkspaceFixture::on(plane().await).await, Hosted::start(ForgeKind::Github).await);
        let url = forge.url();
        let credential =
            json!({ "name": "forge", "kind": "token", "host": url.split('/').nth(2), "token": TOKEN });
        assert_eq!(world.post("git-credentials", credential).await.0, StatusCode::CREATED);
        let (status, made) =
            world.post("repositories", json!({ "url": url, "forge": "github", "poll_only": true })).await;
        assert_eq!(status, StatusCode::CREATED, "{made}");
        let repository = made["repository"]["id"].as_str().unwrap().parse().unwrap();
        Self { world, forge, repository }
    }

    /// Opens a pull request as Alice and returns its number.
    pub(crate) async fn open(&self, branch: &str, body: &str) -> i64 {
        self.forge.commit(ALICE, branch, &[(branch, Some("# new\n"))]).await;
        self.forge.open(NewPull { title: branch, body, ..NewPull::of(branch) }).await
    }

    /// Syncs one pull request, as after a webhook delivery.
    pub(crate) async fn sync(&self, number: i64) {
        const MARK: &str = "
            INSERT INTO pull_requests (id, business_unit_id, repository_id, number) VALUES ($1, $2, $3, $4)
            ON CONFLICT (repository_id, number) DO UPDATE SET needs_sync = true RETURNING id";
        let plane = &self.world.plane;
        self.clear_queue().await;
        let unit = plane.unit("default").await;
        let mut conn = plane.db().conn().await.unwrap();
        let tx = conn.begin().await.unwrap();
        let id: Uuid =
            tx.query_one(MARK, &[&Uuid::now_v7(), &unit, &self.repository, &number]).await.unwrap().get(0);
        let task = NewTask::new(TaskKind::PullRequestSync, unit, id, id.to_string());
        tasks::service::enqueue(&tx, plane.deps.ids, &task).await.unwrap();
        tx.commit().await.unwrap();
        drop(conn);
        let (task, observed) = plane.do_short().await;
        let worker = plane.as_function(Function::Worker);
        Box::pin(pull_requests::sync::complete(&worker, &task, observed.unwrap())).await.unwrap();
    }

    /// Backfills the changelog and returns the task's result.
    pub(crate) async fn backfill(&self) -> Value {
        self.clear_queue().await;
        let body = json!({ "repository_id": self.repository });
        self.world.plane.short("/api/v1/changelog/sync", &self.world.token, body).await
    }

    /// Drops the repository syncs and reports that these tests do not need.
    async fn clear_queue(&self) {
        self.world.plane.db().conn().await.unwrap().batch("DELETE FROM tasks").await.unwrap();
    }
}
