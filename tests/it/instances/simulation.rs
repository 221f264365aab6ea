//! Seeded orders, updates, deletions and catalog edits of a Helm and of a Terraform service. They are interleaved with
//! attempts that succeed, refuse or fail, with changes and deletions outside Plumbline, and with late failures.
//!
//! The handlers and Postgres are real; `generated` has real Helm, and `modules` real Terraform. After every operation:
//! - The installed values equal the reported size and inputs, unless the instance reports that they may not.
//! - No version gets an input that it does not know, and no protected or kept instance is uninstalled.
//! - Data is replaced or created again only with a user's consent.
//! - A healthy instance passes its check, a module that fails its check is down, and a scan reports every loss.
//! - The upgrade of a module fails only for a cause, which a plan that always has changes is not.
//! - The outputs are those that are installed, and a delivered Secret has them.
//! - A fleet that is up to date has the catalog's version, and after a scan its pods run it.
//! - A casualty halts its rollout once, and a half-applied update keeps its inputs.
//! - An action that is offered succeeds, and neither a halt nor a hold prevents an update.

mod charts;
mod incidents;
mod modules;
mod properties;

use std::collections::{BTreeMap, BTreeSet};

use plumbline_test_support::executors::{FakeExecutor, claim_and_prepare, nonce, trade};
use plumbline_test_support::instances::world::{CatalogFixture, Worker};
use plumbline_test_support::soak;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

/// Seeds within which every kind of operation must occur.
const SEEDS: usize = 2;
const OPERATIONS_PER_SEED: usize = 400;
const INSTANCES_MAX: usize = 3;
const OUTCOMES: [&str; 8] = ["done", "done", "done", "done", "done", "refused", "failed", "killed"];
/// Makes a seed independent of the machine: tasks start in the order of their IDs, and no delayed follow-up becomes due.
const UNTIMED: &str = "
    UPDATE tasks SET run_after = (SELECT plumbline_now()), attempts_max = 2;
    UPDATE instances SET refresh_at = plumbline_now() + interval '1 day' WHERE refresh_at > plumbline_now();
    UPDATE delivered_secrets SET due_at = plumbline_now() + interval '1 day' WHERE due_at > plumbline_now()";

struct Simulation<'w> {
    world: &'w CatalogFixture,
    is_module: bool,
    rng: StdRng,
    major: u32,
    running: Option<Attempt<'w>>,
    facts: Facts,
}

enum Attempt<'w> {
    Chart(Box<Worker<'w>>),
    Module(Box<FakeExecutor<'w>>),
}

#[derive(Default)]
struct Facts {
    /// By instance.
    installed: BTreeMap<String, Installed>,
    secrets: BTreeMap<String, Value>,
    /// By run: whether its plan creates the data.
    plans: BTreeMap<String, bool>,
    /// The runs that a user has approved, and the instances whose loss a user has accepted.
    consents: BTreeSet<String>,
    /// The Terraform instances that have had a cause to fail since they were last in order.
    troubled: BTreeSet<String>,
    violated: BTreeSet<&'static str>,
}

#[derive(Clone)]
struct Installed {
    version: String,
    values: Value,
    outputs: Value,
    /// The ID of its volume or database, unless that was deleted.
    data: Option<String>,
    revision: u32,
    /// The image of its workload, and that of its pods.
    images: [String; 2],
    /// It went down after its health check.
    has_crashed: bool,
}

fn is_sick(values: &Value) -> bool {
    values.as_object().unwrap().values().any(|value| value == 30)
}

fn major_of(version: &str) -> u32 {
    version.split('.').next().unwrap().parse().unwrap()
}

fn output_of(major: u32) -> &'static str {
    if major.is_multiple_of(2) { "key" } else { "password" }
}

/// Every third version has another name for its input.
fn input_of(major: u32) -> &'static str {
    if major.is_multiple_of(3) { "keepDays" } else { "retentionDays" }
}

