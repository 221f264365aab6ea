//! An installation whose hosts only its proxy can resolve.

use std::time::Duration;

use plumbline_test_support::emulator::program::{Up, scratch};
use plumbline_test_support::emulator::session::Session;
use plumbline_test_support::git::{commit_and_push, init_with_work_tree, serve};
use plumbline_test_support::polling::poll;
use serde_json::json;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;

const PASSWORD: &str = "planted-5d1e-of-the-proxy";
const STACK: &str = r#"
resource "terraform_data" "one" {
  provisioner "local-exec" { command = "env | grep -E '^(http_proxy|GIT_SSL_CAINFO)='" }
}
"#;

/// Refuses one tunnel, and returns its request line.
async fn refuse_tunnel(listener: TcpListener) -> String {
    let mut lines = BufReader::new(listener.accept().await.unwrap().0).lines();
    let request = lines.next_line().await.unwrap().unwrap();
    while lines.next_line().await.unwrap().is_some_and(|line| !line.is_empty()) {}
    lines.get_mut().write_all(b"HTTP/1.1 407 Proxy Authentication Required\r\n\r\n").await.unwrap();
    request
}

#[tokio::test(flavor = "multi_thread")]
async fn git_and_notifications_use_the_proxy_and_runs_hide_its_password() {
    let scratch = scratch();
    let (root, home) = (scratch.path().join("git"), scratch.path().join("home"));
    std::fs::create_dir(&root).unwrap();
    // This server ignores the host of a request, so it can stand in for the proxy too.
    let repository = serve(&root, None).await;
    init_with_work_tree(&root, &repository.url);
    std::fs::write(root.join("work/main.tf"), STACK).unwrap();
    commit_and_push(&root.join("work")).await;
    let tunnels = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let proxy = repository.url.replace("://", &format!("://svc:{PASSWORD}@")).replace("/demo.git", "");
    let bundle = "/etc/ssl/certs/ca-certificates.crt";
    let mut up = Up::command(&home, [0; 3], &["--scan", "off"]);
    up.env_remove("HTTP_PROXY").env("http_proxy", proxy).env("SSL_CERT_FILE", bundle);
    up.env("HTTPS_PROXY", format!("http://{}", tunnels.local_addr().unwrap())).env_remove("GIT_SSL_CAINFO");
    let up = Up::spawn(up, &home).await;
    let session = Session::sign_in(&up.facts()).await;

    let workspaces = session.import("http://git.company.test/demo.git").await;
    let run = session.apply(&workspaces[0]).await;
    let run = format!("runs/{}", run["id"].as_str().unwrap());
    let mut log = String::new();
    for step in session.get(&format!("{run}/steps")).await["items"].as_array().unwrap() {
        let request =
            session.http.get(format!("{}/api/v1/{run}/logs?position={}", session.url, step["position"]));
        let request = request.bearer_auth(&session.token).header("X-Business-Unit", "default");
        log += &request.send().await.unwrap().text().await.unwrap();
    }
    assert!(log.contains("http_proxy=http://svc:") && !log.contains(PASSWORD), "{log}");
    assert!(log.contains(&format!("GIT_SSL_CAINFO={bundle}")), "{log}");

    let tunnel = tokio::spawn(refuse_tunnel(tunnels));
    let set =
        session.http.put(format!("{}/api/v1/integrations/slack", session.url)).bearer_auth(&session.token);
    let set = set.header("X-Business-Unit", "default").header("If-Match", "*");
    set.json(&json!({ "webhook_url": "https://hooks.company.test/T1" }))
        .send()
        .await
        .unwrap()
        .error_for_status()
        .unwrap();
    let task = session.post("integrations/slack/test", json!({})).await["task_id"].take();
    let detail = poll(Duration::from_secs(60), Duration::from_millis(100), || async {
        let task = session.get(&format!("tasks/{}", task.as_str().unwrap())).await;
        task["result"]["detail"].as_str().map(str::to_owned).ok_or_else(|| task.to_string())
    })
    .await;
    assert_eq!(detail, "hooks.company.test cannot be reached: tunnel error: proxy authorization required");
    assert_eq!(tunnel.await.unwrap(), "CONNECT hooks.company.test:443 HTTP/1.1");
}
