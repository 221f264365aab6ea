//! What must hold for both kinds of service.

use rand::RngExt as _;
use serde_json::{Value, json};

use super::{Installed, Simulation, input_of, is_sick, major_of, output_of};

fn has(instance: &Value, code: &str) -> bool {
    instance["attention"].as_array().unwrap().iter().any(|it| it["code"] == code)
}

fn is_idle(instance: &&Value) -> bool {
    instance["status"] == "ready" && instance["is_upgrading"] == false
}

impl Simulation<'_> {
    /// The simulation continues, so that one fault hides no other.
    pub(super) fn require(&mut self, holds: bool, property: &'static str, instance: &Value) {
        if !holds && self.facts.violated.insert(property) {
            println!("VIOLATED {property}: {instance}");
        }
    }

    /// `consent` is set if this creates empty data, and names what a user must have agreed to.
    pub(super) async fn install(&mut self, id: &str, version: &str, values: &Value, consent: Option<&str>) {
        let given = Vec::from_iter(values.as_object().unwrap().keys().filter(|name| name.ends_with("Days")));
        assert_eq!(given, [input_of(major_of(version))], "{id} {version}");
        let mut data = self.facts.installed.get(id).and_then(|real| real.data.clone());
        if let Some(consent) = consent {
            let instance = self.world.instance(id).await;
            let is_allowed = instance["chart_version"].is_null() || self.facts.consents.contains(consent);
            self.require(is_allowed, "data is replaced only with consent", &instance);
            data = Some(self.rng.random::<u64>().to_string());
        }
        let outputs = json!({ output_of(major_of(version)): self.pick(&["a", "b"]) });
        let before = self.facts.installed.get(id);
        // With this input, the chart's update strategy is OnDelete.
        let kept = before.filter(|_| !self.is_module && values[input_of(major_of(version))] == 365);
        let images = [version.to_owned(), kept.map_or(version, |real| &real.images[1]).to_owned()];
        let (version, values) = (version.to_owned(), values.clone());
        let revision = before.map_or(1, |real| real.revision + 1);
        let installed = Installed { version, values, outputs, data, revision, images, has_crashed: false };
        self.facts.installed.insert(id.to_owned(), installed);
    }

    pub(super) async fn uninstall(&mut self, id: &str) {
        let instance = self.world.instance(id).await;
        self.require(
            instance["deletion_protection"] == false && instance["status"] != "ready",
            "a kept instance stays",
            &instance,
        );
        self.facts.installed.remove(id);
    }

    pub(super) async fn check_losses(&mut self) {
        for instance in self.instances().await.iter().filter(is_idle) {
            let has_data = self
                .facts
                .installed
                .get(instance["id"].as_str().unwrap())
                .is_some_and(|real| real.data.is_some());
            let is_reported = ["down", "data_lost", "upgrade_failed"].iter().any(|code| has(instance, code));
            self.require(has_data || is_reported, "a scan reports a loss", instance);
        }
    }

    /// After a scan.
    pub(super) async fn check_running(&mut self) {
        let is_up_to_date = self.world.fleet().await["status"] == "up_to_date";
        for instance in self.instances().await.iter().filter(is_idle) {
            let Some(real) = self.facts.installed.get(instance["id"].as_str().unwrap()).cloned() else {
                continue;
            };
            let runs_version = real.images.iter().all(|image| *image == real.version);
            self.require(!is_up_to_date || runs_version, "an up-to-date fleet runs its version", instance);
            let is_reported = ["changed_elsewhere", "pods_outdated", "upgrade_failed", "data_lost"]
                .map(|code| has(instance, code));
            self.require(
                runs_version || is_reported.contains(&true),
                "a scan reports other images",
                instance,
            );
            let is_false_alarm = is_reported[1] && real.images[0] == real.images[1];
            self.require(!is_false_alarm, "replaced pods are not outdated", instance);
        }
    }

    pub(super) async fn check(&mut self, instances: &[Value]) {
        let is_up_to_date = self.world.fleet().await["status"] == "up_to_date";
        for instance in instances.iter().filter(is_idle) {
            let (id, has_failed) = (instance["id"].as_str().unwrap(), has(instance, "upgrade_failed"));
            let Some(real) = self.facts.installed.get(id).cloned() else {
                self.require(
                    has_failed && instance["health"] != "healthy",
                    "a ready instance is installed",
                    instance,
                );
                continue;
            };
            self.require(
                !is_up_to_date || major_of(&real.version) == self.major,
                "the fleet is up to date",
                instance,
            );
            let can_update = instance["actions"].as_array().unwrap().contains(&json!("update"));
            self.require(can_update || has(instance, "data_lost"), "a tenant can update", instance);
            let mut reported = instance["inputs"].clone();
            reported["replicas"] = json!(if instance["size"] == "small" { 1 } else { 3 });
            let is_same = instance["chart_version"] == real.version && reported == real.values;
            self.require(is_same || has_failed, "the reported values are installed", instance);
            // A killed Helm reports nothing, but Terraform leaves its state.
            let is_known = self.is_module || !has_failed;
            self.require(
                !(is_known && is_sick(&real.values) && instance["health"] == "healthy"),
                "health follows the check",
                instance,
            );
            if self.is_module && has_failed {
                self.require(self.facts.troubled.contains(id), "an upgrade fails only for a cause", instance);
            } else if self.is_module {
                self.facts.troubled.remove(id);
                self.require(
                    !is_sick(&real.values) || instance["health"] == "down",
                    "a module that fails its check is down",
                    instance,
                );
            }
            let mut outputs = self.world.call("GET", &format!("instances/{id}/outputs"), Value::Null).await.1
                ["outputs"]
                .take();
            self.require(
                !is_known || outputs == real.outputs,
                "the outputs are the installed ones",
                instance,
            );
            match instance["deliveries"][0]["status"].as_str() {
                Some("delivered") => outputs["endpoint"] = instance["endpoint"].clone(),
                Some(_) => continue,
                None => outputs = Value::Null,
            }
            self.require(
                self.facts.secrets.get(id).unwrap_or_default() == &outputs,
                "a delivered Secret has the outputs",
                instance,
            );
        }
    }
}
