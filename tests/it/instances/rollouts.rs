//! A bad version meets a fleet of 200 instances in 20 units, with the real helm.

use plumbline_core::platform::access::Role;
use serde_json::json;

use super::live::{HALTED, Live};

const INSTANCES: usize = 200;
const UNITS: usize = 20;
/// The suite installs so many, and resumes for as many; the others are rows until an upgrade installs them. `make soak` takes all.
const INSTALLED: usize = 8;

/// The instances that an executor has begun to upgrade, and when first.
const BEGUN: &str = "
    (SELECT e.subject_id, min(t.traded_at) AS at FROM executors e JOIN tickets t ON t.executor_id = e.id
     WHERE e.kind = 'instance_upgrade' AND t.traded_at IS NOT NULL GROUP BY 1) begun";

/// The fifth has the input that 2.0.0 goes wrong for: its id.
async fn fleet(live: &Live, input: &str, installed: usize) -> String {
    let world = &live.world;
    let mut operators = Vec::new();
    for n in 0..UNITS {
        operators.push(match n {
            4 => world.operator.clone(),
            _ => world.plane.member(world.plane.unit(&format!("unit-{n}")).await, Role::Operator).await,
        });
    }
    let mut ids = Vec::new();
    for n in 0..INSTANCES {
        let inputs = if n == 4 { json!({ input: "2.0.0" }) } else { json!({}) };
        let order = json!({ "service_type": "web", "size": "small", "inputs": inputs });
        let (_, _, made) =
            world.plane.call("POST", "/api/v1/instances", operators[n % UNITS].as_str(), order).await;
        ids.push(made["id"].as_str().unwrap().to_owned());
        if n < installed && (n + 1) % INSTALLED == 0 {
            live.settle().await;
        }
    }
    let rows = "
        DELETE FROM tasks;
        UPDATE instances SET status = 'ready', installed_version = '1.0.0', installed_digest = z.digest
        FROM service_sizes z WHERE z.name = 'small' AND status = 'requested'";
    world.execute(rows).await;
    ids.swap_remove(4)
}

/// Returns what the casualty ran while the rollout was halted, and what the database said that it did.
async fn halts_until_resumed(live: &Live, input: &str, timeout: &str) -> [String; 2] {
    let world = &live.world;
    let is_soak = plumbline_test_support::soak::minutes().is_some();
    let casualty = fleet(live, input, if is_soak { INSTANCES } else { INSTALLED }).await;
    world.apply(&live.charts.catalog("2.0.0").replace("60s", timeout)).await;
    live.until_it("the rollout halts", async || {
        assert!(world.count("SELECT count(DISTINCT subject_id) FROM tasks").await <= 3, "max_in_flight");
        world.count(&format!("SELECT count(*) WHERE {HALTED}")).await == 1
    })
    .await;
    live.settle().await;
    for _ in 0..3 {
        live.tick().await;
    }

    assert_eq!(world.rollout().await["instance_id"], casualty, "{}", live.events().await);
    assert_eq!(world.count("SELECT count(*) FROM tasks").await, 0);
    let late = format!("SELECT count(*) FROM {BEGUN}, services WHERE begun.at > rollout_changed_at");
    assert_eq!(world.count(&late).await, 0, "none is begun after the halt");
    let begun = world.count(&format!("SELECT count(*) FROM {BEGUN}")).await;
    let verified = "SELECT count(*) FROM instance_events WHERE kind = 'verified'";
    assert_eq!(world.count(verified).await, begun - 1, "what was in flight is finished");
    assert_eq!(world.count("SELECT count(*) FROM instances WHERE status <> 'ready'").await, 0);
    eprintln!("{begun} of {INSTANCES} upgrades were begun");
    let version = world.instance(&casualty).await["chart_version"].as_str().unwrap().to_owned();
    let halted = [live.pods(&casualty).await, version];

    world.execute("UPDATE instances SET inputs = '{}'").await;
    world.apply(&live.charts.catalog("2.0.0")).await;
    world.resume().await;
    for done in begun..=if is_soak { INSTANCES as i64 } else { begun + 3 } {
        live.until(&format!("({verified}) >= {done}")).await;
    }
    live.until("NOT EXISTS (SELECT FROM instances WHERE error IS NOT NULL)").await;
    assert_eq!(live.pods(&casualty).await, "1×web:2.0.0");
    halted
}

#[tokio::test(flavor = "multi_thread")]
async fn a_version_that_fails_its_health_check_on_the_fifth_of_200_halts_the_rollout() {
    let Some(live) = Live::start().await else { return };
    assert_eq!(halts_until_resumed(&live, "ill", "60s").await, ["1×web:2.0.0", "2.0.0"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_version_that_never_starts_on_the_fifth_of_200_is_taken_back_and_halts_the_rollout() {
    let Some(live) = Live::start().await else { return };
    assert_eq!(halts_until_resumed(&live, "stuck", "10s").await, ["1×web:1.0.0", "1.0.0"]);
    assert!(
        live.events()
            .await
            .contains("Failed permanently on attempt 1: the instance was not ready within 10 s")
    );
}
