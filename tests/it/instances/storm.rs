//! Two reconcilers, four workers and their executors, as programs, killed at random while people order, resize and delete.
//!
//! A seed gives the same schedule of operations and kills; what each of them meets is up to the machine.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use axum::routing::post;
use bytes::Bytes;
use nix::sys::signal::{Signal, kill};
use plumbline_core::platform::db::Query as _;
use plumbline_runtime::Function;
use plumbline_test_support::executor::helm::world::tool_dirs;
use plumbline_test_support::faults::worker_program::{WorkerProgram, runtime_api_every};
use rand::rngs::StdRng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::{Value, json};

use super::charts::serve;
use super::live::Live;

const PROGRAMS: [&str; 6] = ["reconciler", "reconciler", "worker", "worker", "worker", "worker"];
const STEPS_PER_MINUTE: u64 = 200;
/// Instances that people want at a time: as many as two cores keep up with.
const WANTED_MAX: usize = 8;

/// The number says which of those that there are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Step {
    Order,
    Resize(usize, &'static str),
    Delete(usize),
    Expire(usize),
    Offer(&'static str),
    KillProgram(usize),
    SignalExecutor(usize, Signal),
}

fn schedule(seed: u64, steps: u64) -> Vec<Step> {
    let mut random = StdRng::seed_from_u64(seed);
    let step = |_| {
        let (which, either) = (random.random_range(0..840), random.random_range(0..2));
        match random.random_range(0..100) {
            0..20 => Step::Order,
            20..28 => Step::Resize(which, ["small", "large"][either]),
            28..32 => Step::Delete(which),
            32..35 => Step::Expire(which),
            35..39 => Step::Offer(["1.0.0", "2.0.0"][either]),
            39..51 => Step::SignalExecutor(which, Signal::SIGKILL),
            51..55 => Step::SignalExecutor(which, Signal::SIGTERM),
            _ => Step::KillProgram(which % PROGRAMS.len()),
        }
    };
    (0..steps).map(step).collect()
}

/// For each process of helm, by what it told the cluster: the numbers of its first and its last request.
#[derive(Default)]
struct Helms {
    requests: BTreeMap<String, (u64, u64)>,
    read: u64,
}

impl Helms {
    fn read(&mut self, live: &Live) {
        for request in live.cluster.requests() {
            if request.number > self.read {
                self.read += 1;
                assert_eq!(request.number, self.read, "no request is missed");
                self.requests.entry(request.impersonates).or_insert((self.read, 0)).1 = self.read;
            }
        }
    }

    /// Those that change a release: which one, when, how. In this order.
    fn changes(&self) -> BTreeSet<(&str, (u64, u64), &str)> {
        let changes = self.requests.iter().filter_map(|(line, when)| {
            let verb =
                line.split(' ').nth(1).filter(|verb| ["upgrade", "rollback", "uninstall"].contains(verb))?;
            Some((line.split(" -- ").nth(1).unwrap().split(' ').next().unwrap(), *when, verb))
        });
        changes.collect()
    }

    /// Releases that two of them worked on at once.
    fn contested(&self) -> Vec<&str> {
        let changes = self.changes();
        let pairs = changes.iter().zip(changes.iter().skip(1));
        pairs
            .filter(|((one, (_, last), _), (other, (first, _), _))| one == other && first < last)
            .map(|(one, _)| one.0)
            .collect()
    }
}

struct Storm {
    programs: Vec<WorkerProgram>,
    live: Live,
    platform: String,
    wanted: Vec<String>,
    helms: Helms,
    signalled: usize,
}

impl Storm {
    async fn over(live: Live) -> Self {
        let deps = live.world.plane.as_function(Function::Outbound);
        let outbound = move |body: Bytes| async move {
            let answer =
                Box::pin(plumbline_outbound::invoke(&deps, serde_json::from_slice(&body).unwrap())).await;
            answer.map(axum::Json).map_err(|_| http::StatusCode::CONFLICT)
        };
        let platform = runtime_api_every(Duration::from_millis(300))
            .route("/2015-03-31/functions/outbound/invocations", post(outbound));
        let platform = serve(platform).await.replace("http://", "");
        std::fs::create_dir(live.scratch.path().join("objects")).unwrap();
        let mut storm = Self {
            programs: Vec::new(),
            live,
            platform,
            wanted: Vec::new(),
            helms: Helms::default(),
            signalled: 0,
        };
        storm.programs = (0..PROGRAMS.len()).map(|which| storm.start(which)).collect();
        storm
    }

    fn start(&self, which: usize) -> WorkerProgram {
        let (plane, scratch) = (&self.live.world.plane, self.live.scratch.path());
        let mut command =
            WorkerProgram::command(&format!("plumbline-{}", PROGRAMS[which]), plane, &self.platform);
        let limits = [
            ("LEASE", "10"),
            ("LAUNCH_LEASE", "10"),
            ("BACKOFF_BASE", "0"),
            ("RELEASE_SCAN_PERIOD", "3"),
            ("EXECUTORS_MAX", "4"),
        ];
        command
            .envs(limits.map(|(name, value)| (format!("PLUMBLINE_LIMIT_{name}"), value)))
            .env("PLUMBLINE_PUBLIC_URL", &*plane.deps.public_url)
            .env("PLUMBLINE_BLOBS", format!("file://{}/objects", scratch.display()))
            .env("PLUMBLINE_EXECUTOR_DIRECTORY", scratch.join("executors"))
            .env("PLUMBLINE_TOOL_DIRS", tool_dirs(&scratch.join("helm")));
        WorkerProgram::spawn(command)
    }

    async fn take(&mut self, step: Step) {
        let (world, count) = (&self.live.world, self.wanted.len());
        let ask = async |method: &str, id: &str, body: Value| {
            let (status, answer) = world.call(method, &format!("instances/{id}"), body).await;
            let is_too_early = status == 409 && matches!(step, Step::Resize(..));
            assert!(status.is_success() || is_too_early, "{step:?}: {answer}");
        };
        match step {
            Step::Order if count < WANTED_MAX => self.wanted.push(world.order().await),
            Step::Resize(which, size) if count > 0 => {
                ask("PATCH", &self.wanted[which % count], json!({ "size": size })).await
            }
            Step::Delete(which) if count > 0 => {
                ask("DELETE", &self.wanted.remove(which % count), Value::Null).await
            }
            Step::Expire(which) if count > 0 => {
                ask("PATCH", &self.wanted.remove(which % count), json!({ "ttl": "1s" })).await
            }
            Step::Order | Step::Resize(..) | Step::Delete(_) | Step::Expire(_) => {}
            Step::Offer(version) => {
                world.apply(&self.live.charts.catalog(version)).await;
                world.resume().await;
            }
            Step::KillProgram(which) => self.programs[which] = self.start(which),
            Step::SignalExecutor(which, signal) => {
                let victim = self.live.executors().into_iter().cycle().nth(which);
                self.signalled += usize::from(victim.is_some_and(|pid| kill(pid, signal).is_ok()));
            }
        }
        self.helms.read(&self.live);
    }

    /// Nobody is killed any more; a person resumes what kills have halted, and retries what they have failed.
    async fn calm(&mut self) {
        let (live, world) = (&self.live, &self.live.world);
        live.settle().await;
        let unexplained = "
            SELECT count(*) FROM instances
            WHERE status IN ('requested', 'provisioning') OR (status = 'failed' AND error IS NULL)";
        assert_eq!(world.count(unexplained).await, 0, "{}", live.events().await);
        for id in &self.wanted {
            if world.status(id).await == "failed" {
                assert_eq!(world.call("POST", &format!("instances/{id}/retry"), Value::Null).await.0, 202);
            }
        }
        world.resume().await;
        // A removal whose attempts were all killed would rest for minutes.
        world.execute("UPDATE instances SET status_changed_at = 'epoch' WHERE status = 'deleting'").await;
        live.until("NOT EXISTS (SELECT FROM instances WHERE status = 'deleting' OR (expires_at IS NOT NULL AND status <> 'deleted'))").await;
        live.settle().await;
        self.programs.clear();
        self.helms.read(live);
    }

    async fn check(&self) {
        let (live, world) = (&self.live, &self.live.world);
        let events = live.events().await;
        let sql = "SELECT concat_ws(' ', release_name, 'deployed', 'web-' || installed_version) FROM instances WHERE status <> 'deleted'";
        let rows = world.plane.db().conn().await.unwrap().query(sql, &[]).await.unwrap();
        let listed: Vec<BTreeMap<String, String>> = serde_json::from_str(
            &live.helm("list --deployed --failed --pending --uninstalling -o json").await,
        )
        .unwrap();
        let installed: BTreeSet<String> =
            listed.iter().map(|one| format!("{} {} {}", one["name"], one["status"], one["chart"])).collect();
        assert_eq!(
            installed,
            rows.iter().map(|row| row.get(0)).collect(),
            "helm and the database agree\n{events}"
        );
        assert_eq!(
            live.kubectl("get deployments -o name").await.lines().count(),
            self.wanted.len(),
            "{events}"
        );
        let changes = self.helms.changes();
        for id in &self.wanted {
            let instance = world.instance(id).await;
            assert_eq!(
                (&instance["status"], &instance["is_behind"]),
                (&json!("ready"), &json!(false)),
                "{instance}"
            );
            let replicas = if instance["size"] == "small" { 1 } else { 3 };
            assert_eq!(
                live.pods(id).await,
                format!("{replicas}×web:{}", instance["chart_version"].as_str().unwrap())
            );
            let verbs: Vec<&str> =
                changes.iter().filter(|one| instance["release_name"] == one.0).map(|one| one.2).collect();
            assert!(verbs.contains(&"upgrade") && !verbs.contains(&"uninstall"), "{verbs:?} of {instance}");
        }
        assert_eq!(self.helms.contested(), Vec::<&str>::new(), "{changes:?}");
        assert!(!events.contains("Helm release is missing"), "nothing was taken for missing\n{events}");
        assert_eq!(world.count("SELECT sum(running) FROM queue_units WHERE class = 'executor'").await, 0);
        let recovered =
            world.count("SELECT coalesce(sum(leases_expired), 0)::bigint FROM task_counters").await;
        let instances = world.count("SELECT count(*) FROM instances").await;
        eprintln!(
            "{instances} instances, {} changes by helm, {} executors signalled, {recovered} leases recovered",
            changes.len(),
            self.signalled
        );
        assert!(recovered > 0, "no kill met anything");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn whoever_is_killed_helm_and_the_database_agree_in_the_end() {
    let Some(live) = Live::start().await else { return };
    let seed = plumbline_test_support::soak::seed(6);
    let steps =
        schedule(seed, plumbline_test_support::soak::minutes().unwrap_or(1).max(1) * STEPS_PER_MINUTE);
    let kills = steps.iter().filter(|step| matches!(step, Step::KillProgram(_))).count();
    eprintln!("seed {seed}\n{} steps, of which {kills} kill a worker or a reconciler", steps.len());
    let mut storm = Storm::over(live).await;
    let mut pace = tokio::time::interval(Duration::from_millis(60_000 / STEPS_PER_MINUTE));
    for step in steps {
        pace.tick().await;
        storm.take(step).await;
    }
    storm.calm().await;
    storm.check().await;
}

#[test]
fn a_seed_gives_the_same_schedule_and_a_longer_one_begins_alike() {
    assert_eq!(schedule(1, 200), schedule(1, 1_000)[..200]);
    assert_ne!(schedule(1, 200), schedule(2, 200));
}

#[tokio::test(flavor = "multi_thread")]
async fn two_helms_at_one_release_are_seen_in_the_request_log() {
    let Some(live) = Live::start().await else { return };
    let id = live.world.order_with(json!({ "stuck": "1.0.0" })).await;
    live.until_it("helm waits", async || !live.pods(&id).await.is_empty()).await;
    // The planted defect: a second helm comes while the first one waits, and lets it go on.
    let release = live.release(&id).await;
    let mut second = tokio::process::Command::new(live.scratch.path().join("helm"));
    second
        .args(["rollback", "-n", "services-blue", "--", &release, "1"])
        .env("KUBECONFIG", live.cluster.kubeconfig());
    assert!(second.status().await.unwrap().success());
    live.kubectl(&format!("set image deployment/{release} web=web:late")).await;
    live.until_it("the check finds it", async || {
        let mut helms = Helms::default();
        helms.read(&live);
        helms.contested().contains(&release.as_str())
    })
    .await;
}
