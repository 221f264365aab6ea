//! The requests and the CPU of a cluster scan with 1,000 instances, against the last release.
//! The Kubernetes API runs in this process, so that its CPU is not counted.

use std::path::Path;
use std::time::Duration;

use plumbline_core::platform::db::Query as _;
use plumbline_local_kubernetes::{Options, Server as Cluster};
use reqwest::Method;
use serde_json::{Value, json};

use crate::harness::Report;
use crate::release;
use crate::server::Server;
use crate::services::{insert, offer_on};

const COUNTS: [i32; 2] = [100, 1_000];
const SCANS: usize = 5;
const NUMBER: &str = "
    UPDATE instances i SET release_name = 'web-' || n.number, status_changed_at = now() - interval '1 day'
    FROM (SELECT id, row_number() OVER () AS number FROM instances) n WHERE n.id = i.id";
const PENDING: &str = "SELECT FROM tasks WHERE kind = 'release_scan' UNION ALL SELECT WHERE NOT EXISTS (SELECT FROM release_scans)";

pub(crate) async fn run(report: &mut Report) -> anyhow::Result<()> {
    let (current, mut requests) = (plumbline_tests::bin("plumbline-emulator"), Vec::new());
    for count in COUNTS {
        let directory = tempfile::tempdir()?;
        let cluster = Cluster::start(&Options::new(directory.path())).await?;
        fill(&cluster, directory.path(), count).await?;
        let (now, lists) = measure(&current, &cluster, count).await?;
        requests.push(lists);
        if count == COUNTS[1] {
            let (before, _) = measure(&release::emulator()?, &cluster, count).await?;
            let beside = format!("{now:.0} ms; {before:.0} ms in the last release");
            report.at_most(
                "CPU of a scan of 1,000 instances",
                "× the last release",
                1.32,
                now / before,
                beside,
            );
        }
        cluster.stop().await?;
    }
    let beside = format!("{} and {} lists, without their further pages", requests[1], requests[0]);
    report.at_most(
        "requests of a scan of 1,000 instances",
        "× 100 instances",
        1.0,
        requests[1] / requests[0],
        beside,
    );
    Ok(())
}

/// Returns the milliseconds and the first-page requests of one scan.
async fn measure(program: &Path, cluster: &Cluster, count: i32) -> anyhow::Result<(f64, f64)> {
    let server = Server::start_program(program, &["--sweep-seconds", "1"], &[]).await?;
    offer_on(&server, cluster.kubeconfig(), "https://charts.example.com").await?;
    insert(&server, "default", "ready", count).await?;
    server.execute(NUMBER).await?;
    let sql = "UPDATE instances SET installation = $2 WHERE release_name = 'web-' || $1::int";
    for number in 1..=count {
        let mut left = plumbline_core::formats::releases::running::Running::default();
        left.revision = 1;
        left.add("Deployment", &objects(number)[1]);
        server.db.conn().await?.execute(sql, &[&number, &json!(left)]).await?;
    }
    let scan = async |_| {
        server.execute("DELETE FROM release_scans").await?;
        while !server.db.conn().await?.query(PENDING, &[]).await?.is_empty() {
            tokio::time::sleep(Duration::from_millis(250)).await;
        }
        Ok(())
    };
    let cost = server.measure(SCANS, scan).await?.total();
    let seen = cluster.requests().last().map_or(0, |request| request.number);
    scan(0).await?;
    let lists =
        cluster.requests().into_iter().filter(|one| one.number > seen && one.path.ends_with("continue="));
    let fleet: Value = serde_json::from_slice(&server.api(Method::GET, "/api/v1/fleet", None).await?)?;
    let healthy =
        server.db.conn().await?.query("SELECT FROM instances WHERE health = 'healthy'", &[]).await?;
    anyhow::ensure!(i32::try_from(healthy.len())? == count, "the scan did not see every instance: {fleet}");
    Ok((cost, lists.count() as f64))
}

async fn fill(cluster: &Cluster, directory: &Path, count: i32) -> anyhow::Result<()> {
    let file = directory.join("objects.json");
    std::fs::write(&file, String::from_iter((1..=count).flat_map(objects).map(|object| object.to_string())))?;
    let mut kubectl = tokio::process::Command::new(std::env::var("PLUMBLINE_TEST_KUBECTL")?);
    kubectl.env("KUBECONFIG", cluster.kubeconfig()).env("KUBECACHEDIR", directory.join("cache"));
    let output = kubectl.args(["create", "--validate=false", "-f"]).arg(file).output().await?;
    anyhow::ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(())
}

/// The revision and the workload of a release.
fn objects(number: i32) -> [Value; 3] {
    let name = format!("web-{number}");
    let labels = json!({ "owner": "helm", "name": name, "status": "deployed", "version": "1" });
    let revision = json!({ "name": format!("sh.helm.release.v1.{name}.v1"), "labels": labels });
    let metadata = json!({
        "name": name, "namespace": "default", "labels": { "app.kubernetes.io/managed-by": "Helm" },
        "annotations": { "meta.helm.sh/release-name": name, "meta.helm.sh/release-namespace": "default" },
    });
    let env =
        Vec::from_iter((0..20).map(|at| json!({ "name": format!("SETTING_{at}"), "value": "a value" })));
    let pod = json!({ "metadata": { "labels": { "app": name } }, "spec": { "containers": [{ "name": "web", "image": "web:1", "env": env }] } });
    let settings = serde_json::Map::from_iter((0..20).map(|at| {
        (format!(r#"k:{{"name":"SETTING_{at}"}}"#), json!({ ".": {}, "f:name": {}, "f:value": {} }))
    }));
    let fields = json!({ "f:spec": { "f:containers": { r#"k:{"name":"web"}"#: { "f:env": settings, "f:image": {}, "f:name": {} } } } });
    let manager = json!({ "manager": "kube-controller-manager", "operation": "Update", "fieldsType": "FieldsV1", "fieldsV1": fields });
    let live = json!({ "apiVersion": "v1", "kind": "Pod", "metadata": { "name": name, "managedFields": [manager] }, "spec": pod["spec"] });
    let spec = json!({ "replicas": 1, "selector": { "matchLabels": { "app": name } }, "template": pod });
    [
        json!({ "apiVersion": "v1", "kind": "Secret", "metadata": revision }),
        json!({ "apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec }),
        live,
    ]
}
