//! One trace from the request through the queue to helm, as a collector gets it from four programs; and the runbook of alerts.

use std::sync::{Arc, Mutex};

use axum::Router;
use axum::routing::post;
use bytes::Bytes;
use opentelemetry_proto::tonic::collector::trace::v1::ExportTraceServiceRequest;
use opentelemetry_proto::tonic::trace::v1::Span;
use plumbline_test_support::executor::helm::world::{one_helm, tool_dirs};
use plumbline_test_support::polling::eventually;
use plumbline_test_support::ports::reserved_port;
use prost::Message as _;
use serde_json::{Value, json};

use super::charts::{Charts, serve};
use super::machine::Machine;

const TRACE: &str = "4bf92f3577b34da6a3ce929d0e0e4736";

/// A machine that sends its traces there, and an instance that is ready.
async fn ready(collector: &str) -> Option<(Machine, String)> {
    let helm = one_helm()?;
    let machine = Machine::start(&[
        ("OTEL_EXPORTER_OTLP_ENDPOINT", collector),
        ("PLUMBLINE_TOOL_DIRS", &tool_dirs(&helm)),
    ])
    .await;
    let charts = Charts::serve(&helm, machine.scratch.path().join("charts")).await;
    let kubeconfig = std::fs::read_to_string(machine.up.facts().kubeconfig).unwrap();
    machine.operator.post("clusters", json!({ "name": "main", "kubeconfig": kubeconfig })).await;
    machine.operator.put("catalog", json!({ "catalog": charts.catalog("1.0.0") })).await;
    let order =
        machine.request("POST", "instances").header("traceparent", format!("00-{TRACE}-00f067aa0ba902b7-01"));
    let made: Value = order
        .json(&plumbline_test_support::instances::seeds::order())
        .send()
        .await
        .unwrap()
        .json()
        .await
        .unwrap();
    let id = made["id"].as_str().unwrap().to_owned();
    machine.until(&format!("instances/{id}"), "/status", "ready").await;
    Some((machine, id))
}

/// The names from the caller's span down to the named one; `None` while any is missing.
fn way_to(spans: &[Span], name: &str) -> Option<String> {
    let mut span = spans.iter().find(|span| span.name == name)?;
    let mut way = name.to_owned();
    while hex::encode(&span.parent_span_id) != "00f067aa0ba902b7" {
        span = spans.iter().find(|parent| parent.span_id == span.parent_span_id)?;
        way = format!("{} > {way}", span.name);
    }
    Some(way)
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_is_one_trace_down_to_helm_and_every_line_of_its_executor_says_whose_it_is() {
    let spans = Arc::new(Mutex::new(Vec::new()));
    let kept = Arc::clone(&spans);
    let collect = move |body: Bytes| async move {
        let sent = ExportTraceServiceRequest::decode(body).unwrap().resource_spans;
        let sent = sent.into_iter().flat_map(|resource| resource.scope_spans).flat_map(|scope| scope.spans);
        kept.lock().unwrap().extend(sent.filter(|span| hex::encode(&span.trace_id) == TRACE));
    };
    let collector = serve(Router::new().route("/v1/traces", post(collect))).await;
    let Some((machine, id)) = ready(&collector).await else { return };

    for (between, last) in [
        ("", "claim instance_provision"),
        ("Provision > ", "helm upgrade"),
        ("Provision > ", "POST /executor/v1/instance/result"),
    ] {
        let way = || way_to(&spans.lock().unwrap(), last);
        eventually(last, || way().is_some()).await;
        assert_eq!(way().unwrap(), format!("POST /api/v1/instances > {between}{last}"));
    }
    let sent = format!("{spans:?}");
    assert!(sent.contains(&id) && !sent.contains("hunter2") && !sent.contains(&machine.operator.token));

    let log = machine.up.log();
    let of_worker = Vec::from_iter(log.lines().filter(|line| line.contains("claim instance_provision")));
    let is_bound = |line: &&str| line.contains(&id) && line.contains(r#""business_unit.slug":"blue""#);
    assert!(!of_worker.is_empty() && of_worker.iter().all(is_bound), "{log}");

    let attempt =
        std::fs::read_dir(machine.scratch.path().join("home/executors")).unwrap().next().unwrap().unwrap();
    let log = std::fs::read_to_string(attempt.path().join("executor.log")).unwrap();
    assert!(log.contains("attempt done"), "{log}");
    let lines = log.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    for line in lines.filter(|line| line["target"].as_str().unwrap().starts_with("plumbline_executor")) {
        let bound = &line["spans"][0];
        assert_eq!([&bound["instance.id"], &bound["business_unit.slug"]], [&id, "blue"], "{line}");
        assert!(bound["task.id"].is_string(), "{line}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_collector_that_is_away_stops_nothing_and_every_command_of_the_alerts_runbook_works() {
    let Some((machine, instance)) = ready(&format!("http://127.0.0.1:{}", reserved_port())).await else {
        return;
    };
    let (scratch, facts) = (machine.scratch.path(), machine.up.facts());
    std::os::unix::fs::symlink(plumbline_tests::bin("plumb"), scratch.join("plumb")).unwrap();
    let commands = include_str!("../../../docs/operations/alerts.md")
        .lines()
        .filter_map(|line| line.strip_prefix("    "));
    let login = format!("plumb login --email {} --password-stdin < home/admin-password", facts.admin_email);
    let script: Vec<&str> = [login.as_str()].into_iter().chain(commands).collect();
    assert!(script.len() > 10, "{script:?}");
    let task = machine.call("GET", "tasks", None).await["items"][0]["id"].take();
    let release = machine.call("GET", &format!("instances/{instance}"), None).await["release_name"].take();
    let path = format!(
        "{}:{}:{}",
        scratch.display(),
        tool_dirs(&one_helm().unwrap()),
        std::env::var("PATH").unwrap()
    );
    let output = tokio::process::Command::new("sh")
        .args(["-euxc", &script.join("\n")])
        .current_dir(scratch)
        .envs([("PATH", path.as_str()), ("PLUMB_SERVER", &facts.url), ("PLUMB_BUSINESS_UNIT", "all")])
        .envs([("PLUMB_CONFIG_DIR", scratch.join("config")), ("KUBECONFIG", facts.kubeconfig.clone())])
        .envs([
            ("TASK", task.as_str().unwrap()),
            ("INSTANCE", &instance),
            ("SERVICE", "web"),
            ("CLUSTER", "main"),
        ])
        .envs([("RELEASE", release.as_str().unwrap()), ("NAMESPACE", "services-blue")])
        .output()
        .await
        .unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}
