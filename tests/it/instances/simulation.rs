//! Seeded orders, updates, deletions and catalog edits, interleaved with attempts that succeed, refuse or die.
//!
//! The handlers and Postgres are real; `generated` has real Helm. After every operation:
//! - The installed values equal the reported size and inputs, unless the instance reports that they may not.
//! - No version gets an input that it does not know, and no protected or kept instance is uninstalled.
//! - A delivered Secret has the outputs, and a fleet that is up to date has the catalog's version.
//! - An action that is offered succeeds.

use std::collections::BTreeMap;

use plumbline_core::formats::protocol::Operation;
use plumbline_test_support::instances::world::{CATALOG, CatalogFixture, Worker};
use plumbline_test_support::soak;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{Rng as _, SeedableRng as _};
use serde_json::{Value, json};

const OPERATIONS_PER_SEED: usize = 400;
const INSTANCES_MAX: usize = 3;

struct Simulation<'w> {
    world: &'w CatalogFixture,
    rng: StdRng,
    major: u32,
    running: Option<Worker<'w>>,
    /// By instance: the installed version and values.
    releases: BTreeMap<String, (String, Value)>,
    secrets: BTreeMap<String, Value>,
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
        match self.rng.random_range(0..20) {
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
            4..=7 if !instances.is_empty() => {
                let instance = self.pick(instances);
                self.act(&instance).await
            }
            _ => self.work().await,
        }
    }

    async fn edit_catalog(&mut self) -> String {
        self.major = self.pick(&[self.major, self.major + 1, self.major.max(2) - 1]);
        let (default, more) = (self.pick(&[1, 7]), self.pick(&["", ", backups: { default: true }"]));
        let inputs = format!("{}: {{ default: {default} }}{more}", input_of(self.major));
        let catalog = CATALOG
            .replace("1.0.0", &format!("{}.0.0", self.major))
            .replace("colour: { enum: [red, blue] }", &inputs);
        let (size, port) = (self.pick(&["large:", "large:", "huge:"]), self.pick(&[".svc", ".svc:81"]));
        self.world.apply(&catalog.replace("large:", size).replace(".svc", port)).await;
        format!("catalog {} {inputs} {size} {port}", self.major)
    }

    async fn act(&mut self, instance: &Value) -> String {
        let mut actions = instance["actions"].as_array().unwrap().clone();
        actions.extend(actions.clone().into_iter().filter(|it| it == "update" || it == "cancel_deletion"));
        let action = self.pick(&actions);
        let (id, action) = (instance["id"].as_str().unwrap(), action.as_str().unwrap());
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
            "retry" => ("POST", "/retry", Value::Null),
            "refresh" => ("POST", "/refresh", Value::Null),
            "cancel_deletion" => ("POST", "/cancel-deletion", Value::Null),
            mode => ("POST", "/force-delete", json!({ "mode": mode })),
        };
        let (status, answer) =
            self.world.as_root(method, &format!("instances/{id}{below}"), body.clone()).await;
        assert!(status.is_success(), "{action} {body} was offered: {answer}\n{instance}");
        format!("{action} {id} {body}")
    }

    /// A change that matches the catalog.
    async fn update(&mut self, instance: &Value) -> Value {
        let catalog = self.world.call("GET", "catalog", Value::Null).await.1;
        let sizes = Vec::from_iter(catalog["services"][0]["definition"]["sizes"].as_object().unwrap().keys());
        let mut inputs = instance["inputs"].clone();
        inputs.as_object_mut().unwrap().values_mut().for_each(|value| *value = Value::Null);
        inputs[input_of(self.major)] = self.pick(&[json!(7), json!(30), json!(365), Value::Null]);
        json!({ "size": self.pick(&sizes), "inputs": inputs })
    }

    /// Ends the running attempt and starts the next, so that other operations happen during it.
    async fn work(&mut self) -> String {
        let ended = match self.running.take() {
            Some(attempt) => self.end(&attempt).await,
            None => "idle".to_owned(),
        };
        self.world.execute("UPDATE tasks SET run_after = plumbline_now(), attempts_max = 2").await;
        self.world.sweep().await;
        self.running = self.world.try_work().await;
        ended
    }

    async fn end(&mut self, attempt: &Worker<'_>) -> String {
        let (order, extras) = (&attempt.bundle.order, attempt.extras().await);
        let (id, values) = (order.instance_id.to_string(), json!(order.target.values));
        let outcome = self.pick(&["done", "done", "done", "done", "done", "refused", "failed", "killed"]);
        let has_effect = matches!(outcome, "done" | "killed");
        // A deletion is refused only if the release is whole.
        let is_gone = order.operation == Operation::Deprovision && !self.releases.contains_key(&id);
        match order.operation {
            Operation::Provision | Operation::Upgrade if has_effect => {
                let known = input_of(order.target.version.split('.').next().unwrap().parse().unwrap());
                let given = Vec::from_iter(order.target.values.keys().filter(|name| name.ends_with("Days")));
                assert_eq!(given, [known], "{order:?}");
                self.releases.insert(id.clone(), (order.target.version.clone(), values.clone()));
            }
            Operation::Deprovision if has_effect => {
                assert_eq!(self.world.instance(&id).await["deletion_protection"], false);
                self.releases.remove(&id);
            }
            _ if has_effect && extras["work"] == "deliver" => {
                _ = self.secrets.insert(id.clone(), extras["data"].clone())
            }
            _ => {}
        }
        match outcome {
            "done" => {
                attempt
                    .report(
                        json!({ "done": { "outputs": { "password": self.pick(&["a", "b"]) } }, "live": {} }),
                    )
                    .await
            }
            "refused" if !is_gone => attempt.refuse("refused").await,
            _ => attempt.fail(outcome).await,
        }
        let work =
            extras["work"].as_str().filter(|work| *work != "ordered").unwrap_or(order.operation.as_str());
        format!("{work}:{outcome} {id} {} {values}", order.target.version)
    }

    async fn check(&self, instances: &[Value]) {
        let is_up_to_date = self.world.fleet().await["status"] == "up_to_date";
        for instance in instances.iter().filter(|it| it["status"] == "ready" && it["is_upgrading"] == false) {
            let id = instance["id"].as_str().unwrap();
            let (version, values) = self.releases.get(id).expect("a ready instance is installed");
            assert!(!is_up_to_date || *version == format!("{}.0.0", self.major), "{instance}");
            if instance["attention"].as_array().unwrap().iter().all(|it| it["code"] != "upgrade_failed") {
                let mut reported = instance["inputs"].clone();
                reported["replicas"] = json!(if instance["size"] == "small" { 1 } else { 3 });
                assert_eq!(
                    json!([version, values]),
                    json!([instance["chart_version"], reported]),
                    "{instance}"
                );
            }
            let mut expected = Value::Null;
            match instance["deliveries"][0]["status"].as_str() {
                Some("delivered") => {
                    expected = self
                        .world
                        .call("GET", &format!("instances/{id}/outputs"), Value::Null)
                        .await
                        .1["outputs"]
                        .take();
                    expected["endpoint"] = instance["endpoint"].clone();
                }
                Some(_) => continue,
                None => {}
            }
            assert_eq!(self.secrets.get(id).unwrap_or_default(), &expected, "{instance}");
        }
    }
}

