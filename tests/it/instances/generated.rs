//! Seeded orders, updates and catalog edits with the real Helm. After each one, every claim that was ever mounted is still
//! mounted, and the installed values are the reported inputs.

use std::collections::{BTreeMap, BTreeSet};

use plumbline_test_support::executor::helm::world::one_helm;
use plumbline_test_support::soak;
use rand::rngs::StdRng;
use rand::seq::SliceRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

use super::store_case::{Store, StoreCase};

const OPERATIONS: usize = 20;
/// The oldest instance is deleted for a further one, because a catalog edit upgrades them all.
const INSTANCES_MAX: usize = 2;
/// Each round has these in a random order, so that every seed has every kind.
const ROUND: [Step; 10] = {
    use Step::{DangerousEdit, DangerousUpdate, Edit, FailingUpdate, Order, Resize, Update};
    [
        Order,
        Update,
        Resize,
        Resize,
        DangerousUpdate,
        DangerousUpdate,
        DangerousUpdate,
        FailingUpdate,
        Edit,
        DangerousEdit,
    ]
};

#[derive(Clone, Copy, Debug)]
enum Step {
    Order,
    Update,
    Resize,
    DangerousUpdate,
    FailingUpdate,
    Edit,
    DangerousEdit,
}

struct Run<'a> {
    case: &'a StoreCase,
    random: StdRng,
    catalog: String,
    /// Each with the UIDs of the claims that it has mounted.
    stores: Vec<(Store<'a>, BTreeSet<String>)>,
}

#[tokio::test(flavor = "multi_thread")]
async fn no_sequence_of_changes_loses_a_claim_or_installs_other_values_than_the_inputs() {
    let Some(helm) = one_helm() else { return };
    let (case, seed) = (StoreCase::start(&helm).await, soak::seed(1));
    let mut run = Run {
        case: &case,
        random: StdRng::seed_from_u64(seed),
        catalog: case.catalog.clone(),
        stores: Vec::new(),
    };
    let mut steps = vec![Step::Order];
    for _ in 0..soak::operations().unwrap_or(OPERATIONS).div_ceil(ROUND.len()) {
        let mut round = ROUND;
        round.shuffle(&mut run.random);
        steps.extend(round);
    }
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for (number, step) in steps.into_iter().enumerate() {
        eprintln!("seed {seed}, step {number}: {step:?}");
        *counts.entry(Box::pin(run.perform(step, number)).await).or_default() += 1;
        run.check().await;
    }
    eprintln!("{counts:?}");
    for result in ["ordered", "updated", "refused", "reverted", "rolled out", "halted"] {
        assert!(
            counts.contains_key(result),
            "nothing was {result}: {counts:?}\n{}",
            case.live.events().await
        );
    }
}

impl Run<'_> {
    async fn perform(&mut self, step: Step, number: usize) -> &'static str {
        let storage = format!("{}Gi", number + self.random.random_range(1..8));
        let dangers = [
            ("claim", json!("other")),
            ("persist", json!(false)),
            ("mount", json!(false)),
            ("set", json!("other")),
        ];
        match step {
            Step::Order => self.order().await,
            Step::Update => {
                let replicas = self.random.random_range(0..3);
                self.update(json!({ "retentionDays": number, "replicas": replicas })).await
            }
            Step::Resize => self.update(json!({ "storage": storage })).await,
            Step::DangerousUpdate => {
                let (key, value) = dangers[self.random.random_range(0..dangers.len())].clone();
                self.update(json!({ key: value })).await
            }
            Step::FailingUpdate => {
                let failing = ["postUpgrade", "job", "test"][self.random.random_range(0..3)];
                self.update(json!({ failing: "fails", "storage": format!("{}Gi", number + 8) })).await
            }
            Step::Edit => self.edit(&format!("tag: v{number}")).await,
            Step::DangerousEdit => {
                // The input `set` would override the catalog's value.
                let (key, value) = &dangers[self.random.random_range(0..dangers.len() - 1)];
                self.edit(&format!("{key}: {value}")).await
            }
        }
    }

    async fn order(&mut self) -> &'static str {
        if self.stores.len() == INSTANCES_MAX {
            let (oldest, claims) = self.stores.remove(0);
            oldest.call("DELETE", "", Value::Null).await;
            let retained = oldest.fields("pvc", "metadata.uid");
            assert!(claims.iter().all(|uid| retained.contains(uid)), "{claims:?}: {retained}");
        }
        let store = self.case.order(json!({ "set": "db", "keep": self.random.random_bool(0.5) })).await;
        store.is_well().await;
        self.stores.push((store, BTreeSet::new()));
        "ordered"
    }

    async fn update(&mut self, inputs: Value) -> &'static str {
        let (store, _) = &self.stores[self.random.random_range(0..self.stores.len())];
        let revision = || store.helm("status -o json")["version"].take();
        let before = revision();
        store.update(inputs.clone()).await;
        let reported = store.get().await["inputs"].take();
        if inputs.as_object().unwrap().iter().all(|(key, value)| reported[key] == *value) {
            "updated"
        } else if revision() == before {
            "refused"
        } else {
            "reverted"
        }
    }

    async fn edit(&mut self, value: &str) -> &'static str {
        let live = &self.case.live;
        let edited = self.case.catalog.replace("{ unique:", &format!("{{ {value}, unique:"));
        live.world.apply(&edited).await;
        live.settle().await;
        if !["halted", "left_behind"].contains(&live.world.fleet().await["status"].as_str().unwrap()) {
            self.catalog = edited;
            return "rolled out";
        }
        self.check().await;
        live.world.apply(&self.catalog).await;
        live.world.resume().await;
        live.settle().await;
        "halted"
    }

    async fn check(&mut self) {
        let events = self.case.live.events().await;
        for (store, claims) in &mut self.stores {
            let mounted = mounted_claims(store);
            assert!(
                mounted.len() >= 2 && mounted.is_superset(claims),
                "{claims:?} became {mounted:?}\n{events}"
            );
            *claims = mounted;
            let mut values = store.helm("get values -o json");
            values.as_object_mut().unwrap().retain(|key, _| !["unique", "tag"].contains(&key.as_str()));
            assert_eq!(values, store.get().await["inputs"], "{events}");
        }
    }
}

/// The UIDs of the claims that the live workloads mount, at any scale. Each workload of the case has one volume.
fn mounted_claims(store: &Store<'_>) -> BTreeSet<String> {
    let list: Value =
        serde_json::from_str(&store.kubectl("get pvc,deployments,statefulsets -o json")).unwrap();
    let objects = list["items"].as_array().unwrap();
    let field = |object: &Value, name: &str| object["metadata"][name].as_str().unwrap_or_default().to_owned();
    let mounts = |workload: &Value, claim: &str| {
        let pod = &workload["spec"]["template"]["spec"];
        pod["containers"][0]["volumeMounts"][0]["name"].as_str().is_some_and(|volume| {
            pod["volumes"][0]["persistentVolumeClaim"]["claimName"] == claim
                || claim.starts_with(&format!("{volume}-{}-", field(workload, "name")))
        })
    };
    (objects.iter())
        .filter(|claim| field(claim, "deletionTimestamp").is_empty())
        .filter(|claim| objects.iter().any(|workload| mounts(workload, &field(claim, "name"))))
        .map(|claim| field(claim, "uid"))
        .collect()
}
