//! `plumbline-server agent` with a real server, Terraform and Helm.
//!
//! Nothing listens at the server's `PLUMBLINE_CALLBACK_URL`, so only an agent's executors can complete a run.

use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use nix::unistd::geteuid;
use plumbline_test_support::api::issuer_keys::verify;
use plumbline_test_support::certificates;
use plumbline_test_support::emulator::program::scratch;
use plumbline_test_support::emulator::session::{Session, client};
use plumbline_test_support::executor::helm::world::{helms, tool_dirs};
use plumbline_test_support::executor::world::open_directory;
use plumbline_test_support::git::{Repository, commit_and_push, init_with_work_tree, serve};
use plumbline_test_support::kubernetes::{Cluster, unique};
use plumbline_test_support::polling::{INTERVAL, TIMEOUT, ensure, eventually, poll};
use plumbline_test_support::ports::reserved_port;
use plumbline_test_support::server_process::ServerProcess;
use plumbline_test_support::store::deployment::empty_database;
use plumbline_tests::agent::AgentProcess;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::process::Child;
use url::Url;

use super::{ADMIN, PASSWORD, Settings, minio, push_waiting_configuration, terminate};

const ONLINE: &str = "the agent is online";

/// A server with the pool `lab`.
struct Installation {
    server: Child,
    database: plumbline_emulator::postgres::Cluster,
    settings: Settings,
    session: Session,
    repository: Repository,
    token: String,
}

impl Installation {
    async fn start(scratch: &Path, store_url: Option<String>) -> Self {
        Self::start_with(scratch, store_url, Vec::new()).await
    }

