//! `PLUMBLINE_PRIVATE_NETWORKS`: what it opens to `outbound`, and what stays closed.

use plumbline_core::formats::repositories::{LocalRepos, RepoUrl};
use plumbline_core::platform::adapters::web::{self, Question, Reach};
use plumbline_core::platform::adapters::{Git, GitError};
use plumbline_core::targets::git_credentials::{AppKey, app_tokens};
use plumbline_runtime::{Environment, deps_from};
use plumbline_test_support::api::cloud_accounts::Desk;
use plumbline_test_support::plane::{ROOT_KEY, TestPlane};
use serde_json::json;

use crate::api::trials::TrialsExt as _;
use crate::fake_cluster::FakeCluster;

const SETTING: &str = "PLUMBLINE_PRIVATE_NETWORKS";

/// Wires a function as its `main` does. Nothing connects to the database.
async fn start(networks: &str) -> anyhow::Result<plumbline_core::Deps> {
    let blobs = tempfile::tempdir().unwrap();
    let blobs_url = format!("file://{}", blobs.path().display());
    let environment = Environment::from_iter([
        ("DATABASE_URL", "postgres://nobody@localhost/unused"),
        ("CREDENTIAL_ENCRYPTION_KEY", ROOT_KEY),
        ("PLUMBLINE_PUBLIC_URL", "https://plumbline.example"),
        ("PLUMBLINE_BLOBS", blobs_url.as_str()),
        (SETTING, networks),
    ]);
    deps_from(&environment).await
}

#[tokio::test]
async fn an_invalid_list_stops_the_function_and_names_the_variable() {
    let error = start("10.0.0.0/8,git.example").await.unwrap_err().to_string();
    assert!(error.starts_with(&format!("{SETTING} is invalid: entry 2 ")), "{error}");
}

#[tokio::test]
async fn a_private_tls_server_is_reached_only_when_its_network_is_listed() {
    let cluster = FakeCluster::start().await;
    *cluster.known.lock().unwrap() = "Bearer hunter2".into();
    let mut desk = Desk::on(TestPlane::start().await).await;
    let kubeconfig = cluster.kubeconfig("ca.pem", json!({ "token": "hunter2" }));
    let made = desk.register("clusters", json!({ "name": "in-house", "kubeconfig": kubeconfig })).await;
    let path = format!("clusters/{}/test", made["id"].as_str().unwrap());

    for list in ["", "0.0.0.0/0"] {
        desk.plane.deps.private_networks = list.parse().unwrap();
        let refused = desk.try_out(&path).await;
        assert!(refused["detail"].as_str().unwrap().contains(SETTING), "{list}: {refused}");
    }
    assert!(cluster.shown.lock().unwrap().is_empty());

    desk.plane.deps.private_networks = "127.0.0.1".parse().unwrap();
    let reached = desk.try_out(&path).await;
    assert_eq!(reached["ok"], json!(true), "{reached}");
}

#[tokio::test]
async fn a_listed_network_is_closed_to_plain_http() {
    let deps = start("127.0.0.1").await.unwrap();
    assert_eq!(deps.private_networks, "127.0.0.1/32".parse().unwrap());
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let url = format!("http://{}/infra.git", listener.local_addr().unwrap());

    let repository = RepoUrl::parse(&url, LocalRepos::Refused).unwrap();
    let listed = Git::new(&deps).list_branches(&repository, None).await;
    assert!(matches!(&listed, Err(GitError::Refused(why)) if why.contains("over TLS or SSH")), "{listed:?}");

    let reach = Reach::of(&deps, std::time::Duration::from_secs(5), 1024);
    let error = web::ask(Question::get(&url.parse().unwrap()), reach).await.unwrap_err();
    assert_eq!(error.to_string(), "the URL for 127.0.0.1 must use HTTPS");

    let app = AppKey { app_id: "1".into(), installation_id: 2, api_url: url, private_key: String::new() };
    let error = app_tokens::mint(&app, false, &deps.private_networks).await.unwrap_err();
    assert!(error.to_string().contains("over TLS or SSH"), "{error}");

    assert_eq!(listener.accept().unwrap_err().kind(), std::io::ErrorKind::WouldBlock);
}