#[tokio::test]
async fn installed_values_equal_the_reported_inputs_and_offered_actions_succeed() {
    let mut counts = BTreeMap::<String, u32>::new();
    let seeds = soak::operations().map_or(2, |count| count.div_ceil(OPERATIONS_PER_SEED));
    for seed in (soak::seed(1)..).take(seeds) {
        println!("seed {seed}");
        let world = &CatalogFixture::start().await;
        world.assign("blue").await;
        let (rng, releases, secrets) = (StdRng::seed_from_u64(seed), BTreeMap::new(), BTreeMap::new());
        let mut simulation = Simulation { world, rng, major: 1, running: None, releases, secrets };
        simulation.edit_catalog().await;
        for _ in 0..OPERATIONS_PER_SEED {
            let (_, page) = world.as_root("GET", "instances", Value::Null).await;
            let instances = page["items"].as_array().unwrap_or_else(|| panic!("{page}"));
            simulation.check(instances).await;
            let done = simulation.step(instances).await;
            println!("{done}");
            *counts.entry(done.split(' ').next().unwrap().to_owned()).or_default() += 1;
        }
    }
    for what in [
        "update",
        "retry",
        "cancel_deletion",
        "upgrade:done",
        "upgrade:killed",
        "deliver:done",
        "refresh:done",
        "deprovision:done",
    ] {
        assert!(counts.contains_key(what), "no {what} in {counts:?}");
    }
}