impl Simulation<'_> {
    fn pick<T: Clone>(&mut self, choices: &[T]) -> T {
        choices.choose(&mut self.rng).unwrap().clone()
    }

    async fn step(&mut self, instances: &[Value]) -> String {
        match self.rng.random_range(0..25) {
            23 if !self.is_module && !instances.is_empty() => self.tamper(instances),
            23 if self.rng.random_bool(0.3) => Box::pin(self.half_apply()).await,
            24 if self.rng.random_bool(0.3) => Box::pin(self.fail_late()).await,
            0 => self.edit_catalog().await,
            1 => {
                let verb = self.pick(&["pause", "resume", "resume"]);
                self.world.as_root("POST", &format!("catalog/web/{verb}"), json!({})).await;
                verb.to_owned()
            }
            2..=3 if instances.len() < INSTANCES_MAX => {
                let inputs = self.pick(&[json!({}), json!({ input_of(self.major): 365 })]);
                format!("order {}", self.world.order_with(inputs).await)
            }
            roll @ (4..=7 | 11..=16) if !instances.is_empty() && (roll <= 7 || self.running.is_none()) => {
                let instance = self.pick(instances);
                self.act(&instance).await
            }
            8 if !instances.is_empty() && self.rng.random_bool(0.5) => {
                let id = self.pick(instances)["id"].as_str().unwrap().to_owned();
                self.facts.installed.entry(id.clone()).and_modify(|real| real.data = None);
                format!("lose {id}")
            }
            8 => self.scan().await,
            9..=10 if self.is_module => self.decide().await,
            _ => {
                let outcome = self.pick(&OUTCOMES);
                self.work(outcome).await
            }
        }
    }

    async fn edit_catalog(&mut self) -> String {
        self.major = self.pick(&[self.major, self.major + 1, self.major.max(2) - 1]);
        self.publish().await
    }

    async fn publish(&mut self) -> String {
        let (version, output) = (format!("{}.0.0", self.major), output_of(self.major));
        let mut inputs = json!({ input_of(self.major): { "default": self.pick(&[1, 7]) } });
        if self.rng.random_bool(0.5) {
            inputs["backups"] = json!({ "default": true });
        }
        let (size, endpoint) = (self.pick(&["large", "large", "huge"]), self.pick(&["web", "proxy"]));
        let mut service = if self.is_module {
            json!({ "terraform": {
                "repo": "https://git.example.com/web.git", "version": version, "endpoint_output": endpoint, "outputs": [output],
            } })
        } else {
            json!({
                "helm": { "chart": "web", "repo": "https://charts.example.com", "version": version, "cluster": "main" },
                "endpoint": endpoint, "outputs": { output: { "secret": "{release}", "key": output } },
            })
        };
        service["description"] = json!("A web server");
        service["max_in_flight"] = json!(3);
        service["sizes"] =
            json!({ "small": { "values": { "replicas": 1 } }, size: { "values": { "replicas": 3 } } });
        service["inputs"] = json!({ "type": "object", "additionalProperties": false, "properties": inputs });
        self.world.apply(&json!({ "services": { "web": service } }).to_string()).await;
        format!("catalog {version} {inputs} {size} {endpoint}")
    }

    async fn act(&mut self, instance: &Value) -> String {
        let mut actions = instance["actions"].as_array().unwrap().clone();
        actions.extend(actions.clone().into_iter().filter(|it| {
            ["update", "cancel_deletion", "remove_hold", "retry"].iter().any(|name| it == name)
        }));
        let action = self.pick(&actions);
        let (id, action) = (instance["id"].as_str().unwrap(), action.as_str().unwrap());
        self.facts.troubled.extend(["withdraw", "delete"].contains(&action).then(|| id.to_owned()));
        let (method, below, body) = match action {
            "edit" => {
                let targets = Vec::from_iter(self.rng.random_bool(0.8).then(|| format!("apps/{id}")));
                (
                    "PATCH",
                    "",
                    json!({ "deliver_to": targets, "deletion_protection": self.rng.random_bool(0.5) }),
                )
            }
            "update" => ("PATCH", "", self.update(instance).await),
            "delete" => ("DELETE", "", Value::Null),
            "retry" if instance["attention"][0]["code"] == "data_lost" => {
                let (status, _) =
                    self.world.as_root("POST", &format!("instances/{id}/retry"), Value::Null).await;
                assert_eq!(status, 409, "a loss must be accepted");
                self.facts.consents.insert(id.to_owned());
                ("POST", "/retry?accept_data_loss=true", Value::Null)
            }
            "retry" => ("POST", "/retry", Value::Null),
            "withdraw" => ("POST", "/withdraw", Value::Null),
            "hold" => ("POST", "/hold", json!({ "reason": "audit" })),
            "remove_hold" => ("DELETE", "/hold", Value::Null),
            "refresh" => ("POST", "/refresh", Value::Null),
            "cancel_deletion" => ("POST", "/cancel-deletion", Value::Null),
            mode => ("POST", "/force-delete", json!({ "mode": mode })),
        };
        let (status, answer) =
            self.world.as_root(method, &format!("instances/{id}{below}"), body.clone()).await;
        assert!(status.is_success(), "{action} {body} was offered: {answer}\n{instance}");
        format!("{action} {id} {body}")
    }

    /// The major version that an update installs.
    fn major_after_update(&self, instance: &Value) -> u32 {
        let real = self.facts.installed.get(instance["id"].as_str().unwrap()).filter(|_| self.is_module);
        let version = instance["upgrades_to"].as_str().or(real.map(|real| real.version.as_str()));
        version.or(instance["chart_version"].as_str()).map_or(self.major, major_of)
    }

    /// A change that matches the version which it installs.
    async fn update(&mut self, instance: &Value) -> Value {
        let catalog = self.world.call("GET", "catalog", Value::Null).await.1;
        let sizes = Vec::from_iter(catalog["services"][0]["definition"]["sizes"].as_object().unwrap().keys());
        let mut inputs = instance["inputs"].clone();
        inputs.as_object_mut().unwrap().values_mut().for_each(|value| *value = Value::Null);
        let major = self.major_after_update(instance);
        inputs[input_of(major)] = self.pick(&[json!(7), json!(30), json!(365), Value::Null]);
        let is_kept = instance["is_behind"] == true && instance["upgrades_to"].is_null();
        json!({ "size": if is_kept { "small" } else { self.pick(&sizes) }, "inputs": inputs })
    }

    /// Ends the running attempt and starts the next, so that other operations happen during it.
    async fn work(&mut self, outcome: &str) -> String {
        let ended = match self.running.take() {
            Some(Attempt::Chart(attempt)) => self.end_chart(&attempt, outcome).await,
            Some(Attempt::Module(attempt)) => Box::pin(self.end_module(&attempt, outcome)).await,
            None => "idle".to_owned(),
        };
        self.world.sweep().await;
        self.world.execute(UNTIMED).await;
        if self.is_module {
            self.advance_modules().await;
        }
        let plane = &self.world.plane;
        while self.running.is_none()
            && let Some((_, launch)) = claim_and_prepare(plane).await
        {
            let (status, bundle) = trade(plane, &launch.ticket, &nonce(1)).await;
            if bundle["run_id"].is_string() {
                let run = FakeExecutor::traded(plane, launch, serde_json::from_value(bundle).unwrap());
                if run.bundle.plan.is_none() || run.begin_apply().await.0.is_success() {
                    self.running = Some(Attempt::Module(Box::new(run)));
                }
            } else if status != 410 {
                self.running = Some(Attempt::Chart(Box::new(Worker {
                    plane,
                    bundle: serde_json::from_value(bundle).unwrap(),
                })));
            }
        }
        ended
    }

    async fn settle(&mut self) {
        for _ in 0..100 {
            if self.work("done").await == "idle" && self.running.is_none() {
                return;
            }
        }
        panic!("the work does not end");
    }

    async fn scan(&mut self) -> String {
        self.settle().await;
        if self.is_module {
            self.check_drift().await
        } else {
            self.scan_cluster().await
        }
        self.settle().await;
        self.check_losses().await;
        self.check_running().await;
        "scan".to_owned()
    }

    async fn instances(&self) -> Vec<Value> {
        serde_json::from_value(self.world.as_root("GET", "instances", Value::Null).await.1["items"].take())
            .unwrap()
    }
}

