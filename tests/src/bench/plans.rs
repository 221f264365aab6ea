//! What an executor does with a long plan: redact it, count it, make its views.

use std::time::Instant;

use anyhow::ensure;
use plumbline_core::formats::plans::{Known, read_plan};
use serde_json::{Value, json};

use crate::harness::{Report, median};
use crate::processes::{forget_highest_memory, memory_megabytes, own_cpu_milliseconds};

const PLAN_BYTES: usize = 14 << 20;
const TIMES: usize = 7;

pub(crate) fn run(report: &mut Report) -> anyhow::Result<()> {
    let (plan, resources) = long_plan();
    let scrub = |text: &str| text.contains("hunter2").then(|| text.replace("hunter2", "(secret)"));
    let known = Known { variables: &["password"], scrub: &scrub };
    let me = i32::try_from(std::process::id())?;
    let (before, _) = memory_megabytes(me)?;
    forget_highest_memory(me)?;
    let (mut taken, mut cpu) = (Vec::new(), Vec::new());
    for _ in 0..TIMES {
        let (began, cpu_before) = (Instant::now(), own_cpu_milliseconds(me));
        let read = read_plan(&plan, known)?;
        taken.push(began.elapsed().as_secs_f64() * 1000.0);
        cpu.push(own_cpu_milliseconds(me) - cpu_before);
        let summary = &read.book.index.summary;
        ensure!(usize::try_from(summary.change)? == resources, "{summary:?}");
    }
    let (_, peak) = memory_megabytes(me)?;
    let beside = format!(
        "{resources} resources; {:.0} ms of wall time; {:.0} MB of memory at the peak",
        median(taken),
        peak - before
    );
    report.takes_at_most("redaction, summary and views of a 14 MB plan", "CPU", 1000.0, median(cpu), beside);
    Ok(())
}

/// One line, as Terraform writes it: each resource twice, as a change and in the state before.
fn long_plan() -> (Vec<u8>, usize) {
    let sides = |at: usize| {
        let value = |size: usize| {
            json!({ "id": format!("i-{at:017x}"), "size": size, "user_data": "x".repeat(600),
                    "password": format!("planted-{at}"), "tags": { "Name": format!("web-{at}"), "Team": "web" },
                    "ebs": [{ "name": "sda", "gb": 20 }, { "name": "sdb", "gb": 100 }] })
        };
        [value(1), value(2)]
    };
    let address = |at: usize| format!("module.web.aws_instance.web[{at}]");
    let marks = json!({ "password": true, "tags": {}, "ebs": [{}, {}] });
    let change = |at: usize| {
        let [before, after] = sides(at);
        json!({ "address": address(at), "module_address": "module.web", "mode": "managed", "type": "aws_instance",
                "name": "web", "index": at, "provider_name": "registry.terraform.io/hashicorp/aws",
                "change": { "actions": ["update"], "before": before, "after": after, "after_unknown": {},
                            "before_sensitive": marks, "after_sensitive": marks } })
    };
    let state = |at: usize| {
        let [before, _] = sides(at);
        json!({ "address": address(at), "mode": "managed", "type": "aws_instance", "name": "web", "index": at,
                "values": before, "sensitive_values": marks })
    };
    let resources = PLAN_BYTES / (change(0).to_string().len() + state(0).to_string().len());
    let all = |of: &dyn Fn(usize) -> Value| (0..resources).map(of).collect::<Vec<_>>();
    let module = json!({ "child_modules": [{ "address": "module.web", "resources": all(&state) }] });
    let plan = json!({ "format_version": "1.2", "terraform_version": "1.11.4", "complete": true, "errored": false,
                       "resource_changes": all(&change), "prior_state": { "values": { "root_module": module } } });
    (plan.to_string().into_bytes(), resources)
}
