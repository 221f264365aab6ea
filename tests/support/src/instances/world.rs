//! A catalog, the units that order from it, and executors that the tests play.

use chrono::{DateTime, Utc};
use http::{Method, StatusCode};
use plumbline_core::formats::ids::{BusinessUnitId, ClusterId};
use plumbline_core::formats::protocol::InstanceBundle;
use plumbline_core::platform::access::Role;
use plumbline_core::platform::db::Query as _;
use plumbline_core::platform::limits::Limits;
use plumbline_core::provisioning::instances::observations::{self, Observed};
use plumbline_core::provisioning::instances::{outputs, releases, rollouts, sweeps};
use plumbline_runtime::Function;
use serde_json::{Value, json};

use crate::api::cloud_accounts::kubeconfig;
use crate::executors::{claim_and_prepare, nonce, send, trade};
use crate::plane::TestPlane;
use crate::plane::databases::POOL_SIZE;

/// Two sizes, a schema, a life of a week.
pub const CATALOG: &str = "
services:
  web:
    description: A web server
    helm: { chart: web, repo: 'https://charts.example.com', version: 1.0.0, cluster: main, namespace: 'services-{unit}' }
    sizes: { small: { values: { replicas: 1 } }, large: { values: { replicas: 3 } } }
    inputs: { type: object, additionalProperties: false, properties: { colour: { enum: [red, blue] } } }
    ttl: { default: 7d, maximum: 30d }
    quota: 1000
    max_in_flight: 3
    endpoint: 'http://{release}.{namespace}.svc'
    outputs: { password: { secret: '{release}', key: password } }
";

/// A plane whose catalog offers one service.
pub struct CatalogFixture {
    pub plane: TestPlane,
    /// Somebody who runs the catalog.
    pub root: String,
    /// An operator of the unit `blue`.
    pub operator: String,
    pub blue: BusinessUnitId,
}

impl CatalogFixture {
    pub async fn start() -> Self {
        let world = Self::empty().await;
        world.apply(CATALOG).await;
        world
    }

    /// Without a catalog.
    pub async fn empty() -> Self {
        let limits = Limits {
            bcrypt_cost: 4,
            launches_per_second: 1e6,
            unit_executors_max: 1_000,
            executors_max: 10_000,
            ..Limits::default()
        };
        Self::on(TestPlane::start_with(limits, POOL_SIZE).await, &kubeconfig("token: hunter2-kubernetes"))
            .await
    }

    /// With a cluster `main`, and no catalog yet.
    pub async fn on(plane: TestPlane, kubeconfig: &str) -> Self {
        let root = plane.admin_token().await;
        let blue = plane.unit("blue").await;
        let operator = plane.member(blue, Role::Operator).await;
        let world = Self { plane, root, operator, blue };
        world.register("clusters", json!({ "name": "main", "kubeconfig": kubeconfig })).await;
        world
    }

    /// Makes something in the unit that runs the catalog.
    pub async fn register(&self, path: &str, body: Value) {
        let (path, headers) = (format!("/api/v1/{path}"), [("x-business-unit", "default")]);
        let made = self.plane.call_with("POST", &path, self.root.as_str(), body, &headers).await;
        assert_eq!(made.0, StatusCode::CREATED, "{}", made.2);
    }

    /// Asks for a preview: its path.
    pub async fn preview(&self, catalog: &str) -> String {
        let (status, made) = self.as_root("POST", "catalog/previews", json!({ "catalog": catalog })).await;
        assert_eq!(status, StatusCode::ACCEPTED, "{made}");
        format!("catalog/previews/{}", made["id"].as_str().unwrap())
    }

    /// Where the upgrades of the first service stand.
    pub async fn rollout(&self) -> Value {
        self.as_root("GET", "fleet", Value::Null).await.1["services"][0]["rollout"].take()
    }

    pub async fn resume(&self) {
        assert_eq!(self.as_root("POST", "catalog/web/resume", json!({})).await.0, StatusCode::OK);
    }