    async fn start_with(
        scratch: &Path,
        store_url: Option<String>,
        variables: Vec<(&'static str, String)>,
    ) -> Self {
        let database = Box::pin(empty_database(scratch)).await;
        let settings = Settings { variables, ..Settings::new(scratch, database.port, store_url) };
        settings.migrate("").await;
        let server = settings.start(0).await;
        let session = Session::sign_in_at(&settings.url(0), ADMIN, PASSWORD).await;
        let pool = session.post("pools", json!({ "name": "lab" })).await;
        let token = pool["token"]["secret"].as_str().unwrap().to_owned();
        Self { server, database, settings, session, repository: serve(scratch, None).await, token }
    }

    fn agent(&self) -> AgentProcess {
        AgentProcess::new(&self.session.url, &self.token)
    }

    /// An agent that reaches only Git, the target, and the server at a URL that the server does not know. Also returns the
    /// target's port in the agent's network. The host refuses connections to that port.
    fn private_agent(&self, target_port: u16) -> (AgentProcess, u16) {
        let (server, target, git) = (reserved_port(), reserved_port(), port_of(&self.repository.url));
        let wrapper = [
            "python3".to_owned(),
            concat!(env!("CARGO_MANIFEST_DIR"), "/server/private_network.py").to_owned(),
            format!("{server}:{}", self.settings.ports[0]),
            format!("{target}:{target_port}"),
            format!("{git}:{git}"),
            "--".to_owned(),
        ];
        (AgentProcess::new(&format!("http://127.0.0.1:{server}"), &self.token).wrapped_in(&wrapper), target)
    }

    async fn push(&self, files: &[(&str, &str)]) {
        init_with_work_tree(&self.repository.root, &self.repository.url);
        let work = self.repository.root.join("work");
        for (name, text) in files {
            std::fs::create_dir_all(work.join(name).parent().unwrap()).unwrap();
            std::fs::write(work.join(name), text).unwrap();
        }
        commit_and_push(&work).await;
    }

    async fn workspace(&self, fields: Value) -> String {
        let mut new =
            json!({ "name": "net", "environment": "dev", "repo_url": self.repository.url, "pool": "lab" });
        new.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
        self.session.post("workspaces", new).await["id"].as_str().unwrap().to_owned()
    }

    /// Plans and approves a run whose apply waits. Returns its ID and the directory of its signal files.
    async fn approve_waiting_run(&self) -> (String, PathBuf) {
        let signs = push_waiting_configuration(&self.repository.root, &self.repository.url).await;
        let workspace = self.workspace(json!({})).await;
        let run = self.session.post("runs", json!({ "workspace_id": workspace, "command": "apply" })).await;
        let run = run["id"].as_str().unwrap().to_owned();
        let digest = &self.session.run(&run, "awaiting_approval").await["approval_digest"];
        self.session.post(&format!("approvals/{run}/approve"), json!({ "digest": digest })).await;
        (run, signs)
    }

    /// Applies on an agent, and downloads the state through the server.
    async fn apply_and_download(&self) -> String {
        let mut agent = self.agent();
        agent.start();
        self.push(&[("main.tf", "resource \"terraform_data\" \"one\" {}")]).await;
        let workspace = self.workspace(json!({})).await;
        self.session.apply(&workspace).await;
        let request = self.session.http.get(format!("{}/api/v1/state/{workspace}", self.session.url));
        let request = request.bearer_auth(&self.session.token).header("x-business-unit", "default");
        request.send().await.unwrap().text().await.unwrap()
    }

    async fn agents(&self) -> Vec<Value> {
        self.session.get("pools").await["items"][0]["agents"].as_array().unwrap().clone()
    }

    async fn stop(self) {
        terminate(self.server).await;
        self.database.stop().await.unwrap();
    }
}

fn port_of(url: &str) -> u16 {
    Url::parse(url).unwrap().port().unwrap()
}

fn can_create_network() -> bool {
    let flags = if geteuid().is_root() { "-n" } else { "-rn" };
    let can = std::process::Command::new("unshare").args([flags, "true"]).status().unwrap().success();
    if !can {
        eprintln!("SKIP: a network namespace cannot be created here");
    }
    can
}

async fn assert_exit(mut agent: AgentProcess, code: i32, text: &str) {
    agent.start();
    assert_eq!(agent.wait().await, Some(code), "{text}");
    let log = agent.log();
    assert!(log.contains(text) && !log.contains("plp_") && !log.contains("hunter2"), "{text}");
}

/// A proxy that intercepts TLS for `plumbline.test` with the authority `ca.pem`, and forwards to the port.
async fn intercepting_proxy(directory: &Path, port: u16) -> String {
    certificates::authority(directory, "ca");
    certificates::certificate(directory, "proxy", Some("plumbline.test"));
    let chain = certificates::read(&directory.join("proxy.pem"));
    let key = certificates::read_key(&directory.join("proxy.key"));
    let config =
        rustls::ServerConfig::builder_with_provider(rustls::crypto::aws_lc_rs::default_provider().into())
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_no_client_auth()
            .with_single_cert(chain, key)
            .unwrap();
    let acceptor = tokio_rustls::TlsAcceptor::from(Arc::new(config));
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move {
        while let Ok((mut client, _)) = listener.accept().await {
            let acceptor = acceptor.clone();
            tokio::spawn(async move {
                let mut head = Vec::<u8>::new();
                while !head.ends_with(b"\r\n\r\n") {
                    head.push(client.read_u8().await?);
                }
                client.write_all(b"HTTP/1.1 200 OK\r\n\r\n").await?;
                let mut client = acceptor.accept(client).await?;
                let mut server = TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await?;
                tokio::io::copy_bidirectional(&mut client, &mut server).await
            });
        }
    });
    url
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn terraform_applies_in_a_private_network_and_cannot_read_the_agents_secrets() {
    if !can_create_network() {
        return;
    }
    let scratch = scratch();
    let installation = Installation::start(scratch.path(), None).await;
    let target = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
    let (mut agent, port) = installation.private_agent(target.local_addr().unwrap().port());
    agent.start();
    agent.wait_for_log(ONLINE).await;
    assert!(TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await.is_err());
    let script = format!(
        "(test -r {} -o -r {}/private/identity.json && echo readable || echo private) >/dev/tcp/127.0.0.1/{port}",
        agent.token_file().display(),
        agent.directory().display()
    );
    let code = format!(
        "resource \"terraform_data\" \"call\" {{\n  provisioner \"local-exec\" {{ command = \"bash -c '{script}'\" }}\n}}\n"
    );
    installation.push(&[("main.tf", code.as_str())]).await;

    installation.session.apply(&installation.workspace(json!({})).await).await;

    let mut received = String::new();
    target.accept().await.unwrap().0.read_to_string(&mut received).await.unwrap();
    assert_eq!(received, if geteuid().is_root() { "private\n" } else { "readable\n" });
    installation.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn helm_applies_in_a_private_network_with_a_relayed_object_store() {
    let Some(helm) = helms().pop().filter(|_| can_create_network()) else { return };
    let (scratch, cluster, namespace) = (scratch(), Cluster::shared(), unique("agent"));
    let Some((_minio, store_url)) = minio(scratch.path()).await else { return };
    let installation = Installation::start(scratch.path(), Some(store_url)).await;
    let mut kubeconfig: Value = std::fs::read_to_string(cluster.kubeconfig()).unwrap().parse().unwrap();
    let api_url = &mut kubeconfig["clusters"][0]["cluster"]["server"];
    let (agent, port) = installation.private_agent(port_of(api_url.as_str().unwrap()));
    *api_url = json!(format!("https://127.0.0.1:{port}"));
    let mut agent = agent.env("PLUMBLINE_TOOL_DIRS", tool_dirs(&helm));
    agent.start();
    agent.wait_for_log(ONLINE).await;
    assert!(TcpStream::connect((Ipv4Addr::LOCALHOST, port)).await.is_err());
    let release = format!("helm:\n  release_name: web\n  namespace: {namespace}\n  chart: chart\n");
    let files = [
        ("plumbline.yaml", release.as_str()),
        ("chart/Chart.yaml", "apiVersion: v2\nname: web\nversion: 1.0.0\n"),
        (
            "chart/templates/web.yaml",
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: web}\ndata: {a: b}\n",
        ),
    ];
    installation.push(&files).await;
    let new = json!({ "name": "private", "kubeconfig": kubeconfig.to_string() });
    let added = installation.session.post("clusters", new).await;
    let workspace = installation.workspace(json!({ "kind": "helm", "cluster_id": added["id"] })).await;

    installation.session.apply(&workspace).await;

    assert!(cluster.kubectl(&["--namespace", &namespace, "get", "configmap", "web"]).status.success());
    installation.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_apply_survives_a_killed_agent_and_sigterm_waits_for_it() {
    let scratch = scratch();
    let installation = Installation::start(scratch.path(), None).await;
    let mut agent = installation.agent().arg("--slots=1");
    agent.start();
    let (run, signs) = installation.approve_waiting_run().await;
    eventually("the apply has begun", || signs.join("begun").exists()).await;
    let executors = agent.executors();
    assert_eq!(executors.len(), 1);

    agent.kill().await;
    agent.start();
    agent.wait_for_log(ONLINE).await;
    agent.terminate();
    poll(TIMEOUT, INTERVAL, || async {
        ensure(installation.agents().await[0]["slots"] == 0, "it offers slots")
    })
    .await;
    assert!(agent.is_running());
    assert_eq!(agent.executors(), executors);

    std::fs::write(signs.join("go"), "").unwrap();
    assert_eq!(agent.wait().await, Some(0));
    installation.session.run(&run, "applied").await;
    let agents = installation.agents().await;
    assert_eq!((agents.len(), &agents[0]["executors"]), (1, &json!(0)));
    installation.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn check_and_once_work_through_a_proxy_with_a_private_ca() {
    let scratch = scratch();
    let installation = Installation::start(scratch.path(), None).await;
    let proxy = intercepting_proxy(scratch.path(), installation.settings.ports[0]).await;
    let untrusting = || {
        let agent = AgentProcess::new("https://plumbline.test", &installation.token);
        agent.env("HTTPS_PROXY", &proxy).env("https_proxy", &proxy).env("NO_PROXY", "127.0.0.1")
    };
    let trusting = || untrusting().env("SSL_CERT_FILE", scratch.path().join("ca.pem"));
    assert_exit(untrusting().arg("--check"), 1, "certificate").await;
    assert_exit(trusting().arg("--check"), 0, "the object store at https://plumbline.test is reachable")
        .await;
    assert!(installation.agents().await.is_empty());

    let mut agent = trusting().arg("--once");
    agent.start();
    let (run, signs) = installation.approve_waiting_run().await;
    assert_eq!(agent.wait().await, Some(0));
    assert!(!signs.join("begun").exists());
    std::fs::write(signs.join("go"), "").unwrap();
    assert_exit(trusting().arg("--once"), 0, "an executor has ended").await;
    installation.session.run(&run, "applied").await;

    let mut online = installation.agent();
    online.start();
    online.wait_for_log(ONLINE).await;
    assert_exit(installation.agent().env("TMPDIR", online.directory()), 3, "TMPDIR").await;
    online.set_token("'quoted'");
    online.wait_for_log("cannot use the token file").await;
    // Draining takes another sync.
    online.terminate();
    assert_eq!(online.wait().await, Some(0));
    assert_eq!(online.log().matches("cannot use the token file").count(), 1);
    assert_exit(AgentProcess::new(&installation.session.url, "plp_0"), 3, "unknown or revoked").await;
    installation.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn check_names_an_unreachable_object_store_without_its_signature() {
    let store = format!("http://127.0.0.1:{}", reserved_port());
    let checked = json!({ "pool": "lab", "object_store_url": format!("{store}/probe?signature=hunter2") });
    let router = axum::Router::new().fallback(move || std::future::ready(axum::Json(checked.clone())));
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await.unwrap();
    let agent = AgentProcess::new(&format!("http://{}", listener.local_addr().unwrap()), "plp_0");
    tokio::spawn(axum::serve(listener, router).into_future());
    assert_exit(agent.arg("--check"), 1, &format!("cannot reach the object store at {store}")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn invalid_settings_stop_the_agent_and_an_outage_does_not() {
    let url = format!("http://127.0.0.1:{}", reserved_port());
    let agent = || AgentProcess::new(&url, "plp_0");
    let plain = AgentProcess::new("http://plumbline.test", "plp_0").env("HTTP_PROXY", &url);
    assert_exit(plain, 2, "must use https://").await;
    assert_exit(AgentProcess::new(&url.replace("//", "//me:hunter2@"), "plp_0"), 2, "login").await;
    assert_exit(AgentProcess::new(&url, "token: hunter2"), 2, "only the pool token").await;
    assert_exit(agent().arg("--slots=0"), 2, "--slots").await;
    for name in ["PLUMBLINE_LAUNCHER", "PLUMBLINE_EXECUTOR_PROGRAM", "PLUMBLINE_EXECUTOR_PROFILES"] {
        assert_exit(agent().env(name, "ecs"), 2, name).await;
    }
    for name in ["PATH", "TMPDIR"] {
        assert_exit(agent().env(name, "/nonexistent"), 2, name).await;
        assert_exit(agent().env(name, "/nonexistent").arg("--check"), 2, name).await;
    }
    let mut unisolated = tokio::process::Command::new(plumbline_tests::bin("plumbline-server"));
    unisolated.args(["agent", "--check", "--token-file=/dev/null", "--server", &url]).env_clear();
    unisolated.envs(geteuid().is_root().then_some(("PLUMBLINE_ISOLATION", "off")));
    let output = unisolated.output().await.unwrap();
    assert_eq!(output.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&output.stdout).contains("--no-isolation"));

    let mut waiting = agent();
    waiting.start();
    waiting.wait_for_log("cannot reach the server").await;
    waiting.terminate();
    assert_eq!(waiting.wait().await, Some(0));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_run_gets_the_named_variables_of_its_host_and_tokens_for_the_workspaces_audiences() {
    let (scratch, signs) = (scratch(), open_directory());
    let installation = Installation::start(scratch.path(), None).await;
    let issuer = installation.session.url.clone();
    poll(TIMEOUT, INTERVAL, || async {
        let keys = client().get(format!("{issuer}/.well-known/jwks.json")).send().await.unwrap();
        ensure(
            keys.json::<Value>().await.unwrap()["keys"][0].is_object(),
            "no key is published before the first run",
        )
    })
    .await;
    assert_exit(
        installation.agent().env("PLUMBLINE_PASS_ENV", "VAULT_ADDR"),
        2,
        "VAULT_ADDR, which is not set",
    )
    .await;
    let agent =
        installation.agent().env("PLUMBLINE_PASS_ENV", "VAULT_ADDR").env("VAULT_ADDR", "https://vault.test");
    let mut agent = agent.env("VAULT_NAMESPACE", "unnamed");
    agent.start();
    let script = format!(
        "umask 0; cd {}; echo $VAULT_ADDR $VAULT_NAMESPACE >host; echo $VAULT_JWT >vault; cat $CONSUL_JWT_FILE >consul",
        signs.path().display()
    );
    let code = format!(
        "resource \"terraform_data\" \"one\" {{\n  provisioner \"local-exec\" {{ command = \"{script}\" }}\n}}\n"
    );
    installation.push(&[("main.tf", code.as_str())]).await;
    let tokens = json!({ "identity_tokens": { "VAULT_JWT": "vault", "CONSUL_JWT_FILE": "consul" } });

    installation.session.apply(&installation.workspace(tokens).await).await;

    let read = |name: &str| std::fs::read_to_string(signs.path().join(name)).unwrap().trim().to_owned();
    assert_eq!(read("host"), "https://vault.test");
    for audience in ["vault", "consul"] {
        let claims = verify(&issuer, &read(audience), audience).await.unwrap();
        assert_eq!(json!([claims["phase"], claims["agent_pool"]]), json!(["apply", "lab"]));
    }
    installation.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_server_keeps_its_objects_in_gcs() {
    let arguments = "-scheme http -host 127.0.0.1 -backend memory -port {port} -public-host 127.0.0.1:{port}";
    let Some((_gcs, url)) = ServerProcess::start("PLUMBLINE_TEST_GCS", arguments).await else { return };
    let bucket =
        client().post(format!("{url}/storage/v1/b?project=project")).json(&json!({ "name": "plumbline" }));
    bucket.send().await.unwrap().error_for_status().unwrap();
    let pem = tokio::process::Command::new("openssl")
        .args(["genpkey", "-algorithm", "RSA"])
        .output()
        .await
        .unwrap()
        .stdout;
    let pem = String::from_utf8(pem).unwrap();
    let key = json!({ "type": "service_account", "client_email": "server@example.com", "private_key": pem })
        .to_string();
    let variables = vec![("PLUMBLINE_BLOBS", "gs://plumbline".into()), ("PLUMBLINE_BLOBS_CREDENTIAL", key)];
    let scratch = scratch();
    let installation = Installation::start_with(scratch.path(), Some(url), variables).await;
    let tfstate = installation.apply_and_download().await;
    assert!(tfstate.contains("terraform_data"), "{tfstate}");
    installation.stop().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_server_reaches_s3_through_the_proxy_and_names_an_untrusted_certificate() {
    let scratch = scratch();
    let Some((_minio, url)) = minio(scratch.path()).await else { return };
    let variables = vec![
        ("HTTPS_PROXY", intercepting_proxy(scratch.path(), port_of(&url)).await),
        ("SSL_CERT_FILE", scratch.path().join("ca.pem").display().to_string()),
    ];
    let installation =
        Installation::start_with(scratch.path(), Some("https://plumbline.test".into()), variables).await;
    let tfstate = installation.apply_and_download().await;
    assert!(tfstate.contains("terraform_data"), "{tfstate}");

    let mut untrusting = installation.settings.command("get-object", 0);
    let output = untrusting.arg("states/missing").env_remove("SSL_CERT_FILE").output().await.unwrap();
    let error = String::from_utf8(output.stderr).unwrap();
    assert!(error.contains("UnknownIssuer"), "{error}");
    installation.stop().await;
}
