//! A stand-in for Helm and the cluster. It also delivers the Secrets of Terraform instances.

use std::collections::BTreeMap;

use plumbline_core::formats::protocol::Operation;
use plumbline_core::formats::releases::running::Running;
use plumbline_core::platform::db::Query as _;
use plumbline_core::provisioning::instances::observations::Observed;
use plumbline_core::provisioning::instances::{comparisons, live};
use plumbline_runtime::Function;
use plumbline_test_support::instances::world::Worker;
use serde_json::{Value, json};

use super::{Installed, Simulation, is_sick};

impl Installed {
    fn is_down(&self) -> bool {
        is_sick(&self.values) || self.data.is_none() || self.has_crashed
    }

    fn running(&self) -> Running {
        let [image, pods] = &self.images;
        let set = json!({
            "spec": { "updateStrategy": { "type": "OnDelete" }, "template": { "spec": { "containers": [{ "image": image }] } } },
            "status": { "replicas": 1, "readyReplicas": 1, "updatedReplicas": u8::from(image == pods) },
        });
        let mut running = Running::default();
        running.revision = self.revision;
        running.add("StatefulSet", &set);
        running
    }
}

impl Simulation<'_> {
    pub(super) async fn end_chart(&mut self, attempt: &Worker<'_>, outcome: &str) -> String {
        let (order, follow_up) = (&attempt.bundle.order, json!(attempt.bundle.order.follow_up));
        let (id, values) = (order.instance_id.to_string(), json!(order.target.values));
        let has_effect = matches!(outcome, "done" | "killed");
        // The release's claim has the instance's ID as its name.
        let claim = self.facts.installed.get(&id).and_then(|real| real.data.clone());
        if let Some(claims) = &order.claims
            && !matches!(order.operation, Operation::Verify | Operation::Deprovision)
            && (json!(claims.expected.get(&id)) != json!(claim) || !claims.lost.is_empty())
        {
            attempt.report(json!({ "lost_claims": [id] })).await;
            return format!("lost {id}");
        }
        // A deletion is refused only if the release is whole.
        let is_gone = order.operation == Operation::Deprovision && !self.facts.installed.contains_key(&id);
        match order.operation {
            Operation::Provision | Operation::Upgrade if has_effect => {
                self.install(&id, &order.target.version, &values, claim.is_none().then_some(&id)).await;
            }
            Operation::Deprovision if has_effect => self.uninstall(&id).await,
            _ if has_effect && follow_up["work"] == "deliver" => {
                _ = self.facts.secrets.insert(id.clone(), follow_up["data"].clone())
            }
            _ => {}
        }
        match outcome {
            "done" => attempt.report(self.observe(&id)).await,
            "refused" if !is_gone => attempt.refuse("refused").await,
            _ => attempt.fail(outcome).await,
        }
        let work = follow_up["work"].as_str().filter(|work| ["deliver", "refresh"].contains(work));
        format!(
            "{}:{outcome} {id} {} {values}",
            work.unwrap_or(order.operation.as_str()),
            order.target.version
        )
    }

    fn observe(&self, id: &str) -> Value {
        let Some(real) = self.facts.installed.get(id) else { return json!({}) };
        let health = if real.is_down() { json!({ "down": "no pod is ready" }) } else { json!("healthy") };
        let claims = BTreeMap::from_iter(real.data.iter().map(|uid| (id, uid)));
        json!({ "outputs": real.outputs, "live": { "health": health, "claims": claims, "running": real.running() } })
    }

    pub(super) async fn scan_cluster(&self) {
        let (mut claims, mut running, mut observed) = (BTreeMap::new(), BTreeMap::new(), Observed::default());
        for instance in self.instances().await {
            let [id, namespace] = ["id", "namespace"].map(|field| instance[field].as_str().unwrap());
            let Some(real) = self.facts.installed.get(id) else { continue };
            let release = format!("{namespace}/{}", instance["release_name"].as_str().unwrap());
            claims.extend(real.data.clone().map(|uid| (format!("{namespace}/{id}"), uid)));
            observed.unready.extend(real.is_down().then(|| (release.clone(), "no pod is ready".to_owned())));
            running.insert(release, real.running());
        }
        let plane = &self.world.plane;
        let cluster =
            plane.db().conn().await.unwrap().query_one("SELECT id FROM clusters", &[]).await.unwrap().get(0);
        let (deps, now) = (plane.as_function(Function::Outbound), self.world.now().await);
        live::compare_claims(&deps, cluster, now, &claims).await.unwrap();
        comparisons::record_scan(&deps, cluster, now, &running).await.unwrap();
        self.world.observe(now, &observed).await;
    }
}
