//! Requests that no client should send: each is refused with a `Status` that says why, and the server goes on.

use std::process::Stdio;

use reqwest::Method;
use serde_json::Value;
use tokio::io::{AsyncBufReadExt as _, BufReader};

use crate::cluster::Cluster;

const PATHS: [&str; 16] = [
    "/api/v1/namespaces/NS/configmaps",
    "/api/v1/namespaces/NS/configmaps/known",
    "/api/v1/namespaces/NS/configmaps/unknown",
    "/api/v1/namespaces/NS/configmaps/UPPER%20case",
    "/api/v1/namespaces/NS/services",
    "/api/v1/namespaces/NS/secrets/known/status",
    "/api/v1/namespaces/nowhere/secrets",
    "/apis/apps/v1/namespaces/NS/deployments",
    "/apis/apps/v1/namespaces/NS/deployments/known",
    "/apis/apps/v1/namespaces/NS/deployments/known/no/such/thing",
    "/apis/batch/v1/namespaces/NS/jobs",
    "/apis/none.example.com/v1/things",
    "/api/v1/namespaces/NS/nothing",
    "/api/v1/namespaces/NS/configmaps?labelSelector=a%20within%20(b)",
    "/api/v1/namespaces/NS/configmaps?continue=garbage&limit=-1",
    "/api/v2/pods",
];

const BODIES: [&[u8]; 20] = [
    b"",
    b"{",
    b"null",
    b"3",
    b"[]",
    b"{}",
    b"\xff\xfe{\x00}\x00",
    br#"{"metadata":null}"#,
    br#"{"metadata":[]}"#,
    br#"{"metadata":{"name":3}}"#,
    br#"{"metadata":{"name":"a","labels":{"n":1}}}"#,
    br#"{"metadata":{"name":"a","labels":[]}}"#,
    br#"{"metadata":{"name":"a","managedFields":"x"}}"#,
    br#"{"metadata":{"name":"a","ownerReferences":[3]},"data":[1]}"#,
    br#"{"metadata":{"name":"known"},"spec":"text"}"#,
    br#"{"metadata":{"name":"known"},"spec":{"template":[],"selector":3,"ports":{}}}"#,
    br#"{"metadata":{"name":"known"},"spec":{"template":{"spec":{"containers":[3,null,{"ports":[1]}]}}}}"#,
    br#"{"kind":"Other","apiVersion":"v9","metadata":{"name":"a"}}"#,
    br#"[{"op":"replace"},{"op":"fly","path":"/"}]"#,
    br#"[{"op":"remove","path":"/metadata"}]"#,
];

const TYPES: [&str; 6] = [
    "application/json",
    "application/json-patch+json",
    "application/merge-patch+json",
    "application/strategic-merge-patch+json",
    "application/apply-patch+yaml",
    "text/plain",
];

#[tokio::test]
async fn malformed_requests_are_refused_with_a_status_and_never_break_the_server() {
    let Some(cluster) = Cluster::start().await else { return };
    if cluster.server.is_none() {
        eprintln!(
            "SKIP: a real API server has 500s of its own, such as for options for deleting that are cut off"
        );
        return;
    }
    cluster.kubectl(&["create", "configmap", "known"]).await.done();
    cluster.kubectl(&["create", "deployment", "known", "--image=web:1"]).await.done();
    // It adds the credentials, whatever the cluster wants.
    let mut proxy = cluster.kubectl_command(&["proxy", "--port=0"]).stdout(Stdio::piped()).spawn().unwrap();
    let mut lines = BufReader::new(proxy.stdout.take().unwrap()).lines();
    let line = lines.next_line().await.unwrap().expect("the proxy says where it listens");
    let address = line.rsplit(' ').next().unwrap().to_owned();
    let client = reqwest::Client::builder().build().unwrap();
    let mut refused = 0;
    for path in PATHS {
        let url = format!("http://{address}{}", path.replace("NS", &cluster.namespace));
        // What the next requests need is not removed.
        let dry = if path.contains('?') { "&dryRun=All" } else { "?dryRun=All" };
        for (method, kind) in [Method::POST, Method::PUT, Method::DELETE]
            .map(|method| (method, TYPES[0]))
            .into_iter()
            .chain(TYPES.map(|kind| (Method::PATCH, kind)))
        {
            for body in BODIES {
                let what = format!("{method} {path} {kind} {}", String::from_utf8_lossy(body));
                let url = if method == Method::DELETE { format!("{url}{dry}") } else { url.clone() };
                let request = client.request(method.clone(), url).header("content-type", kind);
                let answer =
                    request.body(body).send().await.unwrap_or_else(|error| panic!("{what}: {error}"));
                let code = answer.status().as_u16();
                assert!(code < 500, "{code}: {what}");
                let body: Value = answer.json().await.unwrap_or_else(|error| panic!("{what}: {error}"));
                if code >= 400 {
                    assert_eq!((&body["kind"], &body["code"]), (&"Status".into(), &code.into()), "{what}");
                    assert_ne!(body["message"], "", "{what}");
                    refused += 1;
                }
            }
        }
    }
    assert!(refused > 1000, "most of them are wrong: {refused}");
    cluster.kubectl(&["get", "deployment,configmap"]).await.done();
}
