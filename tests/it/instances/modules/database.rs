//! The manual's database example with real PostgreSQL, its provider and a Kubernetes API server.

use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::process::Command;

use plumbline_core::platform::db::testing::CLUSTER_URL_VARIABLE;
use plumbline_test_support::executor::helm::world::{one_helm, tool_dirs};
use plumbline_test_support::kubernetes::{Cluster, unique};
use serde_json::json;

use super::{Machine, Shop};

const MODULE: &str = include_str!("../../../../docs/examples/services/database/main.tf");
const CATALOG: &str = include_str!("../../../../docs/examples/services/database/catalog.yaml");
const ONLY_UTF8: &str = r#"variable "encoding" {
  validation {
    condition     = var.encoding == "UTF8"
    error_message = "Only UTF8 is supported."
  }"#;

fn variable(name: &str) -> String {
    std::env::var(name).unwrap_or_else(|_| panic!("`make test-e2e` sets {name}"))
}

fn mirror() -> tempfile::TempDir {
    let mirror =
        tempfile::Builder::new().permissions(std::fs::Permissions::from_mode(0o755)).tempdir().unwrap();
    for (owner, name) in [("cyrilgdn", "postgresql"), ("hashicorp", "random")] {
        let installed = variable(&format!("PLUMBLINE_TEST_{}_PROVIDER", name.to_uppercase()));
        let to = mirror.path().join("registry.terraform.io").join(owner);
        std::fs::create_dir_all(&to).unwrap();
        let from = format!("{installed}/registry.terraform.io/hashicorp/{name}");
        assert!(Command::new("cp").args(["-RL", &from]).arg(to).status().unwrap().success());
    }
    mirror
}

/// The rows or the error.
fn psql(url: &str, sql: &str) -> String {
    let mut url = reqwest::Url::parse(url).unwrap();
    let mut psql = Command::new(Path::new(&variable("PLUMBLINE_PG_BIN")).join("psql"));
    psql.env("PGPASSWORD", url.password().unwrap_or_default());
    url.set_password(None).unwrap();
    let output = psql.args([url.as_str(), "-XAtqc", sql]).output().unwrap();
    String::from_utf8([output.stdout, output.stderr].concat()).unwrap().trim().to_owned()
}