    /// Statements, as the database's owner.
    pub async fn execute(&self, sql: &str) {
        self.plane.db().conn().await.unwrap().batch(sql).await.unwrap();
    }

    /// The platform says that every executor has stopped.
    pub async fn kill_executors(&self) {
        self.execute(
            "UPDATE executors SET status = 'stopped', stopped_at = plumbline_now() WHERE stopped_at IS NULL",
        )
        .await;
    }

    /// The sweep of leases, once.
    pub async fn reap(&self) -> usize {
        plumbline_core::orchestration::leases::judge_silent(&self.plane.as_function(Function::Reconciler))
            .await
            .unwrap()
    }

    /// Makes a text the catalog.
    pub async fn apply(&self, catalog: &str) -> Value {
        let (status, change) = self.as_root("PUT", "catalog", json!({ "catalog": catalog })).await;
        assert_eq!(status, StatusCode::OK, "{change}");
        change
    }

    /// A call of whoever runs the catalog.
    pub async fn as_root(&self, method: &str, path: &str, body: Value) -> (StatusCode, Value) {
        let answer = self
            .plane
            .call_with(method, &format!("/api/v1/{path}"), self.root.as_str(), body, &[("if-match", "*")])
            .await;
        (answer.0, answer.2)
    }

    /// A call of the operator.
    pub async fn call(&self, method: &str, path: &str, body: Value) -> (StatusCode, Value) {
        let body = Some(body).filter(|body| !body.is_null());
        let answer = self.plane.call(method, &format!("/api/v1/{path}"), self.operator.as_str(), body).await;
        (answer.0, answer.2)
    }

    /// Orders a small one: its id.
    pub async fn order(&self) -> String {
        self.order_with(json!({})).await
    }

    /// The same with inputs.
    pub async fn order_with(&self, inputs: Value) -> String {
        let (status, made) = self
            .call("POST", "instances", json!({ "service_type": "web", "size": "small", "inputs": inputs }))
            .await;
        assert_eq!(status, StatusCode::ACCEPTED, "{made}");
        made["id"].as_str().unwrap().to_owned()
    }

    /// Orders one and has it installed.
    pub async fn ready(&self) -> String {
        let id = self.order().await;
        self.work().await.done().await;
        assert_eq!(self.status(&id).await, "ready");
        id
    }

    /// Inserts instances that are ready, as if each had been ordered and installed.
    pub async fn insert_ready(&self, count: i64) {
        let sql = "
            INSERT INTO instances (id, business_unit_id, service, size, inputs, status, cluster_id, namespace, release_name,
                                   installed_digest, installed_version, expires_at, live_at)
            SELECT gen_random_uuid(), $1, 'web', 'small', '{}', 'ready', s.cluster_id, 'services-blue', 'web-' || n, z.digest,
                   '1.0.0', plumbline_now() + interval '7 days', plumbline_now()
            FROM generate_series(1, $2) AS n, services s, service_sizes z WHERE s.name = 'web' AND z.name = 'small'";
        self.plane.db().conn().await.unwrap().execute(sql, &[&self.blue, &count]).await.unwrap();
    }

    pub async fn instance(&self, id: &str) -> Value {
        let (status, instance) = self.call("GET", &format!("instances/{id}"), Value::Null).await;
        assert_eq!(status, StatusCode::OK, "{instance}");
        instance
    }

    pub async fn status(&self, id: &str) -> String {
        self.instance(id).await["status"].as_str().unwrap().to_owned()
    }

    /// The codes of an instance's problems.
    pub async fn attention(&self, id: &str) -> Vec<String> {
        let instance = self.instance(id).await;
        instance["attention"]
            .as_array()
            .unwrap()
            .iter()
            .map(|it| it["code"].as_str().unwrap().to_owned())
            .collect()
    }

    /// Changes an instance.
    pub async fn patch(&self, id: &str, body: Value) -> Value {
        let (status, changed) = self.call("PATCH", &format!("instances/{id}"), body).await;
        assert_eq!(status, StatusCode::OK, "{changed}");
        changed
    }

