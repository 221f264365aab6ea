//! Changes outside Plumbline, late failures and half-applied updates.

use std::time::Duration;

use serde_json::{Value, json};

use super::{Simulation, input_of, major_of};

fn id_of(instance: &Value) -> String {
    instance["id"].as_str().unwrap().to_owned()
}

fn is_well(instance: &Value) -> bool {
    instance["health"] == "healthy" && instance["attention"] == json!([]) && instance["is_upgrading"] == false
}

impl Simulation<'_> {
    pub(super) fn tamper(&mut self, instances: &[Value]) -> String {
        let (id, how) =
            (id_of(&self.pick(instances)), self.pick(&["helm rollback", "set image", "delete pods"]));
        if let Some(real) = self.facts.installed.get_mut(&id) {
            real.revision += u32::from(how == "helm rollback");
            real.images = match how {
                "delete pods" => [real.images[0].clone(), real.images[0].clone()],
                _ => ["other".into(), "other".into()],
            };
        }
        format!("tamper {id} {how}")
    }

    /// A new version is published, and an instance that has passed its health check on it goes down.
    pub(super) async fn fail_late(&mut self) -> String {
        self.scan().await;
        let before = Vec::from_iter(self.instances().await.iter().filter(|one| is_well(one)).map(id_of));
        let versions = self.facts.installed.values().map(|real| major_of(&real.version));
        // A multiple of three keeps the input's name.
        let newest = versions.max().unwrap_or(0).max(self.major);
        self.major += (newest - self.major) / 3 * 3 + 3;
        self.publish().await;
        self.world.resume().await;
        self.settle().await;
        let is_upgraded =
            |one: &Value| one["is_behind"] == false && is_well(one) && before.contains(&id_of(one));
        let upgraded = self.instances().await.into_iter().find(is_upgraded);
        let is_rolling = self.world.rollout().await["state"] == "rolling";
        let Some(instance) = upgraded.filter(|_| is_rolling) else { return "idle".into() };
        let id = id_of(&instance);

        self.facts.installed.get_mut(&id).unwrap().has_crashed = true;
        self.scan().await;
        let state = self.world.rollout().await["state"].take();
        self.require(state == "rolling", "a restart halts no rollout", &instance);
        self.world.plane.advance(Duration::from_secs(125)).await;
        self.scan().await;
        let rollout = self.world.rollout().await;
        self.require(
            rollout["state"] == "halted" && rollout["instance_id"] == id,
            "a casualty halts",
            &instance,
        );
        self.world.resume().await;
        self.scan().await;
        let rollout = self.world.rollout().await;
        self.require(rollout["instance_id"] != id, "a casualty halts once", &instance);

        self.facts.installed.entry(id.clone()).and_modify(|real| real.has_crashed = false);
        self.scan().await;
        format!("casualty {id}")
    }

    /// Every apply of a tenant's update changes something, and then fails.
    pub(super) async fn half_apply(&mut self) -> String {
        self.scan().await;
        let is_current = |one: &Value| is_well(one) && one["is_behind"] == false;
        let Some(instance) = self.instances().await.into_iter().find(is_current) else {
            return "idle".into();
        };
        let (id, input, before) = (id_of(&instance), input_of(self.major), self.world.rollout().await);
        let days = if instance["inputs"][input] == 90 { 91 } else { 90 };
        self.world.patch(&id, json!({ "inputs": { input: days } })).await;
        while self.work("killed").await != "idle" || self.running.is_some() {}

        let after = self.world.instance(&id).await;
        self.require(after["inputs"][input] == days, "a half-applied update keeps its inputs", &after);
        let rollout = self.world.rollout().await;
        self.require(rollout == before || rollout["instance_id"] != id, "an update halts no rollout", &after);
        format!("half-applied {id}")
    }
}