/// Returns the URL of a new role that is not a superuser, like the admin of a managed server.
fn create_admin(server: &str) -> String {
    let (name, password) = (unique("admin"), unique("password"));
    let create = format!(r#"CREATE ROLE "{name}" LOGIN CREATEDB CREATEROLE PASSWORD '{password}'"#);
    assert_eq!(psql(server, &create), "");
    let mut url = reqwest::Url::parse(server).unwrap();
    url.set_username(&name).unwrap();
    url.set_password(Some(&password)).unwrap();
    url.to_string()
}

/// Returns the catalog.
async fn publish(shop: &Shop, server: &str, namespace: &str) -> String {
    let (server, operator, cluster) =
        (reqwest::Url::parse(server).unwrap(), &shop.machine.operator, Cluster::shared());
    assert!(cluster.kubectl(&["create", "namespace", namespace]).status.success());
    operator
        .post(
            "clusters",
            json!({ "name": "main", "kubeconfig": std::fs::read_to_string(cluster.kubeconfig()).unwrap() }),
        )
        .await;
    operator
        .post(
            "catalog/namespaces",
            json!({ "cluster": "main", "namespace": namespace, "business_unit": "blue" }),
        )
        .await;
    let password = server.password().unwrap_or("not-required");
    operator
        .post("variables", json!({ "key": "postgres_admin_password", "value": password, "is_secret": true }))
        .await;
    let settings = format!(
        "127.0.0.1, port: {}, username: {}, sslmode: disable",
        server.port().unwrap(),
        server.username()
    );
    let catalog = CATALOG
        .replace("https://git.example.com/platform/database.git", &shop.repository.url)
        .replace("postgres.example.com", &settings);
    operator.put("catalog", json!({ "catalog": catalog })).await;
    catalog
}

#[tokio::test(flavor = "multi_thread")]
async fn a_row_survives_a_resize_and_a_rollout_and_a_dropped_database_waits_for_a_user() {
    let Some(helm) = one_helm() else { return };
    let (mirror, server, namespace) = (mirror(), variable(CLUSTER_URL_VARIABLE), unique("apps"));
    let machine = Machine::start_with(
        &["--provider-mirror", mirror.path().to_str().unwrap()],
        &[("PLUMBLINE_TOOL_DIRS", &tool_dirs(&helm))],
    )
    .await;
    let versions = [("v1", MODULE.to_owned()), ("v2", MODULE.replace("variable \"encoding\" {", ONLY_UTF8))];
    let shop = Shop::serving(machine, &versions).await;
    let (machine, catalog) = (&shop.machine, publish(&shop, &create_admin(&server), &namespace).await);
    let order = async |name: &str, encoding: &str| {
        let order = json!({
            "service_type": "database", "size": "small", "inputs": { "encoding": encoding },
            "deliver_to": [format!("{namespace}/{name}")],
        });
        format!("instances/{}", machine.call("POST", "instances", order).await["id"].as_str().unwrap())
    };
    let (legacy, orders) = (order("legacy", "LATIN1").await, order("orders", "UTF8").await);
    let url = async || {
        machine.until(&orders, "/deliveries/0/status", "delivered").await;
        let get = ["-n", &namespace, "get", "secret", "orders", "--template={{.data.url | base64decode}}"];
        String::from_utf8(Cluster::shared().kubectl(&get).stdout).unwrap()
    };
    let refresh = async || {
        machine.call("POST", &format!("{orders}/refresh"), None).await;
        machine.until(&orders, "/is_refreshing", false).await
    };
    let first = url().await;
    assert_eq!(psql(&first, "CREATE TABLE sales AS SELECT 42"), "");

    shop.change(&orders, json!({ "size": "large", "inputs": { "password_version": 2 } })).await;
    let rotated = url().await;
    assert_ne!(rotated, first);
    assert_eq!(psql(&rotated, "SELECT rolconnlimit FROM pg_roles WHERE rolname = current_user"), "100");

    let other = machine.until(&legacy, "/status", "ready").await["release_name"].take();
    let mut other_database = reqwest::Url::parse(&rotated).unwrap();
    other_database.set_path(other.as_str().unwrap());
    let refused = psql(other_database.as_str(), "SELECT 'connected'");
    assert!(refused.contains("permission denied for database"), "{refused}");
    machine
        .operator
        .put("catalog", json!({ "catalog": catalog.replace("version: v1", "version: v2") }))
        .await;
    let held = machine.until("fleet", "/services/0/status", "left_behind").await["attention"][0].take();
    assert_eq!(
        [&held["chart_version"], &held["error"]],
        ["v1", "invalid value for encoding: Only UTF8 is supported."]
    );
    let upgraded = refresh().await;
    assert_eq!([&upgraded["chart_version"], &upgraded["health"]], ["v2", "healthy"], "{upgraded}");
    assert_eq!(psql(&url().await, "TABLE sales"), "42");

    let name = &upgraded["release_name"];
    for sql in [format!("ALTER ROLE {name} NOLOGIN"), format!("GRANT CONNECT ON DATABASE {name} TO PUBLIC")] {
        assert_eq!(psql(&server, &sql), "");
        let drifted = refresh().await;
        assert_eq!([&drifted["health"], &drifted["attention"][1]["code"]], ["down", "drifted"], "{drifted}");
        machine.call("POST", &format!("{orders}/retry"), None).await;
        assert_eq!(machine.until(&orders, "/is_upgrading", false).await["attention"], json!([]));
    }

    assert_eq!(psql(&server, &format!("DROP DATABASE {} WITH (FORCE)", upgraded["release_name"])), "");
    let down = refresh().await;
    assert!(
        down["health"] == "down" && down["health_reason"].to_string().contains("postgresql_database.main"),
        "{down}"
    );
    for (verb, health, answer) in [("reject", "down", "does not exist"), ("approve", "healthy", "connected")]
    {
        machine.call("POST", &format!("{orders}/retry"), None).await;
        assert!(shop.decide(&orders, verb).await.contains("re-create postgresql_database.main"));
        assert_eq!(machine.call("GET", &orders, None).await["health"], health);
        assert!(psql(&rotated, "SELECT 'connected'").ends_with(answer));
    }
    shop.delete(&orders).await;
}