async fn simulate(is_module: bool, expected: &[&str]) {
    let (mut counts, mut violated) = (BTreeMap::<String, u32>::new(), BTreeSet::new());
    let seeds = soak::operations().map_or(SEEDS, |count| count.div_ceil(OPERATIONS_PER_SEED));
    for seed in (soak::seed(1)..).take(seeds) {
        println!("seed {seed}");
        let world = &CatalogFixture::empty().await;
        world.assign("blue").await;
        let (rng, facts) = (StdRng::seed_from_u64(seed), Facts::default());
        let mut simulation = Simulation { world, is_module, rng, major: 1, running: None, facts };
        simulation.edit_catalog().await;
        for _ in 0..OPERATIONS_PER_SEED {
            let instances = simulation.instances().await;
            simulation.check(&instances).await;
            let done = Box::pin(simulation.step(&instances)).await;
            println!("{done}");
            *counts.entry(done.split(' ').next().unwrap().to_owned()).or_default() += 1;
        }
        violated.extend(simulation.facts.violated);
    }
    assert!(violated.is_empty(), "violated: {violated:?}");
    if seeds < SEEDS {
        return;
    }
    for what in ["update", "retry", "cancel_deletion", "hold", "lose", "scan", "deliver:done", "casualty"]
        .iter()
        .chain(expected)
    {
        assert!(counts.contains_key(*what), "no {what} in {counts:?}");
    }
}

#[tokio::test]
async fn a_helm_service_reports_what_is_installed_and_keeps_its_data() {
    simulate(false, &["upgrade:done", "upgrade:killed", "refresh:done", "deprovision:done", "tamper"]).await;
}

#[tokio::test]
async fn a_terraform_service_reports_what_is_installed_and_keeps_its_data() {
    simulate(true, &["apply:done", "apply:killed", "destroy:done", "approve", "reject", "half-applied"])
        .await;
}

#[tokio::test]
async fn an_instance_of_an_earlier_release_gets_the_output_names_of_its_own_version() {
    let (world, rng) = (&CatalogFixture::empty().await, StdRng::seed_from_u64(1));
    let mut simulation =
        Simulation { world, is_module: true, rng, major: 1, running: None, facts: Facts::default() };
    for major in [2, 3] {
        simulation.major = major;
        simulation.publish().await;
        world.as_root("POST", "catalog/web/pause", json!({})).await;
        world.order().await;
        simulation.settle().await;
    }

    let migration = include_str!("../../../migrations/1201_module_instances.sql");
    world.execute("UPDATE instances SET module_outputs = NULL, proven_definition = NULL").await;
    world.execute(&migration[migration.find("UPDATE").unwrap()..]).await;
    simulation.check(&simulation.instances().await).await;
    assert_eq!(simulation.facts.violated, BTreeSet::new());
    assert_eq!(world.count("SELECT count(DISTINCT proven_definition) FROM instances").await, 2);
}