    /// Assigns the namespace `apps` to a unit.
    pub async fn assign(&self, unit: &str) -> (StatusCode, Value) {
        self.as_root(
            "POST",
            "catalog/namespaces",
            json!({ "cluster": "main", "namespace": "apps", "business_unit": unit }),
        )
        .await
    }

    /// The first service in the fleet status.
    pub async fn fleet(&self) -> Value {
        self.as_root("GET", "fleet", Value::Null).await.1["services"][0].take()
    }

    /// The kinds of an instance's events, oldest first.
    pub async fn events(&self, id: &str) -> Vec<String> {
        let events = self.instance(id).await["events"].take();
        events
            .as_array()
            .unwrap()
            .iter()
            .rev()
            .map(|event| event["kind"].as_str().unwrap().to_owned())
            .collect()
    }

    /// The database's time.
    pub async fn now(&self) -> DateTime<Utc> {
        releases::now(&self.plane.deps).await.unwrap()
    }

    /// Records the result of a cluster scan.
    pub async fn observe(&self, began_at: DateTime<Utc>, observed: &Observed) {
        let conn = self.plane.db().conn().await.unwrap();
        let cluster: ClusterId = conn.query_one("SELECT id FROM clusters", &[]).await.unwrap().get(0);
        observations::record(&self.plane.as_function(Function::Outbound), cluster, began_at, observed, None)
            .await
            .unwrap();
    }

    /// The next attempt that is due.
    pub async fn work(&self) -> Worker<'_> {
        self.try_work().await.expect("a task is due")
    }

    /// The same, if there is one.
    pub async fn try_work(&self) -> Option<Worker<'_>> {
        loop {
            let (_, launch) = claim_and_prepare(&self.plane).await?;
            let (status, bundle) = trade(&self.plane, &launch.ticket, &nonce(1)).await;
            // What was queued when a rollout halted is not to be done any more.
            if status != StatusCode::GONE {
                assert_eq!(status, StatusCode::OK, "{bundle}");
                return Some(Worker { plane: &self.plane, bundle: serde_json::from_value(bundle).unwrap() });
            }
        }
    }

    /// The sweeps of instances, once.
    pub async fn sweep(&self) {
        let deps = self.plane.as_function(Function::Reconciler);
        sweeps::expire(&deps).await.unwrap();
        sweeps::resume_removals(&deps).await.unwrap();
        rollouts::advance(&deps).await.unwrap();
        outputs::sweep(&deps).await.unwrap();
    }

    /// A count of rows.
    pub async fn count(&self, sql: &str) -> i64 {
        self.plane.db().conn().await.unwrap().query_one(sql, &[]).await.unwrap().get(0)
    }
}

/// An attempt on an instance, played by a test.
pub struct Worker<'p> {
    pub plane: &'p TestPlane,
    pub bundle: InstanceBundle,
}

impl Worker<'_> {
    /// Any report.
    pub async fn call(&self, path: &str, body: Value) -> (StatusCode, Value) {
        let path = format!("/executor/v1/instance/{path}");
        let body = serde_json::to_vec(&body).unwrap();
        send(self.plane, Method::POST, &path, Some(&self.bundle.token), "application/json", body).await
    }

    /// It has worked.
    pub async fn done(&self) {
        let live = json!({ "health": "healthy", "running": { "revision": 1 } });
        self.report(json!({ "outputs": { "password": "hunter2-output" }, "live": live })).await;
    }

    /// It has changed nothing, and another attempt would not either.
    pub async fn refuse(&self, why: &str) {
        self.report(json!({ "refused": why })).await;
    }

    pub async fn report(&self, result: Value) {
        let (status, answer) = self.call("result", result).await;
        assert_eq!(status, StatusCode::NO_CONTENT, "{answer}");
    }

    /// It has not.
    pub async fn fail(&self, error: &str) {
        let body = json!({ "kind": "permanent", "error": error, "is_state_whole": true });
        let (status, answer) = self.call("fail", body).await;
        assert_eq!(status, StatusCode::NO_CONTENT, "{answer}");
    }
}
