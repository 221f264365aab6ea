//! The installation with which every seed starts: the three stacks in `dev`, which follow pushes, and the first one in `prod`.

use std::collections::BTreeMap;
use std::time::Duration;

use plumbline_core::delivery::gates::GateMode;
use plumbline_core::delivery::repositories;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::limits::Limits;
use plumbline_test_support::forges::hosted::TOKEN;
use plumbline_test_support::forges::{Host as _, PLUMBLINE};
use plumbline_test_support::plane::{TestPlane, databases};
use serde_json::json;

use super::cloud::Cloud;
use super::model::{History, Model};
use super::observation::Queue;
use super::operations::{STACKS, User, Workspace};
use super::policies::Labels;
use super::repository::Repository;
use super::stacks::Stack;
use super::world::{Account, WEBHOOK_SECRET, World, id_of};

/// How long the details of an apply are kept.
const RETENTION_DAYS: u32 = 30;

/// Nothing on it depends on real time, so that a slow machine plays the same sequence.
pub async fn plane() -> TestPlane {
    let years = Duration::from_hours(24 * 365 * 10);
    let limits = Limits {
        bcrypt_cost: 4,
        scan_mode: GateMode::Enforce,
        lease: Duration::from_mins(30),
        backoff_base: Duration::ZERO,
        forge_report_gap: Duration::ZERO,
        access_token_age: years,
        refresh_token_age: years,
        ..Limits::default()
    };
    let mut plane = TestPlane::start_with(limits, databases::POOL_SIZE).await;
    plane.deps.allow_private_addresses = true;
    plane
}

impl<'p> World<'p> {
    pub async fn start(plane: &'p TestPlane) -> Self {
        let repository = Repository::start().await;
        repository.forge.deliveries(WEBHOOK_SECRET);
        let now = plane.db().conn().await.unwrap().query_one("SELECT plumbline_now()", &[]).await.unwrap();
        let mut world = Self {
            plane,
            accounts: accounts(plane, &repository).await,
            repository,
            workspaces: BTreeMap::new(),
            clouds: BTreeMap::new(),
            uploads: BTreeMap::new(),
            team: String::new(),
            variables: BTreeMap::new(),
            executors: Vec::new(),
            hosts: Vec::new(),
            queue: Queue::default(),
            records: BTreeMap::new(),
            model: Model::default(),
            stack: Stack::default(),
            version: 1,
            reviews: BTreeMap::new(),
            started_at: now.get(0),
        };
        Box::pin(world.configure()).await;
        world.observe().await;
        world.work().await;
        world.observe().await;
        world
    }

    async fn configure(&mut self) {
        let (root, url) = (self.plane.admin_token().await, self.repository.forge.url());
        let retention = "/api/v1/runtime-config/retention.apply_days";
        let (days, any) = (json!({ "value": RETENTION_DAYS }), [("if-match", "*")]);
        let (status, _, answer) = self.plane.call_with("PUT", retention, root.as_str(), days, &any).await;
        assert!(status.is_success(), "{answer}");

        let host = url.split('/').nth(2).unwrap();
        let credential =
            json!({ "name": "forge", "kind": "token", "host": host, "username": PLUMBLINE, "token": TOKEN });
        self.as_admin("POST", "git-credentials", credential).await;
        self.as_admin("PUT", "integrations/webhook", json!({ "secret": WEBHOOK_SECRET })).await;
        self.as_admin("PUT", "integrations/promotion", json!({ "environments": "dev,prod" })).await;
        self.as_admin("PUT", "integrations/checkov", json!({ "order": "beside_plan" })).await;
        let team = self
            .as_admin("POST", "teams", json!({ "name": "web", "members": [self.accounts[&User::Cat].email] }))
            .await;
        self.team = format!("teams/{}", id_of(&team["id"]));
        self.model.policies.team.insert(User::Cat);

        for workspace in Workspace::all().filter(|workspace| !workspace.is_prod) {
            self.create_workspace(workspace).await;
        }
        self.as_admin("POST", "repositories", json!({ "url": url, "forge": "github" })).await;
        self.create_workspace(Workspace { is_prod: true, stack: 0 }).await;
        for workspace in Workspace::all() {
            if let Some(upstream) = workspace.upstreams().next() {
                let change = json!({ "depends_on": [self.workspaces[&upstream]] });
                self.as_admin("PATCH", &self.path(workspace, "/git"), change).await;
            }
            self.model.histories.insert(workspace, History::default());
        }
        self.link_workspaces().await;
    }

    /// The reconciler links a new workspace to its repository within a minute, and the simulation's clock moves in hours.
    pub async fn link_workspaces(&self) {
        repositories::sweeps::enqueue_due(&self.plane.deps).await.unwrap();
    }

    async fn create_workspace(&mut self, workspace: Workspace) {
        let (name, url) = (STACKS[workspace.stack], self.repository.forge.url());
        let new = json!({ "name": name, "environment": workspace.environment(), "repo_url": url, "tf_working_dir": name,
                          "early_diff": !workspace.is_prod });
        self.workspaces.insert(workspace, id_of(&self.as_admin("POST", "workspaces", new).await["id"]));
        self.as_admin("PUT", &self.path(workspace, "/upload-mode"), json!({ "uploads": "apply" })).await;
        self.as_admin("PUT", &self.path(workspace, ""), json!({ "state_writes": "runs_and_people" })).await;
        self.clouds.insert(workspace, Cloud::deployed(workspace));
        self.model.policies.labels.insert(workspace, Labels { name, is_tagged: false });
    }
}

/// Members of the business unit `default`, each linked to a forge account.
async fn accounts(plane: &TestPlane, repository: &Repository) -> BTreeMap<User, Account> {
    const JOIN: &str = "
        WITH joined AS (INSERT INTO memberships (user_id, business_unit_id, role) VALUES ($1, $2, $3))
        INSERT INTO forge_identities (id, user_id, business_unit_id, host, login, account)
        VALUES (gen_random_uuid(), $1, $2, '127.0.0.1', $4, $5)";
    plane.admin_token().await;
    let (unit, mut accounts) = (plane.unit("default").await, BTreeMap::new());
    for user in User::ALL {
        let role = match user {
            User::Admin => "admin",
            User::Ann | User::Ben => "operator",
            User::Cat | User::Dan => "viewer",
        };
        let ((id, email), login) = (plane.insert_user().await, user.login());
        let account = format!("127.0.0.1/{}", repository.forge.account_id(&login).await);
        plane.db().conn().await.unwrap().execute(JOIN, &[&id, &unit, &role, &login, &account]).await.unwrap();
        accounts.insert(user, Account { id: id.to_string(), token: plane.login(&email).await, email });
    }
    accounts
}
